//! API keys.

use std::borrow::Cow;

use firstcome_domain::api_key::ApiKey;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::password::Password;
use crate::rfc3339;

/// An API key, without its secret.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = ApiKey)]
pub struct ApiKeyBody {
    /// Always `api_key`.
    #[schema(example = "api_key")]
    pub object: Cow<'static, str>,
    /// `key_...`
    pub id: String,
    /// What the key is for.
    #[schema(example = "web")]
    pub name: String,
    /// The user whose permissions the key uses: `usr_...`
    pub owner_id: String,
    /// The key's permissions. Each works only while the key's owner has it too.
    #[schema(example = json!(["orders:create", "tokens:issue"]))]
    pub scopes: Vec<Cow<'static, str>>,
    /// The IP networks from which the key may be used; empty for any.
    #[schema(example = json!(["203.0.113.0/24"]))]
    pub networks: Vec<String>,
    pub created_at: String,
    /// When the key expires. It is refused from this instant on.
    pub expires_at: String,
    /// The index of the log entry that created the key.
    pub revision: u64,
}

/// A new API key.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = NewApiKey)]
pub struct NewApiKeyBody<'k> {
    #[serde(flatten)]
    pub api_key: ApiKeyBody,
    /// The secret key, to send as `Authorization: Bearer`. It is shown only in this response.
    #[schema(example = "fcapi_key_...")]
    pub key: Cow<'k, str>,
}

impl ApiKeyBody {
    pub fn of(key: &ApiKey) -> Self {
        let networks = key.networks.iter();
        Self {
            object: "api_key".into(),
            id: key.id.to_string(),
            name: key.name.clone(),
            owner_id: key.owner.to_string(),
            scopes: key.scopes.list().map(|scope| scope.as_str().into()).collect(),
            networks: networks.map(|net| format!("{}/{}", net.address, net.prefix)).collect(),
            created_at: rfc3339::format(key.row.created.now),
            expires_at: rfc3339::format(key.expires_at),
            revision: key.row.created.revision.get(),
        }
    }
}

#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({
    "name": "web", "scopes": ["orders:create"], "current_password": "correct horse battery",
}))]
pub struct ApiKeyRequest {
    /// What the key is for, 1 to 100 characters.
    #[schema(min_length = 1, max_length = 100, example = "web")]
    pub name: String,
    /// The staff permissions that the key may use. No key may have `users:manage`, `apikeys:manage` or
    /// `keys:rotate`.
    #[schema(min_items = 1, example = json!(["orders:create", "tokens:issue"]))]
    pub scopes: Vec<String>,
    /// Up to 32 IP addresses or networks from which the key may be used. By default it may be used from
    /// anywhere.
    #[serde(default)]
    #[schema(max_items = 32, example = json!(["203.0.113.0/24"]))]
    pub networks: Vec<String>,
    /// The user whose permissions the key uses; by default the caller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner_id: Option<String>,
    /// The key's lifetime: 1 to 31536000 seconds (365 days). The default is 90 days.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 31_536_000)]
    pub ttl_seconds: Option<i64>,
    /// The caller's password. Required unless the caller's token was made by `firstcome token`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub current_password: Option<Password>,
}
