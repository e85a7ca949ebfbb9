//! Refunds by staff, a request of the workload `payments`.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::http::Request;
use super::invocation::Invocation;
use super::rows;

/// The operation, as in the history.
pub const REFUND: &str = "refund";

/// What staff refund. Without `amount` and `units`, it is everything not yet refunded.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Terms {
    /// In KRW.
    pub amount: Option<u64>,
    /// Units of the order's only line.
    pub units: Option<u64>,
    /// Whether the units can be sold again.
    pub restock: Option<bool>,
}

/// Staff refund an order of `quantity` units. The key is also the refund's reason, so every refund
/// in a dump names its request.
pub fn refund(
    staff: &str,
    key: &str,
    sale: &str,
    (order, quantity): (&str, u64),
    terms: Terms,
) -> Invocation {
    let mut body = json!({"reason": key});
    if let Some(amount) = terms.amount {
        body["amount"] = json!(amount);
    }
    if let Some(units) = terms.units {
        body["lines"] = json!([{"sale_id": sale, "quantity": units}]);
    }
    if let Some(restock) = terms.restock {
        body["restock"] = json!(restock);
    }
    Invocation {
        f: REFUND,
        pool: Some(sale.to_owned()),
        value: json!({"order": order, "quantity": quantity, "terms": terms}),
        request: Request::post(format!("/v1/admin/orders/{order}/refunds"), staff, key, body),
    }
}

/// Extracts the response fields that the history records; `None` if they are missing.
pub(super) fn answer(body: &Value) -> Option<Value> {
    let row = rows::order_row(body).ok()?;
    Some(json!({
        "status": row.status, "refunded_quantity": row.refunded_quantity, "refunds": row.refunds,
    }))
}
