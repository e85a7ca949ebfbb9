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
    /// The certificate of the shop's first name; left out without `tls.acme.name`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub acme: Option<AcmeBody>,
    /// The certificates of the shop's other names; left out if it has none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_names: Vec<AcmeBody>,
}

/// The certificate that the cluster orders by ACME.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Acme)]
pub struct AcmeBody {
    /// Always `acme`.
    #[schema(example = "acme")]
    pub object: Cow<'static, str>,
    #[schema(example = "shop.example")]
    pub name: String,
    /// `null` until there is a certificate.
    #[schema(format = DateTime)]
    pub expires_at: Option<String>,
    /// Whether an order is due or under way.
    pub ordering: bool,
    /// `null` while it is ordering, and in a restored copy.
    #[schema(format = DateTime)]
    pub next_order_at: Option<String>,
    /// Orders that have failed in a row.
    pub failures: u32,
    /// Why the last order failed, or what the next one waits for.
    #[schema(example = "203.0.113.2 does not answer on port 80")]
    pub problem: Option<String>,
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
    /// `node` and `ca` between nodes; `api` and `client_ca` for REST; `acme` for browsers.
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
