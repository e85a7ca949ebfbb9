//! Checks a sale whose buyers use the storefront's HTML pages: on the nodes without a fault, every
//! buyer who gets an order pays for it, and nobody sees an error page. The verdict is unknown
//! unless the sale sold out and the fault began while buyers were still getting orders.

use super::{Evidence, Finding};
use crate::record::history::Event;
use crate::record::payment::UNIT_PRICE;
use crate::record::visit::{VISIT, Visit};

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("pages");
    let fault = evidence.history.phase(&evidence.metadata.nemesis, "begin");
    let events = evidence.history.faults.iter().filter(|event| event.f == VISIT);
    let mut visits: Vec<Visit> =
        events.filter_map(|event| serde_json::from_value(event.value.clone()).ok()).collect();
    visits.retain(|visit| Some(visit.node.as_str()) != fault.and_then(Event::only_node));
    finding.checked = visits.len() as u64;
    let winners = || visits.iter().filter(|visit| visit.order.is_some());
    finding.note(format!(
        "at the healthy nodes: {} winners, {} paid, {} error pages, {} clicks repeated by the script, \
         longest wait for a page {} ms",
        winners().count(),
        winners().filter(|visit| visit.paid).count(),
        visits.iter().map(|visit| visit.errors.len()).sum::<usize>(),
        visits.iter().map(|visit| visit.repeated_clicks).sum::<u64>(),
        visits.iter().map(|visit| visit.wait_ms_max).max().unwrap_or(0),
    ));
    for visit in &visits {
        check_visit(evidence, visit, &mut finding);
    }
    if let Some(fault) = fault {
        let later = winners().filter(|visit| visit.came > fault.t).count();
        if later == 0 || later == winners().count() {
            finding.unknown(format!("the fault missed the drop: {later} winners came after it"));
        }
    }
    let mut sales = evidence.dumps.iter().flat_map(|dump| dump.pools.values());
    if sales.next().is_none_or(|balances| balances.available > 0) {
        finding.unknown("no node shows the sale as sold out");
    }
    finding
}

/// Reports a violation if the buyer saw an error page, won but could not pay, or was wrongly told
/// that the order is paid.
fn check_visit(evidence: &Evidence, visit: &Visit, finding: &mut Finding) {
    let Visit { customer, node, came, .. } = visit;
    if !visit.errors.is_empty() {
        finding.wrong_at(*came, format!("{customer} at {node} saw {}", visit.errors.join("; ")));
    }
    let Some(order) = &visit.order else { return };
    let row = evidence.effects.orders.get(order);
    let is_paid = row.is_some_and(|row| row.status == "paid" && row.captured == UNIT_PRICE);
    if !visit.paid {
        finding.wrong_at(*came, format!("{customer} at {node} won {order} and could not pay"));
    } else if !is_paid && !evidence.dumps.is_empty() {
        finding.wrong_at(*came, format!("{customer} was told that {order} is paid, but it is not"));
    }
}
