//! The temporary directory that a backup is restored into. The data stays there until the host is ready
//! for it to be moved to its final location.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use firstcome_raft::{Restore, next_node_id};
use firstcome_terminal::exit::{Exit, ExitError};

use crate::command::backup::source::Source;

/// The name of the staging directory. The restored data is one level below it, so that it is not
/// mistaken for a node's data.
const DIR: &str = ".restoring";

/// The temporary directory that a backup is restored into. Dropping this value deletes the directory,
/// and any parent directories that were created for it and are empty.
pub(super) struct Staging {
    dir: PathBuf,
    /// The parent directories that had to be created for `dir`, innermost first.
    created: Vec<PathBuf>,
    /// A file lock that prevents a concurrent restore.
    _lock: File,
}

impl Staging {
    /// Locks `parent`, and creates an empty staging directory in it. `parent` must be on the same
    /// disk as the data's final location. Deletes any staging directory that an interrupted run has
    /// left, and fails if another restore holds the lock.
    pub(super) fn new(parent: &Path) -> anyhow::Result<Self> {
        let created =
            parent.ancestors().take_while(|it| !it.exists()).map(Path::to_owned).collect();
        let dir = parent.join(DIR);
        let failed = || format!("cannot write to {}", parent.display());
        let lock =
            fs::create_dir_all(parent).and_then(|()| File::open(parent)).with_context(failed)?;
        if lock.try_lock().is_err() {
            let message = format!("another restore is running in {}", parent.display());
            return Err(ExitError::new(Exit::Temporary, message).into());
        }
        if dir.exists() {
            // The directory is left over from an interrupted run.
            fs::remove_dir_all(&dir).with_context(failed)?;
        }
        fs::create_dir(&dir).with_context(failed)?;
        Ok(Self { dir, created, _lock: lock })
    }

    /// Returns the directory that the data is restored into.
    pub(super) fn path(&self) -> PathBuf {
        self.dir.join("data")
    }

    /// Returns the path of the directory for files downloaded from a bucket. Does not create the
    /// directory.
    pub(super) fn downloads(&self) -> PathBuf {
        self.dir.join("downloads")
    }

    /// Restores `source` into the staging directory, replacing any earlier attempt, and gives the node
    /// an unused id. Returns the unfinished restore and that id.
    pub(super) fn restore(&self, source: &Source) -> anyhow::Result<(Restore, u64)> {
        drop(fs::remove_dir_all(self.path()));
        source.require_key()?;
        let id = next_node_id(&source.head, source.archive.as_ref());
        Ok((source.restore(&self.path(), (id, &node_name(id)), Ok)?, id))
    }

    /// Renames the restored data's directory to `to` in one durable step. Whether or not that
    /// succeeds, deletes what is left in the staging directory, and releases the lock.
    pub(super) fn commit(self, to: &Path) -> anyhow::Result<()> {
        let rename = || {
            fs::rename(self.path(), to)?;
            File::open(to.parent().unwrap_or(to))?.sync_all()
        };
        rename().with_context(|| format!("cannot move the restored data to {}", to.display()))
    }
}

/// Returns the name of the restored node with this id.
pub(super) fn node_name(id: u64) -> String {
    format!("n{id}")
}

impl Drop for Staging {
    fn drop(&mut self) {
        drop(fs::remove_dir_all(&self.dir));
        // Use `remove_dir`, which keeps a directory if something else has been put into it meanwhile.
        self.created.iter().for_each(|dir| drop(fs::remove_dir(dir)));
    }
}
