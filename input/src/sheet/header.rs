//! The line that names the columns: which one it is, and what its titles mean.
//!
//! Titles and notes may stand above it, so it is the one among the first lines that fits a layout
//! best: it has all required columns, and the most known titles.

use std::collections::{BTreeMap, BTreeSet};

use super::fault::{Cause, Fault};
use super::layout::{Column, Holds, Layout, key};
use super::limits::HEADER_ROWS_MAX;
use super::number::is_currency;
use super::row::Row;
use crate::blank;

/// How much of a title is repeated in a message, and how many of them.
const SHOWN_CHARS_MAX: usize = 60;
const SHOWN_TITLES_MAX: usize = 30;

/// The line that names the columns.
#[derive(Debug)]
pub struct Header {
    /// Its number in the file, from 1 on.
    pub number: usize,
    /// How many cells it has, with the empty ones.
    pub(super) width: usize,
    /// By place.
    titles: BTreeMap<usize, String>,
    /// The first place of each title's key.
    places: BTreeMap<String, usize>,
    /// The columns of the layout that it has, with their places, from left to right.
    pub(super) columns: Vec<(usize, &'static Column)>,
}

impl Header {
    /// Whether the file has the column of this name.
    pub fn has(&self, column: &str) -> bool {
        self.place_of(column).is_some()
    }

    /// The title of the column of this name, as the file writes it.
    pub fn title(&self, column: &str) -> Option<&str> {
        self.titles.get(&self.place_of(column)?).map(String::as_str)
    }

    /// All titles, from left to right.
    pub fn titles(&self) -> impl Iterator<Item = &str> {
        self.titles.values().map(String::as_str)
    }

    pub(super) fn place_of(&self, column: &str) -> Option<usize> {
        self.columns.iter().find(|(_, known)| known.name == column).map(|(place, _)| *place)
    }

    pub(super) fn place_of_title(&self, title: &str) -> Option<usize> {
        self.places.get(&key(title)).copied()
    }

    pub(super) fn is_titled(&self, place: usize) -> bool {
        self.titles.contains_key(&place)
    }

    pub(super) fn holds(&self, place: usize) -> Holds {
        let column = self.columns.iter().find(|(at, _)| *at == place);
        column.map_or(Holds::Anything, |(_, column)| column.holds)
    }

    /// The places of the columns that hold this, from left to right.
    pub(super) fn places_of(&self, holds: Holds) -> impl Iterator<Item = usize> {
        self.columns.iter().filter(move |(_, column)| column.holds == holds).map(|(at, _)| *at)
    }
}

/// A row, taken for the header of a layout.
pub(super) struct Fit {
    pub(super) header: Header,
    pub(super) layout: Layout,
    /// Which of the layouts it is.
    pub(super) index: usize,
    /// Titles that the layout does not have, each once.
    pub(super) unknown: Vec<String>,
    known: usize,
    missing: Vec<&'static str>,
    doubled: Vec<&'static str>,
}

impl Fit {
    /// Whether there is no need to look further. A single title may be a heading.
    pub(super) fn is_certain(&self) -> bool {
        self.missing.is_empty() && self.known > 1
    }

    pub(super) fn is_better_than(&self, other: Option<&Self>) -> bool {
        let score = |fit: &Self| (fit.is_certain(), fit.known, fit.missing.is_empty());
        other.is_none_or(|other| score(self) > score(other))
    }

    /// Why the lines below it cannot be read; nothing if they can.
    pub(super) fn faults(&self) -> Vec<Fault> {
        let line = self.header.number;
        let of = |name: &&'static str, cause| Fault { line, column: Some(*name), cause };
        let mut faults = Vec::new();
        // A missing column may be among the unknown ones.
        if !self.unknown.is_empty() && (!self.layout.ignores_others || !self.missing.is_empty()) {
            let unknown = listed(self.unknown.iter().map(|title| format!("\"{title}\"")));
            let cause = Cause::UnknownColumns { unknown, known: names(&self.layout) };
            faults.push(Fault::of_line(line, cause));
        }
        faults.extend(self.doubled.iter().map(|name| of(name, Cause::DuplicateColumn)));
        faults.extend(self.missing.iter().map(|name| of(name, Cause::MissingColumn)));
        faults
    }
}

/// Looks for the header in the ways of reading a file: with each separator, or on each sheet.
pub(super) struct Search<'l> {
    layouts: &'l [Layout],
    /// For each layout, what a key means: a column and how good a title it is, or an ignored one.
    meanings: Vec<BTreeMap<String, Option<(&'static Column, usize)>>>,
    /// What stopped the first search that was stopped.
    stopped: Option<Fault>,
    first_line: Option<usize>,
}

impl<'l> Search<'l> {
    pub(super) fn new(layouts: &'l [Layout]) -> Self {
        let meanings = layouts.iter().map(|layout| {
            let names = layout.columns().map(|column| (column.name, Some((column, 1))));
            let aliases = layout.columns().flat_map(|column| {
                column
                    .aliases
                    .iter()
                    .zip(2..)
                    .map(move |(alias, rank)| (*alias, Some((column, rank))))
            });
            let mut meanings = BTreeMap::new();
            let ignored = layout.ignored.iter().map(|title| (*title, None));
            for (title, meaning) in names.chain(aliases).chain(ignored) {
                meanings.entry(key(title)).or_insert(meaning);
            }
            meanings.remove("");
            meanings
        });
        Self { layouts, meanings: meanings.collect(), stopped: None, first_line: None }
    }

