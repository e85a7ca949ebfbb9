//! Checks call-offs: each payment is refunded once, each person gets one notice, no waitlist entry
//! or unpaid order remains, and the units return to the product. Other sales are unaffected.
//!
//! A mail may be delivered twice, so notices count by their `Message-ID`.

use std::collections::{BTreeMap, BTreeSet};

use super::{Evidence, Finding};
use crate::record::call_off::{CALL_OFF, SaleResult};
use crate::record::dump::{Balances, OrderRow};
use crate::record::history::End;
use crate::record::waitlist::JOIN;

/// Nemeses under which a node may lose the files of mails that it has sent.
const LOSE_FILES: [&str; 7] =
    ["membership", "replace", "volume", "rollback", "disk", "power", "chaos"];

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("call_off");
    let called_off = called_off(evidence);
    if called_off.is_empty() {
        finding.unknown("no sale was called off");
    }
    for sale in &called_off {
        nobody_waits(evidence, sale, &mut finding);
        match evidence.call_offs.get(*sale) {
            Some(result) => notices(evidence, sale, result, &mut finding),
            None => finding.unknown(format!("{sale}: no node showed its totals")),
        }
    }
    let others = evidence.call_offs.iter().filter(|(id, _)| !called_off.contains(id.as_str()));
    for (sale, _) in others.filter(|(_, it)| it.progress.is_some() || !it.notices.is_empty()) {
        finding.wrong(format!("{sale} is called off, but nobody asked for that"));
    }
    orders(evidence, &called_off, &mut finding);
    units(evidence, &called_off, &mut finding);
    finding
}

/// The sales whose call-off was acknowledged. Staff repeat the request until it is.
pub(super) fn called_off(evidence: &Evidence) -> BTreeSet<&str> {
    let calls = evidence.history.attempts.iter().filter(|it| it.f == CALL_OFF);
    let done =
        calls.filter(|it| matches!(&it.end, End::Ok { value, .. } if value["at"].is_string()));
    done.filter_map(|it| it.pool.as_deref()).collect()
}

/// Returns the customers who have an order or waitlist entry in a sale, and those whose request to
/// join the waitlist has an unknown outcome.
pub(super) fn people<'a>(evidence: &'a Evidence, sale: &str) -> [BTreeSet<&'a str>; 2] {
    let orders = evidence.effects.orders.values().filter(|it| it.pool == sale);
    let mut sure: BTreeSet<_> = orders.map(|it| it.customer.as_str()).collect();
    let mut doubtful: BTreeMap<_, _> = BTreeMap::new();
    let joins = evidence.history.attempts.iter().filter(|it| it.f == JOIN);
    for join in joins.filter(|it| it.pool.as_deref() == Some(sale)) {
        let customer = join.asked["customer"].as_str().unwrap_or_default();
        match &join.end {
            End::Ok { value, .. } if value["entry"].is_string() => _ = sure.insert(customer),
            End::Ok { early: false, .. } => _ = doubtful.remove(&join.key),
            End::Info { .. } => _ = doubtful.insert(&join.key, customer),
            End::Ok { .. } | End::Fail => {}
        }
    }
    let doubtful = doubtful.into_values().filter(|it| !sure.contains(it)).collect();
    [sure, doubtful]
}

fn nobody_waits(evidence: &Evidence, sale: &str, finding: &mut Finding) {
    for dump in &evidence.dumps {
        let rows = dump.waiting.iter().filter(|row| row.pool == sale);
        let last: BTreeMap<_, _> = rows.map(|row| (&row.entry, &row.name)).collect();
        for (entry, _) in last.into_iter().filter(|(_, name)| *name == "waitlist.joined") {
            finding.wrong(format!("{}: {entry} still waits for {sale}", dump.node));
        }
    }
}

fn notices(evidence: &Evidence, sale: &str, result: &SaleResult, finding: &mut Finding) {
    let Some(progress) = result.progress.filter(|it| it.is_over()) else {
        return finding.wrong(format!("the call-off of {sale} is not over: {:?}", result.progress));
    };
    let [sure, doubtful] = people(evidence, sale);
    for (customer, messages) in &result.notices {
        finding.count();
        if messages.len() > 1 {
            finding.wrong(format!("{customer} has {} notices of {sale}", messages.len()));
        }
        if !sure.contains(customer.as_str()) && !doubtful.contains(customer.as_str()) {
            finding.wrong(format!("{customer} has a notice of {sale}, but no order or place"));
        }
    }
    let may_be_lost = LOSE_FILES.contains(&evidence.metadata.nemesis.as_str());
    for customer in sure.iter().filter(|it| !may_be_lost && !result.notices.contains_key(**it)) {
        finding.wrong(format!("{customer} has no notice of {sale}"));
    }
    let told = doubtful.iter().filter(|it| result.notices.contains_key(**it)).count();
    let least = sure.len() + told;
    let queued = progress.queued;
    let most = if may_be_lost { sure.len() + doubtful.len() } else { least };
    if !(least as u64..=most as u64).contains(&queued) {
        finding.wrong(format!("{sale} has {least} people, and {queued} notices were queued"));
    }
}

/// Checks each order's status, and its refunds in the provider's transaction list. The `payments`
/// checker compares that list with what the orders show.
fn orders(evidence: &Evidence, called_off: &BTreeSet<&str>, finding: &mut Finding) {
    for OrderRow { id, pool, status, .. } in evidence.effects.orders.values() {
        finding.count();
        if called_off.contains(pool.as_str()) != (status == "canceled") {
            finding.wrong(format!("{id} of {pool} is {status}"));
        }
    }
    let Some(charges) = &evidence.charges else {
        return finding.unknown("the provider's transaction list is missing");
    };
    for charge in charges.iter().filter(|charge| charge.taken > 0) {
        let Some(OrderRow { id, pool, .. }) = evidence.effects.orders.get(&charge.order()) else {
            continue;
        };
        let taken = charge.taken;
        let refunds = &charge.refunds;
        let due = Vec::from_iter(called_off.contains(pool.as_str()).then_some(taken));
        if *refunds != due {
            finding.wrong(format!("{id} paid {taken} KRW, and got {refunds:?} back, not {due:?}"));
        }
    }
}

/// Checks that the units of called-off sales went back to the product. The `conservation` checker
/// compares each balance with the ledger.
fn units(evidence: &Evidence, called_off: &BTreeSet<&str>, finding: &mut Finding) {
    for dump in &evidence.dumps {
        let node = &dump.node;
        for (sale, balances) in &dump.pools {
            if called_off.contains(sale.as_str()) && *balances != Balances::default() {
                finding.wrong(format!("{node}: {sale} is called off and has {balances:?}"));
            }
        }
        let in_sales: u64 = dump.pools.values().map(|it| it.stocked).sum();
        for (product, row) in &dump.products {
            let rows = dump.ledger.iter().flatten().filter(|it| it.pool == *product);
            let first = rows.min_by_key(|it| (it.revision, it.offset));
            let now = row.balances.stocked + in_sales;
            if let Some(first) = first.map(|it| it.quantity).filter(|first| *first != now) {
                finding.wrong(format!("{node}: {product} began with {first} units, and has {now}"));
            }
        }
    }
}
