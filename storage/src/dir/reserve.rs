//! Reserves disk space in a ballast file, so that a node with a full disk can start again.
//!
//! Startup needs free space, because it repairs the end of the log and saves a checkpoint. If there is
//! not enough, the ballast file is deleted first. It is created again when there is room.

use std::io;
use std::path::Path;

use crate::disk::Disk;

/// The size of the reserve file: 32 MiB, enough for two log segments.
pub const BYTES: u64 = 32 << 20;

const NAME: &str = "reserve";

/// Allocates the file that reserves disk space for emergencies, unless it already has its full
/// size.
pub fn keep(disk: &dyn Disk, dir: &Path) -> io::Result<()> {
    let path = dir.join(NAME);
    match disk.open_read_only(&path).and_then(|file| file.len()) {
        Ok(BYTES..) => return Ok(()),
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        Ok(_) | Err(_) => {}
    }
    let file = disk.create(&path)?;
    file.allocate(BYTES)?;
    file.sync()
}

/// Deletes the reserve file if the disk's free space is less than the reserve's size.
pub(crate) fn release_if_full(disk: &dyn Disk, dir: &Path) -> io::Result<()> {
    if disk.free_bytes(dir)?.is_some_and(|free| free < BYTES) {
        tracing::warn!("the disk is full: the reserve is given up so that this node can start");
        disk.remove(&dir.join(NAME))?;
    }
    Ok(())
}
