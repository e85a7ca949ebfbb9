//! Bank transfers.

use firstcome_domain::BuyerText;
use firstcome_domain::order::Order;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::money::MoneyBody;
use crate::{rfc3339, words};

/// A bank transfer that staff have recorded for an order.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = BankTransfer)]
pub struct TransferBody {
    /// The position of this transfer among the order's transfers, from 1.
    #[schema(example = 1)]
    pub number: u32,
    pub amount: MoneyBody,
    #[schema(format = DateTime)]
    pub received_at: String,
    pub status: words::TransferStatus,
    /// The reference that staff entered for the transfer. Buyers do not see it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "Statement 12, line 4")]
    pub reference: Option<String>,
}

impl TransferBody {
    /// Builds the API representation of an order's bank transfers. Their references are included
    /// only if `is_for_staff`.
    pub fn all_of(order: &Order, is_for_staff: bool) -> Vec<Self> {
        let transfers = order.payment.extra.balance.iter().flat_map(|it| &it.transfers);
        let shown = (1..).zip(transfers).map(|(number, it)| Self {
            number,
            amount: MoneyBody::of(it.amount, order.currency),
            received_at: rfc3339::format(it.received_at),
            status: it.status.as_str().into(),
            reference: if is_for_staff {
                it.reference.as_ref().and_then(BuyerText::readable).map(str::to_owned)
            } else {
                None
            },
        });
        shown.collect()
    }
}

/// Money that has arrived for an order.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "amount": 2490, "reference": "Statement 12, line 4" }))]
pub struct NewTransfer {
    /// In minor units of the order's currency.
    #[schema(minimum = 1)]
    pub amount: i64,
    /// When the transfer arrived, up to 366 days ago; by default now. It counts towards the revenue of
    /// that day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub received_at: Option<String>,
    /// A reference that identifies the transfer, such as the bank's transaction ID. It must be
    /// unique within the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 200)]
    pub reference: Option<String>,
    /// If the order has already ended, places it again as a new order, and pays the new order with this
    /// transfer. Needs the permission `orders:create`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reinstate: bool,
    /// With `reinstate`: if the sale that the order was placed in has too few units left, takes them
    /// from another sale of the same product. The same conditions apply as when an order is reinstated
    /// without a transfer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub from_other_sale: bool,
}

/// A request to undo a bank transfer that staff recorded by mistake. If `amount` or `received_at` is
/// given, a transfer with the corrected values is recorded in its place.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TransferReversal {
    /// The `number` of the transfer to reverse, from the order's `payment.transfers`.
    #[schema(minimum = 1, example = 1)]
    pub number: u32,
    /// The correct amount, in minor units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1)]
    pub amount: Option<i64>,
    /// The correct time at which the transfer arrived, up to 366 days ago.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub received_at: Option<String>,
}
