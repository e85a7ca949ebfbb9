//! Sign-in by code: a mailed code opens the account of that address, and creates it if needed.
//!
//! It is for customers without a second factor. All spellings of an address share their
//! mailbox's rate limit, which decides the response. An existing account gets its code beyond that
//! limit too, within one of its own.

pub mod command;
pub(crate) mod rules;
