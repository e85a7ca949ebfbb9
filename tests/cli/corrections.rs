//! Correcting sales, orders and transfers on the command line.

use serde_json::json;

use crate::orders::{HOME, Shop};
use crate::support::cluster::until;

#[test]
fn a_price_that_an_open_sale_would_not_get_is_refused_until_staff_say_what_it_applies_to() {
    let shop = Shop::start();
    let lamp =
        shop.field("product create --name Lamp --price 12.90EUR --stock 10 --sku LAMP", "id");
    let sale = shop.field(
        &format!("sale create --product {lamp} --title Drop --units 1 --opens-at now"),
        "id",
    );
    let price = || shop.json(&format!("sale show {sale}"))["price"]["amount"].take();
    shop.write("prices.csv", b"sku,price\nLAMP,69.00EUR\n");
    for (change, amount) in [
        (format!("product update {lamp} --price 129EUR"), 12_900),
        ("import products prices.csv".to_owned(), 6_900),
    ] {
        let before = price();
        assert!(shop.exits(1, &change).contains("applies"), "{change}");
        assert_eq!(price(), before);
        shop.exits(0, &format!("{change} --price-applies-to sales"));
        assert_eq!(price(), amount);
    }

    let until = |value: &str| {
        shop.json(&format!("product update {lamp} --cancel-until={value}"))["cancel_until"].clone()
    };
    assert!(until("+2h").is_string());
    assert!(until("").is_null());
}

#[test]
fn staff_can_correct_and_then_cancel_a_running_sale_from_the_command_line() {
    let shop = Shop::start();
    let runner = shop.field("product create --name Runner --price 99EUR --stock 0", "id");
    let [small, large] = [41, 42].map(|size| {
        shop.field(
            &format!("product create --parent {runner} --option Size={size} --stock 3"),
            "id",
        )
    });
    let terms = "--opens-at now --limit-per-customer 2 --waitlist";
    let create = format!("sale create --product {runner} --title Drop --variant {small}=2 {terms}");
    let sale = shop.field(&create, "id");
    let added = shop.json(&format!("sale add-variant {sale} --product {large} --units 2"));
    let first = added["variants"][0]["sale_id"].as_str().expect("a sale");

    let order = shop.field(&format!("order create --sale {first} --address {HOME}"), "number");
    shop.exits(0, &format!("order pay {order}"));
    let exchanged = shop.json(&format!("order exchange {order} --from {small} --to {large}"));
    assert_eq!(exchanged["lines"][0]["product_id"], large.as_str());
    let again = shop.exits(1, &format!("order exchange {order} --from {small} --to {large}"));
    assert!(again.contains("must name one line of this order"), "{again}");

    assert_eq!(shop.json(&format!("message audience {runner}"))["buyers"], 1);
    let send = format!("message send {sale} --title Late --text Sorry --to");
    assert!(
        shop.exits(64, &format!("{send} everybody"))
            .contains("use buyers, line, all or called_off")
    );
    let message = shop.field(&format!("{send} buyers"), "id");
    until("the message is sent", || {
        (shop.json(&format!("message show {message}"))["status"] == "sent").then_some(())
    });

    assert!(shop.exits(0, "message list").contains("Late"));
    assert!(shop.exits(1, &format!("message stop {message}")).contains("have left"));

    shop.exits(64, &format!("sale call-off {sale}"));
    assert!(shop.json(&format!("sale call-off {sale} --reason Fire"))["called_off_at"].is_string());
    assert_eq!(shop.json(&format!("order show {order}"))["status"], "canceled");
    let totals = shop.exits(0, &format!("sale totals {sale}"));
    assert!(totals.contains("call_off.orders_left"), "{totals}");
}

