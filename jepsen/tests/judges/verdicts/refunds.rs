//! Did each refund take effect once, and do money and units match the orders?

use firstcome_jepsen::record::dump::{OrderRow, RefundRow};
use firstcome_jepsen::record::run_event::FINALIZED;
use serde_json::{Value, json};

use super::fixture::{Run, fail_last_request, stock};
use super::{False, True, Unknown, check};

pub(super) fn refund_row(amount: u64, status: &str, reason: &str) -> RefundRow {
    RefundRow { amount, status: status.into(), reason: reason.into() }
}

/// `ord_a` has 4 units. Staff give back 300 KRW, restock one unit, and scrap another.
fn refunded(run: &mut Run) {
    run.metadata.workload = "payments".into();
    let mut refunds = Vec::new();
    for (units, amount, terms) in [
        (0, 300, json!({"amount": 300})),
        (1, 1000, json!({"units": 1})),
        (2, 1000, json!({"units": 1, "restock": false})),
    ] {
        let key = format!("r-{units}");
        refunds.push(refund_row(amount, "succeeded", &key));
        let answer = json!({"status": "paid", "refunded_quantity": units, "refunds": refunds});
        refund(run, &key, &terms, answer, 30 + units);
    }
    run.each_dump(|dump| {
        dump.orders.truncate(1);
        let row = &mut dump.orders[0];
        (row.quantity, row.refunded_quantity, row.captured, row.refunded) = (4, 2, 4000, 2300);
        (row.payment, row.refunds) = (Some("paid".into()), refunds.clone());
    });
    sale_has(run, [1, 0, 2, 1]);
}

fn refund(run: &mut Run, key: &str, terms: &Value, answer: Value, revision: u64) {
    let asked = json!({"order": "ord_a", "quantity": 4, "terms": terms});
    run.keyed(30, "refund", key, asked, answer, revision);
}

/// Like `refunded`, and then the buyer cancels the rest of the order.
fn canceled(run: &mut Run) {
    refunded(run);
    run.keyed(31, "cancel", "k-c", json!({"order": "ord_a"}), json!({"status": "canceled"}), 35);
    change(run, |row| {
        (row.status, row.payment) = ("canceled".into(), Some("refunded".into()));
        (row.refunded_quantity, row.refunded) = (4, 4000);
        row.refunds.push(refund_row(1700, "succeeded", "order_canceled"));
    });
    sale_has(run, [3, 0, 0, 1]);
}

/// The last refund is sent again, and answered from its receipt.
fn repeat(run: &mut Run) {
    let answer = run.told("refund")["value"].clone();
    refund(run, "r-2", &json!({"units": 1, "restock": false}), answer, 32);
    run.last()["replayed"] = json!(true);
}

/// One more refund is refused.
fn refused(run: &mut Run, amount: u64) {
    refunded(run);
    let answer = json!({"refused": "refund_exceeds_payment"});
    refund(run, "r-3", &json!({"amount": amount}), answer, 33);
}

/// The refund of 300 KRW fails after the last answer.
fn failed(run: &mut Run) {
    refunded(run);
    change(run, |row| (row.refunds[0].status, row.owed) = ("failed".into(), true));
}

fn change(run: &mut Run, change: fn(&mut OrderRow)) {
    run.each_dump(|dump| change(&mut dump.orders[0]));
}

fn shows(run: &mut Run, before: fn(&mut Run), changed: fn(&mut OrderRow)) {
    before(run);
    change(run, changed);
}

fn sale_has(run: &mut Run, buckets: [u64; 4]) {
    let balances = serde_json::from_value(stock(4, buckets)).unwrap();
    run.each_dump(|dump| dump.pools = [("sal_1".into(), balances)].into());
}

fn counts(run: &mut Run, before: fn(&mut Run), buckets: [u64; 4]) {
    before(run);
    sale_has(run, buckets);
}

#[test]
fn a_refund_response_that_differs_from_the_models_prediction_fails_the_check() {
    fn answered(run: &mut Run, pointer: &str, value: Value) {
        refunded(run);
        *run.told("refund")["value"].pointer_mut(pointer).unwrap() = value;
    }
    check(
        "refunds",
        &[
            (refunded, True, &[]),
            (|run| refused(run, 1701), True, &[]),
            (|run| refused(run, 1700), False, &["revision 33", "refund_exceeds_payment"]),
            (
                |run| answered(run, "/refunds/2/amount", json!(2700)),
                False,
                &["revision 32", "2700"],
            ),
            (|run| answered(run, "/refunded_quantity", json!(1)), False, &["revision 32"]),
            (|run| answered(run, "/status", json!("canceled")), False, &["revision 32"]),
        ],
    );
}

