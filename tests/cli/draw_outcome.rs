//! `verify draw` reports each way in which staff can bypass a draw's entrants, and staff are warned
//! before they do so.

use std::fs;

use serde_json::{Value, json};

use crate::draw::{exits, report, scripted_shop};
use crate::support::draw::DrawShop;
use crate::support::process::{code, program, stderr, stdout};

/// A drawn sale of one unit with four entrants. If the sale is paused when it opens, that counts as
/// one intervention.
struct Drop<'s> {
    shop: &'s DrawShop,
    sale: String,
}

impl<'s> Drop<'s> {
    fn entered(shop: &'s DrawShop, sale: String, is_paused: bool) -> Self {
        for buyer in 1..=4 {
            let receipt = shop.enter(&sale, buyer);
            shop.keep(&format!("{}.json", receipt["id"].as_str().expect("an id")), &receipt);
        }
        if is_paused {
            shop.id(&format!("sale pause {sale}"));
        }
        shop.open();
        shop.wait_until(&sale, "drawn");
        Self { shop, sale }
    }

    fn new(shop: &'s DrawShop, is_paused: bool) -> Self {
        Self::entered(shop, shop.sale("local"), is_paused)
    }

    /// Returns a field of the entry that was drawn at position `place`.
    fn at(&self, place: u32, field: &str) -> String {
        let entries = self.shop.json(&format!("sale entries {}", self.sale));
        let entry =
            entries["data"].as_array().expect("a list").iter().find(|it| it["place"] == place);
        entry.expect("the place")[field].as_str().expect("a text").to_owned()
    }

    #[track_caller]
    fn staff(&self, line: &str, warning: Option<&str>) {
        let output = self.shop.run(&line.replace("SALE", &self.sale));
        let said = stderr(&output);
        assert_eq!(code(&output), 0, "{line}: {said}");
        assert!(
            warning.map_or(!said.contains("intervention"), |it| said.contains(it)),
            "{line}: {said}"
        );
    }

    /// Asserts that the draw verifies, that the verdict contains the text `named`, and that
    /// `--strict` reports this many interventions and fails if there are any. Returns the output of
    /// verifying the first-placed entrant's receipt.
    #[track_caller]
    fn shows(&self, interventions: u64, named: &str) -> String {
        let home = self.shop.home();
        let page = self.shop.page(&self.sale);
        let printed = exits(home, 0, &format!("{page} --receipt {}.json", self.at(0, "id")));
        assert!(printed.split_once("Verified").expect("a verdict").1.contains(named), "{printed}");
        let strict =
            report(home, if interventions > 0 { 65 } else { 0 }, &format!("{page} --strict"));
        assert_eq!(
            (&strict["result"], &strict["interventions"]),
            (&json!("verified"), &json!(interventions))
        );
        printed
    }
}

#[test]
fn the_draw_report_counts_it_as_an_intervention_when_staff_block_or_cancel_a_winner() {
    let shop = DrawShop::start();
    let drop = Drop::new(&shop, false);
    assert!(drop.shows(0, "no intervention").contains("1 unit: 1 went to the first 1 place."));
    let refused = shop
        .run(&format!("order cancel --staff {} --interventions refuse", drop.at(0, "order_id")));
    assert!(code(&refused) == 1 && stderr(&refused).contains("draw_intervention"));
    for place in 0..3 {
        drop.staff(
            &format!("order cancel --staff {}", drop.at(place, "order_id")),
            Some("the shop removed"),
        );
    }
    assert!(drop.shows(3, "The shop removed 3 places").contains("1 went to the first 4 places."));

    let drop = Drop::new(&shop, true);
    let leaders = [0, 1].map(|place| drop.at(place, "customer_id"));
    for user in &leaders {
        drop.staff(&format!("customer block {user}"), Some("now or at its turn"));
    }
    drop.staff(
        &format!("sale remove-entry {} --reason bot", drop.at(2, "id")),
        Some("the shop removed"),
    );
    drop.staff("sale resume SALE --interventions allow", None);
    for user in &leaders {
        drop.staff(&format!("customer unblock {user}"), None);
    }
    let printed = drop.shows(4, "4 INTERVENTIONS");
    assert!(
        printed.contains("came number 1 of 4") && printed.contains("the shop REMOVED it"),
        "{printed}"
    );
    assert_eq!(
        stdout(&shop.run(&format!("export entries --sale {}", drop.sale))).lines().count(),
        5
    );
}

#[test]
fn the_draw_report_discloses_staff_changes_to_the_units_or_the_price_of_a_sale() {
    let shop = DrawShop::start();
    let drop = Drop::new(&shop, true);
    drop.staff("sale allot SALE --delta -1 --reason friend", Some("went past people"));
    assert!(
        drop.shows(2, "1 unit went past entrants").contains("The shop took 1 out of the sale.")
    );

    let first = Drop::new(&shop, true);
    first.staff("sale close SALE", Some("went past people"));
    first.shows(2, "left free at the closing");
    let product = shop.json(&format!("sale show {}", first.sale))["product_id"].clone();
    let again = format!(
        "--product {} --title Again --units 1 --opens-at +1h --opening draw",
        product.as_str().unwrap()
    );
    let second = Drop::entered(&shop, shop.id(&format!("sale create {again}")), true);
    second.shows(2, &format!("In an earlier draw of this product, {}", first.sale));
    second.staff("sale update SALE --price 900EUR", Some("a change of terms"));
    second.shows(3, "changed the price to 900");
}

