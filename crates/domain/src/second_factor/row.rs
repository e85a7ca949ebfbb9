//! A user's second authentication factor, as stored in the user's row, and the codes that it accepts.

use serde::{Deserialize, Serialize};

use crate::kernel::value::{Millis, Revision, Sealed, Stamp, constant_time_eq};

/// The number of recovery codes that a user gets at a time.
pub const RECOVERY_CODES: usize = 10;

/// How long the user has to confirm a new second factor with its first code: enough to install an app.
const SETUP_MS: i64 = 30 * 60 * 1000;

/// The secret and the recovery codes that a typed second-factor code is checked against.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Credentials {
    /// The secret shared with the authenticator app, encrypted with the user's data key.
    pub secret: Sealed,
    /// The MACs of the unused recovery codes.
    pub recovery_codes: Vec<[u8; 32]>,
}

/// The result of a node's check of a second-factor code that the user typed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum CheckedCode {
    /// A code from the authenticator app.
    App {
        /// The log entry that stored the authenticator secret against which the code was checked.
        secret: Revision,
        /// The code's time step: the number of 30-second periods since 1970.
        step: u64,
    },
    /// The recovery code with this MAC.
    Recovery([u8; 32]),
    /// The code is neither a valid app code nor a recovery code.
    Wrong,
}

/// A second factor, confirmed or still being set up.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SecondFactor {
    /// The secret and the recovery codes that a typed code is checked against.
    pub credentials: Credentials,
    /// The log entry that stored the secret.
    pub begun: Stamp,
    /// Whether the user has entered a correct code from the authenticator app. Until then, logins do not
    /// ask for a code.
    pub is_confirmed: bool,
    /// The TOTP time step of the last accepted code. Only codes of later steps are accepted.
    pub last_step: u64,
    /// Wrong codes since the last right one.
    pub failures: u32,
    /// Until this instant, every code is refused.
    pub wait_until: Option<Millis>,
}

impl SecondFactor {
    pub(super) const fn new(credentials: Credentials, begun: Stamp, is_confirmed: bool) -> Self {
        Self { credentials, begun, is_confirmed, last_step: 0, failures: 0, wait_until: None }
    }

    /// Returns the deadline for confirming a second factor whose setup started at `begun`.
    pub fn confirm_by(begun: Stamp) -> Millis {
        begun.now.plus(SETUP_MS)
    }

    /// Returns whether a code is right and unused.
    pub fn accepts(&self, code: CheckedCode) -> bool {
        match code {
            CheckedCode::App { secret, step } => {
                secret == self.begun.revision && step > self.last_step
            }
            CheckedCode::Recovery(mac) => {
                self.credentials.recovery_codes.iter().any(|own| constant_time_eq(own, &mac))
            }
            CheckedCode::Wrong => false,
        }
    }
}
