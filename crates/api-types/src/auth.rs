//! Sign-up, login and password reset.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::address::DeliveryAddress;
use crate::password::Password;

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EmailRequest {
    /// The e-mail address, 3 to 254 bytes.
    #[schema(min_length = 3, max_length = 254)]
    pub email: String,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CodeRequest {
    #[schema(min_length = 3, max_length = 254)]
    pub email: String,
    /// The six-digit code that was mailed to the address.
    #[schema(pattern = "^[0-9]{6}$", example = "123456")]
    pub code: String,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignUpRequest {
    #[schema(min_length = 3, max_length = 254)]
    pub email: String,
    /// 8 to 128 characters.
    #[schema(value_type = String, min_length = 8, max_length = 128)]
    pub password: Password,
    /// 1 to 50 characters.
    #[schema(min_length = 1, max_length = 50)]
    pub name: String,
    /// 8 to 20 digits, `+` and `-`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 8)]
    pub phone: Option<String>,
    /// The token that was returned when the e-mail address was confirmed.
    pub verification_token: String,
    /// A delivery address to save in the new account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<DeliveryAddress>,
    /// The version of the shop's terms that the user accepts: `terms_version` of `GET /v1/shop`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1)]
    pub terms_version: Option<u64>,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LoginRequest {
    #[schema(min_length = 3, max_length = 254)]
    pub email: String,
    #[schema(value_type = String, max_length = 128)]
    pub password: Password,
    /// The device token from the last login on this device. If it is sent, wrong passwords that were
    /// tried elsewhere do not delay this login.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device_token: Option<String>,
    /// For an account with a second factor: the six-digit code from the authenticator app, or a recovery
    /// code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "123456")]
    pub code: Option<String>,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RefreshRequest {
    pub refresh_token: String,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignInCodeRequest {
    /// The e-mail address, 3 to 254 bytes.
    #[schema(min_length = 3, max_length = 254)]
    pub email: String,
    /// The device token from the last sign-in on this device. Sending it gives the device its own rate
    /// limits for requesting and entering sign-in codes, so that strangers cannot lock the user out by
    /// exhausting them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device_token: Option<String>,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CodeLoginRequest {
    #[schema(min_length = 3, max_length = 254)]
    pub email: String,
    /// The eight-digit sign-in code that was mailed to the address.
    #[schema(pattern = "^[0-9]{8}$", example = "12345678")]
    pub code: String,
    /// The version of the shop's terms that the user accepts. It is recorded if this sign-in creates the
    /// user's account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1)]
    pub terms_version: Option<u64>,
    /// The device token from the last sign-in on this device. Sending it gives the device its own rate
    /// limits for requesting and entering sign-in codes, so that strangers cannot lock the user out by
    /// exhausting them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device_token: Option<String>,
}

/// Asks a node to prove that it belongs to the cluster that issued the caller's login session.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeProofRequest {
    /// `ses_...`
    #[schema(
        pattern = "^ses_[0-7][0-9A-HJKMNP-TV-Z]{25}$",
        example = "ses_01JD9XK3VQZ6T8M2N4P5R7S9WA"
    )]
    pub session_id: String,
    /// The refresh token's generation: the number between the two dots in the token.
    #[schema(maximum = 4_294_967_295_u32)]
    pub generation: u32,
    /// Random text, new for each request.
    #[schema(min_length = 1, max_length = 64, example = "9f2c41d07be35a68")]
    pub nonce: String,
}

/// A node's proof that it belongs to the cluster that issued the caller's login session.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = NodeProof)]
pub struct NodeProofBody {
    /// The node's proofs that it belongs to the cluster: one for each key that the cluster uses for
    /// refresh tokens.
    pub proofs: Vec<String>,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ResetRequest {
    /// The token from the password reset mail.
    pub reset_token: String,
    /// 8 to 128 characters.
    #[schema(value_type = String, min_length = 8, max_length = 128)]
    pub new_password: Password,
    /// The ids of the account's API keys that stay valid. All others are revoked.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub keep_api_keys: Vec<String>,
}

/// A request to see what a password reset would revoke.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ResetToken {
    /// The token from the password reset mail.
    pub reset_token: String,
}

/// What a password reset would revoke.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = PasswordResetPreview)]
pub struct ResetPreviewBody {
    /// Always `password_reset`.
    #[schema(example = "password_reset")]
    pub object: std::borrow::Cow<'static, str>,
    /// The account's API keys that have not expired, oldest first.
    pub api_keys: Vec<ResetKeyBody>,
}

/// An API key of an account whose password is being reset.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = PasswordResetKey)]
pub struct ResetKeyBody {
    /// `key_...`
    #[schema(example = "key_01JBRC28T5FAY8VVR14D2PF2DD")]
    pub id: String,
    /// What the key is for.
    #[schema(example = "Warehouse")]
    pub name: String,
    pub created_at: String,
}

/// The response to a request for a mailed code.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = CodeQueued)]
pub struct CodeQueuedBody {
    /// The estimated seconds until the code is mailed. Absent if the delay is short.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait_seconds: Option<u32>,
}
