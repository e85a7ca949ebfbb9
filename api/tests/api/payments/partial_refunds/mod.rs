//! Partial refunds at each provider: every one is made once, and in its own amount.

mod failures;
mod records;

use std::time::Duration;

use serde_json::{Value, json};

use super::refunds::{refund, refund_in_dashboard};
use crate::buying::settle;
use crate::clock::advance;
use crate::provider::{Books as _, Fault, Operation};
use crate::reconciliation::next_morning;
use crate::support::shop::{Buyer, PRICE, Shop, reaches, won};

const REAL: [&str; 2] = ["stripe", "toss"];
const ALL: [&str; 3] = ["stripe", "toss", "sandbox"];

/// Staff give an amount back. Returns the order.
async fn grant(buyer: &Buyer<'_>, amount: i64) -> Value {
    buyer.staff_refund(&json!({ "amount": amount })).await.is(201)
}

/// Staff record that they have sent back what was owed.
async fn resolve(shop: &Shop, buyer: &Buyer<'_>) {
    let path = format!("/v1/admin/payments/{}/resolutions", buyer.payment_id());
    let body = json!({ "outcome": "refunded", "reason": "Sent back by transfer." });
    shop.staff_post(&path, &body).await.is(201);
}

/// Returns the JSON pattern of a paid payment with successful partial refunds of these amounts.
fn partly_refunded(amounts: &[i64]) -> Value {
    let sum: i64 = amounts.iter().sum();
    let refunds: Vec<_> = amounts.iter().map(|amount| refund("succeeded", *amount)).collect();
    json!({
        "status": "paid", "captures": [{ "amount": won(PRICE), "refund": "none" }],
        "refunds": refunds, "refunded": won(sum), "refundable": won(PRICE - sum), "owed": won(0),
    })
}

/// Returns the JSON pattern of a payment that these refunds have returned in full.
fn refunded(refunds: &[Value]) -> Value {
    json!({
        "status": "refunded", "captures": [{ "refund": "done" }], "refunds": refunds,
        "refunded": won(PRICE), "refundable": won(0), "owed": won(0), "review": null,
    })
}

/// The amounts that Stripe or Toss has given back to a buyer, or is giving back.
fn made(shop: &Shop, buyer: &Buyer<'_>) -> Vec<i64> {
    let mut amounts: Vec<i64> = shop.stripe.books(|books| {
        let refunds = books.refunds.iter().filter(|it| it.intent == buyer.reference);
        refunds.filter(|it| it.status != "failed").map(|it| it.amount).collect()
    });
    shop.toss.books(|books| {
        let cancels = books.payments.get(&buyer.reference).into_iter().flat_map(|it| &it.cancels);
        amounts.extend(cancels.map(|it| it["cancelAmount"].as_i64().unwrap()));
    });
    amounts
}

fn hold_refunds(shop: &Shop) {
    shop.stripe.hold(Operation::Refund);
    shop.toss.hold(Operation::Refund);
}

fn release_refunds(shop: &Shop) {
    shop.stripe.release(Operation::Refund);
    shop.toss.release(Operation::Refund);
}

fn fail_refund(shop: &Shop, buyer: &Buyer<'_>, nth: usize, fault: Fault) {
    shop.stripe.fails_for(buyer.payment_id(), Operation::Refund, nth, fault);
    shop.toss.fails_for(buyer.payment_id(), Operation::Refund, nth, fault);
}

fn refund_calls(shop: &Shop) -> usize {
    shop.stripe.seen(Operation::Refund).len() + shop.toss.seen(Operation::Refund).len()
}

async fn has_no_findings(shop: &Shop, day: u32) {
    for provider in REAL {
        assert_eq!(shop.reconcile(provider, day).await["findings"], json!([]), "{provider}");
    }
}

#[tokio::test]
async fn partial_refunds_add_up_and_a_cancellation_or_return_refunds_the_remainder() {
    let shop = Shop::start().await;
    for provider in ALL {
        for is_returned in [false, true] {
            let buyer = shop.paid(provider).await;
            let order = grant(&buyer, 2_000).await;
            let payment = &order["payment"];
            assert_eq!((&order["status"], &payment["status"]), (&json!("paid"), &json!("paid")));
            assert_eq!(payment["refunded"], won(0), "the provider has not confirmed it");
            assert_eq!(payment["refunds"][0]["status"], "pending");
            buyer.becomes(&partly_refunded(&[2_000])).await;
            grant(&buyer, 3_000).await;
            buyer.becomes(&partly_refunded(&[2_000, 3_000])).await;
            let too_much = buyer.staff_refund(&json!({ "amount": 10_001 })).await;
            too_much.is_problem(409, "refund_exceeds_payment");

            if is_returned {
                buyer.staff_order("/shipments").await.is(201);
                buyer.act("/returns").await;
                assert_eq!(buyer.staff_order("/refunds").await.is(201)["status"], "returned");
            } else {
                buyer.cancel().await;
            }
            let amounts = [2_000, 3_000, 10_000];
            buyer.becomes(&refunded(&amounts.map(|it| refund("succeeded", it)))).await;
            assert!(provider == "sandbox" || made(&shop, &buyer) == amounts, "{provider}");
        }
    }
    has_no_findings(&shop, shop.day).await;
}