    /// The best header among the first of these rows, if any has a known title.
    pub(super) fn among<'a>(
        &mut self,
        rows: impl Iterator<Item = Result<Row<'a>, Fault>>,
    ) -> Option<Fit> {
        let mut best = None;
        for row in rows.take(HEADER_ROWS_MAX) {
            let row = match row {
                Ok(row) => row,
                Err(fault) => {
                    self.stopped.get_or_insert(fault);
                    break;
                }
            };
            self.first_line.get_or_insert(row.number);
            let keys: Vec<String> = row.cells.iter().map(|cell| title_key(&cell.text)).collect();
            for index in 0..self.layouts.len() {
                if let Some(fit) = self.fit(&row, &keys, index)
                    && fit.is_better_than(best.as_ref())
                {
                    best = Some(fit);
                }
            }
        }
        best
    }

    /// Why no header was found.
    pub(super) fn failure(self) -> Fault {
        self.stopped.unwrap_or_else(|| {
            let expected = self.layouts.first().map(names).unwrap_or_default();
            Fault::of_line(self.first_line.unwrap_or(1), Cause::NoHeader(expected))
        })
    }

    fn fit(&self, row: &Row<'_>, keys: &[String], index: usize) -> Option<Fit> {
        let (layout, meanings) = (*self.layouts.get(index)?, self.meanings.get(index)?);
        let known: BTreeSet<&String> = keys.iter().filter(|k| meanings.contains_key(*k)).collect();
        if known.is_empty() {
            return None;
        }
        let (mut titles, mut places) = (BTreeMap::new(), BTreeMap::new());
        let (mut claims, mut unknown) = (Vec::new(), Vec::new());
        for (cell, key) in row.cells.iter().zip(keys) {
            let title = blank::trim(&cell.text);
            titles.insert(cell.place, title.to_owned());
            places.entry(key.clone()).or_insert(cell.place);
            match meanings.get(key) {
                Some(Some((column, rank))) => {
                    let rank = if title.eq_ignore_ascii_case(column.name) { 0 } else { *rank };
                    claims.push((column.name, rank, cell.place, *column, title));
                }
                Some(None) => {}
                None => unknown.push((cell.place, title)),
            }
        }
        // Of several titles for one column the best is read, and the others are unknown.
        claims.sort_by_key(|(name, rank, place, ..)| (*name, *rank, *place));
        let (mut columns, mut doubled) = (Vec::new(), Vec::new());
        for rivals in claims.chunk_by(|one, other| one.0 == other.0) {
            let ((name, best, place, column, _), others) = rivals.split_first()?;
            columns.push((*place, *column));
            if others.first().is_some_and(|(_, rank, ..)| rank == best) {
                doubled.push(*name);
            } else {
                unknown.extend(others.iter().map(|(_, _, place, _, title)| (*place, *title)));
            }
        }
        columns.sort_by_key(|(place, _)| *place);
        unknown.sort_unstable();
        let mut seen = BTreeSet::new();
        let unknown = unknown.into_iter().map(|(_, title)| shown(title));
        let unknown = unknown.filter(|title| seen.insert(title.to_lowercase())).collect();
        let header = Header { number: row.number, width: row.width, titles, places, columns };
        let required = layout.required.iter().map(|column| column.name);
        let missing = required.filter(|name| !header.has(name)).collect();
        Some(Fit { header, layout, index, unknown, known: known.len(), missing, doubled })
    }
}

/// A title as a message repeats it: short, and on one line.
fn shown(title: &str) -> String {
    title.chars().take(SHOWN_CHARS_MAX).map(|c| if c.is_control() { ' ' } else { c }).collect()
}

fn names(layout: &Layout) -> String {
    listed(layout.columns().map(|column| column.name.to_owned()))
}

fn listed(mut titles: impl Iterator<Item = String>) -> String {
    let first = titles.by_ref().take(SHOWN_TITLES_MAX).collect::<Vec<_>>().join(", ");
    match titles.count() {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}

/// The key of a title, without the currency of a price: `Price (CAD)` is a price.
fn title_key(title: &str) -> String {
    let parts = title.trim().strip_suffix(')').and_then(|rest| rest.rsplit_once('('));
    let head = parts.filter(|(_, unit)| is_currency(unit.trim())).map(|(head, _)| key(head));
    head.filter(|head| head.ends_with("price")).unwrap_or_else(|| key(title))
}
