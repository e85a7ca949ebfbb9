//! Access codes: what lets a buyer into a presale. Only their keyed hashes are stored.
//!
//! An order or a waitlist entry takes one use of its code. An entry hands its use on to its order, and
//! the use comes back when either ends unpaid.

pub mod command;
pub mod row;
pub(crate) mod rules;
pub(crate) mod uses;

pub use row::AccessCode;
