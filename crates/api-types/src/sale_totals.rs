//! The totals of a sale's payments and refunds.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::message::MessageBody;
use crate::money::MoneyBody;

/// Totals over the orders of a sale. If an order also has other items, only this sale's share counts.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = SaleTotals)]
pub struct SaleTotalsBody {
    /// Always `sale_totals`.
    #[schema(example = "sale_totals")]
    pub object: Cow<'static, str>,
    /// `sal_...`
    pub sale_id: String,
    /// Orders that were paid, even if they were later canceled or refunded.
    pub orders: u64,
    /// All money that was taken.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub paid: MoneyBody,
    /// The sum of the confirmed refunds.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub refunded: MoneyBody,
    /// Money that must be refunded and is not yet confirmed as refunded.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub owed: MoneyBody,
    /// Money that the shop lost in disputes (chargebacks).
    #[serde(deserialize_with = "crate::lenient::money")]
    pub charged_back: MoneyBody,
    /// What the shop keeps: `paid` less `refunded`, `owed` and `charged_back`.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub net: MoneyBody,
    /// The tax that the paid orders include.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub tax: MoneyBody,
    /// The part of `tax` that is included in `refunded`.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub refunded_tax: MoneyBody,
    /// Orders that were paid through the sandbox.
    pub test_orders: u64,
    /// Whether orders paid through the sandbox are included in the sums. In production they are not.
    pub includes_test_orders: bool,
    /// Sold units whose orders are archived. Archived orders are not in the sums.
    pub archived_units: u64,
    /// Orders with a failed refund that can be retried.
    #[schema(example = 0)]
    pub failed_refunds: u64,
    /// For a sale that is called off: the work that remains, besides refunding the money in `owed`.
    pub call_off: Option<CallOffBody>,
}

/// The progress of calling off a sale.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = CallOff)]
pub struct CallOffBody {
    /// Orders that are still to be canceled or refunded.
    #[schema(example = 0)]
    pub orders_left: u64,
    /// Orders that were already shipped or handed over. Calling off the sale does not refund them, but
    /// staff can do so one by one.
    #[schema(example = 0)]
    pub orders_shipped: u64,
    /// The number of the called-off sale's orders that were handed over in person instead of shipped,
    /// and that still need the attention of staff. The order list shows them with the filter
    /// `attention=called_off`.
    #[schema(example = 0)]
    pub orders_listed: u64,
    /// Waitlist entries that have yet to be closed.
    #[schema(example = 0)]
    pub entries_left: u32,
    /// The message that tells the sale's buyers and waitlist about the call-off.
    pub message: MessageBody,
}
