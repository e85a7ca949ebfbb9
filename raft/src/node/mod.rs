//! The public handle of a node: starts its tasks, and proposes, reads and reports through them.

use firstcome_domain::kernel::version::Level;
use futures_util::future::BoxFuture;
mod catch_up;
mod compaction;
mod damage;
mod history;
#[cfg(simulation)]
pub mod observe;
mod server;
#[cfg(test)]
pub(crate) mod stub;
#[cfg(test)]
mod tests;
mod watchdog;

use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use firstcome_domain::order_archive::{Contents, FileId};
use firstcome_domain::{Command, Millis, Revision, Stamp};
use firstcome_fault::Trigger;
use firstcome_storage::backup::BackupWriter;
use firstcome_storage::cipher::Cipher;
use firstcome_storage::dir::IdentityState;
use firstcome_storage::order_archive::OrderFiles;
use firstcome_storage::query::ReadView;
use firstcome_storage::quorum::QuorumFile;
use firstcome_storage::{DataDir, Identity};
use openraft::async_runtime::WatchReceiver;
use parking_lot::Mutex;
use prometheus_client::registry::Registry;
use tokio::runtime::Handle;
use tokio::task::JoinHandle;

use crate::core::Core;
use crate::core::admission::Admission;
use crate::core::cipher::CipherSlot;
use crate::core::clearance::Clearance;
use crate::core::clock::Clock;
use crate::core::disk_space::DiskSpace;
use crate::core::health::Health;
use crate::core::in_flight::InFlightKeys;
use crate::core::leadership::Leadership;
use crate::core::links::Links;
use crate::core::log_archive::LogArchive;
use crate::core::options::Options;
use crate::core::order_archive::OrderArchive;
use crate::core::outage::Outage;
use crate::core::progress::Progress;
use crate::core::read_queue::ReadQueue;
use crate::core::{batcher, files};
use crate::election::{clock_skew, disk_space, failover, give_way};
use crate::format::stored;
use crate::integrity::{leave, positions, rejoining, repair, scrub, stale, watch};
use crate::interface::application::Application;
use crate::interface::fatal::{DamageKind, FatalErrorSlot, exit};
use crate::interface::mode::{Activity, Mode};
use crate::interface::plan::MembershipChange;
use crate::interface::result::{Failure, FailureReason, Reply, StartError, not_executed};
use crate::interface::status::{ApplicationStatus, ClusterStatus, NodeHash};
use crate::membership::{
    admin, autopilot, bootstrap, clone_check, discovery, feature_level, floor, founders, promotion,
};
use crate::monitor::{hash_check, other_sellers, pings, progress, report};
use crate::network::Dialer;
use crate::network::addresses::Addresses;
use crate::network::client::NetworkFactory;
use crate::network::incompatible::IncompatiblePeers;
use crate::network::listener;
use crate::network::memory::{PeerMemory, Remembered};
use crate::network::pool::ConnectionPool;
use crate::network::protocol::AdminRequest;
use crate::network::snapshot_transfer::SnapshotTransfers;
use crate::read_index;
use crate::recovery::damage::DamageRecord;
use crate::recovery::{backup, log_archive, order_archive};
use crate::store::applied::AppliedIndex;
use crate::store::counters::Counters;
use crate::store::log_store::LogStore;
use crate::store::state_machine::Raft;
use crate::store::state_machine::StateMachine;
use crate::write::{outage, propose, scheduler};

/// A running node; cheap to clone.
#[derive(Clone)]
pub struct Node {
    pub(crate) core: Arc<Core>,
    tasks: Arc<Mutex<Vec<JoinHandle<()>>>>,
}

impl Node {
    /// Opens the data directory, joins or forms the cluster, and starts the node. Returns as soon as the
    /// node can accept requests, even if there is no leader yet.
    ///
    /// All of the node's tasks run on the runtime that polls this call. The node's methods may be called
    /// from any runtime.
    pub fn start(
        options: Options,
        application: impl Application,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        Self::start_boxed(options, Arc::new(application))
    }

