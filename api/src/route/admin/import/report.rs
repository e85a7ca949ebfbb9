//! What became of each line of a file.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use firstcome_api_types::import::{ImportBody, ImportNote, ImportedLine, RefusedLine};
use firstcome_i18n::Locale;

use crate::problem::Code;
use crate::request::sheet::{Layout, Table};

/// How much of a column's title is repeated.
const TITLE_CHARS_MAX: usize = 60;

/// A remark on a line that is not wrong. Its text is `word-import-note-CODE` in the catalogue.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Note {
    NotForSale,
    PictureOnly,
    NoTrackingNo,
    CarrierIgnored,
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
}

impl Note {
    const fn code(self) -> &'static str {
        match self {
            Self::NotForSale => "not_for_sale",
            Self::PictureOnly => "picture_only",
            Self::NoTrackingNo => "no_tracking_no",
            Self::CarrierIgnored => "carrier_ignored",
            Self::StockIgnored => "stock_ignored",
            Self::StockUnknown => "stock_unknown",
            Self::StockOfParent => "stock_of_parent",
            Self::SalePrice => "sale_price",
            Self::EditedSince => "edited_since",
            Self::EmptyCell => "empty_cell",
            Self::SameName => "same_name",
            Self::SharedSku => "shared_sku",
            Self::Inherited => "inherited",
            Self::AnyOption => "any_option",
            Self::MixedShipping => "mixed_shipping",
            Self::Shortened => "shortened",
            Self::BadPicture => "bad_picture",
            Self::MorePictures => "more_pictures",
        }
    }
}

/// What a line does.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Verb {
    Create,
    Update,
    Ship,
    Correct,
}

impl Verb {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Update => "update",
            Self::Ship => "ship",
            Self::Correct => "correct",
        }
    }
}

/// What a line does to a product or an order.
#[derive(Clone)]
pub(super) struct Summary {
    pub(super) line: usize,
    pub(super) verb: Verb,
    pub(super) id: String,
    pub(super) name: String,
    pub(super) changed: Vec<&'static str>,
}

/// Collects the result of an import.
#[derive(Default)]
pub(super) struct Report {
    ignored_columns: Vec<String>,
    read: BTreeSet<usize>,
    skipped: BTreeSet<usize>,
    imported: BTreeMap<usize, Summary>,
    refused: BTreeMap<usize, Code>,
    notes: BTreeMap<Note, BTreeSet<usize>>,
}

impl Report {
    /// The report of a table that was read with one of these layouts.
    pub(super) fn new(table: &Table, layouts: &[Layout]) -> Self {
        let layout = layouts.get(table.layout).into_iter();
        let columns = layout.flat_map(|layout| layout.required.iter().chain(layout.optional));
        let mut named: BTreeSet<&str> =
            columns.filter_map(|column| table.header.title(column.name)).collect();
        let ignored =
            table.header.titles().filter(|title| !title.is_empty() && named.insert(title));
        let ignored = ignored.map(|title| title.chars().take(TITLE_CHARS_MAX).collect());
        Self { ignored_columns: ignored.collect(), ..Self::default() }
    }

    /// Counts a line. It is unchanged unless it is imported or refused later.
    pub(super) fn read(&mut self, line: usize) {
        self.read.insert(line);
    }

    pub(super) fn note(&mut self, line: usize, note: Note) {
        self.notes.entry(note).or_default().insert(line);
    }

    pub(super) fn skip(&mut self, line: usize, why: Note) {
        self.skipped.insert(line);
        self.note(line, why);
    }

    /// Records what a line did. One line can stand for a product and for its first variant.
    pub(super) fn imported(&mut self, summary: &Summary) {
        match self.imported.entry(summary.line) {
            Entry::Vacant(place) => {
                place.insert(summary.clone());
            }
            Entry::Occupied(mut place) => {
                let first = place.get_mut();
                if first.verb == Verb::Create && summary.verb == Verb::Update {
                    return;
                }
                let mut changed = std::mem::take(&mut first.changed);
                changed.retain(|field| !summary.changed.contains(field));
                changed.extend(&summary.changed);
                *first = Summary { changed, ..summary.clone() };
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
        let Self { ignored_columns, read, skipped, imported, refused, notes } = self;
        let is_unchanged =
            |line: &&usize| !imported.contains_key(line) && !refused.contains_key(line);
        let unchanged = read.iter().filter(is_unchanged).count();
        let refused = refused
            .into_iter()
            .map(|(line, code)| RefusedLine { line, code: code.as_str().into() });
        let notes = notes.into_iter().map(|(note, lines)| {
            let detail = Locale::ENGLISH.lookup(&format!("word-import-note-{}", note.code()), None);
            let (detail, lines) = (detail.unwrap_or_default(), lines.into_iter().collect());
            ImportNote { code: note.code().into(), detail, lines }
        });
        let line = |Summary { line, verb, id, name, changed }| {
            let changed = changed.into_iter().map(Into::into).collect();
            ImportedLine { line, action: verb.as_str().into(), id, name, changed }
        };
        ImportBody {
            object: "import".into(),
            dry_run,
            imported: imported.len(),
            corrected: imported.values().filter(|it| it.verb == Verb::Correct).count(),
            unchanged,
            skipped: skipped.len(),
            refused: refused.collect(),
            lines: imported.into_values().map(line).collect(),
            notes: notes.collect(),
            ignored_columns,
        }
    }
}
