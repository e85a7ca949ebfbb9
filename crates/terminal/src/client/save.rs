//! Saves downloads to files.

use std::io::Write as _;
use std::path::Path;

use anyhow::Context as _;
use firstcome_api_types::operation::{Document, Request};

use super::http::Client;
use crate::exit::{Exit, ExitError};
use crate::output_file::OutputFile;
use crate::overwrite;

/// Writes the bytes `head` and then a downloaded document to `file`, through an [`OutputFile`]. Refuses
/// to overwrite a key file or a node's data, and refuses to write to a terminal. Returns the revision at
/// which the node read the data, if it reported one.
pub async fn save(
    client: &Client,
    request: Request<Document>,
    head: &[u8],
    file: &Path,
) -> anyhow::Result<Option<u64>> {
    overwrite::check_for_backup(file)?;
    let cannot = || format!("cannot write {}", file.display());
    let mut output = OutputFile::create(file).with_context(cannot)?;
    if output.is_terminal() {
        let why = "this would be written to a terminal: name a file, or redirect the output";
        return Err(ExitError::new(Exit::Usage, why).into());
    }
    output.write_all(head).with_context(cannot)?;
    let revision = client.download(request, |bytes| output.write_all(bytes)).await?;
    output.finish().with_context(cannot)?;
    Ok(revision)
}
