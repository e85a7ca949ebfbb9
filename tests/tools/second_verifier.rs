//! `verify_draw.py`, which was written from docs/reference/draw-formats.md alone, agrees with `firstcome verify draw`.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

use serde_json::{Value, json};

use crate::install::from_pypi;
use crate::support::cluster::until;
use crate::support::draw::{DrawShop, example_file, verify};
use crate::support::http::Request;
use crate::support::process::{code, stderr, stdout};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/tools/verify_draw.py");
const SIGNER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/tools/sign_draw.py");
/// Not a power of two, so the tree is uneven.
const BUYERS: u32 = 11;

/// Runs the Python script and `firstcome verify draw` on a folder of `home`. Returns both outputs.
fn both(home: &Path, folder: &str) -> (Output, Output) {
    let here = home.join(folder);
    let mut script = vec![SCRIPT, "draw.json", "leaves.txt"];
    let mut command = ". --json".to_owned();
    if here.join("receipt.json").exists() {
        script.push("receipt.json");
        command.push_str(" --receipt receipt.json --order order.csv");
    }
    if here.join("outcome.json").exists() {
        script.extend(["--outcome", "outcome.json", "places.csv"]);
    }
    (python(home, folder, &script), verify(&here, &command))
}

fn python(home: &Path, folder: &str, arguments: &[&str]) -> Output {
    let mut python = Command::new(home.join("venv/bin/python"));
    // `-B` keeps bytecode out of the repository.
    python.arg("-B").args(arguments).current_dir(home.join(folder)).output().expect("python starts")
}

/// Asserts that both verifiers accept the draw and agree. Returns the Python script's result.
fn agree(home: &Path, folder: &str) -> Value {
    let [theirs, ours] = <[Output; 2]>::from(both(home, folder)).map(|output| {
        assert_eq!(code(&output), 0, "{folder}: {}{}", stdout(&output), stderr(&output));
        serde_json::from_slice::<Value>(&output.stdout).expect("JSON")
    });
    assert_eq!(theirs["interventions"], ours["interventions"], "{folder}");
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
    theirs
}

/// Changes the first digit after the text `after` in a file, and asserts that both verifiers reject
/// the draw.
fn refuse(home: &Path, folder: &str, name: &str, after: &str) {
    refuse_edit(home, folder, name, |text| {
        let (head, tail) = text.split_once(after).expect("the text");
        let digit = if tail.starts_with('0') { '1' } else { '0' };
        format!("{head}{after}{digit}{}", &tail[1..])
    });
}

/// Edits a file, asserts that both verifiers reject the draw, and restores the file.
fn refuse_edit(home: &Path, folder: &str, name: &str, edit: impl FnOnce(&str) -> String) {
    let file = home.join(folder).join(name);
    let text = fs::read_to_string(&file).expect("the file");
    let edited = edit(&text);
    fs::write(&file, &edited).expect("it is written");
    let (script, command) = both(home, folder);
    assert_eq!((code(&script), code(&command)), (1, 65), "{folder}/{name}: {edited}");
    fs::write(file, text).expect("it is restored");
}

/// Returns `json` with the field at the dotted `path` set to `value`.
fn with(json: &str, path: &str, value: &Value) -> String {
    let mut json: Value = serde_json::from_str(json).expect("JSON");
    *path.split('.').fold(&mut json, |json, name| &mut json[name]) = value.clone();
    json.to_string()
}

/// Sets a field in the real outcome, signs it with the shop's key, and runs both verifiers.
fn signed(home: &Path, path: &str, value: &Value) -> (Output, Output) {
    let real = home.join("real");
    let here = home.join("signed");
    fs::create_dir_all(&here).expect("a folder");
    for name in ["draw.json", "leaves.txt", "places.csv"] {
        fs::copy(real.join(name), here.join(name)).expect("a copy");
    }
    let outcome = fs::read_to_string(real.join("outcome.json")).expect("the outcome");
    fs::write(here.join("outcome.json"), with(&outcome, path, value)).expect("it is written");
    let signer = python(home, "signed", &[SIGNER]);
    assert_eq!(code(&signer), 0, "{}", stderr(&signer));
    both(home, "signed")
}

