//! Purchases by the steady buyers: background clients that keep buying during any workload, to
//! measure availability.
//!
//! They buy a free product of their own, so their orders need no payment and touch no stock that
//! another checker judges.

use serde::{Deserialize, Serialize};
use serde_json::json;

use super::http::Request;

/// The name of the event.
pub const PURCHASE: &str = "purchase";

/// A purchase that has just succeeded.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Purchase {
    /// The node that confirmed it.
    pub node: String,
    /// The last failed attempt before it, if there was one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_failure: Option<String>,
}

/// Returns the request with which staff create the product. `key` must be new to the cluster.
pub fn create_product(staff: &str, key: &str) -> Request {
    let body = json!({"name": "steady", "price": {"amount": 0, "currency": "KRW"},
        "stock": 1_000_000, "no_shipping": true});
    Request::post("/v1/admin/products", staff, key, body)
}

/// Returns a buyer's purchase with this number. It may be sent any number of times.
pub fn buy(token: &str, product: &str, number: u64) -> Request {
    let body = json!({"lines": [{"product_id": product, "quantity": 1}]});
    Request::post("/v1/orders", token, &format!("{product}-{number}"), body)
}
