//! The state that the tasks of a running node share. Each part hides its fields behind methods.

pub(crate) mod admission;
pub(crate) mod batcher;
pub(crate) mod cipher;
pub(crate) mod clearance;
pub(crate) mod clock;
pub(crate) mod disk_space;
pub(crate) mod files;
pub(crate) mod health;
pub(crate) mod in_flight;
pub(crate) mod leadership;
pub(crate) mod links;
pub(crate) mod log_archive;
mod mode;
pub mod options;
pub(crate) mod order_archive;
pub(crate) mod outage;
pub(crate) mod progress;
pub(crate) mod read_queue;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use firstcome_storage::dir::IdentityState;
use firstcome_storage::query::ReadView;
use firstcome_storage::{DataDir, Identity, Log, State};
use openraft::async_runtime::WatchReceiver as _;
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio::task::AbortHandle;
use tokio::time::Instant;

use self::admission::Admission;
use self::batcher::Queued;
use self::clearance::Clearance;
use self::clock::Clock;
use self::disk_space::DiskSpace;
use self::health::Health;
use self::in_flight::InFlightKeys;
use self::leadership::Leadership;
use self::links::Links;
use self::log_archive::LogArchive;
use self::options::Options;
use self::order_archive::OrderArchive;
use self::outage::Outage;
use self::progress::Progress;
use self::read_queue::ReadQueue;
use crate::format::stored;
use crate::format::types::StoredMembership;
use crate::interface::application::Application;
use crate::interface::fatal::{FatalErrorSlot, exit};
use crate::interface::result::{Failure, FailureReason, not_executed};
use crate::network::memory::PeerMemory;
use crate::network::pool::ConnectionPool;
use crate::network::protocol::{Request, Response, Roster};
use crate::network::snapshot_transfer::SnapshotTransfers;
use crate::store::applied::AppliedIndex;
use crate::store::counters::Counters;
use crate::store::state_machine::{Raft, meta_of};

/// How far beyond the end of this node's log a client's requested index may be for the node to wait for
/// it. A cluster never commits this many entries during one such wait.
const REQUESTED_AHEAD_MAX: u64 = 100_000;

/// How often an idle node checks for work even without a new log entry, because its clock may have been
/// changed.
pub(crate) const IDLE_PAUSE: Duration = Duration::from_secs(1);

pub(crate) struct Core {
    pub(crate) options: Options,
    pub(crate) identity: Identity,
    /// Holds the directory's lock for as long as the node lives.
    pub(crate) dir: Mutex<Option<DataDir>>,
    pub(crate) raft: Raft,
    pub(crate) proposals: mpsc::Sender<Queued>,
    pub(crate) log: Log,
    pub(crate) state: State,
    pub(crate) applied: Arc<AppliedIndex>,
    pub(crate) application: Arc<dyn Application>,
    pub(crate) admission: Arc<Admission>,
    pub(crate) in_flight: InFlightKeys,
    pub(crate) leadership: Leadership,
    pub(crate) links: Links,
    pub(crate) progress: Progress,
    pub(crate) read_queue: ReadQueue,
    pub(crate) clock: Clock,
    pub(crate) started: Instant,
    pub(crate) outage: Outage,
    /// Whether this node's cluster is new and has yet to reach its initial feature level. See
    /// [`crate::membership::feature_level`].
    pub(crate) awaits_first_level: AtomicBool,
    pub(crate) disk_space: DiskSpace,
    pub(crate) log_archive: LogArchive,
    pub(crate) cipher: cipher::CipherSlot,
    pub(crate) order_archive: OrderArchive,
    pub(crate) health: Health,
    pub(crate) clearance: Clearance,
    /// Serializes membership changes. The leader holds it from checking the current members until the
    /// change is made.
    pub(crate) membership_lock: tokio::sync::Mutex<()>,
    pub(crate) pool: Arc<ConnectionPool>,
    pub(crate) transfers: Arc<SnapshotTransfers>,
    pub(crate) counters: Arc<Counters>,
    pub(crate) fatal: FatalErrorSlot,
    pub(crate) memory: Arc<PeerMemory>,
    /// The tasks through which this node takes part in its cluster. [`Self::quarantine`] aborts them.
    pub(crate) member_tasks: Mutex<Vec<AbortHandle>>,
}

impl Core {
    pub(crate) const fn id(&self) -> u64 {
        self.identity.node_id
    }

    /// Returns the cluster's membership according to this node's log, including a change that is not
    /// committed yet.
    pub(crate) fn membership(&self) -> Arc<StoredMembership> {
        Arc::clone(&self.leadership.metrics().borrow_watched().membership_config)
    }

    /// Returns whether this node is a voter in the committed membership. While the set of voters is
    /// being changed, it must be among both the old and the new voters.
    pub(crate) fn has_vote(&self) -> bool {
        let metrics = self.leadership.metrics().borrow_watched();
        let halves = metrics.committed_membership_config.membership().get_joint_config();
        !halves.is_empty() && halves.iter().all(|half| half.contains(&self.id()))
    }

    /// Returns the members as of the newest entry in this node's log, along with this node's own id.
    pub(crate) fn roster(&self) -> Roster {
        self.roster_of(&self.membership())
    }

    pub(crate) fn roster_of(&self, membership: &StoredMembership) -> Roster {
        Roster {
            cluster: Some((self.identity.cluster_uuid.clone(), self.identity.incarnation)),
            node_id: Some(self.id()),
            members: membership.nodes().map(|(id, address)| (*id, address.into())).collect(),
            voters: membership.voter_ids().collect(),
        }
    }

