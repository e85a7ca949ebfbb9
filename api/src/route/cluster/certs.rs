//! The certificates of all members. Status and reload work without a leader, because a bad certificate
//! may be the reason that there is none.

use firstcome_api_types::certificate::{
    AcmeBody, Certificate, CertificatesBody, MemberCertificates,
};
use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::op;
use firstcome_api_types::rfc3339;
use firstcome_domain::Action;
use firstcome_domain::command::{CertificateRenew, ClusterRequest};
use firstcome_raft::{CertificateInfo, ClusterStatus, Member};
use firstcome_services::acme;

use super::{CHANGE, READ, record, rejected};
use crate::openapi::spec::MasterKey;
use crate::openapi::spec::Reads;
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { ..READ }

    /// Returns the certificates that each member presents and trusts.
    get_certificates { reads: Reads::None, master_key: MasterKey::Accepted } => status;

    with { ..CHANGE }

    /// Reloads the certificates on every member. Existing connections stay open.
    reload_certificates { status: 200, master_key: MasterKey::InOutages, codes: &[] } => reload;

    /// Orders a new certificate for each of the shop's names now. `GET /v1/cluster/certs` shows the
    /// result.
    renew_certificate { status: 202, master_key: MasterKey::Accepted } => renew;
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
    let mut all = acme_statuses(call)?.into_iter();
    let acme = all.next();
    let other_names = all.collect();
    ApiResponse::json(
        call.route,
        &CertificatesBody { object: "certificates".into(), members, acme, other_names },
    )
}

/// Returns the ACME certificate status of the shop's primary DNS name, if it has one.
pub(super) fn acme_status(call: &Call) -> Result<Option<AcmeBody>, Problem> {
    Ok(acme_statuses(call)?.into_iter().next())
}

fn acme_statuses(call: &Call) -> Result<Vec<AcmeBody>, Problem> {
    let read = call.read_applied(|rows| {
        let names = call.app.options.site.names(rows).unwrap_or_default();
        names.all.iter().map(|entry| acme::status(rows, entry, call.now())).collect()
    });
    Ok(read?.value)
}

async fn renew(call: Call) -> Result<ApiResponse, Problem> {
    let EmptyBody {} = call.json()?;
    if !call.app.options.site.orders_certificates() {
        return Err(rejected("this node orders no certificate: set tls.acme.name".to_owned()));
    }
    let reply = call.propose(Action::CertificateRenew(CertificateRenew)).await?;
    call.await_applied(&reply).await?;
    call.wrote(&acme_status(&call)?, &reply)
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
