//! Access codes of a presale.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A request to create access codes for a presale.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "count": 100, "uses": 1 }))]
pub struct NewAccessCodes {
    #[schema(minimum = 1, maximum = 10_000)]
    pub count: u32,
    /// How many orders and waitlist entries each code is good for.
    #[serde(default = "once")]
    #[schema(minimum = 1, maximum = 1_000_000, default = 1)]
    pub uses: u32,
}

const fn once() -> u32 {
    1
}

/// New access codes. Only their hashes are stored, so no other request shows them.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = AccessCodes)]
pub struct AccessCodesBody {
    /// Always `access_codes`.
    #[schema(example = "access_codes")]
    pub object: Cow<'static, str>,
    /// `sal_...`
    pub sale_id: String,
    /// How many orders and waitlist entries each code is good for.
    #[schema(example = 1)]
    pub uses: u32,
    #[schema(example = json!(["7K3M-Q9XD-2HRT-B8WN"]))]
    pub codes: Vec<String>,
}

/// The access codes to revoke.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRevocation {
    /// The codes to revoke. Case, blanks and dashes do not matter.
    #[schema(min_items = 1, max_items = 10_000, example = json!(["7K3M-Q9XD-2HRT-B8WN"]))]
    pub codes: Vec<String>,
}

/// The result of revoking access codes. Existing orders and waitlist entries that used them are kept.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = AccessCodeRevocation)]
pub struct RevocationBody {
    /// Always `access_code_revocation`.
    #[schema(example = "access_code_revocation")]
    pub object: Cow<'static, str>,
    /// `sal_...`
    pub sale_id: String,
    /// The number of distinct access codes in the request.
    #[schema(example = 1)]
    pub revoked: u64,
}
