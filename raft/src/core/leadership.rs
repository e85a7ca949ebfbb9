//! Leader tracking: which node leads, and whether it has a quorum, as seen from this node.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use openraft::Instant as _;
use openraft::async_runtime::WatchReceiver;
use openraft::type_config::alias::WatchReceiverOf;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::format::type_config::{Metrics, ServerMetrics, TypeConfig};
use crate::format::types::Address;
use crate::store::state_machine::Raft;

/// How often a caller without a leader looks again.
const LEADER_POLL: Duration = Duration::from_millis(20);

/// What openraft says about leaders and members, and what this node heard itself.
pub(crate) struct Leadership {
    id: u64,
    /// Two election timeouts: by then a majority that cannot hear a leader has elected another.
    silence_max: Duration,
    metrics: WatchReceiverOf<TypeConfig, Metrics>,
    /// The part of the metrics that changes only with leaders and members.
    server: WatchReceiverOf<TypeConfig, ServerMetrics>,
    /// Kept here, because openraft counts them anew each time.
    voters: AtomicUsize,
    /// When the last append or heartbeat arrived.
    heard_leader: Mutex<Option<Instant>>,
    /// When this node last took its leader for dead.
    lease_ended: Mutex<Option<Instant>>,
    /// Notified when an append connection of a leader ends.
    pub(crate) disconnected: Notify,
}

impl Leadership {
    /// As node `id` sees it.
    pub(crate) fn new(id: u64, raft: &Raft, election_max: Duration) -> Self {
        Self {
            id,
            silence_max: election_max * 2,
            metrics: raft.metrics(),
            server: raft.server_metrics(),
            voters: AtomicUsize::new(usize::MAX),
            heard_leader: Mutex::new(None),
            lease_ended: Mutex::new(None),
            disconnected: Notify::new(),
        }
    }

    /// Everything openraft tells about this node.
    pub(crate) const fn metrics(&self) -> &WatchReceiverOf<TypeConfig, Metrics> {
        &self.metrics
    }

    /// A receiver of changes of leaders and members.
    pub(crate) fn changes(&self) -> WatchReceiverOf<TypeConfig, ServerMetrics> {
        self.server.clone()
    }

    /// Notes that an append or heartbeat of the leader was accepted.
    pub(crate) fn record_leader_contact(&self) {
        *self.heard_leader.lock() = Some(Instant::now());
    }

    /// Notes that this node has ended the lease of its leader.
    pub(crate) fn end_lease(&self) {
        *self.lease_ended.lock() = Some(Instant::now());
    }

    /// Whether a leader was heard since then, and lately. openraft does not renew a lease that was
    /// ended, so this stands in for it.
    pub(crate) fn has_leader_returned(&self) -> bool {
        let (lease_ended, heard) = (*self.lease_ended.lock(), *self.heard_leader.lock());
        lease_ended.zip(heard).is_some_and(|(lease_ended, heard)| {
            heard > lease_ended && heard.elapsed() < self.silence_max / 2
        })
    }

    /// Notes how many voters there are.
    pub(crate) fn set_voters(&self, voters: usize) {
        self.voters.store(voters, Ordering::Relaxed);
    }

    /// The leader, if it was heard of lately.
    ///
    /// openraft keeps naming the last leader until a new one is elected, even on a node that is
    /// cut off. After two election timeouts of silence nobody leads as far as this node can tell.
    pub(crate) fn leader(&self) -> Option<u64> {
        self.leader_within(self.silence_max)
    }

    /// The leader, if it was heard of within a span of time.
    pub(crate) fn leader_within(&self, span: Duration) -> Option<u64> {
        let metrics = self.metrics.borrow_watched();
        let leader = metrics.current_leader?;
        let heard = if leader == self.id {
            self.was_acked(&metrics, span)
        } else {
            self.heard_leader.lock().is_some_and(|at| at.elapsed() < span)
        };
        heard.then_some(leader)
    }

    /// Whether openraft takes this node for the leader, with or without a majority.
    pub(crate) fn is_leader(&self) -> bool {
        self.metrics.borrow_watched().current_leader == Some(self.id)
    }

    /// Whether this leader heard from a majority lately; a lone voter always has.
    pub(crate) fn has_quorum(&self) -> bool {
        self.was_acked(&self.metrics.borrow_watched(), self.silence_max)
    }

    /// How long ago this node knew of a majority: as the leader from the voters, otherwise from the
    /// leader, which needs one. `None`: not since it started.
    pub(crate) fn since_quorum_contact(&self) -> Option<Duration> {
        if !self.is_leader() {
            return self.heard_leader.lock().map(|at| at.elapsed());
        }
        if self.voters.load(Ordering::Relaxed) <= 1 {
            return Some(Duration::ZERO);
        }
        self.metrics.borrow_watched().last_quorum_acked.map(|acked| acked.elapsed())
    }

    fn was_acked(&self, metrics: &Metrics, span: Duration) -> bool {
        self.voters.load(Ordering::Relaxed) <= 1
            || metrics.last_quorum_acked.is_some_and(|acked| acked.elapsed() < span)
    }

    /// How to reach a member.
    pub(crate) fn address(&self, id: u64) -> Option<Address> {
        self.metrics.borrow_watched().membership_config.get_node(&id).cloned()
    }

    /// Waits until some leader is known, or `limit` passed.
    pub(crate) async fn wait_leader(&self, limit: Duration) -> Option<u64> {
        let end = tokio::time::Instant::now() + limit;
        loop {
            let leader = self.leader();
            if leader.is_some() || tokio::time::Instant::now() >= end {
                return leader;
            }
            tokio::time::sleep(LEADER_POLL).await;
        }
    }
}
