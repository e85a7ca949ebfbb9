//! Keeps a mistyped output path from destroying a key, a backup or a node's data.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use firstcome_input::secret;
use firstcome_secrets::keys::MasterKey;
use firstcome_storage::{backup, dir};

use crate::exit::{Exit, ExitError};
use crate::output_file::follow_links;

/// Fails with a usage error if `file` is a backup, or if [`check_for_backup`] fails. Call this before
/// writing to a path that the user chose.
pub fn check(file: &Path) -> Result<(), ExitError> {
    let mut head = [0; backup::MAGIC.len()];
    let is_read =
        file.is_file() && File::open(file).and_then(|mut it| it.read_exact(&mut head)).is_ok();
    if is_read && head == *backup::MAGIC {
        return Err(refusal(file, "holds a backup"));
    }
    check_for_backup(file)
}

/// Fails with a usage error if writing to `file` would overwrite a readable master key or PEM private
/// key. Also fails if `file` has a name that a node uses in its data directory, even if the file does
/// not exist yet. Follows symbolic links. Overwriting an older backup is allowed, because nightly backup
/// scripts rely on that.
pub fn check_for_backup(file: &Path) -> Result<(), ExitError> {
    // Only regular files are opened, because opening a pipe would block.
    let text = if file.is_file() { secret::read_file(file).ok() } else { None };
    let reason = match text {
        Some(text) if MasterKey::parse(&text).is_ok() => "holds a master key",
        Some(text)
            if text.trim_start().starts_with("-----BEGIN") && text.contains("PRIVATE KEY-") =>
        {
            "holds a private key"
        }
        _ if is_node_data(&follow_links(file)) => "is reserved for a node's data",
        _ => return Ok(()),
    };
    Err(refusal(file, reason))
}

fn refusal(file: &Path, reason: &str) -> ExitError {
    ExitError::new(Exit::Usage, format!("{} {reason}: save to another file", file.display()))
}

/// Checks whether a path names the identity, lock, log, databases, order archive or other files of a node
/// in a data directory (see docs/internals/disk-format.md). Other files there do not count, because
/// users may keep their own backups and exports in that directory.
fn is_node_data(file: &Path) -> bool {
    file.ancestors().take(2).any(|entry| {
        let name = entry.file_name().unwrap_or_default();
        let is_data = dir::is_essential(name)
            || matches!(
                name.to_str(),
                Some("LOCK" | "order-archive" | "peers.json" | "damage.json")
            )
            || matches!(name.to_str(), Some("live-indexes" | "quorum" | "reserve" | "starts"));
        is_data && entry.with_file_name("node.json").exists()
    })
}
