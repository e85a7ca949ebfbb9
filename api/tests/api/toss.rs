//! Paying with Toss Payments, as a customer's browser sees it, against a provider that fails.

use std::sync::Arc;

use firstcome_api::ApiOptions;
use firstcome_services::payment::Providers;
use serde_json::{Value, json};

use crate::buying::path;
use crate::clock::{advance, hurry};
use crate::provider::toss::Toss;
use crate::provider::{Fault, Operation, Provider};
use crate::site::{Reply, Site, poll_pause};

/// A shop whose customers pay with Toss.
async fn start() -> (Site, Provider<Toss>) {
    let toss = Provider::toss().await;
    let payments = Arc::new(Providers::new(&toss.options()).unwrap());
    let options = ApiOptions { payments, test_clock: true, ..ApiOptions::default() };
    (Site::start_with(options).await, toss)
}

async fn order(site: &Site) -> Value {
    let sale = site.sale(3, 1).await;
    site.order(1, "k", &sale, 1).send().await.is(201)
}

pub(crate) async fn choose(site: &Site, order: &Value, key: &str) -> Value {
    let ask = site.post(&path(order, "/v1/orders", "/payments")).token(&site.customer(1)).key(key);
    ask.json(&json!({ "provider": "toss" })).send().await.is(201)
}

/// Pays as a browser does: authenticates on Toss's page, then sends the confirmation.
pub(crate) async fn pay(site: &Site, toss: &Provider<Toss>, payment: &Value, key: &str) -> Reply {
    let order_id = payment["checkout"]["provider_order_id"].as_str().unwrap();
    let amount = payment["amount"]["amount"].as_i64().unwrap();
    let payment_key = toss.authenticate(order_id, amount);
    confirm(site, payment, key, &payment_key, order_id, amount).await
}

async fn confirm(
    site: &Site,
    payment: &Value,
    key: &str,
    payment_key: &str,
    order_id: &str,
    amount: i64,
) -> Reply {
    let ask = site.post(&path(payment, "/v1/payments", "/confirmations"));
    let body = json!({
        "amount": amount, "payment_key": payment_key, "provider_order_id": order_id,
    });
    ask.token(&site.customer(1)).key(key).json(&body).send().await
}

pub(crate) async fn read(site: &Site, payment: &Value) -> Value {
    site.get(&path(payment, "/v1/payments", "")).token(&site.customer(1)).send().await.is(200)
}

pub(crate) async fn cancel(site: &Site, order: &Value) {
    let cancel = site.post(&path(order, "/v1/orders", "/cancellations"));
    cancel.token(&site.customer(1)).key("x").send().await.is(201);
}

/// Waits until the payment has this status.
pub(crate) async fn becomes(site: &Site, payment: &Value, status: &str) -> Value {
    let wait = async {
        loop {
            let shown = read(site, payment).await;
            if shown["status"] == status {
                return shown;
            }
            poll_pause().await;
        }
    };
    let waited = tokio::time::timeout(std::time::Duration::from_secs(20), wait).await;
    waited.unwrap_or_else(|_| panic!("the payment does not become {status}"))
}

#[tokio::test]
async fn an_order_is_paid_with_toss_and_refunded() {
    let (site, toss) = start().await;
    let order = order(&site).await;
    let payment = choose(&site, &order, "c").await;
    let checkout = &payment["checkout"];
    let order_id = format!("{}-1", payment["id"].as_str().unwrap());
    let expected = json!({ "client_key": "test_ck_1", "provider_order_id": order_id, "order_name": "T-shirt" });
    assert_eq!(*checkout, expected);
    assert_eq!(read(&site, &payment).await["checkout"], *checkout);
    let paid = pay(&site, &toss, &payment, "p").await.is(200);
    assert_eq!((&paid["status"], &paid["checkout"]), (&json!("paid"), &Value::Null));
    let calls = toss.seen(Operation::Confirm);
    let key = format!("{}:1", payment["id"].as_str().unwrap());
    assert_eq!((calls.len(), calls[0].key.as_ref()), (1, Some(&key)));

    cancel(&site, &order).await;
    becomes(&site, &payment, "refunded").await;
    toss.books(|books| assert!(books.payments.values().all(|it| it.balance == 0)));
}

