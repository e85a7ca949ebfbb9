//! Downloads that become files.

use std::io::Write as _;
use std::path::Path;

use anyhow::Context as _;
use firstcome_api_types::operation::{Document, Request};
use tempfile::NamedTempFile;

use super::http::Client;
use crate::overwrite;

/// Downloads a document to `file`, with the bytes `head` in front. An existing file is replaced
/// atomically, and only the owner can read the new one. Refuses to replace a key or a node's data.
/// Returns the revision at which the node read the data, if it reported one.
pub async fn save(
    client: &Client,
    request: Request<Document>,
    head: &[u8],
    file: &Path,
) -> anyhow::Result<Option<u64>> {
    overwrite::check_for_backup(file)?;
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty());
    let cannot = || format!("cannot write {}", file.display());
    let mut part = NamedTempFile::new_in(folder.unwrap_or(Path::new("."))).with_context(cannot)?;
    part.write_all(head).with_context(cannot)?;
    let revision = client.download(request, |bytes| part.write_all(bytes)).await?;
    part.as_file().sync_all().with_context(cannot)?;
    part.persist(file).with_context(cannot)?;
    Ok(revision)
}
