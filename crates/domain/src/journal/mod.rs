//! The journal: the stock movements, events and idempotency receipt of each decision, in log order.
//!
//! Each log entry that decides something appends one row, with the units that moved, the events to
//! publish and the receipt of the request. Receipts and events are dropped when their retention ends.
//! Movements stay until they are archived, because they explain every stock balance (invariant S2).

pub mod event;
pub mod receipt;
pub(crate) mod response;
pub mod retention;
pub mod row;

pub use row::{Journal, LedgerEntry, LedgerKey, LedgerRow};
