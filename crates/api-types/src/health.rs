//! Health checks.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::words;

/// The node is healthy.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Health)]
pub struct HealthBody {
    pub status: words::HealthStatus,
    /// What an operator should see to, although the node is ready; left out if there is nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}
