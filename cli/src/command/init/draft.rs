//! Writes the files that `init` generates: all of them or none, and without overwriting anything.
//!
//! The files go into a temporary directory first, which is then renamed to the shop's directory. If the
//! shop's directory already exists, the files are moved into it one by one, and moved back if a move
//! fails.

use std::fs::{self, DirBuilder, File, OpenOptions, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use firstcome_terminal::exit::{Exit, ExitError};
use rustix::fs::{CWD, RenameFlags, renameat_with};
use rustix::io::Errno;
use tempfile::TempDir;

use super::usage;

/// Generated files in a temporary directory, not yet moved to their target. Dropping this deletes them.
pub(super) struct Draft {
    temporary: TempDir,
    target: PathBuf,
}

impl Draft {
    /// Creates a private temporary directory for files that `finish` later moves to `target`, which
    /// must be absolute.
    pub(super) fn begin(target: &Path) -> anyhow::Result<Self> {
        // Create the directory on the target's file system, so that its files can be renamed into place.
        let near = target.ancestors().find(|dir| dir.exists()).unwrap_or(target);
        let mut builder = tempfile::Builder::new();
        builder.prefix(".firstcome-init-").permissions(Permissions::from_mode(0o700));
        let temporary = builder.tempdir_in(near);
        let temporary = temporary.with_context(|| format!("cannot write to {}", near.display()))?;
        Ok(Self { temporary, target: target.to_owned() })
    }

    pub(super) fn path(&self) -> &Path {
        self.temporary.path()
    }

    pub(super) fn write(&self, name: &str, text: &str, mode: u32) -> anyhow::Result<()> {
        let write = || {
            let path = self.path().join(name);
            let mut file = OpenOptions::new().write(true).create_new(true).mode(mode).open(path)?;
            file.write_all(text.as_bytes())?;
            file.sync_all()
        };
        write().with_context(|| format!("cannot write {name}"))
    }

    pub(super) fn create_dir(&self, name: &str) -> anyhow::Result<()> {
        let created = DirBuilder::new().mode(0o700).create(self.path().join(name));
        created.with_context(|| format!("cannot create {name}"))
    }

    /// Moves the generated files from the temporary directory to the target directory, and returns
    /// their sorted names. Fails without overwriting anything if one of them exists there.
    pub(super) fn finish(self) -> anyhow::Result<Vec<String>> {
        let entries = fs::read_dir(self.path())?;
        let names = entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()));
        let mut names = names.collect::<io::Result<Vec<String>>>()?;
        names.sort();
        require_free(&self.target, &names)?;
        let moved = if self.target.exists() { self.move_each(&names) } else { self.move_whole() };
        let synced = moved.and_then(|()| File::open(&self.target)?.sync_all());
        synced.with_context(|| format!("cannot write to {}", self.target.display()))?;
        Ok(names)
    }

    fn move_whole(&self) -> io::Result<()> {
        let parent = self.target.parent().unwrap_or(&self.target);
        fs::create_dir_all(parent)?;
        rename_new(self.path(), &self.target)?;
        File::open(parent)?.sync_all()
    }

    fn move_each(&self, names: &[String]) -> io::Result<()> {
        for (at, name) in names.iter().enumerate() {
            if let Err(error) = rename_new(&self.path().join(name), &self.target.join(name)) {
                for moved in names.iter().take(at) {
                    drop(fs::rename(self.target.join(moved), self.path().join(moved)));
                }
                return Err(error);
            }
        }
        Ok(())
    }
}

/// Fails if `dir` already contains a file or directory with one of these names.
pub(super) fn require_free(dir: &Path, names: &[impl AsRef<str>]) -> Result<(), ExitError> {
    if dir.exists() && !dir.is_dir() {
        return Err(usage(format!("{} is not a directory", dir.display())));
    }
    let names = names.iter().map(AsRef::as_ref);
    let taken: Vec<&str> = names.filter(|name| dir.join(name).symlink_metadata().is_ok()).collect();
    if taken.is_empty() {
        return Ok(());
    }
    let dir = if dir == Path::new(".") { "this directory".into() } else { dir.to_string_lossy() };
    let taken = taken.join(", ");
    let message = format!("{dir} already has {taken}; nothing was written: choose another --dir");
    Err(ExitError::new(Exit::Refused, message))
}

/// Renames `from` to `to`, and fails if `to` exists. Falls back to a plain rename on file systems
/// that cannot check that atomically.
fn rename_new(from: &Path, to: &Path) -> io::Result<()> {
    match renameat_with(CWD, from, CWD, to, RenameFlags::NOREPLACE) {
        // Some file systems, such as NFS, lack `NOREPLACE`. The caller has just checked that `to` is free.
        Err(Errno::INVAL | Errno::NOSYS) => fs::rename(from, to),
        renamed => Ok(renamed?),
    }
}
