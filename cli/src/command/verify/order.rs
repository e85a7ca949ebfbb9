//! Writes all entries of a verified draw as CSV, in the order in which they were drawn.

use std::fs::File;
use std::io::{self, BufWriter, Write as _};
use std::path::Path;

use anyhow::Context as _;
use firstcome_domain::draw::tree::Hash;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::overwrite;

use super::document::Document;
use super::files;

/// Writes the drawn order as CSV: one row per entry, grouped by sale and sorted by place.
/// `lists[i]` must hold the leaves of `documents[i]`. Refuses to replace a key, a node's data, or
/// evidence of a draw.
pub(super) fn write(
    file: &Path,
    documents: &[Document],
    lists: &[Vec<Hash>],
) -> anyhow::Result<()> {
    overwrite::check(file)?;
    if files::is_evidence(file) {
        let message = format!("{} holds evidence of a draw: save to another file", file.display());
        return Err(ExitError::new(Exit::Usage, message).into());
    }
    let rows = || -> io::Result<()> {
        let mut out = BufWriter::new(File::create(file)?);
        writeln!(out, "sale_id,place,index,leaf")?;
        for (document, leaves) in documents.iter().zip(lists) {
            let places = document.shuffle().map_or_default(|shuffle| shuffle.places());
            let mut order: Vec<_> = places.into_iter().zip(0_u32..).zip(leaves).collect();
            order.sort_unstable_by_key(|((place, _), _)| *place);
            let sale = document.sale.to_string();
            for ((place, index), leaf) in order {
                writeln!(out, "{sale},{place},{index},{}", hex::encode(leaf))?;
            }
        }
        out.flush()
    };
    rows().with_context(|| format!("cannot write {}", file.display()))
}
