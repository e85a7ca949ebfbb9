//! Access codes, which admit a buyer to a presale. Only their keyed hashes are stored.
//!
//! An order or a waitlist entry takes one use of its code. A promoted entry passes its use to its
//! order, and the use is returned when either ends unpaid.

pub mod command;
pub mod row;
pub(crate) mod rules;
pub(crate) mod uses;

pub use row::AccessCode;