    /// Starts a node, returning a boxed future.
    ///
    /// A future is compiled where it is boxed or awaited. Boxing it in a function that is not
    /// generic keeps openraft and the peer network in this crate, instead of a copy in each caller.
    fn start_boxed(
        mut options: Options,
        application: Arc<dyn Application>,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        Box::pin(async move {
            discovery::run(&options).await?;
            let damage = repair::resume(&mut options).await?;
            match Self::open(options.clone(), application, damage).await {
                Err(error) => Err(leave::after_failed_start(&options, error).await),
                Ok(node) => {
                    repair::catch_up(&node.core).await;
                    Ok(node)
                }
            }
        })
    }

    /// Opens or bootstraps the data directory, and starts Raft, the peer listener if any, and the
    /// node's background tasks. Refuses to start if the node was removed, has diverged or has
    /// formed a second cluster by mistake, or if a restore or recovery was interrupted.
    async fn open(
        options: Options,
        application: Arc<dyn Application>,
        damage: Option<DamageRecord>,
    ) -> Result<Self, StartError> {
        let config = raft_config(&options)?;
        bootstrap::refuse_if_formed_twice(&options)?;
        let mut listener = listener::open(&options).await?;
        options.starting.waits_for("it is reading its files");
        let dir = if DataDir::is_vacant_on(&*options.disk, &options.data_dir)? {
            tokio::select! {
                biased;
                dir = bootstrap::first_start(&options, listener.as_mut()) => dir?,
                removed = repair::watch_joining(&options, damage.as_ref()) => return Err(removed),
            }
        } else {
            let disk = Arc::clone(&options.disk);
            let pages = &options.starting.pages;
            DataDir::open_lazy(disk, &options.data_dir, pages, options.verify)?
        };
        let identity = check_identity(&dir, &options)?;
        let (log, state) = files::open(&dir, &options)?;
        files::align(&dir, &log, &state)?;

        if options.skip_failed_commands {
            state.skip_failed_commands();
        }
        let fatal = FatalErrorSlot::default();
        let hook = fatal.clone();
        state.on_failure(Box::new(move |error| hook.set_storage(error)));
        let hook = fatal.clone();
        log.on_failure(Box::new(move |error| hook.set_storage(error)));
        let applied = Arc::<AppliedIndex>::default();
        let cluster = Some((identity.cluster_uuid.clone(), identity.incarnation));
        let remembered =
            Remembered::read(dir.disk(), dir.path()).filter(|it| it.roster.cluster == cluster);
        let memory = Arc::new(PeerMemory::new(
            remembered.unwrap_or_default(),
            (log.clone(), state.clone()),
            Arc::clone(&applied),
            fatal.clone(),
        ));
        let dialer = Dialer {
            memory: Arc::downgrade(&memory),
            cluster_uuid: identity.cluster_uuid.clone(),
            incarnation: identity.incarnation,
            node_id: identity.node_id,
            dial: options.dial.clone(),
            addresses: Addresses::new(&options.peers),
            connect_timeout: options.connect_timeout,
            silence_max: options.patience(),
            keys: options.peer_keys.clone(),
            fatal: fatal.clone(),
            incompatible_peers: IncompatiblePeers::default(),
            runtime: Handle::current(),
        };
        let pool = Arc::new(ConnectionPool::new(dialer.clone()));
        let transfers = Arc::<SnapshotTransfers>::default();
        let factory = NetworkFactory {
            dialer,
            pool: Arc::clone(&pool),
            transfers: Arc::clone(&transfers),
            rpc_timeout: options.rpc_timeout,
            chunk_timeout: options.chunk_timeout,
        };
        let counters = Arc::<Counters>::default();
        let machine = StateMachine::open(
            state.clone(),
            Arc::clone(&applied),
            fatal.clone(),
            Arc::clone(&counters),
            Arc::clone(&application),
        )?;
        let store = LogStore::new(log.clone(), fatal.clone(), Arc::clone(&counters));
        let raft = Raft::new(identity.node_id, config, factory, store, machine).await.map_err(
            |error| match fatal.first() {
                Some((code, reason)) => StartError::Failed { code, reason },
                None => StartError::Raft(error.to_string()),
            },
        )?;
        let (read_queue, rounds) = ReadQueue::new();
        let (proposals, proposed) = tokio::sync::mpsc::channel(batcher::QUEUE_MAX);
        let clock_max = i64::try_from(options.clock_max.as_millis()).unwrap_or(i64::MAX);
        let clock = Clock::new(options.clock_offset_ms, clock_max);
        let outage = Outage::new(QuorumFile::of(&dir), state.applied().now, clock.wall());
        let core = Arc::new(Core {
            leadership: Leadership::new(identity.node_id, &raft, options.election_max),
            links: Links::new(options.patience()),
            progress: Progress::default(),
            clock,
            started: tokio::time::Instant::now(),
            outage,
            awaits_first_level: AtomicBool::new(identity.first_level > Some(state.level().0)),
            disk_space: DiskSpace::new(options.disk_low_bytes),
            health: Health::default(),
            clearance: Clearance::new(log.last_index().unwrap_or(0).max(applied.get())),
            membership_lock: tokio::sync::Mutex::default(),
            log_archive: LogArchive::default(),
            cipher: CipherSlot::default(),
            order_archive: OrderArchive::new(OrderFiles::of(&dir)),
            dir: Mutex::new(Some(dir)),
            pool,
            transfers,
            applied,
            fatal,
            admission: Arc::new(Admission::new(options.admission_queue)),
            in_flight: InFlightKeys::default(),
            memory,
            member_tasks: Mutex::default(),
            read_queue,
            proposals,
            counters,
            identity,
            raft,
            log,
            state,
            options,
            application,
        });
        core.health.disk.lock().repairs =
            if core.options.peer_keys.has_certificate() { None } else { Some(core.options.repair) };
        scrub::report_repairs(&core);
        let old_id = damage.as_ref().and_then(|record| record.roster.node_id);
        match damage {
            Some(record) if record.kind == DamageKind::Stale => {
                core.health.set_stale(record.reason);
            }
            Some(record) => *core.health.repair.lock() = Some(record.reason),
            None => stale::check(&core).await?,
        }
        core.health.set_awaited_vote(promotion::intention(&core.options));
        core.follow_stale_data();
        let has_peer_port = listener.is_some();
        let checks_for_clones = has_peer_port || core.options.awaits_original_search;
        core.leadership.set_suspended(checks_for_clones && bootstrap::is_initialized(&core.log));
        let mut tasks = vec![
            tokio::spawn(batcher::run(
                core.raft.clone(),
                proposed,
                core.options.idle_threads.clone(),
            )),
            tokio::spawn(feature_level::run(Arc::clone(&core))),
            tokio::spawn(floor::run(Arc::clone(&core))),
            tokio::spawn(outage::run(Arc::clone(&core))),
            tokio::spawn(disk_space::run(Arc::clone(&core))),
            tokio::spawn(scheduler::run(Arc::clone(&core))),
            tokio::spawn(compaction::run(Arc::clone(&core))),
            tokio::spawn(autopilot::finish_joint_changes(Arc::clone(&core))),
            tokio::spawn(clock_skew::run(Arc::clone(&core))),
            tokio::spawn(watchdog::run(Arc::clone(&core))),
            tokio::spawn(admin::announce(Arc::clone(&core))),
            tokio::spawn(autopilot::lead(Arc::clone(&core))),
            tokio::spawn(autopilot::watch_disk(Arc::clone(&core))),
            tokio::spawn(failover::run(Arc::clone(&core))),
            tokio::spawn(pings::run(Arc::clone(&core))),
            tokio::spawn(progress::run(Arc::clone(&core))),
            tokio::spawn(progress::catch_up(Arc::clone(&core))),
            tokio::spawn(give_way::run(Arc::clone(&core))),
            tokio::spawn(order_archive::run(Arc::clone(&core))),
            tokio::spawn(hash_check::run(Arc::clone(&core))),
            tokio::spawn(positions::report(Arc::clone(&core))),
            tokio::spawn(positions::keep_saved(Arc::clone(&core))),
            tokio::spawn(scrub::run(Arc::clone(&core))),
            tokio::spawn(rejoining::forget_finished(Arc::clone(&core))),
            tokio::spawn(stale::keep_checking(Arc::clone(&core))),
        ];
        let joins_as_voter = core.options.join.as_ref().is_some_and(|join| !join.as_learner);
        if joins_as_voter || core.health.awaits_vote() {
            tasks.push(tokio::spawn(promotion::become_voter(Arc::clone(&core))));
        }
        if let Some(old_id) = old_id {
            tasks.push(tokio::spawn(rejoining::leave_if_given_up(Arc::clone(&core), old_id)));
        }
        if let Some(listener) = listener {
            tasks.push(tokio::spawn(server::run(Arc::clone(&core), listener)));
        }
        if core.options.forms_or_joins {
            tasks.push(tokio::spawn(founders::run(Arc::clone(&core))));
        }
        if checks_for_clones {
            tasks.push(tokio::spawn(clone_check::run(Arc::clone(&core), has_peer_port)));
        }
        *core.member_tasks.lock() = tasks.iter().map(JoinHandle::abort_handle).collect();
        // The following tasks keep running when the node is quarantined.
        tasks.push(tokio::spawn(read_index::run(Arc::clone(&core), rounds)));
        tasks.push(tokio::spawn(watch::run(Arc::clone(&core))));
        if !core.options.archive.dir.is_empty() && !core.is_in(Mode::Stale) {
            tasks.push(tokio::spawn(log_archive::run(Arc::clone(&core))));
        }
        let node = Self { core, tasks: Arc::new(Mutex::new(tasks)) };
        // Do not register the process-wide fault-injection handlers in a simulation. It runs many nodes
        // in one process, and calls each of them directly.
        if firstcome_fault::is_installed() && !cfg!(simulation) {
            node.register_fault_triggers();
        }
        let core = &node.core;
        bootstrap::initialize(&core.options, core.id(), &core.log, &core.raft).await?;
        tracing::info!(
            cluster = core.identity.cluster_uuid,
            id = core.id(),
            name = core.identity.name,
            "node started"
        );
        Ok(node)
    }

