//! The options of a node.

use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use firstcome_domain::kernel::version::Level;
use firstcome_storage::{Disk, PageCheck, system_disk};
use parking_lot::Mutex;

pub use crate::core::batcher::IdleThreads;
use crate::interface::status::CertificateStore;
pub use crate::network::addresses::Peer;
use crate::network::tls::PeerKeys;

/// How a node with an empty directory joins a running cluster.
#[derive(Clone, Debug)]
pub struct JoinOptions {
    /// The peer addresses (`host:port`) of existing cluster members. Only one of them needs to answer.
    pub peers: Vec<String>,
    /// Whether the joining node stays a non-voting learner. Otherwise it becomes a voter once it has
    /// caught up with the leader.
    pub as_learner: bool,
}

/// What a node is waiting for while it starts, for its health checks.
#[derive(Clone, Debug, Default)]
pub struct StartupProgress {
    reason: Arc<Mutex<String>>,
    pub(crate) pages: PageCheck,
}

impl StartupProgress {
    pub(crate) fn waits_for(&self, what: impl Into<String>) {
        *self.reason.lock() = what.into();
    }

    /// Returns a description of what startup is waiting for. It is empty before startup has begun.
    pub fn reason(&self) -> String {
        self.checking().unwrap_or_else(|| self.reason.lock().clone())
    }

    /// Describes how far the background check of the state file's pages has got, or returns `None`
    /// if no check is running.
    pub(crate) fn checking(&self) -> Option<String> {
        let (read, all) = self.pages.progress()?;
        Some(format!("it has checked {} of {} MiB of its files", read >> 20, all >> 20))
    }
}

/// The archive of the committed log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ArchiveOptions {
    /// The directory of the log archive. If it is empty, the log is not archived.
    pub dir: String,
    /// The interval between writes to the log archive.
    pub every: Duration,
    /// How long log archive files are kept.
    pub keep: Duration,
    /// The log size in bytes above which entries are purged even if they have not been archived yet.
    pub backlog_bytes: u64,
}

/// Bytes that are stored with each backup. They may hold secrets, so `Debug` does not print them.
#[derive(Clone)]
pub struct BackupAttachment(pub Arc<[u8]>);

impl std::fmt::Debug for BackupAttachment {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("BackupAttachment")
    }
}

impl Default for ArchiveOptions {
    fn default() -> Self {
        let every = Duration::from_mins(1);
        let keep = Duration::from_hours(14 * 24);
        Self { dir: String::new(), every, keep, backlog_bytes: 4 << 30 }
    }
}

