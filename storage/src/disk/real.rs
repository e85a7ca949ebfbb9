//! The real file system.

use std::ffi::OsString;
use std::fs::{DirBuilder, File, OpenOptions, TryLockError};
use std::io;
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt, OpenOptionsExt};
use std::path::Path;
use std::sync::Arc;

use rustix::fs::FallocateFlags;
use rustix::io::Errno;

use super::{Disk, DiskFile, DiskLock, Inode, write_zeros};

/// Directories are accessible only to their owner.
const DIR_MODE: u32 = 0o700;
/// Files are accessible only to their owner.
const FILE_MODE: u32 = 0o600;

/// The disk of this machine.
#[derive(Clone, Copy, Default, Debug)]
pub struct RealDisk;

#[derive(Debug)]
struct RealFile(File);

/// A lock taken with `flock`, which the kernel releases no matter how the process ends. On a read-only
/// disk the lock file may be missing, which is safe because no node can run there.
#[derive(Debug)]
struct RealLock {
    _file: Option<File>,
}

impl DiskLock for RealLock {}

impl DiskFile for RealFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.0.metadata()?.len())
    }

    fn read_at(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.0.read_exact_at(out, offset)
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.0.write_all_at(bytes, offset)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.0.set_len(len)
    }

    fn sync(&self) -> io::Result<()> {
        self.0.sync_data()
    }

    /// Reserves `len` bytes with `fallocate`. Writes zeros only if the file system lacks that,
    /// because syncs of the log would wait behind those writes.
    fn allocate(&self, len: u64) -> io::Result<()> {
        match rustix::fs::fallocate(&self.0, FallocateFlags::empty(), 0, len) {
            Err(Errno::OPNOTSUPP) => write_zeros(self, len),
            allocated => Ok(allocated?),
        }
    }

    fn inode(&self) -> Option<Inode> {
        self.0.metadata().ok().map(|it| (it.dev(), it.ino()))
    }

    #[cfg(target_os = "linux")]
    fn evict(&self, offset: u64, len: u64) {
        rustix::fs::fadvise(&self.0, offset, len.try_into().ok(), rustix::fs::Advice::DontNeed)
            .ok();
    }
}

impl Disk for RealDisk {
    fn make_dir(&self, path: &Path) -> io::Result<()> {
        DirBuilder::new().recursive(true).mode(DIR_MODE).create(path)?;
        // Sync the parent, because that is what makes the new directory's entry durable.
        match path.parent().filter(|parent| !parent.as_os_str().is_empty()) {
            Some(parent) => self.sync_dir(parent),
            None => self.sync_dir(Path::new(".")),
        }
    }

    fn list(&self, path: &Path) -> io::Result<Option<Vec<OsString>>> {
        match std::fs::read_dir(path) {
            Ok(entries) => {
                entries.map(|entry| Ok(entry?.file_name())).collect::<io::Result<_>>().map(Some)
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn open(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        Ok(Arc::new(RealFile(OpenOptions::new().read(true).write(true).open(path)?)))
    }

    fn open_read_only(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        Ok(Arc::new(RealFile(File::open(path)?)))
    }

    fn create(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(true).mode(FILE_MODE);
        Ok(Arc::new(RealFile(options.open(path)?)))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        std::fs::rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        match std::fs::remove_file(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        File::open(path)?.sync_all()
    }

    fn try_lock(&self, path: &Path) -> io::Result<Option<Box<dyn DiskLock>>> {
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(false).mode(FILE_MODE);
        let file = match options.open(path) {
            // A disk under investigation may be mounted read-only. The lock still works.
            Err(error) if error.kind() == io::ErrorKind::ReadOnlyFilesystem => {
                match File::open(path) {
                    Err(error) if error.kind() == io::ErrorKind::NotFound => {
                        return Ok(Some(Box::new(RealLock { _file: None })));
                    }
                    opened => opened?,
                }
            }
            opened => opened?,
        };
        match file.try_lock() {
            Ok(()) => Ok(Some(Box::new(RealLock { _file: Some(file) }))),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }
    fn inode(&self, path: &Path) -> io::Result<Option<Inode>> {
        path.metadata().map(|it| Some((it.dev(), it.ino())))
    }

    fn free_bytes(&self, dir: &Path) -> io::Result<Option<u64>> {
        let found = rustix::fs::statvfs(dir)?;
        Ok(Some(found.f_bavail.saturating_mul(found.f_frsize)))
    }
}
