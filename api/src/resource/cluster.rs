//! The cluster.

use firstcome_domain::{Millis, Revision};
use firstcome_raft::{CertificateUsage, ClusterStatus, Member, MemberRole, Node, NodeHash, Quorum};
use serde::Serialize;
use utoipa::ToSchema;

use crate::alarm::{self, Alarm};
use crate::rfc3339;
use crate::words;

/// The cluster as one node sees it.
#[derive(Serialize, ToSchema)]
#[schema(as = Cluster)]
pub(crate) struct ClusterBody {
    /// Always `cluster`.
    #[schema(example = "cluster")]
    object: &'static str,
    /// The cluster's UUID.
    #[schema(example = "0193a5c1-7e2b-7c3d-8f4e-5a6b7c8d9e0f")]
    id: String,
    #[schema(example = "spring-sale")]
    name: String,
    /// The node that responds.
    node: String,
    /// Its id.
    node_id: u64,
    /// The leader's name, or `null`.
    leader: Option<String>,
    /// The leader's id, or `null`.
    leader_id: Option<u64>,
    term: u64,
    /// The last revision that this node has applied.
    revision: u64,
    /// How many more voters may fail before the quorum is lost.
    can_lose: u64,
    /// What an operator should see to, as the node that responds sees it.
    warnings: Vec<String>,
    /// What is wrong with the cluster, and with the members that were asked.
    alarms: Vec<Alarm>,
    feature_level: u16,
    members: Vec<MemberBody>,
}

/// One member. What only the member knows is `null` if it did not respond or was not asked.
#[derive(Serialize, ToSchema)]
#[schema(as = Member)]
pub(crate) struct MemberBody {
    /// Never reused after the member is removed.
    id: u64,
    #[schema(example = "n1")]
    name: String,
    /// Address of its REST API.
    api: String,
    /// Address of its peer protocol.
    peer: String,
    #[schema(value_type = words::MemberRole)]
    role: &'static str,
    /// The last revision it is known to have applied.
    applied: Option<u64>,
    /// How many entries it is known to be behind the leader.
    lag: Option<u64>,
    /// Whether it responded recently.
    reachable: bool,
    /// How long ago the leader heard from it.
    last_contact_ms: Option<u64>,
    /// Whether it fails `/readyz` on purpose.
    drained: Option<bool>,
    /// The release that it runs.
    #[schema(example = "0.1.0")]
    version: Option<String>,
    /// The highest feature level that its release knows.
    feature_level_max: Option<u16>,
    /// Its clock minus the median of the voters.
    clock_offset_ms: Option<i64>,
    disk_free_bytes: Option<u64>,
    log_bytes: Option<u64>,
    state_bytes: Option<u64>,
    /// When it made its newest scheduled backup.
    backup_at: Option<String>,
    /// When the certificate of its REST API expires.
    certificate_expires_at: Option<String>,
}

impl MemberBody {
    /// Shows a member.
    pub(crate) fn of(member: &Member) -> Self {
        let report = member.report.as_ref();
        Self {
            id: member.id,
            name: member.name.clone(),
            api: member.api.clone(),
            peer: member.peer.clone(),
            role: match member.role {
                MemberRole::Voter => "voter",
                MemberRole::Learner => "learner",
            },
            applied: report.map(|it| it.applied),
            lag: member.lag,
            reachable: member.is_reachable(),
            last_contact_ms: member.last_contact.and_then(|ago| ago.as_millis().try_into().ok()),
            drained: report.map(|it| it.is_drained),
            version: report.map(|it| it.release.clone()),
            feature_level_max: report.map(|it| it.level_max),
            clock_offset_ms: report.map(|it| it.clock_offset_ms),
            disk_free_bytes: report.map(|it| it.disk_free_bytes).filter(|free| *free < u64::MAX),
            log_bytes: report.map(|it| it.log_bytes),
            state_bytes: report.map(|it| it.state_bytes),
            backup_at: report.and_then(|it| it.notes.backup_at).map(rfc3339::format),
            certificate_expires_at: report
                .and_then(|it| Some(it.tls.of(CertificateUsage::Api).next()?.expires_at))
                .map(rfc3339::format),
        }
    }
}

impl ClusterBody {
    /// Shows the cluster.
    pub(crate) fn of(node: &Node, status: &ClusterStatus, now: Millis) -> Self {
        Self {
            object: "cluster",
            id: status.cluster_uuid.clone(),
            name: status.cluster_name.clone(),
            node: status.node_name.clone(),
            node_id: status.node_id,
            leader: status.leader.clone(),
            leader_id: status.leader_id,
            term: status.term,
            revision: status.revision,
            can_lose: status.can_lose,
            warnings: status.warnings.clone(),
            alarms: alarm::raised(node, status, now),
            feature_level: status.level,
            members: status.members.iter().map(MemberBody::of).collect(),
        }
    }
}

/// The voters, counted.
#[derive(Serialize, ToSchema)]
#[schema(as = Quorum)]
pub(crate) struct QuorumBody {
    voters: usize,
    /// Voters that respond, keep up and are not drained.
    available: usize,
    /// Voters that are needed to decide anything.
    majority: usize,
    /// How many more may fail.
    can_lose: usize,
}

impl From<Quorum> for QuorumBody {
    fn from(quorum: Quorum) -> Self {
        let Quorum { voters, available } = quorum;
        Self {
            voters,
            available,
            majority: quorum.majority(),
            can_lose: quorum.can_lose().unwrap_or(0),
        }
    }
}

/// State hashes of all members at one revision.
#[derive(Serialize, ToSchema)]
#[schema(as = ClusterHash)]
pub(crate) struct HashBody {
    /// Always `cluster_hash`.
    #[schema(example = "cluster_hash")]
    object: &'static str,
    revision: u64,
    nodes: Vec<NodeHashBody>,
}

/// State hash of one node.
#[derive(Serialize, ToSchema)]
#[schema(as = NodeHash)]
struct NodeHashBody {
    #[schema(example = "n1")]
    name: String,
    /// 32 hex digits; `null` if the node did not respond or no longer knows that revision.
    hash: Option<String>,
}

impl HashBody {
    /// Shows the hashes.
    pub(crate) fn of(revision: Revision, nodes: Vec<NodeHash>) -> Self {
        let nodes = nodes.into_iter().map(|node| NodeHashBody { name: node.name, hash: node.hash });
        Self { object: "cluster_hash", revision: revision.get(), nodes: nodes.collect() }
    }
}
