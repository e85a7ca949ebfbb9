//! Checks the per-customer limit across all variants of a sale, at every revision: nobody has more
//! units than the limit or two unpaid orders, and nobody is wrongly refused for those reasons.
//!
//! Counted from the orders and events of the dumps, so it covers lost responses and promotions too.

use std::collections::BTreeMap;

use super::{Evidence, Finding};
use crate::judge::model::stock::Call;
use crate::record::dump::OrderRow;

/// An order, with the revisions at which it was paid and at which it gave its units back.
struct Span<'a> {
    order: &'a OrderRow,
    paid: Option<u64>,
    released: Option<u64>,
}

/// A customer's units and unpaid orders across all variants of a sale.
struct Usage {
    units: u64,
    unpaid_orders: usize,
}

impl Usage {
    /// Sums a customer's units and unpaid orders as they are just after `revision`.
    fn after(spans: &[Span<'_>], revision: u64) -> Self {
        let is_later = |end: Option<u64>| end.is_none_or(|end| end > revision);
        let live = spans.iter().filter(|it| it.order.revision <= revision && is_later(it.released));
        Self {
            units: live.clone().map(|it| it.order.quantity).sum(),
            unpaid_orders: live.filter(|it| is_later(it.paid)).count(),
        }
    }
}

/// Orders keyed by (sale, customer), where a sale includes all of its variants.
type Spans<'a> = BTreeMap<(&'a str, &'a str), Vec<Span<'a>>>;

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("limit");
    let Some(spans) = spans(evidence) else {
        finding.unknown("no node lists its events");
        return finding;
    };
    orders(evidence, &spans, &mut finding);
    refusals(evidence, &spans, &mut finding);
    if finding.checked == 0 {
        finding.unknown("nobody ordered a variant");
    }
    finding
}

fn spans(evidence: &Evidence) -> Option<Spans<'_>> {
    let payments = evidence.effects.events.as_ref()?.iter().filter(|it| it.name == "order.paid");
    let paid: BTreeMap<&str, u64> = payments.map(|it| (it.order.as_str(), it.revision)).collect();
    let released = evidence.effects.releases();
    let mut spans = Spans::new();
    for order in evidence.effects.orders.values() {
        let Some(sale) = evidence.variants.get(&order.pool) else { continue };
        let id = order.id.as_str();
        let span = Span { order, paid: paid.get(id).copied(), released: released.get(id).copied() };
        spans.entry((&sale.whole, &order.customer)).or_default().push(span);
    }
    Some(spans)
}

/// No order takes its customer over the limit, or is their second unpaid one.
fn orders(evidence: &Evidence, spans: &Spans<'_>, finding: &mut Finding) {
    for ((whole, customer), own) in spans {
        for Span { order, .. } in own {
            let Some(sale) = evidence.variants.get(&order.pool) else { continue };
            finding.count();
            let id = &order.id;
            let revision = order.revision;
            let limit = sale.limit;
            let Usage { units, unpaid_orders } = Usage::after(own, revision);
            let has = if units > limit {
                format!("{units} units of {whole}, whose limit is {limit}")
            } else if unpaid_orders > 1 {
                format!("{unpaid_orders} unpaid orders of {whole}")
            } else {
                continue;
            };
            let note = format!("revision {revision}: with {id}, {customer} has {has}");
            finding.wrong_at(evidence.asked_at(revision), note);
        }
    }
}

/// Checks that each `limit_reached` or `already_holding` refusal had a cause. A refusal frees no
/// units, so the cause must still hold after its revision.
fn refusals(evidence: &Evidence, spans: &Spans<'_>, finding: &mut Finding) {
    for operation in &evidence.operations {
        let sale = operation.pool.as_ref().and_then(|pool| evidence.variants.get(pool));
        let (Call::Order { customer, quantity }, Some((revision, answer)), Some(sale)) =
            (&operation.call, operation.decided(), sale)
        else {
            continue;
        };
        let own = spans.get(&(sale.whole.as_str(), customer.as_str()));
        let own = own.map_or_default(Vec::as_slice);
        let Usage { units, unpaid_orders } = Usage::after(own, revision);
        let (code, has_cause) = match answer.refused() {
            Some(code @ "limit_reached") => (code, units + quantity > sale.limit),
            Some(code @ "already_holding") => (code, unpaid_orders > 0),
            _ => continue,
        };
        finding.count();
        if !has_cause {
            let note = format!(
                "revision {revision}: {customer} was refused {quantity} with {code}, but has \
                 {units} units of {}, whose limit is {}, and {unpaid_orders} unpaid orders",
                sale.whole, sale.limit
            );
            finding.wrong_at(operation.called, note);
        }
    }
}
