//! Reads files that hold a secret, and refuses those that other users can access.

use std::path::Path;

use super::KeyError;

/// Reads a file that nobody but the process has access to.
pub fn read_secret_file(path: &Path) -> Result<String, KeyError> {
    let io = |source| KeyError::Io { path: path.to_owned(), source };
    #[cfg(unix)]
    {
        use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
        let file = std::fs::metadata(path).map_err(io)?;
        let mode = file.permissions().mode() & 0o777;
        if is_exposed(mode, file.uid()) {
            return Err(KeyError::ReadableByOthers { path: path.to_owned(), mode });
        }
    }
    std::fs::read_to_string(path).map_err(io)
}

/// Whether others than the process may have access to a file. Kubernetes mounts secrets with mode
/// 0440, owned by root and a group of the process.
#[cfg(unix)]
pub(super) const fn is_exposed(mode: u32, owner: u32) -> bool {
    let allowed = if owner == 0 { 0o740 } else { 0o700 };
    mode & 0o777 & !allowed != 0
}
