//! Routes for the cluster: creating the first admin, the setup checklist, status for operators, and
//! changes that admins can make. None of them shows secrets.

mod certs;
pub(crate) mod checklist;
mod connection;
mod diagnosis;
mod host;
mod member;
mod name;
mod restored;
mod setup;
mod test_clock;
mod upgrade;

use std::io;

use axum::body::Body;
use bytes::Bytes;
use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::membership::{LeaderTransferBody, SnapshotBody, Transfer};
use firstcome_api_types::op;
use firstcome_domain::command::{ClusterChange, ClusterRequest};
use firstcome_domain::value::Revision;
use firstcome_domain::{Action, Permission};
use firstcome_raft::ClusterStatus;
use futures_util::stream;

use crate::limit::kind::Budget;
use crate::openapi::spec::MasterKey;
use crate::openapi::spec::{Form, KeyRule, Reads, Spec, parameter};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::request::query::Consistency;
use crate::response::cluster::{cluster_body, hash_body, member_body};
use crate::response::success::ApiResponse;
use crate::route::table::{Route, routes};

/// The route tables of this folder.
pub(super) static TABLES: &[&[Route]] = &[
    certs::ROUTES,
    checklist::ROUTES,
    connection::ROUTES,
    diagnosis::ROUTES,
    host::ROUTES,
    member::ROUTES,
    name::ROUTES,
    restored::ROUTES,
    setup::ROUTES,
    test_clock::ROUTES,
    upgrade::ROUTES,
    ROUTES,
];

const READ: Spec = Spec {
    tag: "cluster",
    permission: Permission::ClusterRead,
    budget: Budget::ClusterStatus,
    ..Spec::GET
};
const CHANGE: Spec = Spec {
    tag: "cluster",
    permission: Permission::ClusterAdmin,
    budget: Budget::Unbounded,
    // Membership and leadership changes bypass the state machine, which stores the result of each
    // ordinary command for retries. So store the whole HTTP response instead.
    key: KeyRule::Stored,
    body_optional: true,
    codes: &[Code::ClusterChangeRejected, Code::NoQuorum, Code::NodeDraining, Code::Overloaded],
    ..Spec::POST
};

routes! {
    with { ..READ }

    /// Returns the status of the cluster. `?consistency=local` works without a leader.
    get_cluster => status;

    /// Lists all members by ID, on one page unless `limit` is sent.
    list_members => members;

    /// Returns the state hash of every member at one revision.
    get_hash {
        budget: StateHash,
        reads: Reads::None,
        query: &[parameter(
            "revision",
            Form::Whole(0, u64::MAX),
            "The revision; default: the last one this node has applied.",
        )],
    } => hash;

    with { ..CHANGE }

    /// Transfers leadership and waits until the new leader is known.
    transfer_leader => transfer;

    /// Takes a snapshot of this node now and compacts its log as far as retention allows.
    take_snapshot => snapshot;

    with { permission: ClusterAdmin, ..READ }

    /// Returns a backup of this node's current state, as a file for `firstcome backup restore`.
    get_backup { reads: Reads::None, master_key: MasterKey::InOutages } => backup;
}

async fn cluster(call: &Call) -> Result<ClusterStatus, Problem> {
    let node = &call.app.node;
    if call.consistency()? == Consistency::Local {
        return Ok(node.cluster(true).await?);
    }
    Ok(call.app.cluster_status.run(node.cluster(false)).await?)
}

async fn status(call: Call) -> Result<ApiResponse, Problem> {
    let cluster = cluster(&call).await?;
    call.shown(&cluster_body(&call.app.node, &cluster, call.now()), Revision::new(cluster.revision))
}

async fn members(call: Call) -> Result<ApiResponse, Problem> {
    let cluster = cluster(&call).await?;
    let members: Vec<_> = cluster.members.iter().map(member_body).collect();
    call.short_list(&members, cluster.revision)
}

async fn hash(call: Call) -> Result<ApiResponse, Problem> {
    let revision: Option<u64> = call.query.typed("revision", "a revision")?;
    let (revision, nodes) = call.app.node.hashes(revision.map(Revision::new)).await?;
    call.shown(&hash_body(revision, nodes), revision)
}

fn rejected(why: String) -> Problem {
    Problem::new(Code::ClusterChangeRejected).detail(why)
}

/// Records a cluster operation in the audit log. Call this before carrying it out, so that no operation
/// goes unrecorded.
async fn record(call: &Call, request: ClusterRequest) -> Result<(), Problem> {
    call.propose(Action::ClusterChange(ClusterChange { request })).await.map(drop)
}

async fn transfer(call: Call) -> Result<ApiResponse, Problem> {
    let Transfer { to } = call.json()?;
    record(&call, ClusterRequest::TransferLeader(to)).await?;
    let leader_id = call.app.node.transfer_leader(to).await?;
    let body = LeaderTransferBody { object: "leader_transfer".into(), leader_id };
    Ok(ApiResponse::json(call.route, &body)?.located("/v1/cluster".to_owned()))
}

async fn snapshot(call: Call) -> Result<ApiResponse, Problem> {
    let EmptyBody {} = call.json()?;
    let revision = call.app.node.snapshot().await?;
    let body = SnapshotBody { object: "snapshot".into(), revision: revision.get() };
    Ok(ApiResponse::json(call.route, &body)?.located("/v1/cluster".to_owned()))
}

/// Streams a backup of this node, generating it while the client reads. Tries to record the request
/// in the audit log first, but continues if that fails.
async fn backup(call: Call) -> Result<ApiResponse, Problem> {
    let place = call.app.streams.enter(call.caller, call.address)?;
    // Continue without the audit entry: a backup is needed most when there is no quorum.
    if record(&call, ClusterRequest::Backup(call.app.node.id())).await.is_err() {
        tracing::warn!(by = %call.caller()?.id, "this backup may be missing from the audit log");
    } else {
        // Wait until this node is up to date, so that a follower's backup includes every write that was
        // acknowledged before the request.
        drop(call.app.node.linearize().await);
    }
    let file = call.app.node.backup().await?;
    tracing::info!("a backup is read from this node");
    let parts = stream::try_unfold((file, place), |(mut file, place)| async move {
        let made = tokio::task::spawn_blocking(move || file.next_part().map(|part| (part, file)));
        // An error aborts the response, so that a partial file is not mistaken for a complete one.
        let made = made.await.map_err(io::Error::other)?;
        let (part, file) = made.map_err(|error| {
            tracing::error!(%error, "a backup was cut off");
            io::Error::other(error)
        })?;
        Ok::<_, io::Error>(part.map(|part| (Bytes::from(part), (file, place))))
    });
    Ok(ApiResponse::stream(call.route, "application/octet-stream", Body::from_stream(parts)))
}
