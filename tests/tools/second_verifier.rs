//! `verify_draw.py`, which was written from docs/sell/fairness.md alone, agrees with `firstcome verify draw`.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

use serde_json::{Value, json};

use crate::install::from_pypi;
use crate::support::draw::{DrawShop, example_file, verify};
use crate::support::process::{code, stderr, stdout};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/tools/verify_draw.py");
/// Not a power of two, so the tree is uneven.
const BUYERS: u32 = 11;

/// What the script and the command make of the files in a folder of `home`.
fn both(home: &Path, folder: &str) -> (Output, Output) {
    let here = home.join(folder);
    let mut script = Command::new(home.join("venv/bin/python"));
    script.args([SCRIPT, "draw.json", "leaves.txt", "receipt.json"]).current_dir(&here);
    let command = verify(&here, ". --receipt receipt.json --order order.csv --json");
    (script.output().expect("python starts"), command)
}

fn agree(home: &Path, folder: &str) {
    let [theirs, ours] = <[Output; 2]>::from(both(home, folder)).map(|output| {
        assert_eq!(code(&output), 0, "{folder}: {}{}", stdout(&output), stderr(&output));
        serde_json::from_slice::<Value>(&output.stdout).expect("JSON")
    });
    let ours = &ours["draws"][0];
    assert_eq!(theirs["root"], ours["root"], "{folder}");
    assert_eq!(theirs["place"], ours["receipts"][0]["place"], "{folder}");
    let order = fs::read_to_string(home.join(folder).join("order.csv")).expect("the order");
    let cell = |row: &str, at| row.split(',').nth(at)?.parse::<u32>().ok();
    let rows = order.lines().skip(1).map(|row| cell(row, 2).zip(cell(row, 1)).expect("numbers"));
    let mut rows: Vec<_> = rows.collect();
    rows.sort_unstable();
    let places: Vec<_> = rows.into_iter().map(|(_, place)| place).collect();
    assert_eq!(theirs["places"], json!(places), "{folder}");
}

/// Changes the first digit after a text in a file, for one run of both.
fn refuse(home: &Path, folder: &str, name: &str, after: &str) {
    let file = home.join(folder).join(name);
    let text = fs::read_to_string(&file).expect("the file");
    let (head, tail) = text.split_once(after).expect("the text");
    let digit = if tail.starts_with('0') { '1' } else { '0' };
    fs::write(&file, format!("{head}{after}{digit}{}", &tail[1..])).expect("it is written");
    let (script, command) = both(home, folder);
    assert_eq!((code(&script), code(&command)), (1, 65), "{folder}/{name} after {after:?}");
    fs::write(file, text).expect("it is restored");
}

#[test]
fn both_verifiers_find_the_same_order_and_refuse_the_same_changes() {
    let shop = DrawShop::start();
    let home = shop.home();
    from_pypi(home, &["cryptography", "py_ecc>=8,<9"]);
    let sale = shop.sale("local");
    let receipts: Vec<_> = (1..=BUYERS).map(|buyer| shop.enter(&sale, buyer)).collect();
    shop.open();
    shop.wait_until(&sale, "drawn");
    let saved = verify(home, &format!("{} --save real", shop.page(&sale)));
    assert_eq!(code(&saved), 0, "{}{}", stdout(&saved), stderr(&saved));
    shop.keep("real/receipt.json", &shop.entry(&receipts[8], 9));

    // The script trusts quicknet alone, so the draw with a beacon is the example.
    fs::create_dir(home.join("example")).unwrap();
    for name in ["draw.json", "leaves.txt", "receipt.json"] {
        fs::write(home.join("example").join(name), example_file(name)).unwrap();
    }
    for folder in ["real", "example"] {
        agree(home, folder);
        refuse(home, folder, "draw.json", "\"randomness\": \"");
    }
    refuse(home, "example", "draw.json", "\"beacon_signature\": \"b4");
    refuse(home, "real", "draw.json", "\"signature\": \"");
    refuse(home, "real", "leaves.txt", "\n");
    refuse(home, "real", "receipt.json", "\"salt\":\"");
}
