//! Log segments: the files below the queue and the writer thread of [`crate::log`].
//!
//! [`chain`] reads and writes the files, [`frame`] is what one commit adds to one, and [`index`]
//! maps each entry to its frame.

pub(crate) mod chain;
mod file;
pub(crate) mod frame;
#[doc(hidden)]
pub mod fuzz;
pub(crate) mod index;
pub(crate) mod salvage;

use bytes::Bytes;

/// One log entry; opaque but for its index.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Entry {
    /// Place in the log, from 0 (openraft's membership entry) up, without gaps.
    pub index: u64,
    /// Raft's own encoding of log id and payload.
    pub bytes: Bytes,
}

/// The position up to which the log was purged: the index, and Raft's own encoding of its log id.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Mark {
    /// Last index that is gone.
    pub index: u64,
    /// Raft's encoding of the mark, which storage does not interpret.
    pub bytes: Bytes,
}

/// What the log stores besides its entries: Raft's vote, the commit position and the purge position.
#[derive(Clone, Default, Debug)]
pub(crate) struct Marks {
    pub(crate) vote: Option<Bytes>,
    pub(crate) committed: Option<Bytes>,
    pub(crate) purged: Option<Mark>,
}
