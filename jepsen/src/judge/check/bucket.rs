//! Judges a run with a bucket, across all its histories, from the provider's transaction list.
//!
//! `docs/limits.md` lists the exceptions: an order may be lost if it was paid while the bucket was
//! down, or if a forced reopening could not check it.

use std::collections::BTreeMap;

use super::{Finding, Judgement, Verdict};
use crate::record::bucket::BucketRun;

/// The alarms of a shop that has closed by itself.
pub const CLOSING_ALARMS: [&str; 2] = ["stale_data", "cloned"];

/// Returns the verdict on a run.
pub fn judge(run: &BucketRun) -> Judgement {
    let mut findings = vec![paid_once(run), kept(run), not_lost(run)];
    if !run.health_checks.is_empty() {
        findings.push(stays_open(run));
    }
    if !run.reopenings.is_empty() {
        findings.push(same_ending(run));
    }
    let verdict = findings.iter().map(|finding| finding.verdict).max().unwrap_or(Verdict::Unknown);
    Judgement { verdict, findings }
}

/// Checks that no sale has more paid, unrefunded orders than units.
fn paid_once(run: &BucketRun) -> Finding {
    let mut finding = Finding::new("paid_once");
    let mut paid = BTreeMap::<&str, u64>::new();
    for charge in run.charges.iter().filter(|charge| charge.kept() > 0) {
        finding.count();
        match run.orders.get(&charge.order()) {
            Some(order) => *paid.entry(&order.sale).or_default() += 1,
            None => finding.wrong(format!("{} paid for no order of a buyer", charge.attempt)),
        }
    }
    for (sale, units) in &run.sales {
        let paid = paid.get(sale.as_str()).copied().unwrap_or(0);
        if paid > *units {
            finding.wrong(format!("{paid} buyers have paid for the {units} units of {sale}"));
        }
    }
    if finding.checked == 0 {
        finding.unknown("nobody has paid");
    }
    finding
}

/// Checks that an order was refunded only if the shop lost it. A shipped order must not be refunded
/// either, unless it was paid while the bucket was down. Buyers never ask for a refund in these
/// runs.
fn kept(run: &BucketRun) -> Finding {
    let mut finding = Finding::new("kept");
    for charge in run.charges.iter().filter(|charge| charge.taken > 0) {
        finding.count();
        let id = charge.order();
        if charge.refunds.is_empty() {
            continue;
        }
        if run.orders.get(&id).is_some_and(|order| order.is_shipped && !order.is_unprotected) {
            finding.wrong(format!("{id} was shipped, and then refunded"));
        } else if let Some(status) = run.final_statuses.get(&id) {
            finding.wrong(format!("{id} was refunded, although the shop has it as {status}"));
        }
    }
    finding
}

/// Checks that the shop still has every order that was paid while the bucket answered in time.
fn not_lost(run: &BucketRun) -> Finding {
    let mut finding = Finding::new("not_lost");
    let has_alarm = run.final_alarms.iter().any(|alarm| alarm == "orders_lost");
    for charge in run.charges.iter().filter(|charge| charge.taken > 0) {
        finding.count();
        let id = charge.order();
        let status = run.final_statuses.get(&id).map(String::as_str);
        if matches!(status, Some("paid" | "shipping")) {
            continue;
        }
        let note = format!("{id} was paid, but is {} at the end", status.unwrap_or("missing"));
        if run.orders.get(&id).is_some_and(|order| order.is_unprotected) {
            if charge.kept() > 0 {
                finding.wrong(format!("{note}, and its money was kept"));
            }
        } else if run.was_reopened_blindly {
            if !has_alarm {
                finding.wrong(format!("{note}, and no alarm says so"));
            }
        } else if run.was_bucket_late {
            finding.unknown(format!("{note}; the bucket was slower than planned"));
        } else {
            finding.wrong(note);
        }
    }
    finding
}

/// A healthy shop never closes.
fn stays_open(run: &BucketRun) -> Finding {
    let mut finding = Finding::new("stays_open");
    for check in &run.health_checks {
        finding.count();
        if let Some(alarm) = check.alarms.iter().find(|it| CLOSING_ALARMS.contains(&it.as_str())) {
            finding.wrong(format!("{} has the alarm {alarm}", check.subject));
        } else if !check.sells {
            finding.wrong(format!("{} takes no order", check.subject));
        }
    }
    finding
}

