//! The health of this node, for its [`crate::NodeReport`].

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::interface::status::{
    ApplicationStatus, DiskReport, PROMOTION_BLOCKED, REPAIRING, STALE_DATA,
};

/// The minimum time between log messages about refused peers, which retry several times a second.
const REFUSAL_LOG_PERIOD: Duration = Duration::from_secs(30);

/// Why a learner is about to become a voter.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum AwaitedVote {
    /// The learner is a new node that asked to join the cluster, and has not been a voter yet.
    First,
    /// The learner was a voter until it left the cluster to repair its damaged data, and has now
    /// rejoined.
    Regained,
}

/// The health of this node. It is kept only in memory, so a restart clears the node's drained status and
/// all measurements.
#[derive(Default)]
pub(crate) struct Health {
    is_drained: AtomicBool,
    is_disputed: AtomicBool,
    sync_time: Mutex<Duration>,
    differs_at: Mutex<Option<u64>>,
    refusal_logged_at: Mutex<Option<Instant>>,
    conditions: Mutex<BTreeMap<String, String>>,
    /// The nonce of this node's latest probe of its own address: see [`crate::membership::clone_check`].
    probe_nonce: AtomicU64,
    /// Whether this node's data is known to be out of date. See [`crate::integrity::stale`].
    is_stale: AtomicBool,
    pub(crate) disk: Mutex<DiskReport>,
    /// A description of the damaged data that caused this node's current repair, if any.
    pub(crate) repair: Mutex<Option<String>>,
    /// Why this learner is meant to become a voter, if it is. See [`crate::membership::promotion`].
    awaited_vote: Mutex<Option<AwaitedVote>>,
    pub(crate) settings: Mutex<BTreeMap<String, String>>,
    pub(crate) notes: Mutex<ApplicationStatus>,
}

impl Health {
    pub(crate) fn is_stale(&self) -> bool {
        self.is_stale.load(Ordering::Relaxed)
    }

    /// Marks this node's data as out of date, because newer data exists elsewhere. That closes the shop
    /// on this node, and `why` is recorded for the alarm.
    pub(crate) fn set_stale(&self, why: String) {
        self.is_stale.store(true, Ordering::Relaxed);
        self.set_condition(STALE_DATA, Some(why));
    }

    /// Returns whether this node is a learner that is meant to become a voter, as recorded in its data
    /// directory.
    pub(crate) fn awaits_vote(&self) -> bool {
        self.awaited_vote().is_some()
    }

    pub(crate) fn awaited_vote(&self) -> Option<AwaitedVote> {
        *self.awaited_vote.lock()
    }

    pub(crate) fn set_awaited_vote(&self, vote: Option<AwaitedVote>) {
        *self.awaited_vote.lock() = vote;
    }

    pub(crate) fn is_drained(&self) -> bool {
        self.is_drained.load(Ordering::Relaxed)
    }

    pub(crate) fn set_drained(&self, is_drained: bool) {
        match (self.is_drained.swap(is_drained, Ordering::Relaxed), is_drained) {
            (false, true) => tracing::info!("drained: /readyz fails from now on"),
            (true, false) => tracing::info!("no longer drained"),
            _ => {}
        }
    }

    /// Returns whether the voters disagree on the hash of the replicated state, and no hash has a
    /// majority.
    pub(crate) fn is_disputed(&self) -> bool {
        self.is_disputed.load(Ordering::Relaxed)
    }

    pub(crate) fn set_disputed(&self, is_disputed: bool) {
        match (self.is_disputed.swap(is_disputed, Ordering::Relaxed), is_disputed) {
            (false, true) => tracing::error!("writes are stopped: no state hash has a majority"),
            (true, false) => tracing::info!("writes go on: a state hash has a majority again"),
            _ => {}
        }
    }

    /// Returns this node's current faults, as a map from fault name to description. See
    /// [`crate::Member::conditions`].
    pub(crate) fn conditions(&self) -> BTreeMap<String, String> {
        let mut all = self.conditions.lock().clone();
        if self.awaited_vote() == Some(AwaitedVote::Regained) {
            let why = all.get(PROMOTION_BLOCKED).map_or_default(|why| format!(": {why}"));
            let text = format!("it is repairing itself, and is not a voter again yet{why}");
            all.insert(REPAIRING.to_owned(), text);
        }
        all
    }

    /// Records a fault of this node under a name, for alarms to report. `None` clears it.
    pub(crate) fn set_condition(&self, name: &str, description: Option<String>) {
        let mut all = self.conditions.lock();
        match description {
            Some(description) => all.insert(name.to_owned(), description),
            None => all.remove(name),
        };
    }

    /// Remembers the nonce of the probe that this node is about to send to its own address.
    pub(crate) fn set_probe_nonce(&self, nonce: u64) {
        self.probe_nonce.store(nonce, Ordering::Relaxed);
    }

    /// Returns whether this process has sent its latest probe with this nonce.
    pub(crate) fn is_own_probe(&self, nonce: u64) -> bool {
        nonce == self.probe_nonce.load(Ordering::Relaxed)
    }

    /// Rate-limits log messages about refused peers: returns `true` at most once per
    /// `REFUSAL_LOG_PERIOD`. Returning `true` starts the next period.
    pub(crate) fn may_log_refusal(&self) -> bool {
        let mut logged_at = self.refusal_logged_at.lock();
        let is_due = logged_at.is_none_or(|at| at.elapsed() >= REFUSAL_LOG_PERIOD);
        if is_due {
            *logged_at = Some(Instant::now());
        }
        is_due
    }

    pub(crate) fn sync_time(&self) -> Duration {
        *self.sync_time.lock()
    }

    pub(crate) fn set_sync_time(&self, mean: Duration) {
        *self.sync_time.lock() = mean;
    }

    pub(crate) fn differs_at(&self) -> Option<u64> {
        *self.differs_at.lock()
    }

    pub(crate) fn set_differs_at(&self, revision: Option<u64>) {
        *self.differs_at.lock() = revision;
    }
}
