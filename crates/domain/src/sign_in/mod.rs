//! Sign-in by e-mailed code: entering the code signs in to the account with that address, which is
//! created if needed. Only customers without a second factor can use it.
//!
//! All spellings of an e-mail address share one rate limit on codes, and the response to a request
//! depends only on that limit. Once it is exceeded, an existing account is still sent its code, up to a
//! separate per-account limit. Devices on which the account has signed in before share an extra quota of
//! codes and attempts, which strangers cannot use up.

pub mod command;
pub(crate) mod rules;
