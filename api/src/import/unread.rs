//! The values of the columns that an import does not read.
//!
//! Such a column may change what a line means, as "Direction" does with the values "Outbound" and "Inbound".
//! No list of words covers every file, so the report shows the values, and staff can judge.

use crate::request::sheet::Table;

/// A column with more distinct values is taken for free text.
const VALUES_MAX: usize = 6;
/// The most characters of a value that the report shows.
const VALUE_CHARS_MAX: usize = 40;

/// A column that is not read, and has only a few distinct values.
pub(super) struct Unread {
    pub(super) title: String,
    /// In the order in which they first occur. An empty cell is an empty text.
    pub(super) values: Vec<String>,
    /// The lines in which it is filled.
    pub(super) lines: Vec<usize>,
}

/// Returns the columns that are not read and have only a few distinct values, except empty ones.
pub(super) fn columns(table: &Table) -> impl Iterator<Item = Unread> {
    table.header.ignored().filter_map(|(place, title)| {
        let (mut values, mut lines) = (Vec::new(), Vec::new());
        for line in &table.lines {
            let cell = line.at(place).unwrap_or_default();
            values.extend((!values.contains(&cell)).then_some(cell));
            if values.len() > VALUES_MAX {
                return None;
            }
            lines.extend((!cell.is_empty()).then_some(line.number));
        }
        let values = values.into_iter().map(shortened).collect();
        (!lines.is_empty()).then(|| Unread { title: title.to_owned(), values, lines })
    })
}

/// Returns the start of a value, on one line.
fn shortened(value: &str) -> String {
    let mut chars = value.chars().map(|c| if c.is_control() { ' ' } else { c });
    let start: String = chars.by_ref().take(VALUE_CHARS_MAX).collect();
    if chars.next().is_some() { start + "…" } else { start }
}
