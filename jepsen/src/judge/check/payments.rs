//! Checks that orders match the provider's charges, declines and refunds, that nobody was charged
//! twice, and that nobody was wrongly told "paid". The `refunds` checker verifies the amounts.

use std::collections::BTreeMap;

use serde::Deserialize as _;
use serde_json::{Value, json};

use super::{Evidence, Finding, levels};
use crate::record::dump::OrderRow;
use crate::record::history::End;
use crate::record::payment::{self, Charge};
use crate::record::transfer::{Entry, TRANSFER};

/// From this feature level on, an order that loses its transfer awaits payment again.
pub(super) const SHORTFALLS: u64 = 8;

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("payments");
    let orders = &evidence.effects.orders;
    for _ in orders.values() {
        finding.count();
    }
    check_reported_paid(evidence, &mut finding);
    check_transfers(evidence, &mut finding);
    if let Some(charges) = &evidence.charges {
        check_transactions(evidence, charges, &mut finding);
        check_declines(evidence, charges, &mut finding);
        if payment::has_late_outcomes(&evidence.metadata.workload) {
            let declined = charges.iter().filter(|charge| charge.declined).count();
            let failed: usize = charges.iter().map(|charge| charge.failed_refunds.len()).sum();
            if declined == 0 || failed == 0 {
                finding.unknown(format!("{declined} cards were declined, {failed} refunds failed"));
            }
        }
    }
    let paid = orders.values().filter(|row| status(row) == "paid").count();
    let refunded = orders.values().filter(|row| row.refunded > 0).count();
    if paid == 0 || refunded == 0 {
        finding.unknown(format!("{paid} payments were kept, and {refunded} refunded"));
    }
    finding
}

fn status(row: &OrderRow) -> &str {
    row.payment.as_deref().unwrap_or_default()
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

/// Checks that an order is paid exactly as long as its transfer covers it.
fn check_transfers(evidence: &Evidence, finding: &mut Finding) {
    let attempts = evidence.history.attempts.iter();
    for attempt in
        attempts.filter(|it| it.f == TRANSFER && levels::has(evidence, SHORTFALLS, it.called))
    {
        let End::Ok { value, .. } = &attempt.end else { continue };
        let asked = &attempt.asked;
        let total = asked["total"].as_u64().unwrap_or_default();
        let expected = match Entry::deserialize(&asked["entry"]) {
            Ok(Entry::Record) => json!({"status": "paid", "missing": null}),
            Ok(Entry::Correct(amount)) => {
                json!({"status": "payment_pending", "missing": total - amount})
            }
            _ => json!({"status": "payment_pending", "missing": null}),
        };
        finding.count();
        if *value != expected {
            finding
                .wrong_at(attempt.called, format!("{asked} was answered {value}, not {expected}"));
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
    for charge in by_order.values().flatten().filter(|charge| charge.kept() > 0) {
        let kept = charge.kept();
        let attempt = &charge.attempt;
        finding.wrong(format!("the provider has {kept} KRW for {attempt}, which no node knows"));
    }
}

/// Compares an order with its charges. By now, nothing is pending at the provider.
fn check_order(row: &OrderRow, charges: &[&Charge], finding: &mut Finding) {
    let OrderRow { id, captured, refunded, .. } = row;
    let taken: u64 = charges.iter().map(|charge| charge.taken).sum();
    let returned: u64 = charges.iter().flat_map(|charge| &charge.refunds).sum();
    if (taken, returned) != (*captured, *refunded) {
        finding.wrong(format!(
            "{id} shows {captured} KRW captured and {refunded} refunded, but the provider took \
             {taken} and gave back {returned}"
        ));
    }
    let mut shown: Vec<_> = row.refunds.iter().map(|it| (it.status.as_str(), it.amount)).collect();
    let mut made = Vec::new();
    for charge in charges {
        made.extend(charge.refunds.iter().map(|amount| ("succeeded", *amount)));
        made.extend(charge.failed_refunds.iter().map(|amount| ("failed", *amount)));
    }
    shown.sort_unstable();
    made.sort_unstable();
    if shown != made {
        finding.wrong(format!("{id} shows the refunds {shown:?}, but the provider made {made:?}"));
    }
}

/// Checks that every reported decline happened at the provider. A buyer pays again only after a
/// decline, so a second charge means that a decline was falsely reported.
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
