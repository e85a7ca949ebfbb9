//! The reconciliation of one day with one provider.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::kernel::id::PaymentId;
use crate::kernel::row::{IndexKind, IndexRows, Row, TableId, indexes, stamped};
use crate::kernel::value::{Millis, Money, RowStamp};
use crate::payment::row::Provider;

/// The most differences that a report lists. Any further ones are only counted.
pub const FINDINGS_MAX: usize = 100;

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

/// How the transaction list of a provider differs from an order.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Difference {
    /// The provider took money that the order had no record of. The capture has been recorded, so
    /// the order is paid or the money is refunded.
    CaptureMissingHere,
    /// The order is recorded as paid, but the payment provider has no record of that money.
    CaptureMissingThere,
    /// The provider's amount or currency differs from the order's.
    AmountDiffers,
    /// The order is paid, but somebody refunded the money directly at the provider.
    RefundedThere,
    /// The order records a refund, but the provider still has the money.
    RefundMissingThere,
    /// The provider has money for an unknown order.
    UnknownOrder,
}

impl Difference {
    /// Returns the string that stands for this variant in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// One difference that a reconciliation found between a payment provider's transactions and the orders.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Finding {
    /// The kind of difference.
    pub difference: Difference,
    /// The provider's id for the capture; 1..=200 characters.
    pub provider_ref: String,
    /// The payment that the captured money was for.
    pub payment: PaymentId,
    /// The net amount at the provider: captured less refunded. `None` if the provider has no record
    /// of it.
    pub there: Option<Money>,
}

/// The result of a reconciliation.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Report {
    /// When the comparison with the provider's transactions began. Later changes may be missing from the
    /// report.
    pub begun_at: Millis,
    /// The number of the provider's payments and of our captures that were compared.
    pub compared: u64,
    /// The differences, at most [`FINDINGS_MAX`].
    pub findings: Vec<Finding>,
    /// The number of further differences that did not fit into `findings`.
    pub more: u64,
}

/// The reconciliation of one day's payments with one provider.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Reconciliation {
    /// Days since 1970, in UTC.
    pub day: u32,
    /// Which provider.
    pub provider: Provider,
    /// When staff last requested a reconciliation report that is still pending.
    pub wanted_at: Option<Millis>,
    /// The newest report.
    pub report: Option<Report>,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
}

impl Reconciliation {
    /// Returns the UTC day that contains `at`, as days since 1970.
    pub fn day_of(at: Millis) -> u32 {
        u32::try_from(at.get().div_euclid(DAY_MS)).unwrap_or_default()
    }

    /// Returns the UTC midnight at which `day`, counted in days since 1970, begins.
    pub fn start_of(day: u32) -> Millis {
        Millis::new(i64::from(day).saturating_mul(DAY_MS))
    }
}

indexes! {
    /// Reconciliation reports that are requested and still pending.
    ReconciliationsWanted(1075, "reconciliations_wanted", IndexKind::Stored): (u8, u32);
}

impl Row for Reconciliation {
    const TABLE: TableId = TableId(77);
    const NAME: &'static str = "reconciliations";
    type Key = (u32, u8);

    fn key(&self) -> (u32, u8) {
        (self.day, self.provider.number())
    }

    fn index(&self, rows: &mut IndexRows) {
        if self.wanted_at.is_some() {
            rows.add::<ReconciliationsWanted>((self.provider.number(), self.day));
        }
    }

    stamped!(row);
}
