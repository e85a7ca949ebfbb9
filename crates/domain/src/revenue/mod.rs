//! Revenue: the money that came in and went back, summed by the quarter of an hour.
//!
//! Every time zone begins its days on such a quarter, so a day's revenue costs the same however many
//! orders it had. The sums follow from the orders that a decision has written, whichever rule wrote them.

pub mod row;
pub(crate) mod rules;

pub use row::{Revenue, Sums};