#[test]
fn from_feature_level_3_a_buyer_refunded_in_full_must_keep_the_units_not_named_in_the_refund() {
    /// Of the last two units, one is refunded with all the remaining money, then the other with
    /// none.
    fn one_by_one(run: &mut Run, level: u64) {
        refunded(run);
        run.metadata.feature_level = level;
        change(run, |row| {
            (row.status, row.payment) = ("canceled".into(), Some("refunded".into()));
            (row.refunded_quantity, row.refunded) = (4, 4000);
            row.refunds.push(refund_row(1700, "succeeded", "r-3"));
        });
        let refunds = run.dumps[0].orders[0].refunds.clone();
        for (units, status, terms) in
            [(3, "paid", json!({"amount": 1700, "units": 1})), (4, "canceled", json!({}))]
        {
            let answer = json!({"status": status, "refunded_quantity": units, "refunds": refunds});
            refund(run, &format!("r-{units}"), &terms, answer, 30 + units);
        }
        sale_has(run, [3, 0, 0, 1]);
    }
    fn finalized(run: &mut Run, began: u64) {
        one_by_one(run, 2);
        run.record_event(FINALIZED, json!({"from": 2, "to": 3, "began": began}));
    }
    check(
        "refunds",
        &[
            (|run| one_by_one(run, 3), True, &[]),
            (|run| one_by_one(run, 2), False, &["revision 33"]),
            (|run| finalized(run, 0), True, &[]),
            (|run| finalized(run, u64::MAX), False, &["revision 33"]),
        ],
    );
}

#[test]
fn a_refund_takes_effect_exactly_once() {
    fn repeated(run: &mut Run) {
        refunded(run);
        repeat(run);
    }
    fn decided_again(run: &mut Run) {
        repeated(run);
        run.last()["rev"] = json!(34);
    }
    fn not_executed(run: &mut Run) {
        refunded(run);
        fail_last_request(run);
    }
    fn lost(run: &mut Run) {
        refunded(run);
        run.lose_last_response();
    }
    fn twice(row: &mut OrderRow) {
        row.refunds.push(refund_row(1000, "succeeded", "r-2"));
    }
    check(
        "refunds",
        &[
            (repeated, True, &[]),
            (decided_again, False, &["r-2", "32", "34"]),
            (|run| shows(run, repeated, twice), False, &["r-2", "[1000, 1000]"]),
            (
                |run| shows(run, refunded, |row| drop(row.refunds.pop())),
                False,
                &["r-2", "lists []"],
            ),
            (not_executed, False, &["r-2", "lists [1000]"]),
            (lost, Unknown, &["ord_a"]),
            (|run| shows(run, lost, twice), False, &["r-2", "[1000, 1000]"]),
        ],
    );
}

#[test]
fn the_amounts_that_an_order_shows_as_refunded_and_owed_must_match_the_model() {
    fn retried(row: &mut OrderRow) {
        row.refunds.push(refund_row(300, "succeeded", "granted_by_staff"));
        row.owed = false;
    }
    check(
        "refunds",
        &[
            (canceled, True, &[]),
            (failed, True, &[]),
            (|run| shows(run, failed, retried), True, &[]),
            (|run| shows(run, refunded, retried), False, &["ord_a", "keeps 1400", "1700"]),
            (|run| shows(run, failed, |row| row.owed = false), False, &["300", "not listed"]),
            (|run| shows(run, refunded, |row| row.owed = true), False, &["owes 0"]),
            (|run| shows(run, canceled, |row| drop(row.refunds.pop())), False, &["keeps 1700"]),
            (
                |run| {
                    shows(run, canceled, |row| {
                        row.refunds[3] = refund_row(4000, "pending", "order_canceled");
                    });
                },
                False,
                &["6300", "4000"],
            ),
            (
                |run| shows(run, refunded, |row| row.payment = Some("refunded".into())),
                False,
                &["2300 of 4000"],
            ),
        ],
    );
}

#[test]
fn sold_and_scrapped_unit_counts_must_match_the_orders() {
    fn cancel_lost(run: &mut Run) {
        canceled(run);
        run.lose_last_response();
    }
    fn nobody_canceled(run: &mut Run) {
        canceled(run);
        run.remove_lines("cancel");
    }
    check(
        "refunds",
        &[
            (cancel_lost, True, &[]),
            (nobody_canceled, False, &["ord_a", "canceled", "paid"]),
            (|run| shows(run, canceled, |row| row.status = "paid".into()), False, &["canceled"]),
            (|run| shows(run, refunded, |row| row.refunded_quantity = 1), False, &["ord_a", "2)"]),
            (|run| counts(run, refunded, [0, 0, 3, 1]), False, &["own 2", "sold: 3"]),
            (|run| counts(run, refunded, [2, 0, 2, 0]), False, &["scrapped 1", "scrapped: 0"]),
            (|run| counts(run, canceled, [4, 0, 0, 0]), False, &["scrapped 1", "scrapped: 0"]),
        ],
    );
}

#[test]
fn the_coverage_check_requires_a_run_to_exercise_every_kind_of_partial_refund() {
    let missing = |change: fn(&mut Run)| {
        let mut run = Run::correct();
        run.metadata.workload = "payments".into();
        change(&mut run);
        let notes = run.finding("coverage").notes;
        let floors = notes.iter().filter_map(|note| Some(note.split_once(": 0,")?.0.to_owned()));
        floors.filter(|floor| floor.contains("refund")).collect::<Vec<_>>()
    };
    assert_eq!(missing(|_| {}).len(), 6);
    assert_eq!(missing(refunded), ["repeated refunds", "cancellations after a partial refund"]);
    let everything = missing(|run| {
        canceled(run);
        repeat(run);
    });
    assert!(everything.is_empty(), "{everything:?}");
}
