//! How imports interpret the lines of a file.

mod damage;
mod doubts;
mod guesses;
mod mapping;
mod matching;
mod other_shops;
mod people;
mod publishing;
mod round_trip;
mod shipments;

use serde_json::{Value, json};

use crate::files::{export, import};
use crate::site::Site;

/// Imports a file and returns the report. Asserts that a dry run predicts the same report.
pub(crate) async fn imported(site: &Site, route: &str, file: &str) -> Value {
    let joint = if route.contains('?') { '&' } else { '?' };
    let mut foretold = import(site, &format!("{route}{joint}dry_run=true"), file).await.is(200);
    let done = import(site, route, file).await.is(200);
    foretold["dry_run"] = json!(false);
    // A dry run reports more `unread_values` notes (on ignored columns) than the real import. Drop
    // the extra ones before comparing.
    let is_repeated = |note: &Value| {
        note["code"] != "unread_values" || done["notes"].as_array().unwrap().contains(note)
    };
    foretold["notes"].as_array_mut().unwrap().retain(is_repeated);
    assert_eq!(done, foretold, "{file}");
    done
}

/// Returns the numbers of imported, unchanged and skipped lines.
fn counts(report: &Value) -> [u64; 3] {
    ["imported", "unchanged", "skipped"].map(|name| report[name].as_u64().unwrap())
}

/// Returns the code and line numbers of each note in an import report. Omits `unread_values` and
/// `tax_included`, which most third-party files cause and which `people.rs` tests.
fn notes(report: &Value) -> Vec<String> {
    let note = |note: &Value| {
        assert!(note["detail"].as_str().is_some_and(|text| !text.is_empty()), "{note}");
        format!("{} {}", note["code"].as_str().unwrap(), note["lines"])
    };
    let is_specific =
        |note: &&Value| note["code"] != "unread_values" && note["code"] != "tax_included";
    report["notes"].as_array().unwrap().iter().filter(is_specific).map(note).collect()
}

/// Name, price, stock and visibility of each line of a report.
fn offers(report: &Value) -> Vec<String> {
    let offer = |it: &Value| {
        format!("{} {} {} {}", it["name"], it["price"]["amount"], it["stock"], it["visibility"])
            .replace('"', "")
    };
    report["lines"].as_array().unwrap().iter().map(offer).collect()
}

/// These columns of each exported product, sorted.
async fn catalogue(site: &Site, columns: &str) -> Vec<String> {
    let file = export(site, "products", &site.operator()).await.join("\n");
    let mut reader = csv::Reader::from_reader(file.as_bytes());
    let header = reader.headers().unwrap().clone();
    let place = |name| header.iter().position(|title| title == name).unwrap();
    let places: Vec<_> = columns.split(',').map(place).collect();
    let cells = |record: csv::StringRecord| {
        places.iter().map(|place| &record[*place]).collect::<Vec<_>>().join("|")
    };
    let mut products: Vec<_> = reader.records().map(|record| cells(record.unwrap())).collect();
    products.sort();
    products
}

/// Changes the object at `path`, which is read at `/v1/` and written at `/v1/admin/`.
async fn patch(site: &Site, path: &str, change: Value) {
    let read = site.get(&format!("/v1/{path}")).token(&site.admin()).send().await;
    let ask = site.ask("PATCH", &format!("/v1/admin/{path}")).token(&site.admin());
    ask.header("if-match", read.header("etag").unwrap()).json(&change).send().await.is(200);
}

async fn shop_in(currency: &str) -> Site {
    let site = Site::start().await;
    patch(&site, "shop", json!({ "currency": currency })).await;
    site
}
