//! Tests `verify draw` on the example in docs/reference/draw-formats.md, on forgeries of that
//! example, and on a real node.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::path::Path;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::support::draw::{DrawShop, PAGE, example_file, verify};
use crate::support::process::{code, stderr, stdout};

/// Forged changes to the example's draw document. They are validly signed with the example's key,
/// as they would be by a cheating shop.
const FORGERIES: &str = include_str!("draw_forgeries.json");

/// A directory with the example's three files, plus `frozen.json`, its document before the draw.
struct Example(TempDir);

impl Example {
    fn new() -> Self {
        let example = Self(tempfile::tempdir().expect("a directory"));
        for name in ["draw.json", "leaves.txt", "receipt.json"] {
            example.write(name, example_file(name));
        }
        example.write("frozen.json", example_file("draw.json"));
        let frozen = json!({"state": "frozen", "randomness": null, "beacon_signature": null});
        example.change("frozen.json", "", &frozen)
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.0.path().join(name), content).expect("it is written");
    }

    /// Sets fields of the object at a JSON pointer.
    fn change(self, name: &str, pointer: &str, fields: &Value) -> Self {
        let text = fs::read(self.0.path().join(name)).expect("the file");
        let mut json: Value = serde_json::from_slice(&text).expect("JSON");
        for (field, value) in fields.as_object().expect("fields") {
            json.pointer_mut(pointer).expect("the object")[field] = value.clone();
        }
        self.write(name, json.to_string());
        self
    }

    fn with_leaves(self, change: impl FnOnce(&mut Vec<String>)) -> Self {
        let mut leaves = example_file("leaves.txt").lines().map(str::to_owned).collect();
        change(&mut leaves);
        self.write("leaves.txt", leaves.join("\n"));
        self
    }

    fn forged(self, name: &str) -> Self {
        let forgeries: Value = serde_json::from_str(FORGERIES).expect("JSON");
        self.change("draw.json", "", &forgeries[name])
    }

    #[track_caller]
    fn exits(&self, exit: i32, arguments: &str) -> String {
        exits(self.0.path(), exit, arguments)
    }

    /// The names of the checks that fail.
    #[track_caller]
    fn failed(&self, arguments: &str) -> Vec<String> {
        let report = report(self.0.path(), 65, arguments);
        let checks = report["draws"][0]["checks"].as_array().expect("checks").iter();
        let failed = checks.filter(|check| check["ok"] == false);
        failed.map(|check| check["name"].as_str().expect("a name").to_owned()).collect()
    }
}

/// Runs `verify draw`, asserts that it exits with `exit`, and returns its output.
#[track_caller]
pub(crate) fn exits(directory: &Path, exit: i32, arguments: &str) -> String {
    let output = verify(directory, arguments);
    let printed = stdout(&output) + &stderr(&output);
    assert_eq!(code(&output), exit, "{arguments}: {printed}");
    printed
}

#[track_caller]
pub(crate) fn report(directory: &Path, exit: i32, arguments: &str) -> Value {
    serde_json::from_str(&exits(directory, exit, &format!("{arguments} --json"))).expect("JSON")
}

#[test]
fn the_example_draw_in_the_docs_verifies_and_produces_the_documented_ranking() {
    let example = Example::new();
    let printed = example.exits(0, ". --receipt receipt.json --earlier frozen.json --order order");
    assert!(printed.contains("came number 1 of 5 (place 0)"), "{printed}");
    let order = fs::read_to_string(example.0.path().join("order")).expect("the order");
    let indexes: Vec<_> = order.lines().filter_map(|row| row.split(',').nth(2)).collect();
    assert_eq!(indexes, ["index", "2", "3", "1", "4", "0"]);
    assert!(PAGE.contains("get the places 4, 2, 0, 1, 3."));
    let seed = &report(example.0.path(), 0, "draw.json")["draws"][0]["seed"];
    assert!(PAGE.contains(seed.as_str().expect("a seed")));
    assert!(example.exits(75, "frozen.json --receipt receipt.json").contains("Not drawn yet"));

    // Encodes the files as `>` does in Windows PowerShell: UTF-16 with a byte order mark and CRLF.
    for name in ["draw.json", "leaves.txt", "receipt.json"] {
        let text = format!("\u{feff}{}", example_file(name).replace('\n', "\r\n"));
        example.write(name, text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>());
    }
    example.exits(0, "draw.json leaves.txt --receipt receipt.json");
}

#[test]
fn verify_draw_overwrites_an_earlier_ranking_output_file_but_never_one_of_its_input_files() {
    let example = Example::new();
    for file in ["receipt.json", "frozen.json", "draw.json", "leaves.txt"] {
        assert!(example.exits(64, &format!(". --order {file}")).contains("evidence"));
    }
    for _ in 0..2 {
        example.exits(0, ". --receipt receipt.json --earlier frozen.json --order places.csv");
    }
}

