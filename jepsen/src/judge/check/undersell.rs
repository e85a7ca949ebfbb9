//! Nothing is undersold: nobody is told `sold_out` while units are left, and a sell-out sells every
//! unit. Units that a draw holds back for its line, or for a larger entry, do not count as left.

use super::draw::Lines;
use super::{Evidence, Finding, effects, levels};
use crate::judge::model::stock::{Answer, Call};
use crate::judge::operation::Ended;
use crate::record::run_event::SOLD_OUT_PHASE;

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("undersell");
    if evidence.dumps.is_empty() {
        finding.unknown("no node was dumped");
        return finding;
    }
    let (taken, untold) =
        effects::taken(&evidence.operations, &evidence.variants, &evidence.effects);
    for sale in &untold {
        finding.unknown(format!("{sale}: no node shows when all of its units were released"));
    }
    let lines = Lines::of(evidence);
    for operation in evidence.operations.iter().filter(|operation| !operation.early) {
        let (Call::Order { quantity, .. }, Ended::Decided { rev, answer, at }, Some(sale)) =
            (&operation.call, &operation.ended, operation.pool.as_deref())
        else {
            continue;
        };
        if *answer != Answer::Refused("sold_out".into()) || untold.iter().any(|u| u == sale) {
            continue;
        }
        let Some(taken) = taken.get(sale) else { continue };
        finding.count();
        let (units, taken) = taken.before(*rev);
        let left = units.saturating_sub(taken);
        let may_wait =
            || levels::may_have(evidence, levels::UNITS_WAIT, *at) && lines.may_wait(sale, *rev);
        if left >= *quantity && !lines.may_keep(sale, left, *rev) && !may_wait() {
            finding.wrong_at(
                operation.called,
                format!(
                    "revision {rev}: {sale} refused {quantity} as sold out while {left} were left"
                ),
            );
        }
    }
    if evidence.history.faults.iter().any(|fault| fault.f == SOLD_OUT_PHASE) {
        all_sold(evidence, &lines, &mut finding);
    } else {
        finding.unknown("the run has no sell-out phase");
    }
    finding
}

/// Checks that after the sell-out phase, `sold = stocked - scrapped` on every node, except for
/// units held back for a draw entry.
fn all_sold(evidence: &Evidence, lines: &Lines<'_>, finding: &mut Finding) {
    let units_wait = levels::may_have(evidence, levels::UNITS_WAIT, u64::MAX);
    for dump in &evidence.dumps {
        for (sale, balances) in &dump.pools {
            finding.count();
            let may_wait = units_wait && lines.may_wait(sale, u64::MAX);
            let waiting = if may_wait { balances.available } else { 0 };
            if balances.sold + balances.scrapped + waiting != balances.stocked {
                finding.wrong(format!(
                    "{}: {sale} is not completely sold after the sell-out: {balances:?}",
                    dump.node
                ));
            }
        }
    }
}