#[tokio::test]
async fn a_wrong_amount_or_order_id_is_refused_before_toss_is_called() {
    let (site, toss) = start().await;
    let payment = choose(&site, &order(&site).await, "c").await;
    let order_id = payment["checkout"]["provider_order_id"].as_str().unwrap();
    let key = toss.authenticate(order_id, 1);
    let other = order_id.replace("-1", "-2");
    let foreign = order_id.replace("pay_0", "pay_1");
    let refused = confirm(&site, &payment, "a", &key, order_id, 1).await;
    refused.is_problem(422, "amount_mismatch");
    for (n, wrong) in [other.as_str(), foreign.as_str(), "", "x"].into_iter().enumerate() {
        let refused = confirm(&site, &payment, &format!("b{n}"), &key, wrong, 15_000).await;
        let problem = refused.is_problem(422, "validation_failed");
        assert_eq!(problem["errors"][0]["pointer"], "/provider_order_id", "{wrong}");
    }
    let ask = site.post(&path(&payment, "/v1/payments", "/confirmations"));
    let ask = ask.token(&site.customer(1)).key("c").json(&json!({ "amount": 15_000 }));
    let problem = ask.send().await.is_problem(422, "validation_failed");
    assert_eq!(problem["errors"][0]["pointer"], "/payment_key");
    assert_eq!(toss.seen(Operation::Confirm), [], "no money was asked for");
    assert_eq!(read(&site, &payment).await["attempts"], 0);
    // The buyer authenticated a different amount in the browser, so Toss refuses the
    // confirmation.
    let refused = confirm(&site, &payment, "d", &key, order_id, 15_000).await;
    let problem = refused.is_problem(402, "payment_declined");
    assert_eq!(problem["decline_code"], "invalid_request");
}

#[tokio::test]
async fn a_buyer_can_pay_on_a_second_attempt_after_toss_declines_their_card() {
    let (site, toss) = start().await;
    let payment = choose(&site, &order(&site).await, "c").await;
    toss.fails(Operation::Confirm, 0, Fault::Decline);
    let problem = pay(&site, &toss, &payment, "a").await.is_problem(402, "payment_declined");
    assert_eq!(problem["decline_code"], "reject_card_payment");
    let payment = read(&site, &payment).await;
    let order_id = format!("{}-2", payment["id"].as_str().unwrap());
    assert_eq!(payment["checkout"]["provider_order_id"], order_id);
    assert_eq!(pay(&site, &toss, &payment, "b").await.is(200)["attempts"], 2);
}

/// Whatever happens to Toss's response, the buyer is charged once and is told so.
#[tokio::test]
async fn a_confirmation_with_a_failed_or_lost_response_is_resolved_by_a_lookup() {
    for fault in [Fault::DropAfter, Fault::FailAfter, Fault::Malformed] {
        let (site, toss) = start().await;
        let payment = choose(&site, &order(&site).await, "c").await;
        toss.fails(Operation::Confirm, 0, fault);
        let paid = pay(&site, &toss, &payment, "a").await.is(200);
        assert_eq!((&paid["status"], &paid["attempts"]), (&json!("paid"), &json!(1)), "{fault:?}");
        assert_eq!(toss.seen(Operation::Confirm).len(), 1, "{fault:?}");
        assert_eq!(toss.seen(Operation::Look).len(), 1, "{fault:?}");
    }
}

/// A lookup shows that nothing happened, so the same call is made again.
#[tokio::test]
async fn a_confirmation_that_never_reached_toss_is_resent_after_a_status_lookup() {
    let (site, toss) = start().await;
    let payment = choose(&site, &order(&site).await, "c").await;
    toss.fails(Operation::Confirm, 0, Fault::DropBefore);
    assert_eq!(pay(&site, &toss, &payment, "a").await.is(200)["attempts"], 1);
    let calls = toss.seen(Operation::Confirm);
    assert_eq!((calls.len(), &calls[0]), (2, &calls[1]));
    assert_eq!(toss.seen(Operation::Look).len(), 1);
}

