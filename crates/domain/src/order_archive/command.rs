//! The command that removes archived rows.

use serde::{Deserialize, Serialize};

use super::row::FileId;
use crate::kernel::id::OrderId;
use crate::kernel::value::Revision;
use crate::kernel::version::Versioned;

/// Records a file that a majority has stored, and removes the rows that are in it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ArchiveCommit {
    /// The file.
    pub file: FileId,
    /// Its orders by ticket, each with the version that was written.
    pub orders: Vec<(OrderId, u64)>,
    /// Its rows of the journal, which must be the oldest.
    pub journal: Vec<Revision>,
}

impl Versioned for ArchiveCommit {}
