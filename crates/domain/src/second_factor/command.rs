//! Commands about second factors. The node that received the request has already checked the password
//! and the code.
//!
//! Each command holds its user's id, because a restore replays these commands without their original
//! sender.

use serde::{Deserialize, Serialize};

use super::row::{CheckedCode, Credentials};
use crate::kernel::id::{SessionId, UserId};
use crate::kernel::value::Sealed;
use crate::kernel::version::Versioned;

/// `POST /v1/me/second-factor`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SecondFactorBegin {
    /// The user who sends the command.
    pub user: UserId,
    /// The version of the password that was verified.
    pub password_version: u32,
    /// A new secret for the authenticator app.
    pub secret: Sealed,
}

/// `POST /v1/me/second-factor/confirm`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SecondFactorConfirm {
    /// The user who sends the command.
    pub user: UserId,
    /// The result of checking the first code from the authenticator app.
    pub code: CheckedCode,
    /// The MACs of the first recovery codes.
    pub recovery_codes: Vec<[u8; 32]>,
    /// The session in which the code was typed.
    pub session: Option<SessionId>,
}

/// `POST /v1/me/second-factor/recovery-codes`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SecondFactorRenew {
    /// The user who sends the command.
    pub user: UserId,
    /// The version of the password that was verified.
    pub password_version: u32,
    /// The result of checking the code that the user typed.
    pub code: CheckedCode,
    /// The MACs of the new recovery codes, which replace all earlier ones.
    pub recovery_codes: Vec<[u8; 32]>,
}

/// `POST /v1/me/second-factor/removals`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SecondFactorRemove {
    /// The user who sends the command.
    pub user: UserId,
    /// The version of the password that was verified.
    pub password_version: u32,
    /// The result of checking the code that the user typed.
    pub code: CheckedCode,
}

/// `POST /v1/admin/second-factor-resets`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SecondFactorReset {
    /// The user who has lost their second factor.
    pub user: UserId,
}

/// Reapplies the changes made to a user's second factor after the point in time that the data was
/// restored to. Used by `firstcome backup restore`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SecondFactorRestore {
    /// The user whose second factor is restored.
    pub user: UserId,
    /// The latest credentials of the user's second factor, or `None` if the second factor was removed.
    pub credentials: Option<Credentials>,
}

impl Versioned for SecondFactorBegin {}
impl Versioned for SecondFactorConfirm {}
impl Versioned for SecondFactorRenew {}
impl Versioned for SecondFactorRemove {}
impl Versioned for SecondFactorReset {}
impl Versioned for SecondFactorRestore {}
