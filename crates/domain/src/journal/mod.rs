//! The journal: the ledger entries, events and receipt of each decision, in log order.
//!
//! One row per deciding log entry holds the units that moved, the events to publish and the receipt
//! of the request. Rows are appended. Receipts and events are dropped when their retention ends,
//! and movements stay until they are archived, because they explain every balance (S2).

pub mod event;
pub mod receipt;
pub(crate) mod response;
pub mod retention;
pub mod row;

pub use row::{Journal, LedgerEntry, LedgerKey, LedgerRow};
