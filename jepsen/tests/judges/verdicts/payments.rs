//! Do the orders agree with the payment provider's transactions?

use firstcome_jepsen::record::dump::OrderRow;
use firstcome_jepsen::record::payment::Charge;
use serde_json::{Value, json};

use super::fixture::{Run, order_row};
use super::refunds::refund_row;
use super::{False, True, Unknown, check};

/// `ord_a` is paid at its second attempt, `ord_b` is refunded, and the refund of `ord_c` has
/// failed.
fn paid(run: &mut Run) {
    run.metadata.workload = "payments".into();
    run.each_dump(|dump| {
        dump.orders
            .push(serde_json::from_value(order_row("ord_c", "usr_c", "canceled", 30)).unwrap());
        let payments = [
            ("paid", 0, None),
            ("refunded", 1000, Some("succeeded")),
            ("refund_pending", 0, Some("failed")),
        ];
        for (row, (status, refunded, refund)) in dump.orders.iter_mut().zip(payments) {
            (row.payment, row.captured, row.refunded) = (Some(status.into()), 1000, refunded);
            row.refunds.extend(refund.map(|status| refund_row(1000, status, "order_canceled")));
        }
    });
    run.charges = Some(vec![
        Charge { declined: true, ..charge("pay_a-1", 0, 0) },
        charge("pay_a-2", 1000, 0),
        charge("pay_b-1", 1000, 1000),
        Charge { failed_refunds: vec![1000], ..charge("pay_c-1", 1000, 0) },
    ]);
    told(run, "pay_a-1", json!({"refused": "payment_declined"}));
    told(run, "pay_a-2", json!({"status": "paid"}));
}

fn charge(attempt: &str, taken: u64, returned: u64) -> Charge {
    let refunds = if returned > 0 { vec![returned] } else { Vec::new() };
    Charge { attempt: attempt.into(), taken, declined: false, refunds, failed_refunds: Vec::new() }
}

fn told(run: &mut Run, attempt: &str, answer: Value) {
    let asked = json!({"payment": attempt.split('-').next(), "attempt": attempt});
    run.keyed(30, "pay", attempt, asked, answer, 31);
}

fn books(run: &mut Run) -> &mut Vec<Charge> {
    paid(run);
    run.charges.as_mut().unwrap()
}

fn shows(run: &mut Run, order: usize, change: fn(&mut OrderRow)) {
    paid(run);
    run.each_dump(|dump| change(&mut dump.orders[order]));
}

#[test]
fn the_providers_charges_must_match_the_paid_orders() {
    check(
        "payments",
        &[
            (paid, True, &[]),
            (|run| books(run)[1].taken = 0, False, &["ord_a", "1000", "took 0"]),
            (|run| books(run).push(charge("pay_x-1", 700, 0)), False, &["pay_x-1", "700"]),
            (
                |run| shows(run, 0, |row| row.payment = Some("pending".into())),
                False,
                &["told", "pay_a"],
            ),
        ],
    );
}

#[test]
fn an_order_that_stays_paid_without_its_transfer_fails_the_check() {
    fn corrected(run: &mut Run, answer: Value) {
        paid(run);
        run.metadata.feature_level = 8;
        let asked = json!({"order": "ord_a", "total": 1000, "entry": {"correct": 300}});
        run.keyed(28, "transfer", "correction", asked, answer, 29);
    }
    check(
        "payments",
        &[
            (|run| corrected(run, json!({"status": "payment_pending", "missing": 700})), True, &[]),
            (
                |run| corrected(run, json!({"status": "paid", "missing": null})),
                False,
                &["ord_a", "700"],
            ),
        ],
    );
}

#[test]
fn a_double_charge_fails_the_check_even_if_it_is_refunded() {
    check(
        "payments",
        &[(|run| books(run).push(charge("pay_a-3", 1000, 1000)), False, &["ord_a", "2 times"])],
    );
}

#[test]
fn a_decline_that_the_provider_never_issued_fails_the_check() {
    fn invented(run: &mut Run) {
        paid(run);
        told(run, "pay_b-2", json!({"refused": "payment_declined"}));
    }
    check(
        "payments",
        &[
            (invented, False, &["pay_b-2", "decline"]),
            (
                |run| shows(run, 1, |row| row.status = "payment_failed".into()),
                False,
                &["ord_b", "decline"],
            ),
        ],
    );
}

#[test]
fn the_refunds_of_each_order_must_match_the_providers_records() {
    check(
        "payments",
        &[
            (|run| shows(run, 1, |row| row.refunded = 400), False, &["ord_b", "400", "back 1000"]),
            (|run| shows(run, 2, |row| row.refunded = 1000), False, &["ord_c", "back 0"]),
            (|run| books(run)[1].refunds.push(300), False, &["ord_a", "back 300"]),
            (|run| books(run)[2].refunds = vec![400, 600], False, &["ord_b", "400", "600"]),
            (
                |run| shows(run, 2, |row| row.refunds[0].status = "pending".into()),
                False,
                &["ord_c", "pending", "failed"],
            ),
            (|run| books(run)[3].failed_refunds.clear(), False, &["ord_c", "made []"]),
        ],
    );
}

#[test]
fn a_run_that_never_exercised_a_failed_refund_gets_an_unknown_verdict() {
    let nothing_failed = |run: &mut Run| {
        books(run).pop();
        run.each_dump(|dump| drop(dump.orders.pop()));
    };
    check("payments", &[(nothing_failed, Unknown, &["0 refunds failed"])]);
}
