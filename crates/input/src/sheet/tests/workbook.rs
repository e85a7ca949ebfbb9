use std::fmt::Write as _;
use std::io::{Cursor, Write as _};

use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::{PRODUCTS, refused, shown};
use crate::sheet::limits::{CELL_BYTES_MAX, CELLS_MAX, UNPACKED_BYTES_MAX};
use crate::sheet::{panic_is_caught, panics, read};

const RELATION: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
/// The number formats of the styles 1 and up.
const FORMATS: [&str; 5] =
    ["yyyy-mm-dd", "000000", "0.0%", "#,##0.00\\ [$€-407];[Red]-#,##0.00", "#,##0.00"];
/// A header row made of the first four shared strings.
pub(super) const HEAD: &str = r#"<row><c t="s"><v>0</v></c><c t="s"><v>1</v></c>
    <c t="s"><v>2</v></c><c t="s"><v>3</v></c></row>"#;

/// The files in an archive.
pub(super) struct Parts(Vec<(String, String)>);

impl Parts {
    /// Builds a workbook from the visibility state and the rows of each sheet.
    pub(super) fn of(sheets: &[(&str, &str)]) -> Self {
        let mut listed = String::new();
        let mut related = String::new();
        let mut parts = Self(Vec::new());
        for (n, (state, rows)) in sheets.iter().enumerate() {
            write!(listed, r#"<sheet name="{n}" state="{state}" r:id="{n}"/>"#).unwrap();
            let kind = format!("{RELATION}/worksheet");
            write!(related, r#"<Relationship Id="{n}" Type="{kind}" Target="{n}.xml"/>"#).unwrap();
            let sheet = format!("<worksheet><sheetData>{rows}</sheetData></worksheet>");
            parts = parts.with(&format!("xl/{n}.xml"), &sheet);
        }
        let mut formats = String::new();
        let mut styles = "<xf/>".to_owned();
        for (code, id) in FORMATS.iter().zip(164..) {
            write!(formats, r#"<numFmt numFmtId="{id}" formatCode="{code}"/>"#).unwrap();
            write!(styles, r#"<xf numFmtId="{id}"/>"#).unwrap();
        }
        let root = format!(r#"Type="{RELATION}/officeDocument" Target="xl/workbook.xml""#);
        parts
            .with("_rels/.rels", &format!("<Relationships><Relationship {root}/></Relationships>"))
            .with("xl/workbook.xml", &format!("<workbook><sheets>{listed}</sheets></workbook>"))
            .with(
                "xl/_rels/workbook.xml.rels",
                &format!("<Relationships>{related}</Relationships>"),
            )
            .styles(&format!("<numFmts>{formats}</numFmts><cellXfs>{styles}</cellXfs>"))
            .string("Vase")
    }

    fn with(mut self, name: &str, text: &str) -> Self {
        self.0.retain(|(other, _)| other != name);
        self.0.push((name.to_owned(), text.to_owned()));
        self
    }

    fn styles(self, styles: &str) -> Self {
        self.with("xl/styles.xml", &format!("<styleSheet>{styles}</styleSheet>"))
    }

    /// Writes the shared string table, with `text` at index 4. The table deliberately declares a
    /// huge, incorrect `uniqueCount`.
    fn string(self, text: &str) -> Self {
        let strings = ["name", "price", "stock", "note", text].join("</t></si><si><t>");
        let table = format!(r#"<sst uniqueCount="99999999999"><si><t>{strings}</t></si></sst>"#);
        self.with("xl/sharedStrings.xml", &table)
    }

    pub(super) fn zipped(self) -> Vec<u8> {
        let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, text) in self.0 {
            archive.start_file(name, SimpleFileOptions::default()).unwrap();
            archive.write_all(text.as_bytes()).unwrap();
        }
        archive.finish().unwrap().into_inner()
    }
}

fn below_head(rows: &str) -> Parts {
    Parts::of(&[("visible", &format!("{HEAD}{rows}"))])
}

#[test]
fn a_cell_is_interpreted_according_to_its_number_format() {
    for (cell, text, is_number) in [
        ("><v>6.82100042841E+11</v>", "682100042841", true),
        ("><v>0.30000000000000004</v>", "0.3", true),
        ("><v>12.345</v>", "12.345", true),
        ("s=\"5\"><v>1234.5</v>", "1234.5", true),
        ("s=\"2\"><v>123</v>", "000123", true),
        ("s=\"3\"><v>0.07</v>", "7%", false),
        ("s=\"4\"><v>19.99</v>", "19.99 €", false),
        ("s=\"4\"><v>1.299</v>", "1.2990 €", false),
        ("s=\"1\"><v>46447</v>", "2027-03-01", false),
        ("s=\"1\"><v>46447.4375</v>", "2027-03-01T10:30:00", false),
        ("t=\"b\"><v>1</v>", "true", false),
        ("t=\"str\"><f>A1</f><v>12.345</v>", "12.345", false),
        ("t=\"inlineStr\"><is><t>컵_x000D_\n'- blue</t></is>", "컵\n- blue", false),
    ] {
        let file = below_head(&format!("<row r=\"7\"><c r=\"D7\" {cell}</c></row>")).zipped();
        let line = read(&file, &[PRODUCTS]).unwrap().lines.remove(0);
        assert_eq!((line.number, line.cell("note"), line.is_number("note")), (7, text, is_number));
    }
    for (cell, fault) in [
        ("<c><v>1234567890123456</v></c>", "2 name: the spreadsheet has shortened this number"),
        ("<c t=\"e\"><v>#N/A</v></c>", "2 name: has the spreadsheet error #N/A"),
        ("<c s=\"1\"><v>-1</v></c>", "2 name: has the spreadsheet error ####"),
        ("<c r=\"F2\"><v>1</v></c>", "2 -: column 6 has no name"),
    ] {
        refused(below_head(&format!("<row>{cell}</row>")).zipped(), fault);
    }
}

#[test]
fn the_first_visible_sheet_with_a_header_is_read() {
    let title = r#"<row><c t="s"><v>1</v></c></row>"#;
    let table =
        |price| format!(r#"{title}{HEAD}<row><c t="s"><v>4</v></c><c><v>{price}</v></c></row>"#);
    let old = table(1);
    let new = table(2);
    let later = table(3);
    let sheets = [("hidden", &*old), ("visible", title), ("visible", &new), ("visible", &later)];
    assert_eq!(shown(Parts::of(&sheets).zipped()).unwrap(), ["3 Vase|2"]);
}

#[test]
fn the_error_for_a_zip_file_that_is_not_a_workbook_names_its_format() {
    for (part, fault) in [
        ("content.xml", "1 -: the file is an OpenDocument file"),
        ("Index/Document.iwa", "1 -: the file is a Numbers document"),
        ("products.csv", "1 -: the file is an archive"),
    ] {
        refused(Parts(Vec::new()).with(part, "").zipped(), fault);
    }
    refused(&below_head("").zipped()[..500], "1 -: the workbook is damaged");
}

#[test]
fn a_small_workbook_that_would_expand_beyond_the_memory_limits_is_refused() {
    let far =
        |cell| below_head(&format!(r#"<row><c r="{cell}" t="s"><v>4</v></c></row>"#)).zipped();
    assert_eq!(shown(far("A1048576")).unwrap(), ["1048576 Vase"]);
    refused(far("XFD1048576"), "1048576 -: a line has at most 1000 cells");

    let rows = below_head(&r#"<row><c t="s"><v>4</v></c></row>"#.repeat(300));
    refused(rows.string(&"x".repeat(CELL_BYTES_MAX)).zipped(), "257 -: a workbook has at most 32");

    let strings = below_head("").with("xl/sharedStrings.xml", &"<si/>".repeat(CELLS_MAX + 1));
    refused(strings.zipped(), "1 -: a file has at most 1000000 cells");

    let font = format!(r#"<fonts><font><name val="{}"/></font></fonts>"#, "x".repeat(1 << 18));
    let styles = format!("{font}<cellXfs>{}</cellXfs>", r#"<xf fontId="0"/>"#.repeat(1000));
    refused(below_head("").styles(&styles).zipped(), "1 -: the styles of a workbook may take");

    let mut bomb = below_head("").with("padding", &" ".repeat(UNPACKED_BYTES_MAX)).zipped();
    refused(&bomb, "1 -: a workbook has at most 32 MiB");
    // Falsify the unpacked size that the ZIP directory declares for the last file.
    let entry = bomb.windows(4).rposition(|bytes| bytes == b"PK\x01\x02").unwrap();
    bomb[entry + 24..entry + 28].copy_from_slice(&9_u32.to_le_bytes());
    let fault = shown(bomb).unwrap_err().remove(0);
    assert!(fault.contains("at most 32 MiB") || fault.contains("damaged"), "{fault}");
}

#[test]
fn the_panic_guard_catches_a_panic_and_sets_its_flag_only_while_it_runs() {
    assert_eq!(panics::caught(panic_is_caught), Some(true));
    assert_eq!(panics::caught(|| panic!("in a library")), None::<()>);
    assert!(!panic_is_caught());
}
