//! The second factor of staff: an authenticator app (TOTP), with recovery codes as a fallback.
//!
//! The node that receives a request checks the code against the encrypted secret. Used codes and the
//! count of wrong codes are recorded through the Raft log, so replay protection and throttling work
//! across nodes. The count is per user: logging in from a known device does not bypass it, and only a
//! correct code resets it.

pub mod command;
mod mandate;
pub mod row;
pub(crate) mod rules;

pub use mandate::must_set_up;
pub use row::{Credentials, RECOVERY_CODES, SecondFactor};