/// A customer confirms with another customer's payment key, and Toss's refusal is lost in transit.
/// The shop must not mistake the other customer's payment for this one.
#[tokio::test]
async fn another_customers_payment_key_cannot_pay_for_an_order() {
    let (site, toss) = start().await;
    let sale = site.sale(3, 1).await;
    let mine = site.order(1, "k", &sale, 1).send().await.is(201);
    let theirs = site.order(2, "k", &sale, 1).send().await.is(201);
    let ask = site.post(&path(&theirs, "/v1/orders", "/payments")).token(&site.customer(2));
    let theirs = ask.key("c").json(&json!({ "provider": "toss" })).send().await.is(201);
    let their_order = theirs["checkout"]["provider_order_id"].as_str().unwrap();
    let key = toss.authenticate(their_order, 15_000);
    let body = json!({
        "amount": 15_000, "payment_key": key, "provider_order_id": their_order,
    });
    let ask = site.post(&path(&theirs, "/v1/payments", "/confirmations")).token(&site.customer(2));
    ask.key("p").json(&body).send().await.is(200);

    let payment = choose(&site, &mine, "c").await;
    let my_order = payment["checkout"]["provider_order_id"].as_str().unwrap();
    toss.fails(Operation::Confirm, 1, Fault::DropAfter);
    tokio::select! {
        () = hurry(&site) => {}
        reply = confirm(&site, &payment, "p", &key, my_order, 15_000) => {
            reply.is_problem(402, "payment_declined");
        }
    }
    assert_eq!(read(&site, &payment).await["captures"], json!([]));
}

/// After a 429, the shop repeats the same call.
#[tokio::test]
async fn a_confirmation_retried_after_a_429_from_toss_keeps_its_idempotency_key() {
    let (site, toss) = start().await;
    let payment = choose(&site, &order(&site).await, "c").await;
    toss.fails(Operation::Confirm, 0, Fault::TooMany);
    assert_eq!(pay(&site, &toss, &payment, "a").await.is(200)["attempts"], 1);
    let calls = toss.seen(Operation::Confirm);
    assert_eq!((calls.len(), &calls[0]), (2, &calls[1]));
}

/// A declined card says nothing about the provider: others can still pay.
#[tokio::test]
async fn declined_cards_do_not_trip_the_circuit_breaker() {
    let (site, toss) = start().await;
    let sale = site.sale(10, 10).await;
    for n in 0..5 {
        let order = site.order(1, &format!("o{n}"), &sale, 1).send().await.is(201);
        let payment = choose(&site, &order, &format!("c{n}")).await;
        toss.fails(Operation::Confirm, n, Fault::Decline);
        let refused = pay(&site, &toss, &payment, &format!("p{n}")).await;
        refused.is_problem(402, "payment_declined");
        let cancel = site.post(&path(&order, "/v1/orders", "/cancellations"));
        cancel.token(&site.customer(1)).key(&format!("x{n}")).send().await.is(201);
    }
    let effects = site.get("/v1/admin/effects").token(&site.admin()).send().await.is(200);
    let breakers = effects["breakers"].as_array().unwrap();
    let toss = breakers.iter().find(|it| it["target"] == "toss").unwrap();
    assert_eq!((&toss["state"], &toss["failures"]), (&json!("closed"), &json!(0)));
}

#[tokio::test]
async fn a_capture_of_the_wrong_amount_is_refunded() {
    let (site, toss) = start().await;
    let order = order(&site).await;
    let payment = choose(&site, &order, "c").await;
    toss.fails(Operation::Confirm, 0, Fault::WrongAmount);
    pay(&site, &toss, &payment, "a").await.is(200);
    let payment = becomes(&site, &payment, "refunded").await;
    assert_eq!(payment["captures"][0]["amount"]["amount"], 15_001);
    toss.books(|books| assert!(books.payments.values().all(|it| it.balance == 0)));
}

/// The provider replays a stored failure, so the refund is looked up before it is asked for again.
#[tokio::test]
async fn a_refund_still_completes_after_a_toss_error_and_a_lost_response() {
    let (site, toss) = start().await;
    let order = order(&site).await;
    let payment = choose(&site, &order, "c").await;
    pay(&site, &toss, &payment, "a").await.is(200);
    toss.fails(Operation::Refund, 0, Fault::FailBefore);
    toss.fails(Operation::Refund, 1, Fault::DropAfter);
    cancel(&site, &order).await;
    becomes(&site, &payment, "refunded").await;
    assert_eq!(toss.seen(Operation::Refund).len(), 2);
}

