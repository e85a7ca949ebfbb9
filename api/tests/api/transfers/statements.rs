//! The import of bank statements.

use std::fmt::Write as _;

use crate::scenario::*;
use crate::transfers::balance::transfer;
use crate::transfers::records::bank_shop;

const STATEMENTS: &str = "/v1/admin/imports/statements";

/// Imports a statement as an admin.
pub(crate) async fn import(shop: &Shop, query: &str, file: impl Into<Vec<u8>>) -> Reply {
    let ask = shop.site.post(&format!("{STATEMENTS}?{query}")).token(&shop.site.admin());
    ask.raw("text/csv", file.into()).send().await
}

/// Returns the date `days` days ago.
pub(crate) fn days_ago(shop: &Shop, days: i64) -> String {
    shop.site.instant(-days * 24 * HOUR_MS)[..10].to_owned()
}

/// Returns a statement of yesterday with these texts and amounts. Its first transaction is on line 2.
fn statement(shop: &Shop, lines: &[(&str, i64)]) -> String {
    let mut file = String::from("date,payer,text,amount\n");
    for (text, amount) in lines {
        writeln!(file, "{},Kim,{text},{amount}", days_ago(shop, 1)).unwrap();
    }
    file
}

/// Places an unpaid order of one lamp for each of the customers 1 to `count`.
pub(crate) async fn unpaid_orders(shop: &Shop, lamp: &Value, count: u128) -> Vec<Value> {
    let body = json!({ "lines": [line_of(lamp, 1)], "address": address() });
    let mut orders = Vec::new();
    for customer in 1..=count {
        let token = shop.site.customer(customer);
        orders.push(shop.send("POST", "/v1/orders", &token, &body).await.is(201));
    }
    orders
}

pub(crate) fn number(order: &Value) -> &str {
    order["number"].as_str().unwrap()
}

/// Returns the reason of each line that is left for staff, and the outcome of each other one.
fn outcomes(report: &Value) -> Vec<&str> {
    let lines = report["lines"].as_array().unwrap().iter();
    lines.map(|line| line["reason"].as_str().or(line["outcome"].as_str()).unwrap()).collect()
}

#[tokio::test]
async fn importing_a_german_bank_statement_records_only_exact_order_matches_and_only_once() {
    let shop = Shop::start().await;
    shop.set_profile(json!({ "currency": "EUR", "payment_instructions": "IBAN" })).await;
    let hoodie = shop.lamp(json!({ "price": { "amount": 2490, "currency": "EUR" } })).await;
    let orders = unpaid_orders(&shop, &hoodie, 3).await;
    let [first, second, third] = [0, 1, 2].map(|at| number(&orders[at]));
    let date = days_ago(&shop, 1);
    let day = format!("{}.{}.{}", &date[8..], &date[5..7], &date[2..4]);
    let text = format!(
        "Buchungstag;Buchungstext;Verwendungszweck;Beguenstigter/Zahlungspflichtiger;Betrag;Waehrung;Info
{day};GUTSCHR.;Bestellung {first};Jörg Beispiel;24,90;EUR;Umsatz gebucht
{day};ECHTZEIT;SVWZ+Hoodie {second} danke;Mia Muster;24,90;EUR;Umsatz gebucht
{day};GUTSCHR.;{third};Leo Probe;20,00;EUR;Umsatz gebucht
{day};GUTSCHR.;Pulli grün;Ida Exempel;24,90;EUR;Umsatz gebucht
{day};ONLINE;Stoffe Rechnung 77;Weberei Beispiel;-1.250,00;EUR;Umsatz gebucht
{day};GUTSCHR.;{third} Rest;Leo Probe;4,90;EUR;Umsatz vorgemerkt
{day};GUTSCHR.;{third};Leo Probe;24,90;CHF;Umsatz gebucht"
    );
    let latin_1: Vec<u8> = text.chars().map(|c| u8::try_from(c).unwrap()).collect();

    let checked = import(&shop, "dry_run=true", latin_1.clone()).await.is(200);
    assert_eq!(outcomes(&checked), ["recorded", "recorded", "amount_differs", "no_order"]);
    has(&checked["lines"][0], &json!({ "payer": "Jörg Beispiel", "date": date, "line": 2 }));
    has(&checked["lines"][3]["suggestions"], &json!([{ "number": third }]));
    let skipped = json!([
        { "code": "other_currency", "lines": [8] },
        { "code": "outgoing", "lines": [6] },
        { "code": "pending", "lines": [7] },
    ]);
    has(&checked["notes"], &skipped);
    has_status(&shop, &orders[0], "payment_pending").await;

    let done = import(&shop, "", latin_1.clone()).await.is(200);
    has(&done, &json!({ "recorded": 2, "known": 0, "undecided": 2, "skipped": 3 }));
    for (order, status) in orders.iter().zip(["paid", "paid", "payment_pending"]) {
        has_status(&shop, order, status).await;
    }
    let again = import(&shop, "", latin_1).await.is(200);
    assert_eq!(outcomes(&again), ["known", "known", "amount_differs", "no_order"]);
    for (name, bytes) in crate::site::written(&shop.site.stop().await.path().join("n1")) {
        let text = String::from_utf8_lossy(&bytes);
        assert!(!text.contains("Exempel") && !text.contains("Muster"), "{name}");
    }
}

