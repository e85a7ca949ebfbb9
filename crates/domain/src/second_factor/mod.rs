//! The second factor of staff: an authenticator app (TOTP), and recovery codes in its place.
//!
//! The node that takes a request compares the code with the sealed secret. The log decides whether
//! the code was used before and counts wrong ones, so both hold across nodes. That count is the
//! user's own: no device token avoids it, and only a right code clears it.

pub mod command;
mod mandate;
pub mod row;
pub(crate) mod rules;

pub use mandate::must_set_up;
pub use row::{Credentials, RECOVERY_CODES, SecondFactor};
