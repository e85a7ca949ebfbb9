//! Sign-in by code: whoever reads the mail of an address gets its account, which is made if there is none.
//!
//! It is for customers without a second factor. A code's row is found by the mailbox, so all spellings of
//! an address share one limit, while its MAC covers the address itself.

pub mod command;
pub(crate) mod rules;
