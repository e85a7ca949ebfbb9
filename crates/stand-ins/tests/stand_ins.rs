//! The stand-ins by themselves, without HTTP or a shop.

#![cfg(test)]

use firstcome_stand_ins::stripe::{self, Stripe};
use firstcome_stand_ins::toss::{self, Toss};
use firstcome_stand_ins::{Account, Books, Outcome, Request};
use serde_json::{Value, json};

const CREATE: &str = "POST /v1/payment_intents";
const INTENT: &str = "amount=500&currency=usd&capture_method=manual";
const CONFIRM: &str = "POST /v1/payments/confirm";

/// A request such as `GET /path?query`, with Stripe's secret key.
fn request(line: &str, body: &str) -> Request {
    let (method, target) = line.split_once(' ').unwrap();
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let key = format!("Bearer {}", stripe::SECRET_KEY).parse().unwrap();
    Request {
        method: method.parse().unwrap(),
        path: path.into(),
        query: query.into(),
        headers: [(http::header::AUTHORIZATION, key)].into_iter().collect(),
        body: body.into(),
    }
}

fn send(books: &mut impl Books, line: &str, body: &str) -> Value {
    books.execute(&request(line, body), None).1
}

/// Pays an intent in Stripe's form, and returns its id.
fn authorize(stripe: &mut Stripe, intent: &Value) -> String {
    let form = json!({"order_name": "Lamp", "client_key": stripe::CLIENT_KEY, "client_secret": intent["client_secret"]});
    stripe.enter_card(&serde_json::from_value(form).unwrap(), 500).unwrap().0
}

/// Pays in Toss's form. Returns the payment key and the body that confirms the payment.
fn authenticate(toss: &mut Toss, order_id: &str) -> (String, String) {
    let form = json!({"order_name": "Lamp", "client_key": toss::CLIENT_KEY, "provider_order_id": order_id});
    let (key, _) = toss.enter_card(&serde_json::from_value(form).unwrap(), 500).unwrap();
    let body = json!({"paymentKey": key, "orderId": order_id, "amount": 500});
    (key, body.to_string())
}

#[test]
fn the_stripe_mock_captures_a_payment_only_after_authorization_and_only_once() {
    let stripe = &mut Stripe::default();
    stripe.set_time(1);
    let intent = send(stripe, CREATE, INTENT);
    let capture = &format!("{CREATE}/{}/capture", intent["id"].as_str().unwrap());
    let unexpected = "payment_intent_unexpected_state";
    assert_eq!(send(stripe, capture, "")["error"]["code"], unexpected);
    let id = authorize(stripe, &intent);
    assert_eq!(stripe.outcome(&id), None);
    assert_eq!(send(stripe, capture, "amount_to_capture=500")["amount_received"], 500);
    assert_eq!(send(stripe, capture, "")["error"]["code"], unexpected);
    assert_eq!(stripe.drain_webhooks().len(), 3);
    send(stripe, "POST /v1/refunds", &format!("payment_intent={id}&amount=200"));
    let refunds = send(stripe, "GET /v1/refunds?expand[]=data.payment_intent.latest_charge", "");
    assert_eq!(refunds["data"][0]["payment_intent"]["latest_charge"]["amount_refunded"], 200);
    assert_eq!(send(stripe, "GET /v1/payment_intents?created[lt]=1", "")["data"], json!([]));
    assert_eq!(stripe.outcome(&id), Some(Outcome::Charged { amount: 500, refunded: 200 }));
}

#[test]
fn the_stripe_mock_rejects_the_discontinued_payment_method_types_parameter() {
    let stripe = Stripe::default();
    let form = format!("{INTENT}&payment_method_types[]=card");
    let refused = stripe.validate(&request(CREATE, &form)).unwrap_err();
    assert_eq!(refused.1["error"]["code"], "payment_method_types_no_longer_supported");
    assert!(stripe.client_mistake(&refused).is_some());
}

#[test]
fn an_idempotency_key_replays_its_first_response_until_it_expires() {
    let mut account = Account::new(Stripe::default());
    account.set_clock(|| 0);
    let mut first = request(CREATE, INTENT);
    first.headers.insert("idempotency-key", "a".parse().unwrap());
    account.begin(&first).unwrap();
    assert_eq!(account.begin(&first).unwrap_err().0, 409);
    let response = account.books().execute(&first, None);
    account.finish(&first, &response);
    assert_eq!(account.begin(&first), Err(response));
    let other = Request { body: INTENT.replace("500", "600"), ..first };
    assert_eq!(account.begin(&other).unwrap_err().1["error"]["type"], "idempotency_error");
    account.set_clock(|| 86_400);
    assert_eq!(account.begin(&other), Ok(()));
}

#[test]
fn the_toss_mock_charges_only_the_authorized_amount_only_once_and_allows_a_partial_refund() {
    let toss = &mut Toss::default();
    let (key, confirm) = authenticate(toss, "pay_1-1");
    assert_eq!(send(toss, CONFIRM, &confirm.replace("500", "499"))["code"], "INVALID_REQUEST");
    assert_eq!(send(toss, CONFIRM, &confirm)["status"], "DONE");
    assert_eq!(send(toss, CONFIRM, &confirm)["code"], "ALREADY_PROCESSED_PAYMENT");
    let cancel = r#"{"cancelReason": "test", "cancelAmount": 200}"#;
    let canceled = send(toss, &format!("POST /v1/payments/{key}/cancel"), cancel);
    assert_eq!(canceled["status"], "PARTIAL_CANCELED");
    let all = "GET /v1/transactions?startDate=1970-01-01T00:00:00&endDate=2999-01-01T00:00:00";
    assert_eq!(send(toss, all, "").as_array().unwrap().len(), 2);
    assert_eq!(toss.outcome(&key), Some(Outcome::Charged { amount: 500, refunded: 200 }));
}

#[test]
fn the_toss_mock_refuses_to_confirm_a_payment_over_ten_minutes_after_it_was_authorized() {
    let toss = &mut Toss::default();
    let (key, confirm) = authenticate(toss, "pay_1-1");
    toss.set_time(601);
    let refused = toss.execute(&request(CONFIRM, &confirm), None);
    assert_eq!(refused.1["code"], "NOT_FOUND_PAYMENT_SESSION");
    assert_eq!(
        (toss.outcome(&key), toss.client_mistake(&refused)),
        (Some(Outcome::Declined), None)
    );
}
