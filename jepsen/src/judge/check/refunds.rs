//! Checks refunds against the refund model: each one gets the predicted response and takes effect
//! exactly once, and every order ends with the predicted amounts and units.
//!
//! A single client makes all requests about an order, one at a time, and a cancellation always
//! comes last. The `payments` checker compares the same orders with the provider's transaction
//! list.

use std::collections::{BTreeMap, BTreeSet};

use super::{Evidence, Finding, levels, once};
use crate::judge::model::Specification as _;
use crate::judge::model::refund::{Answer, Model, Order};
use crate::judge::model::stock;
use crate::judge::operation::{Ended, OperationOf};
use crate::record::dump::{OrderRow, RefundRow};
use crate::record::refund::REFUND;

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("refunds");
    let (model, moneyless) = replay(evidence, &mut finding);
    let attempts = evidence.history.attempts.iter().filter(|attempt| attempt.f == REFUND);
    once::one_answer_each(attempts, &mut finding);
    for operation in &evidence.refunds {
        check_effect(evidence, operation, &moneyless, &mut finding);
    }
    let lost = evidence.refunds.iter().find(|operation| operation.ended == Ended::Unknown);
    if let Some(lost) = lost {
        finding.unknown(format!("the outcome of a refund of {} is unknown", lost.call.order));
        return finding;
    }
    let cancellations = cancellations(evidence);
    let mut units: BTreeMap<&str, (u64, u64)> = BTreeMap::new();
    for row in evidence.effects.orders.values() {
        finding.count();
        let order = expected(&model, row, cancellations.get(row.id.as_str()).copied());
        check_units(row, order.as_ref(), &mut finding);
        check_money(row, order.as_ref().map_or(0, |order| order.earned), &mut finding);
        let (sold, scrapped) = units.entry(&row.pool).or_default();
        *sold += row.sold();
        *scrapped += order.map_or(0, |order| order.scrapped);
    }
    check_pools(evidence, &units, &mut finding);
    finding
}

/// Replays the refunds in revision order. Returns the model, and the revisions of the refunds that
/// returned units but no money.
fn replay(evidence: &Evidence, finding: &mut Finding) -> (Model, BTreeSet<u64>) {
    let mut decided: Vec<_> =
        evidence.refunds.iter().filter_map(|it| Some((it.decided()?, it))).collect();
    decided.sort_by_key(|((revision, _), _)| *revision);
    let mut model = Model::default();
    let mut moneyless = BTreeSet::new();
    for ((revision, answer), operation) in decided {
        let (call, Ended::Decided { at, .. }) = (&operation.call, &operation.ended) else {
            continue;
        };
        let (lower, higher) = levels::between(evidence, operation.called, *at).into_inner();
        model.level = lower;
        // A refund that overlaps the finalization of an upgrade may be decided at either feature
        // level. Use the higher one if the lower one does not predict the response.
        if lower != higher && model.predict("", call, answer) != *answer {
            model.level = higher;
        }
        let listed = |model: &Model| model.order(&call.order).map_or(0, Order::refund_count);
        let before = listed(&model);
        let expected = model.step("", None, call, answer);
        moneyless.extend((listed(&model) == before && expected == *answer).then_some(revision));
        if expected != *answer {
            let note = format!(
                "revision {revision}: {call:?} was answered {answer:?}, the model says {expected:?}"
            );
            finding.wrong_at(operation.called, note);
        }
    }
    (model, moneyless)
}

/// An acknowledged refund is listed once, with its amount. One that was refused is not listed.
fn check_effect(
    evidence: &Evidence,
    operation: &OperationOf<Model>,
    moneyless: &BTreeSet<u64>,
    finding: &mut Finding,
) {
    let id = &operation.call.order;
    let key = operation.key.as_deref().unwrap_or_default();
    let refunds = evidence.effects.orders.get(id).into_iter().flat_map(|row| &row.refunds);
    let listed: Vec<u64> = refunds.filter(|it| it.reason == key).map(|it| it.amount).collect();
    let acknowledged: Vec<u64> = match operation.decided() {
        Some((revision, Answer::Order { refunds, .. })) if !moneyless.contains(&revision) => {
            refunds.last().map(|refund| refund.amount).into_iter().collect()
        }
        None if operation.ended == Ended::Unknown && listed.len() < 2 => return,
        _ => Vec::new(),
    };
    if listed != acknowledged {
        let note =
            format!("{key}: {id} lists {listed:?} KRW, but {acknowledged:?} were acknowledged");
        finding.wrong_at(operation.called, note);
    }
}

