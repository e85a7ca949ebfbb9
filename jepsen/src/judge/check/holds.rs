//! The periods in which customers had unpaid orders. During such a period, a customer's waitlist
//! entries for the same sale are skipped.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::Evidence;

/// The events that end an order's payment window.
const ENDS: [&str; 4] = ["order.paid", "order.canceled", "order.expired", "order.payment_failed"];

/// The orders of one customer in one sale, each with the revisions in which it was unpaid.
#[derive(Clone, Debug, Default)]
pub(super) struct OwnHolds<'a>(Vec<(&'a str, RangeInclusive<u64>)>);

impl OwnHolds<'_> {
    /// Whether any order not in `except` was unpaid at some point during `revision`.
    pub(super) fn cover(&self, revision: u64, except: [Option<&str>; 2]) -> bool {
        self.0.iter().any(|(id, span)| span.contains(&revision) && !except.contains(&Some(id)))
    }
}

/// The unpaid periods of all customers, keyed by sale (across its variants) and customer.
#[derive(Debug)]
pub(super) struct Holds<'a> {
    evidence: &'a Evidence,
    own: BTreeMap<(&'a str, &'a str), OwnHolds<'a>>,
}

impl<'a> Holds<'a> {
    pub(super) fn of(evidence: &'a Evidence) -> Self {
        let events = evidence.effects.events.iter().flatten();
        // Reversed, so that each order's earliest end event wins in the map.
        let ends = events.filter(|it| ENDS.contains(&it.name.as_str())).rev();
        let ends: BTreeMap<&str, u64> = ends.map(|it| (it.order.as_str(), it.revision)).collect();
        let mut own: BTreeMap<_, OwnHolds<'a>> = BTreeMap::new();
        for order in evidence.effects.orders.values() {
            let open = (order.status == "payment_pending").then_some(u64::MAX);
            if let Some(end) = open.or_else(|| ends.get(order.id.as_str()).copied()) {
                let key = (whole(evidence, &order.pool), order.customer.as_str());
                own.entry(key).or_default().0.push((&order.id, order.revision..=end));
            }
        }
        Self { evidence, own }
    }

    /// Returns a customer's unpaid periods in the sale of `pool`; empty if `customer` is `None`.
    pub(super) fn own(&self, pool: &'a str, customer: Option<&'a str>) -> OwnHolds<'a> {
        let own = customer.and_then(|id| self.own.get(&(whole(self.evidence, pool), id)));
        own.cloned().unwrap_or_default()
    }
}

fn whole<'a>(evidence: &'a Evidence, pool: &'a str) -> &'a str {
    evidence.variants.get(pool).map_or(pool, |sale| &sale.whole)
}
