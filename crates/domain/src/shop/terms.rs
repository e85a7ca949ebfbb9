//! Every version of the shop's terms, so that it can show what a buyer accepted.

use serde::{Deserialize, Serialize};

use crate::kernel::row::{Row, TableId};
use crate::kernel::value::Stamp;
use crate::kernel::version::Versioned;

/// One version. It never changes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Terms {
    /// Counts from 1.
    pub version: u64,
    /// Markdown.
    pub text: String,
    /// The log entry that published it.
    pub stamp: Stamp,
}

impl Versioned for Terms {}

impl Row for Terms {
    const TABLE: TableId = TableId(91);
    const NAME: &'static str = "terms";
    type Key = u64;

    fn key(&self) -> u64 {
        self.version
    }
}
