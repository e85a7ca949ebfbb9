//! The order archive: finished orders and old ledger rows move out of the state into files.
//!
//! The leader [selects](select) rows and has a majority store them as a file. Then one log entry
//! records the file, removes exactly those rows, and carries their sums forward. If one of them has
//! changed in the meantime, the entry does nothing. See `docs/internals/adr/0016-old-orders-move-to-files.md`.

pub mod command;
pub mod row;
pub(crate) mod rules;
pub mod select;

pub use row::{ArchiveFile, ArchivedByCustomer, ArchivedOrder, CarryForward, FileId};
pub use select::Contents;
