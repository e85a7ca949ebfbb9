//! Access codes, which admit a buyer to a presale. Only their keyed hashes are stored.
//!
//! A code can be used a limited number of times, and each order or waitlist entry made with it counts as
//! one use. When a waitlist entry becomes an order, the two count as a single use. The use is given back
//! if the entry or the order ends without being paid.

pub mod command;
pub mod row;
pub(crate) mod rules;
pub(crate) mod uses;

pub use row::AccessCode;
