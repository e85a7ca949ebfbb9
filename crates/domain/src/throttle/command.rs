//! The command that records a failed login.

use serde::{Deserialize, Serialize};

use super::row::Device;
use crate::kernel::value::EmailIndex;
use crate::kernel::version::Versioned;

/// `POST /v1/auth/login` and `/v1/me/password`, after the password was wrong.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LoginFail {
    /// The keyed hash of the e-mail address that the login was tried for, whether or not it has an
    /// account.
    pub email: EmailIndex,
    /// Whether the password was typed on a device that has logged in with this e-mail address before.
    pub device: Device,
}

impl Versioned for LoginFail {}