#[tokio::test]
async fn a_bank_statement_line_without_a_certain_order_match_is_skipped_with_a_reason() {
    let shop = bank_shop().await;
    let lamp = shop.lamp(json!({})).await;
    let orders = unpaid_orders(&shop, &lamp, 6).await;
    let [one, two, paid, typed, ended, twice] = [0, 1, 2, 3, 4, 5].map(|at| number(&orders[at]));
    transfer(&shop, &orders[2], json!({ "amount": 20_000 })).await.is(201);
    shop.act(ORDERS, &orders[3], "/settlements", json!({})).await.is(201);
    shop.act(ORDERS, &orders[4], "/cancellations", json!({})).await.is(201);
    let later = json!({ "lines": [line_of(&lamp, 1)], "address_later": true });
    let homeless = shop.send("POST", "/v1/orders", &shop.site.customer(9), &later).await.is(201);

    let lines = [
        (&*format!("{one} {two}"), 18_000),
        (&format!("X{one}Y"), 18_000),
        (paid, 18_000),
        (typed, 18_000),
        (ended, 18_000),
        (number(&homeless), 15_000),
        (twice, 18_000),
        (twice, 18_000),
    ];
    let mut file = statement(&shop, &lines);
    writeln!(file, "{},Kim,{one},18000", days_ago(&shop, 400)).unwrap();
    let report = import(&shop, "", file).await.is(200);
    let expected = "several_orders no_order paid same_amount ended no_address recorded other_line too_long_ago";
    assert_eq!(outcomes(&report).join(" "), expected);
    assert_eq!(report["lines"][1]["suggestions"][0]["number"], one);
    has_status(&shop, &orders[0], "payment_pending").await;
}

#[tokio::test]
async fn staff_can_assign_bank_statement_lines_to_unpaid_or_canceled_orders_by_hand() {
    let shop = bank_shop().await;
    let orders = unpaid_orders(&shop, &shop.lamp(json!({})).await, 4).await;
    let [parts, late, unwanted, spared] = [0, 1, 2, 3].map(|at| number(&orders[at]));
    for order in &orders[1..3] {
        shop.act(ORDERS, order, "/cancellations", json!({})).await.is(201);
    }
    let lines =
        [("Half", 9_000), ("Half", 9_000), (late, 18_000), (unwanted, 18_000), (spared, 18_000)];
    let file = statement(&shop, &lines);
    let choices = format!(
        "assign=2:{parts}&assign=3:{parts}&assign=4:{late}:reinstate&assign=5:{unwanted}:pay_back&assign=6:"
    );
    let report = import(&shop, &choices, file.clone()).await.is(200);
    assert_eq!(outcomes(&report), ["recorded", "same_amount", "recorded", "recorded", "left_out"]);
    let reinstated = shop.get(&path(&report["lines"][2]["order"], ORDERS, "")).await;
    has(&reinstated, &json!({ "status": "paid", "reinstates": orders[1]["id"] }));
    let owed = json!([{ "order_id": orders[2]["id"], "owed": won(18_000) }]);
    has(&shop.get("/v1/admin/payments").await["data"], &owed);

    let choices = format!("assign=3:{parts}:repeat&assign=2:{spared}&assign=6:");
    let report = import(&shop, &choices, file.clone()).await.is(200);
    assert_eq!(outcomes(&report), ["known", "recorded", "known", "known", "left_out"]);
    has_status(&shop, &orders[0], "paid").await;

    // Staff reverse a transfer as not meant for this order. Importing the file again must not
    // record it for the order a second time.
    shop.act(ORDERS, &orders[0], "/transfer-reversals", json!({ "number": 2 })).await.is(201);
    let report = import(&shop, "", file).await.is(200);
    assert_eq!(outcomes(&report), ["known", "known", "known", "known", "recorded"]);
}

