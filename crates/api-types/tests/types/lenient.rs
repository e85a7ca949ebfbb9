//! Responses with fields that a later release added.

use firstcome_api_types::audit::OrderRevealBody;
use firstcome_api_types::order::{LineBody, NewOrder};
use firstcome_api_types::payment::PaymentDetailsBody;
use serde_json::{from_value, json};

#[test]
fn unknown_fields_are_ignored_in_responses_and_refused_in_requests() {
    let money = json!({"amount": 5, "currency": "EUR", "tax": 1});
    let address = json!({"recipient": "Ann", "phone": "1", "line1": "Road", "floor": 2});
    let line = json!({"product_id": "p", "name": "Lamp", "quantity": 1, "unit_price": money});
    assert_eq!(from_value::<LineBody>(line).unwrap().unit_price.amount, 5);
    let reveal = json!({"object": "o", "order_id": "o", "customer_id": "u", "address": address});
    assert_eq!(from_value::<OrderRevealBody>(reveal).unwrap().address.unwrap().line1, "Road");
    for (name, value) in [("expected_total", money), ("address", address)] {
        let error = from_value::<NewOrder>(json!({"lines": [], name: value})).err().unwrap();
        assert!(error.to_string().starts_with("unknown field"), "{error}");
    }
}

#[test]
fn payment_json_from_release_0_1_0_still_deserializes() {
    let payment = json!({
        "object": "payment", "id": "pay_1", "order_id": "ord_1", "status": "pending",
        "amount": {"amount": 5, "currency": "EUR"}, "provider": "toss", "attempts": 0,
        "outcome_unknown": false, "captures": [], "checkout": {"client_key": "k"},
        "customer_id": "usr_1", "order_status": "payment_pending", "pay_by": null,
        "provider_refs": [], "next_call": null,
    });
    let read: PaymentDetailsBody = from_value(payment).unwrap();
    assert_eq!((read.payment.amount.amount, read.owed.amount), (5, 0));
}
