//! The status of a cluster and of its members.

use std::collections::BTreeMap;
use std::time::Duration;

use firstcome_domain::Millis;
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::interface::vitals::{LeaderChange, Link, Vitals};

/// A member's role in the cluster: voter or learner.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum MemberRole {
    /// Counts for majorities.
    #[default]
    Voter,
    /// Receives the log, but does not vote.
    Learner,
}

/// The status of one cluster member.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Member {
    /// The member's Raft node id, which is never reused.
    pub id: u64,
    /// The member's name.
    pub name: String,
    /// The address of the member's REST API.
    pub api: String,
    /// The address at which the member serves the peer protocol.
    pub peer: String,
    /// Voter or learner.
    pub role: MemberRole,
    /// How many log entries the member is behind the leader, if this node knows that.
    pub lag: Option<u64>,
    /// How long ago the leader last heard from the member, or `None` if it never has.
    pub last_contact: Option<Duration>,
    /// The member's own status report; `None` if it did not answer or was not asked.
    pub report: Option<NodeReport>,
    /// The member's log progress and link states; `None` if it was not heard from lately, or its release
    /// does not send them.
    pub vitals: Option<Vitals>,
    /// Why this node and the member were last found incompatible, such as different master keys. It is
    /// cleared when they connect successfully.
    pub refusal: Option<String>,
    /// The faults that the member has detected in itself, as a map from fault name to description.
    /// Unlike the fields of `report`, new kinds of fault need no new version of the peer protocol. If
    /// the member did not respond, the map holds only the data damage that it reported when it stopped
    /// taking part in Raft.
    pub conditions: BTreeMap<String, String>,
}

/// The name of the fault that a node reports when it cannot tell whether its clock is right, and so
/// cannot be elected.
pub const CLOCK_UNDECIDED: &str = "clock_undecided";
/// The name of the fault that a node reports when it has found another process running as the same
/// member, and so serves no requests.
pub const CLONED: &str = "cloned";
/// The name of the fault that a node reports when one of the founding nodes in its settings is not a
/// member of its cluster, but has a Raft log of its own. That log belongs to another shop, or to this
/// one before or after a restore or recovery.
pub const SECOND_SHOP: &str = "second_shop";
/// The condition of a node that waits for other members before it raises the shop to the floor.
pub const BELOW_FLOOR: &str = "below_floor";

/// The name of the fault of a member that has stopped taking part in Raft, because its data is damaged
/// or out of date.
pub const DATA_DAMAGED: &str = "data_damaged";
/// The name of the fault of a member that has stopped, because its committed entries differ from the
/// others'.
pub const DATA_CONFLICT: &str = "data_conflict";
/// The name of the fault that a cluster's only voter reports when it has closed the shop, because a
/// backup or its log archive is newer than its log.
pub const STALE_DATA: &str = "stale_data";
/// The name of the fault that a node reports when it has rejoined after a repair, but is not a voter
/// again yet.
pub const REPAIRING: &str = "repairing";
/// The name of the fault that a learner reports when it is meant to become a voter, but something
/// prevents that.
pub const PROMOTION_BLOCKED: &str = "promotion_blocked";
/// The name of the fault that a node reports when it has skipped a command on which the business logic
/// panicked.
pub const COMMAND_SKIPPED: &str = "command_skipped";

/// A member's report on the checksum scrubs and repairs of its files. Part of the peer protocol.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct DiskReport {
    /// When the member last finished verifying all its files; `None` if it has not done so since it
    /// started.
    pub scrubbed_at: Option<Millis>,
    /// When the member last repaired itself. It is reported only for as long as the member keeps the
    /// damaged files that the repair moved aside.
    pub repaired_at: Option<Millis>,
    /// Whether the member repairs damaged data by itself; `None` if it cannot, because its certificate
    /// file ties it to its member id.
    pub repairs: Option<bool>,
}

/// The lag above which a member counts as behind. A healthy member lags less, even at full load.
const LAG_MAX: u64 = 10_000;

impl Member {
    /// Returns whether the member lags by more than `LAG_MAX` entries, and so must catch up before
    /// the cluster can rely on it. Returns `false` if its lag is unknown.
    pub fn is_behind(&self) -> bool {
        self.lag.is_some_and(|lag| lag > LAG_MAX)
    }

    /// Returns whether the member answers, but reports that it is not ready: it reaches no leader
    /// that commits, has just stepped down, has not caught up, or lags in applying entries.
    pub fn is_unready(&self) -> bool {
        self.is_reachable() && self.vitals.as_ref().is_some_and(|vitals| !vitals.is_ready)
    }