#[test]
fn verify_draw_exits_with_75_if_the_sale_closed_before_its_draw_or_strict_mode_finds_no_report() {
    let shop = DrawShop::start();
    let sale = shop.sale("local");
    shop.enter(&sale, 1);
    shop.id(&format!("sale close {sale}"));
    let printed = exits(shop.home(), 75, &shop.page(&sale));
    assert!(
        printed.contains("closed the sale before its draw") && !printed.contains("again"),
        "{printed}"
    );

    let sale = shop.sale("local");
    shop.id(&format!("sale update {sale} --disclosure hidden"));
    let page = shop.page(&Drop::entered(&shop, sale, false).sale);
    assert!(exits(shop.home(), 0, &page).contains("until the sale closes"));
    assert_eq!(report(shop.home(), 75, &format!("{page} --strict"))["interventions"], Value::Null);
}

#[test]
fn a_saved_draw_report_verifies_offline_and_fails_verification_once_it_is_edited() {
    let shop = DrawShop::start();
    let drop = Drop::new(&shop, false);
    let home = shop.home();
    let save = format!("{} --save kept", shop.page(&drop.sale));
    exits(home, 0, &save);
    drop.staff(&format!("order cancel --staff {}", drop.at(0, "order_id")), Some("intervention"));
    exits(home, 0, &save);
    assert!(fs::read_to_string(home.join("kept/1-places.csv")).unwrap().contains("0,1,holding"));
    assert_eq!(report(home, 0, "kept")["interventions"], 1);

    for (file, from, to, exit, said) in [
        (
            "outcome.json",
            "\"removed_by_shop\": 1",
            "\"removed_by_shop\": 0",
            65,
            "fates do not count",
        ),
        ("outcome.json", "\"at_freeze\": 1", "\"at_freeze\": 2", 65, "units do not add up"),
        ("outcome.json", "\"serving\"", "\"closed\"", 65, "signature is not for this outcome"),
        ("outcome.json", "{", "{\"new\": 1,", 65, "signature is not for this outcome"),
        ("outcome.json", "\"units\"", "\"unit\"", 74, "outcome.json"),
        ("places.csv", "removed_by_shop", "unpaid", 65, "do not give their root"),
        ("places.csv", "1,1,holding\n", "", 65, "not the first 2"),
        ("places.csv", "0,1,", "0,one,", 74, "row 2"),
    ] {
        let file = home.join("kept").join(file);
        let right = fs::read_to_string(&file).unwrap();
        fs::write(&file, right.replacen(from, to, 1)).unwrap();
        let printed = exits(home, exit, "kept");
        assert!(printed.contains(said) && !printed.contains("went to"), "{from}: {printed}");
        fs::write(&file, right).unwrap();
    }
}

#[test]
fn verify_draw_lists_staff_interventions_and_rejects_a_report_older_than_one_saved_earlier() {
    let shop = DrawShop::start();
    let drop = Drop::new(&shop, false);
    let home = shop.home();
    let page = shop.page(&drop.sale);
    exits(home, 0, &format!("{page} --save first"));
    let order = drop.at(0, "order_id");
    drop.staff(&format!("order settle {order}"), None);
    drop.staff("sale pause SALE", Some("could cost an entrant"));
    drop.staff("sale update SALE --disclosure hidden", None);
    drop.shows(1, "the shop kept entrants waiting by a pause");
    exits(home, 0, &format!("{page} --earlier first --save second"));

    // Passing the newer copy as `--earlier` makes it look as if the shop had been rolled back to
    // the older outcome.
    let printed = exits(home, 65, "first --earlier second");
    for what in
        ["the revision, which went back", "the interventions", "place 0 (from paid to holding)"]
    {
        assert!(printed.contains(what), "{printed}");
    }
}

#[test]
#[ignore = "needs PREVIOUS_BINARY, which `.ci/run --all` builds"]
fn the_previous_release_can_verify_a_draw_report_that_lists_staff_interventions() {
    let shop = DrawShop::start();
    let drop = Drop::new(&shop, true);
    drop.shows(1, "by a pause");
    let previous = std::env::var("PREVIOUS_BINARY").expect("a program");
    let arguments = ["verify", "draw", &shop.page(&drop.sale), "--json"];
    let output = program(&previous, shop.home(), &arguments).output().expect("it runs");
    let report: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    assert!(report["result"] == "verified" && report["interventions"].is_u64(), "{report}");
}

#[test]
fn verify_draw_treats_the_draw_report_as_removed_after_a_404_but_not_after_a_429_or_503() {
    let shop = DrawShop::start();
    let drop = Drop::new(&shop, false);
    let home = shop.home();
    exits(home, 0, &format!("{} --save first", shop.page(&drop.sale)));

    for (status, exit, said) in
        [(503, 69, "cannot compare"), (429, 69, "cannot compare"), (404, 65, "is gone")]
    {
        let saved = home.join("first");
        let url = scripted_shop(3600, move |_, name| match name {
            "draw" => (200, fs::read_to_string(saved.join("draw.json")).unwrap()),
            "leaves.txt" => (200, fs::read_to_string(saved.join(name)).unwrap()),
            _ => (status, String::new()),
        });
        let page = format!("{url}/sales/{}", drop.sale);
        let printed = exits(home, exit, &format!("{page} --earlier first"));
        assert!(printed.contains(said), "{printed}");
        exits(home, 0, &page);

        // A copy gives the same verdict as the shop did when it was saved.
        exits(home, 0, &format!("{page} --save {status}"));
        assert!(exits(home, exit, &format!("{status} --earlier first")).contains(said));
        exits(home, 0, &format!("{} --save {status}", shop.page(&drop.sale)));
        exits(home, 0, &format!("{status} --earlier first"));
        assert!(!home.join(format!("{status}/incomplete.txt")).exists());
    }
}
