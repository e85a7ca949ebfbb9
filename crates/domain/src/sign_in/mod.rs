//! Sign-in by code: a mailed code opens the account of that address, and creates it if needed.
//!
//! It is for customers without a second factor. A code's row is keyed by the mailbox, so all
//! spellings of an address share one rate limit, while its MAC covers the exact address.

pub mod command;
pub(crate) mod rules;
