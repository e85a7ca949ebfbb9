//! Commands that extend payment deadlines.

use serde::{Deserialize, Serialize};

use super::row::ExtensionLength;
use crate::kernel::id::{OrderId, SaleId};
use crate::kernel::value::Millis;
use crate::kernel::version::Versioned;

/// The orders whose payment deadline is extended.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ExtensionTarget {
    /// One order.
    Order(OrderId),
    /// All unpaid orders of a sale.
    Sale(SaleId),
}

/// `POST /v1/admin/orders/{id}/extensions`, `POST /v1/admin/sales/{id}/extensions`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderExtend {
    /// The orders whose payment deadline is extended.
    pub target: ExtensionTarget,
    /// How far the payment deadline is extended.
    pub more: ExtensionLength,
}

/// Reports that the quorum is back, so that the outage does not count against payment deadlines.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OutageEnd {
    /// The last instant at which the leader knew of a quorum.
    pub since: Millis,
}

impl Versioned for OrderExtend {}
impl Versioned for OutageEnd {}
