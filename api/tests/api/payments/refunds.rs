//! Tests refunds and disputes. The provider is the source of truth for both, and the shop learns of
//! them through webhooks or reconciliation.

use std::time::Duration;

use firstcome_domain::command::{PaymentSettle, Settlement};
use firstcome_domain::payment::Provider;
use firstcome_domain::{Action, Command};
use serde_json::{Value, json};

use crate::buying::settle;
use crate::clock::advance;
use crate::provider::{Books as _, Fault, Operation};
use crate::reconciliation::next_morning;
use crate::support::shop::{Buyer, PRICE, Shop, eventually, reaches, won};

/// How the shop learns what happened at a provider.
#[derive(Clone, Copy, Debug)]
enum Channel {
    Webhook,
    /// Reconciliation of the day of the change, which is later than the day of the payment.
    Reconciliation,
}

const CHANNELS: [Channel; 2] = [Channel::Webhook, Channel::Reconciliation];

impl Channel {
    /// Runs `happen` to change something at the provider, and lets the shop learn of it through
    /// this channel. For reconciliation, the change happens on the next day.
    async fn reports(self, shop: &Shop, provider: &str, happen: impl FnOnce()) {
        shop.idle().await;
        shop.deliver().await;
        match self {
            Self::Webhook => {
                shop.idle().await;
                happen();
                shop.deliver().await;
            }
            Self::Reconciliation => {
                let day = next_morning(&shop.site).await;
                shop.idle().await;
                happen();
                shop.reconcile(provider, day).await;
            }
        }
    }
}

/// A shop whose timer ships after 10 days.
async fn start() -> Shop {
    let shop = Shop::start().await;
    let settings = shop.site.get("/v1/admin/settings").token(&shop.site.admin()).send().await;
    let ask = shop.site.ask("PATCH", "/v1/admin/settings").token(&shop.site.admin());
    let ask = ask.header("if-match", settings.header("etag").unwrap());
    ask.json(&json!({ "ship_after_seconds": 10 * 86_400 })).send().await.is(200);
    shop
}

pub(super) fn refund(status: &str, amount: i64) -> Value {
    json!({ "status": status, "amount": won(amount) })
}

pub(super) fn refund_in_dashboard(shop: &Shop, provider: &str, buyer: &Buyer<'_>, amount: i64) {
    match provider {
        "stripe" => shop.stripe.books(|books| books.refund_in_dashboard(&buyer.reference, amount)),
        _ => shop.toss.books(|books| books.cancel(&buyer.reference, amount, "By phone")),
    }
}

/// Asserts that neither staff nor the timer ship the order until its review is closed.
async fn is_held_until_reviewed(shop: &Shop, buyer: &Buyer<'_>) {
    shop.review_alarm(true).await;
    assert_eq!(shop.listed("review").await, [buyer.payment_id()]);
    buyer.staff_order("/shipments").await.is_problem(409, "payment_under_review");
    advance(&shop.site, 11 * 86_400).await;
    buyer.is(&json!({ "order_status": "paid" })).await;
    assert_eq!(buyer.payment().await.get("review"), None, "that is for staff");

    assert_eq!(buyer.staff_payment("/reviews").await.is(201)["review"], Value::Null);
    shop.review_alarm(false).await;
    // Another lookup with the same result does not reopen the review.
    buyer.staff_payment("/lookups").await.is(201);
    shop.idle().await;
    assert_eq!(shop.listed("review").await, [""; 0]);
    advance(&shop.site, 11 * 86_400).await;
    assert_ne!(buyer.details().await["order_status"], "paid");
}

#[tokio::test]
async fn a_refund_pending_at_stripe_counts_as_owed_until_stripe_reports_success() {
    for (channel, status) in CHANNELS.into_iter().zip(["requires_action", "pending"]) {
        let shop = start().await;
        shop.stripe.books(|books| books.refund_status = status);
        let buyer = shop.paid("stripe").await;
        buyer.cancel().await;
        shop.idle().await;
        buyer
            .is(&json!({
                "status": "refund_pending", "refunded": won(0), "owed": won(PRICE),
                "refunds": [refund("pending", PRICE)], "captures": [{ "refund": "pending" }],
            }))
            .await;
        assert_eq!(shop.listed("owed").await, [buyer.payment_id()]);

        let succeed = || shop.stripe.books(|books| books.end_refund(0, "succeeded"));
        channel.reports(&shop, "stripe", succeed).await;
        buyer
            .becomes(&json!({
                "status": "refunded", "refunded": won(PRICE), "owed": won(0), "review": null,
                "refunds": [refund("succeeded", PRICE)], "captures": [{ "refund": "done" }],
            }))
            .await;
        assert_eq!(shop.listed("owed").await, [""; 0]);
        assert_eq!(shop.stripe.books(|books| books.refunds.len()), 1);
    }
}

