//! Revenue: the money that came in and went back, summed by the quarter of an hour.
//!
//! In every time zone, days begin on a quarter of an hour, so reading a day's revenue costs the
//! same however many orders it had. The sums are derived from the orders that a decision has
//! written, whichever rule wrote them.

mod booking;
mod movements;
pub mod row;
pub(crate) mod rules;
pub mod tax_sums;
pub mod transaction;

pub use booking::Booking;
pub use row::{Revenue, Sums};
pub use transaction::Transaction;
