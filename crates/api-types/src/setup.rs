//! The creation of the first admin account. Until an admin exists, a node prints a link with which to
//! create one.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::password::Password;

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SetupCheckRequest {
    /// The `token` from the setup link that the node printed.
    #[schema(example = "c2VjcmV0")]
    pub token: String,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SetupRequest {
    /// The `token` from the setup link that the node printed.
    #[schema(example = "c2VjcmV0")]
    pub token: String,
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