    /// Returns whether the member answers, and says that it is drained.
    pub fn is_drained(&self) -> bool {
        self.report.as_ref().is_some_and(|report| report.is_drained)
    }

    /// Returns whether the member answered the status request. Returns `false` if it was not asked.
    pub const fn is_reachable(&self) -> bool {
        self.report.is_some()
    }
}

/// What a member says about itself. Part of the peer protocol.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts about one node")]
pub struct NodeReport {
    /// The software release that the member runs.
    pub release: String,
    /// The highest feature level that the member's release supports.
    pub level_max: u16,
    /// The last revision (log index) that the member has applied.
    pub applied: u64,
    /// The index of the last entry in the member's log.
    pub last: u64,
    /// If this member is the leader, how long ago it last heard from each member, by id.
    pub heard: BTreeMap<u64, Duration>,
    /// Whether the member is taken out of service. See [`crate::MembershipChange::Drain`].
    pub is_drained: bool,
    /// Whether the member's clock is within `clock.max` of the median of the voters' clocks.
    pub is_clock_fit: bool,
    /// How many ms the member's clock is ahead of the voters' median; 0 until the clocks were compared.
    pub clock_offset_ms: i64,
    /// How many ms the time in the Raft log is ahead of the member's own clock; 0 if it is not ahead.
    pub log_time_ahead_ms: i64,
    /// Whether the member's free disk space is below the setting `disk.low`.
    pub is_disk_low: bool,
    /// The free space on the disk that holds the member's data directory.
    pub disk_free_bytes: u64,
    /// Whether the member's mean log sync time, `sync_time`, is above the setting `disk.slow`.
    pub is_disk_slow: bool,
    /// The mean duration of the member's recent log syncs; zero if there were too few to measure.
    pub sync_time: Duration,
    /// The size of the member's Raft log.
    pub log_bytes: u64,
    /// The size of the member's state file.
    pub state_bytes: u64,
    /// The revision at which a voter's state hash differed from this member's in the last comparison, if
    /// any did.
    pub differs_at: Option<u64>,
    /// Whether the member refuses writes because no majority of the voters agrees on the state hash.
    pub is_disputed: bool,
    /// If this member is the leader, the names of the members whose snapshot transfer keeps restarting.
    pub stuck_snapshots: Vec<String>,
    /// The TLS certificates that the member uses.
    pub tls: TlsReport,
    /// Why the member cannot archive its log, or `None` if there is no such error.
    pub archive_error: Option<String>,
    /// The status of the member's files of archived orders.
    pub order_archive: OrderArchiveStatus,
    /// The part of the report that the application supplies. See [`crate::Node::update_status`].
    pub notes: ApplicationStatus,
}

/// The certificates that a node uses.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct TlsReport {
    /// The node's own certificates, and those of the authorities that it trusts.
    pub certificates: Vec<CertificateInfo>,
    /// The errors that kept the node from loading the current contents of its certificate files.
    pub errors: Vec<String>,
}

impl TlsReport {
    /// Returns the certificates with this usage.
    pub fn of(&self, usage: CertificateUsage) -> impl Iterator<Item = &CertificateInfo> {
        self.certificates.iter().filter(move |it| it.usage == usage)
    }
}

/// The details of a TLS certificate that are reported to operators.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CertificateInfo {
    /// What the certificate is used for.
    pub usage: CertificateUsage,
    /// A prefix of the certificate's SHA-256 hash, in hex.
    pub fingerprint: String,
    /// For a node certificate, the fingerprint of the certificate authority that issued it.
    pub issuer: Option<String>,
    /// When the certificate expires.
    pub expires_at: Millis,
}

/// What a certificate is for.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum CertificateUsage {
    /// A certificate that the node presents to its peers.
    Node,
    /// A certificate authority that signs the certificates of peers.
    Ca,
    /// A certificate that the node presents to API clients.
    Api,
    /// A certificate authority that signs the certificates of API clients.
    ClientCa,
    /// A certificate that is presented to browsers, and that the cluster renews itself.
    Acme,
}

impl CertificateUsage {
    /// Returns the usage's name in responses and metrics.
    pub fn word(self) -> &'static str {
        self.into()
    }

    /// Returns the name of the setting that configures this kind of certificate, such as
    /// `tls.cert`.
    pub const fn setting(self) -> &'static str {
        match self {
            Self::Node => "tls.cert",
            Self::Ca => "tls.ca",
            Self::Api => "tls.api.cert",
            Self::ClientCa => "tls.api.client_ca",
            Self::Acme => "tls.acme.name",
        }
    }
}

