//! A buyer chooses a bank transfer in the other shop.

use super::*;

/// Returns the JSON pattern of a payment that awaits a bank transfer in the other shop.
fn awaited() -> Value {
    json!({ "order_status": "payment_pending", "external": { "state": "open", "awaiting_transfer": true, "closing": false } })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_a_time_for_transfers_an_order_awaiting_one_expires_at_its_normal_deadline() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    shop.set(json!({ "transfer_within_seconds": null })).await.is(200);
    let ann = pair.shop.person("ann").await;
    let (order, id) = pair.at_the_form(&ann).await;
    pair.woo.books().finish(id, Gateway::Transfer);
    pair.reads(&order, awaited()).await;
    pair.click(&ann, &order).await.is_problem(409, "payment_in_progress");
    assert!(ann.get("/v1/payments", &order["payment"]).await["checkout"].is_null());
    let mut moved = address();
    moved["line1"] = "Sejong 2".into();
    let change =
        ann.send("PUT", &path(&order, "/v1/orders", "/address"), json!({ "address": moved })).await;
    change.is_problem(409, "payment_in_progress");

    advance(&shop.site, HOLD).await;
    pair.until(&order, json!({ "external": { "state": "closed" } })).await;
    advance(&shop.site, 300).await;
    has_status(shop, &order, "expired").await;
    assert_eq!(pair.woo.books().orders.len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn choosing_a_bank_transfer_extends_the_payment_deadline_once_even_at_the_last_moment() {
    let pair = Pair::start().await;
    let shop = &pair.shop;
    let ann = pair.shop.person("ann").await;
    is_invalid(
        &shop.set(json!({ "transfer_within_seconds": 15 * DAY })).await,
        "/transfer_within_seconds",
        "out_of_range",
    );
    shop.set(json!({ "transfer_within_seconds": 3 * DAY })).await.is(200);
    let [(early, first), (late, second)] =
        [pair.at_the_form(&ann).await, pair.at_the_form(&ann).await];
    pair.woo.books().finish(first, Gateway::Transfer);
    pair.reads(&early, awaited()).await;
    ann.mail().await.says(&["You now have until"]);
    pair.woo.books().before_update = Some((second, Gateway::Transfer));
    advance(&shop.site, HOLD).await;
    pair.until(&late, awaited()).await;

    advance(&shop.site, 2 * DAY).await;
    pair.woo.books().set(second, "processing");
    pair.reads(&late, json!({ "order_status": "paid", "review": null })).await;
    // Choosing the transfer a second time gives no further time.
    pair.woo.books().set(first, "pending");
    pair.reads(&early, json!({ "external": { "awaiting_transfer": false } })).await;
    pair.woo.books().finish(first, Gateway::Transfer);
    pair.reads(&early, awaited()).await;
    advance(&shop.site, DAY).await;
    pair.until_there(first, "cancelled").await;
}
