//! Refunds by staff.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::order::NewLine;
use crate::patch::present;

/// What to refund. Without `amount` and `lines`, all remaining money is refunded and all remaining units
/// are taken back.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "amount": 5000, "reason": "The box was dented." }))]
pub struct NewRefund {
    /// The amount to refund, in minor units. Without `lines`, the buyer keeps all units, except that a
    /// full refund of an unshipped order also takes its units back.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, nullable = false)]
    pub amount: Option<i64>,
    /// The units to take back. Their price is refunded, unless `amount` is given. Taking back the last
    /// unit ends the order.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 20, nullable = false)]
    pub lines: Option<Vec<NewLine>>,
    /// Whether the units can be sold again; otherwise they are scrapped. By default they can only
    /// if they were neither shipped nor handed over.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub restock: Option<bool>,
    /// The reason, which is shown and mailed to the customer. It is stored with the order, so do not
    /// include personal data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 200)]
    pub reason: Option<String>,
}

/// A request to retry the failed refunds of a sale.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "reason": "The balance is topped up." }))]
pub struct NewRefundRetry {
    /// Kept in the audit log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 200)]
    pub reason: Option<String>,
}

/// Confirms that the shop has begun to retry a sale's failed refunds. `failed_refunds` in the sale's
/// totals shows how many orders are left.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = RefundRetry)]
pub struct RefundRetryBody {
    /// Always `refund_retry`.
    #[schema(example = "refund_retry")]
    pub object: Cow<'static, str>,
    /// `sal_...`
    pub sale_id: String,
}
