//! Tests that a buyer is told that a payment was declined only if the provider declined it.

use std::time::Duration;

use serde_json::json;

use crate::clock::advance;
use crate::provider::{Fault, Operation};
use crate::site::path;
use crate::support::shop::{Buyer, PRICE, Shop, eventually, reaches};

/// Starts a shop with a very short timeout for provider calls.
async fn impatient() -> Shop {
    Shop::start_with(
        |_| {},
        |providers| providers.with_response_timeout(Duration::from_millis(300)),
    )
    .await
}

/// Lets minutes pass, and asserts that the buyer keeps their units and is not declined.
async fn stays_confirming(shop: &Shop, buyer: &Buyer<'_>, minutes: u32) {
    for _ in 0..minutes * 2 {
        advance(&shop.site, 30).await;
        buyer.is(&json!({ "status": "confirming", "order_status": "payment_pending" })).await;
    }
}

/// Advances the clock until `count` has grown by `more`. Advances it by at most 200 s, which stays
/// well within the time allowed for a confirmation.
async fn retried(shop: &Shop, more: usize, count: impl Fn() -> usize) {
    let wanted = count() + more;
    for _ in 0..20 {
        advance(&shop.site, 10).await;
        let timeout = tokio::time::timeout(Duration::from_millis(200), reaches(wanted, &count));
        if timeout.await.is_ok() {
            return;
        }
    }
    reaches(wanted, count).await;
}

/// A confirmation that took 45 s was called declined after 25 s, and the buyer paid twice.
#[tokio::test]
async fn a_toss_confirmation_that_times_out_stays_in_progress_instead_of_being_declined() {
    let shop = impatient().await;
    let mut buyer = shop.authorized("toss").await;
    shop.toss.hold(Operation::Confirm);
    buyer.confirm_and_leave().await;
    // The call times out, and each lookup shows IN_PROGRESS.
    reaches(1, || shop.toss.seen(Operation::Look).len()).await;
    retried(&shop, 2, || shop.toss.calls().len()).await;
    stays_confirming(&shop, &buyer, 2).await;
    buyer.is(&json!({ "attempts": 1, "captures": [] })).await;
    let cancel = buyer.staff_order("/cancellations").await;
    cancel.is_problem(409, "payment_in_progress");

    shop.toss.release(Operation::Confirm);
    reaches(1, || shop.toss.books(|books| books.transactions.len())).await;
    shop.deliver().await;
    advance(&shop.site, 60).await;
    assert_eq!(buyer.confirm().await.is(200)["attempts"], 1);
    buyer.choose("toss").await.is_problem(409, "order_not_payable");
    assert_eq!(shop.toss.books(|books| books.transactions.len()), 1);
}

#[tokio::test]
async fn a_buyer_who_confirmed_in_time_keeps_the_units_until_the_provider_answers() {
    for provider in ["toss", "stripe"] {
        let shop = Shop::start().await;
        // This tests our deadline only. Toss itself refuses a confirmation after 10 minutes.
        shop.toss.stop_clock(shop.site.node.log_time().get() / 1000);
        let buyer = shop.authorized(provider).await;
        shop.toss.hold(Operation::Confirm);
        shop.stripe.hold(Operation::Confirm);
        advance(&shop.site, 13 * 60).await;
        buyer.confirm_and_leave().await;
        stays_confirming(&shop, &buyer, 12).await;
        shop.toss.release(Operation::Confirm);
        shop.stripe.release(Operation::Confirm);
        buyer.becomes(&json!({ "status": "paid", "order_status": "paid", "attempts": 1 })).await;
    }
}

#[tokio::test]
async fn an_order_expires_without_a_decline_if_the_provider_never_answers() {
    for (provider, fault) in [("toss", Fault::DropBefore), ("stripe", Fault::TooMany)] {
        let shop = Shop::start().await;
        let buyer = shop.authorized(provider).await;
        shop.toss.always_fails(fault);
        shop.stripe.always_fails(fault);
        buyer.confirm_and_leave().await;
        stays_confirming(&shop, &buyer, 12).await;
        eventually(async || {
            advance(&shop.site, 60).await;
            let details = buyer.details().await;
            // Once the next call is no longer `confirm`, no capture request is in flight.
            let is_over = details["order_status"] == "expired" && details["next_call"] != "confirm";
            is_over.then_some(()).ok_or_else(|| details.to_string())
        })
        .await;

        // When the provider recovers, the shop does not capture the payment of the expired order.
        if provider == "toss" {
            // Toss waits 10 minutes for a confirmation.
            shop.toss.books(|books| books.set_status(&buyer.reference, "EXPIRED"));
        }
        shop.toss.works();
        shop.stripe.works();
        eventually(async || {
            advance(&shop.site, 300).await;
            let details = buyer.details().await;
            details["next_call"].is_null().then_some(()).ok_or_else(|| details.to_string())
        })
        .await;
        let problem = buyer.confirm().await.json();
        let code = problem["code"].as_str().unwrap();
        assert!(["order_not_payable", "provider_unavailable"].contains(&code), "{problem}");
        buyer.is(&json!({ "captures": [] })).await;
        assert_eq!(buyer.payment().await.get("decline_code"), None);
    }
}

