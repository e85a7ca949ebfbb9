//! Reads the intact end of a log whose older frames are damaged or missing.
//!
//! At each checkpoint of the state, the log writes a frame that repeats the Raft vote and records the
//! log's last index. If such a frame follows the damage, it can prove that the checkpoint already
//! includes all the lost entries.

use std::path::Path;

use super::chain::{self, Gap, LoadedLog, Open, Replay};
use super::frame;
use crate::db::file::FileIdentity;
use crate::disk::Disk;
use crate::error::Error;

/// Reads the log of `owner`, without writing. Skips damaged frames if the intact ones after them include
/// the Raft vote. The caller must then check [`LoadedLog::require_covered`].
pub(crate) fn load(
    disk: &dyn Disk,
    dir: &Path,
    open: Open,
    owner: &FileIdentity,
) -> Result<LoadedLog, Error> {
    match chain::load(disk, dir, open) {
        Err(error @ Error::Corrupt { .. }) => {
            intact_end(disk, dir, open, owner, &error).ok_or(error)
        }
        loaded => loaded,
    }
}

fn intact_end(
    disk: &dyn Disk,
    dir: &Path,
    open: Open,
    owner: &FileIdentity,
    error: &Error,
) -> Option<LoadedLog> {
    let mut numbers: Vec<u64> =
        disk.list(dir).ok()??.iter().filter_map(|name| chain::number(name)).collect();
    numbers.sort_unstable();
    // Where the next attempt starts reading: `first` is an index into `numbers`, and `at` is an offset
    // in that segment.
    let mut first = 0;
    let mut at = 0;
    loop {
        let mut replay = Replay::resuming(at, owner);
        match replay.segments(disk, dir, open, numbers.get(first..)?) {
            Ok(abandoned) => {
                let (Some(known_from), Some(_)) = (replay.known_from, &replay.marks.vote) else {
                    return None;
                };
                let segment = numbers[first].saturating_sub(u64::from(at == 0));
                let mut log = replay.end(abandoned).ok()?;
                log.abandoned.extend(numbers[..first].iter().map(|it| dir.join(chain::name(*it))));
                log.gap = Some(Gap { error: error.duplicate(), segment, known_from });
                return Some(log);
            }
            Err(Error::Corrupt { .. }) => {
                let failed = replay.index.segments.back()?;
                let next =
                    frame::first_from(&failed.read_all().ok()?, replay.at + 1, failed.number);
                first += replay.index.segments.len() - usize::from(next.is_some());
                at = next.unwrap_or(0);
            }
            Err(_) => return None,
        }
    }
}
