//! Tests that behaviour which clients of release 0.4.0 rely on still holds, and that the amounts
//! also add up as documented for 0.5.0.

use crate::files::{errors, import};
use crate::imports::imported;
use crate::scenario::*;
use crate::transfers::balance::transfer;
use crate::transfers::records::bank_shop;

/// The total of one lamp that is shipped to Korea.
const TOTAL: i64 = 18_000;

/// Returns the name and the amount of each event about an order's money.
async fn money_events(shop: &Shop, order: &Value) -> Vec<(String, i64)> {
    let events = shop
        .get(&format!("/v1/admin/events?limit=100&order_id={}", order["id"].as_str().unwrap()))
        .await;
    let named = |it: &Value| {
        let name = it["type"].as_str()?.strip_prefix("payment.")?;
        Some((
            name.to_owned(),
            it["data"]["amount"].as_i64().or(it["data"]["amount"]["amount"].as_i64())?,
        ))
    };
    events["data"]
        .as_array()
        .unwrap()
        .iter()
        .filter_map(named)
        .filter(|it| it.0 != "canceled")
        .collect()
}

/// Asserts that an order's money events are `expected`, and that its `paid`, `received` and
/// `duplicate_capture` events add up to the amount received, as the 0.5.0 manual promises.
async fn has_events(shop: &Shop, order: &Value, expected: &[(&str, i64)]) {
    let events = money_events(shop, order).await;
    assert_eq!(events.iter().map(|it| (it.0.as_str(), it.1)).collect::<Vec<_>>(), expected);
    let incoming = events
        .iter()
        .filter(|it| ["paid", "received", "duplicate_capture"].contains(&it.0.as_str()));
    let order = shop.get(&path(order, ORDERS, "")).await;
    assert_eq!(order["payment"]["received"]["amount"], incoming.map(|it| it.1).sum::<i64>());
}

async fn settle(shop: &Shop, order: &Value, amount: i64) -> Value {
    let body = json!({ "amount": amount, "accept_difference": true, "late": true });
    shop.act(ORDERS, order, "/settlements", body).await.is(201)
}

#[tokio::test]
async fn the_paid_event_includes_an_overpayment_only_if_it_was_recorded_as_a_settlement() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = async || ann.order(&[line_of(&lamp, 1)]).await;

    let overpaid = order().await;
    settle(&shop, &overpaid, TOTAL + 500).await;
    settle(&shop, &overpaid, TOTAL).await;
    has_events(
        &shop,
        &overpaid,
        &[("paid", TOTAL + 500), ("refund_requested", 500), ("duplicate_capture", TOTAL)],
    )
    .await;

    let short = order().await;
    settle(&shop, &short, TOTAL - 500).await;
    settle(&shop, &short, 500).await;
    has_events(&shop, &short, &[("paid", TOTAL - 500), ("received", 500)]).await;

    let ended = order().await;
    ann.act(&ended, "/cancellations", json!({})).await.is(201);
    settle(&shop, &ended, TOTAL).await;
    has_events(&shop, &ended, &[("received", TOTAL), ("refund_requested", TOTAL)]).await;

    let by_transfer = order().await;
    transfer(&shop, &by_transfer, json!({ "amount": TOTAL + 500 })).await.is(201);
    has_events(
        &shop,
        &by_transfer,
        &[("paid", TOTAL), ("received", 500), ("refund_requested", 500)],
    )
    .await;
}

#[tokio::test]
async fn a_refund_of_money_counts_against_an_overpayment_first() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let owed_after = async |order: &Value, amount: i64| {
        let refunded =
            shop.act(ORDERS, order, "/refunds", json!({ "amount": amount })).await.is(201);
        assert_eq!(refunded["status"], "paid");
        refunded["payment"]["owed_back"]["amount"].as_i64().unwrap()
    };
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    settle(&shop, &order, TOTAL + 510).await;
    assert_eq!(
        [
            owed_after(&order, 100).await,
            owed_after(&order, 510).await,
            owed_after(&order, 510).await
        ],
        [510, 610, 1_120]
    );

    // An overpayment can be refunded even if it exceeds the order's total.
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    settle(&shop, &order, 3 * TOTAL).await;
    assert_eq!(owed_after(&order, 2 * TOTAL).await, 2 * TOTAL);

    let order = ann.order(&[line_of(&lamp, 1)]).await;
    transfer(&shop, &order, json!({ "amount": TOTAL + 510 })).await.is(201);
    assert_eq!(owed_after(&order, 510).await, 510);
}

