//! The end of a run on a healed cluster: open requests are completed, every sale is sold out to
//! fresh buyers, and every node is dumped.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use serde_json::{Value, json};

use crate::drive::admin_client::AdminClient;
use crate::drive::client_loop::{ClientLoop, LiveRun};
use crate::drive::provider::Provider;
use crate::drive::provider::other_shop::OtherShop;
use crate::drive::workload::{Route, Sale};
use crate::record::dump::Dump;
use crate::record::invocation::{self, Customer, Reply};
use crate::record::json_file::write_json;
use crate::record::outcome;
use crate::record::rows::{edit_row, event_row, ledger_row, order_row, product_row, wait_row};
use crate::record::run_event::SOLD_OUT_PHASE;
use crate::seed::Seed;

/// The time limit for pending calls to the payment provider, including a few retries with backoff.
const PAYMENTS_LIMIT: Duration = Duration::from_mins(5);
/// Time limit of the sell-out; a working cluster needs a fraction of it.
const SELL_OUT_LIMIT: Duration = Duration::from_mins(5);
/// The maximum number of attempts to read a draw's outcome or places from a node.
const READS_MAX: usize = 5;
/// The path that lists the payments for which a refund is owed.
const OWED: &str = "/v1/admin/payments?attention=owed";

/// Settles every unpaid order, then lets fresh buyers buy every unit that is left of every sale.
pub fn sell_out(
    live: &LiveRun,
    admin: &mut AdminClient,
    sales: &[Sale],
    fresh: &[Customer],
) -> anyhow::Result<()> {
    let began = Instant::now();
    let in_time = || {
        ensure!(
            began.elapsed() < SELL_OUT_LIMIT,
            "the sell-out took longer than {SELL_OUT_LIMIT:?}"
        );
        Ok(())
    };
    let mut client_loop = ClientLoop::new(live, Seed::new(1), None);
    let mut keys = (0..).map(|n| format!("end-{n}"));
    let mut key = || keys.next().unwrap_or_default();
    let api = live.nodes.first().context("no node")?.1;
    // Repeats, because a hold that expires meanwhile may create an unpaid order for a waitlisted
    // buyer.
    let mut seen = BTreeSet::new();
    loop {
        let seen_before = seen.len();
        for row in admin.list(api, "/v1/admin/orders?status=payment_pending")? {
            in_time()?;
            let row = order_row(&row)?;
            if seen.insert(row.id.clone()) {
                let settle = invocation::settle(&live.staff, &key(), &row.pool, &row.id);
                client_loop.until_known(&settle);
            }
        }
        if seen.len() == seen_before {
            break;
        }
    }
    for sale in sales {
        for customer in fresh {
            in_time()?;
            let stock = invocation::stock(&live.staff, &sale.id);
            let Reply::Done { value: stock, .. } = client_loop.until_known(&stock) else {
                bail!("the stock of {} cannot be read", sale.id);
            };
            let left = stock.get("available").and_then(Value::as_u64).unwrap_or(0);
            // Asks for at least one unit even if none is left: the refusal is part of the phase.
            let order = invocation::order(customer, &key(), &sale.id, left.clamp(1, sale.limit));
            let reply = client_loop.until_known(&order);
            if let Some(order) = reply.text("order") {
                client_loop.until_known(&invocation::settle(&live.staff, &key(), &sale.id, order));
            } else if matches!(reply.refused(), Some("sold_out" | "sale_closed")) {
                break;
            }
        }
    }
    live.record_event(SOLD_OUT_PHASE, Value::Null);
    Ok(())
}

/// Reads the outcome of every draw (raffle), and its ranked list of places, from every node. The
/// previous read was more than a second ago, so no node answers from its cache.
pub fn read_outcomes(live: &LiveRun, sales: &[Sale]) {
    let mut client_loop = ClientLoop::new(live, Seed::new(1), None);
    let level = client_loop.until_known(&outcome::level(&live.staff)).number("level");
    if level < Some(outcome::FIRST_LEVEL) {
        return;
    }
    for node in 0..live.nodes.len() {
        let mut read = |invocation| {
            let mut replies =
                (0..READS_MAX).map(|_| client_loop.invoke(&invocation, Route::Node(node)));
            replies.find(Reply::is_known)?.number("revision")
        };
        for sale in sales {
            if let Some(revision) = read(outcome::read(&sale.id)) {
                read(outcome::places(&sale.id, revision));
            }
        }
    }
}

/// Heals the provider and waits until no payment calls are pending. In between, staff retry the
/// failed refunds of every second payment.
pub fn settle_payments(
    admin: &mut AdminClient,
    api: SocketAddr,
    provider: &Provider,
) -> anyhow::Result<()> {
    provider.heal();
    provider.wait_until_idle();
    wait_for_calls(admin, api)?;
    for payment in admin.list(api, OWED)?.iter().step_by(2) {
        let text = |name: &str| payment[name].as_str().with_context(|| format!("no {name}"));
        let id = text("id")?;
        let order = text("order_id")?;
        // On an order that is still paid, a refund without a body would refund the whole remainder.
        let (path, body) = if text("order_status")? == "paid" {
            (format!("/v1/admin/payments/{id}/refund-retries"), json!({"reason": "It failed."}))
        } else {
            (format!("/v1/admin/orders/{order}/refunds"), json!({}))
        };
        admin.post(api, &path, &format!("retry-{order}"), &body)?;
    }
    wait_for_calls(admin, api)
}

