//! Money: the orders show what the provider took, declined and gave back, nobody was charged twice,
//! units are sold for what is paid, and nobody was told "paid" for nothing.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{Evidence, Finding};
use crate::record::dump::OrderRow;
use crate::record::history::End;
use crate::record::payment::{self, Charge, UNIT_PRICE};

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("payments");
    let orders = &evidence.effects.orders;
    for _ in orders.values() {
        finding.count();
    }
    check_units(evidence, &mut finding);
    check_reported_paid(evidence, &mut finding);
    if let Some(charges) = &evidence.charges {
        check_transactions(evidence, charges, &mut finding);
        if payment::has_late_outcomes(&evidence.metadata.nemesis) {
            check_declines(evidence, charges, &mut finding);
            let declined = charges.iter().filter(|charge| charge.declined).count();
            let failed: usize = charges.iter().map(|charge| charge.failed_refunds).sum();
            if declined == 0 || failed == 0 {
                finding.unknown(format!("{declined} cards were declined, {failed} refunds failed"));
            }
        }
    }
    let count = |wanted| orders.values().filter(|row| status(row) == wanted).count();
    let (paid, refunded) = (count("paid"), count("refunded"));
    if paid == 0 || refunded == 0 {
        finding.unknown(format!("{paid} payments were kept, and {refunded} refunded"));
    }
    finding
}

fn status(row: &OrderRow) -> &str {
    row.payment.as_deref().unwrap_or_default()
}

fn check_units(evidence: &Evidence, finding: &mut Finding) {
    let mut sold: BTreeMap<&str, u64> = BTreeMap::new();
    for row in evidence.effects.orders.values().filter(|row| status(row) == "paid") {
        *sold.entry(&row.pool).or_default() += row.quantity;
    }
    for dump in &evidence.dumps {
        for (pool, balances) in &dump.pools {
            let sold = sold.get(pool.as_str()).copied().unwrap_or_default();
            if balances.sold != sold {
                let (node, shown) = (&dump.node, balances.sold);
                finding.wrong(format!("{node}: {pool} has sold {shown}, but {sold} are paid"));
            }
        }
    }
}

fn check_reported_paid(evidence: &Evidence, finding: &mut Finding) {
    for attempt in evidence.history.attempts.iter().filter(|it| payment::covers(&it.f)) {
        let End::Ok { value, .. } = &attempt.end else { continue };
        let payment = attempt.asked.get("payment").and_then(Value::as_str).unwrap_or_default();
        let status = evidence.effects.orders.get(&payment.replace("pay_", "ord_"));
        let status = status.map_or("gone", self::status);
        let was_told = value.get("status").is_some_and(|status| status == "paid");
        if was_told && !matches!(status, "paid" | "refund_pending" | "refunded") {
            let note = format!("somebody was told that {payment} is paid, but it is {status}");
            finding.wrong_at(attempt.called, note);
        }
    }
}

fn check_transactions(evidence: &Evidence, charges: &[Charge], finding: &mut Finding) {
    let mut by_order: BTreeMap<String, Vec<&Charge>> = BTreeMap::new();
    for charge in charges {
        by_order.entry(charge.order()).or_default().push(charge);
    }
    for row in evidence.effects.orders.values() {
        check_order(row, &by_order.remove(&row.id).unwrap_or_default(), finding);
    }
    for charge in by_order.values().flatten().filter(|charge| charge.taken > charge.returned) {
        let (kept, attempt) = (charge.taken - charge.returned, &charge.attempt);
        finding.wrong(format!("the provider has {kept} KRW for {attempt}, which no node knows"));
    }
}

/// Compares an order with its charges. The provider has nothing in progress any more.
fn check_order(row: &OrderRow, charges: &[&Charge], finding: &mut Finding) {
    let (id, status) = (&row.id, status(row));
    let taken: u64 = charges.iter().map(|charge| charge.taken).sum();
    let returned: u64 = charges.iter().map(|charge| charge.returned).sum();
    let failed: usize = charges.iter().map(|charge| charge.failed_refunds).sum();
    let (kept, price) = (taken.saturating_sub(returned), row.quantity * UNIT_PRICE);
    // Only a refund that failed leaves money owed.
    let is_owed = status == "refund_pending";
    if is_owed && failed == 0 {
        finding.wrong(format!("{id} is still {status}, although no refund has failed"));
    }
    if row.owed != is_owed {
        let listed = if row.owed { "listed" } else { "not listed" };
        finding.wrong(format!("{id} is {status}, but {listed} as owed"));
    }
    let due = if status == "paid" || is_owed { price } else { 0 };
    if kept != due {
        finding.wrong(format!("{id} is {status}: {due} KRW are due, the provider has {kept}"));
    }
    if let Some(refunded) = row.refunded.filter(|refunded| *refunded != returned) {
        finding.wrong(format!("{id} shows {refunded} KRW as refunded, but {returned} went back"));
    }
    let shown = row.refunds.iter().filter(|status| *status == "failed").count();
    if shown != failed {
        finding.wrong(format!("{id} shows {shown} failed refunds, but {failed} have failed"));
    }
}

/// A buyer pays again only after a decline, so a second charge means that one was made up.
fn check_declines(evidence: &Evidence, charges: &[Charge], finding: &mut Finding) {
    let mut by_order: BTreeMap<String, usize> = BTreeMap::new();
    for charge in charges.iter().filter(|charge| charge.taken > 0) {
        *by_order.entry(charge.order()).or_default() += 1;
    }
    for (order, times) in by_order.iter().filter(|(_, times)| **times > 1) {
        finding.wrong(format!("{order} was charged {times} times"));
    }
    let declined: Vec<&Charge> = charges.iter().filter(|charge| charge.declined).collect();
    for attempt in &evidence.history.attempts {
        let End::Ok { value, .. } = &attempt.end else { continue };
        let Some(name) = attempt.asked.get("attempt").and_then(Value::as_str) else { continue };
        let was_told = value.get("refused").is_some_and(|code| code == "payment_declined");
        if was_told && !declined.iter().any(|charge| charge.attempt == name) {
            let note = format!("somebody was told of a decline of {name} that was never given");
            finding.wrong_at(attempt.called, note);
        }
    }
    for row in evidence.effects.orders.values().filter(|row| row.status == "payment_failed") {
        if !declined.iter().any(|charge| charge.order() == row.id) {
            finding.wrong(format!("{} is payment_failed without a decline", row.id));
        }
    }
}