/// Story: each refund after the first was delayed by exponential backoff, as if a call had failed.
#[tokio::test]
async fn five_concurrent_refunds_of_the_same_amount_all_complete_without_retry_backoff() {
    for provider in REAL {
        let shop = Shop::start().await;
        let buyer = shop.paid(provider).await;
        hold_refunds(&shop);
        for _ in 0..5 {
            grant(&buyer, 2_000).await;
        }
        let pending = vec![refund("pending", 2_000); 5];
        buyer.is(&json!({ "refunds": pending, "refunded": won(0), "owed": won(10_000) })).await;
        release_refunds(&shop);
        buyer.becomes(&partly_refunded(&[2_000; 5])).await;
        assert_eq!(made(&shop, &buyer), [2_000; 5]);
        buyer.is(&json!({ "review": null })).await;
    }
}

#[tokio::test]
async fn two_pending_stripe_refunds_of_the_same_amount_are_resolved_independently() {
    let shop = Shop::start().await;
    shop.stripe.books(|books| books.refund_status = "pending");
    let buyer = shop.paid("stripe").await;
    grant(&buyer, 2_000).await;
    grant(&buyer, 2_000).await;
    reaches(2, || made(&shop, &buyer).len()).await;
    for (nth, status, first) in [(1, "succeeded", "pending"), (0, "failed", "failed")] {
        shop.stripe.books(|books| books.end_refund(nth, status));
        shop.deliver().await;
        let refunds = [refund(first, 2_000), refund("succeeded", 2_000)];
        let state = json!({ "refunds": refunds, "refunded": won(2_000), "owed": won(2_000) });
        buyer.becomes(&state).await;
    }
}

#[tokio::test]
async fn a_refund_whose_response_was_lost_is_made_once() {
    let shop = Shop::start().await;
    for fault in [Fault::DropAfter, Fault::FailAfter, Fault::Malformed, Fault::FailBefore] {
        let buyers = [shop.paid("stripe").await, shop.paid("toss").await];
        for buyer in &buyers {
            fail_refund(&shop, buyer, 0, fault);
            grant(buyer, 2_000).await;
            grant(buyer, 2_000).await;
        }
        for buyer in &buyers {
            buyer.becomes(&partly_refunded(&[2_000; 2])).await;
            assert_eq!(made(&shop, buyer), [2_000; 2], "{fault:?}");
        }
    }
    assert_eq!(shop.listed("review").await, [""; 0]);
}

#[tokio::test]
async fn a_refund_with_a_lost_response_is_not_repeated_after_the_providers_idempotency_key_expires()
{
    for provider in REAL {
        let shop = Shop::start().await;
        let buyer = shop.paid(provider).await;
        hold_refunds(&shop);
        fail_refund(&shop, &buyer, 0, Fault::DropAfter);
        grant(&buyer, 2_000).await;
        reaches(1, || refund_calls(&shop)).await;
        shop.stripe.always_fails(Fault::DropBefore);
        shop.toss.always_fails(Fault::DropBefore);
        release_refunds(&shop);
        reaches(1, || made(&shop, &buyer).len()).await;
        advance(&shop.site, 16 * 86_400).await;
        buyer.is(&json!({ "refunds": [refund("pending", 2_000)] })).await;

        shop.stripe.works();
        shop.toss.works();
        advance(&shop.site, 3_600).await;
        buyer.becomes(&partly_refunded(&[2_000])).await;
        assert_eq!((made(&shop, &buyer), refund_calls(&shop)), (vec![2_000], 1));
    }
}

/// Regression test: the first refund call got a 5xx, and the second, with a new idempotency key,
/// timed out. While it was still running, the third call reused the first key and the fourth used
/// yet another.
#[tokio::test]
async fn a_slow_refund_retry_after_a_server_error_keeps_its_idempotency_key() {
    for provider in REAL {
        let timeout = Duration::from_secs(2);
        let shop = Shop::start_with(|_| {}, |it| it.with_response_timeout(timeout)).await;
        let buyer = shop.paid(provider).await;
        hold_refunds(&shop);
        fail_refund(&shop, &buyer, 0, Fault::Refuse(503, "unavailable"));
        grant(&buyer, 2_000).await;
        reaches(4, || refund_calls(&shop)).await;
        let calls = [shop.stripe.seen(Operation::Refund), shop.toss.seen(Operation::Refund)];
        let calls = calls.concat();
        assert!(calls[2..].iter().all(|call| call.key == calls[1].key), "{calls:?}");
        release_refunds(&shop);
        buyer.becomes(&partly_refunded(&[2_000])).await;
        assert_eq!(made(&shop, &buyer), [2_000]);
    }
}