#[tokio::test]
async fn a_transfer_that_quotes_an_expired_orders_number_pays_the_reinstated_order() {
    let shop = bank_shop().await;
    let old = unpaid_orders(&shop, &shop.lamp(json!({})).await, 1).await.remove(0);
    advance(&shop.site, 5 * DAY).await;
    has_status(&shop, &old, "expired").await;
    let new = shop.act(ORDERS, &old, "/reinstatements", json!({})).await.is(201);
    let report = import(&shop, "", statement(&shop, &[(number(&old), 18_000)])).await.is(200);
    has(&report["lines"][0]["order"], &json!({ "id": new["id"], "status": "paid" }));
}

#[tokio::test]
async fn two_concurrent_imports_of_the_same_bank_statement_record_each_transfer_once() {
    let shop = bank_shop().await;
    let orders = unpaid_orders(&shop, &shop.lamp(json!({})).await, 8).await;
    let lines: Vec<_> = orders.iter().map(|order| (number(order), 18_000)).collect();
    let file = statement(&shop, &lines);
    let (one, other) = tokio::join!(import(&shop, "", file.clone()), import(&shop, "", file));
    let recorded = [one, other].map(|reply| reply.is(200)["recorded"].as_u64().unwrap());
    assert_eq!(recorded[0] + recorded[1], 8);
    assert_eq!(shop.table("transactions").await.as_array().unwrap().len(), 8);
}

#[tokio::test]
async fn an_invalid_statement_import_is_refused_with_the_reason_and_records_no_transfer() {
    let shop = bank_shop().await;
    let order = unpaid_orders(&shop, &shop.lamp(json!({})).await, 1).await.remove(0);
    let good = statement(&shop, &[(number(&order), 18_000), ("Rent", -5)]);
    for (query, file, cause) in [
        ("assign=two", good.clone(), "must be LINE:ORDER"),
        ("assign=3:K0F3QZ", good.clone(), "line 3 is not an incoming transfer"),
        ("assign=2:&assign=2:", good.clone(), "assigned twice"),
        ("date_order=backwards", good.clone(), "dmy"),
        ("currency=beans", good.clone(), "currency"),
        ("", format!("{good}{},Kim,Tea,1-2\n", days_ago(&shop, 1)), "/lines/4/amount"),
        ("", "date,text,amount\n01/02/2020,Tea,5\n".to_owned(), "is ambiguous"),
        ("", "<Document><BkToCstmrStmt>".to_owned(), "XML"),
    ] {
        let problem = import(&shop, query, file).await.is_problem(422, "validation_failed");
        assert!(problem.to_string().to_lowercase().contains(&cause.to_lowercase()), "{problem}");
    }
    let as_buyer = shop.site.post(STATEMENTS).token(&shop.site.customer(1));
    as_buyer.raw("text/csv", good.into()).send().await.is_problem(403, "permission_denied");
    has_status(&shop, &order, "payment_pending").await;
}

#[tokio::test]
async fn a_bank_statement_of_50000_lines_is_accepted_and_one_of_50001_is_refused() {
    let shop = bank_shop().await;
    let order = unpaid_orders(&shop, &shop.lamp(json!({})).await, 1).await.remove(0);
    let mut lines = vec![("Invoice 4711", 5_000); 50_000];
    lines[49_999] = (number(&order), 18_000);
    let report = import(&shop, "dry_run=true", statement(&shop, &lines)).await.is(200);
    assert_eq!([&report["recorded"], &report["undecided"]], [1, 49_999]);
    lines.push(("One more", 1));
    let refused = import(&shop, "dry_run=true", statement(&shop, &lines)).await;
    assert!(refused.is_problem(422, "validation_failed").to_string().contains("50"));
}

