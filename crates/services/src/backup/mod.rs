//! Backups on a schedule, to `backup.dir` or to the bucket of `backup.s3`.
//!
//! Each follower makes its own, so that they go on when one node is gone. The leader has purchases to
//! decide and leaves backups to the others, unless it is alone.

mod bucket;
mod directory;
mod name;

use std::time::{Duration, Instant};
use std::{fmt, io, iter};

use firstcome_domain::View as _;
use firstcome_domain::keyring::Keyring;
use firstcome_raft::Node;
use parking_lot::Mutex;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use self::bucket::Bucket;
pub use self::bucket::BucketOptions;
use self::directory::Directory;
use self::name::{BackupId, newest_age, surplus};
use crate::after_restore::is_on_hold;

/// The longest pause between two checks for a due backup.
const LOOK_PERIOD: Duration = Duration::from_mins(1);
/// The pause before a node that has not caught up checks again.
const CATCH_UP_PERIOD: Duration = Duration::from_millis(200);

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
    /// Number of backups that are kept of each node.
    pub keep: u64,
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
            reserve: 0,
        }
    }
}

/// Makes the backups of one node.
#[derive(Debug, Default)]
pub struct Backups {
    options: BackupOptions,
    store: Option<Store>,
    /// `None` until [`Backups::run`] has looked for earlier backups.
    newest: Mutex<Option<Age>>,
}

/// The age of a backup. It uses the monotonic clock, because wall-clock time may jump.
#[derive(Clone, Copy, Debug)]
struct Age {
    was: Duration,
    at: Instant,
}

impl Backups {
    /// Whether the settings name a place for backups.
    pub const fn is_scheduled(&self) -> bool {
        self.store.is_some()
    }

    /// Sets up backups, which start with [`Backups::run`]. The error names the setting to correct.
    pub fn new(options: BackupOptions) -> Result<Self, String> {
        let store = match (options.dir.as_str(), Bucket::new(&options.s3)?) {
            ("", bucket) => bucket.map(|bucket| Store::Bucket(Box::new(bucket))),
            (dir, None) => Some(Store::Directory(Directory::new(dir, options.reserve))),
            (_, Some(_)) => return Err("backup.dir: set either this or backup.s3, not both".into()),
        };
        Ok(Self { options, store, ..Self::default() })
    }

    /// Makes a backup whenever it is time. Returns at once if they are off, and never otherwise.
    pub async fn run(&self, node: &Node) {
        let Some(store) = &self.store else { return };
        let BackupOptions { every, keep, .. } = &self.options;
        // A bucket that cannot be reached takes long to list, and backups are scheduled meanwhile too.
        self.note_backup(node, None);
        let known = store.list(node.name()).await.unwrap_or_default();
        let age = newest_age(&known, node.incarnation(), node.log_time());
        self.note_backup(node, age);
        loop {
            if self.overdue().is_some() && !leads_others(node).await {
                if !has_caught_up(node).await {
                    tokio::time::sleep(CATCH_UP_PERIOD).await;
                    continue;
                }
                match store.save(node).await {
                    Ok(saved) => {
                        self.note_backup(node, Some(Duration::ZERO));
                        tracing::info!("a backup is in {store}: {}", saved.name(node.name()));
                        if !node.has_order_archive() {
                            tracing::warn!("old backups are kept: this one lacks archived orders");
                        } else if is_on_hold(node) {
                            tracing::info!("old backups are kept until the shop is opened");
                        } else if let Err(error) = store.prune(node.name(), saved, *keep).await {
                            tracing::warn!(%error, "cannot remove old backups from {store}");
                        }
                    }
                    Err(error) => {
                        let hint = (error.kind() == io::ErrorKind::ReadOnlyFilesystem)
                            .then_some("under systemd, add the directory to ReadWritePaths");
                        tracing::error!(%error, hint, "cannot make a backup in {store}");
                        // Waits before retrying, because each attempt reads the whole state.
                        tokio::time::sleep(*every / 10).await;
                    }
                }
            }
            tokio::time::sleep(LOOK_PERIOD.min(*every)).await;
        }
    }