/// Story: a sale was called off during a confirmation, and the buyer was told of a decline.
#[tokio::test]
async fn canceling_a_sale_during_a_payment_confirmation_is_not_reported_as_a_declined_payment() {
    let shop = Shop::start().await;
    let (sale, mut buyer) = shop.sale_and_buyer().await;
    buyer.choose("toss").await.is(201);
    buyer.authorize();
    shop.toss.always_fails(Fault::DropBefore);
    buyer.confirm_and_leave().await;
    let call_off = path(&sale, "/v1/admin/sales", "/cancellations");
    shop.staff_post(&call_off, &json!({ "reason": "No goods." })).await.is(201);
    eventually(async || {
        advance(&shop.site, 60).await;
        let details = buyer.details().await;
        let is_over = details["order_status"] == "canceled" && details["next_call"] != "confirm";
        is_over.then_some(()).ok_or_else(|| details.to_string())
    })
    .await;
    shop.toss.books(|books| books.set_status(&buyer.reference, "EXPIRED"));
    shop.toss.works();
    eventually(async || {
        advance(&shop.site, 300).await;
        let details = buyer.details().await;
        details["next_call"].is_null().then_some(()).ok_or_else(|| details.to_string())
    })
    .await;
    let problem = buyer.confirm().await.is_problem(409, "order_not_payable");
    assert_eq!(problem["order_status"], "canceled");
}

/// Both providers replay a 500 for the same idempotency key, so a retry after a 500 needs a new
/// key.
#[tokio::test]
async fn a_confirmation_that_the_provider_did_not_process_is_retried_as_the_same_attempt() {
    let toss_error = |status, code| ("toss", Fault::Refuse(status, code));
    let cases = [
        ("toss", Fault::DropBefore),
        ("toss", Fault::FailBefore),
        toss_error(400, "PROVIDER_ERROR"),
        toss_error(403, "FORBIDDEN_CONSECUTIVE_REQUEST"),
        toss_error(409, "IDEMPOTENT_REQUEST_PROCESSING"),
        ("stripe", Fault::DropBefore),
        ("stripe", Fault::FailBefore),
        ("stripe", Fault::Refuse(409, "idempotency_key_in_use")),
        ("stripe", Fault::Refuse(429, "lock_timeout")),
    ];
    let shop = Shop::start().await;
    let mut buyers = Vec::new();
    for (provider, fault) in cases {
        let buyer = shop.authorized(provider).await;
        shop.toss.fails_for(buyer.payment_id(), Operation::Confirm, 0, fault);
        shop.stripe.fails_for(buyer.payment_id(), Operation::Confirm, 0, fault);
        buyers.push(buyer);
    }
    let confirmed = futures_util::future::join_all(buyers.iter().map(Buyer::confirm));
    let (replies, ()) = tokio::join!(confirmed, async {
        let count = || {
            shop.toss.seen(Operation::Confirm).len() + shop.stripe.seen(Operation::Confirm).len()
        };
        retried(&shop, 2 * cases.len(), count).await;
    });
    for (reply, case) in replies.iter().zip(cases) {
        assert_eq!((reply.status, &reply.json()["attempts"]), (200, &json!(1)), "{case:?}");
    }
    let calls = shop.toss.seen(Operation::Confirm).into_iter();
    let lost: Vec<_> = calls.filter(|call| call.payment == buyers[0].payment_id()).collect();
    assert_eq!(lost[0].key, lost[1].key, "a lost call may still arrive");
}

#[tokio::test]
async fn a_toss_decline_whose_response_was_lost_still_reports_the_providers_decline_code() {
    let shop = Shop::start().await;
    let buyer = shop.authorized("toss").await;
    shop.toss.books(|books| books.set_status(&buyer.reference, "ABORTED"));
    shop.toss.fails(Operation::Confirm, 0, Fault::DropBefore);
    let problem = buyer.confirm().await.is_problem(402, "payment_declined");
    assert_eq!(problem["decline_code"], "reject_card_payment");
}

#[tokio::test]
async fn a_card_that_was_declined_in_stripes_form_has_the_code_that_stripe_gave() {
    let shop = Shop::start().await;
    let mut buyer = shop.buyer().await;
    buyer.choose("stripe").await.is(201);
    shop.stripe.books(|books| books.decline(&buyer.reference));
    let problem = buyer.confirm().await.is_problem(402, "payment_declined");
    assert_eq!(problem["decline_code"], "insufficient_funds");
}

/// Staff close an attempt that Toss is still working on, and the buyer pays with Stripe.
#[tokio::test]
async fn a_late_toss_capture_is_refunded_if_the_buyer_has_meanwhile_paid_with_stripe() {
    let shop = impatient().await;
    let mut buyer = shop.authorized("toss").await;
    let at_toss = buyer.reference.clone();
    shop.toss.hold(Operation::Confirm);
    buyer.confirm_and_leave().await;
    reaches(1, || shop.toss.seen(Operation::Look).len()).await;
    let resolutions = format!("/v1/admin/payments/{}/resolutions", buyer.payment_id());
    let body = json!({ "outcome": "not_captured", "reason": "Not in the dashboard." });
    shop.staff_post(&resolutions, &body).await.is(201);
    buyer.choose("stripe").await.is(201);
    buyer.authorize();
    buyer.confirm().await.is(200);

    shop.toss.release(Operation::Confirm);
    reaches(1, || shop.toss.books(|books| books.transactions.len())).await;
    shop.deliver().await;
    let captures = json!([{ "refund": "none" }, { "refund": "done" }]);
    buyer.becomes(&json!({ "status": "paid", "order_status": "paid", "captures": captures })).await;
    assert_eq!(shop.toss.books(|books| books.payment(&at_toss).balance), 0);
    shop.stripe.books(|books| {
        assert_eq!(
            books.intents[&buyer.reference].received - books.refunded(&buyer.reference),
            PRICE
        );
    });
}