#[tokio::test]
async fn a_stripe_refund_that_succeeds_and_later_fails_is_owed_to_the_buyer_until_staff_retry_it() {
    for channel in CHANNELS {
        let shop = start().await;
        let buyer = shop.paid("stripe").await;
        buyer.cancel().await;
        buyer.becomes(&json!({ "status": "refunded" })).await;
        advance(&shop.site, 20 * 86_400).await;
        let fail = || shop.stripe.books(|books| books.end_refund(0, "failed"));
        channel.reports(&shop, "stripe", fail).await;
        let failed = json!({ "status": "failed", "failure_code": "expired_or_canceled_card" });
        buyer
            .becomes(&json!({
                "status": "refund_pending", "refunded": won(0), "owed": won(PRICE),
                "refunds": [failed], "review": "refund_failed",
            }))
            .await;
        shop.review_alarm(true).await;
        assert_eq!(shop.listed("owed").await, [buyer.payment_id()]);
        shop.idle().await;
        assert_eq!(shop.stripe.seen(Operation::Refund).len(), 1, "staff decide");

        match channel {
            Channel::Webhook => buyer.staff_payment("/refund-retries").await.is(201),
            Channel::Reconciliation => buyer.staff_order("/refunds").await.is(201),
        };
        let refunded = json!({
            "status": "refunded", "refunded": won(PRICE), "owed": won(0), "review": null,
            "refunds": [failed, refund("succeeded", PRICE)],
        });
        buyer.becomes(&refunded).await;
        shop.review_alarm(false).await;
        assert_eq!(buyer.staff_payment("/refund-retries").await.status, 409);

        // Stripe repeats its events, in any order.
        let events = shop.stripe.books(|books| books.events().to_vec());
        for event in events.iter().rev() {
            shop.stripe.send(&shop.site, event).await.is(200);
        }
        shop.idle().await;
        buyer.is(&refunded).await;
        assert_eq!(shop.stripe.books(|books| books.refunded(&buyer.reference)), PRICE);
    }
}

#[tokio::test]
async fn a_dispute_holds_back_shipping_until_staff_decide() {
    for (channel, end) in CHANNELS.into_iter().zip(["won", "lost"]) {
        let shop = start().await;
        let buyer = shop.paid("stripe").await;
        let dispute = |status| shop.stripe.books(|books| books.dispute(&buyer.reference, status));
        channel.reports(&shop, "stripe", || dispute("needs_response")).await;
        let open = json!({ "status": "open", "amount": won(PRICE) });
        buyer.becomes(&json!({ "status": "paid", "dispute": open, "review": "disputed" })).await;
        let shown = buyer.payment().await["dispute"].take();
        assert_eq!(json!({ "status": shown["status"], "amount": shown["amount"] }), open);
        is_held_until_reviewed(&shop, &buyer).await;
        channel.reports(&shop, "stripe", || dispute(end)).await;
        if matches!(channel, Channel::Reconciliation) {
            // Stripe's list for a day omits disputes opened on earlier days, so the shop polls each
            // open dispute hourly.
            eventually(async || {
                advance(&shop.site, 3_600).await;
                let dispute = buyer.details().await["dispute"].take();
                (dispute["status"] == end).then_some(()).ok_or_else(|| dispute.to_string())
            })
            .await;
        }
        buyer.becomes(&json!({ "dispute": { "status": end } })).await;
    }
}

