//! Works out which feature level was in force when a request was decided.

use std::ops::RangeInclusive;

use super::Evidence;
use crate::record::run_event::FINALIZED;

/// From this level on, free units are held back for a draw entry that wants more than are free.
pub(super) const UNITS_WAIT: u64 = 3;

/// The levels that the cluster may have had between two times of the history.
pub(super) fn between(evidence: &Evidence, called: u64, ended: u64) -> RangeInclusive<u64> {
    let first = evidence.metadata.feature_level;
    let Some(finalized) = evidence.history.faults.iter().find(|event| event.f == FINALIZED) else {
        return first..=first;
    };
    let number = |name: &str| finalized.value[name].as_u64().unwrap_or_default();
    let level = |is_raised| if is_raised { number("to") } else { first };
    level(called >= finalized.t)..=level(ended >= number("began"))
}

/// Whether the cluster may have reached a level by this time.
pub(super) fn may_have(evidence: &Evidence, level: u64, at: u64) -> bool {
    *between(evidence, at, at).end() >= level
}

/// Whether the cluster had certainly reached a level by this time.
pub(super) fn has(evidence: &Evidence, level: u64, at: u64) -> bool {
    *between(evidence, at, at).start() >= level
}
