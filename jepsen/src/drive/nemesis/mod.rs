//! The nemesis: the faults of a run, drawn from the seed, injected and healed.
//!
//! Reading order: [`plan`] (the faults to inject, saved as `plan.json`), [`capabilities`] (the
//! faults that this machine and this binary support), [`executor`] (injects them, and heals
//! everything at the end), [`context`] (the state that faults share), then one file per kind of
//! fault. Every fault records what it did and whether it *took effect*, as observed from outside: a
//! process is gone, the leader changed, a cut link carried nothing, or the node's status shows a
//! clock offset.
//!
//! | Name | Modes |
//! |---|---|
//! | `kill`, `stop` | SIGKILL; SIGTERM, which must end with 0: of one node, the leader, a minority, a majority, the leader and a minority, all |
//! | `pause` | SIGSTOP for less than a lease, about an election timeout, or several |
//! | `cold` | all nodes killed at once and started again, over and over |
//! | `bare_majority` | a minority is stopped for the whole run, and a follower is killed and started again, over and over |
//! | `partition` | one, a split with the leader in the minority, the leader alone, ring of majorities (4 nodes and more), bridge, one way |
//! | `link` | proxy: delay and jitter, narrow, stall; netns: loss |
//! | `power` | SIGKILL of a fault build, whose unsynced writes die with it: one, a minority, all |
//! | `disk` | full, slow, EIO, a bit flipped in a stopped node's file |
//! | `rollback` | the leader or any node goes back to an earlier copy of its directory; with kills and partitions |
//! | `damage` | files of a running node get flipped bits or zeroed blocks, or are cut or deleted; with kills and partitions |
//! | `volume` | the leader or any node loses its directory, and starts with `--form-or-join`; or is also killed as it replaces its member |
//! | `failpoint` | a panic or a sleep at a named point of the product |
//! | `clock` | jump, drift, strobe of one node or a minority |
//! | `membership` | grow to five and back, remove the leader, replace a wiped node, transfer |
//! | `upgrade` | forward and back between two binaries, node by node, mixed for a while; finalized at the end |
//! | `replace` | a learner takes the place of the leader, any node or a dead one; or the leader dies meanwhile |
//! | `backup` | the leader or the source is killed while a backup is saved |
//! | `recover` | only the leader survives, or any one node |
//! | `certs` | the certificate authority is replaced, starting with the leader or any node |
//! | `abuse` | clients that search, wait, never read, order unknown products, or reconnect |
//! | `chaos` | three overlapping tracks of the faults that are supported here |
//! | `distance`, `blip`, `closed_port`, `large_packets`, `slow_node`, `vanish` | none: distant hosts, with one fault in a run |
//!
//! Under the workloads `draw` and `call_off`, the modes of `kill` are the steps at which the leader
//! dies. All clocks are moved forward together (`advance`) under workloads whose holds must expire.

pub mod capabilities;
pub mod executor;
pub mod plan;
pub mod restore;
pub mod timed_stock;

mod abuse;
mod call_off;
mod certs;
mod clock;
mod context;
mod damage;
mod disk;
mod draw;
mod failpoint;
mod link;
mod membership;
mod partition;
mod process;
mod reopening;
mod replace;
mod upgrade;
mod volume;
mod wan;

use std::time::Duration;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::context::FaultContext;
use self::plan::{Fault, PlannedFault};

/// The kind of faults.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[value(rename_all = "snake_case")]
pub enum Nemesis {
    /// Nothing.
    None,
    /// SIGKILL and restart.
    Kill,
    /// SIGTERM and restart.
    Stop,
    /// SIGSTOP and SIGCONT.
    Pause,
    /// All nodes killed and started again, in a loop.
    Cold,
    /// A minority stays down, while a follower that the majority needs is killed and started again.
    BareMajority,
    /// Nodes that do not hear each other.
    Partition,
    /// Slow, narrow, stalling or lossy links.
    Link,
    /// Power loss (fault build).
    Power,
    /// Full, slow, failing and damaged disks.
    Disk,
    /// A node goes back to an earlier copy of its directory, amid kills and partitions.
    Rollback,
    /// The files of a running node are damaged, amid kills and partitions.
    Damage,
    /// A node loses its directory, and replaces its member as a container does.
    Volume,
    /// Panics and sleeps inside a node (fault build).
    Failpoint,
    /// Wrong clocks.
    Clock,
    /// Members that are added, removed and replaced.
    Membership,
    /// Rolling restarts between two binaries.
    Upgrade,
    /// A learner takes the place of a voter in one change.
    Replace,
    /// Backups while nodes are killed; each is restored after the run.
    Backup,
    /// The majority is lost; a cluster is recovered from each survivor after the run.
    Recover,
    /// The certificate authority of the nodes is replaced.
    Certs,
    /// Clients that misuse the API.
    Abuse,
    /// Everything that can be broken here, overlapping.
    Chaos,
    /// Distant hosts, and no fault.
    Distance,
    /// The leader's link is gone for 0.3 s.
    Blip,
    /// The leader's firewall closes its peer port.
    ClosedPort,
    /// The leader's link drops packets above 1400 bytes.
    LargePackets,
    /// A follower comes back far behind, over 1 Mbit/s.
    SlowNode,
    /// The leader's host vanishes silently.
    Vanish,
}

impl Nemesis {
    /// Whether some of its modes need a fault build.
    pub const fn needs_fault_build(self) -> bool {
        matches!(self, Self::Power | Self::Disk | Self::Failpoint | Self::Clock)
    }

