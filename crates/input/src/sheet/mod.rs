//! Reads and writes tabular files. It reads what spreadsheets and other shop systems export: CSV in its
//! various dialects and encodings, and .xlsx.
//!
//! [`read`] detects the format from the content ([`mod@format`]) and splits the file into rows
//! ([`delimited`], [`workbook`]). It finds the row that names the columns of a [`Layout`] ([`search`]),
//! and keeps each line below it, unless the line's cells have shifted to other columns ([`shift`]) or a
//! spreadsheet has corrupted a cell ([`table`]). [`Writer`] writes files that [`read`] parses back
//! exactly.
//!
//! Time and memory grow with the size of the file, up to the [`limits`]. Interpreting the cells is left
//! to the caller.

mod archive;
mod delimited;
mod escape;
mod fault;
mod format;
mod header;
mod layout;
pub mod limits;
mod line;
mod mapping;
mod number;
mod panics;
mod row;
mod search;
mod shift;
mod table;
#[cfg(test)]
mod tests;
mod workbook;

pub use escape::Writer;
pub use fault::{Cause, Fault};
pub use header::Header;
pub use layout::{Column, Layout, Several, THEN, split_currency};
pub use line::Line;
pub use mapping::{Mapping, Outline};
pub use panics::is_caught as panic_is_caught;
pub use table::Table;

/// Parses a CSV file or .xlsx workbook whose columns match one of `layouts`. This may take seconds.
///
/// Invalid lines are listed in [`Table::faults`]. If the file cannot be read to its end, returns `Err`
/// with the cause first, followed by the invalid lines found so far.
pub fn read(file: &[u8], layouts: &[Layout]) -> Result<Table, Vec<Fault>> {
    read_mapped(file, layouts, &Mapping::default(), &mut Outline::default())
}

/// Parses a CSV file or workbook with a column mapping chosen by staff. Records in `outline` the sheets
/// and column titles that were found, even if parsing fails.
pub fn read_mapped(
    file: &[u8],
    layouts: &[Layout],
    mapping: &Mapping,
    outline: &mut Outline,
) -> Result<Table, Vec<Fault>> {
    let search = search::Search::new(layouts, mapping);
    if format::is_zip(file) {
        let read =
            panics::caught(|| workbook::read(file, search, mapping.sheet.as_deref(), outline));
        return read.unwrap_or_else(|| Err(Fault::of_file(Cause::Damaged).into()));
    }
    if let Some(cause) = format::unsupported(file) {
        return Err(Fault::of_file(cause).into());
    }
    if mapping.sheet.is_some() {
        return Err(Fault::of_file(Cause::NoSuchSheet("none, because it is CSV".into())).into());
    }
    let text = crate::text::decode(file)
        .map_err(|error| Fault::of_line(error.line(), Cause::Encoding(error)))?;
    delimited::read(&text, search, outline)
}
