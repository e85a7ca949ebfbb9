//! Draw coverage: did customers enter in every way, were they served, and where did leaders die?

use std::collections::BTreeSet;

use super::{Evidence, Finding, floor};
use crate::record::draw::{ENTER, STEPS};
use crate::record::history::End;

/// Judges the entries of a run with draws.
pub(super) fn check(evidence: &Evidence, finding: &mut Finding) {
    if evidence.metadata.workload != "draw" {
        return;
    }
    let (mut early, mut again, mut late) = (BTreeSet::new(), 0, 0);
    for attempt in evidence.history.attempts.iter().filter(|attempt| attempt.f == ENTER) {
        let End::Ok { value, replayed: false, .. } = &attempt.end else { continue };
        match value["id"].as_str() {
            Some(_) if value["draw"].is_null() => late += 1,
            Some(entry) => again += u64::from(!early.insert(entry)),
            None => {}
        }
    }
    let rows = evidence.dumps.iter().flat_map(|dump| &dump.waiting);
    let served = rows.filter(|row| row.order.is_some() && early.contains(row.entry.as_str()));
    finding.checked += early.len() as u64 + again + late;
    floor("entries before an opening", early.len() as u64, 20, finding);
    floor("entries that left and came back", again, 1, finding);
    floor("entries after an opening", late, 1, finding);
    floor("winners of a draw", served.collect::<BTreeSet<_>>().len() as u64, 10, finding);
    if evidence.metadata.nemesis == "kill" {
        let faults = &evidence.history.faults;
        let kills = STEPS.map(|step| {
            let hits = faults.iter().filter(|it| it.value["mode"] == step);
            format!("{step} {}", hits.filter(|it| it.value["took_effect"] == true).count())
        });
        finding.note(format!("leaders killed at each step: {}", kills.join(", ")));
    }
}