#[tokio::test]
async fn every_lost_dispute_of_a_payment_is_deducted_from_revenue() {
    let shop = start().await;
    let buyer = shop.paid("stripe").await;
    let report = async |nth, amount, status| {
        shop.stripe.books(|books| books.dispute_part(&buyer.reference, nth, amount, status));
        shop.deliver().await;
    };
    report(0, 3_000, "warning_needs_response").await;
    buyer
        .becomes(
            &json!({ "disputes": [{ "status": "open", "inquiry": true }], "review": "disputed" }),
        )
        .await;
    assert!(buyer.payment().await["dispute"]["due_at"].is_string());

    report(1, 4_000, "lost").await;
    report(0, 3_000, "lost").await;
    let lost = [3_000, 4_000].map(|amount| json!({ "status": "lost", "amount": won(amount) }));
    buyer.becomes(&json!({ "disputes": lost, "refundable": won(PRICE - 7_000) })).await;
    assert_eq!(shop.staff_get("/v1/admin/revenue").await["days"][0]["net"], won(PRICE - 7_000));
}

#[tokio::test]
async fn confirming_while_a_wallet_payment_is_still_pending_does_not_use_up_a_payment_attempt() {
    let shop = start().await;
    let mut buyer = shop.buyer().await;
    buyer.choose("stripe").await.is(201);
    shop.stripe.books(|books| books.redirect(&buyer.reference));
    for key in 0..5 {
        let confirmed =
            crate::stripe::confirm(&shop.site, &buyer.payment().await, &key.to_string()).await;
        assert_eq!(confirmed.json()["decline_code"], "action_required");
    }
    buyer.becomes(&json!({ "status": "pending", "attempts": 0 })).await;
}

#[tokio::test]
async fn the_refund_of_a_disputed_charge_fails_and_is_not_repeated() {
    let shop = start().await;
    let buyer = shop.paid("stripe").await;
    shop.stripe.books(|books| books.dispute(&buyer.reference, "needs_response"));
    buyer.cancel().await;
    let failed = json!({ "status": "failed", "failure_code": "charge_disputed" });
    buyer.becomes(&json!({ "status": "refund_pending", "refunds": [failed] })).await;
    shop.review_alarm(true).await;
    shop.idle().await;
    assert_eq!(shop.stripe.seen(Operation::Refund).len(), 1);

    // Losing the dispute returns the money to the buyer, so the shop no longer owes the refund.
    shop.stripe.books(|books| books.dispute(&buyer.reference, "lost"));
    shop.deliver().await;
    buyer.becomes(&json!({ "dispute": { "status": "lost" }, "owed": won(0) })).await;
}

#[tokio::test]
async fn a_partial_refund_in_the_dashboard_holds_back_shipping_until_staff_decide() {
    for provider in ["stripe", "toss"] {
        for channel in CHANNELS {
            let shop = start().await;
            let buyer = shop.paid(provider).await;
            let happen = || refund_in_dashboard(&shop, provider, &buyer, 4_000);
            channel.reports(&shop, provider, happen).await;
            buyer
                .becomes(&json!({
                    "status": "paid", "refunded": won(4_000), "owed": won(0),
                    "refunds": [refund("succeeded", 4_000)], "captures": [{ "refund": "none" }],
                    "review": "refunded_at_provider",
                }))
                .await;
            is_held_until_reviewed(&shop, &buyer).await;
        }
    }
}

#[tokio::test]
async fn an_order_that_was_refunded_in_the_dashboard_is_canceled_without_a_second_refund() {
    // In two parts, so that Toss shows PARTIAL_CANCELED with a balance of 0.
    for (provider, parts) in
        [("stripe", &[PRICE][..]), ("toss", &[PRICE]), ("toss", &[1, PRICE - 1])]
    {
        let shop = start().await;
        let buyer = shop.paid(provider).await;
        for amount in parts {
            refund_in_dashboard(&shop, provider, &buyer, *amount);
        }
        shop.deliver().await;
        let refunded = json!({ "status": "refunded", "refunded": won(PRICE), "owed": won(0) });
        buyer.becomes(&refunded).await;
        buyer.staff_order("/shipments").await.is_problem(409, "payment_under_review");
        assert_eq!(buyer.staff_order("/cancellations").await.is(201)["status"], "canceled");
        shop.idle().await;
        buyer.is(&refunded).await;
        assert_eq!(
            [shop.stripe.seen(Operation::Refund), shop.toss.seen(Operation::Refund)],
            [[], []]
        );
    }
}

