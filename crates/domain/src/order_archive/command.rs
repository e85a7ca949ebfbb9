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
    /// The orders in the file, oldest first, each with the version that was written.
    pub orders: Vec<(OrderId, u64)>,
    /// The journal rows in the file, which must be the oldest ones in the state.
    pub journal: Vec<Revision>,
}

impl Versioned for ArchiveCommit {}