#[tokio::test]
async fn the_list_of_orders_awaiting_a_bank_transfer_is_paginated() {
    let shop = bank_shop().await;
    let orders = unpaid_orders(&shop, &shop.lamp(json!({})).await, 3).await;
    let first = shop.get("/v1/admin/awaited-transfers?limit=2").await;
    let cursor = first["next_cursor"].as_str().unwrap();
    let rest = shop.get(&format!("/v1/admin/awaited-transfers?limit=2&cursor={cursor}")).await;
    has(&rest, &json!({ "data": [{ "id": orders[2]["id"] }], "next_cursor": null }));
}

#[tokio::test]
async fn a_statement_line_reimported_with_a_different_payer_name_is_flagged_as_a_possible_duplicate()
 {
    let shop = bank_shop().await;
    let orders = unpaid_orders(&shop, &shop.lamp(json!({})).await, 3).await;
    let [quoted, meant, reversed] = [0, 1, 2].map(|at| number(&orders[at]));
    let file = statement(&shop, &[(quoted, 18_000), (reversed, 18_000)]);
    import(&shop, &format!("assign=2:{meant}"), file.clone()).await.is(200);
    shop.act(ORDERS, &orders[2], "/transfer-reversals", json!({ "number": 1 })).await.is(201);

    let respelled = file.replace("Kim", "KIM MINJI");
    let report = import(&shop, "", respelled.clone()).await.is(200);
    assert_eq!(outcomes(&report), ["similar_line", "similar_line"]);
    let report = import(&shop, &format!("assign=2:{quoted}:repeat"), respelled).await.is(200);
    assert_eq!(outcomes(&report), ["recorded", "similar_line"]);
}

#[tokio::test]
async fn a_statement_import_flags_possible_reversals_and_transfers_dated_long_before_the_order() {
    let shop = bank_shop().await;
    let orders = unpaid_orders(&shop, &shop.lamp(json!({})).await, 2).await;
    let [returned, early] = [0, 1].map(|at| number(&orders[at]));
    let mut file = statement(&shop, &[(returned, 18_000), (returned, -18_000), (returned, -500)]);
    writeln!(file, "{},Kim,{early},18000", days_ago(&shop, 90)).unwrap();
    let notes =
        json!([{ "code": "outgoing", "lines": [4] }, { "code": "taken_back", "lines": [3] }]);
    for first in ["recorded", "known"] {
        let report = import(&shop, "", file.clone()).await.is(200);
        assert_eq!(outcomes(&report), [first, "before_order"]);
        has(&report["notes"], &notes);
    }
    let report = import(&shop, &format!("assign=5:{early}"), file).await.is(200);
    assert_eq!(outcomes(&report), ["known", "recorded"]);
}

#[tokio::test]
async fn assigning_a_statement_line_to_an_order_is_refused_if_it_is_a_duplicate_or_pays_too_little()
{
    let shop = bank_shop().await;
    let orders = unpaid_orders(&shop, &shop.lamp(json!({})).await, 5).await;
    let [first, second, one, other, ended] = [0, 1, 2, 3, 4].map(|at| number(&orders[at]));
    import(&shop, &format!("assign=2:{first}"), statement(&shop, &[("Lamp", 18_000)]))
        .await
        .is(200);
    for share in &orders[2..4] {
        transfer(&shop, share, json!({ "amount": 18_000 })).await.is(201);
    }
    transfer(&shop, &orders[4], json!({ "amount": 4_000 })).await.is(201);
    shop.act(ORDERS, &orders[4], "/cancellations", json!({})).await.is(201);

    let both = format!("{one} {other}");
    let file = statement(
        &shop,
        &[("SVWZ+Lamp", 18_000), (&both, 36_000), (ended, 9_000), (ended, -4_000)],
    );
    let query = format!(
        "dry_run=true&assign=2:{second}&assign=3:{one}:pay_back&assign=4:{ended}:reinstate"
    );
    let report = import(&shop, &query, file).await.is(200);
    assert_eq!(outcomes(&report), ["similar_line", "same_amount", "too_little"]);
    has(&report["notes"], &json!([{ "code": "taken_back", "lines": [5] }]));
}
