//! Extensions of the payment deadline: for one order, for a sale, and for all orders after an
//! outage.
//!
//! A sale may have more unpaid orders than one log entry can write. So a bulk extension is one row,
//! which is applied to each order when that order is next accessed: before it can expire, and
//! before anything else is done with it ([`lazy::extended`]). After a sale's extension, a timer also
//! visits all of its unpaid orders, so that their buyers are told.

pub mod command;
pub mod lazy;
pub mod row;
pub(crate) mod rules;
pub(crate) mod walk;

pub use row::{Extension, ExtensionLength, ExtensionWalk};