/// Settings of one node.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is a setting of its own")]
pub struct Options {
    /// This node's name. Unless `peers` is empty, it must be the name of one of them.
    pub name: String,
    /// Label of the cluster.
    pub cluster_name: String,
    /// The directory that holds the Raft log and the state database.
    pub data_dir: PathBuf,
    /// The file system that holds `data_dir`. This is the machine's real file system, unless a test
    /// supplies its own.
    pub disk: Arc<dyn Disk>,
    /// The REST API address that this node advertises.
    pub api: String,
    /// The peer address that this node advertises.
    pub peer: String,
    /// Where the peer protocol listens; `None`: a lone development node without a peer port.
    pub peer_listen: Option<SocketAddr>,
    /// How the nodes authenticate each other; needed for a peer port.
    pub peer_keys: PeerKeys,
    /// This node's TLS certificates, for status reports and reloading.
    pub certificates: Option<Arc<dyn CertificateStore>>,
    /// The configured nodes, this one included.
    pub peers: Vec<Peer>,
    /// Whether to form a new cluster of `peers` when all their data directories are empty. A node
    /// without peers forms a cluster by itself.
    pub bootstrap: bool,
    /// Whether a node with an empty data directory asks `peers` to find out if it should form a cluster,
    /// join one or replace a member.
    pub forms_or_joins: bool,
    /// The feature level at which a new cluster starts, provided that all its nodes support that level.
    pub first_level: Level,
    /// The feature levels at which this node sells. Tests change it to stand in for another release.
    pub levels: RangeInclusive<Level>,
    /// Whether a node that is its cluster's only member waits at startup until the application has
    /// checked that the node is not a clone of a host that is still running. See
    /// [`crate::Node::end_original_search`].
    pub awaits_original_search: bool,
    /// If set, a node with an empty data directory asks to join a running cluster, instead of waiting to
    /// be added.
    pub join: Option<JoinOptions>,
    /// How long a node that joins must be in sync before it becomes a voter.
    pub promote_after: Duration,
    /// How long a learner may be silent before the leader removes it.
    pub remove_dead_learner_after: Duration,
    /// Overrides the addresses at which peers are dialled: maps a peer's name to `host:port`.
    pub dial: std::collections::BTreeMap<String, String>,
    /// The interval between the leader's heartbeats.
    pub heartbeat: Duration,
    /// Shortest election timeout.
    pub election_min: Duration,
    /// Longest election timeout, and the leader's lease.
    pub election_max: Duration,
    /// The timeout for opening a TCP connection to a peer.
    pub connect_timeout: Duration,
    /// Timeout of one request to a peer.
    pub rpc_timeout: Duration,
    /// Timeout of one forwarded command.
    pub forward_timeout: Duration,
    /// How long a snapshot transfer may go without progress.
    pub chunk_timeout: Duration,
    /// The maximum number of commands in flight on this node. Further commands are refused as
    /// overloaded.
    pub admission_queue: usize,
    /// How long a caller waits for the commit; then the outcome is unknown.
    pub admission_deadline: Duration,
    /// The size in bytes of redb's page cache for the state file.
    pub state_cache_bytes: usize,
    /// How many bytes of log entries are cached in memory.
    pub log_cache_bytes: usize,
    /// The size of each log segment file.
    pub log_segment_bytes: u64,
    /// Longest time between checkpoints.
    pub checkpoint_interval: Duration,
    /// How many bytes of changes trigger a checkpoint.
    pub checkpoint_bytes: usize,
    /// The number of new entries that triggers a Raft snapshot, after which older log entries can be
    /// purged.
    pub snapshot_entries: u64,
    /// The time after which a Raft snapshot is triggered, if there are any new entries.
    pub snapshot_interval: Duration,
    /// How many entries before the latest Raft snapshot are kept when the log is purged.
    pub retain_entries: u64,
    /// The settings of the log archive, which stores log entries before they are purged.
    pub archive: ArchiveOptions,
    /// Bytes from the embedding program that are stored in the header of each encrypted backup.
    pub backup_attachment: Option<BackupAttachment>,
    /// Whether the node checks every page of the state file and rebuilds its in-memory indexes before it
    /// starts serving.
    pub verify: bool,
    /// Whether a node with damaged data rejoins its cluster with a fresh copy.
    pub repair: bool,
    /// The interval between scrubs, which reread and verify the node's files. It is measured from the
    /// start of one scrub to the start of the next.
    pub scrub_every: Duration,
    /// Whether a command on which the business logic panics is skipped, instead of stopping the node.
    pub skip_failed_commands: bool,
    /// The directory in which a cluster's only voter looks for backups that are newer than its log. If
    /// empty, it looks for none.
    pub backup_dir: String,
    /// The disk counts as almost full when it has fewer free bytes than this.
    pub disk_low_bytes: u64,
    /// The disk counts as slow when its syncs take longer than this on average.
    pub disk_slow: Duration,
    /// The largest offset from the median of the voters' clocks at which this node's clock is still
    /// trusted.
    pub clock_max: Duration,
    /// Added to this node's clock, in ms; for tests of wrong clocks.
    pub clock_offset_ms: i64,
    /// Whether the test clock's offset, [`crate::Application::ahead_ms`], is added to this node's clock.
    /// It is off in production.
    pub follows_test_clock: bool,
    /// Where the node reports what it is waiting for during startup.
    pub starting: StartupProgress,
    /// Counts the idle request threads. If set, a batch of proposals stays open while all of those
    /// threads are busy.
    pub idle_threads: Option<Arc<IdleThreads>>,
}

impl Options {
    /// Returns the default options for a node with this name and data directory.
    pub fn new(name: &str, data_dir: PathBuf) -> Self {
        Self {
            name: name.to_owned(),
            cluster_name: "firstcome".to_owned(),
            data_dir,
            disk: system_disk(),
            api: String::new(),
            peer: String::new(),
            peer_listen: None,
            peer_keys: PeerKeys::default(),
            certificates: None,
            peers: Vec::new(),
            bootstrap: false,
            forms_or_joins: false,
            first_level: Level::KNOWN,
            levels: Level::FLOOR..=Level::KNOWN,
            awaits_original_search: false,
            join: None,
            promote_after: Duration::from_secs(10),
            remove_dead_learner_after: Duration::from_hours(72),
            dial: std::collections::BTreeMap::new(),
            heartbeat: Duration::from_millis(100),
            election_min: Duration::from_millis(400),
            election_max: Duration::from_millis(800),
            backup_attachment: None,
            connect_timeout: Duration::from_secs(1),
            rpc_timeout: Duration::from_secs(1),
            forward_timeout: Duration::from_secs(3),
            chunk_timeout: Duration::from_mins(2),
            admission_queue: 8192,
            admission_deadline: Duration::from_secs(3),
            // redb's resident memory is about 1.7 times this cache size, and the kernel caches the file
            // too.
            state_cache_bytes: 64 << 20,
            log_cache_bytes: 16 << 20,
            log_segment_bytes: 16 << 20,
            checkpoint_interval: Duration::from_secs(1),
            checkpoint_bytes: 16 << 20,
            snapshot_entries: 250_000,
            snapshot_interval: Duration::from_mins(5),
            retain_entries: 1_000_000,
            archive: ArchiveOptions::default(),
            verify: false,
            repair: false,
            scrub_every: Duration::from_hours(24),
            skip_failed_commands: false,
            backup_dir: String::new(),
            disk_low_bytes: 1 << 30,
            disk_slow: Duration::from_millis(50),
            clock_max: Duration::from_millis(500),
            clock_offset_ms: 0,
            follows_test_clock: true,
            starting: StartupProgress::default(),
            idle_threads: None,
        }
    }

    /// Returns how long a link may be silent, or a leader stalled, before that counts as a fault:
    /// longer than TCP needs to recover from a lost packet between distant hosts.
    pub(crate) fn patience(&self) -> Duration {
        (self.election_max * 5 / 2).max(Duration::from_secs(2))
    }
}
