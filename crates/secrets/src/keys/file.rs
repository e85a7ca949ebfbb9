//! Reads files that hold a secret, and refuses those that other users can access.

use std::path::Path;

use firstcome_input::secret;
use zeroize::Zeroizing;

use super::KeyError;

/// Reads a secret file in any supported text encoding. Fails if its permissions expose it to other
/// users.
pub fn read_secret_file(path: &Path) -> Result<Zeroizing<String>, KeyError> {
    require_private(path)?;
    secret::read_file(path).map_err(|source| KeyError::Io { path: path.to_owned(), source })
}

/// Reads a private key in PEM. Fails if the file's permissions are too open.
pub fn read_private_key_file(path: &Path) -> Result<Zeroizing<String>, KeyError> {
    require_private(path)?;
    secret::read_pem(path).map_err(|source| KeyError::Io { path: path.to_owned(), source })
}

fn require_private(path: &Path) -> Result<(), KeyError> {
    #[cfg(unix)]
    {
        use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
        let io = |source| KeyError::Io { path: path.to_owned(), source };
        let file = std::fs::metadata(path).map_err(io)?;
        let mode = file.permissions().mode() & 0o777;
        if is_exposed(mode, file.uid()) {
            return Err(KeyError::ReadableByOthers { path: path.to_owned(), mode });
        }
    }
    Ok(())
}

/// Returns whether a file's `mode` gives its group or others any access. Group read access is
/// tolerated if `owner` is root, because Kubernetes mounts secrets with mode 0440, owned by root
/// and a group of the process.
#[cfg(unix)]
pub(super) const fn is_exposed(mode: u32, owner: u32) -> bool {
    let allowed = if owner == 0 { 0o740 } else { 0o700 };
    mode & 0o777 & !allowed != 0
}
