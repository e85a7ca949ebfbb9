//! Bank transfers that staff record by mistake, a request of the workload `payments`.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::http::Request;
use super::invocation::Invocation;

/// The operation, as in the history.
pub const TRANSFER: &str = "transfer";

/// What staff do, in this order. Amounts are in KRW.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Entry {
    /// Records a transfer of the order's total.
    Record,
    /// Corrects it to this smaller amount.
    Correct(u64),
    /// Reverses the transfer with this number.
    Reverse(u64),
}

/// Staff make an entry on an order that costs `total`.
pub fn enter(staff: &str, key: &str, (order, total): (&str, u64), entry: Entry) -> Invocation {
    let (path, body) = match entry {
        Entry::Record => ("transfers", json!({"amount": total})),
        Entry::Correct(amount) => ("transfer-reversals", json!({"number": 1, "amount": amount})),
        Entry::Reverse(number) => ("transfer-reversals", json!({"number": number})),
    };
    Invocation {
        f: TRANSFER,
        pool: None,
        value: json!({"order": order, "total": total, "entry": entry}),
        request: Request::post(format!("/v1/admin/orders/{order}/{path}"), staff, key, body),
    }
}

/// Extracts the response fields that the history records; `None` if they are missing.
pub(super) fn answer(body: &Value) -> Option<Value> {
    Some(json!({"status": body.get("status")?, "missing": body.pointer("/payment/missing/amount")}))
}
