//! Draws and presales on the command line.

use serde_json::{Value, json};

use crate::orders::Shop;
use crate::support::cluster::until;

/// Creates a product, and returns a `sale create` command for one unit of it, to append flags to.
fn create(shop: &Shop) -> String {
    let lamp = shop.field("product create --name Lamp --price 9EUR --stock 9 --no-shipping", "id");
    format!("sale create --product {lamp} --title Drop --units 1")
}

fn buyer(number: u32) -> String {
    format!("--subject usr_{number:026}")
}

#[test]
fn a_draw_can_be_run_from_creation_to_result_from_the_command_line() {
    let shop = Shop::start();
    let create = format!("{} --opens-at +1h", create(&shop));
    for wrong in
        ["--randomness local", "--opening lottery", "--admit-per-second 0", "--limit-by ip"]
    {
        shop.exits(64, &format!("{create} {wrong}"));
    }
    let flags = "--opening draw --randomness beacon --admit-per-second 24 --limit-by mailbox";
    let sale = shop.field(&format!("{create} {flags}"), "id");
    let update = |flags: &str| {
        let sale = shop.json(&format!("sale update {sale} {flags}"));
        let opening = &sale["opening"];
        let is_later = opening["entries_open_at"].is_string();
        json!([opening["randomness"], is_later, sale["admit_per_second"], sale["limit_by"]])
    };
    assert_eq!(
        update("--entries-open-at +30m"),
        json!(["beacon", true, 24, ["account", "mailbox"]])
    );
    assert_eq!(update("--randomness local --limit-by="), json!(["local", true, 24, null]));
    assert_eq!(
        update("--entries-open-at= --admit-per-second="),
        json!(["local", false, null, null])
    );

    let joined = shop.exits(0, &format!("waitlist join --sale {sale} {}", buyer(1)));
    assert!(joined.contains(" is in the draw, with index 0\n"), "{joined}");
    let receipt =
        format!("waitlist show {} {}", joined.split(' ').next().expect("an id"), buyer(1));
    assert!(joined.contains(shop.json(&receipt)["draw"]["salt"].as_str().expect("a salt")));
    shop.exits(1, &format!("sale update {sale} --opening first-come"));

    shop.exits(0, "clock advance 1h");
    until("it is served", || (shop.json(&receipt)["status"] == "promoted").then_some(()));
    assert_eq!(shop.json(&receipt)["draw"]["place"], 0);
    until("it is shown as drawn", || {
        (shop.json(&format!("sale draw {sale}"))["state"] == "drawn").then_some(())
    });
    until("the line has moved", || {
        let line = shop.exits(0, &format!("sale line {sale}"));
        let row: Vec<_> = line.lines().last()?.split_whitespace().collect();
        (row == [sale.as_str(), "drawn", "1", "1", "0", "0"]).then_some(())
    });
}

#[test]
fn a_presale_requires_an_access_code_and_accepts_those_that_the_cli_generated() {
    let shop = Shop::start();
    let settings = shop.json("settings set limit_by=account,Mailbox");
    assert_eq!(settings["limit_by"], json!(["account", "mailbox"]));
    shop.exits(64, "settings set limit_by=phone");
    let sale = shop.field(&format!("{} --access code --waitlist", create(&shop)), "id");
    shop.exits(0, &format!("sale allot {sale} --delta 1 --reason more"));
    let printed = shop.exits(0, &format!("sale access-codes {sale} --count 3"));
    let codes: Vec<_> = printed.lines().collect();
    assert_eq!(codes.len(), 3, "{printed}");

    let order = format!("order create --sale {sale}");
    let refused: Value =
        serde_json::from_str(&shop.exits(1, &format!("{order} --json"))).expect("JSON");
    assert_eq!(refused["code"], "access_code_invalid");
    shop.exits(0, &format!("{order} --access-code {}", codes[0]));
    shop.exits(0, &format!("wishlist set {sale} {}", buyer(2)));
    shop.exits(0, &format!("wishlist order {} --access-code {}", buyer(2), codes[1]));
    let joined = shop.exits(0, &format!("waitlist join --sale {sale} --access-code {}", codes[2]));
    assert!(joined.ends_with(" is in line, with 0 ahead\n"), "{joined}");
}

#[test]
fn a_buyer_can_request_view_and_cancel_a_reminder_for_a_sale_opening() {
    let shop = Shop::start();
    let sale = shop.field(&format!("{} --opens-at +10d", create(&shop)), "id");
    let remind = format!("sale remind {sale} {}", buyer(1));
    assert_eq!(shop.field(&remind, "sale_id"), sale);
    assert_eq!(shop.field(&format!("{remind} --show"), "status"), "no_mailbox");
    assert_eq!(shop.json(&format!("sale show {sale}"))["reminders"], 1);
    assert!(shop.exits(0, &format!("{remind} --cancel")).ends_with("was canceled\n"));
    shop.exits(1, &format!("{remind} --show"));
}
