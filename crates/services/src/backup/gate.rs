//! Delays each call to an external service until the leader has uploaded the log entry that caused it to
//! the backup bucket, and has checked there that no other copy of the shop has taken over. One such
//! upload and check is called a round.
//!
//! Workers wait here before they take a network connection or a concurrency permit. So one round
//! releases all waiting calls, which then go out at their usual rate.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use firstcome_domain::connection::{Connection, Service};
use firstcome_domain::restore::Restored;
use firstcome_domain::{Millis, Revision, View as _};
use firstcome_fault::{Bug, armed};
use firstcome_raft::Node;
use firstcome_storage::query::ReadView;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout};

/// How long calls to external services stay allowed after the leader has uploaded the log to the backup
/// bucket, and checked that no other copy of the shop has taken over. The time is extended by twice the
/// duration of that upload and check. In a busy shop, the next upload finishes before it runs out.
const FRESH_TIME: Duration = Duration::from_secs(2);
/// How often a call that is waiting for the log's upload to the backup bucket checks whether this node
/// is still the leader.
const RECHECK_TIME: Duration = Duration::from_millis(500);

/// Returns whether the shop currently uploads its log to a backup bucket. A restored shop starts to do
/// so when it is reopened.
pub fn keeps_history(rows: &ReadView) -> bool {
    rows.get::<Connection>(Service::Backup.number()).is_some() && rows.get::<Restored>(()).is_none()
}

/// Makes workers wait with their external calls until the leader has uploaded the log entries that
/// caused them to the backup bucket. The default gate is always open.
#[derive(Default, Debug)]
pub struct BucketGate {
    /// Whether this node uses the backup bucket that is configured for the whole cluster.
    is_enabled: bool,
    state: watch::Sender<State>,
    /// Wakes the task that uploads the log to the backup bucket.
    wanted: Notify,
    /// Whether any external call has needed an upload during the current leadership.
    was_wanted: AtomicBool,
    unprotected: Mutex<UnprotectedCalls>,
}

#[derive(Clone, Copy, Default, Debug)]
struct State {
    /// The last log index that was uploaded to the backup bucket, and a deadline. External calls caused
    /// by entries up to that index may be made until the deadline.
    covered: Option<(Revision, Instant)>,
    /// Whether external calls go ahead without waiting, because the bucket is slow or failing.
    is_bypassed: bool,
}

/// The external calls that this process made without waiting for the backup bucket, because the bucket
/// was slow or failing.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct UnprotectedCalls {
    pub(super) count: u64,
    /// The time, by the cluster's clock, of the latest external call that did not wait for the backup
    /// bucket.
    pub(super) last_at: Option<Millis>,
}

impl BucketGate {
    pub(super) fn new(is_enabled: bool) -> Self {
        Self { is_enabled, ..Self::default() }
    }

    /// Returns whether this node must upload the log to the backup bucket while it is the leader.
    pub(super) fn applies(&self, rows: &ReadView) -> bool {
        self.is_enabled && keeps_history(rows)
    }

    /// Returns whether an external call that was caused by the log entry `cause` may be made now. If no
    /// recent upload covers that entry, wakes the uploader. A caller that goes ahead must report that
    /// with [`Self::enter`].
    pub(crate) fn allows(&self, rows: &ReadView, cause: Revision) -> bool {
        if !self.lacks(rows, cause) {
            return true;
        }
        self.was_wanted.store(true, Ordering::Relaxed);
        self.wanted.notify_one();
        self.state.borrow().is_bypassed || armed(Bug::CallBeforeUpload)
    }

    /// Records that a call to an external service is being made at `now`, by the cluster's clock. Counts
    /// the call as unprotected if waiting for the backup bucket is suspended, and no recent upload
    /// includes `cause`, the log entry that caused the call.
    pub(crate) fn enter(&self, rows: &ReadView, cause: Revision, now: Millis) {
        let is_bypassed = self.state.borrow().is_bypassed;
        if is_bypassed && self.lacks(rows, cause) {
            let mut calls = self.unprotected.lock();
            calls.count += 1;
            calls.last_at = Some(now);
        }
    }

    /// Waits until the gate allows the external call caused by the log entry `cause`, and records the
    /// call. Returns `false` if this node may no longer make external calls.
    pub(crate) async fn pass(&self, node: &Node, cause: Revision) -> bool {
        let try_to_enter = |rows: &ReadView| {
            let is_allowed = self.allows(rows, cause);
            if is_allowed {
                self.enter(rows, cause, node.log_time());
            }
            is_allowed
        };
        let mut states = self.subscribe();
        while node.runs_effects() {
            if node.read(try_to_enter).unwrap_or(false) {
                return true;
            }
            drop(timeout(RECHECK_TIME, states.changed()).await);
        }
        false
    }

    /// Returns a handle with which a worker can wait until this gate may allow more external calls.
    pub(crate) fn subscribe(&self) -> GateChanges {
        GateChanges(self.state.subscribe())
    }

    /// Returns whether the log entry `cause` must be in the backup bucket, but no recent upload has
    /// confirmed that it is.
    fn lacks(&self, rows: &ReadView, cause: Revision) -> bool {
        let covered = self.state.borrow().covered;
        if covered.is_some_and(|(revision, until)| cause <= revision && Instant::now() < until) {
            return false;
        }
        self.applies(rows)
    }

    pub(super) fn unprotected_calls(&self) -> UnprotectedCalls {
        *self.unprotected.lock()
    }

    /// Waits until an external call needs the log to be uploaded.
    pub(super) async fn is_wanted(&self) {
        self.wanted.notified().await;
    }

    pub(super) fn was_wanted(&self) -> bool {
        self.was_wanted.load(Ordering::Relaxed)
    }

    /// Records that the backup bucket is confirmed to have the log up to `revision`, after an upload and
    /// check that took `duration`. Calls to external services that were caused by those log entries are
    /// then allowed for a short time.
    pub(super) fn cover(&self, revision: Revision, duration: Duration) {
        let until = Instant::now() + FRESH_TIME + 2 * duration.min(2 * FRESH_TIME);
        self.state.send_modify(|state| state.covered = Some((revision, until)));
    }

    /// Sets whether calls to external services go ahead without waiting for the backup bucket.
    pub(super) fn set_bypassed(&self, is_bypassed: bool) {
        self.state.send_modify(|state| state.is_bypassed = is_bypassed);
    }

    /// Resets the gate when a leadership ends: forgets the finished uploads, and any pending request for
    /// another.
    pub(super) fn reset(&self) {
        self.state.send_replace(State::default());
        self.was_wanted.store(false, Ordering::Relaxed);
        std::pin::pin!(self.wanted.notified()).enable();
    }
}

/// Tells a worker when a [`BucketGate`] may allow more calls.
pub(crate) struct GateChanges(watch::Receiver<State>);

impl GateChanges {
    /// Waits until the gate's state has changed since the last call. Cancel safe.
    pub(crate) async fn changed(&mut self) -> bool {
        self.0.changed().await.is_ok()
    }
}