    /// Registers the handlers through which a fault-injection build's control socket forces an
    /// election or a snapshot. They fail once the node is gone.
    fn register_fault_triggers(&self) {
        let runtime = Handle::current();
        let core = Arc::downgrade(&self.core);
        let node = move || {
            let core = core.upgrade().ok_or("the node has ended")?;
            Ok::<_, String>(Self { core, tasks: Arc::default() })
        };
        let handle = runtime.clone();
        let found = node.clone();
        firstcome_fault::on_trigger(Trigger::Elect, move || {
            let elected = handle.block_on(found()?.core.raft.trigger().elect(false));
            elected.map_err(|error| error.to_string())
        });
        firstcome_fault::on_trigger(Trigger::Snapshot, move || {
            runtime.block_on(node()?.snapshot()).map(drop).map_err(|error| error.to_string())
        });
    }

    /// Proposes a command through the leader; returns after a majority made it durable and the
    /// leader applied it.
    pub async fn propose(&self, command: impl Borrow<Command>) -> Result<Reply, Failure> {
        self.propose_boxed(command.borrow()).await
    }

    /// Proposes a command through the leader and waits for its outcome, or answers from local state
    /// where no log entry is needed. Refuses while the node is stopping or overloaded, or if the
    /// command adds rows while most disks are almost full. The future is boxed so that it is
    /// compiled only in this crate, as in [`Self::start_boxed`].
    fn propose_boxed<'a>(&'a self, command: &'a Command) -> BoxFuture<'a, Result<Reply, Failure>> {
        Box::pin(propose::propose(&self.core, command))
    }