/// The orders that their buyers may have canceled, and whether that was acknowledged.
fn cancellations(evidence: &Evidence) -> BTreeMap<&str, bool> {
    let mut orders = BTreeMap::new();
    for operation in &evidence.operations {
        let stock::Call::Cancel { order } = &operation.call else { continue };
        let is_acknowledged = matches!(operation.decided(), Some((_, stock::Answer::Status(_))));
        if is_acknowledged || operation.ended == Ended::Unknown {
            *orders.entry(order.as_str()).or_default() |= is_acknowledged;
        }
    }
    orders
}

/// What the model says of an order; `None` if it is unpaid, or ended without a refund by staff.
fn expected(model: &Model, row: &OrderRow, cancellation: Option<bool>) -> Option<Order> {
    let untouched = || row.is_sold().then(|| Order::paid(row.quantity));
    let mut order = model.order(&row.id).cloned().or_else(untouched)?;
    if cancellation.is_some_and(|is_acknowledged| is_acknowledged || row.status == "canceled") {
        order.cancel();
    }
    Some(order)
}

fn check_units(row: &OrderRow, order: Option<&Order>, finding: &mut Finding) {
    let Some(order) = order else { return };
    let shown = (row.status.as_str(), row.refunded_quantity);
    let expected = (order.status(), row.quantity.saturating_sub(order.sold));
    if shown != expected {
        let id = &row.id;
        finding.wrong(format!("{id} has status and refunded units {shown:?}, not {expected:?}"));
    }
}

/// Checks an order's amounts: captured minus refunded must equal `earned` (what the shop may keep)
/// plus what the shop still owes the buyer because refunds failed.
fn check_money(row: &OrderRow, earned: u64, finding: &mut Finding) {
    let id = &row.id;
    let captured = row.captured;
    let sum = |counts: fn(&RefundRow) -> bool| -> u64 {
        row.refunds.iter().filter(|refund| counts(refund)).map(|refund| refund.amount).sum()
    };
    let going_back = sum(|it| !it.has_failed());
    let failed = sum(RefundRow::has_failed);
    let Some(kept) = captured.checked_sub(going_back) else {
        return finding.wrong(format!("{id} refunds {going_back} KRW of {captured} captured"));
    };
    let Some(owed) = kept.checked_sub(earned).filter(|owed| *owed <= failed) else {
        return finding.wrong(format!(
            "{id} keeps {kept} KRW, but {earned} are due, and refunds of {failed} have failed"
        ));
    };
    if row.owed != (owed > 0) {
        let listed = if row.owed { "listed" } else { "not listed" };
        finding.wrong(format!("{id} owes {owed} KRW, but is {listed} as owed"));
    }
    let succeeded = sum(|refund| refund.status == "succeeded");
    let status = row.payment.as_deref().unwrap_or_default();
    if (status == "refunded") != (captured > 0 && succeeded == captured) {
        finding.wrong(format!("{id} is {status}, and {succeeded} of {captured} KRW went back"));
    }
}

/// Checks that each sale's sold and scrapped balances equal the sums over its orders.
fn check_pools(evidence: &Evidence, units: &BTreeMap<&str, (u64, u64)>, finding: &mut Finding) {
    for dump in &evidence.dumps {
        for (pool, balances) in &dump.pools {
            let (sold, scrapped) = units.get(pool.as_str()).copied().unwrap_or_default();
            if (balances.sold, balances.scrapped) != (sold, scrapped) {
                finding.wrong(format!(
                    "{}: the orders of {pool} own {sold} units and scrapped {scrapped}, but it has \
                     {balances:?}",
                    dump.node
                ));
            }
        }
    }
}