/// Access to a node's TLS certificates, which are managed by the application that embeds this crate.
pub trait CertificateStore: std::fmt::Debug + Send + Sync {
    /// Describes the TLS certificates that are in use. Must not block.
    fn report(&self) -> TlsReport;

    /// Reloads the TLS certificates from their files. May block.
    fn reload(&self);
}

/// A member's counts of its files of archived orders, based on the checks that it has made since it
/// started.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct OrderArchiveStatus {
    /// The number of files that the node should have.
    pub listed: u64,
    /// The number of files that have the right checksum.
    pub intact: u64,
    /// The number of files that are absent or damaged.
    pub missing: u64,
}

/// The part of a node's status report that the application supplies, such as the time of the latest
/// backup.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ApplicationStatus {
    /// When the node made its latest scheduled backup.
    pub backup_at: Option<Millis>,
    /// The time at which the node will have missed two scheduled backups; `None` if it has no schedule.
    pub backup_stale_at: Option<Millis>,
    /// The times of the node's latest starts since its last clean shutdown.
    pub starts: Vec<Millis>,
}

/// The cluster as one node sees it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ClusterStatus {
    /// The cluster's UUID.
    pub cluster_uuid: String,
    /// The cluster's name.
    pub cluster_name: String,
    /// The id of the node that reports this status.
    pub node_id: u64,
    /// This node's name.
    pub node_name: String,
    /// The leader's name, if one is known.
    pub leader: Option<String>,
    /// The leader's id, if one is known.
    pub leader_id: Option<u64>,
    /// Raft's term.
    pub term: u64,
    /// Last revision applied here.
    pub revision: u64,
    /// The cluster's feature level: the version of the rules and stored formats that it uses.
    pub level: u16,
    /// Whether this status comes from this node alone, without asking the other members.
    pub is_local: bool,
    /// The point in time, by the log's timestamps, to which a restore or recovery rolled the data back.
    /// It is reported until an operator acknowledges it. See [`crate::Application::restored_to`].
    pub restored_to: Option<Millis>,
    /// By how many ms the cluster's test clock was advanced, if this node is configured to ignore the
    /// test clock; otherwise 0.
    pub ignored_ahead_ms: i64,
    /// How many voters may fail without the cluster losing its quorum. While the set of voters is being
    /// changed, a quorum needs a majority of both the old and the new voters.
    pub can_lose: u64,
    /// What needs an operator's attention, as this node sees it.
    pub warnings: Vec<String>,
    /// All members, by id.
    pub members: Vec<Member>,
    /// The nodes that have left for a repair and have not joined again, as far as they have told this node.
    pub rejoining: Vec<Rejoining>,
    /// The latest leader changes that this node has seen, oldest first.
    pub leader_changes: Vec<LeaderChange>,
}

/// A damaged node in the middle of its repair: its old member id was removed, and it has not rejoined
/// the cluster yet.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Rejoining {
    /// The member id that the node had before its repair.
    pub old_id: u64,
    /// The node's name.
    pub name: String,
    /// The node's peer address.
    pub peer: String,
    /// What the node is waiting for, according to its latest report.
    pub reason: String,
}

impl ClusterStatus {
    /// Returns whether a node that had this member id is [rejoining](Rejoining).
    pub fn is_rejoining(&self, old_id: u64) -> bool {
        self.rejoining.iter().any(|it| it.old_id == old_id)
    }

    /// Returns whether `member` reports that it is not ready while another member is ready. A reachable
    /// member without a health report counts as ready. If no member is ready, returns `false`, because
    /// the cause is then the lack of a working leader rather than a fault of `member`.
    pub fn is_left_out(&self, member: &Member) -> bool {
        member.is_unready()
            && self
                .members
                .iter()
                .any(|it| it.vitals.as_ref().map_or(it.is_reachable(), |it| it.is_ready))
    }

    /// Returns every known link as a tuple: the caller, the member that it calls, and the state of
    /// the link.
    pub fn links(&self) -> impl Iterator<Item = (&Member, &Member, &Link)> + Clone {
        self.members.iter().flat_map(|from| {
            let link = |to: &Member| from.vitals.as_ref()?.links.get(&to.id);
            self.members.iter().filter_map(move |to| Some((from, to, link(to)?)))
        })
    }
}

/// State hash of one node at one revision.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeHash {
    /// The node's name.
    pub name: String,
    /// The state hash as 32 hex digits; `None` if the node did not answer, or no longer remembers the
    /// hash for that revision.
    pub hash: Option<String>,
}
