//! Manages the folders named `damaged-TIME`, which keep a node's files from before a repair. `TIME` is
//! in milliseconds since 1970. The folders are inside the data directory, and not next to it, because
//! the data directory may be a mount point.

use std::io;
use std::path::{Path, PathBuf};

use firstcome_fault::{Point, reach};

use super::{CREATING, INDEX_FILE, is_essential, is_leftover};
use crate::disk::Disk;

const PREFIX: &str = "damaged-";

/// Returns the path of the folder that keeps the damaged files from the repair at `at_ms`.
pub fn folder(dir: &Path, at_ms: i64) -> PathBuf {
    dir.join(format!("{PREFIX}{at_ms}"))
}

/// Returns the times of the repairs whose files are still kept.
pub fn times(disk: &dyn Disk, dir: &Path) -> Vec<i64> {
    let names = disk.list(dir).ok().flatten().unwrap_or_default();
    names.iter().filter_map(|name| name.to_str()?.strip_prefix(PREFIX)?.parse().ok()).collect()
}

/// Moves the node's identity, log and databases into the folder `damaged-TIME`, so that a new node can
/// be created in `dir`. If the move is interrupted, a second call completes it. The caller must hold the
/// directory's lock.
///
/// The archive of old orders is not moved, because its files are verified and replaced individually. The
/// operator's own files, such as a key or backups, are not moved either.
pub fn move_files(disk: &dyn Disk, dir: &Path, at_ms: i64) -> io::Result<()> {
    let folder = folder(dir, at_ms);
    disk.make_dir(&folder)?;
    for name in disk.list(dir)?.unwrap_or_default() {
        let text = name.to_str().unwrap_or_default();
        if is_leftover(text) || text == INDEX_FILE {
            disk.remove(&dir.join(name))?;
        } else if is_essential(&name) {
            disk.rename(&dir.join(&name), &folder.join(&name))?;
            disk.sync_dir(&folder)?;
            reach(Point::RepairStep);
        }
    }
    disk.create(&dir.join(CREATING))?;
    disk.sync_dir(dir)
}
