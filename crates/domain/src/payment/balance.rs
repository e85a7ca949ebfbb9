//! The bank transfers of an order, from feature level 5 on.
//!
//! Transfers for an unpaid order are summed in a *deposit*. Once the deposit covers the order's total,
//! that amount is recorded as a capture (money received) that pays for the order. Any other money is
//! recorded as a capture that is owed back to the buyer.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::kernel::text::BuyerText;
use crate::kernel::value::Millis;

/// The most bank transfers that one order records, reversed ones included.
pub const TRANSFERS_MAX: usize = 20;

/// The bank transfers that staff have recorded for one order, and how that money was applied. Amounts
/// are in minor units.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Balance {
    /// The order's bank transfers, listed in the sequence in which they were recorded.
    pub transfers: Vec<Transfer>,
    /// Money that has arrived for the unpaid order. It is 0 in every other status.
    pub deposit: i64,
    /// Which of the payment's `captures` (amounts received) consist of these bank transfers, by their
    /// position in that list.
    pub captures: Vec<u32>,
    /// The part of the total that staff waived, even if the buyer has paid it since.
    pub waived: i64,
    /// Money that was moved from this order to the new order that replaced it.
    pub carried_over: i64,
}

/// One bank transfer that was recorded for an order.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Transfer {
    /// In minor units of the order's currency.
    pub amount: i64,
    /// When the money arrived.
    pub received_at: Millis,
    /// The bank's reference, if staff entered one.
    pub reference: Option<BuyerText>,
    /// Whether the transfer counts as money received, and whether it was recorded for this order or
    /// moved from an earlier one.
    pub status: TransferStatus,
}

/// The status of a transfer.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum TransferStatus {
    /// Staff recorded the bank transfer as received.
    Received,
    /// Staff recorded the transfer by mistake and then undid it, so it does not count as money received.
    Reversed,
    /// The money was carried over from the ended order that this order reinstates.
    CarriedOver,
}

impl TransferStatus {
    /// Returns the string that stands for this variant in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

impl Balance {
    /// Returns the transfers that were not reversed.
    pub fn unreversed(&self) -> impl DoubleEndedIterator<Item = &Transfer> {
        self.transfers.iter().filter(|it| it.status != TransferStatus::Reversed)
    }

    /// Returns whether staff have reversed a transfer.
    pub fn has_reversal(&self) -> bool {
        self.unreversed().count() < self.transfers.len()
    }

    /// Returns when the latest transfer arrived, ignoring reversed ones.
    pub(crate) fn last_received_at(&self) -> Option<Millis> {
        self.unreversed().map(|it| it.received_at).max()
    }

    /// Returns when the sum of the transfers first reached `amount`, going by their dates of
    /// arrival, or `None` if it never did. Reversed transfers do not count.
    pub(super) fn reached_at(&self, amount: i64) -> Option<Millis> {
        let sum_until = |at| {
            self.unreversed()
                .filter(|it| it.received_at <= at)
                .map(|it| it.amount)
                .fold(0, i64::saturating_add)
        };
        self.unreversed().map(|it| it.received_at).filter(|at| amount <= sum_until(*at)).min()
    }
}
