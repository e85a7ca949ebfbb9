//! Backups on a schedule: `backup.dir`.
//!
//! Each follower makes its own, so that they go on when one node is gone. The leader has purchases to
//! decide and leaves backups to the others, unless it is alone.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use firstcome_raft::Node;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use crate::rfc3339;

/// Length of a time such as `2026-12-23T09-30-00.000Z`.
const TIME_BYTES: usize = 24;
/// Longest pause until the next look at the directory.
const LOOK_PERIOD: Duration = Duration::from_mins(1);

/// Where backups go, and how many there are.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BackupOptions {
    /// The directory; empty: there are none.
    pub dir: String,
    /// Time from one backup of a node to its next.
    pub every: Duration,
    /// Number of backups that are kept of each node.
    pub keep: u64,
    /// Bytes that a backup leaves free on its disk, which may be that of the node.
    pub reserve: u64,
}

impl Default for BackupOptions {
    fn default() -> Self {
        Self { dir: String::new(), every: Duration::from_hours(1), keep: 48, reserve: 0 }
    }
}

/// Makes the backups of one node.
#[derive(Debug, Default)]
pub struct Backups {
    options: BackupOptions,
    /// How long the next one was overdue at the last look.
    overdue_seconds: AtomicU64,
}

impl Backups {
    /// Backups with these options, from [`Backups::run`] on.
    pub fn new(options: BackupOptions) -> Self {
        Self { options, ..Self::default() }
    }

    /// Makes a backup whenever it is time. Returns at once if there is no directory, and never otherwise.
    pub async fn run(&self, node: &Node) {
        let BackupOptions { dir, every, keep, reserve } = &self.options;
        if dir.is_empty() {
            return;
        }
        let files = Files { dir: dir.into(), node: node.name().to_owned(), keep: *keep };
        let before = files.clone();
        let age = apart(move || Ok(before.newest_age())).await.ok().flatten();
        note_backup(node, age, *every);
        let age = age.unwrap_or(*every);
        // From here on without file times: the clock of this machine or of the disk's may jump.
        let (mut since, mut wait) = (Instant::now(), every.saturating_sub(age));
        loop {
            let overdue = since.elapsed().checked_sub(wait);
            self.overdue_seconds.store(overdue.unwrap_or_default().as_secs(), Ordering::Relaxed);
            if overdue.is_some() && !leads_others(node).await {
                match save(node, files.clone(), *reserve).await {
                    Ok(file) => {
                        tracing::info!("a backup is in {}", file.display());
                        note_backup(node, Some(Duration::ZERO), *every);
                        (since, wait) = (Instant::now(), *every);
                    }
                    Err(error) => {
                        tracing::error!(%error, "cannot make a backup in {dir}");
                        // Each attempt reads everything.
                        tokio::time::sleep(*every / 10).await;
                    }
                }
            }
            tokio::time::sleep(LOOK_PERIOD.min(*every)).await;
        }
    }

    /// Adds how long a backup is overdue.
    pub(crate) fn register_metrics(&self, registry: &mut Registry) {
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
    node.note(|notes| {
        notes.backup_at = at;
        notes.backup_stale_at = Some(at.unwrap_or(now).plus(ms(every.saturating_mul(2))));
    });
}

async fn leads_others(node: &Node) -> bool {
    node.leads() && node.cluster(true).await.is_ok_and(|cluster| cluster.members.len() > 1)
}

/// Writes a backup, whole or not at all, and removes those that are too many.
async fn save(node: &Node, files: Files, reserve: u64) -> io::Result<PathBuf> {
    let mut backup = node.backup().await.map_err(io::Error::other)?;
    // Sorts by time, and has no colon, which some file systems refuse.
    let time = rfc3339::format(node.log_time()).replace(':', "-");
    apart(move || {
        fs::create_dir_all(&files.dir)?;
        // Always the same name: what a crash left is written over.
        let part = files.dir.join(format!("{}.part", files.node));
        let mut write = || {
            let mut options = File::options();
            let mut file =
                options.write(true).create(true).truncate(true).mode(0o600).open(&part)?;
            while let Some(bytes) = backup.next_part().map_err(io::Error::other)? {
                let disk = rustix::fs::statvfs(&files.dir)?;
                if disk.f_bavail.saturating_mul(disk.f_frsize) < reserve {
                    return Err(io::Error::other("less than disk.low is free there"));
                }
                file.write_all(&bytes)?;
            }
            file.sync_all()
        };
        write().inspect_err(|_| drop(fs::remove_file(&part)))?;
        let file = files.dir.join(format!("{}.{time}.backup", files.node));
        fs::rename(&part, &file)?;
        File::open(&files.dir)?.sync_all()?;
        files.prune()?;
        Ok(file)
    })
    .await
}

/// Runs work that waits for a disk, which may be far away.
async fn apart<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(io::Error::other)?
}

/// The backups of one node: `NODE.TIME.backup`.
#[derive(Clone)]
struct Files {
    dir: PathBuf,
    node: String,
    keep: u64,
}

impl Files {
    /// All of them, oldest first.
    fn all(&self) -> io::Result<Vec<PathBuf>> {
        let mut found = Vec::new();
        for entry in fs::read_dir(&self.dir)? {
            let entry = entry?;
            let name = entry.file_name();
            let time =
                name.to_str().and_then(|name| name.strip_prefix(&self.node)?.strip_prefix('.'));
            let time = time.and_then(|time| time.strip_suffix(".backup"));
            // The name of another node may begin like this one.
            if time.is_some_and(|time| time.len() == TIME_BYTES) {
                found.push(entry.path());
            }
        }
        found.sort();
        Ok(found)
    }

    /// `None` if there is none, or if its age cannot be told, as when its time is in the future.
    fn newest_age(&self) -> Option<Duration> {
        let newest = self.all().ok()?.pop()?;
        fs::metadata(newest).ok()?.modified().ok()?.elapsed().ok()
    }

    fn prune(&self) -> io::Result<()> {
        let mut all = self.all()?;
        let keep = usize::try_from(self.keep).unwrap_or(usize::MAX);
        all.truncate(all.len().saturating_sub(keep));
        all.iter().try_for_each(fs::remove_file)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_oldest_backups_of_this_node_are_removed() {
        let here = tempfile::tempdir().unwrap();
        let others = ["n1.eu.2026-01-01T00-00-00.000Z.backup", "n1.part", "n10.backup"];
        let own = |day| format!("n1.2026-01-0{day}T00-00-00.000Z.backup");
        for name in others.map(str::to_owned).into_iter().chain((1..=4).map(own)) {
            fs::write(here.path().join(name), "").unwrap();
        }
        let files = Files { dir: here.path().to_owned(), node: "n1".to_owned(), keep: 2 };
        files.prune().unwrap();
        assert_eq!(files.all().unwrap(), [3, 4].map(|day| here.path().join(own(day))));
        assert!(others.iter().all(|name| here.path().join(name).exists()));
    }

    #[test]
    fn a_backup_with_a_time_in_the_future_does_not_put_off_the_next() {
        let here = tempfile::tempdir().unwrap();
        let files = Files { dir: here.path().to_owned(), node: "n1".to_owned(), keep: 2 };
        let file = File::create(here.path().join("n1.2026-01-01T00-00-00.000Z.backup")).unwrap();
        assert!(files.newest_age().is_some());
        let now = file.metadata().unwrap().modified().unwrap();
        file.set_modified(now + Duration::from_hours(24)).unwrap();
        assert_eq!(files.newest_age(), None);
    }
}
