//! The shop is on hold for as long as this row exists.

use serde::{Deserialize, Serialize};

use crate::kernel::row::{Row, TableId, stamped};
use crate::kernel::value::{Millis, RowStamp};
use crate::kernel::version::Versioned;

/// The one row.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Restored {
    /// What happened after this log time may be missing.
    pub to: Millis,
    /// Version and stamps.
    pub row: RowStamp,
}

impl Versioned for Restored {}

impl Row for Restored {
    const TABLE: TableId = TableId(78);
    const NAME: &'static str = "restored";
    const HOT: bool = true;
    type Key = ();

    fn key(&self) {}

    stamped!(row);
}
