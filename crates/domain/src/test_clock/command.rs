//! The command that moves the cluster's clock forward in tests.

use serde::{Deserialize, Serialize};

use crate::kernel::version::Versioned;

/// `POST /v1/admin/test-clock/advances`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ClockAdvance {
    /// How far to move the test clock forward. The clock never goes back.
    pub by_ms: i64,
}

impl ClockAdvance {
    /// The command for `DELETE /v1/cluster/alarms/test_clock`, from feature level 2 on. Nodes stop
    /// adding the test offset to the timestamps of log entries. The log's time then stands still until
    /// their clocks have caught up with it.
    pub const RESET: Self = Self { by_ms: 0 };
}

impl Versioned for ClockAdvance {}
