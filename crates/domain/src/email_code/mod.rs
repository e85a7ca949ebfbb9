//! E-mail verification codes: a person proves that an address is theirs, to sign up or in, to reset a
//! password, or to move their account to it.
//!
//! A code is compared by its MAC, so the log never contains the code. Wrong attempts are counted in
//! the log, so all nodes share one count.

pub mod command;
pub mod row;
pub(crate) mod rules;

pub use row::{CodePurpose, EmailCode};
