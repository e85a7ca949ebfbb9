//! Reads a workbook (.xlsx): the chosen sheet, or else the first visible one that has a header.
//!
//! Cells are streamed, because the parser calamine stores a range as a dense grid, so one far-away cell
//! would exhaust the memory.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::Cursor;

use calamine::{Cell, DataRef, Reader as _, SheetType, SheetVisible, Xlsx, XlsxCellReader};

use super::archive;
use super::fault::{Cause, Fault};
use super::limits::{HEADER_SHEETS_MAX, STYLED_CELLS_MAX};
use super::mapping::{Outline, folded, shown};
use super::number::{date, number};
use super::row::{self, Kind, Row};
use super::search::{Fit, Search, quoted};
use super::table::{self, Table};

pub(super) fn read(
    file: &[u8],
    mut search: Search<'_>,
    chosen: Option<&str>,
    outline: &mut Outline,
) -> Result<Table, Vec<Fault>> {
    archive::check(file).map_err(Fault::of_file)?;
    let mut workbook = Xlsx::new(Cursor::new(file)).map_err(|_| damaged())?;
    let sheets = workbook.sheets_metadata().iter().filter(|it| it.typ == SheetType::WorkSheet);
    outline.other_sheets = sheets.clone().map(|sheet| shown(&sheet.name)).collect();
    // Prefer the sheet whose name matches the `chosen` name exactly, because two sheet names may differ
    // only in white space.
    let is_exact = outline.other_sheets.iter().any(|name| Some(name.as_str()) == chosen);
    let candidates = sheets.filter(|sheet| match chosen {
        Some(chosen) if is_exact => shown(&sheet.name) == chosen,
        Some(chosen) => folded(&sheet.name) == folded(chosen),
        None => sheet.visible == SheetVisible::Visible,
    });
    let names: Vec<_> = candidates.take(HEADER_SHEETS_MAX).map(|it| it.name.clone()).collect();
    if chosen.is_some() && names.is_empty() {
        return Err(Fault::of_file(Cause::NoSuchSheet(quoted(&outline.other_sheets))).into());
    }
    let mut best: Option<(Fit, &str)> = None;
    for name in &names {
        if let Some(fit) = search.among(Rows::of(&mut workbook, name)?)
            && fit.is_better_than(best.as_ref().map(|(fit, _)| fit))
        {
            best = Some((fit, name));
        }
        if best.as_ref().is_some_and(|(fit, _)| fit.is_certain()) {
            break;
        }
    }
    let (fit, name) = best.ok_or_else(|| search.failure())?;
    fit.describe(outline);
    outline.other_sheets.retain(|other| *other != shown(name));
    outline.sheet = Some(shown(name));

    let merged = workbook.merge_cells_by_sheet_name(name).map_err(|_| damaged())?;
    let merged = merged
        .iter()
        .map(|it| ((it.start.0 as usize + 1, it.start.1 as usize), it.end.0 as usize + 1));
    let merged = merged.filter(|((first, _), _)| *first > fit.header.number).collect();
    table::read(fit, unmerged(Rows::of(&mut workbook, name)?, merged), None)
}

/// Repeats each merged cell in the rows that it covers. `last_rows` maps a merged cell's row and
/// column to the last row that it covers.
fn unmerged<'a>(
    rows: Rows<'a, '_>,
    last_rows: BTreeMap<(usize, usize), usize>,
) -> impl Iterator<Item = Result<Row<'a>, Fault>> {
    let mut open: BTreeMap<usize, (usize, row::Cell<'a>)> = BTreeMap::new();
    rows.map(move |row| {
        let mut row = row?;
        open.retain(|_, (last, _)| *last >= row.number);
        // Drops the values that a spreadsheet may keep hidden under a merged cell.
        row.cells.retain(|cell| !open.contains_key(&cell.place));
        for (_, cell) in open.values() {
            row.bytes += cell.text.len();
            row.cells.push(row::Cell { is_repeated: true, ..cell.clone() });
        }
        row.cells.sort_by_key(|cell| cell.place);
        for cell in &row.cells {
            let last = last_rows.get(&(row.number, cell.place));
            open.extend(last.map(|last| (cell.place, (*last, cell.clone()))));
        }
        Ok(row)
    })
}

fn damaged() -> Fault {
    Fault::of_file(Cause::Damaged)
}

/// An iterator over the non-empty rows of a sheet. It stops after the first error.
struct Rows<'a, 'f> {
    cells: XlsxCellReader<'a, Cursor<&'f [u8]>>,
    /// The unfinished row that holds the most recently read cell. `None` at the end of the sheet.
    open: Option<Row<'a>>,
    count: usize,
}

impl<'a> Iterator for Rows<'a, '_> {
    type Item = Result<Row<'a>, Fault>;

    fn next(&mut self) -> Option<Self::Item> {
        let row = self.open.take()?;
        self.complete(row).transpose()
    }
}

impl<'a, 'f> Rows<'a, 'f> {
    fn of(workbook: &'a mut Xlsx<Cursor<&'f [u8]>>, sheet: &str) -> Result<Self, Fault> {
        let cells = workbook.worksheet_cells_reader(sheet).map_err(|_| damaged())?;
        Ok(Self { cells, open: Some(Row::new(1)), count: 0 })
    }

    /// Continues to read worksheet cells into `row`, and returns the next complete non-empty row,
    /// or `None` at the end of the sheet. Keeps the start of the following row for the next call.
    fn complete(&mut self, mut row: Row<'a>) -> Result<Option<Row<'a>>, Fault> {
        while let Some((cell, style)) =
            self.cells.next_cell_with_style_id().map_err(|_| damaged())?
        {
            let (line, place) = cell.get_position();
            let line = line as usize + 1;
            let place = place as usize;
            self.count += 1;
            if self.count > STYLED_CELLS_MAX {
                return Err(Fault::of_line(line, Cause::TooManyCells));
            }
            let Some((text, kind)) = self.content(&cell, style) else { continue };
            if (line, place) < (row.number, row.width) {
                return Err(damaged());
            }
            let done = (line > row.number).then(|| std::mem::replace(&mut row, Row::new(line)));
            row.width = place;
            row.push(text, kind)?;
            if let Some(done) = done.filter(|done| !done.is_empty()) {
                self.open = Some(row);
                return Ok(Some(done));
            }
        }
        Ok(Some(row).filter(|row| !row.is_empty()))
    }

    fn content(&self, cell: &Cell<DataRef<'a>>, style: usize) -> Option<(Cow<'a, str>, Kind)> {
        let format = self.cells.styles().get(style).and_then(|style| style.number_format.as_ref());
        let format = format.map_or("General", |format| format.format_code.as_str());
        let (text, kind) = match cell.get_value() {
            DataRef::Empty => return None,
            DataRef::SharedString(text) => return Some((Cow::Borrowed(*text), Kind::Text)),
            DataRef::String(text) | DataRef::DurationIso(text) => (text.clone(), Kind::Text),
            DataRef::DateTimeIso(text) => {
                (text.strip_suffix("T00:00:00").unwrap_or(text).to_owned(), Kind::Text)
            }
            DataRef::Int(value) => (value.to_string(), Kind::Number),
            DataRef::Float(value) => number(*value, format),
            DataRef::DateTime(value) => date(value),
            DataRef::Bool(value) => (value.to_string(), Kind::Text),
            DataRef::Error(error) => {
                let shown = error.to_string();
                (shown.chars().filter(char::is_ascii_graphic).take(20).collect(), Kind::Error)
            }
        };
        Some((text.into(), kind))
    }
}