/// Makes staff intervene four times while the only unit passes from one entrant to the next: they
/// remove a winner, change the terms, pause the sale, and close it while the unit is available.
/// Returns the entry of the removed winner.
fn intervene(shop: &DrawShop, sale: &str, receipts: &[Value]) -> Value {
    let entry = |buyer: u32| shop.entry(&receipts[buyer as usize - 1], buyer);
    let mut buyers: Vec<u32> = (1..=BUYERS).collect();
    buyers.sort_by_cached_key(|buyer| entry(*buyer)["draw"]["place"].as_u64());
    let order = |place: usize| {
        until("it has won", || entry(buyers[place])["order_id"].as_str().map(str::to_owned))
    };
    shop.json(&format!("order cancel {} --staff", order(0)));
    order(1);
    shop.json("clock advance 13h");
    shop.json(&format!("sale update {sale} --pay-within 20m"));
    let last = order(2);
    shop.json(&format!("sale pause {sale}"));
    shop.json(&format!("order cancel {last} --subject usr_{:026}", buyers[2]));
    shop.json(&format!("sale close {sale}"));
    let path = format!("/v1/sales/{sale}/draw/outcome");
    until("the outcome shows the closing", || {
        Request::get(&path).send(&shop.address).ok().filter(|it| it.text("state") == "closed")
    });
    entry(buyers[0])
}

#[test]
fn the_python_and_built_in_draw_verifiers_agree_on_valid_and_tampered_draws() {
    let shop = DrawShop::start();
    let home = shop.home();
    from_pypi(home, &["cryptography", "py_ecc>=8,<9"]);
    let sale = shop.sale("local");
    let receipts: Vec<_> = (1..=BUYERS).map(|buyer| shop.enter(&sale, buyer)).collect();
    shop.open();
    shop.wait_until(&sale, "drawn");
    let removed = intervene(&shop, &sale, &receipts);
    let saved = verify(home, &format!("{} --save real", shop.page(&sale)));
    assert_eq!(code(&saved), 0, "{}{}", stdout(&saved), stderr(&saved));
    shop.keep("real/receipt.json", &removed);

    // The script trusts only drand's quicknet chain, so the beacon draw is the example from the
    // docs.
    fs::create_dir(home.join("example")).unwrap();
    for name in ["draw.json", "leaves.txt", "receipt.json"] {
        fs::write(home.join("example").join(name), example_file(name)).unwrap();
    }
    for (folder, expected) in
        [("real", json!([4, "removed_by_shop"])), ("example", json!([null, null]))]
    {
        let found = agree(home, folder);
        assert_eq!(json!([found["interventions"], found["fate"]]), expected, "{folder}");
        refuse(home, folder, "draw.json", "\"randomness\": \"");
    }
    refuse(home, "example", "draw.json", "\"beacon_signature\": \"b4");
    refuse(home, "real", "draw.json", "\"signature\": \"");
    refuse(home, "real", "leaves.txt", "\n");
    refuse(home, "real", "receipt.json", "\"salt\":\"");

    for (path, value) in [("units.past_entrants", json!(0)), ("later", json!(1))] {
        refuse_edit(home, "real", "outcome.json", |text| with(text, path, &value));
    }
    for (from, to) in [("removed_by_shop", "unpaid"), ("\n1,1,", "\n1,2,"), ("2,1,left\n", "")] {
        refuse_edit(home, "real", "places.csv", |text| text.replace(from, to));
    }

    let units = |to_the_draw: u32| {
        json!({"at_freeze": 9, "added": 0, "withdrawn": 0, "to_the_draw": to_the_draw,
            "to_others": 0, "free": 9 - to_the_draw, "past_entrants": 0})
    };
    for (path, value, interventions) in [
        ("later", json!({"b": [1, "2"], "a": null}), 4),
        ("earlier_draws", json!([sale]), 5),
        ("units", units(3), 3),
        ("acts", json!([{"at": "2023-08-23T15:59:18.000Z", "kind": "later", "count": 5}]), 8),
    ] {
        for output in <[Output; 2]>::from(signed(home, path, &value)) {
            assert_eq!(code(&output), 0, "{path}: {}{}", stdout(&output), stderr(&output));
            let found: Value = serde_json::from_slice(&output.stdout).unwrap();
            assert_eq!(found["interventions"], interventions, "{path}");
        }
    }
    for (path, value, reason) in [
        ("sale_id", json!("sal_01H8HGG000E008000000000001"), "another sale"),
        ("terms.opens_at", json!("2023-08-23T15:59:18.000Z"), "another opens_at"),
        ("reached", json!(BUYERS + 1), "more than entries"),
        ("reached", json!(2), "reached is not 3"),
        ("fates.removed_by_shop", json!(0), "fates.removed_by_shop is not 1"),
        ("units.free", json!(2), "accounts for 2"),
        ("units", units(4), "to_the_draw is not between 0 and 3"),
    ] {
        let (script, command) = signed(home, path, &value);
        assert_eq!((code(&script), code(&command)), (1, 65), "{path}: {value}");
        assert!(stderr(&script).contains(reason), "{}", stderr(&script));
    }
}
