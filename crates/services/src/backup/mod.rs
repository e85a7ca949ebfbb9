//! Backups on a schedule: to `backup.dir` or `backup.s3`, and to the bucket that is configured for the
//! whole cluster. That shared bucket also holds the Raft log, and records which
//! instance of the shop is the live one after a restore.
//!
//! Each follower makes its own backups, so that backups continue when a node is lost. The leader is busy
//! with purchases, and makes a backup only if it is alone, or if restoring the uploaded log needs one.
//!
//! - `schedule`: the loop that serves one destination; `store`: what it does there
//! - `directory`, `bucket`: the two kinds of destination; `shared`: the cluster's shared bucket
//! - `new_backup`: the bytes of a backup; `name`: its name; `retention`: which of them are kept
//! - `shop_files`: the names in a shared bucket; `claims`: fencing, which decides who may use them
//! - `listing`: how a node compares itself with the bucket; `changes`: what is worth an upload
//! - `leadership`: the leader's work; `uploader`: its log uploads; `upkeep`: its hourly maintenance
//! - `gate`: how calls to external services wait for a log upload; `watchdog`: when they stop waiting
//! - `notes`: what nodes tell each other about the bucket

mod bucket;
mod changes;
mod claims;
mod directory;
mod error;
mod gate;
mod leadership;
mod listing;
mod name;
mod new_backup;
mod notes;
mod retention;
mod schedule;
mod shared;
mod shop_files;
mod store;
mod upkeep;
mod uploader;
mod watchdog;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use firstcome_raft::{ArchiveOptions, Mode, Node};
use parking_lot::Mutex;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

pub use self::bucket::{Bucket, BucketLogin, BucketOptions};
pub(crate) use self::claims::ClaimState;
pub use self::claims::{Claim, Claims};
use self::directory::Directory;
pub use self::error::{BackupError, BucketError};
pub use self::gate::{BucketGate, keeps_history};
use self::leadership::Tenure;
pub(crate) use self::listing::Conflict;
pub use self::name::BackupId;
pub(crate) use self::new_backup::NewBackup;
pub use self::notes::release_refunds;
use self::schedule::{Progress, Schedule};
pub(crate) use self::shared::SharedBucket;
pub use self::shop_files::{COPY_PREFIX, Contents, ListedBackup, ShopFiles, reach};
use self::store::Store;
use crate::outbound::check::TestFailure;

/// How often a node checks whether the shop has closed or reopened.
const HOLD_PERIOD: Duration = Duration::from_secs(1);
/// How long `doctor` waits for the check of whether the bucket's access key has read permission.
const PROBE_TIME: Duration = Duration::from_secs(2);

/// The name of the condition that a leader reports when its requests to the backup bucket fail, or are
/// too slow.
pub(crate) const BUCKET_FAILING: &str = "bucket_failing";

/// The name of the condition that a node reports if its latest attempt at a backup has failed.
pub(crate) const BACKUP_FAILED: &str = "backup_failed";

/// The name of the condition that a node reports if it discarded its latest backup as damaged.
pub(crate) const BACKUP_DAMAGED: &str = "backup_damaged";

/// An iterator over the bytes of a backup, in chunks. Reading the next chunk blocks the thread.
type Chunks = Box<dyn Iterator<Item = io::Result<Vec<u8>>> + Send>;

/// The backup settings: where backups go, how often they are made, and how many are kept.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BackupOptions {
    /// The directory that receives the backups, or empty if there is none.
    pub dir: String,
    /// The S3 bucket that receives the backups instead of a directory.
    pub s3: BucketOptions,
    /// The interval between a node's scheduled backups.
    pub every: Duration,
    /// The maximum number of backups to keep for each node.
    pub keep: u64,
    /// The age at which backups are deleted. If it is not zero, older backups are also thinned out, and
    /// deleted early when disk space is short.
    pub retention: Duration,
    /// The free space, in bytes, that a backup must leave on its disk. The node's data may be on the
    /// same disk.
    pub reserve: u64,
    /// Whether the leader uploads the log to the backup bucket that is configured for the whole cluster.
    pub upload_log: bool,
    /// How long the uploaded log is kept in the bucket.
    pub log_keep: Duration,
}

impl Default for BackupOptions {
    fn default() -> Self {
        Self {
            dir: String::new(),
            s3: BucketOptions::default(),
            every: Duration::from_hours(1),
            keep: 48,
            retention: Duration::ZERO,
            reserve: 0,
            upload_log: true,
            log_keep: ArchiveOptions::default().keep,
        }
    }
}

