//! Leader tracking: which node leads, and whether it has a quorum, as seen from this node.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use firstcome_domain::Millis;
use openraft::Instant as _;
use openraft::async_runtime::WatchReceiver;
use openraft::type_config::alias::WatchReceiverOf;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

use crate::format::type_config::{Metrics, ServerMetrics, TypeConfig};
use crate::format::types::Address;
use crate::interface::vitals::LeaderChange;
use crate::store::state_machine::Raft;

/// How often a task that is waiting for a leader checks whether one is known.
const LEADER_POLL: Duration = Duration::from_millis(20);

/// How many changes of leader a node remembers.
const CHANGES_KEPT: usize = 10;

/// This node's view of the leader and the members, from openraft's metrics and from the messages that it
/// has received.
pub(crate) struct Leadership {
    id: u64,
    /// How long a leader may be silent before it counts as lost. It is two election timeouts: by then a
    /// majority that cannot hear the leader has elected another.
    silence_max: Duration,
    metrics: WatchReceiverOf<TypeConfig, Metrics>,
    /// The subset of openraft's metrics that covers leaders and members.
    server: WatchReceiverOf<TypeConfig, ServerMetrics>,
    /// The number of voters, cached because openraft recounts them each time.
    voters: AtomicUsize,
    /// When the last append request or heartbeat arrived from the leader.
    heard_leader: Mutex<Option<Instant>>,
    /// The latest time at which this node, as a leader or as a follower, knew that the cluster had a
    /// quorum. The progress monitor updates it.
    quorum_seen: Mutex<Option<Instant>>,
    /// When this node last concluded that its leader was dead, and ended that leader's lease early.
    lease_ended: Mutex<Option<Instant>>,
    /// The id of the latest leader. Unlike openraft's metrics, this channel does not wake its receivers
    /// on every append.
    latest: watch::Sender<Option<u64>>,
    history: Mutex<VecDeque<LeaderChange>>,
    /// The term of the last leader that started a leadership transfer.
    transferred_term: Mutex<Option<u64>>,
    /// The highest term for which another node has asked this one for its vote.
    asked_term: AtomicU64,
    /// Whether this node recently stepped down as the leader because of a fault. See
    /// [`crate::election::give_way`].
    has_given_way: AtomicBool,
    /// Whether this node must not act as the leader: see [`crate::membership::clone_check`].
    is_suspended: AtomicBool,
    /// Whether Raft was stopped in a node that is still running: see `Core::quarantine`.
    is_quarantined: AtomicBool,
    /// Whether this node has working links to a majority of the voters.
    is_connected: AtomicBool,
    /// Whether this follower's leader reports that it has lost its majority.
    follows_minority: AtomicBool,
    /// Notified when a connection ends that has carried appends or heartbeats.
    pub(crate) disconnected: Notify,
}

impl Leadership {
    /// Creates the leadership tracker of node `id`, which watches the metrics of `raft`.
    pub(crate) fn new(id: u64, raft: &Raft, election_max: Duration) -> Self {
        Self {
            id,
            silence_max: election_max * 2,
            metrics: raft.metrics(),
            server: raft.server_metrics(),
            voters: AtomicUsize::new(usize::MAX),
            heard_leader: Mutex::new(None),
            quorum_seen: Mutex::new(None),
            lease_ended: Mutex::new(None),
            latest: watch::Sender::new(None),
            history: Mutex::default(),
            transferred_term: Mutex::new(None),
            asked_term: AtomicU64::new(0),
            has_given_way: AtomicBool::new(false),
            is_suspended: AtomicBool::new(false),
            is_quarantined: AtomicBool::new(false),
            is_connected: AtomicBool::new(true),
            follows_minority: AtomicBool::new(false),
            disconnected: Notify::new(),
        }
    }

    /// Returns the watch channel with openraft's metrics for this node.
    pub(crate) const fn metrics(&self) -> &WatchReceiverOf<TypeConfig, Metrics> {
        &self.metrics
    }

    /// Returns a watch channel that reports changes of the leader or the members.
    pub(crate) fn changes(&self) -> WatchReceiverOf<TypeConfig, ServerMetrics> {
        self.server.clone()
    }

    /// Records that an append or heartbeat has come from the leader. Heartbeats from a leader that has
    /// lost its majority are ignored, so that its followers also report having no leader.
    pub(crate) fn record_leader_contact(&self) {
        if !self.follows_minority.load(Ordering::Relaxed) {
            *self.heard_leader.lock() = Some(Instant::now());
        }
    }

    /// Records whether the node that this one follows has lost its majority.
    pub(crate) fn set_follows_minority(&self, follows_minority: bool) {
        self.follows_minority.store(follows_minority, Ordering::Relaxed);
    }

