//! The import report, which gives the result of each line of an imported file.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use firstcome_api_types::import::{
    ImportBody, ImportNote, ImportedFile, ImportedLine, RefusedLine, UNREAD_VALUES,
};
use firstcome_i18n::Locale;
use strum::IntoStaticStr;

use super::unread::Unread;
use crate::problem::Code;

/// A note in the import report about a valid line. Its text is the message `word-import-note-CODE` in
/// the translation catalogue.
#[derive(IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Note {
    NotForSale,
    PictureOnly,
    NoTrackingNo,
    StockIgnored,
    StockUnknown,
    StockOfParent,
    SalePrice,
    EditedSince,
    EmptyCell,
    SameName,
    SharedSku,
    Inherited,
    AnyOption,
    MixedShipping,
    Shortened,
    BadPicture,
    MorePictures,
    RowOfSums,
    OptionList,
    Cleaned,
    LeftOut,
    UnclearStatus,
    MayHide,
    MayPrice,
    MayVary,
    OtherPrice,
    Free,
    NoPrice,
    NotOurs,
    NoParcel,
    WasCanceled,
    AskedToCancel,
    LabelOutdated,
    NotDue,
    UnreadColumn,
    SaleDates,
    PriceKept,
    StillDraft,
    TaxIncluded,
}

impl Note {
    fn code(self) -> &'static str {
        self.into()
    }
}

/// The actions that the import report can show for a line of the file.
pub(super) const CREATE: &str = "create";
pub(super) const UPDATE: &str = "update";
pub(super) const SHIP: &str = "ship";
pub(super) const CORRECT: &str = "correct";

/// Collects the result of an import.
#[derive(Default)]
pub(super) struct Report {
    pub(super) file: ImportedFile,
    read: BTreeSet<usize>,
    skipped: BTreeSet<usize>,
    imported: BTreeMap<usize, ImportedLine>,
    refused: BTreeMap<usize, Code>,
    /// Line numbers, grouped by note and by the title of the column that the note is about.
    notes: BTreeMap<(Note, Option<String>), BTreeSet<usize>>,
    /// The columns that the import ignores, but whose values the report shows.
    unread: Vec<Unread>,
}

impl Report {
    pub(super) fn new(file: ImportedFile) -> Self {
        Self { file, ..Self::default() }
    }

    /// Records that a line was read. It counts as unchanged unless it is later imported or refused.
    pub(super) fn read(&mut self, line: usize) {
        self.read.insert(line);
    }

    pub(super) fn note(&mut self, line: usize, note: Note) {
        self.notes.entry((note, None)).or_default().insert(line);
    }

    /// Adds a note to the import report, about the column `title` in this line of the file.
    pub(super) fn note_on(&mut self, line: usize, note: Note, title: String) {
        self.notes.entry((note, Some(title))).or_default().insert(line);
    }

    /// Adds a note to the report that lists the values found in a column that the import ignores.
    pub(super) fn note_values(&mut self, column: Unread) {
        self.unread.push(column);
    }

    pub(super) fn skip(&mut self, line: usize, why: Note) {
        self.skipped.insert(line);
        self.note(line, why);
    }

    /// Records an imported line in the report. If one line yields two summaries, such as for a product
    /// and its first variant, they are merged.
    pub(super) fn imported(&mut self, summary: &ImportedLine) {
        match self.imported.entry(summary.line) {
            Entry::Vacant(place) => {
                place.insert(summary.clone());
            }
            Entry::Occupied(mut place) => {
                let first = place.get_mut();
                if first.action == CREATE && summary.action == UPDATE {
                    return;
                }
                let mut changed = std::mem::take(&mut first.changed);
                changed.retain(|field| !summary.changed.contains(field));
                changed.extend_from_slice(&summary.changed);
                *first = ImportedLine { changed, ..summary.clone() };
            }
        }
    }

    pub(super) fn refused(&mut self, line: usize, code: Code) {
        self.refused.entry(line).or_insert(code);
    }

    /// How many lines were imported so far.
    pub(super) fn imported_count(&self) -> usize {
        self.imported.len()
    }

    pub(super) fn into_body(self, dry_run: bool) -> ImportBody {
        let Self { file, read, skipped, imported, refused, notes, unread } = self;
        let is_unchanged =
            |line: &&usize| !imported.contains_key(line) && !refused.contains_key(line);
        let unchanged = read.iter().filter(is_unchanged).count();
        let refused = refused
            .into_iter()
            .map(|(line, code)| RefusedLine { line, code: code.as_str().into() });
        let notes = notes.into_iter().map(|((note, column), lines)| {
            let detail = Locale::ENGLISH.lookup(&format!("word-import-note-{}", note.code()), None);
            let title = column.as_ref().map_or_default(|title| format!("\"{title}\": "));
            let detail = title + &detail.unwrap_or_default();
            ImportNote {
                code: note.code().into(),
                detail,
                lines: lines.into_iter().collect(),
                column,
                values: Vec::new(),
            }
        });
        let sheets = if file.ignored_sheets.is_empty() {
            None
        } else {
            Some(ImportNote {
                code: "other_sheets".into(),
                detail: format!("Sheets that are not read: {}.", file.ignored_sheets.join(", ")),
                lines: Vec::new(),
                column: None,
                values: Vec::new(),
            })
        };
        let values = unread.into_iter().map(|Unread { title, values, lines }| {
            let quoted: Vec<_> = values.iter().map(|it| format!("\"{it}\"")).collect();
            let detail =
                format!("\"{title}\": This column is not read. Its values: {}.", quoted.join(", "));
            ImportNote { code: UNREAD_VALUES.into(), detail, lines, column: Some(title), values }
        });
        let ignored = || file.columns.iter().filter(|it| it.field.is_none()).map(|it| &it.title);
        let is_repeat = |title: &str| {
            title.rsplit_once(" #").is_some_and(|(first, _)| ignored().any(|it| it == first))
        };
        ImportBody {
            object: "import".into(),
            dry_run,
            imported: imported.len(),
            corrected: imported.values().filter(|it| it.action == CORRECT).count(),
            unchanged,
            skipped: skipped.len(),
            refused: refused.collect(),
            lines: imported.into_values().collect(),
            notes: notes.chain(sheets).chain(values).collect(),
            ignored_columns: ignored().filter(|title| !is_repeat(title)).cloned().collect(),
            file,
        }
    }
}
