//! Keeps a mistyped output path from destroying a key or a node's data.

use std::ffi::OsStr;
use std::path::Path;

use firstcome_input::secret;
use firstcome_secrets::keys::MasterKey;

use crate::exit::{Exit, ExitError};

/// Fails with a usage error if `file` is a readable master key or PEM private key, or holds a node's
/// data. Follows symbolic links. Call this before writing to a path that the user chose.
pub fn check(file: &Path) -> Result<(), ExitError> {
    // Only regular files are opened, because opening a pipe would block.
    if !file.is_file() {
        return Ok(());
    }
    let content = match secret::read_file(file) {
        Ok(text) if MasterKey::parse(&text).is_ok() => "a master key",
        Ok(text)
            if text.trim_start().starts_with("-----BEGIN") && text.contains("PRIVATE KEY-") =>
        {
            "a private key"
        }
        _ if file.canonicalize().is_ok_and(|file| is_node_data(&file)) => "a node's data",
        _ => return Ok(()),
    };
    let message = format!("{} holds {content}: save to another file", file.display());
    Err(ExitError::new(Exit::Usage, message))
}

/// Checks whether a canonical path names the identity, lock, log, databases or order archive in a
/// data directory (see docs/internals/disk-format.md). Other files there do not count, because users
/// may keep their own backups and exports in that directory.
fn is_node_data(file: &Path) -> bool {
    file.ancestors().take(2).any(|entry| {
        let name = entry.file_name().and_then(OsStr::to_str).unwrap_or_default();
        let is_log = name.strip_prefix("log.").is_some_and(|it| it.parse::<u64>().is_ok());
        let is_data = is_log
            || matches!(name, "node.json" | "LOCK" | "state.redb" | "blobs.redb" | "order-archive");
        is_data && entry.with_file_name("node.json").exists()
    })
}
