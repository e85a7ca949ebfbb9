//! What the leader reports about alarms.

use serde::{Deserialize, Serialize};

use super::row::AlarmText;
use crate::kernel::version::Versioned;

/// The most characters of each text of an alarm.
pub const TEXT_CHARS_MAX: usize = 1000;

/// A report that an alarm was raised or has ended, which queues a mail to every admin. A repeated report
/// changes nothing.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum AlarmReport {
    /// This alarm is raised.
    Raised(AlarmText),
    /// The mailed alarm with this number has ended.
    Ended(u64),
}

impl Versioned for AlarmReport {}
