//! Erasure is refused while a customer has open orders or is owed money, and keeps the financial
//! records.

use serde_json::{Value, json};

use crate::buying::{path, settle};
use crate::clock::advance;
use crate::provider::Operation;
use crate::site::Reply;
use crate::support::shop::{Buyer, PRICE, Shop, eventually, won};

async fn erase(shop: &Shop, buyer: &Buyer<'_>) -> Reply {
    let user = format!("/v1/admin/users/{}", buyer.order["customer_id"].as_str().unwrap());
    let admin = shop.site.admin();
    let shown = shop.site.get(&user).token(&admin).send().await;
    let ask = shop.site.ask("DELETE", &user).token(&admin);
    ask.header("if-match", shown.header("etag").unwrap()).send().await
}

/// Asserts that neither the buyer nor an admin can erase the account, and returns the causes.
async fn causes(shop: &Shop, buyer: &Buyer<'_>) -> Value {
    let id: firstcome_domain::UserId =
        buyer.order["customer_id"].as_str().unwrap().parse().unwrap();
    let own = shop.site.ask("DELETE", "/v1/me").token(&shop.site.customer(id.get())).send().await;
    let mut own = own.is_problem(409, "orders_open");
    assert_eq!(erase(shop, buyer).await.is_problem(409, "orders_open")["causes"], own["causes"]);
    for (cause, words) in [("open_orders", "not finished"), ("money_owed", "owes")] {
        let holds = own["causes"].as_array().unwrap().contains(&json!(cause));
        assert_eq!(own["detail"].as_str().unwrap().contains(words), holds, "{own}");
    }
    own["causes"].take()
}

#[tokio::test]
async fn erasure_waits_for_a_pending_refund() {
    let shop = Shop::start().await;
    let buyer = shop.paid("stripe").await;
    assert_eq!(causes(&shop, &buyer).await, json!(["open_orders"]));
    shop.stripe.hold(Operation::Refund);
    buyer.cancel().await;
    assert_eq!(causes(&shop, &buyer).await, json!(["money_owed"]));
    shop.stripe.release(Operation::Refund);
    buyer.becomes(&json!({ "status": "refunded" })).await;
    assert_eq!(erase(&shop, &buyer).await.status, 204);
}

#[tokio::test]
async fn erasure_waits_for_a_failed_refund_until_its_retry_succeeds() {
    let shop = Shop::start().await;
    let buyer = shop.paid("stripe").await;
    buyer.cancel().await;
    buyer.becomes(&json!({ "status": "refunded" })).await;
    shop.stripe.books(|books| books.end_refund(0, "failed"));
    shop.deliver().await;
    buyer.becomes(&json!({ "refunds": [{ "status": "failed" }], "owed": won(PRICE) })).await;
    assert_eq!(causes(&shop, &buyer).await, json!(["money_owed"]));
    buyer.staff_payment("/refund-retries").await.is(201);
    buyer.becomes(&json!({ "status": "refunded" })).await;
    assert_eq!(erase(&shop, &buyer).await.status, 204);
}

#[tokio::test]
async fn account_erasure_is_blocked_until_staff_record_the_refund_of_a_bank_transfer() {
    let shop = Shop::start().await;
    let buyer = shop.buyer().await;
    settle(&shop.site, &buyer.order).await;
    buyer.cancel().await;
    assert_eq!(causes(&shop, &buyer).await, json!(["money_owed"]));
    let resolutions = format!("/v1/admin/payments/{}/resolutions", buyer.payment_id());
    let body = json!({ "outcome": "refunded", "reason": "Sent back by transfer." });
    shop.staff_post(&resolutions, &body).await.is(201);
    assert_eq!(erase(&shop, &buyer).await.status, 204);
}

#[tokio::test]
async fn erasure_waits_for_a_partial_refund_and_keeps_the_accounting_records() {
    let shop = Shop::start().await;
    let buyer = shop.buyer().await;
    settle(&shop.site, &buyer.order).await;
    let at = |step| path(&buyer.order, "/v1/admin/orders", step);
    shop.staff_post(&at("/shipments"), &json!({ "tracking_no": "KR-1" })).await.is(201);
    let dent = json!({ "amount": 5_000, "reason": "The box was dented." });
    shop.staff_post(&at("/refunds"), &dent).await.is(201);
    assert_eq!(causes(&shop, &buyer).await, json!(["open_orders", "money_owed"]));
    shop.staff_post(&at("/deliveries"), &json!({})).await.is(201);
    advance(&shop.site, 15 * 86_400).await;
    eventually(async || {
        let status = shop.staff_get(&at("")).await["status"].take();
        (status == "confirmed").then_some(()).ok_or(status.to_string())
    })
    .await;
    assert_eq!(causes(&shop, &buyer).await, json!(["money_owed"]));
    let resolutions = format!("/v1/admin/payments/{}/resolutions", buyer.payment_id());
    let body = json!({ "outcome": "refunded", "reason": "Sent back by transfer." });
    shop.staff_post(&resolutions, &body).await.is(201);

    let books = (shop.staff_get(&at("")).await, buyer.details().await);
    assert_eq!(erase(&shop, &buyer).await.status, 204);
    // Erasure removes only the texts that staff wrote, because they may contain the buyer's name.
    let after = (shop.staff_get(&at("")).await, buyer.details().await);
    for field in ["status", "lines", "total"] {
        assert_eq!(after.0[field], books.0[field], "{field}");
    }
    for field in ["status", "amount", "received", "refunded"] {
        assert_eq!(after.1[field], books.1[field], "{field}");
    }
    assert_eq!(after.1["refunds"][0]["amount"], won(5_000));
    assert_eq!((&books.0["tracking_no"], &books.1["refunded"]), (&json!("KR-1"), &won(5_000)));
    for text in ["The box was dented.", "bank transfer 7"] {
        assert!(books.1.to_string().contains(text), "{text} in {}", books.1);
        assert!(!after.1.to_string().contains(text), "{text} in {}", after.1);
    }
    let revealed = shop.staff_post(&at("/reveals"), &json!({ "reason": "A recall." })).await;
    assert_eq!(revealed.is(201)["address"], Value::Null);
}
