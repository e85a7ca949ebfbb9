//! The requests sent to Stripe and Toss, and their permanent refusals.

use firstcome_domain::UserId;
use serde_json::{Value, json};

use crate::accounts::{PASSWORD, signed_up};
use crate::clock::advance;
use crate::provider::stripe::VERSION;
use crate::provider::{Fault, Operation};
use crate::support::shop::{PRICE, Shop, eventually, reaches};

#[tokio::test]
async fn stripe_requests_pin_the_api_version_regardless_of_the_accounts_default() {
    for default in [VERSION, "2026-08-26.dahlia"] {
        let shop = Shop::start().await;
        shop.stripe.books(|books| books.default_version = default);
        let buyer = shop.paid("stripe").await;
        let operations: Vec<_> = shop.stripe.calls().iter().map(|call| call.operation).collect();
        assert_eq!(operations, [Operation::Create, Operation::Confirm], "two calls a payment");
        buyer.cancel().await;
        buyer.becomes(&json!({ "status": "refunded" })).await;
        assert_eq!(shop.reconcile("stripe", shop.day).await["findings"], json!([]));
        for (request, (status, body)) in shop.stripe.exchanges() {
            assert_eq!(request.header("stripe-version"), Some(VERSION), "{request:?}");
            assert_eq!(status, 200, "{request:?}: {body}");
        }
    }
}

#[tokio::test]
async fn payment_providers_receive_the_buyers_email_address_and_the_product_name() {
    let shop = Shop::start().await;
    let account = signed_up(&shop.site, "kim@example.com").await;
    let user: UserId = account["id"].as_str().unwrap().parse().unwrap();
    // The name has Toss's maximum of 100 characters, and needs escaping in a form.
    let name = format!("A&b=c {}", "\u{b7a8}".repeat(94));
    let product = shop.site.product_of(&name, 1, &json!({ "no_shipping": false })).await;
    let mut buyer = shop.buyer_of(user.get(), &product).await;

    buyer.choose("stripe").await.is(201);
    let params = shop.stripe.books(|books| books.intents[&buyer.reference].params.clone());
    assert_eq!(params["receipt_email"], "kim@example.com");
    assert!(params["description"].as_str().unwrap().contains("A&b=c \u{b7a8}"), "{params}");

    buyer.choose("toss").await.is(201);
    assert_eq!(buyer.checkout["customer_email"], "kim@example.com");
    let order_name = buyer.checkout["order_name"].as_str().unwrap();
    assert!(order_name.contains("A&b=c") && order_name.chars().count() <= 100, "{order_name}");
}

#[tokio::test]
async fn an_amount_or_currency_that_stripe_cannot_accept_is_refused_with_a_specific_error_code() {
    let shop = Shop::start().await;
    for (amount, currency, code) in [
        (49, "USD", "amount_too_small"),
        (100, "KRW", "amount_too_small"),
        (1_000_000_000_000, "KRW", "amount_too_large"),
        (5_000, "CUP", "currency_not_supported"),
    ] {
        let mut buyer = shop.buyer_at(amount, currency).await;
        for _ in 0..2 {
            let problem = buyer.choose("stripe").await.is_problem(422, "validation_failed");
            let error = &problem["errors"][0];
            assert_eq!((&error["pointer"], &error["code"]), (&json!("/provider"), &json!(code)));
        }
        let calls = shop.stripe.seen(Operation::Create);
        let calls = calls.iter().filter(|call| call.payment == buyer.payment_id()).count();
        assert!(calls <= 1, "Stripe is asked once at most");
        if calls == 1 {
            let refusals = json!([{ "provider": "stripe", "code": code }]);
            assert_eq!(buyer.payment().await["refusals"], refusals);
        }
        buyer.choose("sandbox").await.is(201);
        buyer.confirm().await.is(200);
    }
    shop.idle().await;
    shop.paid("stripe").await;
}

#[tokio::test]
async fn a_payment_provider_is_listed_as_unavailable_for_an_amount_or_currency_that_it_cannot_charge()
 {
    let shop = Shop::start().await;
    for (query, provider, reason) in [
        ("amount=15000&currency=KRW", "stripe", None),
        ("amount=15000&currency=KRW", "toss", None),
        ("amount=50&currency=USD", "stripe", None),
        ("amount=99999999&currency=USD", "stripe", None),
        ("amount=49&currency=USD", "stripe", Some("amount_too_small")),
        ("amount=100000000&currency=KRW", "stripe", None),
        ("amount=1000000000000&currency=KRW", "stripe", Some("amount_too_large")),
        ("amount=1500&currency=EUR", "toss", Some("currency_not_supported")),
    ] {
        let methods = shop.site.get(&format!("/v1/payment-methods?{query}")).send().await.is(200);
        let mut methods = methods["data"].as_array().unwrap().iter();
        let method = methods.find(|method| method["provider"] == provider).unwrap();
        let shown = (method["available"].as_bool(), method["reason"].as_str());
        assert_eq!(shown, (Some(reason.is_none()), reason), "{query}: {method}");
    }
}

#[tokio::test]
async fn payments_still_succeed_when_the_stripe_key_lacks_permission_to_refund() {
    let an_hour = std::time::Duration::from_hours(1);
    let shop = Shop::start_with(|_| {}, |providers| providers.pausing(an_hour)).await;
    shop.stripe.books(|books| books.forbidden = vec!["refunds", "disputes", "events"]);
    let canceled = shop.paid("stripe").await;
    canceled.cancel().await;
    eventually(async || {
        let effects = shop.staff_get("/v1/admin/effects").await;
        let is_open = |breaker: &Value| breaker["state"] == "open";
        let is_paused = effects["breakers"].as_array().unwrap().iter().any(is_open);
        is_paused.then_some(()).ok_or_else(|| effects.to_string())
    })
    .await;
    shop.paid("stripe").await;
    canceled.is(&json!({ "status": "refund_pending", "refunds": [{ "status": "pending" }] })).await;
}

