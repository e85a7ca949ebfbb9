//! The second factor of staff: an authenticator app (TOTP), and recovery codes in its place.
//!
//! The node that receives a request compares the code with the sealed secret. Reuse of a code is
//! detected, and wrong codes are counted, in the log, so both hold across nodes. The count is per
//! user: no device token bypasses it, and only a correct code clears it.

pub mod command;
mod mandate;
pub mod row;
pub(crate) mod rules;

pub use mandate::must_set_up;
pub use row::{Credentials, RECOVERY_CODES, SecondFactor};
