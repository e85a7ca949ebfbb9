//! Paying for an order with the sandbox, as a customer's browser and a provider see it. The modules
//! pay with Stripe and Toss.

mod deadline;
mod incidents;
mod outcomes;
mod partial_refunds;
mod queues;
mod refunds;
mod requests;
mod stripe_setup;

use firstcome_domain::Role;
use serde_json::{Value, json};

use crate::buying::path;
use crate::site::{Reply, Site, poll_pause};

/// Chooses how customer `number` pays for an order.
async fn choose(site: &Site, number: u128, order: &Value, token: &str) -> Reply {
    let ask = site.post(&path(order, "/v1/orders", "/payments")).token(&site.customer(number));
    let body = json!({ "provider": "sandbox", "token": token });
    ask.key(&format!("choose-{token}")).json(&body).send().await
}

async fn confirm(site: &Site, number: u128, payment: &Value, key: &str, amount: i64) -> Reply {
    let ask = site.post(&path(payment, "/v1/payments", "/confirmations"));
    let ask = ask.token(&site.customer(number)).key(key);
    ask.json(&json!({ "amount": amount })).send().await
}

/// An order of one unit by customer 1, and its total.
async fn ordered(site: &Site) -> (Value, i64) {
    let sale = site.sale(3, 1).await;
    let order = site.order(1, "k", &sale, 1).send().await.is(201);
    let total = order["total"]["amount"].as_i64().unwrap();
    (order, total)
}

async fn read(site: &Site, number: u128, order: &Value) -> Value {
    let ask = site.get(&path(order, "/v1/orders", "")).token(&site.customer(number));
    ask.send().await.is(200)
}

#[tokio::test]
async fn an_order_is_paid_with_the_sandbox() {
    let site = Site::start().await;
    let (order, total) = ordered(&site).await;
    let chosen = choose(&site, 1, &order, "ok").await;
    let payment = chosen.is(201);
    assert_eq!(chosen.header("location"), Some(path(&payment, "/v1/payments", "").as_str()));
    assert_eq!((&payment["status"], &payment["provider"]), (&json!("pending"), &json!("sandbox")));
    assert_eq!((&payment["amount"], &payment["captures"]), (&order["total"], &json!([])));

    let paid = confirm(&site, 1, &payment, "pay", total).await;
    let body = paid.is(200);
    assert_eq!(body["status"], "paid");
    assert_eq!(body["captures"], json!([{ "amount": order["total"], "refund": "none" }]));
    let order = read(&site, 1, &order).await;
    assert_eq!((&order["status"], &order["payment"]), (&json!("paid"), &body));

    let again = confirm(&site, 1, &payment, "pay", total).await;
    assert_eq!(again.is(200), body);
    assert_eq!(again.header("idempotency-replayed"), Some("true"));
    let late = confirm(&site, 1, &payment, "another-key", total).await;
    assert_eq!(late.is_problem(409, "order_not_payable")["order_status"], "paid");
}

#[tokio::test]
async fn a_buyer_whose_payment_was_declined_can_retry_with_another_payment_method() {
    let site = Site::start().await;
    let (order, total) = ordered(&site).await;
    let payment = choose(&site, 1, &order, "declined").await.is(201);
    let no = confirm(&site, 1, &payment, "a", total).await.is_problem(402, "payment_declined");
    assert_eq!(
        (&no["decline_code"], &no["order_status"]),
        (&json!("card_declined"), &json!("payment_pending"))
    );
    choose(&site, 1, &order, "ok").await.is(201);
    assert_eq!(confirm(&site, 1, &payment, "b", total).await.is(200)["attempts"], 2);
}

#[tokio::test]
async fn an_order_fails_after_its_third_declined_payment() {
    let site = Site::start().await;
    let (order, total) = ordered(&site).await;
    let payment = choose(&site, 1, &order, "declined").await.is(201);
    for (key, status) in
        [("a", "payment_pending"), ("b", "payment_pending"), ("c", "payment_failed")]
    {
        let no = confirm(&site, 1, &payment, key, total).await;
        assert_eq!(no.is_problem(402, "payment_declined")["order_status"], status);
    }
    assert_eq!(read(&site, 1, &order).await["payment"]["status"], "failed");
}