/// Checks that a reopening that was interrupted and rerun has the same result as a clean one.
fn same_ending(run: &BucketRun) -> Finding {
    let mut finding = Finding::new("same_ending");
    let Some((clean, interrupted)) = run.reopenings.split_first() else { return finding };
    let clean = &clean.ending;
    if clean.exit_code != Some(0) || clean.audited_refunds.is_empty() {
        finding.unknown(format!("the clean run has not refunded and opened: {clean:?}"));
    }
    for reopening in interrupted {
        finding.count();
        if reopening.ending != *clean {
            let ending = &reopening.ending;
            finding.wrong(format!(
                "{}: it ends with {ending:?}, not {clean:?}",
                reopening.interruption
            ));
        }
    }
    finding
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::bucket::{Ending, HealthCheck, Purchase, Reopening};
    use crate::record::payment::Charge;

    /// Returns a run in which two buyers have paid for the two units of a sale.
    fn good_run() -> BucketRun {
        let mut run = BucketRun { sales: [("sal".to_owned(), 2)].into(), ..BucketRun::default() };
        for name in ["a", "b"] {
            let order = Purchase { sale: "sal".to_owned(), ..Purchase::default() };
            run.orders.insert(format!("ord_{name}"), order);
            run.final_statuses.insert(format!("ord_{name}"), "paid".to_owned());
            run.charges.push(Charge {
                attempt: format!("pay_{name}-1"),
                taken: 1000,
                declined: false,
                refunds: Vec::new(),
                failed_refunds: Vec::new(),
            });
        }
        run
    }

    fn false_checkers(change: impl FnOnce(&mut BucketRun)) -> Vec<String> {
        let mut run = good_run();
        change(&mut run);
        let wrong = judge(&run).findings.into_iter().filter(|it| it.verdict == Verdict::False);
        wrong.map(|finding| finding.checker).collect()
    }

    fn lose_and_refund(run: &mut BucketRun) {
        run.final_statuses.remove("ord_a");
        run.charges[0].refunds.push(1000);
    }

    #[test]
    fn each_bucket_checker_fails_on_the_violation_that_it_targets() {
        assert_eq!(judge(&good_run()).verdict, Verdict::True);
        assert_eq!(judge(&BucketRun::default()).verdict, Verdict::Unknown);
        assert_eq!(false_checkers(|run| run.sales = [("sal".to_owned(), 1)].into()), ["paid_once"]);
        assert_eq!(false_checkers(|run| run.charges[0].refunds.push(1000)), ["kept"]);
        assert_eq!(false_checkers(lose_and_refund), ["not_lost"]);
        let shipped = |run: &mut BucketRun| {
            lose_and_refund(run);
            run.orders.get_mut("ord_a").unwrap().is_shipped = true;
        };
        assert_eq!(false_checkers(shipped), ["kept", "not_lost"]);
        let closed =
            HealthCheck { subject: "it".into(), alarms: vec!["cloned".into()], sells: true };
        assert_eq!(false_checkers(|run| run.health_checks.push(closed)), ["stays_open"]);
        let ending = |claims| Reopening {
            interruption: String::new(),
            ending: Ending { claims, ..Ending::default() },
        };
        assert_eq!(
            false_checkers(|run| run.reopenings = vec![ending(2), ending(3)]),
            ["same_ending"]
        );
    }

    #[test]
    fn losing_an_order_passes_the_check_only_if_it_was_refunded_or_an_alarm_was_raised() {
        let unprotected = |is_refunded: bool| {
            false_checkers(|run| {
                lose_and_refund(run);
                run.orders.get_mut("ord_a").unwrap().is_unprotected = true;
                run.charges[0].refunds.truncate(usize::from(is_refunded));
            })
        };
        assert!(unprotected(true).is_empty());
        assert_eq!(unprotected(false), ["not_lost"]);
        let blind = |alarm: &str| {
            false_checkers(|run| {
                run.final_statuses.remove("ord_a");
                run.was_reopened_blindly = true;
                run.final_alarms.push(alarm.to_owned());
            })
        };
        assert!(blind("orders_lost").is_empty());
        assert_eq!(blind("backup_stale"), ["not_lost"]);
    }
}
