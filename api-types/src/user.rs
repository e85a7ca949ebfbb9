//! Users: as they see themselves, and as staff see them.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::words;

/// The caller. A user without an account, such as a shop's own, has neither address nor name here.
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
    /// What the shop calls its own user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external_subject: Option<String>,
    /// Whose `external_subject` it is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issuer: Option<String>,
    #[schema(value_type = words::Role)]
    pub role: Cow<'static, str>,
    pub created_at: Option<String>,
    pub updated_at: Option<String>,
    /// Also the `ETag`.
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
    #[schema(value_type = words::Role)]
    pub role: Cow<'static, str>,
    #[schema(value_type = words::UserStatus)]
    pub status: Cow<'static, str>,
    /// First letters only; `null` without an account.
    #[schema(example = "h***@e***.com")]
    pub email: Option<String>,
    /// What the shop calls its own user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external_subject: Option<String>,
    /// Whose `external_subject` it is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issuer: Option<String>,
    pub created_at: Option<String>,
    pub updated_at: Option<String>,
    /// Also the `ETag`.
    pub version: u64,
    /// The log entry that last wrote the user.
    pub revision: u64,
}
