//! Fuzz target for reading an import file: CSV in any encoding, or a spreadsheet workbook.

use std::borrow::Cow;

use firstcome_input::blank;
use firstcome_input::sheet::limits::{CELL_BYTES_MAX, LINES_MAX};
use firstcome_input::sheet::{self, Cause, Column, Layout, Line, Writer};

use crate::Reached;

const NAMES: [&str; 4] = ["name", "price", "stock", "description"];
const PRODUCTS: Layout = Layout {
    required: &[
        Column::words("name", &["상품명"]),
        Column::number("price", &[]),
        Column::number("stock", &[]),
    ],
    optional: &[Column::words("description", &[])],
    ignored: &[],
    ignores_others: true,
};
/// The columns of `PRODUCTS`, all read as plain text.
const TEXTS: Layout = Layout {
    required: &[
        Column::words("name", &[]),
        Column::words("price", &[]),
        Column::words("stock", &[]),
        Column::words("description", &[]),
    ],
    optional: &[],
    ..PRODUCTS
};

/// Fuzzes file import: a refusal has a reason, lines are in order and within the limits, and each
/// line survives a round trip.
pub fn sheet_file(data: &[u8]) -> Reached {
    let table = match sheet::read(data, &[PRODUCTS]) {
        Ok(table) => table,
        Err(faults) => {
            assert!(!faults.is_empty() && faults.iter().all(|fault| fault.line > 0));
            return Reached::Refused;
        }
    };
    assert!(table.lines.len() <= LINES_MAX);
    let numbers = table.lines.iter().map(|line| line.number);
    assert!(std::iter::once(table.header.number).chain(numbers).is_sorted_by(|a, b| a < b));
    table.lines.iter().for_each(check_round_trip);
    if table.faults.is_empty() { Reached::Accepted } else { Reached::Refused }
}

fn check_round_trip(line: &Line) {
    let cells = NAMES.map(|name| blank::trim(line.cell(name)));
    assert!(cells.iter().all(|cell| cell.len() <= CELL_BYTES_MAX));
    // Skips empty lines, and long ones: the writer's escaping with apostrophes can double a cell's
    // size and push it over the limit.
    if cells.iter().all(|cell| cell.is_empty()) || cells.concat().len() > CELL_BYTES_MAX / 2 {
        return;
    }
    let mut writer = Writer::new();
    for line in [NAMES, cells] {
        writer.line(line.map(Cow::Borrowed)).expect("a line is written");
    }
    let file = writer.into_bytes().expect("a file is written");
    match sheet::read(&file, &[TEXTS]) {
        Ok(again) => match (&*again.lines, &*again.faults) {
            ([again], []) => assert_eq!(NAMES.map(|name| again.cell(name)), cells),
            ([], [fault]) => assert!(matches!(fault.cause, Cause::ErrorValue(_)), "{fault:?}"),
            other => panic!("one line was written: {other:?}"),
        },
        // A cell from a workbook may contain control characters, which the CSV reader rejects as an
        // encoding error.
        Err(faults) => assert!(matches!(faults[0].cause, Cause::Encoding(_)), "{faults:?}"),
    }
}
