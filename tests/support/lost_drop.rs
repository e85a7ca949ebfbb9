//! Destroys all hosts during a drop with card payments, a waitlist and a draw, and checks what
//! `init --from` and `reopen` bring back.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use serde_json::Value;

use crate::support::bucket_shop::{Buyer, Host, World};
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::ok;

const UNITS: u32 = 8;
const DRAW_UNITS: u32 = 2;
/// The hosts are destroyed within this time. By its end, the sale is sold out and the draw is done.
const DROP_MS: u64 = 4000;
/// How long a buyer takes for each step.
const STEP: Duration = Duration::from_millis(60);

/// The sales of one round.
struct Drop {
    sale: String,
    draw: String,
}

/// Starts a drop on `hosts`, destroys them at a time derived from `seed`, restores the shop, and
/// checks that no payment was lost and no unit oversold. With three hosts, the leader is destroyed
/// first. Returns the host with the restored shop.
pub(crate) fn lose_and_restore(world: &World, mut hosts: Vec<Host>, seed: u64) -> Host {
    let moment = Duration::from_millis((seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32) % DROP_MS);
    let buyers = world.buyers(16);
    let earlier = world.stripe.kept_payments();
    let leader = hosts[0].json("cluster status");
    let members = leader["members"].as_array().expect("members");
    let leader = members.iter().find(|it| it["name"] == leader["leader"]).expect("a leader");
    let leader = hosts
        .iter()
        .position(|it| leader["peer"] == format!("{}:7410", it.name))
        .expect("its host");
    let sale = hosts[0].sale(UNITS, " --waitlist");
    let drop = Drop {
        sale,
        draw: hosts[0].sale(DRAW_UNITS, " --opening draw --opens-at +3s --allow-past"),
    };
    let apis = hosts.iter().map(|it| it.api.clone()).collect::<Vec<_>>();
    let is_over = AtomicBool::new(false);
    thread::scope(|scope| {
        for (number, buyer) in (0..).zip(&buyers) {
            let drop = &drop;
            let apis = &apis;
            let is_over = &is_over;
            scope.spawn(move || take_part(buyer, number, drop, apis, is_over));
        }
        // The sleeps only decide when hosts are destroyed; the result must not depend on them.
        if hosts.len() > 1 {
            thread::sleep(moment / 3);
            hosts.remove(leader);
            until("there is a new leader", || (hosts[0].attempt("sale list").0 == 0).then_some(()));
        }
        thread::sleep(moment);
        hosts.clear();
        is_over.store(true, Ordering::Relaxed);
    });

    let host = world.restore();
    host.ok(&format!("reopen --yes --draw {}", drop.draw));
    check_money(world, &host, &earlier);
    // New buyers take every unit that the restored shop believes to be free.
    for buyer in world.buyers((UNITS + DRAW_UNITS) as usize) {
        let order =
            [&drop.sale, &drop.draw].into_iter().find_map(|sale| buyer.order(&host.api, sale));
        order.inspect(|order| buyer.pay(&host, order));
    }
    let paid = check_money(world, &host, &earlier);
    for (sale, units) in [(&drop.sale, UNITS), (&drop.draw, DRAW_UNITS)] {
        let sold = paid.iter().filter(|order| order["lines"][0]["sale_id"] == **sale).count();
        assert!(
            sold <= units as usize,
            "seed {seed}: {sold} buyers paid for the {units} units of {sale}"
        );
    }
    host
}

/// Has one buyer act until they have paid or the hosts are gone. Four enter the draw. The others order,
/// or else wait in line, and two of them cancel so that the line moves.
fn take_part(
    buyer: &Buyer<'_>,
    number: u32,
    drop: &Drop,
    apis: &[String],
    is_over: &AtomicBool,
) -> Option<()> {
    let mut apis = apis.iter().cycle();
    let mut step = |act: &dyn Fn(&str) -> Option<String>| loop {
        thread::sleep(STEP);
        let api = apis.next().filter(|_| !is_over.load(Ordering::Relaxed))?;
        if let Some(result) = act(api) {
            return Some(result);
        }
    };
    thread::sleep(STEP * 2 * number);
    let id = step(&|api| match number {
        ..4 => buyer.join(api, &drop.draw),
        _ => buyer.order(api, &drop.sale).or_else(|| buyer.join(api, &drop.sale)),
    })?;
    let path = format!("/v1/waitlist-entries/{id}");
    let turn = |api: &str| buyer.get(api, &path)?["order_id"].as_str().map(str::to_owned);
    let order = if id.starts_with("ord_") { id } else { step(&turn)? };
    if [5, 7].contains(&number) {
        thread::sleep(STEP * 25);
        let path = format!("/v1/orders/{order}/cancellations");
        return step(&|api| buyer.post(api, &path, "{}").map(|_| String::new())).map(|_| ());
    }
    let payment = step(&|api| buyer.enter_card(api, &order))?;
    step(&|api| buyer.confirm(api, &payment).map(|_| String::new())).map(|_| ())
}

/// Asserts that every payment captured at Stripe, except for the `earlier` ones, ends up with a
/// paid order, and that nothing was refunded. Returns those orders.
fn check_money(world: &World, host: &Host, earlier: &[String]) -> Vec<Value> {
    let admin = ok(world.here(), "token --role admin --key-file saved.key");
    let paid_order = |payment: String| {
        let path = format!("/v1/admin/orders/{}", payment.replace("pay_", "ord_"));
        until(&format!("{path} is paid"), || {
            let order = Request::get(&path).by(admin.trim()).send(&host.api).ok()?.body;
            (order["status"] == "paid").then_some(order)
        })
    };
    let kept = world.stripe.kept_payments().into_iter().filter(|it| !earlier.contains(it));
    let paid = kept.map(paid_order).collect();
    assert!(world.stripe.account().books().refunds.is_empty(), "a payment was refunded");
    paid
}
