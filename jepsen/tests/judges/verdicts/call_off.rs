//! Tests of the checker `call_off`, on the recorded run `regressions/valid/call_off`. In that run,
//! the sale `sal_1` is called off. It has orders of `usr_paid` and `usr_unpaid`, and waitlist
//! entries of `usr_waiting` and `usr_paid`. The sale `sal_0` continues.

use std::path::Path;

use firstcome_jepsen::judge::check::{Evidence, Finding, call_off, coverage};
use firstcome_jepsen::record::call_off::{Progress, SaleResult};
use firstcome_jepsen::record::history::{End, Event};
use serde_json::{Value, json};

use super::{False, True, Unknown};

fn judged(check: fn(&Evidence) -> Finding, change: impl FnOnce(&mut Evidence)) -> Finding {
    let place = Path::new(env!("CARGO_MANIFEST_DIR")).join("regressions/valid/call_off");
    let mut run = Evidence::read(&place).expect("a run");
    change(&mut run);
    check(&run)
}

#[track_caller]
fn is_true(change: impl FnOnce(&mut Evidence)) {
    let finding = judged(call_off::check, change);
    assert_eq!((finding.verdict, finding.checked > 0), (True, true), "{finding:?}");
}

#[track_caller]
fn is_false(note: &str, change: impl FnOnce(&mut Evidence)) {
    let finding = judged(call_off::check, change);
    assert_eq!(finding.verdict, False, "{finding:?}");
    assert!(finding.notes.iter().any(|it| it.contains(note)), "{finding:?}");
}

fn result<'a>(run: &'a mut Evidence, sale: &str) -> &'a mut SaleResult {
    run.call_offs.get_mut(sale).expect("a sale")
}

fn progress(run: &mut Evidence) -> &mut Progress {
    result(run, "sal_1").progress.as_mut().expect("a call-off")
}

fn mail(run: &mut Evidence, sale: &str, to: &str) {
    result(run, sale).notices.entry(to.into()).or_default().insert("<9>".into());
}

fn lose_mail(run: &mut Evidence) {
    result(run, "sal_1").notices.remove("usr_waiting");
}

#[test]
fn the_verdict_is_unknown_if_no_sale_was_canceled_or_the_providers_charges_are_missing() {
    is_true(|_| {});
    assert_eq!(judged(call_off::check, |run| run.charges = None).verdict, Unknown);
    assert_eq!(judged(call_off::check, |run| run.call_offs.clear()).verdict, Unknown);
}

#[test]
fn canceling_a_sale_must_refund_each_of_its_payments_once_and_none_of_other_sales() {
    let refunds = |run: &mut Evidence, at: usize, amounts: &[u64]| {
        run.charges.as_mut().expect("a list")[at].refunds = amounts.to_vec();
    };
    is_false("ord_paid paid 1000 KRW, and got []", |run| refunds(run, 1, &[]));
    is_false("got [1000, 1000]", |run| refunds(run, 1, &[1000, 1000]));
    is_false("got [900]", |run| refunds(run, 1, &[900]));
    is_false("ord_other paid 1000 KRW, and got [1000]", |run| refunds(run, 0, &[1000]));
}

#[test]
fn each_buyer_of_a_canceled_sale_must_get_exactly_one_cancellation_mail() {
    is_false("usr_paid has 2 notices", |run| mail(run, "sal_1", "usr_paid"));
    is_false("usr_other has a notice", |run| mail(run, "sal_1", "usr_other"));
    is_false("sal_0 is called off", |run| mail(run, "sal_0", "usr_other"));
    is_false("usr_waiting has no notice", lose_mail);
    is_false("3 people, and 4 notices", |run| progress(run).queued = 4);
    is_false("3 people, and 2 notices", |run| progress(run).queued = 2);
}

#[test]
fn a_cancellation_mail_may_be_lost_in_a_disk_wipe_but_must_have_been_queued() {
    let wiped = |run: &mut Evidence| {
        lose_mail(run);
        run.metadata.nemesis = "replace".into();
    };
    is_true(wiped);
    is_false("3 people, and 2 notices", |run| {
        wiped(run);
        progress(run).queued = 2;
    });
}

#[test]
fn a_cancellation_mail_is_optional_for_a_buyer_whose_waitlist_request_has_an_unknown_outcome() {
    let lost = |run: &mut Evidence| run.history.attempts[0].end = End::Info { value: Value::Null };
    is_true(lost);
    is_true(|run| {
        lost(run);
        lose_mail(run);
        progress(run).queued = 2;
    });
    is_false("usr_waiting has a notice", |run| run.history.attempts[0].end = End::Fail);
}

#[test]
fn canceling_a_sale_must_leave_it_with_no_open_order_or_waitlist_entry() {
    let status = |run: &mut Evidence, order: &str, status: &str| {
        run.effects.orders.get_mut(order).expect("an order").status = status.into();
    };
    is_false("ord_unpaid of sal_1", |run| status(run, "ord_unpaid", "payment_pending"));
    is_false("ord_paid of sal_1", |run| status(run, "ord_paid", "paid"));
    is_false("ord_other of sal_0", |run| status(run, "ord_other", "canceled"));
    is_false("wle_paid still waits", |run| run.dumps[0].waiting.truncate(3));
    is_false("is not over", |run| progress(run).is_sending = true);
    is_false("is not over", |run| progress(run).orders_left = 1);
    is_false("is not over", |run| progress(run).entries_left = 1);
    is_false("is not over", |run| result(run, "sal_1").progress = None);
}

#[test]
fn a_canceled_sale_must_return_all_its_units_to_the_products_stock() {
    is_false("sal_1 is called off and has", |run| {
        run.dumps[0].pools.get_mut("sal_1").expect("a sale").available = 1;
    });
    is_false("began with 10 units, and has 9", |run| {
        run.dumps[0].products.get_mut("prd_1").expect("a product").balances.stocked = 8;
    });
}

#[test]
fn the_coverage_check_requires_a_large_canceled_sale_and_a_leader_killed_while_mailing_buyers() {
    let lacks = |floor: &str, queued: u64| {
        let finding = judged(coverage::check, |run| {
            let left = Progress { orders_left: 0, entries_left: 0, queued, is_sending: true };
            let value = json!({"took_effect": true, "seen": {"left_to_do": left}});
            run.history.faults.push(Event { f: "kill".into(), value, ..Event::default() });
            // Set the run's duration to 0 s, so that it meets most of the other coverage minimums.
            (run.metadata.nemesis, run.metadata.seconds) = ("kill".into(), 0);
        });
        finding.notes.iter().any(|note| note.starts_with(floor))
    };
    assert!(lacks("paid orders that were called off: 1,", 64));
    assert!(lacks("people of a sale that was called off: 3,", 64));
    assert!(lacks("leaders killed between two mails: 0,", 0));
    assert!(!lacks("leaders killed between two mails", 64));
}