    /// Stops Raft and closes the peer port for good, so that this node neither votes nor acknowledges
    /// anything. Its stored data can still be read, and saved as a backup.
    pub(crate) async fn quarantine(&self) {
        self.member_tasks.lock().iter().for_each(AbortHandle::abort);
        self.leadership.quarantine();
        self.memory.is_quarantined.store(true, Ordering::Relaxed);
        drop(tokio::time::timeout(self.options.rpc_timeout, self.raft.shutdown()).await);
    }

    /// Returns whether this node may stand for election: its clock agrees with the voters', it has
    /// not just stepped down over a fault, and it is not suspected to be a clone.
    pub(crate) fn may_lead(&self) -> bool {
        self.clock.is_fit() && !self.leadership.has_given_way() && !self.leadership.is_suspended()
    }

    /// Enables or disables this node's candidacy in openraft, according to [`Self::may_lead`].
    pub(crate) fn update_candidacy(&self) {
        self.raft.runtime_config().elect(self.may_lead());
    }

    /// Sends a request to member `id` on its control connection. Returns `None` if the member is
    /// unknown, or no response arrives within `limit`.
    pub(crate) async fn call(
        &self,
        id: u64,
        request: Request,
        limit: Duration,
    ) -> Option<Response> {
        let address = self.leadership.address(id)?;
        self.pool.control(id, &address).call(request, limit).await.ok()
    }

    /// Runs `f` on a view of this node's applied state. A storage error is fatal to the node.
    pub(crate) fn read<R>(&self, f: impl FnOnce(&ReadView) -> R) -> Result<R, Failure> {
        self.or_fatal(self.state.read(f))
    }

    /// Returns the Raft metadata that is stored with the state. If it cannot be decoded, the
    /// process ends.
    pub(crate) fn meta(&self) -> Result<stored::Meta, Failure> {
        self.or_fatal(meta_of(&self.state.applied()))
    }

    /// Passes a successful read through. Records a storage error as fatal, which ends the process
    /// because no correct answer is possible.
    fn or_fatal<T>(&self, read: Result<T, firstcome_storage::Error>) -> Result<T, Failure> {
        read.map_err(|error| {
            self.fatal.set_storage(&error);
            not_executed(FailureReason::Draining)
        })
    }

    /// Prevents this node from starting again, by recording the reason (`state`) in `node.json`.
    pub(crate) fn forbid_restart(&self, state: IdentityState) {
        if let Some(dir) = self.dir.lock().as_mut()
            && let Err(error) = dir.set_identity(Identity { state, ..self.identity.clone() })
        {
            tracing::error!(%error, ?state, "cannot change the state in node.json");
        }
    }

    pub(crate) fn fail_with_bug(&self, reason: impl Into<String>) {
        self.fatal.set(exit::BUG, reason);
    }

    /// Waits until this node has applied the log `index`. Fails with `RevisionNotReached` after
    /// `limit`.
    pub(crate) async fn wait_index(&self, index: u64, limit: Duration) -> Result<(), Failure> {
        let reached = tokio::time::timeout(limit, self.applied.reached(index)).await;
        reached.map_err(|_| not_executed(FailureReason::RevisionNotReached))
    }

    /// Waits up to `limit` until a client-supplied log index is applied here. It fails at once for
    /// an index far beyond this node's log, which no peer can have reached.
    pub(crate) async fn wait_requested_index(
        &self,
        index: u64,
        limit: Duration,
    ) -> Result<(), Failure> {
        let last = self.leadership.metrics().borrow_watched().last_log_index.unwrap_or(0);
        if index > last.max(self.applied.get()).saturating_add(REQUESTED_AHEAD_MAX) {
            return Err(not_executed(FailureReason::RevisionNotReached));
        }
        self.wait_index(index, limit).await
    }

    /// Waits until this node has applied a feature level at which it sells.
    pub(crate) async fn floor_reached(&self) {
        loop {
            let advanced = self.applied.advanced();
            if !self.is_below_floor() {
                return;
            }
            advanced.await;
        }
    }

    /// Sleeps until the node's uptime is the next multiple of `period`. Periodic tasks that use this
    /// wake up together, which matters because wake-ups are most of an idle node's CPU use.
    pub(crate) async fn next_period(&self, period: Duration) {
        let now = Instant::now();
        let period_ns = period.as_nanos().max(1);
        let passed = Duration::from_nanos_u128((now - self.started).as_nanos() % period_ns);
        tokio::time::sleep_until(now + period - passed).await;
    }

    /// Closes the shop on this node if the application finds that the stored data is out of date.
    pub(crate) fn follow_stale_data(&self) {
        if !self.health.is_stale()
            && let Ok(Some(why)) = self.read(|rows| self.application.why_stale(rows))
        {
            self.health.set_stale(why);
        }
    }

    /// Pauses a polling loop for at least `period`. If `has_work` returns `false`, also waits until
    /// another entry is applied, for [`IDLE_PAUSE`] at most.
    pub(crate) async fn pause(&self, period: Duration, has_work: impl FnOnce(&ReadView) -> bool) {
        let shortest = tokio::time::sleep(period);
        // Subscribe to newly applied entries before reading the rows, so that no change is missed.
        let changed = self.applied.advanced();
        if !self.read(has_work).unwrap_or(false) {
            tokio::select! {
                biased;
                () = changed => {}
                () = self.next_period(IDLE_PAUSE) => {}
            }
        }
        shortest.await;
    }
}
