//! The audit log: one entry for each staff command that succeeded.
//!
//! Each entry carries the hash of the one before it, so changing, removing or inserting an entry breaks
//! the chain. The hash covers encrypted values as they are stored, so erasing their key does not break
//! the chain. Entries are never removed.

pub mod command;
mod members;
pub mod row;
pub(crate) mod rules;

pub use members::is_removed_by_staff;
pub use row::{AuditEntry, AuditHead};
