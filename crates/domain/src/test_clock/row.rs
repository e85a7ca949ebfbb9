//! The row that stores how far the time in log entries is ahead of the nodes' clocks. It does not exist
//! until the test clock is first advanced.

use serde::{Deserialize, Serialize};

use crate::kernel::row::{Row, TableId, stamped};
use crate::kernel::value::RowStamp;
use crate::kernel::version::Versioned;

/// The state of the test clock, stored as a single row.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TestClock {
    /// The offset that each node adds to its clock when it stamps a log entry.
    pub ahead_ms: i64,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
}

impl Versioned for TestClock {}

impl Row for TestClock {
    const TABLE: TableId = TableId(62);
    const NAME: &'static str = "test_clock";
    type Key = ();

    fn key(&self) {}

    stamped!(row);
}
