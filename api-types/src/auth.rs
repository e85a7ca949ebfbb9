//! Sign-up, login and password reset.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::address::DeliveryAddress;
use crate::password::Password;

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EmailRequest {
    /// 3 to 254 bytes.
    #[schema(min_length = 3, max_length = 254)]
    pub email: String,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CodeRequest {
    #[schema(min_length = 3, max_length = 254)]
    pub email: String,
    /// Six digits.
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
    #[schema(min_length = 8, max_length = 20)]
    pub phone: String,
    /// From the confirmation of the address.
    pub verification_token: String,
    /// A first saved address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<DeliveryAddress>,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LoginRequest {
    #[schema(min_length = 3, max_length = 254)]
    pub email: String,
    #[schema(value_type = String, max_length = 128)]
    pub password: Password,
    /// From the last login on this device. With it, wrong passwords that were tried elsewhere do not
    /// delay this login.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device_token: Option<String>,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RefreshRequest {
    pub refresh_token: String,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ResetRequest {
    /// From the mail.
    pub reset_token: String,
    /// 8 to 128 characters.
    #[schema(value_type = String, min_length = 8, max_length = 128)]
    pub new_password: Password,
}
