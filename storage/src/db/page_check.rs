//! Checksum verification of every page of `state.redb`.
//!
//! redb does not compare a page with its checksum when it reads one, so a start does that for the
//! whole file: before the node works if the file was not closed in order, and otherwise beside its
//! work. Nothing is written to a file before it was checked: a damaged page would get a new checksum,
//! and never be noticed.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use redb::Database;

use crate::db::file;
use crate::disk::{Disk, DiskFile};
use crate::error::Error;

/// Only this much of the file is kept in memory while it is checked: 1 MiB.
const CACHE_BYTES: usize = 1024 * 1024;
/// There while the file is as it was when it was closed in order.
const CLOSED: &str = "CLOSED";

/// How far the check is; a copy shows the same.
#[derive(Clone, Default, Debug)]
pub struct PageCheck(Arc<Progress>);

#[derive(Default, Debug)]
struct Progress {
    /// The size of the file; 0 while nothing is checked.
    bytes: AtomicU64,
    read: AtomicU64,
    is_cancelled: AtomicBool,
}

impl PageCheck {
    /// How many bytes were read, and of how many; `None` while nothing is checked.
    pub fn progress(&self) -> Option<(u64, u64)> {
        let bytes = self.0.bytes.load(Ordering::Relaxed);
        // Some pages are read again.
        (bytes > 0).then(|| (self.0.read.load(Ordering::Relaxed).min(bytes), bytes))
    }

    /// Ends a check that is under way: the state is closed.
    pub(crate) fn cancel(&self) {
        self.0.is_cancelled.store(true, Ordering::Relaxed);
    }
}

/// A file that counts what is read of it.
#[derive(Debug)]
struct CountingFile {
    file: Arc<dyn DiskFile>,
    check: PageCheck,
}

impl DiskFile for CountingFile {
    fn len(&self) -> io::Result<u64> {
        self.file.len()
    }
    fn read_at(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        let Progress { read, is_cancelled, .. } = &*self.check.0;
        if is_cancelled.load(Ordering::Relaxed) {
            return Err(io::ErrorKind::Interrupted.into());
        }
        read.fetch_add(u64::try_from(out.len()).unwrap_or_default(), Ordering::Relaxed);
        self.file.read_at(offset, out)
    }
    fn write_at(&self, _: u64, _: &[u8]) -> io::Result<()> {
        Err(io::ErrorKind::ReadOnlyFilesystem.into())
    }
    fn set_len(&self, _: u64) -> io::Result<()> {
        Err(io::ErrorKind::ReadOnlyFilesystem.into())
    }
    fn sync(&self) -> io::Result<()> {
        Ok(())
    }
}

/// A state file whose pages were not compared with their checksums yet.
#[derive(Debug)]
pub(crate) struct UncheckedFile {
    /// What redb writes to it stays in memory.
    pub(crate) db: Database,
    check: PageCheck,
}

impl UncheckedFile {
    /// Opens a file to look at.
    pub(crate) fn open(disk: &dyn Disk, path: &Path, check: &PageCheck) -> Result<Self, Error> {
        check.0.is_cancelled.store(false, Ordering::Relaxed);
        let file = disk.open_read_only(path).map_err(|error| Error::missing(path, error))?;
        let file = Arc::new(CountingFile { file, check: check.clone() });
        Ok(Self { db: file::open_overlay(file, path, CACHE_BYTES)?, check: check.clone() })
    }

    /// Checks it. `false` if that was given up.
    pub(crate) fn run(self, disk: &dyn Disk, path: &Path) -> Result<bool, Error> {
        let Progress { bytes, read, is_cancelled } = &*self.check.0;
        let file = disk.open_read_only(path).map_err(|error| Error::missing(path, error))?;
        let size = file.len().map_err(|error| Error::io(path, error))?;
        tracing::info!(file = %path.display(), bytes = size, "checking every page");
        read.store(0, Ordering::Relaxed);
        bytes.store(size, Ordering::Relaxed);
        let checked = file::check_pages(self.db, path);
        bytes.store(0, Ordering::Relaxed);
        if is_cancelled.load(Ordering::Relaxed) {
            return Ok(false);
        }
        checked.map(|()| true)
    }
}

/// Whether the state file in `dir` is as it was when it was closed in order.
pub(crate) fn is_closed(disk: &dyn Disk, dir: &Path) -> Result<bool, Error> {
    let names = disk.list(dir).map_err(|error| Error::io(dir, error))?;
    Ok(names.is_some_and(|names| names.iter().any(|name| name == CLOSED)))
}

/// Notes that the state file was closed in order. If that gets lost, the next start takes longer.
pub(crate) fn mark_closed(disk: &dyn Disk, dir: &Path) -> Result<(), Error> {
    let marker = dir.join(CLOSED);
    disk.create(&marker).map(drop).map_err(|error| Error::io(&marker, error))
}

/// The state file may be written from now on.
pub(crate) fn unmark_closed(disk: &dyn Disk, dir: &Path) -> Result<(), Error> {
    let marker = dir.join(CLOSED);
    let removed = disk.remove(&marker).and_then(|()| disk.sync_dir(dir));
    removed.map_err(|error| Error::io(&marker, error))
}
