//! The certificates of the members.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The certificates of a cluster.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Certificates)]
pub struct CertificatesBody {
    /// Always `certificates`.
    #[schema(example = "certificates")]
    pub object: Cow<'static, str>,
    pub members: Vec<MemberCertificates>,
}

/// The certificates that a member uses.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct MemberCertificates {
    pub id: u64,
    #[schema(example = "n1")]
    pub name: String,
    pub reachable: bool,
    /// Why it does not use what is in its files now, or cannot be talked to.
    pub errors: Vec<String>,
    pub certificates: Vec<Certificate>,
}

/// One certificate.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct Certificate {
    /// `node` and `ca` between nodes; `api` and `client_ca` for REST.
    #[schema(example = "node")]
    pub usage: Cow<'static, str>,
    /// The first 8 bytes of its SHA-256, in hex.
    #[schema(example = "5d1c0e7a9b3f4a26")]
    pub fingerprint: String,
    /// For `node`: the fingerprint of its `ca`.
    #[schema(example = "c47be0915a6d3f88")]
    pub issuer: Option<String>,
    #[schema(format = DateTime)]
    pub expires_at: String,
}
