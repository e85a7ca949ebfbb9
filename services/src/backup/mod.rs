//! Backups on a schedule, to `backup.dir` or to the bucket of `backup.s3`.
//!
//! Each follower makes its own, so that they go on when one node is gone. The leader has purchases to
//! decide and leaves backups to the others, unless it is alone.

mod bucket;
mod directory;

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use std::{fmt, io};

use firstcome_api_types::rfc3339;
use firstcome_domain::Millis;
use firstcome_raft::Node;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use self::bucket::Bucket;
pub use self::bucket::BucketOptions;
use self::directory::Directory;

/// Longest pause until the next look at whether a backup is due.
const LOOK_PERIOD: Duration = Duration::from_mins(1);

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
    /// How long the next one was overdue at the last look.
    overdue_seconds: AtomicU64,
}

impl Backups {
    /// Whether the settings name a place for backups.
    pub const fn is_scheduled(&self) -> bool {
        self.store.is_some()
    }

    /// Backups with these options, from [`Backups::run`] on. Fails with the setting to correct.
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
        let known = store.list(node.name()).await.unwrap_or_default();
        let age = newest_age(&known, node.log_time());
        note_backup(node, age, *every);
        let age = age.unwrap_or(*every);
        // From here on by the monotonic clock: the others may jump.
        let (mut since, mut wait) = (Instant::now(), every.saturating_sub(age));
        loop {
            let overdue = since.elapsed().checked_sub(wait);
            self.overdue_seconds.store(overdue.unwrap_or_default().as_secs(), Ordering::Relaxed);
            if overdue.is_some() && !leads_others(node).await {
                match store.save(node).await {
                    Ok(name) => {
                        tracing::info!("a backup is in {store}: {name}");
                        if !node.has_order_archive() {
                            tracing::warn!("old backups are kept: this one lacks archived orders");
                        } else if let Err(error) = store.prune(node.name(), &name, *keep).await {
                            tracing::warn!(%error, "cannot remove old backups from {store}");
                        }
                        note_backup(node, Some(Duration::ZERO), *every);
                        (since, wait) = (Instant::now(), *every);
                    }
                    Err(error) => {
                        tracing::error!(%error, "cannot make a backup in {store}");
                        // Each attempt reads everything.
                        tokio::time::sleep(*every / 10).await;
                    }
                }
            }
            tokio::time::sleep(LOOK_PERIOD.min(*every)).await;
        }
    }

    /// Adds how long a backup is overdue.
    pub fn register_metrics(&self, registry: &mut Registry) {
        let overdue = ConstGauge::new(self.overdue_seconds.load(Ordering::Relaxed));
        let help = "How long this node has owed a backup; the leader leaves them to the others";
        registry.register("backup_overdue_seconds", help, overdue);
    }
}

/// Puts the age of this node's newest backup, if it has one, into its report.
fn note_backup(node: &Node, age: Option<Duration>, every: Duration) {
    let ms = |span: Duration| i64::try_from(span.as_millis()).unwrap_or(i64::MAX);
    let now = node.log_time();
    let at = age.map(|age| now.plus(-ms(age)));
    node.update_status(|notes| {
        notes.backup_at = at;
        notes.backup_stale_at = Some(at.unwrap_or(now).plus(ms(every.saturating_mul(2))));
    });
}

async fn leads_others(node: &Node) -> bool {
    node.is_leader() && node.cluster(true).await.is_ok_and(|cluster| cluster.members.len() > 1)
}

/// Where backups are kept, as `NODE.TIME.backup`.
#[derive(Debug)]
enum Store {
    Directory(Directory),
    Bucket(Box<Bucket>),
}

impl Store {
    /// Writes a backup, whole or not at all, and returns its name.
    async fn save(&self, node: &Node) -> io::Result<String> {
        let backup = node.backup().await.map_err(io::Error::other)?;
        let name = name_of(node.name(), node.log_time());
        match self {
            Self::Directory(directory) => directory.put(node.name(), &name, backup).await?,
            Self::Bucket(bucket) => bucket.put(&name, backup).await?,
        }
        Ok(name)
    }

    /// The times of a node's backups, oldest first.
    async fn list(&self, node: &str) -> io::Result<Vec<Millis>> {
        let names = match self {
            Self::Directory(directory) => directory.list().await?,
            Self::Bucket(bucket) => bucket.list(node).await?,
        };
        let mut times: Vec<Millis> = names.iter().filter_map(|name| time_of(node, name)).collect();
        times.sort();
        Ok(times)
    }

    /// Leaves `keep` backups of a node. `saved` is among them, whatever times the others claim.
    async fn prune(&self, node: &str, saved: &str, keep: u64) -> io::Result<()> {
        let newest_first = self.list(node).await?.into_iter().rev().map(|time| name_of(node, time));
        let others = usize::try_from(keep.saturating_sub(1)).unwrap_or(usize::MAX);
        let surplus: Vec<String> = newest_first.filter(|name| name != saved).skip(others).collect();
        for name in surplus {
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

/// Sorts by time, and has no colon, which some file systems refuse.
fn name_of(node: &str, time: Millis) -> String {
    format!("{node}.{}.backup", rfc3339::format(time).replace(':', "-"))
}

/// `None` unless it names a backup of this node.
fn time_of(node: &str, name: &str) -> Option<Millis> {
    let time = name.strip_prefix(node)?.strip_prefix('.')?.strip_suffix(".backup")?;
    let (day, clock) = time.split_once('T')?;
    let time = rfc3339::parse(&format!("{day}T{}", clock.replace('-', ":")))?;
    (name_of(node, time) == name).then_some(time)
}

/// `None` if there is none, or if its time is in the future.
fn newest_age(times: &[Millis], now: Millis) -> Option<Duration> {
    u64::try_from(now.get() - times.last()?.get()).ok().map(Duration::from_millis)
}

/// Runs work that waits for a disk, which may be far away.
async fn apart<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(io::Error::other)?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_the_oldest_backups_of_this_node_are_removed() {
        let here = tempfile::tempdir().unwrap();
        let others = ["n1.eu.2026-01-01T00-00-00.000Z.backup", "n1.part", "n10.backup"];
        let own = |ms| name_of("n1", Millis::new(ms));
        for name in others.map(str::to_owned).into_iter().chain((1..=4).map(own)) {
            std::fs::write(here.path().join(name), "").unwrap();
        }
        let store = Store::Directory(Directory::new(here.path(), 0));
        store.prune("n1", &own(4), 2).await.unwrap();
        assert_eq!(store.list("n1").await.unwrap(), [3, 4].map(Millis::new));
        store.prune("n1", &own(3), 1).await.unwrap();
        assert_eq!(store.list("n1").await.unwrap(), [Millis::new(3)], "the clock went back");
        assert!(others.iter().all(|name| here.path().join(name).exists()));
    }

    #[test]
    fn a_backup_with_a_time_in_the_future_does_not_put_off_the_next() {
        let age_at = |now| newest_age(&[Millis::new(5)], Millis::new(now));
        assert_eq!([7, 4].map(age_at), [Some(Duration::from_millis(2)), None]);
    }
}
