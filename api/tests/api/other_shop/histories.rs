//! Seeded histories in which the stand-in's orders change at any time, and its responses cannot be trusted.
//! `other_shop_edits` in the domain's tests tries many more histories of the rules alone.

use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};

use super::*;

const STATUSES: [&str; 9] = [
    "pending",
    "failed",
    "on-hold",
    "processing",
    "completed",
    "cancelled",
    "refunded",
    "trash",
    "shipped",
];

/// Performs one random action in either shop. A reinstated order is appended to `orders`.
async fn step(pair: &Pair, random: &mut StdRng, orders: &mut Vec<Value>) {
    let order = orders.choose(random).unwrap().clone();
    let shop = &pair.shop;
    let count = pair.woo.books().orders.len();
    let id = random.random_range(1..=count);
    match random.random_range(0..20) {
        _ if pair.woo.books().orders[id - 1].is_null() => {}
        0..=5 => pair.woo.books().set(id, STATUSES.choose(random).unwrap()),
        6..=8 => {
            let gateways = [
                Gateway::Card("processing"),
                Gateway::Card("pre-ordered"),
                Gateway::CashOnDelivery,
                Gateway::Transfer,
                Gateway::AtBank,
                Gateway::Authorized,
            ];
            pair.woo.books().finish(id, *gateways.choose(random).unwrap());
        }
        9 | 10 => {
            pair.woo.books().set_total(id, ["134.80", "394.60", "1.00"].choose(random).unwrap());
        }
        11 if random.random_ratio(1, 4) => pair.woo.books().orders[id - 1] = Value::Null,
        12 => drop(shop.act(ORDERS, &order, "/cancellations", json!({})).await),
        13 => {
            let reply = shop.act(ORDERS, &order, "/reinstatements", json!({})).await;
            orders.extend((reply.status == 201).then(|| reply.json()));
        }
        14 => advance(&shop.site, 200).await,
        _ => pair.look(&order).await,
    }
}

/// Checks that the two shops agree about which orders are paid, except for payments under review.
/// The error describes the first mismatch.
async fn check_shops_agree(pair: &Pair, orders: &[Value]) -> Result<(), String> {
    let mut payments = Vec::new();
    for order in orders {
        payments.push(pair.shop.get(&path(&order["payment"], PAYMENTS, "")).await);
    }
    let books = pair.woo.books();
    let is_sold = |it: &Value| it["order_status"] == "paid" || it["order_status"] == "confirmed";
    for theirs in books.to_ship() {
        let is_covered = |it: &&Value| {
            it["external"]["number"] == theirs["number"]
                && (it["review"].is_string() || (is_sold(it) && theirs["total"] == "134.80"))
        };
        payments
            .iter()
            .find(is_covered)
            .ok_or_else(|| format!("{theirs} is not in {payments:?}"))?;
    }
    for ours in payments.iter().filter(|it| is_sold(it) && it["review"].is_null()) {
        let is_paid = |it: &&Value| {
            it["number"] == ours["external"]["number"]
                && (it["status"] == "on-hold" && it["date_paid"].is_string()
                    || books.to_ship().any(|shipped| shipped == *it))
        };
        books
            .orders
            .iter()
            .find(is_paid)
            .ok_or_else(|| format!("{ours} is not in {:?}", books.orders))?;
    }
    Ok(())
}

/// Runs 150 random steps against a faulty stand-in, ends the faults, and waits until both shops
/// agree.
async fn run(seed: u64) {
    let pair = Pair::start().await;
    let mut random = StdRng::seed_from_u64(seed);
    let mut orders = Vec::new();
    let ann = pair.shop.person("ann").await;
    for _ in 0..6 {
        orders.push(pair.at_the_form(&ann).await.0);
    }
    let faults = [Fault::Stale, Fault::Garbled, Fault::Lost, Fault::Twice, Fault::Page(502)];
    let fault = |_| {
        if random.random_ratio(1, 3) { *faults.choose(&mut random).unwrap() } else { Fault::None }
    };
    pair.woo.books().faults = (0..37).map(fault).collect();
    for _ in 0..150 {
        step(&pair, &mut random, &mut orders).await;
    }
    pair.woo.books().faults.clear();
    // Lists leave out deleted orders. Those are found by polling, which the test does not wait for.
    eventually(async || {
        let fault =
            check_shops_agree(&pair, &orders).await.map_err(|it| format!("seed {seed}: {it}"));
        if fault.is_err() {
            advance(&pair.shop.site, 60).await;
            for order in &orders {
                pair.look(order).await;
            }
        }
        fault
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_order_paid_in_the_external_shop_is_eventually_sold_or_under_review() {
    for seed in 1..=6 {
        run(seed).await;
    }
}
