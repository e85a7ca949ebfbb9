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

/// A node's proof that it serves the same shop as the requesting node, and that their data has not
/// diverged through a restore or a recovery.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = ServingProof)]
pub struct ServingProofBody {
    /// A MAC of the request's nonce, which only another node of the shop can verify; `null` if this node
    /// is not serving the shop.
    #[schema(example = "5f0c9a1e7b3d42c88e6a01f4d2b79c35")]
    pub proof: Option<String>,
}
