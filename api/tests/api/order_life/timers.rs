//! Which changes of an order's status timers make, and which they do not.

use serde_json::{Value, json};

use super::{DAY, Lamps, address, invalid};

#[tokio::test]
async fn by_default_no_timer_marks_an_order_as_shipped_or_a_return_as_received() {
    let shop = Lamps::start().await;
    let waits = shop.order_in("paid", 1).await;
    let returned = shop.order_in("return_requested", 1).await;
    assert_eq!(shop.after(60, &waits).await, "paid");
    assert_eq!(shop.read(&returned).await["status"], "return_requested");

    shop.staff(&waits, "/shipments", json!({})).await.is(201);
    assert_eq!(shop.after(6, &waits).await, "shipping");
    assert_eq!(shop.after(1, &waits).await, "delivered");
    let delivered = shop.read(&waits).await;
    assert_eq!(delivered["status_assumed"], true);
    assert!(delivered["paid_at"].as_str() < delivered["entered_at"].as_str());
    assert_eq!(shop.after(13, &waits).await, "delivered");
    assert_eq!(shop.after(1, &waits).await, "confirmed");
}

#[tokio::test]
async fn disabling_automatic_returns_also_applies_to_returns_that_were_already_requested() {
    let shop = Lamps::start().await;
    shop.set(json!({ "ship_after_seconds": DAY, "return_after_seconds": DAY })).await.is(200);
    let paid = shop.order_in("paid", 1).await;
    let returned = shop.order_in("return_requested", 1).await;
    let settings = shop.set(json!({ "return_after_seconds": null })).await.is(200);
    assert_eq!(settings["return_after_seconds"], Value::Null);
    assert_eq!(shop.after(2, &paid).await, "shipping");
    assert_eq!(shop.read(&returned).await["status"], "return_requested");
}

#[tokio::test]
async fn automatic_shipping_does_not_mark_a_pre_order_as_shipped_before_its_shipping_date() {
    let day = (time::OffsetDateTime::now_utc().date() + time::Duration::days(10)).to_string();
    let shop = Lamps::start_with(json!({ "ships_from": day })).await;
    shop.set(json!({ "ship_after_seconds": DAY })).await.is(200);
    let order = shop.order_in("paid", 1).await;
    assert_eq!(order["lines"][0]["ships_from"], day);
    assert_eq!(shop.after(8, &order).await, "paid");
    assert_eq!(shop.after(3, &order).await, "shipping");

    let price = json!({ "amount": 1, "currency": "KRW" });
    let body = json!({ "name": "Hat", "price": price, "stock": 1, "ships_from": "2027-02-30" });
    let refused = shop.post(&shop.site.admin(), "/v1/admin/products", body).await;
    assert_eq!(invalid(&refused), "/ships_from invalid");
}

#[tokio::test]
async fn a_no_shipping_order_is_not_shipped_automatically_and_staff_mark_it_as_delivered() {
    let shop = Lamps::start_with(json!({ "no_shipping": true })).await;
    shop.set(json!({ "ship_after_seconds": DAY })).await.is(200);
    let order = shop.order_in("paid", 1).await;
    assert_eq!(shop.after(2, &order).await, "paid");
    assert_eq!(shop.staff(&order, "/deliveries", json!({})).await.is(201)["status"], "delivered");
}

#[tokio::test]
async fn a_free_order_is_paid_once_it_has_its_address() {
    let free = json!({ "price": { "amount": 0, "currency": "KRW" } });
    let shop = Lamps::start_with(free).await;
    let order = shop.unpaid(1).await;
    assert_eq!([&order["status"], &order["payment"]["status"]], ["paid", "paid"]);
    let canceled = shop.own(&order, "/cancellations").await.is(201);
    assert_eq!(canceled["payment"]["refunds"], json!([]));

    let order = shop.order(json!({ "lines": shop.lines(1), "address_later": true })).await.is(201);
    assert_eq!(order["status"], "payment_pending");
    let paid = shop.put_address(&order, json!({ "address": address("Ann") })).await.is(200);
    assert_eq!(paid["status"], "paid");
    assert_eq!(shop.stock().await, [4, 1, 0]);
}

#[tokio::test]
async fn the_time_to_pay_can_be_set_to_at_most_14_days() {
    let shop = Lamps::start().await;
    let too_long = shop.set(json!({ "pay_within_seconds": 14 * DAY + 1 })).await;
    assert_eq!(invalid(&too_long), "/pay_within_seconds out_of_range");
    shop.set(json!({ "pay_within_seconds": 14 * DAY })).await.is(200);
    let order = shop.unpaid(1).await;
    assert_eq!(shop.after(13, &order).await, "payment_pending");
    shop.staff(&order, "/extensions", json!({ "add_seconds": 10 * DAY })).await.is(201);
    assert_eq!(shop.after(10, &order).await, "payment_pending");
    assert_eq!(shop.after(1, &order).await, "expired");
}