/// Story: a refund made in the dashboard was mistaken for our second refund, which was never made.
#[tokio::test]
async fn a_dashboard_refund_is_not_mistaken_for_our_own_refund_of_the_same_amount() {
    for provider in REAL {
        let shop = Shop::start().await;
        let buyer = shop.paid(provider).await;
        refund_in_dashboard(&shop, provider, &buyer, 2_000);
        hold_refunds(&shop);
        grant(&buyer, 2_000).await;
        grant(&buyer, 2_000).await;
        release_refunds(&shop);
        buyer.becomes(&partly_refunded(&[2_000; 3])).await;
        assert_eq!(made(&shop, &buyer), [2_000; 3]);
        buyer.is(&json!({ "review": "refunded_at_provider" })).await;
        has_no_findings(&shop, shop.day).await;
    }
}

#[tokio::test]
async fn a_refund_is_reduced_to_the_amount_remaining_after_a_dashboard_refund() {
    for provider in REAL {
        let shop = Shop::start().await;
        let buyer = shop.paid(provider).await;
        grant(&buyer, 2_000).await;
        buyer.becomes(&partly_refunded(&[2_000])).await;
        refund_in_dashboard(&shop, provider, &buyer, 12_000);
        grant(&buyer, 3_000).await;
        let refunds = [2_000, 1_000, 12_000].map(|amount| refund("succeeded", amount));
        let mut state = refunded(&refunds);
        state["review"] = "refunded_at_provider".into();
        buyer.becomes(&state).await;
        assert_eq!(made(&shop, &buyer), [2_000, 12_000, 1_000]);
    }
}

#[tokio::test]
async fn provider_webhooks_for_the_shops_own_partial_refunds_do_not_flag_the_payment_for_review() {
    let shop = Shop::start().await;
    let buyers = [shop.paid("stripe").await, shop.paid("toss").await];
    let calls = || shop.stripe.calls().len() + shop.toss.calls().len();
    for amounts in [&[2_000][..], &[2_000, 2_000]] {
        shop.deliver().await;
        shop.idle().await;
        for buyer in &buyers {
            grant(buyer, 2_000).await;
            buyer.becomes(&partly_refunded(amounts)).await;
        }
        let before = calls();
        shop.deliver().await;
        shop.idle().await;
        assert_eq!(calls(), before, "they tell nothing new");
    }

    // Replayed outdated webhooks trigger lookups, but not an endless loop of them.
    for event in shop.stripe.books(|books| books.events().to_vec()).iter().rev() {
        shop.stripe.send(&shop.site, event).await.is(200);
    }
    for event in shop.toss.books(|books| books.events().to_vec()).iter().rev() {
        shop.toss.send(&shop.site, event).await.is(200);
    }
    for buyer in &buyers {
        buyer.becomes(&json!({ "next_call": null, "review": null })).await;
        buyer.is(&partly_refunded(&[2_000; 2])).await;
        assert_eq!(made(&shop, buyer), [2_000; 2]);
    }
}

#[tokio::test]
async fn a_partial_refund_of_a_transfer_is_pending_until_staff_mark_it_as_sent() {
    let shop = Shop::start().await;
    let buyer = shop.buyer().await;
    settle(&shop.site, &buyer.order).await;
    grant(&buyer, 2_000).await;
    buyer
        .is(&json!({
            "status": "paid", "captures": [{ "refund": "none" }], "next_call": null,
            "refunds": [refund("pending", 2_000)], "refunded": won(0), "owed": won(2_000),
        }))
        .await;
    assert_eq!(shop.listed("owed").await, [buyer.payment_id()]);
    resolve(&shop, &buyer).await;
    buyer.is(&partly_refunded(&[2_000])).await;
    assert_eq!(shop.listed("owed").await, [""; 0]);

    buyer.cancel().await;
    let captures = [json!({ "refund": "pending" })];
    buyer
        .is(&json!({ "status": "refund_pending", "captures": captures, "owed": won(13_000) }))
        .await;
    resolve(&shop, &buyer).await;
    buyer.is(&refunded(&[refund("succeeded", 2_000), refund("succeeded", 13_000)])).await;
}

#[tokio::test]
async fn reconciliation_finds_no_difference_for_partly_refunded_free_and_sandbox_orders() {
    let shop = Shop::start().await;
    let free = shop.buyer_at(0, "KRW").await;
    free.is(&json!({ "status": "paid", "captures": [] })).await;
    let mut buyers = Vec::new();
    for provider in ALL {
        buyers.push(shop.paid(provider).await);
    }
    let next_day = next_morning(&shop.site).await;
    for buyer in &buyers {
        grant(buyer, 2_000).await;
        buyer.becomes(&partly_refunded(&[2_000])).await;
    }
    has_no_findings(&shop, shop.day).await;
    has_no_findings(&shop, next_day).await;

    // Reconciliation also finds no difference while a refund is in flight.
    hold_refunds(&shop);
    for buyer in &buyers {
        grant(buyer, 3_000).await;
    }
    has_no_findings(&shop, shop.day).await;
    release_refunds(&shop);
    for buyer in &buyers {
        buyer.becomes(&partly_refunded(&[2_000, 3_000])).await;
    }
    assert_eq!(shop.listed("review").await, [""; 0]);
}
