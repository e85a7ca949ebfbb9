//! Finds one unbroken line in a log that two clones have written.
//!
//! Below feature level 7, nothing in a file says which clone wrote it. Only the state hash shows whether
//! a file continues the ones before it, so each wrong guess costs a replay from the backup.

use std::path::Path;

use firstcome_raft::{Restore, RestoreError};
use firstcome_storage::log_archive::Archive;

/// Begins a restore from the backup and this archive. The outer error is about the backup's file.
type Trial<'a> = &'a dyn Fn(&Archive) -> anyhow::Result<Result<Restore, RestoreError>>;

/// A part of an archive in which each file continues the one before it.
pub(super) struct Line {
    /// The line's files. Some may contain revisions after `end`.
    pub(super) archive: Archive,
    /// The last revision of the line, or of the target if that comes first.
    pub(super) end: u64,
}

/// Returns the longest line after the revision of a backup, or `None` if the log has no fork there.
/// `dir` must hold a failed restore, and is where `trial` restores. It is gone if a line is returned.
pub(super) fn longest(
    archive: &Archive,
    revision: u64,
    dir: &Path,
    trial: Trial<'_>,
) -> anyhow::Result<Option<Line>> {
    let mut lines = Vec::new();
    for branch in archive.branches_after(revision) {
        lines.extend(follow(branch, dir, trial)?);
    }
    Ok(lines.into_iter().max_by_key(|line| line.end))
}

/// Replays a branch, and leaves out each file that does not fit. Returns `None` after other errors.
fn follow(mut archive: Archive, dir: &Path, trial: Trial<'_>) -> anyhow::Result<Option<Line>> {
    loop {
        drop(std::fs::remove_dir_all(dir));
        let reached = trial(&archive)?.map(|restore| restore.reached().index());
        drop(std::fs::remove_dir_all(dir));
        match reached {
            Err(RestoreError::HashDiffers(_, first)) => archive.leave_out(first),
            // This line ends at a gap. The files after the gap belong to the other line of history.
            Ok(end) | Err(RestoreError::Gap(end, _) | RestoreError::ArchiveEnds(end)) => {
                return Ok(Some(Line { archive, end }));
            }
            Err(RestoreError::Storage(_) | RestoreError::BackupTooNew) => return Ok(None),
        }
    }
}
