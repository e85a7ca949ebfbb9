//! Checks that a `draw` run covered enough cases: early, late and repeated entries, winners who got
//! orders, and outcomes read after staff intervened. Also reports the steps at which leaders were
//! killed.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Evidence, Finding, floor};
use crate::record::draw::{DRAW, ENTER, STEPS};
use crate::record::history::{Attempt, End};
use crate::record::outcome::{FIRST_LEVEL, OUTCOME, PLACES, REMOVE};
use crate::record::run_event::{FINALIZED, SOLD_OUT_PHASE};

/// Judges the entries of a run with draws.
pub(super) fn check(evidence: &Evidence, finding: &mut Finding) {
    if evidence.metadata.workload != "draw" {
        return;
    }
    let mut early = BTreeSet::new();
    let mut again = 0;
    let mut late = 0;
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
    let won: BTreeSet<&str> = served.filter_map(|row| row.order.as_deref()).collect();
    floor("winners of a draw", won.len() as u64, 10, finding);
    if evidence.metadata.feature_level >= FIRST_LEVEL {
        outcomes(evidence, &won, finding);
    }
    if evidence.metadata.nemesis == "kill" {
        let faults = &evidence.history.faults;
        let kills = STEPS.map(|step| {
            let hits = faults.iter().filter(|it| it.value["mode"] == step);
            format!("{step} {}", hits.filter(|it| it.value["took_effect"] == true).count())
        });
        finding.note(format!("leaders killed at each step: {}", kills.join(", ")));
    }
    if evidence.metadata.nemesis == "upgrade" {
        lasting(evidence, finding);
    }
}

/// Requires that outcomes were read after staff canceled a winner, and at the end from every node.
fn outcomes(evidence: &Evidence, won: &BTreeSet<&str>, finding: &mut Finding) {
    let answers = |f: &str| -> Vec<(&Attempt, u64, &Value)> {
        let attempts = evidence.history.attempts.iter().filter(|it| it.f == f);
        let answers = attempts.filter_map(|it| match &it.end {
            End::Ok { value, rev, .. } if value.get("refused").is_none() => Some((it, *rev, value)),
            _ => None,
        });
        answers.collect()
    };
    let outcomes = answers(OUTCOME);
    let is_winner = |it: &Attempt| it.asked["order"].as_str().is_some_and(|it| won.contains(it));
    let is_shown = |cancel: &Attempt, rev: u64| {
        let mut own = outcomes.iter().filter(|(read, ..)| read.pool == cancel.pool);
        own.any(|(.., outcome)| outcome["revision"].as_u64() >= Some(rev))
    };
    let mut removed = answers("cancel");
    removed.retain(|(it, rev, _)| it.asked["by"] == "staff" && is_winner(it) && is_shown(it, *rev));
    let unpaid = outcomes.iter().filter(|(.., it)| it["fates"]["unpaid"].as_u64() > Some(0));
    floor("removed winners in an outcome", removed.len() as u64, 1, finding);
    floor("outcomes with a winner who did not pay", unpaid.count() as u64, 1, finding);
    floor("entries that staff removed", answers(REMOVE).len() as u64, 1, finding);

    let sold_out = evidence.history.faults.iter().find(|it| it.f == SOLD_OUT_PHASE);
    let is_final = |it: &&Attempt| sold_out.is_some_and(|event| it.called >= event.t);
    let wanted = evidence.dumps.iter().map(|dump| dump.pools.len() as u64).sum();
    for (what, answers) in [("outcomes", &outcomes), ("lists of places", &answers(PLACES))] {
        let reads = answers.iter().map(|(it, ..)| *it).filter(is_final);
        let reads: BTreeSet<_> = reads.map(|it| (&it.pool, &it.node)).collect();
        floor(&format!("{what} read at the end"), reads.len() as u64, wanted, finding);
    }
    let outcomes = outcomes.len();
    let removed = removed.len();
    finding.note(format!("{outcomes} outcomes were read, with {removed} removed winners"));
}

/// Requires a draw that had entries before the upgrade's first restart, and was still collecting
/// after the upgrade was finalized.
fn lasting(evidence: &Evidence, finding: &mut Finding) {
    let time = |f: &str| evidence.history.faults.iter().find(|it| it.f == f).map(|it| it.t);
    let began = time("upgrade").unwrap_or(0);
    let finalized = time(FINALIZED).unwrap_or(u64::MAX);
    let attempts = || evidence.history.attempts.iter();
    let is_collecting = |it: &&Attempt| {
        it.f == DRAW && matches!(&it.end, End::Ok { value, .. } if value["state"] == "collecting")
    };
    let is_lot = |it: &&Attempt| {
        it.f == ENTER && matches!(&it.end, End::Ok { value, .. } if value["draw"].is_object())
    };
    let later = attempts().filter(is_collecting).filter(|it| it.called >= finalized);
    let later: BTreeSet<_> = later.map(|it| &it.pool).collect();
    let lots = || attempts().filter(is_lot).filter(|it| later.contains(&it.pool));
    let before: Vec<_> = lots().filter(|it| it.ended.is_some_and(|at| at < began)).collect();
    floor("entries that were collected through the upgrade", before.len() as u64, 1, finding);
    if let Some(first) = before.first() {
        let own = || lots().filter(|it| it.pool == first.pool);
        let before = before.len();
        let after = own().filter(|it| it.called >= finalized).count();
        let during = own().count().saturating_sub(before + after);
        finding.note(format!(
            "one draw took {before} entries before the upgrade, {during} during it, {after} after it"
        ));
    }
}
