//! Creating reservations and committing to them through the API.

use crate::scenario::*;
use crate::transfers::balance::transfer;
use crate::transfers::records::{BANK, bank_shop};

async fn reserve(buyer: &Person<'_>, offer: &Value) -> Reply {
    let body = json!({ "lines": [line_of(offer, 1)], "address_later": true, "reserve": true });
    buyer.send("POST", "/v1/orders", body).await
}

async fn add_address(buyer: &Person<'_>, order: &Value) -> Value {
    let body = json!({ "address": address() });
    buyer.send("PUT", &path(order, "/v1/orders", "/address"), body).await.is(200)
}

/// Lets the order expire, records a late transfer for it, and returns the order that reinstates it.
async fn reinstate_with(shop: &Shop, order: &Value, amount: i64) -> Value {
    advance(&shop.site, 5 * DAY).await;
    has_status(shop, order, "expired").await;
    transfer(shop, order, json!({ "amount": amount })).await.is(201);
    shop.forget_mails().await;
    shop.act(ORDERS, order, "/reinstatements", json!({})).await.is(201)
}

#[tokio::test]
async fn a_partly_paid_reservation_that_expires_is_reinstated_as_a_binding_order() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = add_address(&ann, &reserve(&ann, &lamp).await.is(201)).await;
    transfer(&shop, &order, json!({ "amount": 1_000 })).await.is(201);
    advance(&shop.site, 5 * DAY).await;
    has_status(&shop, &order, "expired").await;
    shop.act(ORDERS, &order, "/reinstatements", json!({})).await.is(201);
    assert_eq!(ann.get("/v1/orders", &order).await.get("reservation"), None);
}

#[tokio::test]
async fn an_order_becomes_a_reservation_again_when_its_only_transfer_is_reversed() {
    for is_reinstated in [true, false] {
        let shop = bank_shop().await;
        let ann = shop.person("ann").await;
        let lamp = shop.lamp(json!({})).await;
        let order = add_address(&ann, &reserve(&ann, &lamp).await.is(201)).await;
        let order = if is_reinstated {
            reinstate_with(&shop, &order, 10_000).await
        } else {
            transfer(&shop, &order, json!({ "amount": 10_000 })).await.is(201)
        };
        assert_eq!(order.get("reservation"), None);
        ann.mails().await;
        let reversal =
            shop.act(ORDERS, &order, "/transfer-reversals", json!({ "number": 1 })).await;
        has(&reversal.is(201), &json!({ "reservation": true }));
        ann.mail()
            .await
            .says(&["by mistake", "only a reservation"])
            .lacks(&[BANK, "still missing"]);
    }
}

#[tokio::test]
async fn an_order_that_the_buyer_confirmed_stays_binding_when_its_partial_payment_is_reversed() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = add_address(&ann, &reserve(&ann, &lamp).await.is(201)).await;
    transfer(&shop, &order, json!({ "amount": 10_000 })).await.is(201);
    ann.act(&order, "/commitments", json!({})).await.is(201);
    ann.mails().await;
    let reversal = shop.act(ORDERS, &order, "/transfer-reversals", json!({ "number": 1 })).await;
    assert_eq!(reversal.is(201).get("reservation"), None);
    ann.mail().await.says(&["by mistake", "₩18,000", BANK]);
}

#[tokio::test]
async fn partly_paying_a_reservation_sends_an_order_confirmation_and_later_a_payment_reminder() {
    for is_reinstated in [false, true] {
        let shop = bank_shop().await;
        shop.set_profile(json!({ "delivery_time": "2 to 4 days" })).await;
        let ann = shop.person("ann").await;
        let lamp = shop.lamp(json!({})).await;
        let order = add_address(&ann, &reserve(&ann, &lamp).await.is(201)).await;
        ann.mails().await;
        if is_reinstated {
            reinstate_with(&shop, &order, 10_000).await;
        } else {
            transfer(&shop, &order, json!({ "amount": 10_000 })).await.is(201);
        }
        ann.mail().await.says(&["₩8,000", BANK, "Delivery address", "2 to 4 days"]);
        advance(&shop.site, 2 * DAY + 60).await;
        shop.site.mailed(|mail| mail.contains("Reminder").then_some(())).await;
        ann.mail().await.says(&["we have received ₩10,000", "₩8,000", BANK]);
    }
}

#[tokio::test]
async fn an_order_reinstated_with_full_payment_is_marked_as_paid_only_once_it_has_an_address() {
    let shop = bank_shop().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = reinstate_with(&shop, &reserve(&ann, &lamp).await.is(201), 18_000).await;
    has(&order, &json!({ "status": "payment_pending" }));
    ann.mail().await.says(&["we have received ₩18,000", "Please add it by"]).lacks(&[BANK]);
    has(&add_address(&ann, &order).await, &json!({ "status": "paid" }));
    assert_eq!(shop.get("/v1/admin/payments").await["data"], json!([]));
}

#[tokio::test]
async fn a_zero_price_order_is_paid_immediately_unless_it_is_a_reservation_awaiting_confirmation() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let bo = shop.person("bo").await;
    let gift = shop.lamp(json!({ "price": won(0) })).await;
    has(&ann.order(&[line_of(&gift, 1)]).await, &json!({ "status": "paid" }));

    let order = reserve(&ann, &gift).await.is(201);
    ann.act(&order, "/commitments", json!({})).await.is_problem(409, "address_required");
    let addressed = add_address(&ann, &order).await;
    has(&addressed, &json!({ "status": "payment_pending", "reservation": true }));
    bo.act(&order, "/commitments", json!({})).await.is_problem(404, "not_found");
    ann.act(&order, "/commitments", json!({ "expected_total": won(1) }))
        .await
        .is_problem(409, "price_changed");
    for _ in 0..2 {
        let paid =
            ann.act(&order, "/commitments", json!({ "expected_total": won(0) })).await.is(201);
        assert_eq!((&paid["status"], paid.get("reservation")), (&json!("paid"), None));
    }

    let late = reserve(&ann, &gift).await.is(201);
    advance(&shop.site, 901).await;
    ann.act(&late, "/commitments", json!({})).await.is_problem(409, "order_not_payable");
}
