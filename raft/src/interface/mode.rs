//! The modes of a node, which are states that restrict what it may do, and the table of what each mode
//! allows.
//!
//! All code that checks whether a node may act uses this table, so the checks cannot disagree:
//! `/readyz`, event streams, the port for browsers, the reports behind alarms and `doctor`, timers,
//! workers and backups. A node can be in several modes at once, such as `OnHold` and `Leaderless`, and
//! may then do only what all of them allow. A node in no mode may do everything.

/// A state that restricts what a node may do.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mode {
    /// The node's process is shutting down.
    Stopping,
    /// An operator has taken the node out of service.
    Drained,
    /// The node has stopped taking part in Raft, because its files are damaged or gone. It may hold the
    /// last copy of the data.
    Quarantined,
    /// The node is a copy of a member that is running on another host, or the check that rules this out
    /// has not passed yet.
    Cloned,
    /// The node cannot reach a leader that is able to commit, or has just stepped down because of a
    /// fault.
    Leaderless,
    /// The node is far behind in applying log entries.
    Lagging,
    /// The node has not caught up with the leader since it started, or since it was cut off from the
    /// cluster.
    CatchingUp,
    /// The node belongs to a new cluster that is still waiting for some of its nodes.
    Forming,
    /// The data's feature level is too old for this release to sell, and has yet to be raised.
    BelowFloor,
    /// The node has joined, for the first time or after a repair, and is waiting to become a voter.
    Repairing,
    /// The node has found that newer data of the shop exists elsewhere.
    Stale,
    /// The stored data is marked as restored or out of date, and the shop has not been reopened yet.
    OnHold,
    /// The voters' state hashes differ, and none has a majority.
    Disputed,
    /// The node is a new leader, and the application is still comparing its data with the backup bucket.
    Comparing,
    /// The S3 bucket for backups has not responded since the whole cluster started, so the node cannot
    /// check whether another cluster has replaced this one.
    Unconfirmed,
}

/// A kind of work that a node may be barred from doing, depending on its current modes, such as being
/// drained or lagging.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Activity {
    /// Passing `/readyz`, and keeping event streams open.
    TakeTraffic,
    /// Counting as healthy in `doctor`, in alarms, and in the checks before a membership change.
    CountAsHealthy,
    /// Serving browsers, and assuming that the node's local state is up to date.
    Serve,
    /// Accepting commands, other than those that repair a cluster.
    Write,
    /// Expiring orders and running other timers, while the node is the leader.
    RunTimers,
    /// Sending mail and webhooks and moving money, while the node is the leader.
    RunEffects,
    /// Making automatic refunds, which no person has requested. The node must also be allowed to move
    /// money ([`Self::RunEffects`]).
    RefundUnasked,
    /// Saving scheduled backups.
    BackUp,
    /// Deleting old backups.
    DeleteBackups,
}

impl Mode {
    /// Every mode, in the order in which `/readyz` names them.
    pub const ALL: [Self; 15] = [
        Self::Stopping,
        Self::Drained,
        Self::Quarantined,
        Self::Cloned,
        Self::Leaderless,
        Self::Lagging,
        Self::CatchingUp,
        Self::Forming,
        Self::BelowFloor,
        Self::Repairing,
        Self::Stale,
        Self::OnHold,
        Self::Disputed,
        Self::Comparing,
        Self::Unconfirmed,
    ];

    /// Returns what a node in this mode must not do.
    pub const fn forbids(self) -> &'static [Activity] {
        use Activity::{
            BackUp, CountAsHealthy, DeleteBackups, RefundUnasked, RunEffects, RunTimers, Serve,
            TakeTraffic, Write,
        };
        match self {
            Self::Stopping => &[TakeTraffic, Write, RunTimers],
            // A node that is being repaired must count as healthy, or it could never be promoted to
            // voter.
            Self::Drained | Self::Forming | Self::Repairing => &[TakeTraffic],
            // Quarantined, leaderless and catching-up nodes still make backups, because they may hold
            // the only remaining copy of the data.
            Self::Quarantined | Self::Leaderless | Self::CatchingUp => {
                &[TakeTraffic, CountAsHealthy, Serve]
            }
            Self::Cloned => &[TakeTraffic, CountAsHealthy, Serve, BackUp, DeleteBackups],
            // A lagging node still serves browsers. Under load all nodes lag, so otherwise none would
            // serve.
            Self::Lagging => &[TakeTraffic, CountAsHealthy],
            // Stale, on-hold and disputed nodes still take traffic, because admins must reach the shop
            // to reopen it.
            Self::Stale => &[Write, RunTimers, RunEffects, BackUp, DeleteBackups],
            // `OnHold`, the mode after a restore, does not forbid writes or timers. The domain logic
            // pauses sales and timers instead, so that every node gets the same result from applying a
            // log entry.
            Self::OnHold => &[RunEffects, DeleteBackups],
            Self::BelowFloor => &[TakeTraffic, Write, RunTimers, RunEffects, DeleteBackups],
            Self::Disputed => &[Write],
            Self::Comparing => &[RunTimers, RunEffects],
            Self::Unconfirmed => &[RefundUnasked],
        }
    }
}
