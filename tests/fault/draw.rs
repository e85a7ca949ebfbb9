//! `firstcome verify draw` catches a node that cheats in a draw.

use std::fs;

use serde_json::{Value, json};

use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{code, firstcome, ok, run, stderr, stdout};
use crate::support::serve::{SERVE, serving};

/// The exit code of a draw that does not verify.
const EXIT_DATA: i32 = 65;

/// Three buyers enter a draw for one unit, and a fourth joins after the draw. Runs the verifier
/// with the third buyer's receipt, and returns its exit code and the failed checks.
fn verify(bug: Option<&str>) -> (i32, Vec<String>) {
    let directory = tempfile::tempdir().expect("a directory");
    let here = directory.path();
    let mut command = firstcome(here, SERVE);
    command.args(["--test-clock", "--set", "beacon.relays="]);
    command.env("FIRSTCOME_FAULT_SOCKET", here.join("control"));
    command.envs(bug.map(|bug| ("FIRSTCOME_FAULT_BUG", bug)));
    let (_node, address, _log) = serving(command);
    let post = |token: &str, path: &str, body: Value| {
        let body = body.to_string();
        let key = path.replace('/', "-");
        let request = Request::post(path, &body).by(token.trim()).key(&key);
        let response = until(path, || request.send(&address).ok().filter(|it| it.status < 500));
        assert!(response.status < 300, "{response:?}");
        response
    };
    let staff = ok(here, "token --role admin --ttl 7200");
    let buyers = ok(here, "token --role customer --ttl 7200 --count 4");
    let buyers: Vec<&str> = buyers.lines().collect();

    let price = json!({"amount": 1000, "currency": "KRW"});
    let product = json!({"name": "Lamp", "no_shipping": true, "stock": 1, "price": price});
    let product = post(&staff, "/v1/admin/products", product);
    let soon = time::OffsetDateTime::now_utc() + time::Duration::minutes(10);
    let opens_at = format!("{}T{:02}:{:02}:00Z", soon.date(), soon.hour(), soon.minute());
    let sale = json!({
        "product_id": product.text("id"), "title": "Spring", "units": 1, "opens_at": opens_at,
        "opening": {"mode": "draw", "randomness": "local"},
    });
    let sale = format!("/v1/sales/{}", post(&staff, "/v1/admin/sales", sale).text("id"));
    let enter = |buyer| post(buyer, &format!("{sale}/waitlist-entries"), json!({"quantity": 1}));
    let receipts: Vec<_> = buyers[..3].iter().copied().map(enter).collect();
    fs::write(here.join("receipt.json"), receipts[2].body.to_string()).expect("a file");

    post(&staff, "/v1/admin/test-clock/advances", json!({"seconds": 600}));
    until("the sale is drawn", || {
        let draw = Request::get(&format!("{sale}/draw")).send(&address).ok()?;
        (draw.text("state") == "drawn").then_some(())
    });
    enter(buyers[3]);

    let url = format!("http://{address}{sale}");
    let output = run(here, &["--json", "verify", "draw", &url, "--receipt", "receipt.json"]);
    let report: Value = serde_json::from_str(&stdout(&output))
        .unwrap_or_else(|error| panic!("{error}: {}", stderr(&output)));
    let checks = report["draws"][0]["checks"].as_array().expect("checks");
    let failed = checks.iter().filter(|check| check["ok"] != true);
    (code(&output), failed.filter_map(|check| check["name"].as_str()).map(str::to_owned).collect())
}

#[track_caller]
fn is_caught(bug: &str, check: &str) {
    let (code, failed) = verify(Some(bug));
    assert!(code == EXIT_DATA && failed.iter().any(|it| it == check), "{code}: {failed:?}");
}

#[test]
fn a_draw_without_an_injected_bug_passes_verification() {
    assert_eq!(verify(None), (0, Vec::new()));
}

#[test]
fn a_draw_that_drops_an_entry_fails_verification_against_that_entrys_receipt() {
    is_caught("draw_drops_entry", "receipt");
}

#[test]
fn a_draw_that_adds_an_entry_after_entries_closed_fails_the_entry_list_check() {
    is_caught("draw_takes_late_entry", "list");
}

#[test]
fn a_draw_that_is_rerun_with_new_randomness_fails_the_commitment_check() {
    is_caught("draw_thrown_again", "commitment");
}
