//! Revenue: the money received and refunded, summed in 15-minute intervals.
//!
//! In every time zone, midnight falls on an interval boundary. So a day's revenue is a sum of whole
//! intervals, and reading it costs the same however many orders the day had. The sums are updated after
//! every command, from the orders that it changed.

mod booking;
mod movements;
pub mod row;
pub(crate) mod rules;
pub mod tax_sums;
pub mod transaction;

pub use booking::Booking;
pub use row::{Revenue, Sums};
pub use transaction::Transaction;
