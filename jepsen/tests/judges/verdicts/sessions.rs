//! Tests the checks that a client reads its own writes, and that lists include every acknowledged
//! order.

use serde_json::{Value, json};

use super::fixture::*;
use super::{Case, False, True, Unknown, check};

const SESSION: &[Case] = &[
    (|run| run.remove_lines("look"), Unknown, &[]),
    (|run| run.told("look")["rev"] = json!(19), False, &["20", "19"]),
    (
        |run| run.keyed(4, "stock", "", Value::Null, stock(2, [0, 0, 1, 1]), 19),
        False,
        &["19", "20"],
    ),
    // Each process is a separate session, so another process may read an older revision.
    (|run| run.keyed(5, "stock", "", Value::Null, stock(2, [0, 0, 1, 1]), 19), True, &[]),
    // A local read may return an older revision.
    (
        |run| run.keyed(4, "stock", "", json!({"local": true}), stock(2, [0, 0, 1, 1]), 19),
        True,
        &[],
    ),
    (
        |run| {
            let asked = json!({"order": "ord_a"});
            run.keyed(9, "look", "", asked, json!({"status": "payment_pending"}), 20);
        },
        False,
        &["ord_a", "payment_pending"],
    ),
    (
        |run| {
            let asked = json!({"order": "ord_a", "local": true, "min": 17});
            run.keyed(9, "look", "", asked, json!({"status": "payment_pending"}), 20);
        },
        True,
        &[],
    ),
    (
        |run| {
            let asked = json!({"order": "ord_a", "local": true, "min": 18});
            run.keyed(9, "look", "", asked, json!({"status": "payment_pending"}), 20);
        },
        False,
        &["ord_a", "payment_pending"],
    ),
    (
        |run| {
            let gone = json!({"refused": "not_found"});
            run.keyed(9, "look", "", json!({"order": "ord_a"}), gone, 20);
        },
        False,
        &["ord_a", "not_found"],
    ),
];

const SET_FULL: &[Case] = &[
    (|run| run.remove_lines("orders"), Unknown, &[]),
    (
        |run| {
            let rows = run.told("orders")["value"]["orders"].as_array_mut().unwrap();
            rows.push(rows[0].clone());
        },
        False,
        &["sal_1"],
    ),
    (
        |run| drop(run.told("orders")["value"]["orders"].as_array_mut().unwrap().pop()),
        False,
        &["lost", "ord_b", "sal_1"],
    ),
    (
        |run| {
            list(run, &["ord_a"]);
            list(run, &["ord_a", "ord_b"]);
        },
        False,
        &["stale", "ord_b", "sal_1"],
    ),
    (
        |run| {
            list(run, &["ord_a", "ord_b"]);
            list(run, &["ord_a"]);
        },
        False,
        &["lost", "ord_b", "sal_1"],
    ),
    (|run| list(run, &["ord_a", "ord_b", "ord_x"]), False, &["ord_x", "sal_1"]),
    // A list may omit an order if it was requested before that order was acknowledged.
    (
        |run| {
            list(run, &["ord_a"]);
            let at = run.lines.len();
            run.lines[at - 2]["t"] = json!(6 * MS);
            let asks = run.lines.remove(at - 2);
            run.lines.insert(6, asks);
        },
        True,
        &[],
    ),
];

fn list(run: &mut Run, ids: &[&str]) {
    let rows: Vec<_> = ids.iter().map(|id| json!([id, "paid"])).collect();
    run.keyed(40, "orders", "", Value::Null, json!({"orders": rows}), 30);
}

#[test]
fn a_client_that_does_not_read_its_own_writes_fails_the_check() {
    check("session", SESSION);
}

#[test]
fn an_acknowledged_order_that_is_missing_from_a_later_order_list_fails_the_check() {
    check("set_full", SET_FULL);
}
