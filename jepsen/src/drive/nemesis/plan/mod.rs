//! The fault plan: which fault starts when, drawn from the seed before the run.
//!
//! A plan names a [`Target`] instead of a node where the node depends on the run, such as the
//! leader. A track is a sequence of faults that never overlap and usually start 5 to 8 s apart;
//! `chaos` has three tracks. Every fault ends before the run does. Disks are destroyed one at a
//! time, and a destroyed disk is replaced before the next one, because three nodes tolerate only
//! one loss.

mod bare_majority;
mod draw;
mod fault;
mod parameters;
mod target;
mod wan;

#[cfg(test)]
mod tests;

use super::Nemesis;
use super::capabilities::Capabilities;
use crate::seed::Seed;

pub use self::draw::draw;
pub use self::fault::{
    ClockError, Cut, DiskFault, FailpointAction, Fault, FileDamage, MembershipChange, Misuse,
    PlannedFault, Replacement,
};
pub use self::target::Target;

/// The range of times for the first fault. The clients have started by then.
const FIRST_MS: (u64, u64) = (2_500, 3_500);
/// The minimum time from the end of the last fault to the end of the run.
const CALM_MS: u64 = 1_500;

/// The inputs from which a plan is generated.
#[derive(Clone, Debug)]
pub struct PlanRequest {
    /// The kind of faults.
    pub nemesis: Nemesis,
    /// Whether all clocks must be moved forward, because the workload needs its holds to expire.
    pub advances: bool,
    /// The workload pays with a provider.
    pub pays: bool,
    /// The steps of the workload at which `kill` kills the leader. Empty for most workloads.
    pub steps: &'static [&'static str],
    /// How long the clients run.
    pub seconds: u64,
    /// How many nodes form the cluster.
    pub nodes: usize,
    /// The faults that are supported here.
    pub capabilities: Capabilities,
    /// Source of all randomness.
    pub seed: Seed,
}

/// A generated plan, with the faults that must be seen to take effect.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct DrawnPlan {
    /// In order of time.
    pub faults: Vec<PlannedFault>,
    /// The faults that must take effect at least once, such as `kill/leader`, or `kill` in chaos.
    pub required: Vec<String>,
    /// Modes of the nemesis that cannot be carried out here, and what they need.
    pub missing: Vec<String>,
    /// Modes that chaos leaves out here, and what they need.
    pub without: Vec<String>,
}
