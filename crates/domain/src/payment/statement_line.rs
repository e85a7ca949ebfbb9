//! The stored record of imported bank statements: a digest of each line that was recorded as a transfer.

use serde::{Deserialize, Serialize};

use crate::kernel::id::OrderId;
use crate::kernel::identity::Digest;
use crate::kernel::row::{Row, TableId};
use crate::kernel::version::Versioned;

/// A line of a bank statement that was recorded. It stays if the transfer is reversed or its order is
/// archived.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StatementLine {
    /// A keyed hash of the statement line's date, amount and text, and of its position among identical
    /// lines. Most lines are also stored under a second hash, which covers only the date, the amount,
    /// and the order or payer.
    pub digest: Digest,
    /// The order that got the money.
    pub order: OrderId,
}

impl Versioned for StatementLine {}

impl Row for StatementLine {
    const TABLE: TableId = TableId(157);
    const NAME: &'static str = "statement_lines";
    type Key = Digest;

    fn key(&self) -> Digest {
        self.digest
    }
}
