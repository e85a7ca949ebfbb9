//! Login throttling: from the sixth wrong password for an e-mail address on, the next attempt has
//! to wait.
//!
//! Failures are counted in the log, so all nodes share one count. They are counted whether or not
//! the address has an account, so that throttling does not reveal which addresses have one.

pub mod command;
pub mod row;
pub(crate) mod rules;

pub use row::{Device, LoginFailures};
