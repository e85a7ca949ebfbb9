//! Checks sales whose buyers pay in an external shop (the "other shop"). Once that shop has
//! recovered, the orders that it would ship (paid, and not flagged) must match the cluster's paid
//! orders, and so never exceed the stock.

use std::collections::BTreeMap;

use super::{Evidence, Finding};
use crate::record::payment::UNIT_PRICE;

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("other_shop");
    let Some(charges) = &evidence.charges else {
        finding.unknown("the other shop's orders are missing");
        return finding;
    };
    let mut shipped = BTreeMap::new();
    let mut of_pool = BTreeMap::new();
    for charge in charges {
        *shipped.entry(charge.order()).or_insert(0) += charge.kept() / UNIT_PRICE;
    }
    for order in evidence.effects.orders.values() {
        finding.count();
        let there = shipped.remove(&order.id).unwrap_or(0);
        let status = order.status.as_str();
        *of_pool.entry(&order.pool).or_insert(0) += there;
        if there != if matches!(status, "paid" | "confirmed") { order.quantity } else { 0 } {
            finding.wrong(format!(
                "{} is {status}, and the other shop ships {there} units for it",
                order.id
            ));
        }
    }
    for id in shipped.keys() {
        finding.wrong(format!("{id} was paid in the other shop, and no node has it"));
    }
    for (pool, stock) in evidence.dumps.iter().flat_map(|it| &it.pools) {
        if let Some(units) = of_pool.get(pool).filter(|it| **it > stock.stocked) {
            finding.wrong(format!(
                "the other shop ships {units} units of {pool}, which has {}",
                stock.stocked
            ));
        }
    }
    let flagged = charges.iter().filter(|it| it.kept() == 0).count();
    let note = format!("{} paid there, {flagged} of them flagged", charges.len());
    if flagged == 0 || flagged == charges.len() {
        finding.unknown(note);
    } else {
        finding.note(note);
    }
    finding
}
