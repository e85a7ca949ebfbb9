//! Sign-in by code: a mailed code opens the account of that address, and creates it if needed.
//!
//! It is for customers without a second factor. A code's row is found by the mailbox, so all spellings of
//! an address share one limit, while its MAC covers the address itself.

pub mod command;
pub(crate) mod rules;
