//! Commands about users. Before proposing a command, the node that received the request encrypts the
//! personal data in it and hashes its passwords.

use serde::{Deserialize, Serialize};

use super::row::Account;
use crate::address::command::AddressAdd;
use crate::kernel::actor::Role;
use crate::kernel::extra::optional_fields;
use crate::kernel::id::{ApiKeyId, EffectId, SessionId, UserId};
use crate::kernel::identity::Digest;
use crate::kernel::value::Language;
use crate::kernel::value::{EmailIndex, Sealed};
use crate::kernel::version::Versioned;

/// The user data to store for a customer who has none yet. It is sent along with the command that
/// creates their first order or address, and processed in the same log entry.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NewCustomer {
    /// The user's id.
    pub id: UserId,
    /// The customer's data key, which encrypts the personal data in the command.
    pub data_key: Sealed,
    /// The user's identity at the seller's own identity provider.
    pub external: Option<Sealed>,
}

/// `POST /v1/auth/sign-up`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UserSignUp {
    /// Fresh id.
    pub id: UserId,
    /// The key that encrypts the new user's personal data.
    pub data_key: Sealed,
    /// The new account.
    pub account: Account,
    /// SHA-256 of the token which proves that the user has verified their e-mail address.
    pub proof: [u8; 32],
    /// A shipping address to save with the new account, if any.
    pub address: Option<AddressAdd>,
    /// The version of the shop's terms that the user accepts. From feature level 2 on.
    pub terms_version: Option<u64>,
    /// A hash of the user's e-mail address that is the same for all spellings of the address. From
    /// feature level 2 on.
    pub mailbox: Option<Digest>,
}

/// `POST /v1/admin/bootstrap`: the first admin.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AdminBootstrap {
    /// Fresh id.
    pub id: UserId,
    /// The key that encrypts the admin's personal data.
    pub data_key: Sealed,
    /// The new account.
    pub account: Account,
    /// A hash of the admin's e-mail address that is the same for all spellings of the address. From
    /// feature level 2 on.
    pub mailbox: Option<Digest>,
}

/// `PATCH /v1/me`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UserUpdate {
    /// The version that was edited, so that a concurrent change is not lost.
    pub if_version: u64,
    /// The user's name and phone number, sealed together. Both are replaced.
    pub profile: Sealed,
    /// The command's optional fields.
    #[serde(skip)]
    pub extra: UserUpdateExtra,
}

optional_fields! {
    /// The optional fields of a [`UserUpdate`].
    pub struct UserUpdateExtra {
        /// A new language for the user's mails.
        #[since(Storefront)]
        pub language: Option<Language>,
    }
}

/// `POST /v1/me/password`: the node has checked the current password.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PasswordChange {
    /// The version of the password that was verified.
    pub password_version: u32,
    /// The hash of the new password.
    pub password: Sealed,
    /// The session that stays open; all others are closed.
    pub session: Option<SessionId>,
}

/// `POST /v1/auth/password-resets/confirm`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PasswordReset {
    /// The user that the password reset link is for.
    pub user: UserId,
    /// SHA-256 of the secret in the password reset link.
    pub secret: [u8; 32],
    /// The hash of the new password.
    pub password: Sealed,
    /// The command's optional fields.
    #[serde(skip)]
    pub extra: PasswordResetExtra,
}

optional_fields! {
    /// The optional fields of [`PasswordReset`].
    pub struct PasswordResetExtra {
        /// The user's API keys that stay valid.
        #[since(EndedLogins)]
        pub kept_keys: Vec<ApiKeyId>,
    }
}

/// `POST /v1/me/email-changes`: the node has checked the current password.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EmailChangeRequest {
    /// The version of the password that was verified.
    pub password_version: u32,
    /// The keyed hash of the new e-mail address.
    pub email: EmailIndex,
    /// The MAC of the code that confirms the change of e-mail address. It covers the user, their address
    /// and their password version, so the code works for no other account, and stops working if the
    /// address or the password changes.
    pub mac: [u8; 32],
    /// Fresh id of the mail.
    pub effect: EffectId,
    /// The mail with the code, encrypted and bound to the id in `effect`.
    pub letter: Sealed,
}

/// `POST /v1/me/email-changes/confirm`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EmailChangeConfirm {
    /// The version of the user's row for which `mac` and `letter` were computed.
    pub if_version: u64,
    /// The MAC of the code that the user typed.
    pub mac: [u8; 32],
    /// The hash of the new address.
    pub email_index: EmailIndex,
    /// Which of the cluster's secret keys was used to hash the e-mail address into `email_index`.
    pub email_key: u32,
    /// The new address.
    pub email: Sealed,
    /// A hash of the new e-mail address that is the same for all spellings of the address.
    pub mailbox: Digest,
    /// Fresh id of the mail.
    pub effect: EffectId,
    /// The mail that tells the old e-mail address about the change. It is encrypted, and bound to the
    /// mail's id in `effect`.
    pub letter: Sealed,
    /// The command's optional fields.
    #[serde(skip)]
    pub extra: EmailChangeExtra,
}

optional_fields! {
    /// The optional fields of [`EmailChangeConfirm`].
    pub struct EmailChangeExtra {
        /// The login from which the address is changed. It stays open.
        #[since(EndedLogins)]
        pub session: Option<SessionId>,
    }
}

/// `PATCH /v1/admin/users/{id}`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UserManage {
    /// The user's id.
    pub id: UserId,
    /// The version the editor saw; 0 for a user without a row.
    pub if_version: u64,
    /// The role from now on.
    pub role: Option<Role>,
    /// Whether the user is blocked from now on.
    pub blocked: Option<bool>,
}

/// `DELETE /v1/me`, `DELETE /v1/admin/users/{id}`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UserErase {
    /// The user's id.
    pub id: UserId,
    /// The version that the editor saw, if staff erase the user.
    pub if_version: Option<u64>,
}

impl Versioned for UserErase {}
impl Versioned for UserUpdate {}
impl Versioned for PasswordChange {}
impl Versioned for PasswordReset {}
impl Versioned for UserManage {}
impl Versioned for EmailChangeRequest {}
impl Versioned for EmailChangeConfirm {}