/// Ends the faults of `shop`, the mock external shop in which buyers pay. Then advances the test
/// clock until no order awaits payment and the cluster knows the result of every payment link.
pub fn settle_links(
    admin: &mut AdminClient,
    api: SocketAddr,
    shop: &OtherShop,
) -> anyhow::Result<()> {
    let began = Instant::now();
    for round in 0_u64.. {
        let is_done = shop.heal();
        let is_open = !admin.list(api, "/v1/admin/orders?status=payment_pending")?.is_empty();
        // A paid link is polled for as long as its order is open, so do not wait for those calls.
        let is_urgent = |it: &Value| it["kind"] == "payment" && it["last_code"] != "paid";
        let call = admin.list(api, "/v1/admin/effects")?.into_iter().find(is_urgent);
        if is_done && !is_open && call.is_none() {
            break;
        }
        ensure!(
            began.elapsed() < PAYMENTS_LIMIT,
            "after {PAYMENTS_LIMIT:?}, the other shop is still to be asked: {call:?}"
        );
        let seconds = if is_open { 130 } else { 1 };
        admin.post(
            api,
            "/v1/admin/test-clock/advances",
            &format!("links-{round}"),
            &json!({"seconds": seconds}),
        )?;
        thread::sleep(Duration::from_secs(1));
    }
    Ok(())
}

/// Waits until no node has anything left to ask the payment provider.
fn wait_for_calls(admin: &mut AdminClient, api: SocketAddr) -> anyhow::Result<()> {
    let began = Instant::now();
    loop {
        let left = admin.list(api, "/v1/admin/effects")?;
        let Some(call) = left.iter().find(|it| it.get("kind").is_some_and(|it| it == "payment"))
        else {
            return Ok(());
        };
        ensure!(
            began.elapsed() < PAYMENTS_LIMIT,
            "after {PAYMENTS_LIMIT:?}, the provider is still to be asked: {call}"
        );
        thread::sleep(Duration::from_millis(200));
    }
}

/// Writes each node's final state to `dir`, and fails with the names of the nodes that cannot be
/// read. The sales and products in `left_out` are not the workload's, and are omitted.
///
/// If the run continued on the data of an earlier run, `baseline` is that run's last revision. The
/// dump then has only later orders and events, and only the stock ledger of `sales` and `products`.
pub fn dump(
    live: &LiveRun,
    admin: &mut AdminClient,
    sales: &[Sale],
    products: &[String],
    left_out: &BTreeSet<&str>,
    dir: &Path,
    baseline: u64,
) -> anyhow::Result<()> {
    let place = dir.join("dump");
    fs::create_dir_all(&place)?;
    // Any node that answers will do, so that one broken node does not hide what the others show.
    let mut asked = live.nodes.iter().map(|(_, api)| admin.hashes(*api, live.nodes.len()));
    let hashes = asked.find_map(Result::ok).context("no node reports its hash")?;
    let mut silent = Vec::new();
    for (name, api) in &live.nodes {
        match node_dump(admin, (name, *api), sales, products, &hashes, baseline) {
            Ok(mut dump) => {
                dump.leave_out(left_out);
                write_json(&place.join(format!("{name}.json")), &dump)?;
            }
            Err(error) => silent.push(format!("{name}: {error:#}")),
        }
    }
    ensure!(silent.is_empty(), "{}", silent.join("; "));
    Ok(())
}

/// Reads one node's final state. Sales and products that the node does not know are left out.
fn node_dump(
    admin: &mut AdminClient,
    (name, api): (&str, SocketAddr),
    sales: &[Sale],
    products: &[String],
    (revision, hashes): &(u64, BTreeMap<String, String>),
    baseline: u64,
) -> anyhow::Result<Dump> {
    let mut pools = BTreeMap::new();
    for sale in sales {
        let Some(body) = admin.find(api, &format!("/v1/sales/{}/stock", sale.id))? else {
            continue;
        };
        let read = invocation::balances(&body).with_context(|| format!("no balances in {body}"))?;
        pools.insert(sale.id.clone(), serde_json::from_value(read)?);
    }
    let mut product_rows = BTreeMap::new();
    for product in products {
        let Some(body) = admin.find(api, &format!("/v1/products/{product}"))? else { continue };
        let row = product_row(&body).with_context(|| format!("no product in {body}"))?;
        product_rows.insert(product.clone(), row);
    }
    let orders;
    let mut ledger = Some(Vec::new());
    if baseline == 0 {
        orders = admin.list(api, "/v1/admin/orders")?;
        ledger = admin.list(api, "/v1/admin/stock-ledger").ok();
    } else {
        // An order's ticket is the revision at which it was placed.
        orders = admin.list(api, &format!("/v1/admin/orders?ticket_after={baseline}"))?;
        let pools = sales.iter().map(|sale| &sale.id).chain(products);
        for pool in pools {
            let rows = admin.list(api, &format!("/v1/admin/stock-ledger?pool={pool}")).ok();
            ledger = ledger.zip(rows).map(|(mut all, rows)| {
                all.extend(rows);
                all
            });
        }
    }
    let mut orders = orders.iter().map(order_row).collect::<anyhow::Result<Vec<_>>>()?;
    if orders.iter().any(|row| !row.refunds.is_empty()) {
        let owed = admin.list(api, OWED)?;
        let owed: BTreeSet<&str> = owed.iter().filter_map(|it| it["order_id"].as_str()).collect();
        for row in &mut orders {
            row.owed = owed.contains(row.id.as_str());
        }
    }
    let events = admin.events(api, baseline).ok();
    Ok(Dump {
        node: name.to_owned(),
        revision: *revision,
        hash: hashes.get(name).cloned(),
        orders,
        pools,
        edits: events.iter().flatten().filter_map(edit_row).collect(),
        waiting: events.iter().flatten().filter_map(wait_row).collect(),
        events: events.map(|rows| rows.iter().filter_map(event_row).collect()),
        ledger: ledger.map(|rows| rows.iter().filter_map(ledger_row).collect()),
        products: product_rows,
    })
}
