//! Tests payment links to the external shop when the backup bucket is slow or unusable, and order
//! expiry when the external shop is slow to close those links.

use std::time::Duration;

use firstcome_domain::command::ConnectionSet;
use firstcome_domain::connection::Service;
use firstcome_domain::value::Sealed;
use firstcome_domain::{Action, Command};
use firstcome_testing::s3::{self, S3};
use futures_util::future::join_all;

use super::*;

/// Connects a bucket, and waits until the shop has claimed it.
async fn connect_bucket(shop: &Shop) -> S3 {
    let bucket = S3::start().unwrap();
    let login = json!({ "bucket_url": bucket.url, "key_id": "id", "secret_key": "secret" });
    shop.send("PATCH", "/v1/cluster/connections/backup", &shop.site.admin(), &login).await.is(200);
    eventually(async || bucket.state().keys(".claim").pop().ok_or_else(String::new)).await;
    bucket
}

/// Regression test: when each request to the bucket took half a second, 44 of 60 buyers got 503.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_buyers_get_their_payment_links_even_if_the_backup_bucket_is_slow() {
    let pair = Pair::start().await;
    let lamp = pair.shop.lamp(json!({ "sku": "L-2", "price": euros(900), "stock": 60 })).await;
    pair.woo.books().add("L-2", 60);
    let bucket = connect_bucket(&pair.shop).await;
    let mut buyers = Vec::new();
    for number in 0..60 {
        let buyer = pair.shop.person(&format!("buyer{number}")).await;
        buyers.push((buyer.order(&[line_of(&lamp, 1)]).await, buyer));
    }
    bucket.state().lasting_fault = |_| Some(s3::Fault::Late(Duration::from_millis(500)));
    for reply in join_all(buyers.iter().map(|(order, buyer)| pair.click(buyer, order))).await {
        reply.is(201);
    }
    let advice = pair.shop.get("/v1/cluster/diagnosis").await["advice"].to_string();
    assert!(!advice.contains("without the bucket"), "{advice}");
}

/// Regression test: with unusable bucket settings, each call to the other shop waited seven seconds
/// for a backup that never came, and no alarm was raised.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unusable_stored_bucket_settings_raise_an_alarm_but_do_not_block_checkout() {
    let pair = Pair::start().await;
    let unusable = ConnectionSet {
        service: Service::Backup,
        if_version: 0,
        sealed: Sealed(vec![1; 40]),
        is_new_account: false,
        told: Vec::new(),
    };
    let command = Command::new(firstcome_testing::history::ADMIN, Action::ConnectionSet(unusable));
    pair.shop.site.node.propose(command).await.unwrap();
    pair.at_the_form(&pair.shop.person("ann").await).await;
    pair.alarm("bucket_failing", "cannot use the stored connection").await;
}

/// Places orders with open links, and lets them expire while the other shop has this fault.
async fn expire_with(pair: &Pair, count: usize, fault: Fault) -> Vec<Value> {
    let mut orders = Vec::new();
    for number in 0..count {
        let buyer = pair.shop.person(&format!("buyer{number}")).await;
        orders.push(pair.at_the_form(&buyer).await.0);
    }
    pair.woo.books().faults = vec![fault];
    advance(&pair.shop.site, HOLD + 60).await;
    orders
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_keep_their_units_while_the_external_shop_is_slow_to_close_their_payment_links() {
    let pair = Pair::start().await;
    let orders = expire_with(&pair, 4, Fault::Late(20_000)).await;
    pair.until(&orders[3], json!({ "external": { "closing": true } })).await;
    advance(&pair.shop.site, 20 * 60).await;
    pair.alarm("links_backlog", "to be closed").await;
    let mut held = 0;
    for order in &orders {
        let payment = pair.shop.get(&path(&order["payment"], PAYMENTS, "")).await;
        held += usize::from(payment["order_status"] == "payment_pending");
    }
    assert!(held >= 3, "only one link is closed at a time, but {held} units are held");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_still_expire_while_the_external_shop_is_down() {
    let pair = Pair::start().await;
    let orders = expire_with(&pair, 8, Fault::Page(502)).await;
    eventually(async || {
        advance(&pair.shop.site, 16 * 60).await;
        let mut statuses = Vec::new();
        for order in &orders {
            let payment = pair.shop.get(&path(&order["payment"], PAYMENTS, "")).await;
            statuses.push(payment["order_status"].clone());
        }
        statuses.iter().all(|it| it == "expired").then_some(()).ok_or(format!("{statuses:?}"))
    })
    .await;
}
