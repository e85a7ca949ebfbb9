//! The kinds of faults, with all their parameters: what `plan.json` holds.

use serde::{Deserialize, Serialize};

use super::Target;
use crate::drive::cluster::network::{CutMode, Shape};
use crate::drive::nemesis::Nemesis;

/// Which nodes are cut off from which.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cut {
    /// One node from the others.
    One,
    /// Two parts, with the leader in the smaller one.
    Split,
    /// The leader from the others.
    LeaderAlone,
    /// Each node can talk to a majority, and no two nodes to the same majority.
    Ring,
    /// Two parts that share one node.
    Bridge,
    /// Nothing from the leader arrives; the leader still receives.
    LeaderMute,
    /// Nothing reaches the leader; it can still send.
    LeaderDeaf,
}

/// What is wrong with a disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DiskFault {
    /// The disk is full.
    Full,
    /// Every call is slow.
    Slow,
    /// Calls fail.
    Eio,
    /// A bit of a stopped node's file is flipped.
    BitFlip,
}

/// What happens to a file of a running node.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FileDamage {
    /// A bit is flipped in many of its pages.
    Flip,
    /// Many of its pages become zeros.
    Zero,
    /// It loses its second half.
    Cut,
    /// It is deleted.
    Delete,
}

/// What happens at a failpoint.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FailpointAction {
    /// The process panics and exits.
    Panic,
    /// The thread waits.
    Sleep,
}

/// How a clock is wrong.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ClockError {
    /// By a fixed offset.
    Jump,
    /// By a growing offset.
    Drift,
    /// Alternating between wrong and right.
    Strobe,
}

/// How the members change.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MembershipChange {
    /// Two spares become voters, and leave again.
    Grow,
    /// The leader is removed, and comes back as a new member.
    RemoveLeader,
    /// A node loses its disk, and comes back as a new member.
    Replace,
    /// Leadership is transferred to another voter.
    Transfer,
}

/// What else happens while a voter is replaced.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Replacement {
    /// Nothing.
    Orderly,
    /// The voter is down.
    Dead,
    /// The leader is killed.
    Interrupted {
        /// How long after the request.
        after_ms: u64,
    },
}

/// How clients misuse the API.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Misuse {
    /// They search the whole catalogue.
    Scans,
    /// They wait for a revision far in the future.
    Waits,
    /// They read no responses.
    Mute,
    /// They order a product that does not exist.
    Junk,
    /// They connect for every request.
    Reconnects,
}

/// A fault with all its parameters.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Fault {
    /// SIGKILL.
    Kill,
    /// SIGKILL of the leader, as soon as a draw is at some step.
    KillInDraw {
        /// `collect`, `freeze`, `draw` or `serve`.
        step: String,
    },
    /// SIGKILL of the leader, as soon as a call-off is at some step.
    KillInCallOff {
        /// `orders` or `mails`.
        step: String,
    },
    /// SIGTERM.
    Stop,
    /// SIGSTOP.
    Pause {
        /// `short`, `lease` or `long`.
        mode: String,
    },
    /// SIGKILL of all nodes.
    Cold,
    /// Power loss.
    Power,
    /// A network partition.
    Partition {
        /// Which nodes are cut off.
        cut: Cut,
        /// How the links are cut.
        how: CutMode,
    },
    /// Degraded links.
    Link {
        /// `delay`, `narrow`, `stall` or `loss`.
        mode: String,
        /// The degradation.
        shape: Shape,
    },
    /// A bad disk.
    Disk {
        /// What is wrong with it.
        mode: DiskFault,
    },
    /// A node goes back to an earlier copy of its directory.
    Rollback,
    /// A node loses its directory, and starts with `--form-or-join`.
    Volume {
        /// Whether it is also killed once it has begun to replace its member.
        is_interrupted: bool,
    },
    /// A file of a running node is damaged.
    Damage {
        /// The kind of damage.
        mode: FileDamage,
        /// A random number that selects the file and the offsets in it.
        draw: u64,
    },
    /// A failpoint.
    Failpoint {
        /// Its name.
        name: String,
        /// What happens there.
        action: FailpointAction,
        /// How long a sleep is.
        ms: u64,
    },
    /// A wrong clock.
    Clock {
        /// How it is wrong.
        mode: ClockError,
        /// The offset.
        offset_ms: i64,
        /// The drift.
        drift_ppm: i64,
    },
    /// All clocks are set forward together, until the end of the run.
    Advance {
        /// How far the clocks move.
        ms: i64,
    },
    /// A membership change.
    Membership {
        /// The kind of change.
        step: MembershipChange,
    },
    /// Hostile clients.
    Abuse {
        /// What they do.
        mode: Misuse,
    },
    /// A rolling restart from one binary to the other.
    Upgrade {
        /// Whether the leader is restarted first.
        leader_first: bool,
        /// Whether it goes to the previous binary.
        back: bool,
    },
    /// A learner takes the place of a voter.
    Replace {
        /// What else happens.
        mode: Replacement,
    },
    /// SIGKILL while a backup is saved.
    Backup {
        /// Whether the backup comes from the node that is killed.
        kills_source: bool,
        /// How long after the start of the backup.
        after_ms: u64,
    },
    /// All nodes but the target are lost.
    Recover,
    /// The certificate authority is replaced, on the target first.
    Certs,
    /// A fault on a simulated wide-area network.
    Wan {
        /// The kind of fault.
        nemesis: Nemesis,
    },
}

