//! Tests what warehouse and accounting integrations rely on: the event stream, incremental exports,
//! SKU lookups and delivery dates.

use std::time::Duration;

use crate::scenario::*;
use crate::support::listener::Listener;
use crate::transfers::records::bank_shop;

async fn read(shop: &Shop, path: &str) -> Reply {
    shop.site.get(path).token(&shop.site.admin()).send().await
}

/// Advances the test clock by `days`.
async fn wait(shop: &Shop, days: u32) {
    let body = json!({ "seconds": days * DAY });
    shop.send("POST", "/v1/admin/test-clock/advances", &shop.site.admin(), &body).await.is(201);
}

async fn events_of(shop: &Shop, order: &Value) -> Vec<Value> {
    let query = format!("/v1/admin/events?limit=100&order_id={}", order["id"].as_str().unwrap());
    shop.get(&query).await["data"].as_array().unwrap().clone()
}

#[tokio::test]
async fn each_incoming_transfer_and_each_refund_is_reported_with_its_amount_in_the_event_stream() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    for amount in [10_000, 9_000] {
        shop.act(ORDERS, &order, "/transfers", json!({ "amount": amount })).await.is(201);
    }
    // The first refund is that of the surplus, which was already owed.
    for amount in [1_000, 500, 500] {
        shop.act(ORDERS, &order, "/refunds", json!({ "amount": amount, "reason": "dent" }))
            .await
            .is(201);
    }
    let payment = shop.get(&path(&order, ORDERS, "")).await["payment"].take();
    let refund = |at: usize| &payment["refunds"][at]["id"];
    let events = events_of(&shop, &order).await;
    let money = events.iter().filter(|it| it["data"]["amount"].is_object());
    let money: Value = money
        .map(|it| json!([it["type"], it["data"]["amount"]["amount"], it["data"]["refund_id"]]))
        .collect();
    let expected = json!([
        ["payment.received", 10_000, null],
        ["payment.paid", 8_000, null],
        ["payment.received", 1_000, null],
        ["payment.refund_requested", 1_000, refund(0)],
        ["payment.refund_requested", 500, refund(1)],
        ["payment.refund_requested", 500, refund(2)],
    ]);
    assert_eq!((money, &payment["received"]), (expected, &won(19_000)));
}

#[tokio::test]
async fn an_incremental_export_contains_a_backdated_transfer_exactly_once() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    ann.buy(&[line_of(&lamp, 2)]).await;
    wait(&shop, 2).await;
    let mut revision = "0".to_owned();
    let mut amounts = async || {
        let file =
            read(&shop, &format!("/v1/admin/exports/transactions?recorded_after={revision}")).await;
        file.header("x-revision").unwrap().clone_into(&mut revision);
        let text = String::from_utf8(file.body).unwrap();
        text.lines()
            .filter(|it| it.contains("ord_"))
            .map(|it| it.split(',').nth(4).unwrap())
            .collect::<Vec<_>>()
            .join(" ")
    };
    assert_eq!(amounts().await, "33000");
    let yesterday = json!({ "amount": 18_000, "received_at": shop.site.instant(-24 * HOUR_MS) });
    shop.act(ORDERS, &order, "/transfers", yesterday).await.is(201);
    assert_eq!([amounts().await, amounts().await], ["18000", ""]);
    read(&shop, "/v1/admin/exports/transactions?recorded_after=today")
        .await
        .is_problem(422, "validation_failed");
}

#[tokio::test]
async fn recording_the_actual_delivery_after_an_automatic_one_restarts_the_return_window() {
    let shop = Shop::start().await;
    shop.set(json!({ "deliver_after_seconds": 7 * DAY, "return_window_seconds": 14 * DAY }))
        .await
        .is(200);
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    for (late_days, status) in [(3, "delivered"), (15, "confirmed"), (3, "return_requested")] {
        let order = ann.buy(&[line_of(&lamp, 1)]).await;
        shop.act(ORDERS, &order, "/shipments", json!({})).await.is(201);
        wait(&shop, 7).await;
        wait(&shop, late_days).await;
        if status == "return_requested" {
            ann.act(&order, "/returns", json!({})).await.is(201);
        }
        has_status(&shop, &order, status).await;
        shop.act(ORDERS, &order, "/deliveries", json!({})).await.is(201);
        shop.act(ORDERS, &order, "/deliveries", json!({})).await.is_problem(409, "wrong_status");
        if status == "return_requested" {
            ann.act(&order, "/return-withdrawals", json!({})).await.is(201);
        }
        wait(&shop, 13).await;
        has(&ann.get("/v1/orders", &order).await, &json!({ "status": "delivered" }));
        wait(&shop, 1).await;
        has_status(&shop, &order, "confirmed").await;
        shop.act(ORDERS, &order, "/deliveries", json!({})).await.is_problem(409, "wrong_status");
    }
}

