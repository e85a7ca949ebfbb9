//! Backups on a schedule: to `backup.dir` or `backup.s3`, and to the bucket of the cluster's connection.
//!
//! Each follower makes its own, so that they go on when one node is gone. The leader has purchases to
//! decide and leaves backups to the others, unless it is alone.
//!
//! - `schedule`: the loop that serves one destination; `store`: what it does there
//! - `directory`, `bucket`: the two kinds of destination
//! - `name`: the names of backups; `retention`: which of them are kept

mod bucket;
mod directory;
mod name;
mod retention;
mod schedule;
mod store;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use firstcome_raft::Node;
use parking_lot::Mutex;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;
use tokio::sync::watch;

pub use self::bucket::BucketOptions;
pub(crate) use self::bucket::{Bucket, BucketLogin};
use self::directory::Directory;
use self::schedule::{Progress, Schedule};
use self::store::Store;
use crate::outbound::check::TestFailure;

/// The condition of a node whose latest attempt at a backup has failed.
pub(crate) const BACKUP_FAILED: &str = "backup_failed";

/// The condition of a node whose latest backup was discarded, because it was not intact.
pub(crate) const BACKUP_DAMAGED: &str = "backup_damaged";

/// The bytes of a backup. Reading them blocks.
type Chunks = Box<dyn Iterator<Item = io::Result<Vec<u8>>> + Send>;

/// Where backups go, and how many there are.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BackupOptions {
    /// The directory, or empty.
    pub dir: String,
    /// A bucket instead of a directory.
    pub s3: BucketOptions,
    /// Time from one backup of a node to its next.
    pub every: Duration,
    /// The most backups that are kept of each node.
    pub keep: u64,
    /// Unless it is zero, older backups are thinned out, and deleted at this age or when space is short.
    pub retention: Duration,
    /// Bytes that a backup leaves free on its disk, which may be that of the node.
    pub reserve: u64,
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
        }
    }
}

/// Makes the backups of one node.
#[derive(Debug, Default)]
pub struct Backups {
    options: BackupOptions,
    /// The destination that the settings name.
    configured: Option<Arc<Store>>,
    /// The bucket of the cluster's connection, unless the settings name a bucket.
    connected: watch::Sender<Option<Arc<Store>>>,
    /// The progress of `configured` and of `connected`; `None` while a destination is unused.
    progress: Mutex<[Option<Progress>; 2]>,
}

impl Backups {
    /// Sets up backups, which start with [`Backups::run`]. The error names the setting to correct.
    pub fn new(options: BackupOptions) -> Result<Self, String> {
        let store = match (options.dir.as_str(), Bucket::new(&options.s3)?) {
            ("", bucket) => bucket.map(|bucket| Store::Bucket(Box::new(bucket))),
            (dir, None) => Some(Store::Directory(Directory::new(dir, options.reserve))),
            (_, Some(_)) => return Err("backup.dir: set either this or backup.s3, not both".into()),
        };
        Ok(Self { options, configured: store.map(Arc::new), ..Self::default() })
    }

    /// Makes scheduled backups, and deletes those that the settings no longer keep. It serves both
    /// the destination in this node's settings and the bucket that is stored in the cluster. Never
    /// returns.
    pub async fn run(&self, node: &Node) {
        let configured = self.run_schedule(node, 0, self.configured.clone());
        let connected = async {
            let mut stores = self.connected.subscribe();
            loop {
                let store = stores.borrow_and_update().clone();
                tokio::select! {
                    () = self.run_schedule(node, 1, store) => {}
                    _ = stores.changed() => {}
                }
            }
        };
        tokio::join!(configured, connected);
    }

    /// Makes scheduled backups in `store`, deletes old ones, and publishes the progress under the
    /// destination index `slot`. Without a store, only clears that progress. Never returns.
    async fn run_schedule(&self, node: &Node, slot: usize, store: Option<Arc<Store>>) {
        let report = |progress| self.report(node, slot, progress);
        report(None);
        let Some(store) = store else { return std::future::pending().await };
        Schedule { node, store: &store, options: &self.options }
            .run(|it| report(Some(it.clone())))
            .await;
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

    /// Sets or clears the backup bucket of the cluster's connection. The bucket is ignored if this
    /// node's settings name their own.
    pub(crate) fn connect(&self, bucket: Option<Bucket>) {
        let store = bucket.filter(|_| !self.is_bucket_configured());
        self.connected.send_replace(store.map(|it| Arc::new(Store::Bucket(Box::new(it)))));
    }

    /// Returns whether the settings name a bucket, which wins over the cluster's connection.
    pub(crate) fn is_bucket_configured(&self) -> bool {
        matches!(self.configured.as_deref(), Some(Store::Bucket(_)))
    }

    /// Returns the store of the bucket that this node uses, and its index in `progress`. A bucket
    /// in the node's settings wins over the cluster's connection. Returns `None` if there is
    /// neither.
    fn bucket(&self) -> Option<(Arc<Store>, usize)> {
        if self.is_bucket_configured() {
            return self.configured.clone().zip(Some(0));
        }
        self.connected.borrow().clone().zip(Some(1))
    }

    /// Returns the address of the backup bucket that this node uses, or `None` if it has none.
    pub(crate) fn bucket_summary(&self) -> Option<String> {
        self.bucket().map(|(store, _)| store.to_string())
    }

    /// Returns the error of this node's latest backup to its bucket, if that backup failed or is
    /// taking too long.
    pub(crate) fn bucket_failure(&self) -> Option<String> {
        let (_, slot) = self.bucket()?;
        self.progress.lock()[slot].as_ref()?.failure.clone()
    }

    /// Tests this node's backup bucket by uploading, listing and deleting a small file. Returns
    /// `None` if the node has no bucket.
    pub(crate) async fn test_bucket(&self) -> Option<Result<(), TestFailure>> {
        let (store, _) = self.bucket()?;
        let Store::Bucket(bucket) = &*store else { return None };
        Some(bucket.test().await)
    }

    /// Returns whether backups go only to a local disk, with `backup.retention` set, as `init` and
    /// `join` configure them. Returns `false` without that setting: such a directory was chosen by
    /// the operator, and may be copied elsewhere.
    pub fn stay_on_host(&self) -> bool {
        let is_local = self.progress.lock()[0].as_ref().is_some_and(|it| !it.is_remote);
        is_local && !self.options.retention.is_zero() && self.bucket().is_none()
    }

    /// Registers a metric of how long a backup is overdue.
    pub fn register_metrics(&self, registry: &mut Registry) {
        let all = self.progress.lock();
        let overdue = all.iter().flatten().map(|it| it.due_at.elapsed()).max().unwrap_or_default();
        let help = "How long this node has owed a backup; the leader leaves them to the others";
        registry.register("backup_overdue_seconds", help, ConstGauge::new(overdue.as_secs()));
    }
}

/// Runs blocking I/O on another thread, because the disk may be remote and slow.
async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(io::Error::other)?
}
