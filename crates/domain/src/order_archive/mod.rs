//! The order archive: finished orders and old stock movements are moved out of the replicated state into
//! files.
//!
//! The leader [selects](select) the rows and has a majority of the nodes store them as a file. Then one
//! log entry records the file, removes exactly those rows, and keeps their stock totals in the state. If
//! one of the rows has changed in the meantime, that log entry does nothing. See
//! `docs/internals/adr/0016-old-orders-move-to-files.md`.

pub mod command;
pub mod row;
pub(crate) mod rules;
pub mod select;

pub use row::{ArchiveFile, ArchivedByCustomer, ArchivedOrder, CarryForward, FileId};
pub use select::Contents;
