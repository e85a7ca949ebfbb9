//! What a buyer in the `pages` workload saw. The history gets one event per buyer, when they leave.

use serde::{Deserialize, Serialize};

/// The name of the event.
pub const VISIT: &str = "visit";

/// The record of one buyer's visit to the storefront.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Visit {
    /// The customer.
    pub customer: String,
    /// The node that served them.
    pub node: String,
    /// When they came, in nanoseconds since the run began.
    pub came: u64,
    /// Their order, if they won a unit.
    pub order: Option<String>,
    /// Whether a page told them that it is paid.
    pub paid: bool,
    /// The error pages that they saw, and the pages that never came:
    /// `GET /orders/ord_1: 503 no_quorum`.
    pub errors: Vec<String>,
    /// How often the storefront's script resent the buyer's request, without the buyer noticing.
    pub repeated_clicks: u64,
    /// Their longest wait for a page.
    pub wait_ms_max: u64,
}
