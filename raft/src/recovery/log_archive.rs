//! Log archiving: copies committed log entries to `backup.archive_dir`, and keeps compaction from
//! purging them until they are copied.
//!
//! Keeping the shop running matters more than a complete archive. So a failure to archive never stops
//! the node, and compaction waits only while there is room for the log to grow. After that, entries are
//! purged without being copied, which leaves a gap in the archive.

use std::error::Error as _;
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use firstcome_domain::{Millis, Revision};
use firstcome_storage::cipher::Encryption;
use firstcome_storage::log_archive::{ArchiveWriter, Batch};
use firstcome_storage::state::Applied;
use firstcome_storage::{Error, Log};

use crate::core::Core;
use crate::core::files;
use crate::format::stored::LogId;
use crate::recovery::offline;
use crate::store::state_machine::meta_of;

/// The maximum total size of the log entries in one archive file, before compression: 8 MiB.
pub(crate) const BATCH_BYTES_MAX: usize = 8 << 20;
/// How long a node waits at shutdown for its last entries to be copied to the log archive, which may be
/// on an unreachable network disk.
const FLUSH_TIME_MAX: Duration = Duration::from_secs(10);

/// Returns the highest log index up to `wanted` that may be purged. Entries that await archiving
/// are kept, unless the backlog is too large or the disk is almost full.
pub(crate) fn purgeable(core: &Core, wanted: u64) -> u64 {
    let options = &core.options.archive;
    let waits = !options.dir.is_empty()
        && core.log.file_bytes() <= options.backlog_bytes
        && !core.disk_space.is_low();
    if waits { wanted.min(core.log_archive.archived()) } else { wanted }
}

/// Periodically copies applied log entries to the log archive, and deletes archive files that are
/// older than the retention period. Records the last error for status reports.
pub(crate) async fn run(core: Arc<Core>) {
    let options = &core.options.archive;
    let ms = |span: Duration| i64::try_from(span.as_millis()).unwrap_or(i64::MAX);
    let started = Instant::now();
    let started_at = Millis::new(core.clock.wall());
    loop {
        // Use the earlier of the local clock and the last applied entry's timestamp, so that a jump in
        // one of them cannot expire the whole archive.
        let now = started_at.plus(ms(started.elapsed())).min(core.state.applied().now);
        let expired = Millis::new(now.get().saturating_sub(ms(options.keep)));
        core.log_archive.begin_round();
        let node = Arc::clone(&core);
        // Prune expired archive files before writing new ones, because pruning frees disk space. Each
        // step runs even if the other fails.
        let round = move || writer(&node).prune(expired).and(catch_up(&node));
        let Ok(ended) = files::spawn_blocking(round).await else { return };
        let error = ended.err().map(|error| match error.source() {
            Some(cause) => format!("{error}: {cause}"),
            None => error.to_string(),
        });
        core.log_archive.end_round(error);
        tokio::time::sleep(options.every).await;
    }
}

/// Copies the remaining applied entries to the log archive at shutdown, within a time limit.
pub(crate) async fn flush(core: &Arc<Core>) {
    let node = Arc::clone(core);
    let round = files::spawn_blocking(move || catch_up(&node));
    let error = match tokio::time::timeout(FLUSH_TIME_MAX, round).await {
        Ok(Ok(Ok(()))) => return,
        Ok(Ok(Err(error))) => error.to_string(),
        Ok(Err(_)) | Err(_) => "the directory does not respond".to_owned(),
    };
    tracing::error!(error, "the archive lacks the newest entries until this node starts again");
}

fn writer(core: &Core) -> ArchiveWriter {
    let options = &core.options;
    ArchiveWriter::new(Path::new(&options.archive.dir), &core.identity, options.disk_low_bytes)
}

/// Copies the applied log entries that the log archive lacks into it. Copies nothing while the
/// encryption keys are missing, or the log lacks the last applied entry.
fn catch_up(core: &Core) -> Result<(), Error> {
    // A node whose data is known to be out of date must not write to the archive, which may already hold
    // the correct entries for the same log indexes.
    if core.health.is_stale() {
        return Ok(());
    }
    let _turn = core.log_archive.writing.lock();
    let writer = writer(core);
    let mut archived = writer.resume()?;
    if archived.is_none() && core.log_archive.archived() > 0 {
        tracing::error!(
            "the archive of this node has vanished: check its disk, and take a backup now"
        );
    }
    core.log_archive.advance(archived.unwrap_or(0));
    let Some(source) = AppliedLog::of(core)? else { return Ok(()) };
    loop {
        let next = archived.map_or(0, |last| last + 1);
        let batch = source.batch(next..=u64::MAX)?;
        let (Some(first), Some(last)) = (batch.entries.first(), batch.entries.last()) else {
            return Ok(());
        };
        let first = first.index;
        let last = last.index;
        writer.write(&batch, source.applied.now, source.encryption.as_ref())?;
        if archived.is_some() && first > next {
            let from = next;
            let to = first - 1;
            tracing::warn!(from, to, "the archive of this node has a gap: take a backup now");
            core.log_archive.count_gap();
        }
        archived = Some(last);
        core.log_archive.advance(last);
    }
}

/// The entries that a node has applied, as the source of archive files.
pub(crate) struct AppliedLog<'c> {
    core: &'c Core,
    pub(crate) applied: Applied,
    pub(crate) encryption: Option<Encryption>,
}

impl<'c> AppliedLog<'c> {
    /// Returns the node's applied log as a source of archive files, or `None` while the encryption keys
    /// are missing or the log lacks the last applied entry.
    pub(crate) fn of(core: &'c Core) -> Result<Option<Self>, Error> {
        let applied = core.state.applied();
        let Some(end) = meta_of(&applied)?.last else { return Ok(None) };
        // Archive nothing unless the log contains the last applied entry. Right after a snapshot
        // install, the log may still hold entries that were never committed.
        if !holds(&core.log, end)? {
            return Ok(None);
        }
        let encryption = core.state.read(|rows| core.cipher.encryption(rows))?;
        Ok(encryption.ok().map(|encryption| Self { core, applied, encryption }))
    }

    /// Reads the first applied entries in `revisions`, as many as fit into one archive file. Skips those
    /// that were purged.
    pub(crate) fn batch(&self, revisions: RangeInclusive<u64>) -> Result<Batch, Error> {
        let end = self.applied.index();
        let (first, last) = revisions.into_inner();
        let entries = self.core.log.read(first..last.min(end) + 1, BATCH_BYTES_MAX)?;
        let hash = match entries.last() {
            Some(last) if last.index < end => self.core.state.hash_at(Revision::new(last.index)),
            _ => Some(self.applied.hash),
        };
        Ok(Batch { entries, hash })
    }
}

/// Returns whether the log contains the entry with exactly this log id. If so, all earlier entries also
/// match those of the leader that wrote it.
fn holds(log: &Log, id: LogId) -> Result<bool, Error> {
    let found = offline::decode(log.read(id.index()..id.index() + 1, BATCH_BYTES_MAX)?)?;
    Ok(found.iter().any(|entry| entry.log_id == id.into_raft()))
}
