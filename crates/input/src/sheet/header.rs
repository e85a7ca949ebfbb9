//! The line that names the columns.

use std::collections::BTreeMap;

use super::layout::{Column, Holds, key};

/// The line that names the columns.
#[derive(Default, Debug)]
pub struct Header {
    /// The header's line number in the file, counted from 1.
    pub number: usize,
    /// The number of cells in the header, including empty ones.
    pub(super) width: usize,
    /// The titles, by column position.
    pub(super) titles: BTreeMap<usize, String>,
    /// Maps each normalized title to the position of the first column that has it.
    pub(super) places: BTreeMap<String, usize>,
    /// The expected columns that were found in this header row, each with its position, from left to
    /// right.
    pub(super) columns: Vec<(usize, &'static Column)>,
    /// The positions of the unrecognised columns, except those that are deliberately ignored by the
    /// staff's column mapping or by the file's `Layout`.
    pub(super) unread: Vec<usize>,
}

impl Header {
    /// Returns whether the file has the column of this name.
    pub fn has(&self, column: &str) -> bool {
        self.place_of(column).is_some()
    }

    /// Returns the title that the file uses for the expected column named `column`.
    pub fn title(&self, column: &str) -> Option<&str> {
        self.titles.get(&self.place_of(column)?).map(String::as_str)
    }

    /// Returns the position and title of each unrecognised column, except those that were
    /// deliberately ignored.
    pub fn unread(&self) -> impl Iterator<Item = (usize, &str)> {
        self.unread.iter().filter_map(|place| Some((*place, self.titles.get(place)?.as_str())))
    }

    /// Returns the position and title of each column that is not read, for whatever reason.
    pub fn ignored(&self) -> impl Iterator<Item = (usize, &str)> {
        let titles = self.titles.iter().map(|(place, title)| (*place, title.as_str()));
        titles.filter(|(place, _)| self.columns.iter().all(|(read, _)| read != place))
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

    /// Returns the positions of the columns that hold this kind of value, from left to right.
    pub(super) fn places_of(&self, holds: Holds) -> impl Iterator<Item = usize> {
        self.columns.iter().filter(move |(_, column)| column.holds == holds).map(|(at, _)| *at)
    }
}
