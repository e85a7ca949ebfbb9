//! Downloads that become files.

use std::io::Write as _;
use std::path::Path;

use anyhow::Context as _;
use firstcome_api_types::operation::{Document, Request};
use firstcome_input::secret;
use firstcome_secrets::keys::MasterKey;
use tempfile::NamedTempFile;

use super::http::Client;
use crate::exit::{Exit, ExitError};

/// Downloads a document to `file`, with the bytes `head` in front. An existing file is replaced
/// atomically, and only the owner can read the new one. Refuses to replace a master key. Returns
/// the revision at which the node read the data, if it reported one.
pub async fn save(
    client: &Client,
    request: Request<Document>,
    head: &[u8],
    file: &Path,
) -> anyhow::Result<Option<u64>> {
    if holds_master_key(file) {
        let message = format!("{} holds a master key: save to another file", file.display());
        return Err(ExitError::new(Exit::Usage, message).into());
    }
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty());
    let cannot = || format!("cannot write {}", file.display());
    let mut part = NamedTempFile::new_in(folder.unwrap_or(Path::new("."))).with_context(cannot)?;
    part.write_all(head).with_context(cannot)?;
    let revision = client.download(request, |bytes| part.write_all(bytes)).await?;
    part.as_file().sync_all().with_context(cannot)?;
    part.persist(file).with_context(cannot)?;
    Ok(revision)
}

/// Checks whether `file` is a readable, regular file with a master key. Other kinds of file are not
/// opened, because opening a pipe would block.
fn holds_master_key(file: &Path) -> bool {
    file.is_file() && secret::read_file(file).is_ok_and(|text| MasterKey::parse(&text).is_ok())
}