/// One planned fault.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PlannedFault {
    /// When, in ms after the clients started.
    pub at_ms: u64,
    /// For how long.
    pub lasts_ms: u64,
    /// Which nodes it hits.
    pub target: Target,
    /// The index of the first node, if the target is not the leader or no leader is known.
    pub node: usize,
    /// The fault.
    pub fault: Fault,
}

impl PlannedFault {
    /// The nemesis it belongs to.
    pub const fn kind(&self) -> Nemesis {
        match self.fault {
            Fault::Kill | Fault::KillInDraw { .. } | Fault::KillInCallOff { .. } => Nemesis::Kill,
            Fault::Stop => Nemesis::Stop,
            Fault::Pause { .. } => Nemesis::Pause,
            Fault::Cold => Nemesis::Cold,
            Fault::Power => Nemesis::Power,
            Fault::Partition { .. } => Nemesis::Partition,
            Fault::Link { .. } => Nemesis::Link,
            Fault::Disk { .. } => Nemesis::Disk,
            Fault::Rollback => Nemesis::Rollback,
            Fault::Damage { .. } => Nemesis::Damage,
            Fault::Volume { .. } => Nemesis::Volume,
            Fault::Failpoint { .. } => Nemesis::Failpoint,
            Fault::Clock { .. } | Fault::Advance { .. } => Nemesis::Clock,
            Fault::Membership { .. } => Nemesis::Membership,
            Fault::Upgrade { .. } => Nemesis::Upgrade,
            Fault::Replace { .. } => Nemesis::Replace,
            Fault::Backup { .. } => Nemesis::Backup,
            Fault::Recover => Nemesis::Recover,
            Fault::Certs => Nemesis::Certs,
            Fault::Abuse { .. } => Nemesis::Abuse,
            Fault::Wan { nemesis } => nemesis,
        }
    }

    /// The mode of that nemesis.
    pub fn mode(&self) -> &str {
        match &self.fault {
            Fault::Kill
            | Fault::Stop
            | Fault::Cold
            | Fault::Power
            | Fault::Rollback
            | Fault::Volume { is_interrupted: false }
            | Fault::Recover
            | Fault::Certs
            | Fault::Wan { .. } => self.target.name(),
            Fault::Pause { mode }
            | Fault::Link { mode, .. }
            | Fault::KillInDraw { step: mode }
            | Fault::KillInCallOff { step: mode } => mode,
            Fault::Partition { cut, .. } => match cut {
                Cut::One => "one",
                Cut::Split => "split",
                Cut::LeaderAlone => "leader_alone",
                Cut::Ring => "ring",
                Cut::Bridge => "bridge",
                Cut::LeaderMute | Cut::LeaderDeaf => "one_way",
            },
            Fault::Disk { mode } => match mode {
                DiskFault::Full => "full",
                DiskFault::Slow => "slow",
                DiskFault::Eio => "eio",
                DiskFault::BitFlip => "bit_flip",
            },
            Fault::Damage { mode, .. } => match mode {
                FileDamage::Flip => "bits",
                FileDamage::Zero => "zeros",
                FileDamage::Cut => "cut",
                FileDamage::Delete => "delete",
            },
            Fault::Failpoint { action, .. } => match action {
                FailpointAction::Panic => "panic",
                FailpointAction::Sleep => "sleep",
            },
            Fault::Clock { mode, .. } => match mode {
                ClockError::Jump => "jump",
                ClockError::Drift => "drift",
                ClockError::Strobe => "strobe",
            },
            Fault::Volume { is_interrupted: true } => "interrupted",
            Fault::Advance { .. } => "advance",
            Fault::Membership { step } => match step {
                MembershipChange::Grow => "grow",
                MembershipChange::RemoveLeader => "remove_leader",
                MembershipChange::Replace => "replace",
                MembershipChange::Transfer => "transfer",
            },
            Fault::Upgrade { back: false, .. } => "forward",
            Fault::Upgrade { back: true, .. } => "back",
            Fault::Replace { mode } => match mode {
                Replacement::Orderly => self.target.name(),
                Replacement::Dead => "dead",
                Replacement::Interrupted { .. } => "interrupted",
            },
            Fault::Backup { kills_source: false, .. } => "leader_killed",
            Fault::Backup { kills_source: true, .. } => "source_killed",
            Fault::Abuse { mode } => match mode {
                Misuse::Scans => "scans",
                Misuse::Waits => "waits",
                Misuse::Mute => "mute",
                Misuse::Junk => "junk",
                Misuse::Reconnects => "reconnects",
            },
        }
    }

    /// Returns whether this fault needs its nodes exclusively, with no other process or disk fault
    /// on them at the same time.
    pub const fn holds_nodes(&self) -> bool {
        !matches!(
            self.fault,
            Fault::Partition { .. }
                | Fault::Link { .. }
                | Fault::Clock { .. }
                | Fault::Advance { .. }
                | Fault::Abuse { .. }
                | Fault::Rollback
                | Fault::Damage { .. }
                | Fault::Membership { step: MembershipChange::Transfer | MembershipChange::Grow }
        )
    }

    /// Whether a disk is lost.
    pub const fn destroys(&self) -> bool {
        matches!(
            self.fault,
            Fault::Disk { mode: DiskFault::BitFlip }
                | Fault::Replace { .. }
                | Fault::Membership {
                    step: MembershipChange::Replace | MembershipChange::RemoveLeader
                }
        )
    }
}
