use std::borrow::Cow;

use super::{PRODUCTS, refused, shown};
use crate::sheet::limits::{CELL_BYTES_MAX, LINES_MAX, ROWS_MAX};
use crate::sheet::{Column, Layout, Writer, read};

const HEAD: &str = "name,price,stock,note\n";
const SHIPMENTS: Layout = Layout {
    required: &[Column::new("order_id", &[]), Column::new("tracking_no", &[])],
    optional: &[],
    ignored: &[],
    ignores_others: true,
};

#[test]
fn csv_with_any_supported_delimiter_or_encoding_parses_with_correct_line_numbers() {
    for (file, line) in [
        ("name,price,stock\na,1,2\n", "2 a|1|2"),
        ("\u{feff}Name, PRICE* ,Stock (required)\r\n\r\na,1,2", "3 a|1|2"),
        ("재고;상품 명;가격\r\r2;a, b;1,5\r", "3 a, b|1,5|2"),
        ("name\tprice\tstock\n\t\t\na;b\t1\t2\n", "3 a;b|1|2"),
        ("name|price|stock|Sold\na|1|2|9\n", "2 a|1|2"),
        ("sep=^\nname^price^stock\na^1^2\n", "3 a|1|2"),
        ("\"sep=;\",,\nname,price,stock\na,1,2\n", "3 a|1|2"),
        ("Stock, \"autumn; 2027\nPrice\n;;\nname;price;stock\na;1;2\n", "5 a|1|2"),
        (",name,,price,stock,,\n,\u{a0}a ,,1,2,,\n, ,,,\n", "2 a|1|2"),
        ("name,price,stock,note\na,1\n", "2 a|1"),
    ] {
        assert_eq!(shown(file), Ok(vec![line.to_owned()]), "{file:?}");
    }
    let wide = "\u{feff}상품명\t가격\t재고\r\n꽃병\t1\t2\r\n".encode_utf16();
    assert_eq!(shown(wide.flat_map(u16::to_le_bytes).collect::<Vec<_>>()).unwrap(), ["2 꽃병|1|2"]);
    let (korean, ..) = encoding_rs::EUC_KR.encode("상품명,가격,재고\n도자기 꽃병,1,2\n");
    assert_eq!(shown(korean).unwrap(), ["2 도자기 꽃병|1|2"]);
    let long = format!("{HEAD}a,1,2,\"x\r\ny\rz\"\nb,1,2\n");
    assert_eq!(shown(long).unwrap(), ["2 a|1|2|x\ny\nz", "3 b|1|2"]);
}

