//! Backups in a directory.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::PathBuf;

use super::{Chunks, apart};

#[derive(Clone, Debug)]
pub(super) struct Directory {
    pub(super) path: PathBuf,
    /// Bytes that a backup leaves free.
    reserve: u64,
}

impl Directory {
    pub(super) fn new(path: impl Into<PathBuf>, reserve: u64) -> Self {
        Self { path: path.into(), reserve }
    }

    /// Writes a backup of a node, whole or not at all.
    pub(super) async fn put(&self, node: &str, name: &str, backup: Chunks) -> io::Result<()> {
        let Self { path: dir, reserve } = self.clone();
        // Always the same name, so that a partial file left by a crash is overwritten.
        let part = dir.join(format!("{node}.part"));
        let whole = dir.join(name);
        apart(move || {
            fs::create_dir_all(&dir)?;
            let write = || {
                let mut options = File::options();
                let mut file =
                    options.write(true).create(true).truncate(true).mode(0o600).open(&part)?;
                for bytes in backup {
                    let disk = rustix::fs::statvfs(&dir)?;
                    if disk.f_bavail.saturating_mul(disk.f_frsize) < reserve {
                        return Err(io::Error::other("less than disk.low is free there"));
                    }
                    file.write_all(&bytes?)?;
                }
                file.sync_all()
            };
            write().inspect_err(|_| drop(fs::remove_file(&part)))?;
            fs::rename(&part, whole)?;
            File::open(&dir)?.sync_all()
        })
        .await
    }

    pub(super) async fn list(&self) -> io::Result<Vec<String>> {
        let dir = self.path.clone();
        let name = |entry: fs::DirEntry| entry.file_name().to_string_lossy().into_owned();
        apart(move || fs::read_dir(dir)?.map(|entry| entry.map(name)).collect()).await
    }

    pub(super) async fn remove(&self, name: &str) -> io::Result<()> {
        tokio::fs::remove_file(self.path.join(name)).await
    }
}
