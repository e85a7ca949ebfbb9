//! A buyer's withdrawal from the contract.

use serde_json::json;

use super::http::Request;
use super::invocation::{Customer, Invocation};

/// The operation, as in the history.
pub const WITHDRAW: &str = "withdraw";

/// Builds the request with which a customer withdraws from a whole order.
pub fn withdraw(customer: &Customer, key: &str, order: &str) -> Invocation {
    let path = format!("/v1/orders/{order}/withdrawals");
    let request = Request::post(path, &customer.token, key, json!({"name": "A buyer"}));
    Invocation { f: WITHDRAW, pool: None, value: json!({"order": order}), request }
}