#[tokio::test]
async fn a_product_is_found_by_its_exact_sku_and_shows_its_stock_on_hand() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({ "sku": "L-1" })).await;
    let sale = shop.site.sale_of(&lamp, json!({ "sale_only": false, "units": 4 })).await;
    let shipped = ann.buy(&[line_of(&lamp, 1)]).await;
    shop.act(ORDERS, &shipped, "/shipments", json!({})).await.is(201);
    ann.buy(&[line_of(&lamp, 2), line_of(&sale, 1)]).await;
    shop.act(SALES, &sale, "/closures", json!({})).await.is(201);
    let stock = json!({ "sold": 3, "unshipped": 2, "on_hand": 9 });
    has(&shop.stock(&lamp).await, &stock);
    has(
        &shop.get("/v1/products?sku=L-1").await["data"],
        &json!([{ "id": lamp["id"], "stock": stock }]),
    );
    assert_eq!(shop.get(&path(&sale, "/v1/sales", "/stock")).await["unshipped"], 1);
    for other in ["L", "l-1", ""] {
        assert_eq!(shop.get(&format!("/v1/products?sku={other}")).await["data"], json!([]));
    }
    shop.site.get("/v1/products?sku=L-1").send().await.is_problem(401, "token_missing");
}

#[tokio::test]
async fn an_invalid_or_expired_event_position_is_refused_instead_of_skipping_events() {
    let shop = Shop::start().await;
    // This order expires when the test advances the clock. That timer also purges old events, so
    // the test need not wait up to a minute for the periodic purge.
    shop.person("ann").await.order(&[line_of(&shop.lamp(json!({})).await, 1)]).await;
    shop.idle().await;
    shop.lamp(json!({})).await;
    let events = shop.get("/v1/admin/events?limit=100").await["data"].take();
    // The product and its stock are two events of one log entry.
    let [.., product, stock] = &events.as_array().unwrap()[..] else { panic!("{events}") };
    let after =
        async |position: &str| read(&shop, &format!("/v1/admin/events?after={position}")).await;
    let id = product["id"].as_str().unwrap();
    assert_eq!(after(id).await.is(200)["data"], json!([stock]));
    for malformed in ["evt_1", "evt_00000000000000000000000001", "7:", "-1"] {
        is_invalid(&after(malformed).await, "/query/after", "invalid");
    }
    assert_eq!(after("999999999").await.is_problem(410, "cursor_expired")["reason"], "unknown");
    wait(&shop, 8).await;
    eventually(async || {
        let page = after(id).await.json();
        if page["reason"] == "expired" { Ok(()) } else { Err(page.to_string()) }
    })
    .await;
}

#[tokio::test]
async fn the_event_stream_sends_heartbeats_while_writes_produce_no_events() {
    let shop = Shop::start().await;
    let token = format!("authorization: Bearer {}\r\n", shop.site.admin());
    let mut lines = Listener::open(&shop.site, "/v1/admin/events", &token).await.lines;
    let mut id = None;
    let heartbeat = async {
        while let Some(line) = lines.next_line().await.unwrap().filter(|it| !it.starts_with(':')) {
            id = id.take().or_else(|| line.strip_prefix("id: ").map(str::to_owned));
        }
    };
    let entries_without_events = async {
        for _ in 0..120 {
            let path = "/v1/admin/test-clock/advances";
            let body = json!({ "seconds": 1 });
            shop.send("POST", path, &shop.site.admin(), &body).await.is(201);
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    };
    tokio::select! {
        () = heartbeat => {}
        () = entries_without_events => panic!("no heartbeat"),
    }
    let lamp = shop.lamp(json!({})).await;
    let headers = format!("{token}last-event-id: {}\r\n", id.unwrap());
    let missed = Listener::open(&shop.site, "/v1/admin/events", &headers).await.next().await;
    assert_eq!(missed.data["data"]["product_id"], lamp["id"]);
}

#[tokio::test]
async fn a_delivery_can_be_recorded_after_a_return_request_but_not_after_a_full_refund() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let returned = ann.buy(&[line_of(&lamp, 2)]).await;
    let lost = ann.buy(&[line_of(&lamp, 1)]).await;
    for order in [&returned, &lost] {
        shop.act(ORDERS, order, "/shipments", json!({})).await.is(201);
    }
    ann.act(&returned, "/returns", json!({})).await.is(201);
    let reported = shop.act(ORDERS, &returned, "/deliveries", json!({})).await.is(201);
    assert_eq!(reported["status"], "return_requested");
    shop.act(ORDERS, &returned, "/refunds", json!({})).await.is(201);
    has(&shop.stock(&lamp).await, &json!({ "available": 7, "scrapped": 2 }));

    wait(&shop, 30).await;
    wait(&shop, 30).await;
    has_status(&shop, &lost, "confirmed").await;
    shop.act(ORDERS, &lost, "/refunds", json!({})).await.is(201);
    shop.act(ORDERS, &lost, "/deliveries", json!({})).await.is_problem(409, "wrong_status");
}

#[tokio::test]
async fn identical_transactions_have_distinct_stable_ids() {
    let shop = Shop::start().await;
    let order = shop.person("ann").await.order(&[line_of(&shop.lamp(json!({})).await, 1)]).await;
    shop.act(ORDERS, &order, "/transfers", json!({ "amount": 500 })).await.is(201);
    let first = shop.table("transactions").await;
    shop.act(ORDERS, &order, "/transfers", json!({ "amount": 500 })).await.is(201);
    let both = shop.table("transactions").await;
    assert_eq!(both[0]["id"], first[0]["id"]);
    assert_ne!(both[0]["id"].as_str().unwrap(), both[1]["id"].as_str().unwrap());
}