    /// Returns whether the nodes that it hits must repair themselves.
    pub const fn needs_repair(self) -> bool {
        matches!(self, Self::Rollback | Self::Damage)
    }

    /// Whether it takes copies of the data, which become clusters after the run.
    pub const fn takes_copies(self) -> bool {
        matches!(self, Self::Backup | Self::Recover)
    }

    /// Checks whether this nemesis runs the nodes on a simulated wide-area network.
    pub const fn is_wan(self) -> bool {
        self.round_trip_ms().is_some()
    }

    /// Returns the default round-trip time between nodes, or `None` if this nemesis does not
    /// simulate a wide-area network.
    pub const fn round_trip_ms(self) -> Option<u64> {
        match self {
            Self::Distance => Some(160),
            Self::Blip => Some(29),
            Self::ClosedPort | Self::LargePackets | Self::SlowNode | Self::Vanish => Some(40),
            _ => None,
        }
    }

    /// The name in plans and histories.
    pub const fn name(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Kill => "kill",
            Self::Stop => "stop",
            Self::Pause => "pause",
            Self::Cold => "cold",
            Self::BareMajority => "bare_majority",
            Self::Partition => "partition",
            Self::Link => "link",
            Self::Power => "power",
            Self::Disk => "disk",
            Self::Rollback => "rollback",
            Self::Damage => "damage",
            Self::Volume => "volume",
            Self::Failpoint => "failpoint",
            Self::Clock => "clock",
            Self::Membership => "membership",
            Self::Upgrade => "upgrade",
            Self::Replace => "replace",
            Self::Backup => "backup",
            Self::Recover => "recover",
            Self::Certs => "certs",
            Self::Abuse => "abuse",
            Self::Chaos => "chaos",
            Self::Distance => "distance",
            Self::Blip => "blip",
            Self::ClosedPort => "closed_port",
            Self::LargePackets => "large_packets",
            Self::SlowNode => "slow_node",
            Self::Vanish => "vanish",
        }
    }
}

/// What was observed of a fault.
#[derive(Clone, PartialEq, Debug, Default)]
struct Outcome {
    /// Whether the fault had any effect.
    took_effect: bool,
    /// The evidence.
    seen: Value,
}

/// Injects one fault. `end` undoes whatever `begin` did, even if `begin` failed.
trait FaultInjector {
    /// Injects the fault; returns what was done.
    fn begin(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Value>;

    /// Observes the fault, every half second.
    fn watch(&mut self, _field: &mut FaultContext<'_>) -> anyhow::Result<()> {
        Ok(())
    }

    /// Whether the fault must stay active beyond its planned end.
    fn lingers(&self) -> bool {
        false
    }

    /// Undoes the fault; returns what was observed.
    fn end(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Outcome>;
}

/// The injector for a planned fault on these nodes.
fn injector(planned: &PlannedFault, nodes: &[usize]) -> Box<dyn FaultInjector> {
    let first = nodes.first().copied().unwrap_or_default();
    let nodes = nodes.to_vec();
    match &planned.fault {
        Fault::Kill | Fault::Cold => Box::new(process::KilledNodes::killed(nodes)),
        Fault::KillInDraw { step } => Box::new(draw::KilledInDraw::new(first, step)),
        Fault::KillInCallOff { step } => Box::new(call_off::KilledInCallOff::new(first, step)),
        Fault::Power => Box::new(process::KilledNodes::without_power(nodes)),
        Fault::Stop => Box::new(process::StoppedNodes::new(nodes)),
        Fault::Pause { .. } => Box::new(process::PausedNodes::new(nodes)),
        Fault::Partition { cut, how } => {
            Box::new(partition::Partition::new(*cut, *how, planned.node))
        }
        Fault::Link { shape, .. } => Box::new(link::DegradedLinks::new(nodes, *shape)),
        Fault::Disk { mode } => disk::injector(*mode, nodes, planned.node as u64),
        Fault::Rollback => Box::new(damage::BadData::new(first, None)),
        Fault::Damage { mode, draw } => Box::new(damage::BadData::new(first, Some((*mode, *draw)))),
        Fault::Volume { is_interrupted } => {
            Box::new(volume::LostVolume::new(first, *is_interrupted))
        }
        Fault::Failpoint { name, action, ms } => {
            Box::new(failpoint::Failpoint::new(nodes, name, *action, *ms))
        }
        Fault::Clock { mode, offset_ms, drift_ppm } => {
            Box::new(clock::WrongClocks::new(nodes, *mode, *offset_ms, *drift_ppm))
        }
        Fault::Advance { ms } => Box::new(clock::Advance::new(*ms)),
        Fault::Membership { step } => membership::injector(*step, nodes),
        Fault::Abuse { mode } => Box::new(abuse::HostileClients::new(nodes, *mode)),
        Fault::Upgrade { back, leader_first } => {
            Box::new(upgrade::RollingUpgrade::new(*back, *leader_first))
        }
        Fault::Replace { mode } => Box::new(replace::Replace { founder: first, mode: *mode }),
        Fault::Backup { kills_source, after_ms } => Box::new(restore::Backup {
            killed: first,
            kills_source: *kills_source,
            kill_after: Duration::from_millis(*after_ms),
            saved: None,
        }),
        Fault::Certs => Box::new(certs::Rotation { first, before: Vec::new() }),
        Fault::Wan { nemesis } => Box::new(wan::HostFault::new(*nemesis, first)),
        Fault::Recover => Box::new(restore::MajorityLost { survivor: first }),
    }
}
