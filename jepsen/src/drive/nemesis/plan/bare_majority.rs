//! The plan of `bare_majority`: a minority is down for the whole run, so each kill of a follower
//! stops the shop, and each restart must bring it back.

use super::{CALM_MS, DrawnPlan, FIRST_MS, Fault, PlanRequest, PlannedFault, Target};

/// The time from stopping the minority to the first kill: long enough for the remaining nodes to
/// notice that the minority is down.
const SETTLE_MS: u64 = 3_000;
/// How long the follower is down: long enough for the leader to count as stalled.
const DOWN_MS: u64 = 4_000;
/// The time from one kill to the next. The follower is back up for longer than the `availability`
/// checker allows a purchase to take.
const ROUND_MS: u64 = 10_000;

/// Plans as many rounds as fit into the run. If none does, the plan says what is missing.
pub(super) fn plan(request: &PlanRequest) -> DrawnPlan {
    let mut drawn = DrawnPlan::default();
    let stop_ms = FIRST_MS.0;
    let end_ms = (request.seconds * 1_000).saturating_sub(CALM_MS);
    let rounds = end_ms.saturating_sub(stop_ms + SETTLE_MS) / ROUND_MS;
    if rounds == 0 || request.nodes < 3 {
        drawn.missing.push("bare_majority needs 20 s and three nodes".to_owned());
        return drawn;
    }
    let node = usize::try_from(request.seed.clone().below(request.nodes as u64)).unwrap_or(0);
    drawn.faults.push(PlannedFault {
        at_ms: stop_ms,
        lasts_ms: end_ms - stop_ms,
        target: Target::Minority,
        node,
        fault: Fault::Stop,
    });
    for round in 0..rounds {
        drawn.faults.push(PlannedFault {
            at_ms: stop_ms + SETTLE_MS + round * ROUND_MS,
            lasts_ms: DOWN_MS,
            target: Target::Follower,
            node,
            fault: Fault::Kill,
        });
    }
    drawn.required = vec!["stop/minority".to_owned(), "kill/follower".to_owned()];
    drawn
}
