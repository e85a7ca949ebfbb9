//! An oversized file is rejected with an error that states the limit, and the node keeps selling.

use std::io::{Cursor, Write as _};

use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use crate::orders::{HOME, Shop};

const HEAD: &str = "name,price,stock\n";

/// Returns a ZIP archive of a few KiB that unpacks to 40 MiB.
fn bomb() -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in [("_rels/.rels", 0), ("xl/sharedStrings.xml", 40 << 20)] {
        archive.start_file(name, SimpleFileOptions::default()).expect("a part begins");
        archive.write_all(&vec![b' '; bytes]).expect("it is written");
    }
    archive.finish().expect("an archive").into_inner()
}

#[test]
fn oversized_import_files_are_refused_and_the_node_keeps_taking_orders() {
    let shop = Shop::start();
    let vase = shop.field("product create --name Vase --price 9EUR --stock 10", "id");
    let wrong_lines = format!("{HEAD}{}", "v,9,500KRW,1\n".repeat(750_000));
    let files: [(Vec<u8>, &[&str]); 5] = [
        ("v,".repeat(4 << 20).into(), &["at most 1000 cells"]),
        (format!("{HEAD}{}", "v".repeat(1 << 20)).into(), &["at most 128 KiB"]),
        (wrong_lines.into(), &["at most 50000 lines", "9,500KRW seems", "and 49901 more"]),
        (format!("{HEAD}{}", "v,9EUR,many\n".repeat(300)).into(), &["and 200 more"]),
        (bomb(), &["at most 32 MiB"]),
    ];
    for (file, reasons) in files {
        shop.write("file", &file);
        let printed = shop.exits(1, "import products file");
        assert!(reasons.iter().all(|reason| printed.contains(reason)), "{reasons:?}: {printed}");
        assert!(printed.lines().count() < 120, "{printed}");
        shop.exits(0, &format!("order create --product {vase} --address {HOME}"));
    }
}
