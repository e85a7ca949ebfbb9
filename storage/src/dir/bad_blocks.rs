//! Distinguishes a bad disk block from a transient I/O error, by reading the files once more.

use std::io;
use std::path::Path;

use super::is_essential;
use crate::disk::Disk;
use crate::error::Error;

const READ_BYTES: u64 = 1 << 20;

/// Reads the identity, the log and the databases in `dir`, and returns the error of the first file that
/// has a bad block. Ignores all other errors, such as a missing file.
pub fn find(disk: &dyn Disk, dir: &Path) -> Option<Error> {
    let names = disk.list(dir).ok()??.into_iter().filter(|name| is_essential(name));
    let mut errors = names.filter_map(|name| {
        let path = dir.join(name);
        read_through(disk, &path).err().map(|error| Error::io(&path, error))
    });
    errors.find(Error::may_be_bad_block)
}

fn read_through(disk: &dyn Disk, path: &Path) -> io::Result<()> {
    let file = disk.open_read_only(path)?;
    let len = file.len()?;
    let mut bytes = Vec::new();
    let mut at = 0;
    while at < len {
        bytes.resize(usize::try_from(READ_BYTES.min(len - at)).map_err(io::Error::other)?, 0);
        file.read_at(at, &mut bytes)?;
        at += READ_BYTES;
    }
    Ok(())
}
