//! Users: as they see themselves, and as staff see them.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::password::Password;
use crate::patch::patch;
use crate::words;

/// The calling user. A user without an account, such as one from the shop's own login system, has no
/// e-mail address or name here. An account that was created by signing in with a mailed code has no name
/// or phone number until its owner adds them.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = User)]
pub struct UserBody {
    /// Always `user`.
    #[schema(example = "user")]
    pub object: Cow<'static, str>,
    /// `usr_...`
    pub id: String,
    pub email: Option<String>,
    pub name: Option<String>,
    pub phone: Option<String>,
    /// The language that the user chose, or else the one they used when they signed up.
    #[schema(example = "en")]
    pub language: Option<String>,
    /// The user's id in the shop's own login system.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external_subject: Option<String>,
    /// The token issuer that assigned `external_subject`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issuer: Option<String>,
    pub role: words::Role,
    /// Whether the account has a password. One that was created by signing in with a mailed code has
    /// none until its owner sets it.
    pub has_password: bool,
    /// Whether the user needs a second-factor code to log in.
    pub second_factor: bool,
    /// The version of the shop's terms that the user accepted at sign-up, if any.
    pub terms_version: Option<u64>,
    pub created_at: Option<String>,
    pub updated_at: Option<String>,
    /// The user's version, which is also the `ETag`.
    pub version: u64,
    /// The log entry that last wrote the user.
    pub revision: u64,
}

/// A user, as staff see them.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = StaffUser)]
pub struct StaffUserBody {
    /// Always `user`.
    #[schema(example = "user")]
    pub object: Cow<'static, str>,
    /// `usr_...`
    pub id: String,
    pub role: words::Role,
    pub status: words::UserStatus,
    /// The first letters of the user's e-mail address; `null` without an account.
    #[schema(example = "h***@e***.com")]
    pub email: Option<String>,
    /// The user's id in the shop's own login system.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external_subject: Option<String>,
    /// The token issuer that assigned `external_subject`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issuer: Option<String>,
    /// Whether the user needs a second-factor code to log in.
    pub second_factor: bool,
    /// The version of the shop's terms that the user accepted at sign-up, if any.
    pub terms_version: Option<u64>,
    pub created_at: Option<String>,
    pub updated_at: Option<String>,
    /// The user's version, which is also the `ETag`.
    pub version: u64,
    /// The log entry that last wrote the user.
    pub revision: u64,
}

patch! {
    #[derive(Default, Serialize, Deserialize, ToSchema)]
    #[schema(example = json!({ "role": "support" }))]
    pub struct UserChange {
        /// The new role. A staff role requires an account with a password.
        pub role: String as words::Role,
        /// `true` blocks the user, `false` unblocks them.
        pub blocked: bool,
    }
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AdminRequest {
    #[schema(min_length = 3, max_length = 254)]
    pub email: String,
    /// 8 to 128 characters.
    #[schema(value_type = String, min_length = 8, max_length = 128)]
    pub password: Password,
    /// 1 to 50 characters.
    #[schema(min_length = 1, max_length = 50)]
    pub name: String,
    /// 8 to 20 digits, `+` and `-`.
    #[schema(min_length = 8)]
    pub phone: String,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "user_id": "usr_01JD9XK3VQZ6T8M2N4P5R7S9WA", "ttl_seconds": 600 }))]
pub struct TokenRequest {
    /// `usr_...`; or name the user by `external_subject`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_id: Option<String>,
    /// The token issuer that `external_subject` belongs to, which must be listed in the setting
    /// `auth.issuers`. Optional if that setting lists exactly one issuer. If it lists none, the issuer
    /// is `self`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub issuer: Option<String>,
    /// The user's id in the shop's own login system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 255)]
    pub external_subject: Option<String>,
    /// 1 to 3600.
    #[schema(minimum = 1, maximum = 3600)]
    pub ttl_seconds: i64,
}