/// The call timed out after the money was taken, so a status lookup must report the payment.
#[tokio::test]
async fn a_payment_whose_provider_call_timed_out_is_confirmed_by_a_status_lookup() {
    let site = Site::start().await;
    let (order, total) = ordered(&site).await;
    let payment = choose(&site, 1, &order, "timeout_then_ok").await.is(201);
    let body = confirm(&site, 1, &payment, "a", total).await.is(200);
    assert_eq!((&body["status"], &body["attempts"]), (&json!("paid"), &json!(1)));
    assert_eq!(body["captures"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn a_second_payment_attempt_is_refused_while_the_outcome_of_the_first_is_unknown() {
    let site = Site::start().await;
    let (order, total) = ordered(&site).await;
    let payment = choose(&site, 1, &order, "unknown").await.is(201);
    let problem = confirm(&site, 1, &payment, "a", total).await.is_problem(504, "outcome_unknown");
    assert_eq!(problem["executed"], "maybe");
    let shown = read(&site, 1, &order).await;
    assert_eq!(shown["payment"]["status"], "confirming");
    assert_eq!(shown["payment"]["outcome_unknown"], true);
    choose(&site, 1, &order, "ok").await.is_problem(409, "payment_in_progress");
    confirm(&site, 1, &payment, "b", total).await.is_problem(409, "payment_in_progress");
    let cancel = site.post(&path(&order, "/v1/orders", "/cancellations"));
    let cancel = cancel.token(&site.customer(1)).key("c").send().await;
    cancel.is_problem(409, "payment_in_progress");

    // Staff look it up in the provider's books.
    let at = path(&payment, "/v1/admin/payments", "");
    let effects =
        site.get("/v1/admin/effects").token(&site.token(904, Role::Support)).send().await.is(200);
    assert_eq!(effects["data"][0]["subject"], "lookup");
    let ask = |step: &str, body| {
        let ask = site.post(&format!("{at}{step}")).token(&site.admin());
        ask.json(&body).send()
    };
    ask("/lookups", json!({ "reason": "customer called" })).await.is(201);
    let body = json!({ "reason": "not in the books", "outcome": "not_captured" });
    assert_eq!(ask("/resolutions", body).await.is(201)["status"], "pending");
    let payment = choose(&site, 1, &order, "declined").await.is(201);
    assert_eq!(payment["status"], "pending", "the buyer may try again");
}

#[tokio::test]
async fn duplicate_provider_webhooks_record_only_one_capture() {
    let site = Site::start().await;
    let (order, total) = ordered(&site).await;
    let payment = choose(&site, 1, &order, "duplicate_webhook").await.is(201);
    let paid = confirm(&site, 1, &payment, "a", total).await.is(200);
    assert_eq!(paid["captures"].as_array().unwrap().len(), 1);
}

/// A callback only triggers a lookup at the provider, so a forged one does no harm.
#[tokio::test]
async fn a_forged_callback_triggers_only_a_lookup_and_does_not_mark_the_order_paid() {
    let site = Site::start().await;
    let (order, _) = ordered(&site).await;
    let payment = choose(&site, 1, &order, "ok").await.is(201);
    let call_back = |provider: &str, body: Value| {
        site.post(&format!("/v1/webhooks/{provider}")).json(&body).send()
    };
    call_back("sandbox", json!({ "payment_id": payment["id"] })).await.is(200);
    let unknown = order["id"].as_str().unwrap().replace("ord_0", "pay_1");
    call_back("sandbox", json!({ "payment_id": unknown })).await.is(200);
    call_back("sandbox", json!({ "payment_id": payment["id"], "status": "paid" }))
        .await
        .is_problem(422, "validation_failed");
    call_back("acme", json!({ "payment_id": payment["id"] })).await.is_problem(404, "not_found");
    let effects = || site.get("/v1/admin/effects").token(&site.admin()).send();
    while effects().await.is(200)["data"] != json!([]) {
        poll_pause().await;
    }
    let shown = read(&site, 1, &order).await;
    assert_eq!(
        (&shown["status"], &shown["payment"]["status"]),
        (&json!("payment_pending"), &json!("pending"))
    );
}

#[tokio::test]
async fn an_order_canceled_by_staff_is_refunded_once() {
    let site = Site::start().await;
    let (order, total) = ordered(&site).await;
    let payment = choose(&site, 1, &order, "ok").await.is(201);
    confirm(&site, 1, &payment, "a", total).await.is(200);
    let refunds = site.post(&path(&order, "/v1/admin/orders", "/refunds"));
    let refunded = refunds.token(&site.token(904, Role::Support)).key("r").send().await.is(201);
    assert_eq!(refunded["status"], "canceled");
    let mut payment = refunded["payment"].clone();
    while payment["status"] == "refund_pending" {
        payment = read(&site, 1, &order).await["payment"].clone();
    }
    assert_eq!(
        (&payment["status"], &payment["captures"][0]["refund"]),
        (&json!("refunded"), &json!("done"))
    );
    let again = site.post(&path(&order, "/v1/admin/orders", "/refunds"));
    again
        .token(&site.token(904, Role::Support))
        .key("s")
        .send()
        .await
        .is_problem(409, "wrong_status");
}

#[tokio::test]
async fn a_payment_with_an_invalid_provider_amount_or_buyer_is_refused_before_any_charge() {
    let site = Site::start().await;
    let (order, total) = ordered(&site).await;
    let at = path(&order, "/v1/orders", "/payments");
    let ask = |body: Value| site.post(&at).token(&site.customer(1)).key("k").json(&body).send();
    for (body, pointer) in [
        (json!({ "provider": "acme" }), "/provider"),
        (json!({ "provider": "toss" }), "/provider"),
        (json!({ "provider": "sandbox", "token": "gold" }), "/token"),
    ] {
        let problem = ask(body).await.is_problem(422, "validation_failed");
        assert_eq!(problem["errors"][0]["pointer"], pointer);
    }
    let payment = &order["payment"];
    let missing = confirm(&site, 1, payment, "a", total).await;
    missing.is_problem(409, "payment_method_missing");
    choose(&site, 1, &order, "ok").await.is(201);
    for amount in [total - 1, total + 1, 0, -total] {
        let problem = confirm(&site, 1, payment, &format!("b{amount}"), amount).await;
        assert_eq!(problem.is_problem(422, "amount_mismatch")["total"], order["total"]);
    }
    choose(&site, 2, &order, "ok").await.is_problem(404, "not_found");
    confirm(&site, 2, payment, "c", total).await.is_problem(404, "not_found");
    let foreign = site.get(&path(payment, "/v1/payments", "")).token(&site.customer(2));
    foreign.send().await.is_problem(404, "not_found");
    let methods = site.get("/v1/payment-methods").send().await.is(200);
    assert_eq!(
        methods["data"][0],
        json!({ "object": "payment_method", "provider": "sandbox", "available": true })
    );
    assert_eq!(methods["data"][1]["available"], false);
}