    /// Returns the node that openraft names as the leader, even if that node has been silent for a long
    /// time.
    pub(crate) fn last_elected(&self) -> Option<u64> {
        self.metrics.borrow_watched().current_leader
    }

    /// Records the time at which this follower gave up on its leader and expired the leader's lease
    /// early. `has_leader_returned` reads it.
    pub(crate) fn end_lease(&self) {
        *self.lease_ended.lock() = Some(Instant::now());
    }

    /// Returns whether a leader has been in contact again since this follower gave up on its leader with
    /// `end_lease`. Only recent contact counts. Returns `false` if `end_lease` was never called. This is
    /// tracked here because openraft does not renew a leader's lease once it was ended.
    pub(crate) fn has_leader_returned(&self) -> bool {
        let lease_ended = *self.lease_ended.lock();
        let heard = *self.heard_leader.lock();
        lease_ended.zip(heard).is_some_and(|(lease_ended, heard)| {
            heard > lease_ended && heard.elapsed() < self.silence_max / 2
        })
    }

    /// Records that the leader of this term has started a leadership transfer.
    pub(crate) fn record_transfer(&self, term: u64) {
        *self.transferred_term.lock() = Some(term);
    }

    /// Records that a candidate has asked for this node's vote, and whether that is part of a leadership
    /// transfer. If the old leader cannot reach this node, such a request is the only sign of the
    /// transfer.
    pub(crate) fn record_vote_request(&self, term: u64, is_transfer: bool) {
        self.asked_term.fetch_max(term, Ordering::Relaxed);
        if is_transfer {
            self.record_transfer(term.saturating_sub(1));
        }
    }

    /// Records a new leader, wakes the tasks that wait for one, and adds it to the bounded history
    /// of leader changes. The first leader that this node sees is left out of the history.
    pub(crate) fn record_leader(&self, id: u64, term: u64, name: String, at: Millis) {
        if self.latest.send_replace(Some(id)).is_some() {
            let is_transfer = self.transferred_term.lock().is_some_and(|from| from + 1 == term);
            let was_missed = id != self.id && self.asked_term.load(Ordering::Relaxed) < term;
            let mut history = self.history.lock();
            if history.len() == CHANGES_KEPT {
                history.pop_front();
            }
            history.push_back(LeaderChange { at, leader: name, term, is_transfer, was_missed });
        }
    }

    /// Returns the latest changes of leader, the oldest first.
    pub(crate) fn history(&self) -> Vec<LeaderChange> {
        self.history.lock().iter().cloned().collect()
    }

    /// Waits, without a timeout, until a node other than `leader` is known to lead. A time without
    /// a leader does not end the wait.
    pub(crate) async fn replaced(&self, leader: u64) {
        let mut latest = self.latest.subscribe();
        // Read the leader from openraft's metrics, and use the `latest` channel only for wake-ups. That
        // channel can lag, so it may still name a predecessor of `leader`.
        while self.server.borrow_watched().current_leader.is_none_or(|id| id == leader) {
            latest.changed().await.expect("the sender is a field of self");
        }
    }

    /// Checks whether this node is barred from leading because it may be a clone of another host.
    pub(crate) fn is_suspended(&self) -> bool {
        self.is_suspended.load(Ordering::Relaxed)
    }

    /// Records whether this node is barred from leading because it may be a clone of another host. The
    /// change affects elections only after a call to `Core::update_candidacy`.
    pub(crate) fn set_suspended(&self, is_suspended: bool) {
        self.is_suspended.store(is_suspended, Ordering::Relaxed);
    }

    pub(crate) fn is_quarantined(&self) -> bool {
        self.is_quarantined.load(Ordering::Relaxed)
    }

    /// Marks this node as quarantined: from now on it reports no leader and no connection to a majority.
    pub(crate) fn quarantine(&self) {
        self.is_quarantined.store(true, Ordering::Relaxed);
        self.set_connected(false);
    }

    /// Checks whether this node recently stepped down because of a fault, and so does not stand for
    /// election.
    pub(crate) fn has_given_way(&self) -> bool {
        self.has_given_way.load(Ordering::Relaxed)
    }

    /// Records whether this node has just stepped down as the leader and should not stand for election.
    /// The change affects elections only after a call to `Core::update_candidacy`.
    pub(crate) fn set_given_way(&self, has_given_way: bool) {
        self.has_given_way.store(has_given_way, Ordering::Relaxed);
    }

    /// Returns whether this node has working links to a majority. If it does and there is no leader, one
    /// will soon be elected, so waiting is worthwhile.
    pub(crate) fn is_connected(&self) -> bool {
        self.is_connected.load(Ordering::Relaxed)
    }

