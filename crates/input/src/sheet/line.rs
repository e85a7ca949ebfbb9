//! A line below the header, with its cells by column.

use std::sync::Arc;

use super::header::Header;
use super::row::{Cell, Kind};

/// One line of a file. Its cells are trimmed and have a spreadsheet's escaping removed, and their line
/// ends are LF.
#[derive(Debug)]
pub struct Line {
    /// The line's row number as a spreadsheet program shows it, counted from 1.
    pub number: usize,
    header: Arc<Header>,
    /// The texts of all cells, concatenated. A separate string for each would take several times the
    /// memory.
    text: String,
    spans: Vec<Span>,
}

#[derive(Debug)]
struct Span {
    place: usize,
    begin: usize,
    end: usize,
    is_number: bool,
    is_repeated: bool,
}

impl Line {
    /// Returns the cell in the column of this name; empty if there is none.
    pub fn cell(&self, column: &str) -> &str {
        self.filled(column).unwrap_or_default()
    }

    /// Returns the cell in the column of this name; `None` if it is empty.
    pub fn filled(&self, column: &str) -> Option<&str> {
        self.at(self.header.place_of(column)?)
    }

    /// Returns this line's non-empty cells in all columns named `column`, which a file may have
    /// several times.
    pub fn all(&self, column: &str) -> impl Iterator<Item = &str> {
        let columns = self.header.columns.iter().filter(move |(_, it)| it.name == column);
        columns.filter_map(|(place, _)| self.at(*place))
    }

    /// Returns the position and text of each cell in an unrecognised or untitled column. Skips columns
    /// that are deliberately ignored by the staff's column mapping or by the file's `Layout`.
    pub fn unread(&self) -> impl Iterator<Item = (usize, &str)> {
        let places = self.spans.iter().map(|span| span.place);
        let unread = places.filter(|at| {
            !self.header.is_titled(*at) || self.header.unread.binary_search(at).is_ok()
        });
        unread.filter_map(|place| Some((place, self.at(place)?)))
    }

    /// Returns whether the cell is merged with the one above, and repeats its value.
    pub fn is_repeated(&self, column: &str) -> bool {
        let span = self.header.place_of(column).and_then(|place| self.span_at(place));
        span.is_some_and(|span| span.is_repeated)
    }

    /// Returns this line's cell in the column headed `title`, ignoring case and punctuation.
    /// Returns `None` if there is no such column, or the cell is empty.
    pub fn titled(&self, title: &str) -> Option<&str> {
        self.at(self.header.place_of_title(title)?)
    }

    /// Returns whether the file has the column of this name.
    pub fn has(&self, column: &str) -> bool {
        self.header.has(column)
    }

    /// Returns whether the cell in `column` is a numeric cell of a workbook, so that a point in its
    /// text is always a decimal point.
    pub fn is_number(&self, column: &str) -> bool {
        let span = self.header.place_of(column).and_then(|place| self.span_at(place));
        span.is_some_and(|span| span.is_number)
    }

    pub(super) fn new(number: usize, header: Arc<Header>, cells: usize, bytes: usize) -> Self {
        Self {
            number,
            header,
            text: String::with_capacity(bytes),
            spans: Vec::with_capacity(cells),
        }
    }

    /// Adds a cell to the right of the others.
    pub(super) fn push(&mut self, cell: &Cell<'_>, text: &str) {
        let place = cell.place;
        let is_number = cell.kind == Kind::Number;
        let begin = self.text.len();
        self.text.push_str(text);
        self.spans.push(Span {
            place,
            begin,
            end: self.text.len(),
            is_number,
            is_repeated: cell.is_repeated,
        });
    }

    /// Returns the cell at a position, unless it is empty.
    pub fn at(&self, place: usize) -> Option<&str> {
        let span = self.span_at(place)?;
        self.text.get(span.begin..span.end).filter(|text| !text.is_empty())
    }

    fn span_at(&self, place: usize) -> Option<&Span> {
        self.spans.get(self.spans.binary_search_by_key(&place, |span| span.place).ok()?)
    }
}
