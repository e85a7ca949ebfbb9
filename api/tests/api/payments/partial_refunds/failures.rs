//! Partial refunds that a provider refuses or fails: the money is owed until it is back.

use firstcome_domain::Role;
use serde_json::{Value, json};

use super::{
    REAL, fail_refund, grant, made, partly_refunded, refund, refund_calls, refund_in_dashboard,
    refunded, resolve,
};
use crate::clock::advance;
use crate::provider::Fault;
use crate::reconciliation::findings;
use crate::site::path;
use crate::support::shop::{Buyer, PRICE, Shop, reaches, won};

const REJECTED: Fault = Fault::Refuse(400, "REFUND_REJECTED");

/// Returns the JSON pattern of a paid payment that owes `amount` because a refund failed.
fn owing(amount: i64) -> Value {
    json!({
        "status": "paid", "captures": [{ "refund": "none" }], "owed": won(amount),
        "review": "refund_failed", "next_call": null,
    })
}

/// The `nth` refund of the Stripe account fails, 20 days after it was made.
async fn fail_later(shop: &Shop, nth: usize) {
    advance(&shop.site, 20 * 86_400).await;
    shop.stripe.books(|books| books.end_refund(nth, "failed"));
    shop.deliver().await;
}

/// A buyer whose refund of 2 000 has failed.
async fn failed<'s>(shop: &'s Shop, provider: &str, is_late: bool) -> Buyer<'s> {
    let buyer = shop.paid(provider).await;
    if !is_late {
        fail_refund(shop, &buyer, 0, REJECTED);
    }
    grant(&buyer, 2_000).await;
    if is_late {
        buyer.becomes(&partly_refunded(&[2_000])).await;
        fail_later(shop, shop.stripe.books(|books| books.refunds.len()) - 1).await;
    }
    buyer.becomes(&owing(2_000)).await;
    buyer.is(&json!({ "refunds": [refund("failed", 2_000)], "refunded": won(0) })).await;
    buyer
}

#[tokio::test]
async fn a_failed_partial_refund_stays_owed_to_the_buyer_until_staff_retry_it_or_cancel_the_order()
{
    for (provider, is_late) in [("stripe", false), ("toss", false), ("stripe", true)] {
        let shop = Shop::start().await;
        for is_new_refund in [false, true] {
            let buyer = failed(&shop, provider, is_late).await;
            assert_eq!(shop.listed("owed").await, [buyer.payment_id()]);
            buyer.staff_order("/shipments").await.is_problem(409, "payment_under_review");
            if is_new_refund {
                grant(&buyer, 2_000).await;
            } else {
                buyer.staff_payment("/refund-retries").await.is(201);
            }
            let mut refunds = vec![refund("failed", 2_000), refund("succeeded", 2_000)];
            let mut state = partly_refunded(&[2_000]);
            (state["refunds"], state["review"]) = (refunds.clone().into(), Value::Null);
            buyer.becomes(&state).await;
            buyer.staff_payment("/refund-retries").await.is_problem(409, "nothing_to_resolve");

            buyer.cancel().await;
            refunds.push(refund("succeeded", 13_000));
            buyer.becomes(&refunded(&refunds)).await;
            assert_eq!(made(&shop, &buyer), [2_000, 13_000]);
        }

        let buyer = failed(&shop, provider, is_late).await;
        buyer.cancel().await;
        buyer.becomes(&refunded(&[refund("failed", 2_000), refund("succeeded", PRICE)])).await;
        assert_eq!(made(&shop, &buyer), [PRICE]);
    }
}

#[tokio::test]
async fn a_partial_refund_that_fails_after_the_order_is_canceled_stays_owed_to_the_buyer() {
    let shop = Shop::start().await;
    let buyer = shop.paid("stripe").await;
    grant(&buyer, 2_000).await;
    buyer.cancel().await;
    buyer.becomes(&json!({ "status": "refunded" })).await;
    fail_later(&shop, 0).await;
    buyer
        .becomes(&json!({
            "status": "refund_pending", "captures": [{ "refund": "pending" }],
            "refunded": won(13_000), "owed": won(2_000), "review": "refund_failed",
        }))
        .await;
    buyer.staff_order("/refunds").await.is(201);
    let refunds = [("failed", 2_000), ("succeeded", 13_000), ("succeeded", 2_000)];
    buyer.becomes(&refunded(&refunds.map(|(status, amount)| refund(status, amount)))).await;
}

