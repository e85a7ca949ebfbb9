//! Variant coverage: did customers order several variants of a product concurrently, and did they
//! reach the per-customer limit?

use std::collections::BTreeMap;

use super::{Evidence, Finding, floor};
use crate::record::history::Attempt;

/// Judges the orders of a run with variants.
pub(super) fn check(evidence: &Evidence, finding: &mut Finding) {
    if evidence.metadata.workload != "variants" {
        return;
    }
    for code in ["limit_reached", "already_holding"] {
        let answers = evidence.operations.iter().filter_map(|operation| operation.decided());
        let refused = answers.filter(|(_, answer)| answer.refused() == Some(code)).count();
        floor(&format!("orders refused with {code}"), refused as u64, 1, finding);
    }
    floor("races for two sizes through two nodes", races(evidence), 10, finding);
}

/// Counts the orders sent while the same customer's previous order, for another variant, was still
/// in flight on another node.
fn races(evidence: &Evidence) -> u64 {
    let mut last: BTreeMap<(&str, &str), &Attempt> = BTreeMap::new();
    let mut races = 0;
    for attempt in &evidence.history.attempts {
        let sale = attempt.pool.as_ref().and_then(|pool| evidence.variants.get(pool));
        let (Some(sale), Some(customer)) = (sale, attempt.asked["customer"].as_str()) else {
            continue;
        };
        let Some(before) = last.insert((&sale.whole, customer), attempt) else { continue };
        let overlaps = before.ended.is_some_and(|ended| ended > attempt.called);
        races += u64::from(overlaps && before.pool != attempt.pool && before.node != attempt.node);
    }
    races
}
