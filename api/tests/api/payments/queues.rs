//! Calls at the provider's speed: queues, priorities and rate limits.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use serde_json::json;

use crate::clock::advance;
use crate::provider::{Fault, Operation};
use crate::support::shop::{Buyer, Shop, reaches};

async fn authorized<'s>(shop: &'s Shop, provider: &str, count: usize) -> Vec<Buyer<'s>> {
    join_all((0..count).map(|_| shop.authorized(provider))).await
}

async fn all_pay(buyers: &[Buyer<'_>]) {
    for reply in join_all(buyers.iter().map(Buyer::confirm)).await {
        assert_eq!(reply.is(200)["attempts"], 1);
    }
}

/// Story: with at most 32 calls in flight and 1 s per call, only 30 payments a second completed.
#[tokio::test]
async fn over_a_hundred_confirmations_can_be_in_flight_at_a_slow_provider() {
    let shop = Shop::start().await;
    let buyers = authorized(&shop, "toss", 110).await;
    shop.toss.hold(Operation::Confirm);
    tokio::join!(all_pay(&buyers), async {
        reaches(buyers.len(), || shop.toss.running()).await;
        shop.toss.release(Operation::Confirm);
    });
    assert_eq!(shop.toss.books(|books| books.transactions.len()), buyers.len());
}

#[tokio::test]
async fn no_order_expires_while_its_confirmation_waits_in_our_provider_queue() {
    let shop = Shop::start_with(|options| options.toss.limits.concurrency = 2, |it| it).await;
    // This tests our deadline only. Toss itself refuses a confirmation after 10 minutes.
    shop.toss.stop_clock(shop.site.node.log_time().get() / 1000);
    let buyers = authorized(&shop, "toss", 6).await;
    shop.toss.hold(Operation::Confirm);
    advance(&shop.site, 13 * 60).await;
    join_all(buyers.iter().map(Buyer::confirm_and_leave)).await;
    reaches(2, || shop.toss.running()).await;
    for _ in 0..10 {
        advance(&shop.site, 60).await;
    }
    assert_eq!(shop.toss.running(), 2, "the setting");
    shop.toss.release(Operation::Confirm);
    all_pay(&buyers).await;
}

#[tokio::test]
async fn a_stripe_outage_does_not_block_toss_payments() {
    let shop = Shop::start_with(|_| {}, |it| it.pausing(Duration::from_hours(1))).await;
    let stuck = authorized(&shop, "stripe", 70).await;
    shop.stripe.always_fails(Fault::Refuse(503, "lock_timeout"));
    join_all(stuck.iter().map(Buyer::confirm_and_leave)).await;
    reaches(stuck.len() + 3, || shop.stripe.calls().len()).await;
    // Now all the Stripe retries are due, and older than any call to Toss.
    advance(&shop.site, 60).await;
    shop.paid("toss").await;
}

#[tokio::test]
async fn hanging_stripe_calls_do_not_block_toss_payments() {
    let shop = Shop::start().await;
    let stuck = authorized(&shop, "stripe", 40).await;
    shop.stripe.hold(Operation::Confirm);
    shop.stripe.hold(Operation::Look);
    join_all(stuck.iter().map(Buyer::confirm_and_leave)).await;
    reaches(20, || shop.stripe.running()).await;
    shop.paid("toss").await;
    for buyer in &stuck {
        // No call to Stripe had to time out first.
        buyer.is(&json!({ "status": "confirming", "outcome_unknown": false })).await;
    }
}

#[tokio::test]
async fn a_payment_confirmation_has_priority_over_queued_refunds() {
    let shop = Shop::start_with(|options| options.toss.limits.concurrency = 1, |it| it).await;
    let canceled = authorized(&shop, "toss", 4).await;
    all_pay(&canceled).await;
    shop.toss.hold(Operation::Refund);
    join_all(canceled.iter().map(Buyer::cancel)).await;
    reaches(1, || shop.toss.running()).await;
    let buyer = shop.authorized("toss").await;
    let confirming = json!({ "attempts": 1 });
    let (reply, ()) = tokio::join!(buyer.confirm(), async {
        buyer.becomes(&confirming).await;
        shop.toss.release_one(Operation::Refund);
    });
    reply.is(200);
    assert!(shop.toss.seen(Operation::Refund).len() <= 2);
    shop.toss.release(Operation::Refund);
    for buyer in &canceled {
        buyer.becomes(&json!({ "status": "refunded" })).await;
    }
}

#[tokio::test]
async fn provider_calls_stay_within_the_configured_rate_limit() {
    let shop = Shop::start_with(|options| options.toss.limits.rate = 5, |it| it).await;
    let buyers = authorized(&shop, "toss", 16).await;
    let start = Instant::now();
    all_pay(&buyers).await;
    // This minimum allows for an initial burst of one second's calls. A slow machine only takes
    // longer.
    assert!(start.elapsed() >= Duration::from_secs(2), "{:?}", start.elapsed());
}

/// The provider's real rate limit is lower than the configured one.
#[tokio::test]
async fn provider_calls_slow_down_after_a_429_and_every_payment_still_succeeds() {
    let shop = Shop::start().await;
    let buyers = authorized(&shop, "stripe", 40).await;
    shop.stripe.limit_rate(8);
    all_pay(&buyers).await;
    let exchanges = shop.stripe.exchanges();
    let refused = exchanges.iter().filter(|(_, (status, _))| *status == 429).count();
    assert!(refused < buyers.len(), "{refused} responses of 429");
    let looks = shop.stripe.seen(Operation::Look);
    assert_eq!(looks, [], "a 429 says that nothing was done");
}

/// 400 buyers caused 2 847 responses of 429, because every event was looked up.
#[tokio::test]
async fn provider_webhooks_with_no_new_information_trigger_no_provider_call() {
    let shop = Shop::start().await;
    let mut undecided = shop.buyer().await;
    undecided.choose("stripe").await.is(201);
    shop.stripe.books(|books| books.decline(&undecided.reference));
    let calls = || (shop.stripe.calls(), shop.toss.calls());
    let deliver_twice = async || {
        shop.idle().await;
        let before = calls();
        let events = (shop.stripe.take_events(), shop.toss.take_events());
        for _ in 0..2 {
            for event in &events.0 {
                shop.stripe.send(&shop.site, event).await.is(200);
            }
            for event in &events.1 {
                shop.toss.send(&shop.site, event).await.is(200);
            }
            shop.idle().await;
        }
        assert_eq!(calls(), before);
    };
    let buyers = [shop.paid("stripe").await, shop.paid("toss").await];
    deliver_twice().await;
    for buyer in buyers.iter().chain([&undecided]) {
        buyer.cancel().await;
    }
    deliver_twice().await;
}
