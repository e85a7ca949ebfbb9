//! Tables as spreadsheets and other shops save them: CSV in its dialects and encodings, and .xlsx.
//!
//! [`read`] tells the format from the content ([`mod@format`]) and splits the file into rows
//! ([`delimited`], [`workbook`]). It finds the row that names the columns of a [`Layout`]
//! ([`header`]), and keeps each line below it, unless its cells have moved ([`shift`]) or a
//! spreadsheet has destroyed one ([`table`]). [`Writer`] writes files that it reads back exactly.
//!
//! Time and memory grow with the size of the file, up to the [`limits`]. Not here: what a cell means.

mod archive;
mod delimited;
mod escape;
mod fault;
mod format;
mod header;
mod layout;
pub mod limits;
mod line;
mod number;
mod panics;
mod row;
mod shift;
mod table;
#[cfg(test)]
mod tests;
mod workbook;

pub use escape::Writer;
pub use fault::{Cause, Fault};
pub use header::Header;
pub use layout::{Column, Layout};
pub use line::Line;
pub use panics::is_caught as panic_is_caught;
pub use table::Table;

/// Reads a file whose columns are those of one of `layouts`. This may take seconds.
///
/// A wrong line is one of [`Table::faults`]. If the file cannot be read to its end, the error has
/// the reason first, and then the wrong lines up to there.
pub fn read(file: &[u8], layouts: &[Layout]) -> Result<Table, Vec<Fault>> {
    if format::is_zip(file) {
        let read = panics::caught(|| workbook::read(file, layouts));
        return read.unwrap_or_else(|| Err(Fault::of_file(Cause::Damaged).into()));
    }
    if let Some(cause) = format::unsupported(file) {
        return Err(Fault::of_file(cause).into());
    }
    let text = crate::text::decode(file)
        .map_err(|error| Fault::of_line(error.line(), Cause::Encoding(error)))?;
    delimited::read(&text, layouts)
}