    /// Answers a command from local rows, as [`Self::propose`] would, without writing to the log.
    /// `None` if there is no such early answer, or `is_wanted` rejects it.
    pub async fn answer_early(
        &self,
        command: &Command,
        is_wanted: propose::Wanted,
    ) -> Option<Reply> {
        propose::only_early(&self.core, command, is_wanted).await
    }

    /// Gets a read index from the leader and waits until it is applied here, so that later reads
    /// see everything decided before the call. Returns the applied revision. Fails if no quorum
    /// confirms the index, or this node does not catch up in time.
    pub fn linearize(&self) -> BoxFuture<'_, Result<Revision, Failure>> {
        Box::pin(read_index::linearize(&self.core))
    }

    /// Returns whether reads here are known to see everything that was decided before `instant`.
    pub fn is_current_since(&self, instant: std::time::Instant) -> bool {
        self.core.read_queue.fresh_since().is_some_and(|asked_at| asked_at > instant)
    }

    /// Waits until this node has applied `revision`. Fails with `RevisionNotReached` after `limit`,
    /// or at once if the revision is far ahead of the log.
    pub async fn wait_applied(&self, revision: Revision, limit: Duration) -> Result<(), Failure> {
        self.core.wait_requested_index(revision.get(), limit).await
    }

    /// Pauses a polling loop for at least `period`. If `has_work` returns `false`, also waits until
    /// another entry is applied, for a second at most.
    pub async fn pause(&self, period: Duration, has_work: impl FnOnce(&ReadView) -> bool) {
        self.core.pause(period, has_work).await;
    }

    /// Runs `f`, which must be quick, on a view of this node's applied state. A storage error stops
    /// the node.
    pub fn read<R>(&self, f: impl FnOnce(&ReadView) -> R) -> Result<R, Failure> {
        self.core.read(f)
    }

    /// Returns the feature level that this node has applied.
    pub fn level(&self) -> Level {
        self.core.state.level()
    }

    /// Waits until the shop's feature level is one at which this node sells. It then stays so.
    pub fn floor_reached(&self) -> BoxFuture<'_, ()> {
        Box::pin(self.core.floor_reached())
    }

    /// Waits as long for [`Self::floor_reached`] as a user's command would, and fails as it would.
    pub fn require_floor(&self) -> BoxFuture<'_, Result<(), Failure>> {
        Box::pin(propose::require_floor(&self.core))
    }

    /// Returns the index and the timestamp of the last log entry that this node has applied.
    pub fn applied(&self) -> Stamp {
        let applied = self.core.state.applied();
        Stamp { revision: applied.revision.unwrap_or_default(), now: applied.now }
    }

    /// Returns the timestamp that a new log entry would get now, for use in countdowns. It is never
    /// earlier than that of the last applied entry. If this node's clock is wrong, uses the median of
    /// the voters' clocks instead, because new entries are timestamped by a voter.
    pub fn log_time(&self) -> Millis {
        let core = &self.core;
        let now = if core.clock.is_fit() {
            core.clock.now()
        } else {
            let offset = core.clock.offset_ms();
            Millis::new((core.clock.wall() - offset).max(0))
        };
        now.max(core.state.applied().now)
    }

    /// Returns the cluster's status. With `local`, uses only what this node knows. Otherwise asks
    /// every member for its report, and fails if no leader is known.
    pub async fn cluster(&self, local: bool) -> Result<ClusterStatus, Failure> {
        report::status(&self.core, local).await
    }

    /// Returns the cluster status for planning a change, after waiting briefly for unready members
    /// to catch up. The status may still show unready members.
    pub async fn settled_cluster(&self) -> Result<ClusterStatus, Failure> {
        report::settled(&self.core).await
    }

    /// Asks every member for its report, even when there is no leader.
    pub async fn poll_members(&self) -> ClusterStatus {
        report::poll_members(&self.core, false).await
    }

    /// Makes every member reload its certificates, and collects the reports.
    pub async fn reload_certificates(&self) -> ClusterStatus {
        report::reload_all(&self.core).await
    }

    /// Returns the leader's name, if this node knows it. This is cheap, because no other member is
    /// asked.
    pub fn leader_name(&self) -> Option<String> {
        let leader = self.core.leadership.leader()?;
        let metrics = self.core.leadership.metrics().borrow_watched();
        metrics.membership_config.get_node(&leader).map(|node| node.name.clone())
    }

    /// Whether this node leads, as far as it can tell, and a majority heard from it lately.
    pub fn is_leader(&self) -> bool {
        self.core.leadership.leader() == Some(self.core.id())
    }

    /// Returns whether this node has heard from a leader within the last `span`. If not, its data may
    /// be out of date by more than `span`.
    pub fn heard_leader_within(&self, span: Duration) -> bool {
        self.core.leadership.leader_within(span).is_some()
    }

    /// Returns whether this node has had evidence of a quorum within `span`, even if it knows no
    /// leader right now.
    pub fn had_quorum_within(&self, span: Duration) -> bool {
        self.core.leadership.had_quorum_within(span)
    }

    /// Whether this node knows a leader, or learns of one before `limit` has passed.
    pub async fn finds_leader_within(&self, limit: Duration) -> bool {
        self.core.leadership.wait_leader(limit).await.is_some()
    }

    /// Returns the REST API address that this node advertises, from its own options.
    pub fn api_address(&self) -> &str {
        &self.core.options.api
    }

    /// This node's id in the cluster.
    pub fn id(&self) -> u64 {
        self.core.id()
    }

    /// The UUID of the cluster.
    pub fn cluster_uuid(&self) -> &str {
        &self.core.identity.cluster_uuid
    }

    /// Returns the cluster's incarnation, a number that starts at 0 and rises with each restore or
    /// recovery.
    pub fn incarnation(&self) -> u32 {
        self.core.identity.incarnation
    }

    /// This node's name.
    pub fn name(&self) -> &str {
        &self.core.identity.name
    }

    /// Returns the state hash of each member at `revision`, which defaults to the latest committed
    /// revision.
    pub async fn hashes(
        &self,
        revision: Option<Revision>,
    ) -> Result<(Revision, Vec<NodeHash>), Failure> {
        let revision = match revision {
            Some(revision) => revision,
            None => self.linearize().await?,
        };
        Ok((revision, hash_check::of_all_members(&self.core, revision.get()).await))
    }

    /// Returns whether this node may perform `activity` now, that is, whether it is in no restricting
    /// state (mode) that forbids it.
    pub fn may(&self, activity: Activity) -> bool {
        self.core.may(activity)
    }

    /// Returns whether `mode`, a restricting state such as `Leaderless` or `Drained`, currently applies
    /// to this node. To learn whether the node may perform an activity, use [`Self::may`].
    pub fn is_in(&self, mode: Mode) -> bool {
        self.core.is_in(mode)
    }

    /// Returns whether this node should send mail, deliver webhooks and move money now: it leads, and
    /// its modes allow that.
    pub fn runs_effects(&self) -> bool {
        self.is_leader() && self.may(Activity::RunEffects)
    }

    /// Returns the reasons why this node should not take traffic, such as being drained or having no
    /// leader. The result is empty if the node is ready.
    pub fn not_ready(&self) -> Vec<String> {
        let modes = self.core.obstacles(Activity::TakeTraffic);
        let mut reasons: Vec<String> = modes.map(|mode| self.core.describe(mode)).collect();
        reasons.dedup();
        reasons
    }

    /// Returns whether other members may be serving clients: one reports that it is ready, or the
    /// silent ones could form a majority. A member that refuses connections counts as stopped.
    pub fn others_may_serve(&self) -> BoxFuture<'_, bool> {
        Box::pin(other_sellers::others_may_serve(&self.core))
    }

    /// Publishes this node's value of a setting that all members should share, so that they can be
    /// compared. `description` must contain no secrets; `None` means that the setting is unset.
    pub fn describe_setting(&self, name: &str, description: Option<String>) {
        let mut all = self.core.health.settings.lock();
        match description {
            Some(description) => all.insert(name.to_owned(), description),
            None => all.remove(name),
        };
    }

    /// Collects the settings that members published with `describe_setting`, by member name and
    /// then by setting. Omits members that do not respond.
    pub fn poll_settings(&self) -> BoxFuture<'_, BTreeMap<String, BTreeMap<String, String>>> {
        Box::pin(report::settings(&self.core))
    }

    /// Returns whether a majority of the voters seems to have a different master key than this node.
    /// This is only a hint: to tell whose key is wrong, check the cluster's stored record of master key
    /// versions.
    pub fn peers_have_other_key(&self) -> bool {
        self.core.pool.incompatible_peers().have_other_key()
    }

    /// Returns what needs an operator's attention although this node works; empty if there is
    /// nothing.
    pub fn warnings(&self) -> Vec<String> {
        report::warnings(&self.core)
    }

    /// Adds the node that listens at `peer` (started with an empty directory and without
    /// `--bootstrap`, waiting to be added) as a learner; returns its new id.
    pub async fn add_member(
        &self,
        name: String,
        api: String,
        peer: String,
    ) -> Result<u64, Failure> {
        admin::send_to_leader(&self.core, AdminRequest::Add(stored::Address { name, api, peer }))
            .await
    }

    /// Changes a member's API and peer addresses. The member must already be reachable at its new peer
    /// address.
    pub async fn move_member(&self, id: u64, api: String, peer: String) -> Result<(), Failure> {
        admin::send_to_leader(&self.core, AdminRequest::Move { id, api, peer }).await.map(drop)
    }

    /// Has the leader make a membership change, such as a promotion or removal. Fails if the leader's
    /// check with [`ClusterStatus::plan`] refuses the change.
    pub async fn change(&self, change: MembershipChange) -> Result<(), Failure> {
        admin::send_to_leader(&self.core, AdminRequest::Change(change)).await.map(drop)
    }

    /// Marks this node as drained, so that clients go to other nodes before it stops. Does not
    /// check whether the cluster can spare it.
    pub fn drain(&self) {
        self.core.health.set_drained(true);
    }

    /// Applies `change` to the application's part of this node's status report.
    pub fn update_status(&self, change: impl FnOnce(&mut ApplicationStatus)) {
        change(&mut self.core.health.notes.lock());
    }

    /// Returns the description of a named fault of this node, if it has that fault.
    pub fn condition(&self, name: &str) -> Option<String> {
        self.core.health.conditions().remove(name)
    }

    /// Records a named fault of this node, or clears it with `None`. Every member can then see it
    /// in [`crate::Member::conditions`].
    pub fn set_condition(&self, name: &str, description: Option<String>) {
        self.core.health.set_condition(name, description);
    }

    /// Transfers leadership to `to`, or by default to the eligible voter with the longest log, and waits
    /// until that voter has taken over.
    pub async fn transfer_leader(&self, to: Option<u64>) -> Result<u64, Failure> {
        admin::send_to_leader(&self.core, AdminRequest::Transfer(to)).await
    }

    /// Saves all state that this node has applied to disk, and returns the revision saved. Also asks
    /// Raft to advance its snapshot position to that revision, and to purge the log entries that need
    /// not be retained. Raft does both shortly afterwards.
    pub async fn snapshot(&self) -> Result<Revision, Failure> {
        let state = self.core.state.clone();
        let saved = files::spawn_blocking(move || state.checkpoint()).await;
        let stopped = || not_executed(FailureReason::Draining);
        let saved = saved.map_err(|_| stopped())?.map_err(|error| {
            self.core.fatal.set_storage(&error);
            stopped()
        })?;
        compaction::mark_and_purge(&self.core).await.map_err(|()| stopped())?;
        Ok(saved.revision.unwrap_or_default())
    }

    /// Opens a consistent snapshot of this node's applied state, and returns a writer that yields
    /// it as a backup file, part by part.
    pub async fn backup(&self) -> Result<BackupWriter, Failure> {
        backup::open(&self.core).await
    }

    /// Gives the node the keys that encrypt its backups and its log archive. It writes neither without
    /// them.
    pub fn set_cipher(&self, cipher: Arc<dyn Cipher>) {
        self.core.cipher.set(cipher);
    }

    /// Packs `contents` as order archive file `number`, stores it, and sends it to all members.
    /// Returns its id once this node and a majority have it, or `None` if that fails.
    pub async fn store_archive_file(&self, number: u64, contents: Contents) -> Option<FileId> {
        order_archive::distribute(&self.core, number, contents).await
    }

    /// Returns whether no order archive file is known to be missing or damaged on this node.
    pub fn has_order_archive(&self) -> bool {
        self.core.order_archive.is_complete()
    }

    /// Reads and decodes an order archive file. If it is missing or damaged here, marks it to be
    /// fetched from a peer and returns `None`.
    pub async fn read_archive_file(&self, id: FileId) -> Option<Contents> {
        self.core.order_archive.read(id, OrderFiles::contents).await
    }

    /// Asks every member whether its copies of the order archive files `ids` are intact. Returns each
    /// member's name, with one flag per file, or `None` if the member did not respond.
    pub async fn check_archive_files(&self, ids: &[FileId]) -> Vec<(String, Option<Vec<bool>>)> {
        order_archive::check_all(&self.core, ids).await
    }

    /// Registers the current metrics of this node.
    pub fn register_metrics(&self, registry: &mut Registry) {
        crate::monitor::metrics::register(&self.core, registry);
    }

    /// Shuts the node down: stops taking requests, transfers leadership, archives the log, saves a
    /// checkpoint and closes the files.
    pub async fn shutdown(&self) {
        let core = &self.core;
        core.admission.drain();
        if core.leadership.is_leader() {
            drop(admin::transfer_leadership(core, None).await);
        }
        let quiet = core.admission.wait_idle();
        drop(tokio::time::timeout(core.options.admission_deadline, quiet).await);
        if let Err(error) = core.raft.shutdown().await {
            tracing::warn!(%error, "raft did not stop cleanly");
        }
        core.pool.stop();
        for task in self.tasks.lock().drain(..) {
            task.abort();
        }
        if !core.options.archive.dir.is_empty() {
            log_archive::flush(core).await;
        }
        if let Err(error) = positions::save(core).await {
            tracing::warn!(%error, "cannot save what this node knows of the other members");
        }
        let state = core.state.clone();
        let log = core.log.clone();
        let closed = files::spawn_blocking(move || {
            let closed = state.close();
            log.close();
            closed
        })
        .await;
        if let Ok(Err(error)) = closed {
            tracing::error!(%error, "the last checkpoint failed; the log still has everything");
        }
        // Release the directory's lock last, so that its next owner finds the log and the state closed.
        drop(core.dir.lock().take());
    }

    /// Waits for a fatal error, and returns its exit code and message. If the node was removed from
    /// its cluster, first records that in `node.json`, which prevents a restart.
    pub async fn failed(&self) -> (i32, String) {
        let (code, reason) = self.core.fatal.wait().await;
        if code == exit::REMOVED {
            self.core.forbid_restart(IdentityState::Removed);
        }
        (code, reason)
    }
}

