//! Paying with Stripe, as a customer's browser sees it, against a provider that fails.

use std::sync::Arc;

use firstcome_api::ApiOptions;
use firstcome_domain::Role;
use firstcome_services::payment::Providers;
use serde_json::{Value, json};

use crate::buying::path;
use crate::provider::stripe::{Stripe, WEBHOOK_SECRET, signature};
use crate::provider::{Fault, Operation, Provider};
use crate::site::{Reply, Site, poll_pause};

/// A shop whose customers pay with Stripe.
async fn start() -> (Site, Provider<Stripe>) {
    let stripe = Provider::stripe().await;
    let payments = Arc::new(Providers::new(&stripe.options()).unwrap());
    (Site::start_with(ApiOptions { payments, ..ApiOptions::default() }).await, stripe)
}

async fn order(site: &Site) -> Value {
    let sale = site.sale(3, 1).await;
    site.order(1, "k", &sale, 1).send().await.is(201)
}

pub(crate) async fn choose(site: &Site, order: &Value, key: &str) -> Reply {
    let ask = site.post(&path(order, "/v1/orders", "/payments")).token(&site.customer(1)).key(key);
    ask.json(&json!({ "provider": "stripe" })).send().await
}

pub(crate) fn secret_of(payment: &Value) -> &str {
    payment["checkout"]["client_secret"].as_str().unwrap()
}

pub(crate) async fn confirm(site: &Site, payment: &Value, key: &str) -> Reply {
    let ask = site.post(&path(payment, "/v1/payments", "/confirmations"));
    let body = json!({ "amount": payment["amount"]["amount"] });
    ask.token(&site.customer(1)).key(key).json(&body).send().await
}

async fn cancel(site: &Site, order: &Value) {
    let cancel = site.post(&path(order, "/v1/orders", "/cancellations"));
    cancel.token(&site.customer(1)).key("x").send().await.is(201);
}

/// Waits until `is_done` returns true for the Stripe stand-in's state.
async fn until(stripe: &Provider<Stripe>, is_done: impl Fn(&Stripe) -> bool) {
    let wait = async {
        while !stripe.books(|books| is_done(books)) {
            poll_pause().await;
        }
    };
    let waited = tokio::time::timeout(std::time::Duration::from_secs(20), wait).await;
    assert!(waited.is_ok(), "{:?}", stripe.books(|books| books.intents.clone()));
}

#[tokio::test]
async fn an_order_is_paid_with_stripe_and_refunded() {
    let (site, stripe) = start().await;
    let order = order(&site).await;
    let payment = choose(&site, &order, "c").await.is(201);
    assert_eq!(payment["checkout"]["client_key"], "pk_test_1");
    stripe.authorize(secret_of(&payment));
    assert_eq!(confirm(&site, &payment, "p").await.is(200)["status"], "paid");
    let key = format!("{}:1", payment["id"].as_str().unwrap());
    assert_eq!(stripe.seen(Operation::Confirm)[0].key.as_ref(), Some(&key));
    cancel(&site, &order).await;
    until(&stripe, |books| books.intents.keys().all(|id| books.refunded(id) == 15_000)).await;
}

#[tokio::test]
async fn the_client_secret_is_shown_only_to_its_buyer_and_never_stored_in_plain_text() {
    let (site, _stripe) = start().await;
    let order = order(&site).await;
    let payment = choose(&site, &order, "c").await.is(201);
    let secret = secret_of(&payment);
    let at = path(&payment, "/v1/payments", "");
    let shown = site.get(&at).token(&site.customer(1)).send().await.is(200);
    assert_eq!(secret_of(&shown), secret);
    site.get(&at).token(&site.customer(2)).send().await.is_problem(404, "not_found");
    let at = path(&payment, "/v1/admin/payments", "");
    for (path, token) in [
        (at.as_str(), site.admin()),
        (&path(&order, "/v1/admin/orders", ""), site.token(904, Role::Support)),
        (&path(&order, "/v1/orders", ""), site.customer(1)),
        ("/v1/admin/events", site.admin()),
    ] {
        let reply = site.get(path).token(&token).send().await;
        reply.is(200);
        assert!(!String::from_utf8(reply.body).unwrap().contains("_secret_"), "{path}");
    }
    let repeated = choose(&site, &order, "c").await;
    assert_eq!(repeated.header("idempotency-replayed"), Some("true"));
    assert_eq!(secret_of(&repeated.is(201)), secret);
    let node = site.node.clone();
    let dir = site.stop().await;
    drop(node);
    for (name, bytes) in crate::site::written(&dir.path().join("n1")) {
        let found = bytes.windows(secret.len()).any(|part| part == secret.as_bytes());
        assert!(!found, "the client secret is in {name}");
    }
}

