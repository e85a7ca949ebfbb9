//! Lets staff choose how an imported file is read. `Mapping` holds their choice of sheet and columns,
//! and `Outline` lists the sheets and column titles to choose from.

use std::collections::BTreeMap;

use unicode_normalization::UnicodeNormalization as _;

use super::row::Row;
use crate::blank;

/// How many characters of a column title are shown and compared.
const LABEL_CHARS_MAX: usize = 60;

/// The sheet and column assignments that staff chose for a file. Anything that they leave open is
/// detected automatically.
#[derive(Clone, Default, Debug)]
pub struct Mapping {
    /// The sheet of a workbook.
    pub sheet: Option<String>,
    /// Pairs of a column title in the file and the name of the field to read that column as. An empty
    /// field name means that the column is ignored.
    pub columns: Vec<(String, String)>,
}

/// A summary of how a file's sheets and columns were interpreted. It is available even if the file is
/// refused.
#[derive(Clone, Default, Debug)]
pub struct Outline {
    /// The sheet that was read.
    pub sheet: Option<String>,
    /// The workbook's other sheets.
    pub other_sheets: Vec<String>,
    /// Each column title in the file, with the name of the field that its column was read as, if any.
    pub columns: Vec<(String, Option<&'static str>)>,
    /// The columns that this kind of file can have.
    pub fields: Vec<&'static str>,
}

/// Returns a display label for each title in a header row: shortened, on one line, and numbered
/// like `Price #2` if it is a repeat.
pub(super) fn labels(row: &Row<'_>) -> Vec<String> {
    let mut seen = BTreeMap::new();
    let labels = row.cells.iter().map(|cell| {
        let title = shown(&cell.text);
        let count = seen.entry(folded(&title)).and_modify(|count| *count += 1).or_insert(1);
        if *count > 1 { format!("{title} #{count}") } else { title }
    });
    labels.collect()
}

/// Prepares a column title for messages: trims it, cuts it to `LABEL_CHARS_MAX` characters, and
/// replaces control characters with spaces.
pub(super) fn shown(title: &str) -> String {
    let chars = blank::trim(title).chars().take(LABEL_CHARS_MAX);
    chars.map(|c| if c.is_control() { ' ' } else { c }).collect()
}

/// Normalizes a column label or a sheet name, so that comparisons ignore case and white space.
pub(super) fn folded(label: &str) -> String {
    label.nfc().filter(|c| !blank::is_blank(*c)).flat_map(char::to_lowercase).collect()
}
