//! The feature level, and which members support it.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::cluster::MemberBody;

/// The progress of an upgrade.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Upgrade)]
pub struct UpgradeBody {
    /// Always `upgrade`.
    #[schema(example = "upgrade")]
    pub object: Cow<'static, str>,
    /// The cluster's current feature level (version of the rules and stored formats).
    pub feature_level: u16,
    /// The highest feature level that any member's release supports.
    pub feature_level_max: u16,
    /// Why the upgrade cannot be finalized yet, one sentence for each member.
    pub blockers: Vec<String>,
    pub members: Vec<MemberBody>,
    /// The settings that equal an unsafe default of an earlier release: `ship_after_seconds`,
    /// `return_after_seconds`, `limit_by` and `withdrawal`. Finalizing replaces them, and its response
    /// lists those that it has replaced.
    #[serde(default)]
    pub unsafe_defaults: Vec<String>,
}

/// How to finalize an upgrade.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "keep": ["limit_by"] }))]
pub struct Finalization {
    /// Those of `unsafe_defaults` that stay as they are.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub keep: Vec<String>,
}
