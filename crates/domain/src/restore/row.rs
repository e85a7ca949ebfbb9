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

/// What the operator said that the restored data is for. The row exists for as long as [`Restored`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum RestorePurpose {
    /// It is the real shop, so its admins are told of alarms even while it is on hold.
    RealShop,
    /// It is a copy that must call nobody.
    Rehearsal,
    /// The operator did not say. It behaves as a copy, and becomes the real shop when it is reopened.
    Unstated,
}

impl Versioned for RestorePurpose {}

impl Row for RestorePurpose {
    const TABLE: TableId = TableId(134);
    const NAME: &'static str = "restore_purpose";
    type Key = ();

    fn key(&self) {}
}
