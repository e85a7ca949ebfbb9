//! The requests of the workload `waitlist`, besides orders.

use serde_json::{Value, json};

use super::http::Request;
use super::invocation::{Customer, Invocation};

/// Takes a place in line.
pub const JOIN: &str = "join";
const PLACE: &str = "place";
const LEAVE: &str = "leave";

/// Whether `f` is a waitlist operation.
pub fn covers(f: &str) -> bool {
    matches!(f, JOIN | PLACE | LEAVE)
}

/// A customer takes a place in line.
pub fn join(customer: &Customer, key: &str, sale: &str, quantity: u64) -> Invocation {
    let path = format!("/v1/sales/{sale}/waitlist-entries");
    let request = Request::post(path, &customer.token, key, json!({"quantity": quantity}));
    let value = json!({"customer": customer.id, "qty": quantity});
    Invocation { f: JOIN, pool: Some(sale.to_owned()), value, request }
}

/// A customer looks up the status of their waitlist entry.
pub fn place(customer: &Customer, entry: &str) -> Invocation {
    let request = Request::get(format!("/v1/waitlist-entries/{entry}"), &customer.token);
    Invocation { f: PLACE, pool: None, value: json!({"entry": entry}), request }
}

/// A customer gives their place up.
pub fn leave(customer: &Customer, entry: &str) -> Invocation {
    let request = Request { method: "DELETE", ..place(customer, entry).request };
    Invocation { f: LEAVE, pool: None, value: json!({"entry": entry}), request }
}

/// Extracts the response fields that the history records; `None` if they are missing.
pub(super) fn answer(f: &str, body: &Value) -> Option<Value> {
    if f == LEAVE {
        return Some(json!({}));
    }
    let order = body.get("order_id").unwrap_or(&Value::Null);
    Some(json!({"entry": body.get("id")?, "status": body.get("status")?, "order": order}))
}