/// Makes one node's backups, and uploads the log to the backup bucket while that node is the leader.
#[derive(Debug)]
pub struct Backups {
    options: BackupOptions,
    /// The backup directory or bucket that this node's own settings name.
    configured: Option<Store>,
    /// The backup bucket that is configured for the whole cluster. `None` if there is none, or if this
    /// node's settings name their own bucket.
    connected: watch::Sender<Option<Arc<SharedBucket>>>,
    /// The backup status of the destination in this node's settings, and then of the cluster's shared
    /// bucket. An entry is `None` while its destination is unused.
    progress: Mutex<[Option<Progress>; 2]>,
    gate: Arc<BucketGate>,
    /// If the shared bucket needs a backup at once, the revision that the backup must reach.
    wanted_revision: Mutex<Option<u64>>,
    tenure: Mutex<Tenure>,
}

impl Default for Backups {
    fn default() -> Self {
        Self::with(BackupOptions::default(), None)
    }
}

impl Backups {
    /// Sets up backups, which start with [`Backups::run`]. The error names the setting to correct.
    pub fn new(options: BackupOptions) -> Result<Self, String> {
        let configured = match (options.dir.as_str(), Bucket::new(&options.s3)?) {
            ("", bucket) => bucket.map(|bucket| Store::Bucket(Arc::new(bucket))),
            (dir, None) => Some(Store::Directory(Directory::new(dir, options.reserve))),
            (_, Some(_)) => return Err("backup.dir: set either this or backup.s3, not both".into()),
        };
        Ok(Self::with(options, configured))
    }

    fn with(options: BackupOptions, configured: Option<Store>) -> Self {
        let uses_shared_bucket = !matches!(configured, Some(Store::Bucket(_)));
        Self {
            options,
            configured,
            connected: watch::Sender::default(),
            progress: Mutex::default(),
            gate: Arc::new(BucketGate::new(uses_shared_bucket)),
            wanted_revision: Mutex::default(),
            tenure: Mutex::default(),
        }
    }

    /// Returns the gate that delays calls to external services until the backup bucket has the log
    /// entries that caused them.
    pub const fn gate(&self) -> &Arc<BucketGate> {
        &self.gate
    }

    /// Holds back automatic refunds until the backup bucket has responded: see [`release_refunds`]. Call
    /// this before the payment worker starts.
    pub(crate) fn hold_refunds(&self, node: &Node) {
        node.set_unconfirmed(!self.is_bucket_configured());
    }

    /// Makes scheduled backups, and deletes those that the retention settings no longer keep. Does this
    /// both for the destination in this node's settings and for the cluster's shared bucket, which is
    /// left alone while the shop is closed. Never returns.
    pub async fn run(&self, node: &Node) {
        let unwanted = Mutex::default();
        let configured = self.run_schedule(node, 0, self.configured.clone(), &unwanted);
        let connected = async {
            let mut buckets = self.connected.subscribe();
            loop {
                let is_closed = || node.is_in(Mode::OnHold) || node.is_in(Mode::Stale);
                let was_closed = is_closed();
                let connected = buckets.borrow_and_update().clone();
                let bucket = if was_closed { None } else { connected };
                let closed_or_reopened = async {
                    while is_closed() == was_closed {
                        sleep(HOLD_PERIOD).await;
                    }
                };
                tokio::select! {
                    biased;
                    () = closed_or_reopened => {}
                    _ = buckets.changed() => {}
                    () = self.run_schedule(node, 1, bucket.map(Store::Shared), &self.wanted_revision) => {}
                }
            }
        };
        let notes = notes::exchange(node, &self.gate);
        tokio::join!(configured, connected, self.keep_history(node), notes);
    }

    /// Makes scheduled backups in `store`, deletes old ones, and publishes the progress under the
    /// destination index `slot`. Without a store, only clears that progress. Never returns.
    async fn run_schedule(
        &self,
        node: &Node,
        slot: usize,
        store: Option<Store>,
        wanted_revision: &Mutex<Option<u64>>,
    ) {
        let report = |progress| self.report(node, slot, progress);
        report(None);
        let Some(store) = store else { return std::future::pending().await };
        let schedule = Schedule { node, store: &store, options: &self.options, wanted_revision };
        Box::pin(schedule.run(|it| report(Some(it.clone())))).await;
    }

    /// Requests that this node upload a backup that reaches at least `revision`.
    fn want_backup(&self, revision: u64) {
        let mut wanted = self.wanted_revision.lock();
        *wanted = (*wanted).max(Some(revision));
    }

    /// Sets or clears the progress of the backup destination with index `slot`, and updates the
    /// node's backup status and failure condition. Backups count as stale as soon as either
    /// destination is, so that local backups cannot hide a failing bucket.
    fn report(&self, node: &Node, slot: usize, progress: Option<Progress>) {
        let mut all = self.progress.lock();
        all[slot] = progress;
        let served = || all.iter().flatten();
        node.update_status(|notes| {
            notes.backup_at = served().filter_map(|it| it.made_at).max();
            notes.backup_stale_at = served().map(|it| it.stale_at).min();
        });
        node.set_condition(
            BACKUP_DAMAGED,
            served().filter(|it| it.is_damaged).find_map(|it| it.failure.clone()),
        );
        node.set_condition(BACKUP_FAILED, served().find_map(|it| it.failure.clone()));
    }