/// Story: the canceled order's payment went back to `paid` after the first partial refund.
#[tokio::test]
async fn a_failed_full_refund_can_be_replaced_by_partial_refunds() {
    let shop = Shop::start().await;
    let buyer = shop.paid("stripe").await;
    fail_refund(&shop, &buyer, 0, REJECTED);
    buyer.cancel().await;
    buyer.becomes(&json!({ "review": "refund_failed" })).await;
    grant(&buyer, 5_000).await;
    buyer
        .becomes(&json!({
            "status": "refund_pending", "captures": [{ "refund": "pending" }],
            "refunded": won(5_000), "owed": won(10_000), "review": "refund_failed",
        }))
        .await;
    grant(&buyer, 10_000).await;
    let refunds = [("failed", PRICE), ("succeeded", 5_000), ("succeeded", 10_000)];
    buyer.becomes(&refunded(&refunds.map(|(status, amount)| refund(status, amount)))).await;
}

/// Story: a refund made in the dashboard was counted towards our failed one, so nothing was owed.
#[tokio::test]
async fn a_failed_partial_refund_is_owed_despite_an_earlier_refund_in_the_dashboard() {
    let shop = Shop::start().await;
    let buyer = shop.paid("stripe").await;
    grant(&buyer, 2_000).await;
    buyer.becomes(&partly_refunded(&[2_000])).await;
    refund_in_dashboard(&shop, "stripe", &buyer, 4_000);
    shop.deliver().await;
    buyer.becomes(&partly_refunded(&[2_000, 4_000])).await;
    buyer.staff_payment("/reviews").await.is(201);
    fail_later(&shop, 0).await;
    buyer.becomes(&owing(2_000)).await;
    buyer.staff_payment("/refund-retries").await.is(201);
    buyer.becomes(&json!({ "refunded": won(6_000), "owed": won(0), "review": null })).await;
    assert_eq!(made(&shop, &buyer), [4_000, 2_000]);
}

#[tokio::test]
async fn a_failed_partial_refund_can_be_settled_in_the_provider_dashboard() {
    for provider in REAL {
        for is_recorded_first in [false, true] {
            let shop = Shop::start().await;
            let buyer = failed(&shop, provider, false).await;
            refund_in_dashboard(&shop, provider, &buyer, 2_000);
            if is_recorded_first {
                resolve(&shop, &buyer).await;
            }
            buyer.staff_payment("/lookups").await.is(201);
            let refunds = [refund("failed", 2_000), refund("succeeded", 2_000)];
            buyer.becomes(&json!({ "refunds": refunds, "owed": won(0), "next_call": null })).await;
            buyer.staff_payment("/refund-retries").await.is_problem(409, "nothing_to_resolve");
        }
    }
}

#[tokio::test]
async fn a_partial_refund_that_toss_refuses_can_be_settled_manually_or_by_a_full_refund() {
    let shop = Shop::start().await;
    let buyers = [shop.paid("toss").await, shop.paid("toss").await];
    let refused = json!({ "status": "failed", "failure_code": "not_allowed_partial_refund" });
    for buyer in &buyers {
        shop.toss.books(|books| books.payment(&buyer.reference).is_partial_cancelable = false);
        grant(buyer, 2_000).await;
        buyer.becomes(&owing(2_000)).await;
        buyer.is(&json!({ "refunds": [refused] })).await;
    }
    let [kept, canceled] = &buyers;
    resolve(&shop, kept).await;
    kept.is(&json!({ "status": "paid", "refunded": won(2_000), "review": null })).await;
    canceled.cancel().await;
    canceled.becomes(&refunded(&[refused, refund("succeeded", PRICE)])).await;
    assert_eq!((made(&shop, kept), made(&shop, canceled)), (vec![], vec![PRICE]));

    let report = shop.reconcile("toss", shop.day).await;
    let found: Vec<_> = findings(&report).into_iter().collect();
    assert_eq!(found, [(kept.payment_id(), ("refund_missing_there", Some(PRICE)))]);
}

