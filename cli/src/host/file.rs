//! Replacing and moving the files of a host, each in one durable step.

use std::fs::{self, File, Permissions};
use std::io::{self, Read};
use std::os::unix::fs::{PermissionsExt as _, chown};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use tempfile::NamedTempFile;

/// A temporary file with the complete new content of another file, ready to be renamed over it.
pub(crate) struct Replacement {
    new: NamedTempFile,
    file: PathBuf,
}

impl Replacement {
    /// Writes the content to a temporary file in the same directory. A full disk makes this step fail, and
    /// never `commit`.
    pub(crate) fn prepare(
        file: &Path,
        mut content: impl Read,
        mode: u32,
        owner: Option<(u32, u32)>,
    ) -> anyhow::Result<Self> {
        let mut write = || {
            let dir = file.parent().unwrap_or(file);
            fs::create_dir_all(dir)?;
            let mut new = NamedTempFile::new_in(dir)?;
            io::copy(&mut content, new.as_file_mut())?;
            new.as_file().set_permissions(Permissions::from_mode(mode))?;
            owner.map_or(Ok(()), |(user, group)| chown(new.path(), Some(user), Some(group)))?;
            new.as_file().sync_all().map(|()| new)
        };
        let new = write().with_context(|| format!("cannot write {}", file.display()))?;
        Ok(Self { new, file: file.to_owned() })
    }

    /// Puts the new content in the file's place.
    pub(crate) fn commit(self) -> anyhow::Result<()> {
        let Self { new, file } = self;
        // The file is closed first, because a program cannot be started while it is open for writing.
        let renamed = new.into_temp_path().persist(&file).map_err(io::Error::from);
        let synced = renamed.and_then(|()| File::open(file.parent().unwrap_or(&file))?.sync_all());
        synced.with_context(|| format!("cannot write {}", file.display()))
    }
}

/// Replaces a file with this text.
pub(crate) fn replace(
    file: &Path,
    text: &str,
    mode: u32,
    owner: Option<(u32, u32)>,
) -> anyhow::Result<()> {
    Replacement::prepare(file, text.as_bytes(), mode, owner)?.commit()
}

/// Renames a file to the first free name of the form `FILE.old1`, and returns that.
pub(crate) fn move_aside(file: &Path) -> anyhow::Result<PathBuf> {
    let mut names = (1..u16::MAX).map(|at| file.with_added_extension(format!("old{at}")));
    let kept = names.find(|it| !it.exists()).unwrap_or_default();
    fs::rename(file, &kept).with_context(|| format!("cannot rename {}", file.display()))?;
    Ok(kept)
}

/// Whether another disk, or a folder from elsewhere, is mounted at this directory.
pub(crate) fn is_mount_point(dir: &Path) -> bool {
    dir.canonicalize().is_ok_and(|dir| mount_points().contains(&dir))
}

/// A mount point below this directory, if there is one.
pub(crate) fn mount_below(dir: &Path) -> Option<PathBuf> {
    let dir = dir.canonicalize().ok()?;
    mount_points().into_iter().find(|it| it.starts_with(&dir) && *it != dir)
}

/// All mount points, as the kernel lists them. Comparing device numbers would miss a bind mount from the
/// same disk.
fn mount_points() -> Vec<PathBuf> {
    let table = fs::read_to_string("/proc/self/mounts").unwrap_or_default();
    table
        .lines()
        .filter_map(|line| Some(line.split(' ').nth(1)?.replace("\\040", " ").into()))
        .collect()
}
