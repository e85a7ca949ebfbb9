//! The certificates of all members. Both routes work without a leader: a certificate may be why
//! there is none.

use firstcome_api_types::rfc3339;
use firstcome_domain::command::ClusterRequest;
use firstcome_raft::{CertificateInfo, ClusterStatus, Member};
use serde::Serialize;
use utoipa::ToSchema;

use super::{CHANGE, READ, record};
use crate::openapi::spec::{Reads, Spec, Success, schema_of};
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::request::body::EmptyBody;
use crate::response::answer::Answer;
use crate::route::routes::Routes;

const STATUS: Spec = Spec {
    path: "/v1/cluster/certs",
    operation: "get_certificates",
    summary: "Returns the certificates that each member shows and trusts.",
    reads: Reads::None,
    success: Success::One(schema_of::<CertificatesBody>()),
    ..READ
};
const RELOAD: Spec = Spec {
    path: "/v1/cluster/certs/reloads",
    operation: "reload_certificates",
    summary: "Has every member read its certificates again. Open connections stay.",
    body: Some(schema_of::<EmptyBody>()),
    status: 200,
    success: STATUS.success,
    codes: &[],
    ..CHANGE
};

/// Adds the routes of this file.
pub(super) fn register(routes: Routes) -> Routes {
    routes.with(&STATUS, status).with(&RELOAD, reload)
}

/// The certificates of a cluster.
#[derive(Serialize, ToSchema)]
#[schema(as = Certificates)]
struct CertificatesBody {
    /// Always `certificates`.
    #[schema(example = "certificates")]
    object: &'static str,
    members: Vec<MemberCertificates>,
}

/// The certificates that a member uses.
#[derive(Serialize, ToSchema)]
struct MemberCertificates {
    id: u64,
    #[schema(example = "n1")]
    name: String,
    reachable: bool,
    /// Why it does not use what is in its files now, or cannot be talked to.
    errors: Vec<String>,
    certificates: Vec<Certificate>,
}

/// One certificate.
#[derive(Serialize, ToSchema)]
struct Certificate {
    /// `node` and `ca` between nodes; `api` and `client_ca` for REST.
    #[schema(example = "node")]
    usage: &'static str,
    /// The first 8 bytes of its SHA-256, in hex.
    #[schema(example = "5d1c0e7a9b3f4a26")]
    fingerprint: String,
    /// For `node`: the fingerprint of its `ca`.
    #[schema(example = "c47be0915a6d3f88")]
    issuer: Option<String>,
    #[schema(format = DateTime)]
    expires_at: String,
}

impl From<CertificateInfo> for Certificate {
    fn from(CertificateInfo { usage, fingerprint, issuer, expires_at }: CertificateInfo) -> Self {
        Self { usage: usage.word(), fingerprint, issuer, expires_at: rfc3339::format(expires_at) }
    }
}

impl From<Member> for MemberCertificates {
    fn from(Member { id, name, report, refusal, .. }: Member) -> Self {
        let reachable = report.is_some();
        let tls = report.unwrap_or_default().tls;
        let errors = if reachable { tls.errors } else { refusal.into_iter().collect() };
        let certificates = tls.certificates.into_iter().map(Into::into).collect();
        Self { id, name, reachable, errors, certificates }
    }
}

fn show(call: &Call, cluster: ClusterStatus) -> Result<Answer, Problem> {
    let members = cluster.members.into_iter().map(Into::into).collect();
    Answer::json(call.route, &CertificatesBody { object: "certificates", members })
}

async fn status(call: Call) -> Result<Answer, Problem> {
    show(&call, call.app.node.poll_members().await)
}

async fn reload(call: Call) -> Result<Answer, Problem> {
    let EmptyBody {} = call.json()?;
    match record(&call, ClusterRequest::ReloadCertificates).await {
        Err(problem) if problem.status().is_server_error() => {
            tracing::warn!(by = %call.caller()?.id, "this reload may be missing from the audit log");
        }
        recorded => recorded?,
    }
    show(&call, call.app.node.reload_certificates().await)
}
