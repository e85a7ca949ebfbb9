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
}