#[tokio::test]
async fn a_cancellation_refunds_only_the_amount_remaining_after_a_dashboard_refund() {
    for provider in ["stripe", "toss"] {
        for is_known in [true, false] {
            let shop = start().await;
            let buyer = shop.paid(provider).await;
            refund_in_dashboard(&shop, provider, &buyer, 4_000);
            if is_known {
                shop.deliver().await;
                buyer.becomes(&json!({ "refunded": won(4_000) })).await;
            }
            buyer.cancel().await;
            let refunded = json!({ "status": "refunded", "refunded": won(PRICE), "owed": won(0) });
            let details = buyer.becomes(&refunded).await;
            let refunds = details["refunds"].as_array().unwrap().iter();
            let counted = refunds.filter(|refund| refund["status"] != "failed");
            let sum: i64 = counted.map(|refund| refund["amount"]["amount"].as_i64().unwrap()).sum();
            assert_eq!(sum, PRICE, "{details}");
            assert_eq!(shop.reconcile(provider, shop.day).await["findings"], json!([]));
        }
    }
}

/// The webhook of our own refund may come before the response to the call that made it.
#[tokio::test]
async fn the_shops_own_refund_is_not_mistaken_for_one_made_in_the_provider_dashboard() {
    for provider in ["stripe", "toss"] {
        let shop = start().await;
        let buyer = shop.paid(provider).await;
        shop.stripe.fails(Operation::Refund, 0, Fault::DropAfter);
        shop.toss.fails(Operation::Refund, 0, Fault::DropAfter);
        shop.deliver().await;
        buyer.cancel().await;
        let made = || {
            shop.stripe.books(|it| it.refunds.len())
                + shop.toss.books(|it| it.transactions.len() / 2)
        };
        reaches(1, made).await;
        shop.deliver().await;
        let refunds = [refund("succeeded", PRICE)];
        let refunded = json!({ "status": "refunded", "refunds": refunds, "review": null });
        buyer.becomes(&refunded).await;
        shop.idle().await;
        buyer.is(&refunded).await;
    }
}

/// Toss needs the buyer's bank account for such a refund, and the shop does not have it.
#[tokio::test]
async fn a_virtual_account_refund_fails_and_stays_owed_until_it_is_made_in_the_toss_dashboard() {
    let shop = start().await;
    let buyer = shop.authorized("toss").await;
    shop.toss.books(|books| {
        books.payment(&buyer.reference).is_virtual_account = true;
        books.approve(&buyer.reference);
    });
    buyer.confirm().await.is(200);
    buyer.cancel().await;
    let failed = [refund("failed", PRICE)];
    buyer
        .becomes(&json!({ "refunds": failed, "owed": won(PRICE), "review": "refund_failed" }))
        .await;
    refund_in_dashboard(&shop, "toss", &buyer, PRICE);
    shop.deliver().await;
    buyer.becomes(&json!({ "status": "refunded", "refunded": won(PRICE), "owed": won(0) })).await;
}

#[tokio::test]
async fn a_forged_toss_webhook_refunds_nothing() {
    let shop = start().await;
    let buyer = shop.paid("toss").await;
    let mut event = shop.toss.take_events().pop().unwrap();
    event["data"]["status"] = "CANCELED".into();
    event["data"]["balanceAmount"] = 0.into();
    event["data"]["cancels"] =
        json!([{ "transactionKey": "TX9", "cancelAmount": PRICE, "cancelStatus": "DONE" }]);
    shop.toss.send(&shop.site, &event).await.is(200);
    shop.idle().await;
    buyer.is(&json!({ "status": "paid", "refunds": [], "review": null })).await;
}

#[tokio::test]
async fn money_that_was_paid_by_transfer_is_owed_until_staff_have_sent_it_back() {
    let shop = start().await;
    let buyer = shop.buyer().await;
    let _kept = shop.paid("toss").await;
    settle(&shop.site, &buyer.order).await;
    assert_eq!(shop.listed("owed").await, [""; 0]);
    buyer.cancel().await;
    buyer.is(&json!({ "status": "refund_pending", "owed": won(PRICE) })).await;
    assert_eq!(shop.listed("owed").await, [buyer.payment_id()]);
    let resolutions = format!("/v1/admin/payments/{}/resolutions", buyer.payment_id());
    let body = json!({ "outcome": "refunded", "reason": "Sent back by transfer." });
    shop.staff_post(&resolutions, &body).await.is(201);
    buyer.is(&json!({ "status": "refunded", "refunded": won(PRICE), "owed": won(0) })).await;
    assert_eq!(shop.listed("owed").await, [""; 0]);
}