#[tokio::test]
async fn a_refund_amount_with_more_decimals_than_stripe_supports_is_refused_with_422() {
    let shop = Shop::start().await;
    let mut buyer = shop.buyer_at(5_120, "KWD").await;
    buyer.choose("stripe").await.is(201);
    buyer.authorize();
    buyer.confirm().await.is(200);
    let reply = buyer.staff_refund(&json!({ "amount": 1_255 })).await;
    let error = &reply.is_problem(422, "validation_failed")["errors"][0];
    assert_eq!((&error["pointer"], &error["code"]), (&json!("/amount"), &json!("too_precise")));
    buyer.is(&json!({ "refunds": [] })).await;
    grant(&buyer, 1_250).await;
    buyer.becomes(&json!({ "refunded": { "amount": 1_250, "currency": "KWD" } })).await;
}

#[tokio::test]
async fn a_partial_refund_of_a_disputed_charge_is_owed_unless_the_dispute_is_lost() {
    for end in ["won", "lost"] {
        let shop = Shop::start().await;
        let buyer = shop.paid("stripe").await;
        shop.stripe.books(|books| books.dispute(&buyer.reference, "needs_response"));
        grant(&buyer, 2_000).await;
        reaches(1, || refund_calls(&shop)).await;
        shop.deliver().await;
        let failed = json!({ "status": "failed", "failure_code": "charge_disputed" });
        buyer
            .becomes(&json!({ "refunds": [failed], "owed": won(2_000), "review": "disputed" }))
            .await;

        shop.stripe.books(|books| books.dispute(&buyer.reference, end));
        shop.deliver().await;
        buyer.becomes(&json!({ "dispute": { "status": end } })).await;
        let retry = buyer.staff_payment("/refund-retries").await;
        if end == "won" {
            retry.is(201);
            buyer.becomes(&json!({ "refunded": won(2_000), "owed": won(0) })).await;
        } else {
            retry.is_problem(409, "nothing_to_resolve");
            buyer.is(&json!({ "owed": won(0), "refundable": won(0) })).await;
            let more = buyer.staff_refund(&json!({ "amount": 1 })).await;
            more.is_problem(409, "refund_exceeds_payment");
        }
    }
}

/// Regression test: a refund of units used money that was still owed for an earlier, failed refund.
/// Retrying the failed refund then left an order that was fully refunded but could still be
/// shipped.
#[tokio::test]
async fn money_owed_for_a_failed_refund_cannot_be_used_to_refund_more_units() {
    let shop = Shop::start().await;
    let mut buyer = shop.buyer().await;
    let product = buyer.order["lines"][0]["product_id"].clone();
    let lines = |quantity: u32| json!([{ "product_id": product, "quantity": quantity }]);
    let address = json!({
        "recipient": "Kim", "phone": "010-1234-5678", "postcode": "04524", "line1": "Sejong 1",
    });
    let order =
        json!({ "customer_id": buyer.order["customer_id"], "lines": lines(3), "address": address });
    buyer.order = shop.staff_post("/v1/admin/orders", &order).await.is(201);
    buyer.choose("toss").await.is(201);
    buyer.authorize();
    buyer.confirm().await.is(200);
    fail_refund(&shop, &buyer, 0, REJECTED);
    grant(&buyer, 2 * PRICE).await;
    buyer.becomes(&owing(2 * PRICE)).await;

    let limit = shop.site.ask("PATCH", "/v1/admin/settings").token(&shop.site.admin());
    let limit = limit.header("if-match", "\"0\"").json(&json!({ "refund_limit": 2 * PRICE }));
    limit.send().await.is(200);
    let ask = shop.site.post(&path(&buyer.order, "/v1/admin/orders", "/refunds")).key("k");
    let ask = ask.token(&shop.site.token(9, Role::Support));
    let over = ask.json(&json!({ "lines": lines(1), "amount": 1 })).send().await;
    over.is_problem(409, "refund_limit_exceeded");

    let too_many = buyer.staff_refund(&json!({ "lines": lines(2) })).await;
    assert_eq!(too_many.is_problem(409, "refund_exceeds_payment")["refundable"], won(PRICE));

    let one = json!({ "lines": lines(1) });
    buyer.staff_payment("/refund-retries").await.is(201);
    assert_eq!(buyer.staff_refund(&one).await.is(201)["status"], "paid", "units are left");
    buyer.becomes(&json!({ "status": "refunded", "owed": won(0) })).await;
    assert_eq!(made(&shop, &buyer), [2 * PRICE, PRICE]);
}
