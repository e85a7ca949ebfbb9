//! Login throttling: from the sixth wrong password for an e-mail address on, the next attempt has
//! to wait.
//!
//! They are counted in the log, so all nodes have one count, and the same way whether or not the
//! address has an account, so that nobody learns which ones do.

pub mod command;
pub mod row;
pub(crate) mod rules;

pub use row::{Device, LoginFailures};