    /// Sets or clears the backup bucket that is configured for the whole cluster. Does nothing if this
    /// node's own settings name a bucket.
    pub(crate) fn connect(&self, bucket: Option<SharedBucket>) {
        if !self.is_bucket_configured() {
            self.connected.send_replace(bucket.map(Arc::new));
        }
    }

    /// Returns whether this node's settings name a bucket, which overrides the one configured for the
    /// whole cluster.
    pub(crate) const fn is_bucket_configured(&self) -> bool {
        matches!(self.configured, Some(Store::Bucket(_)))
    }

    /// Returns the backup bucket that is configured for the whole cluster, if this node uses it.
    pub(crate) fn shared(&self) -> Option<Arc<SharedBucket>> {
        self.connected.borrow().clone()
    }

    /// Returns the backup bucket that this node uses, and its index in `progress`. A bucket in the
    /// node's own settings overrides the one configured for the whole cluster. Returns `None` if there
    /// is neither.
    fn bucket(&self) -> Option<(Bucket, usize)> {
        match &self.configured {
            Some(Store::Bucket(bucket)) => Some((Bucket::clone(bucket), 0)),
            _ => self.shared().map(|shared| (shared.bucket.clone(), 1)),
        }
    }

    /// Returns the address of the backup bucket that this node uses, or `None` if it has none.
    pub(crate) fn bucket_summary(&self) -> Option<String> {
        self.bucket().map(|(bucket, _)| format!("{bucket:?}"))
    }

    /// Returns `doctor`'s advice about the cluster's backup bucket: a missing read permission, and
    /// external calls that went ahead without waiting for the bucket.
    pub async fn advice(&self, node: &Node) -> Vec<String> {
        let on_calls = notes::advice_on_unprotected_calls(node, &self.gate);
        let (on_key, on_calls) = tokio::join!(self.advice_on_key(), on_calls);
        on_key.into_iter().chain(on_calls).collect()
    }

    /// Returns advice to grant read permission to the bucket's access key, if the bucket has refused a
    /// read.
    async fn advice_on_key(&self) -> Option<String> {
        let bucket = self.shared()?.with_short_retries();
        let Ok(Ok(Some(false))) = timeout(PROBE_TIME, bucket.files().may_read()).await else {
            return None;
        };
        let advice = "The bucket's key may not read, so backups there are not verified, and a restore \
                      needs another key. Give it the permission s3:GetObject.";
        Some(advice.to_owned())
    }

    /// Returns the error of this node's latest backup to its bucket, if that backup failed or is
    /// taking too long.
    pub(crate) fn bucket_failure(&self) -> Option<String> {
        let (_, slot) = self.bucket()?;
        self.progress.lock()[slot].as_ref()?.failure.clone()
    }

    /// Tests this node's backup bucket by uploading, listing and deleting a small file. Returns
    /// `None` if the node has no bucket, and otherwise any warning.
    pub(crate) async fn test_bucket(&self) -> Option<Result<Option<String>, TestFailure>> {
        Some(self.bucket()?.0.test().await)
    }

    /// Returns whether backups go only to a local disk, as in the default setup from `init` and `join`.
    /// Returns `false` if `backup.retention` is not set, because the operator then chose the backup
    /// directory, and may be copying it to another machine.
    pub fn stay_on_host(&self) -> bool {
        let is_local = self.progress.lock()[0].as_ref().is_some_and(|it| !it.is_remote);
        is_local && !self.options.retention.is_zero() && self.bucket().is_none()
    }

    /// Registers the metrics of overdue backups, and of external calls that went ahead without waiting
    /// for the bucket.
    pub fn register_metrics(&self, registry: &mut Registry) {
        let all = self.progress.lock();
        let overdue = all.iter().flatten().map(|it| it.due_at.elapsed()).max().unwrap_or_default();
        let help = "How long a scheduled backup has been overdue on this node; the leader leaves backups to the others";
        registry.register("backup_overdue_seconds", help, ConstGauge::new(overdue.as_secs()));
        let calls = ConstCounter::new(self.gate.unprotected_calls().count);
        let help =
            "Payment calls, mails, webhooks and draws that did not wait for a failing bucket";
        registry.register("bucket_bypassed_calls", help, calls);
    }
}

/// Runs blocking I/O on another thread, because the disk may be remote and slow.
async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(io::Error::other)?
}

fn millis(span: Duration) -> i64 {
    i64::try_from(span.as_millis()).unwrap_or(i64::MAX)
}
