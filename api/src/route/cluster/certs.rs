//! The certificates of all members. Both routes work without a leader, because a bad certificate
//! may be the reason that there is none.

use firstcome_api_types::certificate::{Certificate, CertificatesBody, MemberCertificates};
use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::op;
use firstcome_api_types::rfc3339;
use firstcome_domain::command::ClusterRequest;
use firstcome_raft::{CertificateInfo, ClusterStatus, Member};

use super::{CHANGE, READ, record};
use crate::openapi::spec::Reads;
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { ..READ }

    /// Returns the certificates that each member shows and trusts.
    get_certificates { reads: Reads::None } => status;

    with { ..CHANGE }

    /// Has every member read its certificates again. Open connections stay.
    reload_certificates { status: 200, is_for_outages: true, codes: &[] } => reload;
}

fn certificate_of(
    CertificateInfo { usage, fingerprint, issuer, expires_at }: CertificateInfo,
) -> Certificate {
    Certificate {
        usage: usage.word().into(),
        fingerprint,
        issuer,
        expires_at: rfc3339::format(expires_at),
    }
}

fn member_certificates(Member { id, name, report, refusal, .. }: Member) -> MemberCertificates {
    let reachable = report.is_some();
    let tls = report.unwrap_or_default().tls;
    let errors = if reachable { tls.errors } else { refusal.into_iter().collect() };
    let certificates = tls.certificates.into_iter().map(certificate_of).collect();
    MemberCertificates { id, name, reachable, errors, certificates }
}

fn show(call: &Call, cluster: ClusterStatus) -> Result<ApiResponse, Problem> {
    let members = cluster.members.into_iter().map(member_certificates).collect();
    ApiResponse::json(call.route, &CertificatesBody { object: "certificates".into(), members })
}

async fn status(call: Call) -> Result<ApiResponse, Problem> {
    show(&call, call.app.node.poll_members().await)
}

async fn reload(call: Call) -> Result<ApiResponse, Problem> {
    let EmptyBody {} = call.json()?;
    match record(&call, ClusterRequest::ReloadCertificates).await {
        Err(problem) if problem.status().is_server_error() => {
            tracing::warn!(by = %call.caller()?.id, "this reload may be missing from the audit log");
        }
        recorded => recorded?,
    }
    show(&call, call.app.node.reload_certificates().await)
}