/// Toss does not sign its callbacks, so the shop does not trust their content.
#[tokio::test]
async fn an_unsigned_toss_callback_only_triggers_a_lookup() {
    let (site, toss) = start().await;
    let payment = choose(&site, &order(&site).await, "c").await;
    let order_id = payment["checkout"]["provider_order_id"].as_str().unwrap();
    let call_back = |order_id: &str| {
        let data = json!({ "paymentKey": "x", "orderId": order_id, "status": "DONE" });
        let body = json!({ "eventType": "PAYMENT_STATUS_CHANGED", "data": data });
        site.post("/v1/webhooks/toss").json(&body).send()
    };
    call_back(order_id).await.is(200);
    call_back("something-else").await.is(200);
    site.post("/v1/webhooks/toss").json(&json!([])).send().await.is(200);
    let effects = || site.get("/v1/admin/effects").token(&site.admin()).send();
    while effects().await.is(200)["data"] != json!([]) {
        poll_pause().await;
    }
    assert_eq!(read(&site, &payment).await["status"], "pending");
    // A callback still triggers a lookup after payment, as it may be about a capture the shop
    // missed.
    pay(&site, &toss, &payment, "a").await.is(200);
    call_back(order_id).await.is(200);
    while toss.seen(Operation::Look).is_empty() {
        poll_pause().await;
    }
    assert_eq!(read(&site, &payment).await["captures"].as_array().unwrap().len(), 1);
}

/// Toss responds only after the order has expired.
#[tokio::test]
async fn a_capture_after_the_order_expired_is_refunded() {
    let (site, toss) = start().await;
    let payment = choose(&site, &order(&site).await, "c").await;
    toss.hold(Operation::Confirm);
    let started = async {
        while toss.running() == 0 {
            poll_pause().await;
        }
    };
    tokio::select! {
        () = started => {}
        reply = pay(&site, &toss, &payment, "a") => panic!("{reply:?}"),
    }
    advance(&site, 3_600).await;
    toss.release(Operation::Confirm);
    becomes(&site, &payment, "refunded").await;
    toss.books(|books| assert!(books.payments.values().all(|it| it.balance == 0)));
}

#[tokio::test]
async fn a_secret_key_saved_as_utf16_by_powershell_is_accepted() {
    let toss = Provider::toss().await;
    let options = toss.options();
    let saved = "\u{feff}test_sk_1 \r\n\r\n".encode_utf16().flat_map(u16::to_le_bytes);
    std::fs::write(&options.toss.secret_file, saved.collect::<Vec<_>>()).unwrap();
    let payments = Arc::new(Providers::new(&options).unwrap());
    let site = Site::start_with(ApiOptions { payments, ..ApiOptions::default() }).await;
    let payment = choose(&site, &order(&site).await, "c").await;
    pay(&site, &toss, &payment, "a").await;
    becomes(&site, &payment, "paid").await;
}

#[tokio::test]
async fn a_payment_with_a_wrong_toss_secret_key_gets_a_504_and_opens_the_circuit_breaker() {
    let toss = Provider::toss().await;
    let mut options = toss.options();
    options.toss.secret_file = toss.secret_file("other.key", "test_sk_2");
    let payments = Arc::new(Providers::new(&options).unwrap());
    let site = Site::start_with(ApiOptions { payments, ..ApiOptions::default() }).await;
    let payment = choose(&site, &order(&site).await, "c").await;
    pay(&site, &toss, &payment, "a").await.is_problem(504, "outcome_unknown");
    let effects = site.get("/v1/admin/effects").token(&site.admin()).send().await.is(200);
    assert_eq!(effects["data"][0]["last_code"], "secret_key_refused");
    let breakers = effects["breakers"].as_array().unwrap();
    let toss = breakers.iter().find(|it| it["target"] == "toss").unwrap();
    assert_eq!(toss["state"], "open");
}
