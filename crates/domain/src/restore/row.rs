//! The rows of a closed shop, and the record of its latest restore.

use serde::{Deserialize, Serialize};

use crate::kernel::id::OrderId;
use crate::kernel::row::{Row, TableId, stamped};
use crate::kernel::value::{Millis, Revision, RowStamp};
use crate::kernel::version::Versioned;

/// The shop is on hold after a restore or a recovery for as long as this row exists.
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

/// Where the latest restore or recovery left the earlier history. The row stays after the reopening.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct RestorePoint {
    /// The incarnation that the data came from, and the last revision of it that the data has. It is
    /// unknown if the restore ran below level 6.
    pub base: Option<(u32, Revision)>,
    /// The latest time at which the earlier history may have changed something.
    pub lost_until: Millis,
    /// If the operator chose to go back in time, they gave up all changes until this time.
    pub given_up_until: Option<Millis>,
    /// Whether the data is a copy for a rehearsal.
    pub is_rehearsal: bool,
    /// Lost orders whose payments an operator chose to keep. A later reopening does not refund them.
    pub accepted: Vec<OrderId>,
}

impl RestorePoint {
    /// The most orders in `accepted`.
    pub const ACCEPTED_MAX: usize = 4096;
}

impl Versioned for RestorePoint {}

impl Row for RestorePoint {
    const TABLE: TableId = TableId(145);
    const NAME: &'static str = "restore_point";
    type Key = ();

    fn key(&self) {}
}

/// The shop is closed, because its bucket has a later state. A restore or a recovery deletes the row.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StaleData {
    /// What the bucket has, for the alarm.
    pub reason: String,
    /// The log time at which the shop closed.
    pub since: Millis,
    /// If the data was set back, the last revision that it shares with the bucket.
    pub shared_until: Option<Revision>,
}

impl Versioned for StaleData {}

impl Row for StaleData {
    const TABLE: TableId = TableId(146);
    const NAME: &'static str = "stale_data";
    const HOT: bool = true;
    type Key = ();

    fn key(&self) {}
}
