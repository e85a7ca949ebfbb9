//! A disk that notices when something else changes the log or a database of a running node.
//!
//! It detects two kinds of fault. A file is *lost* if it was deleted, replaced or cut short: what the
//! node writes to it would not survive a restart, although the open file may still be readable. A
//! database is *damaged* if reading one of its blocks returns bytes other than those last read or
//! written.

mod block_hashes;
mod file;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use firstcome_fault::{Bug, armed};
use parking_lot::Mutex;

use self::file::WatchedFile;
use super::{Disk, DiskFile, DiskLock, Inode};

/// A file's path, and a description of what is wrong with the file.
pub(crate) type Fault = (PathBuf, String);

/// Wraps the disk of a data directory, and watches the logs and databases that are open for writing.
#[derive(Debug)]
pub(crate) struct WatchedDisk {
    disk: Arc<dyn Disk>,
    files: Mutex<BTreeMap<PathBuf, Weak<WatchedFile>>>,
    /// A lock that is held while file names are changed or checked, so that a check never sees a
    /// half-finished change.
    naming: Mutex<()>,
    /// Whether any file was ever found deleted, replaced or truncated. This flag avoids checking each
    /// file after every write.
    any_lost: Arc<AtomicBool>,
}

/// Tells whether a data directory is known to have lost a file. It does no I/O, and keeps no file open.
#[derive(Clone, Debug)]
pub struct LossDetector(pub(crate) Arc<WatchedDisk>);

impl LossDetector {
    /// Returns whether a write or a check has found that the log or a database was deleted, replaced
    /// or cut short. Writes still succeed then, but would not survive a restart.
    pub fn has_found_loss(&self) -> bool {
        self.0.any_lost.load(Ordering::Acquire)
            && self.0.in_use().iter().any(|(_, file)| file.is_known_lost())
    }
}

fn name_of(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
}

impl WatchedDisk {
    pub(crate) fn new(disk: Arc<dyn Disk>) -> Self {
        Self { disk, files: Mutex::default(), naming: Mutex::default(), any_lost: Arc::default() }
    }

    fn watch(&self, path: &Path, file: Arc<dyn DiskFile>) -> io::Result<Arc<dyn DiskFile>> {
        let is_database = name_of(path).contains(".redb");
        if !is_database && !name_of(path).starts_with("log.") {
            return Ok(file);
        }
        let file = Arc::new(WatchedFile::new(file, is_database, Arc::clone(&self.any_lost))?);
        self.files.lock().insert(path.to_owned(), Arc::downgrade(&file));
        Ok(file)
    }

    /// Returns the open files and their paths. Leaves out files with a temporary name, because losing
    /// those does not harm the node.
    fn in_use(&self) -> Vec<(PathBuf, Arc<WatchedFile>)> {
        let files = self.files.lock();
        let named = files.iter().filter(|(path, _)| !name_of(path).contains(".new"));
        named.filter_map(|(path, file)| Some((path.clone(), file.upgrade()?))).collect()
    }

    /// Returns the first open file that was deleted, replaced, overwritten or truncated. Detects this by
    /// comparing each open file with the file that is now at its path.
    pub(crate) fn lost(&self) -> Option<Fault> {
        let _naming = self.naming.lock();
        let mut files = self.in_use().into_iter();
        let lost = files.find_map(|(path, file)| {
            let why = file.why_lost(&self.disk.inode(&path))?;
            Some((path, why.to_owned()))
        });
        if armed(Bug::LostFileUnnoticed) {
            return None;
        }
        lost
    }

    /// Returns the first database in which a read has found a damaged block. Does no I/O.
    pub(crate) fn damaged(&self) -> Option<Fault> {
        self.in_use().into_iter().find_map(|(path, file)| Some((path, file.damage()?)))
    }

    /// Rereads and verifies `len` bytes of an open database, bypassing the kernel's cache. Returns
    /// whether the file continues after these bytes.
    pub(crate) fn scrub(&self, path: &Path, offset: u64, len: usize) -> io::Result<bool> {
        let file = self.files.lock().get(path).and_then(Weak::upgrade);
        file.map_or(Ok(false), |file| file.scrub(offset, len))
    }

    /// Returns how much memory the hashes of all blocks take.
    pub(crate) fn hash_bytes(&self) -> usize {
        self.in_use().iter().map(|(_, file)| file.hash_bytes()).sum()
    }
}

impl Disk for WatchedDisk {
    fn make_dir(&self, path: &Path) -> io::Result<()> {
        self.disk.make_dir(path)
    }

    fn list(&self, path: &Path) -> io::Result<Option<Vec<OsString>>> {
        self.disk.list(path)
    }

    fn open(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        self.watch(path, self.disk.open(path)?)
    }

    fn open_read_only(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        self.disk.open_read_only(path)
    }

    fn create(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        self.watch(path, self.disk.create(path)?)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let _naming = self.naming.lock();
        self.disk.rename(from, to)?;
        let mut files = self.files.lock();
        if let Some(file) = files.remove(from) {
            files.insert(to.to_owned(), file);
        }
        Ok(())
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        let naming = self.naming.lock();
        self.files.lock().remove(path);
        drop(naming);
        self.disk.remove(path)
    }

    /// Syncs a directory. Succeeds even if the data directory was deleted, so that the node keeps
    /// running until a backup has been saved.
    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        match self.disk.sync_dir(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound && self.lost().is_some() => {
                Ok(())
            }
            synced => synced,
        }
    }

    fn try_lock(&self, path: &Path) -> io::Result<Option<Box<dyn DiskLock>>> {
        self.disk.try_lock(path)
    }

    fn free_bytes(&self, dir: &Path) -> io::Result<Option<u64>> {
        self.disk.free_bytes(dir)
    }

    fn inode(&self, path: &Path) -> io::Result<Option<Inode>> {
        self.disk.inode(path)
    }
}
