//! Reads the log of a stopped node without changing it. This works even if its databases are damaged.

use std::ops::Range;
use std::path::Path;

use bytes::Bytes;

use crate::db::file::FileIdentity;
use crate::dir::{self, Identity};
use crate::disk::Disk;
use crate::error::Error;
use crate::segment::chain::LoadedLog;
use crate::segment::{Entry, Mark, Marks, index, salvage};

/// Bytes of the log that are read at a time: 4 MiB.
const READ_BYTES_MAX: usize = 4 * 1024 * 1024;

/// What the log holds.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LogSummary {
    /// The position of the last purged entry.
    pub purged: Option<Mark>,
    /// The index of the last entry, or of the last purged one if the log is empty.
    pub last: Option<u64>,
    /// Raft's vote.
    pub vote: Option<Bytes>,
    /// Raft's commit position, encoded.
    pub committed: Option<Bytes>,
    /// The number of entries that were not purged.
    pub entries: u64,
    /// The total size in bytes of the entries that were not purged.
    pub bytes: u64,
}

/// The files of a log, opened for reading.
pub struct LogFiles(pub(super) LoadedLog);

impl LogFiles {
    /// Opens the log in a data directory. The caller must hold the directory's lock. If old entries are
    /// damaged, only the entries after the damage are available.
    pub fn open(disk: &dyn Disk, path: &Path) -> Result<Self, Error> {
        let identity = dir::read_identity(disk, path)?;
        let Identity { format, cluster_uuid, node_id, .. } = identity.clone();
        let owner = FileIdentity { format, cluster_uuid, node_id: Some(node_id) };
        let log = salvage::load(disk, path, |disk, path| disk.open_read_only(path), &owner)?;
        dir::check_identity(log.path(), log.identity(), &identity)?;
        Ok(Self(log))
    }

    /// Returns Raft's commit position, encoded.
    pub fn committed(&self) -> Option<&Bytes> {
        self.0.marks.committed.as_ref()
    }

    /// Reads every entry, and returns their count and size together with Raft's vote, commit position
    /// and purge position.
    pub fn summary(&self) -> Result<LogSummary, Error> {
        let mut entries = 0;
        let mut bytes = 0;
        self.entries(0..u64::MAX, &mut |entry| {
            entries += 1;
            bytes += u64::try_from(entry.bytes.len()).unwrap_or(u64::MAX);
            true
        })?;
        let log = &self.0;
        let Marks { vote, committed, purged } = log.marks.clone();
        let last = log.index.last().max(purged.as_ref().map(|mark| mark.index));
        Ok(LogSummary { purged, last, vote, committed, entries, bytes })
    }

    /// Calls `visit` with each log entry in `range`, in order, until it returns `false`. Skips
    /// indexes outside the log.
    pub fn entries(
        &self,
        range: Range<u64>,
        visit: &mut dyn FnMut(Entry) -> bool,
    ) -> Result<(), Error> {
        let log = &self.0;
        let purged = log.marks.purged.as_ref().map_or(0, |mark| mark.index + 1);
        let first = range.start.max(purged).max(log.index.first().unwrap_or(0));
        let Some(last) = log.index.last() else { return Ok(()) };
        let end = range.end.min(last.saturating_add(1));
        let mut next = first;
        while next < end {
            for (segment, row) in log.index.find(next, end - 1, READ_BYTES_MAX)? {
                let go_on = index::read(&segment, &row, |entry| {
                    let index = entry.index;
                    let go_on = !(next..end).contains(&index) || visit(entry);
                    next = next.max(index + 1);
                    go_on
                })?;
                if !go_on {
                    return Ok(());
                }
            }
        }
        Ok(())
    }
}