#[tokio::test]
async fn a_dispute_is_flagged_for_review_even_if_the_stripe_key_lacks_permission_to_read_disputes()
{
    let shop = start().await;
    shop.stripe.books(|books| books.forbidden = vec!["disputes"]);
    let buyer = shop.paid("stripe").await;
    shop.stripe.books(|books| books.dispute(&buyer.reference, "needs_response"));
    shop.deliver().await;
    buyer.becomes(&json!({ "dispute": { "status": "open" }, "review": "disputed" })).await;
    assert_eq!(shop.reconcile("stripe", shop.day).await["compared"], 1);

    shop.stripe.books(|books| {
        books.forbidden.clear();
        books.dispute(&buyer.reference, "won");
    });
    shop.deliver().await;
    buyer.becomes(&json!({ "dispute": { "status": "won" } })).await;
}

/// A read that fails says nothing about the refund, which may still be running.
#[tokio::test]
async fn a_refund_retried_after_a_timeout_reuses_its_idempotency_key() {
    let shop =
        Shop::start_with(|_| {}, |it| it.with_response_timeout(Duration::from_secs(1))).await;
    let buyers = [shop.paid("stripe").await, shop.paid("toss").await];
    shop.stripe.hold(Operation::Refund);
    shop.toss.hold(Operation::Refund);
    shop.stripe.fails(Operation::Look, 1, Fault::FailBefore);
    shop.toss.fails(Operation::Look, 1, Fault::FailBefore);
    for buyer in &buyers {
        buyer.cancel().await;
    }
    let calls = || [shop.stripe.seen(Operation::Refund), shop.toss.seen(Operation::Refund)];
    reaches(2, || calls().iter().map(Vec::len).min().unwrap()).await;
    for calls in calls() {
        assert_eq!(calls[0].key, calls[1].key);
    }
}

#[tokio::test]
async fn an_already_processing_error_from_toss_does_not_fail_a_refund() {
    let shop = start().await;
    let buyer = shop.paid("toss").await;
    shop.toss.fails(Operation::Refund, 0, Fault::Refuse(400, "ALREADY_PROCESSING_REQUEST"));
    buyer.cancel().await;
    buyer.becomes(&json!({ "refunds": [refund("succeeded", PRICE)], "review": null })).await;
}

#[tokio::test]
async fn a_refund_pending_at_feature_level_1_is_not_repeated_after_the_upgrade() {
    let shop = Shop::at_level_1().await;
    shop.stripe.books(|books| books.refund_status = "pending");
    let ticket = shop.site.product("Ticket", 1).await;
    let lines = json!([{ "product_id": ticket["id"], "quantity": 1 }]);
    let mut buyer = shop.buyer_with(1, json!({ "lines": lines })).await;
    buyer.choose("stripe").await.is(201);
    buyer.authorize();
    buyer.confirm_and_leave().await;
    let captures =
        || shop.stripe.books(|books| books.intents.values().filter(|it| it.received > 0).count());
    reaches(1, captures).await;
    // Feature level 1 refuses the worker's report, so record the capture as release 0.1.0 did.
    let settlement = Settlement::Captured {
        provider: Provider::Stripe,
        provider_ref: buyer.reference.clone(),
        amount: PRICE,
    };
    let order = buyer.order["id"].as_str().unwrap().parse().unwrap();
    let settle = Action::PaymentSettle(PaymentSettle { order, settlement });
    shop.site.propose(Command::by_node(settle)).await;
    buyer.cancel().await;
    reaches(1, || shop.stripe.books(|books| books.refunds.len())).await;
    buyer.is(&json!({ "status": "refund_pending" })).await;

    shop.site.finalize_upgrade().await;
    shop.stripe.books(|books| books.end_refund(0, "succeeded"));
    shop.deliver().await;
    advance(&shop.site, 60).await;
    let refunds = [refund("succeeded", PRICE)];
    buyer.becomes(&json!({ "status": "refunded", "refunds": refunds, "review": null })).await;
    assert_eq!(shop.stripe.books(|books| books.refunds.len()), 1);
}
