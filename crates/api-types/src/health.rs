//! Health checks.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::words;

/// The node is healthy.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Health)]
pub struct HealthBody {
    pub status: words::HealthStatus,
    /// Problems that an operator should look into, although the node is ready. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// A node's proof that it serves the same shop, with no restore or recovery separating it from the node
/// that asks.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = ServingProof)]
pub struct ServingProofBody {
    /// A MAC of the nonce, which only a node of the shop can check; `null` if this node does not serve.
    #[schema(example = "5f0c9a1e7b3d42c88e6a01f4d2b79c35")]
    pub proof: Option<String>,
}