    /// Records whether this node has working links to a majority of the voters.
    pub(crate) fn set_connected(&self, is_connected: bool) {
        self.is_connected.store(is_connected, Ordering::Relaxed);
    }

    /// Returns whether this node leads, and is the only voter.
    pub(crate) fn leads_alone(&self) -> bool {
        self.is_leader() && self.voters.load(Ordering::Relaxed) <= 1
    }

    /// Records the number of voters in the cluster.
    pub(crate) fn set_voters(&self, voters: usize) {
        self.voters.store(voters, Ordering::Relaxed);
    }

    /// Returns the leader, if this node has recently heard from it.
    ///
    /// openraft keeps naming the last leader until a new one is elected, even on a node that is cut off.
    /// So this returns `None` once the leader has been silent for two election timeouts.
    pub(crate) fn leader(&self) -> Option<u64> {
        self.leader_within(self.silence_max)
    }

    /// Returns the leader's id if it was heard from within `span`, and otherwise `None`. If this
    /// node leads, a majority must have acknowledged it within `span`, and it must not be
    /// suspended.
    pub(crate) fn leader_within(&self, span: Duration) -> Option<u64> {
        let metrics = self.metrics.borrow_watched();
        let leader = metrics.current_leader?;
        if self.is_quarantined() {
            return None;
        }
        let heard = if leader == self.id {
            !self.is_suspended() && self.was_acked(&metrics, span)
        } else {
            self.heard_leader.lock().is_some_and(|at| at.elapsed() < span)
        };
        if !heard {
            return None;
        }
        Some(leader)
    }

    /// Returns whether this node is the elected leader and is not suspended, with or without a
    /// majority.
    pub(crate) fn is_leader(&self) -> bool {
        !self.is_suspended()
            && !self.is_quarantined()
            && self.metrics.borrow_watched().current_leader == Some(self.id)
    }

    /// Returns the term in which this node is the elected leader, or `None` if it is not.
    pub(crate) fn leading_term(&self) -> Option<u64> {
        let term = self.metrics.borrow_watched().vote.leader_id.term;
        if !self.is_leader() {
            return None;
        }
        Some(term)
    }

    /// Returns whether this leader has recently heard from a majority. That is always true for a
    /// cluster's only voter.
    pub(crate) fn has_quorum(&self) -> bool {
        self.was_acked(&self.metrics.borrow_watched(), self.silence_max)
    }

    /// Returns how long ago this node last had evidence of a quorum, or `None` if it has had none since
    /// it started. For a leader, the evidence is an acknowledgement from a majority. For a follower, it
    /// is a message from a leader that has a majority.
    pub(crate) fn since_quorum_contact(&self) -> Option<Duration> {
        if !self.is_leader() {
            return self.heard_leader.lock().map(|at| at.elapsed());
        }
        if self.voters.load(Ordering::Relaxed) <= 1 {
            return Some(Duration::ZERO);
        }
        self.metrics.borrow_watched().last_quorum_acked.map(|acked| acked.elapsed())
    }

    /// Records a contact with a quorum. `ago` is the time since that contact. Does nothing if `ago` is
    /// `None`, or a later contact is already recorded. The time is kept across changes of role, for
    /// [`Self::had_quorum_within`].
    pub(crate) fn record_quorum_contact(&self, ago: Option<Duration>) {
        let mut seen = self.quorum_seen.lock();
        *seen = (*seen).max(ago.and_then(|ago| Instant::now().checked_sub(ago)));
    }

    /// Returns whether this node has had evidence of a quorum within `span`, in its present role or
    /// an earlier one.
    ///
    /// [`Self::since_quorum_contact`] is not enough, because it covers only the present role: a new
    /// leader has no acknowledgements yet, and a former leader has not yet heard from its
    /// successor.
    pub(crate) fn had_quorum_within(&self, span: Duration) -> bool {
        let is_recent =
            |at: &Mutex<Option<Instant>>| at.lock().is_some_and(|at| at.elapsed() < span);
        is_recent(&self.heard_leader)
            || is_recent(&self.quorum_seen)
            || self.since_quorum_contact().is_some_and(|since| since < span)
    }

    fn was_acked(&self, metrics: &Metrics, span: Duration) -> bool {
        self.voters.load(Ordering::Relaxed) <= 1
            || metrics.last_quorum_acked.is_some_and(|acked| acked.elapsed() < span)
    }

    /// Returns a member's name and addresses, or `None` if `id` is not a member.
    pub(crate) fn address(&self, id: u64) -> Option<Address> {
        self.metrics.borrow_watched().membership_config.get_node(&id).cloned()
    }

    /// Waits until a leader is known and returns its id, or `None` after `limit`.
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
