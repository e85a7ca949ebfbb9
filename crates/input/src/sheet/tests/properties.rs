use std::borrow::Cow;

use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use super::workbook::{HEAD, Parts};
use super::{PRODUCTS, shown};
use crate::blank;
use crate::sheet::{Writer, read};

/// Fragments that have a special meaning to the CSV writer or reader.
const PIECES: &[&str] = &[
    "'", "''", "\"", "=", "=\"", "-", "+", "@", "\u{ff1d}", ",", ";", "\t", "|", "\n", " ", "007",
    "1", "a", "컵", "sep=", "name",
];
/// Fragments that have a special meaning in a sheet of a workbook.
const TAGS: &[&str] = &[
    "<row>",
    "<row r=\"4294967295\">",
    "<row r=\"0\">",
    "</row>",
    "<c>",
    "<c s=\"1\">",
    "<c s=\"5\" t=\"s\">",
    "<c r=\"XFD1048576\" t=\"e\">",
    "<c r=\"A1\" t=\"b\">",
    "</c>",
    "<v>1e308</v></c>",
    "<v>-7</v></c>",
    "<v>NaN</v></c>",
    "<v>2958465.9999999</v></c>",
    "<is><t>&#xD800;_xD800_</t></is></c>",
];

fn text(pieces: &'static [&'static str], most: usize) -> impl Strategy<Value = String> {
    prop::collection::vec(select(pieces), 0..most).prop_map(|pieces| pieces.concat())
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn rows_round_trip_through_the_csv_writer_and_reader(lines in prop::collection::vec([text(PIECES, 6), text(PIECES, 12), text(PIECES, 4)], 1..20)) {
        let mut writer = Writer::new();
        let names = ["sku", "name", "price", "stock", "sold", "note"];
        writer.line(names.map(Cow::Borrowed)).unwrap();
        let lines: Vec<[&str; 6]> = lines
            .iter()
            .map(|[name, note, sku]| [sku.as_str(), name, "9EUR", "7", "0", note].map(blank::trim))
            .collect();
        for line in &lines {
            writer.line(line.map(Cow::Borrowed)).unwrap();
        }
        let table = read(&writer.into_bytes().unwrap(), &[PRODUCTS]).unwrap();
        prop_assert_eq!(table.faults, []);
        let read = table.lines.iter().map(|line| names.map(|name| line.titled(name).unwrap_or("")));
        prop_assert_eq!(read.collect::<Vec<_>>(), lines);
    }

    #[test]
    fn any_text_is_either_parsed_or_refused_with_a_valid_line_number(text in text(PIECES, 60), tail in any::<Vec<u8>>()) {
        let file = format!("name,price,stock,note\n{text}");
        let table = read(file.as_bytes(), &[PRODUCTS]).unwrap();
        let numbers = table.lines.iter().map(|line| line.number);
        for number in numbers.chain(table.faults.iter().map(|fault| fault.line)) {
            prop_assert!((2..=file.lines().count()).contains(&number));
        }
        prop_assert_ne!(shown([text.as_bytes(), &tail].concat()), Err(Vec::new()));
    }

    #[test]
    fn a_random_or_corrupted_workbook_is_parsed_or_refused_with_an_error_and_never_panics(tags in text(TAGS, 12), at: prop::sample::Index, byte: u8) {
        let mut file = Parts::of(&[("visible", &format!("{HEAD}{tags}"))]).zipped();
        prop_assert_ne!(shown(&file), Err(Vec::new()));
        *at.get_mut(&mut file) = byte;
        prop_assert_ne!(shown(&file), Err(Vec::new()));
    }
}