#[tokio::test]
async fn the_shop_profile_can_make_a_phone_number_mandatory_in_new_addresses() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let draw = shop.draw(&shop.lamp(json!({})).await, 1).await;
    let mut silent = address();
    silent.as_object_mut().unwrap().remove("phone");
    let saved = ann.send("POST", "/v1/me/addresses", silent.clone()).await.is(201);
    let lines = [line_of(&lamp, 1)];
    let earlier =
        ann.send("POST", "/v1/orders", json!({ "lines": lines, "address": silent })).await.is(201);

    shop.set_profile(json!({ "phone_required": true })).await;
    is_invalid(&ann.send("POST", "/v1/me/addresses", silent.clone()).await, "/phone", "required");
    for (route, body) in [
        ("/v1/orders".to_owned(), json!({ "lines": lines, "address": silent })),
        ("/v1/orders".to_owned(), json!({ "lines": lines, "address_id": saved["id"] })),
        (
            path(&draw, "/v1/sales", "/waitlist-entries"),
            json!({ "quantity": 1, "address": silent }),
        ),
    ] {
        is_invalid(&ann.send("POST", &route, body).await, "/address/phone", "required");
    }
    ann.order(&lines).await;
    shop.act(ORDERS, &earlier, "/settlements", json!({})).await.is(201);
}

#[tokio::test]
async fn the_return_window_starts_at_the_reported_delivery_time() {
    let shop = Shop::start().await;
    let timers = json!({ "deliver_after_seconds": 2 * DAY, "return_window_seconds": 14 * DAY, "ship_after_seconds": null });
    shop.set(timers).await.is(200);
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let mut orders = Vec::new();
    for _ in 0..4 {
        let order = ann.buy(&[line_of(&lamp, 1)]).await;
        orders.push(shop.act(ORDERS, &order, "/shipments", json!({})).await.is(201));
    }
    let day = |days: i64| shop.site.instant(days * 24 * HOUR_MS);
    let deliver = async |at: usize, time: String| {
        shop.act(ORDERS, &orders[at], "/deliveries", json!({ "delivered_at": time })).await
    };
    is_invalid(&deliver(0, day(1)).await, "/delivered_at", "in_the_future");
    is_invalid(&deliver(0, day(-2)).await, "/delivered_at", "before_the_order");
    let [first, fifteenth, tenth, twenty_fourth] = [1, 15, 10, 24].map(day);

    advance(&shop.site, DAY + 3_600).await;
    let delivered = deliver(0, first.clone()).await.is(201);
    assert_eq!(delivered["delivered_at"], first);
    assert_eq!(delivered["returnable_until"].as_str().unwrap()[..16], fifteenth[..16]);

    // A timer marks this order as delivered before staff report an earlier date. The buyer keeps
    // the longer return period.
    advance(&shop.site, DAY).await;
    has_status(&shop, &orders[1], "delivered").await;
    let promised = shop.get(&path(&orders[1], ORDERS, "")).await["returnable_until"].take();
    assert_eq!(deliver(1, first.clone()).await.is(201)["returnable_until"], promised);

    advance(&shop.site, 15 * DAY).await;
    has_status(&shop, &orders[2], "confirmed").await;
    has_status(&shop, &orders[3], "confirmed").await;
    has(&deliver(2, first).await.is(201), &json!({ "status": "confirmed", "arrived": true }));
    let reopened = deliver(3, tenth).await.is(201);
    assert_eq!(reopened["status"], "delivered");
    assert_eq!(reopened["returnable_until"].as_str().unwrap()[..16], twenty_fourth[..16]);
}

#[tokio::test]
async fn a_shipment_import_skips_unrelated_rows_but_refuses_a_mistyped_order_number() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let mut numbers = Vec::new();
    for _ in 0..3 {
        numbers.push(ann.buy(&[line_of(&lamp, 1)]).await["number"].as_str().unwrap().to_owned());
    }
    let [first, second, third] = &numbers[..] else { panic!("three orders") };
    let head = format!("Reference,Tracking number,Service\n{first},00340000000000000011,Ground\n");
    let typo = format!("{head}{},00340000000000000022,Ground\n", second.replacen('0', "", 1));
    assert_eq!(errors(&import(&shop.site, "shipments", &typo).await)[0].0, "/lines/3/order_id");
    let foreign = "Reference,Tracking number,Service\nSO1042,00340000000000000011,Ground\n";
    assert_eq!(errors(&import(&shop.site, "shipments", foreign).await)[0].0, "/lines/2/order_id");

    let file = format!(
        "{head}{second},00340000000000000022,UPS Ground Return Label\nSO1042,00340000000000000033,Ground\n\
         #EU1001,00340000000000000044,Ground\n{third},00340000000000000055,Certified Mail Return Receipt\n"
    );
    let report = imported(&shop.site, "shipments", &file).await;
    let notes = json!([{ "code": "not_ours", "lines": [4, 5] }, { "code": "no_parcel", "lines": [3] }, { "code": "unread_values" }]);
    has(&report, &json!({ "imported": 2, "skipped": 3, "notes": notes }));
}