#[test]
fn the_cli_supports_scrapping_on_cancellation_as_well_as_partial_returns_and_waitlist_reductions() {
    let shop = Shop::start();
    let lamp = shop.field("product create --name Lamp --price 10EUR --stock 4 --waitlist", "id");
    let buy = || {
        let create = format!("order create --product {lamp} --quantity 2 --address {HOME}");
        let number = shop.field(&create, "number");
        shop.exits(0, &format!("order pay {number}"));
        number
    };
    let kept = buy();
    let canceled = buy();
    shop.exits(64, &format!("order cancel {canceled} --scrap"));
    shop.exits(0, &format!("order cancel {canceled} --staff --scrap"));
    let stock = &shop.json(&format!("product show {lamp}"))["stock"];
    assert_eq!(json!([stock["available"], stock["scrapped"]]), json!([0, 2]));

    shop.exits(0, &format!("order ship {kept}"));
    let asked = shop.json(&format!("order return {kept} --line {lamp}=1"));
    assert_eq!(asked["lines"][0]["returning_quantity"], 1);

    let ann = format!("--subject usr_{:026}", 1);
    let join = format!("waitlist join --product {lamp} --quantity 3 --address {HOME} {ann}");
    let place = shop.field(&join, "id");
    let update = format!("waitlist update {place} {ann} --quantity");
    assert_eq!(shop.json(&format!("{update} 2"))["quantity"], 2);
    assert!(shop.exits(1, &format!("{update} 3")).contains("lowered"));
}

#[test]
fn staff_accept_an_underpaid_bank_transfer_and_approve_a_buyers_contract_withdrawal() {
    let shop = Shop::start();
    shop.exits(0, "shop set withdrawal=true");
    let lamp = shop.field("product create --name Lamp --price 10EUR --stock 4", "id");
    let order =
        shop.field(&format!("order create --product {lamp} --quantity 3 --address {HOME}"), "id");
    let settle = format!("order settle {order} --amount 29 --received-at -2d");
    assert!(shop.exits(1, &settle).contains("not the order's total"));
    assert_eq!(shop.json(&format!("{settle} --accept-difference"))["status"], "paid");

    let parcels = shop.exits(0, "export parcels --due --reason courier");
    assert_eq!(parcels.lines().count(), 2, "{parcels}");
    assert_eq!(shop.json(&format!("order withdraw {order} --name Ann"))["effect"], "with_staff");
    assert!(shop.exits(0, "order list --staff --attention withdrawal").contains(&order));
    shop.exits(64, &format!("order decide-withdrawal {order} --reject"));
    let decided = shop.json(&format!("order decide-withdrawal {order} --accept --shipped"));
    assert_eq!(decided["status"], "return_requested");
    shop.exits(0, &format!("order receive-return {order} --good {lamp}=1 --damaged {lamp}=1"));
    shop.exits(0, &format!("order acknowledge {order}"));

    let rows = shop.exits(0, "export transactions --after -3d");
    assert!(
        rows.contains(",payment,") && rows.contains(",29.00,") && rows.contains(",-20.00,"),
        "{rows}"
    );
}

#[test]
fn staff_can_correct_the_bank_transfers_recorded_for_an_order() {
    let shop = Shop::start();
    shop.exits(0, "shop set withdrawal=true time_zone=UTC");
    let lamp = shop.field("product create --name Lamp --price 10EUR --stock 4", "id");
    let order = shop.field(&format!("order create --product {lamp} --address {HOME}"), "number");
    assert_eq!(
        shop.json(&format!("order search Order {order} thanks"))["orders"][0]["number"],
        order
    );
    assert!(shop.exits(0, "order search nobody").contains("searched 1 order back to"));

    let missing = |line: &str| shop.json(line)["payment"]["missing"]["amount"].take();
    assert!(shop.exits(1, &format!("order waive {order}")).contains("nothing_received"));
    for _retry in 0..2 {
        assert_eq!(missing(&format!("order transfer {order} --amount 0.90 --key first")), 910);
    }
    assert_eq!(missing(&format!("order transfer {order} --amount 9.00")), 10);
    assert_eq!(missing(&format!("order reverse-transfer {order} --number 1")), 100);
    assert_eq!(missing(&format!("order reverse-transfer {order} --number 2 --amount 9.50")), 50);
    let paid = shop.json(&format!("order waive {order}"));
    let day = &paid["paid_at"].as_str().expect("a time")[..10];
    let month = &day[..7];
    let summary = shop.exits(0, &format!("export month-summary --month {month}"));
    assert!(summary.contains(",9.50,0.00,9.50"), "{summary}");
    let statement =
        shop.json(&format!("order record-withdrawal {order} --name Ann --received-at {day}"));
    assert_eq!(statement["effect"], "refunded");
}

