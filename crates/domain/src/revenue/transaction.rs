//! Transactions: each movement of money that counts towards the shop's revenue, from level 4 on.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::kernel::id::{OrderId, RefundId};
use crate::kernel::row::{Row, TableId};
use crate::kernel::value::{CountryCode, Currency, Millis, Revision, Stamp};
use crate::kernel::version::Versioned;
use crate::payment::row::Provider;

/// One movement of money. It never changes, and stays when its order is archived.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Transaction {
    /// The log entry that recorded the transaction.
    pub stamp: Stamp,
    /// Its position among the transactions of the same log entry.
    pub position: u16,
    /// When the money was received or, for a refund, when the refund was granted.
    pub at: Millis,
    /// The kind of transaction, such as a payment or a refund.
    pub kind: TransactionKind,
    /// The order.
    pub order: OrderId,
    /// The order's number: the revision of the log entry that placed it, and its position among that
    /// entry's orders.
    pub number: Option<(Revision, u16)>,
    /// The amount in minor units, negative if the money leaves the shop.
    pub amount: i64,
    /// The tax that the amount includes, with the same sign.
    pub tax: i64,
    /// The currency of `amount` and `tax`.
    pub currency: Currency,
    /// The country whose tax applies to the transaction.
    pub tax_country: Option<CountryCode>,
    /// The provider that moved the money; `None` for a bank transfer.
    pub provider: Option<Provider>,
    /// Whether the transaction's order was paid through the sandbox.
    pub is_test: bool,
    /// The refund that the transaction belongs to, if any.
    pub refund: Option<RefundId>,
}

/// The kind of a transaction.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum TransactionKind {
    /// Money was received.
    Payment,
    /// A refund was granted. A failed refund is still owed, so its retry adds no transaction.
    Refund,
    /// A dispute was lost.
    Chargeback,
    /// Money that was booked as refunded or lost in a dispute stays with the shop after all.
    Reversal,
    /// A correction of earlier transactions, from feature level 5 on. It is made when a bank transfer is
    /// reversed, or moved to a replacement order or to another tax country. It is also made to move an
    /// order's tax to the day on which the order counts as paid, or to the country of its new address.
    Correction,
}

impl TransactionKind {
    /// Returns the string that stands for this kind of transaction in exports.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

impl Versioned for Transaction {}

impl Row for Transaction {
    const TABLE: TableId = TableId(131);
    const NAME: &'static str = "transactions";
    type Key = (Revision, u16);

    fn key(&self) -> (Revision, u16) {
        (self.stamp.revision, self.position)
    }
}
