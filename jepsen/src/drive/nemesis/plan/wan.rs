//! The fault plan for a simulated wide-area network: a single fault, timed to the phases of the
//! workload `clicks`.

use super::{DrawnPlan, Fault, PlanRequest, PlannedFault, Target};
use crate::drive::nemesis::Nemesis;
use crate::drive::workload::{BURST_MS, QUIET_MS};

/// The minimum length of a run. The fault must last several seconds longer than the time allowed
/// for recovery, so that some purchases are judged while it is active.
const SECONDS_MIN: u64 = 25;
/// The clients go on for this long after the fault has ended.
const HEALED_MS: u64 = 3_000;

/// Plans the single fault of a wide-area run. If the run cannot have it, the plan lists the missing
/// requirements instead.
pub(super) fn plan(request: &PlanRequest) -> DrawnPlan {
    let nemesis = request.nemesis;
    let mut drawn = DrawnPlan::default();
    let name = nemesis.name();
    drawn
        .missing
        .extend(request.capabilities.no_network.iter().map(|why| format!("{name}: {why}")));
    if request.seconds < SECONDS_MIN || request.nodes < 3 {
        drawn.missing.push(format!("{name} needs {SECONDS_MIN} s and three nodes"));
    }
    if !drawn.missing.is_empty() {
        return drawn;
    }
    let (at_ms, target) = match nemesis {
        Nemesis::Distance => (QUIET_MS, Target::All),
        // Start in the quiet phase, while nobody buys.
        Nemesis::Blip => (QUIET_MS + 1_500, Target::Leader),
        Nemesis::SlowNode => (QUIET_MS + 1_500, Target::Follower),
        // Start just before all buyers order at once.
        Nemesis::LargePackets => (BURST_MS - 500, Target::Leader),
        // While purchases are in flight.
        _ => (BURST_MS + 2_000, Target::Leader),
    };
    let lasts_ms = request.seconds * 1_000 - HEALED_MS - at_ms;
    let fault = Fault::Wan { nemesis };
    drawn.faults.push(PlannedFault { at_ms, lasts_ms, target, node: 0, fault });
    drawn.required.push(name.to_owned());
    drawn
}