#[test]
fn recording_a_bank_transfer_for_a_replaced_order_prints_how_to_move_it_to_the_new_order() {
    let shop = Shop::start();
    let lamp = shop.field("product create --name Lamp --price 10EUR --stock 4", "id");
    let old = shop.field(&format!("order create --product {lamp} --address {HOME}"), "number");
    let transfer = |order: &str| format!("order transfer {order} --amount 10.00");
    assert!(!shop.exits(0, &transfer(&old)).contains("reverse-transfer"));
    shop.exits(0, &format!("order reverse-transfer {old} --number 1"));
    shop.exits(0, &format!("order cancel {old} --staff"));
    let new = shop.field(&format!("order reinstate {old}"), "id");

    let printed = shop.exits(0, &transfer(&old));
    let undo = format!("order reverse-transfer {old} --number 2");
    assert!(
        printed.contains(&format!("reinstated as {new}")) && printed.contains(&undo),
        "{printed}"
    );
    shop.exits(0, &undo);
    assert_eq!(shop.field(&transfer(&new), "status"), "paid");
}

#[test]
fn an_order_with_a_revoked_access_code_is_refused() {
    let shop = Shop::start();
    let lamp = shop.field("product create --name Lamp --price 10EUR --stock 4 --no-shipping", "id");
    let terms = "--units 1 --opens-at now --access code";
    let sale = shop.field(&format!("sale create --product {lamp} --title Drop {terms}"), "id");
    let codes = shop.json(&format!("sale access-codes {sale} --count 1"));
    let code = codes["codes"][0].as_str().expect("a code");
    assert_eq!(shop.json(&format!("sale revoke-codes {sale} {code}"))["revoked"], 1);
    let refused = shop.exits(1, &format!("order create --sale {sale} --access-code {code}"));
    assert!(refused.contains("access_code_invalid"), "{refused}");
}

#[test]
fn a_paid_order_appears_in_the_customer_lookup_and_in_the_parcel_and_revenue_reports() {
    let shop = Shop::start();
    let runner = shop.field("product create --name Runner --price 119EUR --stock 0", "id");
    let [small, large] = [41, 42].map(|size| {
        shop.field(
            &format!("product create --parent {runner} --option Size={size} --stock 3"),
            "id",
        )
    });
    let sorted = shop.json(&format!("product update {runner} --sort-variants {large},{small}"));
    assert_eq!(sorted["variants"][0]["id"], large.as_str());
    assert!(
        shop.exits(1, &format!("product update {runner} --sort-variants {large}"))
            .contains("each variant")
    );

    shop.exits(64, "shop set currency=EUR --shipping *=0EUR@much");
    shop.exits(0, "shop set currency=EUR --shipping *=0EUR@19");
    let order = shop.field(&format!("order create --product {small} --address {HOME}"), "id");
    shop.exits(0, &format!("order pay {order}"));
    assert_eq!(shop.json(&format!("order show {order}"))["tax"]["amount"], 1_900);
    assert_eq!(shop.json(&format!("order customers {order}"))["data"][0]["name"], "Kim");
    assert!(shop.exits(0, "export parcels --reason Courier").contains("1 x Runner"));
    assert!(shop.exits(0, "payment revenue --days 2").contains("119.00"));
}

#[test]
fn publishing_a_sale_stops_other_sales_of_its_product_unless_staff_choose_otherwise() {
    let shop = Shop::start();
    let lamp = shop.lamp();
    let is_sale_only = || shop.json(&format!("product show {lamp}"))["sale_only"].take();
    let create = format!("sale create --product {lamp} --title Drop --units 1 --opens-at now");
    assert!(shop.exits(1, &format!("{create} --opening draw")).contains("nobody could enter"));
    shop.exits(0, &format!("order create --product {lamp} --address {HOME}"));
    assert!(shop.exits(1, &create).contains("also sells outside sales"));
    shop.exits(0, &format!("{create} --sale-only false"));
    let draft = shop.field(&format!("{create} --draft"), "id");
    assert!(shop.exits(0, "sale list").contains("scheduled (draft)"));
    assert_eq!(is_sale_only(), false);
    shop.exits(0, &format!("sale update {draft} --draft false --sale-only true"));
    assert_eq!(is_sale_only(), true);
}
