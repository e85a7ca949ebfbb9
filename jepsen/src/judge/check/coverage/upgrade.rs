//! Upgrade coverage: was the upgrade finalized, and did clients write before and after that?

use super::{Evidence, Finding, floor};
use crate::record::history::{Attempt, End};
use crate::record::run_event::FINALIZED;

/// The minimum number of decided writes shortly before the finalization, and again after it.
const WRITES: u64 = 5;
/// The window before the finalization, in nanoseconds. Every node has just been restarted then.
const BEFORE_NS: u64 = 10_000_000_000;

/// Checks that the upgrade was finalized, with enough writes just before and after that.
pub(super) fn check(evidence: &Evidence, finding: &mut Finding) {
    if evidence.metadata.nemesis != "upgrade" {
        return;
    }
    let finalized = evidence.history.faults.iter().find(|event| event.f == FINALIZED);
    floor("finalized upgrades", finalized.is_some().into(), 1, finding);
    let Some(finalized) = finalized else { return };
    if finalized.value.get("from") == finalized.value.get("to") {
        finding.note("both binaries have the same feature level, so finalizing changed nothing");
    }
    let is_write = |it: &&Attempt| it.key.is_some() && matches!(it.end, End::Ok { .. });
    let called = || evidence.history.attempts.iter().filter(is_write).map(|it| it.called);
    let shortly_before = finalized.t.saturating_sub(BEFORE_NS)..finalized.t;
    let before = called().filter(|at| shortly_before.contains(at)).count();
    floor("writes before the finalization", before as u64, WRITES, finding);
    let after = called().filter(|at| *at >= finalized.t).count();
    floor("writes after the finalization", after as u64, WRITES, finding);
}
