//! The deadline comes while a buyer is at their bank or in a wallet, for a payment at Stripe.

use serde_json::json;

use crate::provider::{Fault, Operation};
use crate::support::days::advance;
use crate::support::shop::{Buyer, Shop, eventually};

const HOLD: u32 = 900;
const GRACE: u32 = 120;

/// Returns a buyer whom Stripe has redirected to their bank. First lets the payment deadline pass,
/// and waits until the shop has looked up the payment at Stripe.
async fn at_the_bank(shop: &Shop) -> Buyer<'_> {
    let mut buyer = shop.buyer().await;
    buyer.choose("stripe").await.is(201);
    shop.stripe.books(|books| books.redirect(&buyer.reference));
    let looks = shop.stripe.seen(Operation::Look).len();
    advance(&shop.site, HOLD).await;
    eventually(async || {
        (shop.stripe.seen(Operation::Look).len() > looks).then_some(()).ok_or_else(String::new)
    })
    .await;
    buyer.becomes(&json!({ "order_status": "payment_pending", "next_call": null })).await;
    buyer
}

#[tokio::test]
async fn a_payment_approved_in_the_grace_period_pays_the_order_even_if_the_buyer_never_returns_to_the_shop()
 {
    let shop = Shop::start().await;
    for returns in [true, false] {
        let mut buyer = at_the_bank(&shop).await;
        advance(&shop.site, GRACE - 30).await;
        buyer.authorize();
        if returns {
            buyer.confirm().await.is(200);
        } else {
            advance(&shop.site, 30).await;
        }
        buyer.becomes(&json!({ "order_status": "paid" })).await;
    }
}

#[tokio::test]
async fn an_unpaid_order_expires_at_the_end_of_its_grace_period_and_nothing_is_captured() {
    let shop = Shop::start().await;
    let buyer = at_the_bank(&shop).await;
    advance(&shop.site, GRACE).await;
    buyer.becomes(&json!({ "order_status": "expired", "next_call": null })).await;
    assert!(!shop.stripe.books(|books| books.authorize(&buyer.reference)));
    buyer.confirm().await.is_problem(409, "order_not_payable");
    assert!(shop.stripe.seen(Operation::Confirm).is_empty());
}

#[tokio::test]
async fn an_order_whose_payment_the_bank_declined_expires_without_a_grace_period() {
    let shop = Shop::start().await;
    let mut buyer = shop.buyer().await;
    buyer.choose("stripe").await.is(201);
    shop.stripe.books(|books| {
        books.redirect(&buyer.reference);
        books.decline(&buyer.reference);
    });
    shop.stripe.hold(Operation::Void);
    advance(&shop.site, HOLD).await;
    let ended = buyer.becomes(&json!({ "order_status": "expired" })).await;
    assert_eq!(ended["next_call"], "void");
}

#[tokio::test]
async fn an_authorised_order_does_not_expire_while_stripe_rate_limits_the_lookup_at_its_deadline() {
    let shop = Shop::start().await;
    let mut buyer = shop.buyer().await;
    buyer.choose("stripe").await.is(201);
    buyer.authorize();
    let looks = shop.stripe.seen(Operation::Look).len();
    shop.stripe.always_fails(Fault::TooMany);
    advance(&shop.site, HOLD).await;
    // Wait for a second lookup, which proves that the shop has recorded the failure of the first.
    eventually(async || {
        let is_repeated = shop.stripe.seen(Operation::Look).len() > looks + 1;
        is_repeated.then_some(()).ok_or_else(String::new)
    })
    .await;
    advance(&shop.site, 600).await;
    shop.stripe.works();
    buyer.becomes(&json!({ "order_status": "paid" })).await;
}
