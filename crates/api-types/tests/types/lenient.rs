//! Responses with fields that a later release added.

use firstcome_api_types::audit::OrderRevealBody;
use firstcome_api_types::order::{LineBody, NewOrder};
use serde_json::{from_value, json};

#[test]
fn unknown_fields_are_ignored_in_responses_and_refused_in_requests() {
    let money = json!({"amount": 5, "currency": "EUR", "tax": 1});
    let address = json!({"recipient": "Ann", "phone": "1", "line1": "Road", "floor": 2});
    let line = json!({
        "product_id": "p", "name": "Lamp", "options": {}, "quantity": 1, "unit_price": money,
        "tax_basis_points": 0, "refunded_quantity": 0, "returning_quantity": 0, "no_shipping": false,
        "returnable": true, "ships_from_changed": false, "called_off": false,
    });
    assert_eq!(from_value::<LineBody>(line).unwrap().unit_price.amount, 5);
    let reveal = json!({"object": "o", "order_id": "o", "customer_id": "u", "address": address});
    assert_eq!(from_value::<OrderRevealBody>(reveal).unwrap().address.unwrap().line1, "Road");
    for (name, value) in [("expected_total", money), ("address", address)] {
        let error = from_value::<NewOrder>(json!({"lines": [], name: value})).err().unwrap();
        assert!(error.to_string().starts_with("unknown field"), "{error}");
    }
}
