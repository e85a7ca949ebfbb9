//! Sign-in by code: a code mailed to an address signs in to that address's account, and creates the
//! account if needed. Only customers without a second factor can use it.
//!
//! All spellings of an e-mail address share one rate limit, which determines the response. Beyond that
//! limit, an existing account still gets its code, up to a separate limit for the account. The devices
//! on which an account has signed in share a further allowance of codes and attempts, which strangers
//! cannot use up.

pub mod command;
pub(crate) mod rules;
