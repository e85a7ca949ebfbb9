//! E-mail verification codes: a person proves that an address is theirs, to sign up or in, to reset a
//! password, or to move their account to it.
//!
//! A code is compared by its MAC, so the log never has it. Wrong tries are counted in the log: there
//! is one count, whatever node is asked.

pub mod command;
pub mod row;
pub(crate) mod rules;

pub use row::{CodePurpose, EmailCode};
