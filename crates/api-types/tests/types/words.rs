//! The words that stand for enum values in JSON.

use firstcome_api_types::code::Code;
use firstcome_api_types::words::*;
use firstcome_domain::order::Status;
use firstcome_domain::payment::Provider;
use serde_json::{from_value, json};

#[test]
fn unknown_enum_values_from_a_later_release_are_accepted() {
    let status: OrderStatus = from_value(json!("beamed_up")).unwrap();
    assert_eq!(json!([status, OrderStatus::Paid]), json!(["beamed_up", "paid"]));
    let codes: [Code; 2] = from_value(json!(["sold_out", "too_cheap"])).unwrap();
    assert_eq!(codes, [Code::SoldOut, Code::Other]);
}

#[test]
fn api_order_statuses_and_payment_providers_match_those_of_the_domain() {
    assert_eq!(OrderStatus::WORDS, Status::ALL.map(Status::as_str));
    assert_eq!(PaymentProvider::WORDS, Provider::ALL.map(Provider::as_str));
}
