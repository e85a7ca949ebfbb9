//! Escapes cells on export so that a spreadsheet runs none as a formula, and unescapes them on import.
//!
//! Some of the texts that staff open in a spreadsheet were written by customers, who could inject a
//! formula (<https://owasp.org/www-community/attacks/CSV_Injection>). So an apostrophe is inserted
//! before whatever would begin one. It is inserted even if apostrophes are already there, so that
//! [`plain`] can always remove exactly one.

use std::borrow::Cow;
use std::io;

use crate::blank;

/// The characters that begin a spreadsheet formula. The last four are the full-width forms that Korean
/// and Japanese keyboards write.
const FORMULA_STARTS: [char; 8] =
    ['=', '+', '-', '@', '\u{ff1d}', '\u{ff0b}', '\u{ff0d}', '\u{ff20}'];
/// The characters after which a spreadsheet begins a new cell, if it splits lines at semicolons or tabs
/// instead of commas.
const CELL_ENDS: [char; 4] = [';', '\t', '\r', '\n'];

/// Writes the lines of an exported CSV file.
pub struct Writer(csv::Writer<Vec<u8>>);

impl Default for Writer {
    fn default() -> Self {
        Self::new()
    }
}

impl Writer {
    /// Creates an empty in-memory CSV writer with CRLF line ends.
    pub fn new() -> Self {
        Self(csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(Vec::new()))
    }

    /// Appends a CSV row, escaping cells that a spreadsheet would run as formulas. All rows must
    /// have the same number of cells.
    pub fn line<'a>(&mut self, cells: impl IntoIterator<Item = Cow<'a, str>>) -> io::Result<()> {
        Ok(self.0.write_record(cells.into_iter().map(|cell| harmless(&cell)))?)
    }

    /// Writes a CSV line with formulas escaped, but leaves negative numbers such as `-12.50` and
    /// phone numbers such as `+4930123` as they are.
    pub fn line_with_numbers<'a>(
        &mut self,
        cells: impl IntoIterator<Item = Cow<'a, str>>,
    ) -> io::Result<()> {
        let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit());
        let is_number = |cell: &str| {
            cell.strip_prefix('+').is_some_and(is_digits)
                || cell.strip_prefix('-').is_some_and(|rest| rest.splitn(2, '.').all(is_digits))
        };
        let cells = cells
            .into_iter()
            .map(|it| if is_number(&it) { it.into_owned() } else { harmless(&it) });
        Ok(self.0.write_record(cells)?)
    }

    /// Returns the CSV written so far.
    pub fn into_bytes(self) -> io::Result<Vec<u8>> {
        self.0.into_inner().map_err(csv::IntoInnerError::into_error)
    }
}

fn harmless(cell: &str) -> String {
    if is_marked_number(cell) {
        return format!("'{cell}");
    }
    let parts = cell.split_inclusive(CELL_ENDS);
    parts.flat_map(|part| [if needs_mark(part) { "'" } else { "" }, part]).collect()
}

/// Unescapes a cell: removes the apostrophes that [`harmless`] puts before formulas, and the
/// quoting that keeps a number as text, as in `'0123` or `="0123"`.
pub(super) fn plain(cell: &str) -> Cow<'_, str> {
    let inner = cell.strip_prefix("=\"").and_then(|rest| rest.strip_suffix('"'));
    if let Some(inner) = inner.filter(|inner| !inner.contains('"')) {
        return blank::trim(inner).into();
    }
    if !cell.contains('\'') {
        return cell.into();
    }
    if is_marked_number(cell) {
        return cell[1..].into();
    }
    let parts = cell.split_inclusive(CELL_ENDS);
    parts.map(|part| part.strip_prefix('\'').filter(|_| needs_mark(part)).unwrap_or(part)).collect()
}

fn needs_mark(part: &str) -> bool {
    part.trim_start_matches('\'').starts_with(FORMULA_STARTS)
}

/// Checks whether a cell is three or more digits marked as text by an apostrophe, such as `'0123`.
/// Two digits, as in `'24`, are taken for a year.
fn is_marked_number(cell: &str) -> bool {
    let digits = cell.trim_start_matches('\'');
    cell.starts_with('\'') && digits.len() > 2 && digits.bytes().all(|byte| byte.is_ascii_digit())
}