#[test]
fn unambiguous_quotes_and_spreadsheet_escapes_are_parsed() {
    for (line, cells) in [
        (r#""27"" screen",1,2"#, r#"27" screen|1|2"#),
        (r#"27" screen,1,2"#, r#"27" screen|1|2"#),
        (r#""Moon" lamp,1,2,the "best""#, r#""Moon" lamp|1|2|the "best""#),
        (r#"a, "1,000" ,2"#, "a|1,000|2"),
        (r#"="0123",1,'2,"=""007""""#, "0123|1|2|007"),
        ("'90s vase,1,2,'00123", "'90s vase|1|2|00123"),
        ("'=a,1,2,\"x\n'- y;'+z '-\"", "=a|1|2|x\n- y;+z '-"),
        // None of these may be mistaken for a number split at its comma, or for two lines.
        ("a,150,100,100% wool", "a|150|100|100% wool"),
        ("a,9EUR,7,42", "a|9EUR|7|42"),
        ("a,9EUR,7,500ml", "a|9EUR|7|500ml"),
        ("a,9EUR,7,\"500\"", "a|9EUR|7|500"),
        ("a,9EUR,7,\"Sizes:\nS,90,60,70\"", "a|9EUR|7|Sizes:\nS,90,60,70"),
    ] {
        assert_eq!(shown(format!("{HEAD}{line}\n")), Ok(vec![format!("2 {cells}")]), "{line}");
    }
}

#[test]
fn unbalanced_quotes_and_shifted_cells_are_reported_with_their_line_number() {
    for (lines, fault) in [
        ("a,9EUR,1,\"x\nb,9EUR,1,y\n", "2 -: a quote is missing: "),
        ("a,9EUR,1\nb,9EUR,1,\"x\nc,9EUR,1,27\" wide\n", "3 -: a quote is missing: "),
        ("a,9EUR,1,\"x\nb,9EUR,1,y\nc,8EUR,1,27\"\n", "2 -: a quote is missing: "),
        ("\"a,9EUR,1,x\nb 27\",8EUR,1,y\n", "2 -: a quote is missing: "),
        ("\"a\nb\",9EUR,1,\"x\n", "2 -: a quote is missing: "),
        ("a\",9EUR,1\n", "2 -: a quote is missing or one too many"),
        ("\"the \"Moon\" lamp\",9EUR,1\n", "2 -: a quote is missing or one too many"),
        ("say \"a, b\",9EUR,1\n", "2 -: a quote is missing or one too many"),
        ("a,9EUR,2,000\n", "2 -: 2,000 seems to be one number"),
        ("a,9EUR,2,500\n", "2 -: 2,500 seems to be one number"),
        ("a,15,500,7\n", "2 -: 15,500 seems to be one number"),
        ("a,12,50,7\n", "2 -: 12,50 seems to be one number"),
        ("a,15,500원,7,x\n", "2 -: 15,500원 seems to be one number"),
        ("a, tall,9EUR,7,x\n", "2 -: column 5 has no name"),
        ("a,9EUR,7,#NAME?\n", "2 note: has the spreadsheet error #NAME?"),
    ] {
        refused(format!("{HEAD}{lines}"), fault);
    }
    refused("name,price,stock,sku\na,9EUR,1,000\n", "2 -: 1,000 seems");
    refused("name,stock,price,note\na,7,15,500KRW\n", "2 -: 15,500KRW seems");
    let lenient = [Layout { ignores_others: true, ..PRODUCTS }];
    assert_eq!(read(b"name,price,stock,\na,15,500,7\n", &lenient).unwrap().faults.len(), 1);
    let faults = shown(format!("{HEAD}a,1,1,\"x\nb,1,1\nc,1,1,x,y\n")).unwrap_err();
    assert_eq!(faults.len(), 2, "the lines after a broken one are checked: {faults:?}");

    let wrong_lines = |lines: &str| {
        let file = format!("order_id,tracking_no,memo\n{lines}");
        let faults = read(file.as_bytes(), &[SHIPMENTS]).unwrap().faults;
        faults.iter().map(|fault| fault.line).collect::<Vec<_>>()
    };
    assert_eq!(wrong_lines("ord_1,1Z999,\"door\nord_2,1Z998,bell\"\n"), [2]);
    assert!(wrong_lines("ord_1,1Z999,\"12 Main St\nFlat 4, floor 2\"\n").is_empty());
}

#[test]
fn the_error_for_a_wrong_header_row_or_file_format_names_the_problem() {
    for (file, fault) in [
        (b"".as_slice(), "1 -: must name the columns: name, price, stock, note, sku"),
        (b"\na,1,2\n", "2 -: must name the columns"),
        (b"Autumn\nname,stock\n", "2 price: this column is missing"),
        (b"name,price,stock,NAME\n", "1 name: is there twice"),
        (
            b"name,Price (USD),stock,Tax (USD),x,X\n",
            "1 -: unknown columns: \"Tax (USD)\", \"x\"; the",
        ),
        (b"title,name,price,stock\n", "1 -: unknown columns: \"title\";"),
        (b"a,9EUR,1\nname,price,stock\nz,9EUR,1\n", "1 -: has values, but is above line 2"),
        (b"%PDF-1.7\n", "1 -: the file is a PDF document"),
        (b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "1 -: the file is an old .xls workbook, or has a"),
        (b"<table>\n<td>name</td>", "1 -: the file is HTML or XML"),
    ] {
        refused(file, fault);
    }
}

#[test]
fn the_import_type_of_a_csv_file_is_detected_from_its_header_row() {
    let file = b"Order ID,Recipient,Tracking-No.,recipient\nord_1,Kim,123\n";
    let table = read(file, &[PRODUCTS, SHIPMENTS]).unwrap();
    assert_eq!((table.layout, table.unknown), (1, vec!["Recipient".to_owned()]));
    assert_eq!(table.header.title("tracking_no"), Some("Tracking-No."));
    assert_eq!(table.lines[0].titled("RECIPIENT"), Some("Kim"));
}

#[test]
fn the_error_for_each_size_limit_states_the_limit() {
    let full = "a,9EUR,1\n".repeat(LINES_MAX);
    assert_eq!(shown(format!("{HEAD}{full},,\n\n")).unwrap().len(), LINES_MAX);
    let cell = "x".repeat(CELL_BYTES_MAX);
    for (file, fault) in [
        (format!("{HEAD}{full}b,9EUR,1\n"), "50002 -: a file has at most 50000 lines"),
        (format!("{HEAD}{}", "a\"\n".repeat(2 * LINES_MAX)), "50002 -: a file has at most 50000"),
        (format!("{HEAD}{}", "\n".repeat(ROWS_MAX)), "1048577 -: a file has at most 50000"),
        ("a,".repeat(1001), "1 -: a line has at most 1000 cells"),
        (format!("{HEAD}{}", ",".repeat(20_000)), "2 -: a line has at most 1000 cells"),
        (format!("{HEAD}{cell}x"), "2 -: a cell has at most 128 KiB"),
        (format!("{HEAD}{}", format!("{cell},").repeat(5)), "2 -: a line has at most 512 KiB"),
    ] {
        refused(file, fault);
    }
}

#[test]
fn written_cells_are_escaped_against_formula_injection() {
    let mut writer = Writer::new();
    let cells = ["=1+1", "@SUM(A1)", "+82-10", "a;-1", "\u{ff1d}1", "a=1", "a, \"b\"", "", "'=1"];
    writer.line(cells.map(Cow::Borrowed)).unwrap();
    let text = String::from_utf8(writer.into_bytes().unwrap()).unwrap();
    assert_eq!(text, "'=1+1,'@SUM(A1),'+82-10,a;'-1,'\u{ff1d}1,a=1,\"a, \"\"b\"\"\",,''=1\r\n");
}
