//! The draw checker: all reads on all nodes agree on the root and the order, every acknowledged
//! entry is in the list, nobody is served out of turn, and the published outcomes are correct.

mod list;
mod outcome;
mod record;
mod recount;
mod turns;

use std::collections::BTreeMap;

use self::recount::Recount;
use self::turns::Stay;
use super::holds::Holds;
use super::{Evidence, Finding, effects};
use crate::record::draw::State;

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("draw");
    let (taken, _) = effects::taken(&evidence.operations, &evidence.variants, &evidence.effects);
    let holds = Holds::of(evidence);
    let sold_out = outcome::sold_out(&evidence.history);
    for (id, sale) in &record::sales(&evidence.history) {
        match (list::check(id, sale, &mut finding), taken.get(*id)) {
            (Some(places), Some(units)) if !evidence.dumps.is_empty() => {
                let stays = turns::stays(id, sale, evidence, &holds);
                turns::check((id, sale), (&stays, &places), units, evidence, &mut finding);
                let recount = Recount::new((id, sale), (&stays, &places), evidence);
                outcome::check((id, sale), &recount, sold_out, evidence, &mut finding);
            }
            _ => finding.unknown(format!("{id}: no node showed its draw, its list and its line")),
        }
    }
    finding
}

/// The waitlist of each sale with a draw, and the first revision at which it was seen as drawn.
#[derive(Debug)]
pub(super) struct Lines<'a>(BTreeMap<&'a str, (Option<u64>, Vec<Stay<'a>>)>);

impl<'a> Lines<'a> {
    pub(super) fn of(evidence: &'a Evidence) -> Self {
        let sales = record::sales(&evidence.history).into_iter();
        let holds = Holds::of(evidence);
        let lines = sales.map(|(id, sale)| {
            (id, (sale.first(State::Drawn), turns::stays(id, &sale, evidence, &holds)))
        });
        Self(lines.collect())
    }

    /// Whether a sale's `units` free units may have been reserved at `revision`, either because the
    /// draw had not run yet or because a waiting entry could claim them.
    pub(super) fn may_keep(&self, sale: &str, units: u64, revision: u64) -> bool {
        self.0.get(sale).is_some_and(|(drawn, stays)| {
            drawn.is_none_or(|drawn| revision < drawn)
                || stays.iter().any(|stay| stay.may_claim(units, revision))
        })
    }

    /// Whether a draw entry may have been in line at this revision, and so may have held back the
    /// sale's free units.
    pub(super) fn may_wait(&self, sale: &str, revision: u64) -> bool {
        self.0.get(sale).is_some_and(|(_, stays)| turns::may_wait(stays, revision))
    }
}