/// Starts a server, and returns its URL. `respond` gets each request's number and the last part of
/// its path, and returns the status and the body. Every response has this `Retry-After`.
pub(crate) fn scripted_shop(
    retry_after: u32,
    respond: impl Fn(usize, &str) -> (u16, String) + Send + 'static,
) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address");
    std::thread::spawn(move || {
        for (number, mut stream) in listener.incoming().flatten().enumerate() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: String = lines.take_while(|line| !line.is_empty()).collect();
            let path = head.split([' ', '?']).nth(1).unwrap_or_default();
            let (status, body) = respond(number, path.rsplit('/').next().unwrap_or_default());
            let headers = format!("Retry-After: {retry_after}\r\nConnection: close");
            drop(write!(stream, "HTTP/1.1 {status} \r\n{headers}\r\n\r\n{body}"));
        }
    });
    format!("http://{address}")
}

/// Serves the example of the docs, but refuses every other request with this `Retry-After`, starting
/// with the first. Returns the sale's URL.
fn busy_shop(retry_after: u32) -> String {
    let url = scripted_shop(retry_after, |number, name| match name {
        _ if number % 2 == 0 => (503, String::new()),
        "draw" => (200, example_file("draw.json").to_owned()),
        "leaves.txt" => (200, example_file(name).to_owned()),
        _ => (404, String::new()),
    });
    format!("{url}/sales/sal_01H8HGG000E008000000000001")
}

#[test]
fn the_verifier_waits_for_a_busy_shop_but_not_beyond_its_timeout() {
    let example = Example::new();
    let printed = example.exits(0, &format!("{} --receipt receipt.json", busy_shop(1)));
    assert!(printed.contains("came number 1 of 5"), "{printed}");

    let refused = verify(example.0.path(), &busy_shop(3600));
    assert_ne!(code(&refused), 0);
    assert!(stderr(&refused).contains("Retry-After: 3600 s"), "{}", stderr(&refused));
}

#[test]
fn a_forged_draw_with_a_valid_signature_fails_verification_against_a_receipt_or_an_earlier_copy() {
    let dropped = Example::new().forged("dropped").with_leaves(|leaves| drop(leaves.remove(2)));
    dropped.exits(0, ".");
    let printed = dropped.exits(65, ". --receipt receipt.json --order order");
    assert!(printed.contains("the entry was dropped") && !printed.contains(" came "), "{printed}");
    assert!(!dropped.0.path().join("order").exists());

    let added = Example::new().forged("added").with_leaves(|leaves| leaves.push("0".repeat(64)));
    added.exits(0, ".");
    assert!(added.exits(65, ". --earlier frozen.json").contains("(from 5 to 6), the list."));

    let again = Example::new().forged("thrown_again");
    again.exits(0, ".");
    assert_eq!(again.failed(". --earlier frozen.json"), ["earlier"]);
    again.write("first.json", example_file("draw.json"));
    assert!(again.exits(65, ". --earlier first.json").contains("a second throw"));
}

#[test]
fn each_tampered_field_fails_exactly_the_checks_that_cover_it() {
    let hash = "ab".repeat(32);
    let forgeries = serde_json::from_str::<Value>(FORGERIES).unwrap();
    let old = &forgeries["thrown_again"];
    let old_round =
        json!({"beacon_signature": old["beacon_signature"], "randomness": old["randomness"]});
    let draws: [(&str, Value, &[&str]); 7] = [
        ("", json!({"entries": u32::MAX}), &["list", "root_signature"]),
        ("", json!({"public_key": hash}), &["root_signature"]),
        ("", json!({"opens_at": "2023-08-23T15:59:18.001Z"}), &["round"]),
        ("", json!({"round": u64::MAX}), &["root_signature", "round", "beacon"]),
        ("", json!({"randomness": hash}), &["beacon"]),
        ("", old_round, &["beacon"]),
        ("/beacon", json!({"genesis_time": 1_692_803_368}), &["chain"]),
    ];
    for (pointer, fields, failed) in draws {
        let example = Example::new().change("draw.json", pointer, &fields);
        assert_eq!(example.failed("."), failed, "{fields}");
    }
    assert_eq!(Example::new().with_leaves(|leaves| leaves.swap(0, 1)).failed("."), ["list"]);
    assert_eq!(
        Example::new().with_leaves(|leaves| leaves.push(hash.clone())).failed("."),
        ["list"]
    );
    for fields in [
        json!({"salt": hash}),
        json!({"index": u32::MAX}),
        json!({"signature": hash.repeat(2)}),
        json!({"place": 1}),
        json!({"path": []}),
        json!({"path": [hash, hash, hash]}),
    ] {
        let example = Example::new().change("receipt.json", "/draw", &fields);
        assert_eq!(example.failed(". --receipt receipt.json"), ["receipt"], "{fields}");
    }
}