fn check_identity(dir: &DataDir, options: &Options) -> Result<Identity, StartError> {
    let identity = dir.identity().clone();
    if identity.state == IdentityState::Removed {
        return Err(StartError::Removed);
    }
    if identity.state == IdentityState::Diverged {
        let reason = "the state of this node was found to differ from the majority's".to_owned();
        return Err(StartError::Failed { code: exit::CORRUPT, reason });
    }
    if identity.state == IdentityState::Restoring {
        return Err(StartError::Storage(firstcome_storage::Error::Foreign {
            path: options.data_dir.clone(),
            detail: "restoring a backup was cut short here: empty it, and restore again".to_owned(),
        }));
    }
    if identity.state == IdentityState::Recovering {
        return Err(StartError::Storage(firstcome_storage::Error::Foreign {
            path: options.data_dir.clone(),
            detail: "`firstcome recover apply` was interrupted: run it again".to_owned(),
        }));
    }
    if identity.name != options.name {
        return Err(StartError::Storage(firstcome_storage::Error::Foreign {
            path: options.data_dir.clone(),
            detail: format!("it belongs to node {}, not {}", identity.name, options.name),
        }));
    }
    bootstrap::pin_certificate(options, identity.node_id)?;
    Ok(identity)
}

/// Builds openraft's configuration from the node's options.
fn raft_config(options: &Options) -> Result<Arc<openraft::Config>, StartError> {
    let ms = |d: Duration| u64::try_from(d.as_millis()).unwrap_or(u64::MAX);
    let config = openraft::Config {
        cluster_name: options.cluster_name.clone(),
        heartbeat_interval: ms(options.heartbeat),
        heartbeat_min_interval: Some(ms(options.heartbeat)),
        election_timeout_min: ms(options.election_min),
        election_timeout_max: ms(options.election_max),
        enable_pre_vote: Some(true),
        // openraft's own check for quorum loss is disabled, because a single lost packet could trigger
        // it on a leader that is far from its followers. The module `election::give_way` handles quorum
        // loss instead.
        quorum_loss_probe_interval: None,
        enable_leader_restore: Some(false),
        allow_log_reversion: Some(false),
        // Elections stay off until the clock check has passed, because a node whose clock is wrong must
        // not lead.
        enable_elect: false,
        max_payload_entries: 2048,
        max_append_entries: Some(4096),
        api_batch_capacity: Some(4096),
        api_channel_size: Some(16_384),
        state_machine_channel_size: Some(1024),
        snapshot_policy: openraft::SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: u64::MAX,
        purge_batch_size: 1,
        replication_lag_threshold: 10_000_000,
        removed_leader_step_down: openraft::StepDownPolicy::After(500),
        install_snapshot_timeout: ms(options.chunk_timeout),
        // Keep the retry backoff for an unreachable follower well below the deadline of a write. A
        // follower that comes back counts towards the majority from its first heartbeat, but gets no
        // entries until the backoff is over, so writes that need it must wait that long.
        backoff: Some("100ms 200ms 400ms ...800ms".to_owned()),
        ..openraft::Config::default()
    };
    config.validate().map(Arc::new).map_err(|error| StartError::Settings(error.to_string()))
}