    /// Registers a metric of how long a backup is overdue.
    pub fn register_metrics(&self, registry: &mut Registry) {
        let overdue = ConstGauge::new(self.overdue().unwrap_or_default().as_secs());
        let help = "How long this node has owed a backup; the leader leaves them to the others";
        registry.register("backup_overdue_seconds", help, overdue);
    }

    /// How long the next backup has been due, if it is.
    fn overdue(&self) -> Option<Duration> {
        let Age { was, at } = (*self.newest.lock())?;
        was.saturating_add(at.elapsed()).checked_sub(self.options.every)
    }

    /// Records the age of this node's newest backup, here and in the node's report. Without a
    /// backup, the next is due at once.
    fn note_backup(&self, node: &Node, age: Option<Duration>) {
        let every = self.options.every;
        *self.newest.lock() = Some(Age { was: age.unwrap_or(every), at: Instant::now() });
        let ms = |span: Duration| i64::try_from(span.as_millis()).unwrap_or(i64::MAX);
        let now = node.log_time();
        let at = age.map(|age| now.plus(-ms(age)));
        node.update_status(|notes| {
            notes.backup_at = at;
            notes.backup_stale_at = Some(at.unwrap_or(now).plus(ms(every.saturating_mul(2))));
        });
    }
}

/// Whether the node is worth backing up. A new member starts empty, and its backup would count as
/// fresh, and replace a real one. Without a leader, any state that the node has is saved.
async fn has_caught_up(node: &Node) -> bool {
    let has_rows = || matches!(node.read(|rows| rows.get::<Keyring>(())), Ok(Some(_)));
    (node.leader_name().is_none() || node.linearize().await.is_ok()) && has_rows()
}

async fn leads_others(node: &Node) -> bool {
    node.is_leader() && node.cluster(true).await.is_ok_and(|cluster| cluster.members.len() > 1)
}

/// Where backups are kept.
#[derive(Debug)]
enum Store {
    Directory(Directory),
    Bucket(Box<Bucket>),
}

impl Store {
    /// Writes a backup, whole or not at all.
    async fn save(&self, node: &Node) -> io::Result<BackupId> {
        let mut backup = node.backup().await.map_err(io::Error::other)?;
        let next = move || backup.next_part().map_err(io::Error::other).transpose();
        let chunks: Chunks = Box::new(iter::from_fn(next));
        let id = BackupId { incarnation: node.incarnation(), time: node.log_time() };
        let name = id.name(node.name());
        match self {
            Self::Directory(directory) => directory.put(node.name(), &name, chunks).await?,
            Self::Bucket(bucket) => bucket.put(&name, chunks).await?,
        }
        Ok(id)
    }

    /// A node's backups, of all incarnations.
    async fn list(&self, node: &str) -> io::Result<Vec<BackupId>> {
        let names = match self {
            Self::Directory(directory) => directory.list().await?,
            Self::Bucket(bucket) => bucket.list(node).await?,
        };
        Ok(names.iter().filter_map(|name| BackupId::parse(node, name)).collect())
    }

    /// Leaves `keep` backups of a node, with `saved` among them.
    async fn prune(&self, node: &str, saved: BackupId, keep: u64) -> io::Result<()> {
        for id in surplus(self.list(node).await?, saved, keep) {
            let name = id.name(node);
            match self {
                Self::Directory(directory) => directory.remove(&name).await?,
                Self::Bucket(bucket) => bucket.remove(&name).await?,
            }
        }
        Ok(())
    }
}

impl fmt::Display for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Directory(directory) => write!(f, "{}", directory.path.display()),
            Self::Bucket(bucket) => write!(f, "{bucket:?}"),
        }
    }
}

/// Runs blocking I/O on another thread, because the disk may be remote and slow.
async fn apart<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(io::Error::other)?
}
