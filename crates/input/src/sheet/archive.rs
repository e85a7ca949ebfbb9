//! Checks the ZIP archive of a workbook before the parser calamine opens it, because calamine sets no
//! limits of its own.
//!
//! Every file in the archive is unpacked to measure it, because the size that an archive declares may be
//! false.

use std::io::{self, BufReader, Cursor, Read};

use quick_xml::events::{BytesStart, Event};
use zip::ZipArchive;

use super::fault::Cause;
use super::format;
use super::limits::{CELLS_MAX, PARTS_MAX, UNPACKED_BYTES_MAX};

/// The most memory that `calamine`, the workbook parser, may use for duplicated strings. It copies a
/// font name and a number format into each style that uses them, and a path into each sheet. A workbook
/// with Excel's maximum of 65,490 styles fits within this limit.
const COPIED_BYTES_MAX: usize = 128 << 20;
/// A generous estimate of a style's size, not counting its strings.
const STYLE_BYTES: usize = 512;

type Archive<'a> = ZipArchive<Cursor<&'a [u8]>>;

/// Refuses an archive that is not a workbook, or that would take too much memory.
pub(super) fn check(file: &[u8]) -> Result<(), Cause> {
    let mut archive = ZipArchive::new(Cursor::new(file)).map_err(|_| Cause::Damaged)?;
    if archive.len() > PARTS_MAX {
        return Err(Cause::TooManyParts);
    }
    let names = archive.file_names().map(|name| name.map(|name| normal(&name)));
    let names: Vec<String> = names.collect::<Result<_, _>>().map_err(|_| Cause::Damaged)?;
    if let Some(cause) = names.iter().find_map(|name| format::unsupported_part(name)) {
        return Err(cause);
    }
    let parts = |ending: &str| -> Vec<usize> {
        let found = names.iter().enumerate().filter(|(_, name)| name.ends_with(ending));
        found.map(|(index, _)| index).collect()
    };
    if parts("_rels/.rels").is_empty() {
        return Err(Cause::Archive);
    }
    check_size(&mut archive)?;

    // calamine keeps all shared strings, whether a cell uses them or not.
    let mut strings = 0;
    each_tag(&mut archive, &parts("sharedstrings.xml"), |tag| {
        strings += usize::from(tag.local_name().as_ref() == "si");
        if strings > CELLS_MAX { Err(Cause::TooManyCells) } else { Ok(()) }
    })?;

    let mut workbook = String::new();
    each_tag(&mut archive, &parts("_rels/.rels"), |tag| {
        let attribute = |name| Some(tag.try_get_attribute(name).ok()??.value.into_owned());
        if attribute("Type").is_some_and(|kind| kind.ends_with("/officeDocument")) {
            workbook = normal(&attribute("Target").unwrap_or_default());
        }
        Ok(())
    })?;
    let workbook = workbook.rsplit('/').next().filter(|name| is_plain(name));
    let workbook = workbook.ok_or(Cause::Damaged)?;
    let copied = [parts("styles.xml"), parts(workbook), parts(&format!("{workbook}.rels"))];
    let mut sheets = 0;
    let mut styles = 0;
    let mut longest = 0;
    each_tag(&mut archive, &copied.concat(), |tag| {
        match tag.local_name().as_ref() {
            "sheet" => sheets += 1,
            "xf" | "font" | "fill" | "border" => styles += 1,
            "name" | "numFmt" | "Relationship" => longest = longest.max(tag.len()),
            _ => {}
        }
        Ok(())
    })?;
    if sheets > PARTS_MAX {
        return Err(Cause::TooManyParts);
    }
    if (STYLE_BYTES + 2 * longest).saturating_mul(sheets + styles) > COPIED_BYTES_MAX {
        return Err(Cause::TooManyStyles(COPIED_BYTES_MAX >> 20));
    }
    Ok(())
}

/// Normalizes a ZIP entry's name as calamine does: lower case, with forward slashes.
fn normal(name: &str) -> String {
    name.replace('\\', "/").to_ascii_lowercase()
}

/// Returns whether a ZIP entry's name is non-empty and has only ASCII letters, digits and `._-`.
/// Such a name has no escapes, so the workbook parser calamine resolves it as we do.
fn is_plain(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|b| b.is_ascii_alphanumeric() || b"._-".contains(&b))
}

fn check_size(archive: &mut Archive<'_>) -> Result<(), Cause> {
    let mut left = UNPACKED_BYTES_MAX as u64;
    for index in 0..archive.len() {
        let part = archive.by_index(index).map_err(|_| Cause::Damaged)?;
        if part.size() > left {
            return Err(Cause::TooLargeUnpacked);
        }
        let bytes = io::copy(&mut part.take(left + 1), &mut io::sink());
        let bytes = bytes.map_err(|_| Cause::Damaged)?;
        left = left.checked_sub(bytes).ok_or(Cause::TooLargeUnpacked)?;
    }
    Ok(())
}

/// Calls `visit` with each opening XML tag in the ZIP entries whose indexes are in `parts`, and
/// stops at the first error.
fn each_tag(
    archive: &mut Archive<'_>,
    parts: &[usize],
    mut visit: impl FnMut(&BytesStart<'_>) -> Result<(), Cause>,
) -> Result<(), Cause> {
    let mut buffer = Vec::new();
    for index in parts {
        let part = archive.by_index(*index).map_err(|_| Cause::Damaged)?;
        let mut xml = quick_xml::Reader::from_reader(BufReader::new(part));
        xml.config_mut().check_end_names = false;
        loop {
            buffer.clear();
            match xml.read_event_into(&mut buffer).map_err(|_| Cause::Damaged)? {
                Event::Start(tag) | Event::Empty(tag) => visit(&tag)?,
                Event::Eof => break,
                _ => {}
            }
        }
    }
    Ok(())
}