#[test]
fn an_unreadable_file_is_reported_as_an_input_error_not_as_a_failed_verification() {
    let long = "a".repeat(2 << 20);
    for name in ["draw.json", "leaves.txt", "receipt.json"] {
        let cut = &example_file(name).as_bytes()[..100];
        for content in [cut, b"\xff\x00\x01", b"<html>", long.as_bytes()] {
            let example = Example::new();
            example.write(name, content);
            assert!(example.exits(74, ". --receipt receipt.json").contains(name));
        }
    }
    for (pointer, fields) in [
        ("", json!({"signature": null})),
        ("", json!({"state": "frozen"})),
        ("", json!({"root": "ab"})),
        ("", json!({"commitment": "ab".repeat(32)})),
        ("/beacon", json!({"period": 0})),
        ("/beacon", json!({"genesis_time": i64::MIN})),
    ] {
        Example::new().change("draw.json", pointer, &fields).exits(74, ".");
    }
    for fields in [json!({"draw": null}), json!({"sale_id": format!("sal_{:026}", 1)})] {
        Example::new().change("receipt.json", "", &fields).exits(64, ". --receipt receipt.json");
    }
}

#[test]
fn a_postponed_draw_uses_a_later_beacon_round_and_verifies_with_a_warning() {
    let shop = DrawShop::start();
    let sale = shop.sale("beacon");
    shop.keep("entered.json", &shop.enter(&sale, 1));
    let home = shop.home().to_owned();
    let verify = format!("{} --beacon-key {}", shop.page(&sale), shop.beacon.public_key());
    exits(&home, 75, &format!("{verify} --save early"));
    shop.id(&format!("sale update {sale} --opens-at +90m"));
    shop.open();
    shop.enter(&sale, 2);
    shop.open();
    shop.wait_until(&sale, "drawn");
    let printed = exits(&home, 0, &format!("{verify} --receipt entered.json --earlier early"));
    assert!(printed.contains("off after people had entered"), "{printed}");

    // Verification still fails if the earlier copy has an opening time that the shop does not list
    // among its postponements.
    let file = home.join("early").join("draw.json");
    let mut early: Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
    early["opens_at"] = "2020-01-01T00:00:00.000Z".into();
    fs::write(file, early.to_string()).unwrap();
    assert!(exits(&home, 65, &format!("{verify} --earlier early")).contains("time of the opening"));
}

#[test]
fn draws_downloaded_from_a_running_shop_verify_again_offline() {
    let mut shop = DrawShop::start();
    shop.beacon.set_late(true);
    let runner = shop.id("product create --name Shoe --price 9EUR --no-shipping");
    for size in [41, 42] {
        shop.id(&format!(
            "product create --parent {runner} --option Size={size} --sku S{size} --stock 1"
        ));
    }
    let sizes = "--variant S41=1 --variant S42=1 --opens-at +1h --opening draw";
    let sizes = shop.json(&format!("sale create --product {runner} --title Drop {sizes}"));
    let parent = sizes["id"].as_str().unwrap();
    let large = &sizes["variants"][1]["sale_id"];
    let public = shop.sale("beacon");
    let large = large.as_str().unwrap();
    let receipts = [1, 2, 3].map(|buyer| shop.enter(large, buyer));
    shop.keep("entered.json", &receipts[2]);
    shop.enter(&public, 1);
    let home = shop.home().to_owned();
    let page = shop.page(parent);
    exits(&home, 75, &format!("{page} --receipt entered.json --save early"));
    exits(&home, 1, &shop.page(&format!("sal_{:026}", 1)));

    shop.open();
    shop.wait_until(large, "drawn");
    let entry = shop.entry(&receipts[2], 3);
    shop.keep("later.json", &entry);
    assert!(exits(&home, 64, &format!("{page} --save early")).contains("is kept"));
    let evidence = "--receipt entered.json --receipt later.json --earlier early";
    let online = report(&home, 0, &format!("{page}?variant=x {evidence} --save late"));
    let lines = online["draws"].as_array().unwrap();
    assert_eq!(lines.iter().map(|line| &line["entries"]).collect::<Vec<_>>(), [0, 3]);
    assert!(entry["draw"]["place"].is_number() && entry["draw"]["path"].is_array(), "{entry}");
    assert_eq!(lines[1]["receipts"][0]["place"], entry["draw"]["place"]);
    assert!(lines[1]["warnings"][0].as_str().unwrap().contains("trusts the shop"));

    shop.wait_until(&public, "frozen");
    let by_id = format!("{public} --url http://{}", shop.address);
    let trusting = format!("{by_id} --beacon-key {}", shop.beacon.public_key());
    exits(&home, 75, &format!("{trusting} --save frozen"));
    shop.beacon.set_late(false);
    shop.wait_until(&public, "drawn");
    assert!(exits(&home, 65, &by_id).contains("NOT drand's quicknet"));
    exits(&home, 65, &format!("{by_id} --beacon-key {}", "ab".repeat(96)));
    assert!(exits(&home, 0, &format!("{trusting} --earlier frozen")).contains("NOT quicknet"));

    shop.node = None;
    let offline = report(&home, 0, &format!("late {evidence}"));
    assert!(lines.iter().all(|line| offline["draws"].as_array().unwrap().contains(line)));
    let file = home.join("late").join(large).join("draw.json");
    let mut draw: Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
    draw["randomness"] = "ab".repeat(32).into();
    fs::write(file, draw.to_string()).unwrap();
    assert!(exits(&home, 65, "late").contains("not the secret that the shop committed to"));
}