#[tokio::test]
async fn an_authorized_payment_is_captured_on_stripes_webhook_if_the_buyer_closed_the_tab() {
    let shop = Shop::start().await;
    let buyer = shop.authorized("stripe").await;
    shop.deliver().await;
    buyer.becomes(&json!({ "status": "paid", "order_status": "paid" })).await;
    assert_eq!(buyer.confirm().await.is(200)["status"], "paid", "the tab was only slow");
    assert_eq!(shop.stripe.seen(Operation::Confirm).len(), 1);
}

#[tokio::test]
async fn a_confirmation_waits_for_a_capture_started_by_a_webhook_instead_of_capturing_again() {
    let shop = Shop::start().await;
    let buyer = shop.authorized("stripe").await;
    shop.stripe.hold(Operation::Confirm);
    shop.deliver().await;
    reaches(1, || shop.stripe.running()).await;
    let release = async {
        // Wait for two commits, so that the buyer's confirmation arrives before the call is
        // released.
        advance(&shop.site, 1).await;
        advance(&shop.site, 1).await;
        shop.stripe.release(Operation::Confirm);
    };
    let (reply, ()) = tokio::join!(buyer.confirm(), release);
    assert_eq!(reply.is(200)["status"], "paid");
    assert_eq!(shop.stripe.seen(Operation::Confirm).len(), 1);
}

#[tokio::test]
async fn an_authorized_payment_is_captured_at_the_deadline_if_neither_buyer_nor_webhook_confirms_it()
 {
    let shop = Shop::start().await;
    let authorized = shop.authorized("stripe").await;
    let mut undecided = shop.buyer().await;
    undecided.choose("stripe").await.is(201);
    advance(&shop.site, 15 * 60).await;
    authorized.becomes(&json!({ "status": "paid", "order_status": "paid" })).await;
    undecided.becomes(&json!({ "order_status": "expired", "captures": [] })).await;
    shop.idle().await;
    shop.stripe.books(|books| {
        assert_eq!(books.intents[&authorized.reference].received, PRICE);
        assert_eq!(books.intents[&undecided.reference].status, "canceled");
    });
}

#[tokio::test]
async fn a_late_stripe_webhook_captures_nothing_after_a_provider_switch_or_a_cancellation() {
    let shop = Shop::start().await;
    shop.stripe.hold(Operation::Void);
    let mut switched = shop.authorized("stripe").await;
    let canceled = shop.authorized("stripe").await;
    switched.choose("toss").await.is(201);
    canceled.cancel().await;
    shop.deliver().await;
    shop.stripe.release(Operation::Void);
    shop.idle().await;
    assert_eq!(shop.stripe.seen(Operation::Confirm), []);
    shop.stripe.books(|books| assert!(books.intents.values().all(|it| it.status == "canceled")));
    switched.is(&json!({ "status": "pending", "provider": "toss", "attempts": 0 })).await;
}

/// Events come in any order, and more than once.
#[tokio::test]
async fn a_webhook_for_a_replaced_payment_intent_does_not_use_up_a_payment_attempt() {
    let shop = Shop::start().await;
    let mut buyer = shop.authorized("stripe").await;
    buyer.choose("toss").await.is(201);
    shop.idle().await;
    buyer.choose("stripe").await.is(201);
    shop.deliver().await;
    shop.idle().await;
    buyer.is(&json!({ "status": "pending", "attempts": 0 })).await;
    buyer.authorize();
    buyer.confirm().await.is(200);
}

#[tokio::test]
async fn a_toss_virtual_account_payment_is_declined_and_canceled() {
    for fault in [Fault::Delay(0), Fault::DropBefore, Fault::DropAfter, Fault::FailBefore] {
        let shop = Shop::start().await;
        let buyer = shop.authorized("toss").await;
        shop.toss.books(|books| books.payment(&buyer.reference).is_virtual_account = true);
        shop.toss.fails(Operation::Refund, 0, fault);
        let problem = buyer.confirm().await.is_problem(402, "payment_declined");
        assert_eq!(problem["decline_code"], "deposit_not_supported");
        shop.idle().await;
        assert_eq!(shop.toss.books(|books| books.payment(&buyer.reference).status), "CANCELED");
        // Toss lists the canceled virtual account as a refund, although no money moved.
        // Reconciliation must not report it.
        shop.deliver().await;
        assert_eq!(shop.reconcile("toss", shop.day).await["findings"], json!([]));
        shop.idle().await;
        buyer.is(&json!({ "status": "pending", "captures": [], "review": null })).await;
    }
}

#[tokio::test]
async fn an_email_address_that_is_too_long_for_toss_is_left_out() {
    let shop = Shop::start().await;
    let email = format!("{}@{}.example.com", "k".repeat(50), "d".repeat(50));
    let body =
        json!({ "email": email, "password": PASSWORD, "name": "Kim", "phone": "01012345678" });
    let account = shop.staff_post("/v1/admin/bootstrap", &body).await.is(201);
    let user: UserId = account["id"].as_str().unwrap().parse().unwrap();
    let product = shop.site.product_of("Hat", 1, &json!({ "no_shipping": false })).await;
    let mut buyer = shop.buyer_of(user.get(), &product).await;
    buyer.choose("stripe").await.is(201);
    assert_eq!(buyer.checkout["customer_email"], email);
    buyer.choose("toss").await.is(201);
    assert_eq!(buyer.checkout.get("customer_email"), None);
}