#[tokio::test]
async fn a_payment_is_captured_only_after_the_browser_has_authorized_it() {
    let (site, stripe) = start().await;
    let payment = choose(&site, &order(&site).await, "c").await.is(201);
    let problem = confirm(&site, &payment, "a").await.is_problem(402, "payment_declined");
    assert_eq!(problem["decline_code"], "action_required");
    stripe.authorize(secret_of(&payment));
    stripe.fails(Operation::Confirm, 1, Fault::Decline);
    let problem = confirm(&site, &payment, "b").await.is_problem(402, "payment_declined");
    assert_eq!(problem["decline_code"], "expired_card");
    // The attempt that the browser had not authorized does not count.
    assert_eq!(confirm(&site, &payment, "c").await.is(200)["attempts"], 2);
}

/// Stripe replays a failure for the same key, so only a look-up tells what happened.
#[tokio::test]
async fn a_capture_with_a_failed_or_lost_response_is_resolved_by_a_lookup() {
    for fault in [Fault::FailAfter, Fault::DropAfter, Fault::Malformed] {
        let (site, stripe) = start().await;
        let payment = choose(&site, &order(&site).await, "c").await.is(201);
        stripe.authorize(secret_of(&payment));
        stripe.fails(Operation::Confirm, 0, fault);
        assert_eq!(confirm(&site, &payment, "a").await.is(200)["status"], "paid", "{fault:?}");
        assert_eq!(stripe.seen(Operation::Confirm).len(), 1);
    }
}

#[tokio::test]
async fn creating_a_payment_intent_is_retried_after_a_stripe_server_error() {
    let (site, stripe) = start().await;
    stripe.fails(Operation::Create, 0, Fault::FailAfter);
    let payment = choose(&site, &order(&site).await, "c").await.is(201);
    assert_eq!(stripe.seen(Operation::Create).len(), 2);
    stripe.authorize(secret_of(&payment));
    confirm(&site, &payment, "a").await.is(200);
}

#[tokio::test]
async fn an_authorization_is_voided_when_the_order_is_canceled_or_the_buyer_switches_provider() {
    let (site, stripe) = start().await;
    let order = order(&site).await;
    let payment = choose(&site, &order, "c").await.is(201);
    stripe.authorize(secret_of(&payment));
    let ask = site.post(&path(&order, "/v1/orders", "/payments")).token(&site.customer(1));
    ask.key("d").json(&json!({ "provider": "sandbox" })).send().await.is(201);
    until(&stripe, |books| books.intents.values().all(|it| it.status == "canceled")).await;
    let payment = choose(&site, &order, "e").await.is(201);
    stripe.authorize(secret_of(&payment));
    cancel(&site, &order).await;
    until(&stripe, |books| books.intents.values().all(|it| it.status == "canceled")).await;
    assert_eq!(stripe.books(|books| books.intents.len()), 2);
}

#[tokio::test]
async fn stripe_webhooks_with_a_missing_wrong_or_expired_signature_get_a_401() {
    let (site, stripe) = start().await;
    let payment = choose(&site, &order(&site).await, "c").await.is(201);
    let object = json!({ "id": "pi_1", "metadata": { "payment_id": payment["id"] } });
    let body = json!({ "type": "payment_intent.succeeded", "data": { "object": object } });
    let body = body.to_string();
    let now = site.node.log_time().get() / 1000;
    let call_back = |signature: String| {
        let ask = site.post("/v1/webhooks/stripe").header("stripe-signature", &signature);
        ask.raw("application/json", body.clone().into_bytes()).send()
    };
    for forged in [
        String::new(),
        signature(now, &body, "whsec_2"),
        signature(now - 310, &body, WEBHOOK_SECRET),
        signature(now, &format!("{body} "), WEBHOOK_SECRET),
    ] {
        call_back(forged).await.is_problem(401, "token_invalid");
    }
    assert_eq!(stripe.seen(Operation::Look), []);
    // Stripe retries unacknowledged webhooks, and anyone who has seen one can replay it. All
    // webhooks that arrive during a lookup trigger at most one more lookup.
    stripe.hold(Operation::Look);
    for _ in 0..5 {
        call_back(signature(now, &body, WEBHOOK_SECRET)).await.is(200);
    }
    stripe.release(Operation::Look);
    let effects = || site.get("/v1/admin/effects").token(&site.admin()).send();
    while effects().await.is(200)["data"] != json!([]) {
        poll_pause().await;
    }
    assert!((1..=2).contains(&stripe.seen(Operation::Look).len()));
}

#[tokio::test]
async fn a_stripe_payment_is_refused_in_a_currency_for_which_stripe_uses_a_different_minor_unit() {
    let (site, stripe) = start().await;
    let more = json!({ "price": { "amount": 1_500, "currency": "ISK" } });
    let product = site.product_of("Hat", 1, &more).await;
    let body = json!({ "lines": [{ "product_id": product["id"], "quantity": 1 }] });
    let ask = site.post("/v1/orders").token(&site.customer(1)).key("k").json(&body);
    let order = ask.send().await.is(201);
    let problem = choose(&site, &order, "c").await.is_problem(422, "validation_failed");
    assert_eq!(problem["errors"][0]["pointer"], "/provider");
    assert_eq!(stripe.seen(Operation::Create), []);
}
