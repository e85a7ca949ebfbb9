//! A node whose Raft task stops, whose peers are gone, or whose peers accept a request and ignore
//! it.

use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use firstcome_domain::command::{OrderConfirm, Tick};
use firstcome_domain::receipt::{ReceiptKey, ReceiptScope};
use firstcome_domain::{Action, Actor, OrderId, Outcome, Refusal, Role, UserId};
use firstcome_sim_disk::SimDisk;
use openraft::ChangeMembers::AddVoterIds;
use openraft::raft::AppendEntriesRequest;
use tempfile::TempDir;
use tokio::sync::{Notify, mpsc};

use super::*;
use crate::Executed;
use crate::format::type_config::{AppendRequest, ServerMetrics};
use crate::format::types::{Address, Vote};
use crate::interface::application::{EarlyAnswer, Idle};
use crate::interface::fatal::exit;
use crate::network::protocol::{Channel, PeerError, Request, Response};
use crate::network::stream::Connection;
use crate::node::stub::{self, DEADLINE};

async fn alone() -> (TempDir, Node) {
    let folder = tempfile::tempdir().unwrap();
    let mut options = stub::lone_options(folder.path().join("n1"));
    options.peer_keys = stub::keys();
    options.bootstrap = true;
    let node = Node::start(options, Idle).await.unwrap();
    (folder, node)
}

fn peer(name: &str, peer: &str) -> crate::Peer {
    crate::Peer { name: name.to_owned(), api: String::new(), peer: peer.to_owned() }
}

fn tick() -> Command {
    Command::by_node(Action::Tick(Tick))
}

/// Proposes a tick until one is committed.
async fn decides(node: &Node) {
    let deciding = async { while node.propose(tick()).await.is_err() {} };
    tokio::time::timeout(DEADLINE, deciding).await.expect("a decision");
}

/// Story: the task that watches Raft just returned when Raft's channel closed, and the process kept
/// running without Raft.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_node_exits_with_70_if_raft_stops_unexpectedly() {
    let (_folder, node) = alone().await;
    decides(&node).await;
    node.core.raft.shutdown().await.unwrap();
    let ended = tokio::time::timeout(DEADLINE, node.failed()).await;
    let (code, reason) = ended.expect("the node notices");
    assert_eq!(code, exit::BUG);
    assert!(reason.starts_with("raft stopped: "), "{reason}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_graceful_shutdown_is_not_reported_as_a_failure() {
    let (_folder, node) = alone().await;
    decides(&node).await;
    node.shutdown().await;
    let ended = tokio::time::timeout(Duration::from_millis(300), node.failed()).await;
    assert!(ended.is_err(), "{ended:?}");
}

/// Story: a peer's forwarded bytes entered the log unchecked, and every node that applied them
/// stopped.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forwarded_bytes_that_are_not_a_valid_command_never_enter_the_log() {
    let (_folder, node) = alone().await;
    decides(&node).await;
    let (tell, told) = tokio::sync::oneshot::channel();
    let answer = move |result| drop(tell.send(result));
    propose::accept_forwarded(&node.core, Bytes::from_static(b"\xff none"), answer).await;
    let told = tokio::time::timeout(DEADLINE, told).await.expect("an answer").unwrap();
    assert_eq!(told.unwrap_err(), PeerError::NotLeader);
    decides(&node).await;
}

/// Story: an unreadable row was treated as empty, so the ids of former members looked unused.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unreadable_raft_metadata_stops_the_node_as_corrupt() {
    let (_folder, node) = alone().await;
    decides(&node).await;
    node.core.state.apply(&[], Bytes::from_static(b"\x01")).unwrap();
    assert!(node.core.meta().is_err());
    assert!(!server::is_removed(&node.core, 9));
    let (code, reason) = node.failed().await;
    assert_eq!(code, exit::CORRUPT, "{reason}");
    assert!(reason.contains("raft's own row"), "{reason}");
}

/// Story: openraft reads the last snapshot while it starts, and a disk failure at that point was
/// reported as a bug, with exit code 70 (found by simulation, seed 1234).
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_disk_failure_during_startup_is_reported_as_an_io_error_not_a_bug() {
    let disk = SimDisk::new();
    let options = |disk: &SimDisk| {
        let mut options = stub::lone_options("/data".into());
        options.bootstrap = true;
        options.disk = Arc::new(disk.clone());
        options.checkpoint_interval = DEADLINE;
        options
    };
    let node = Node::start(options(&disk), Idle).await.unwrap();
    decides(&node).await;
    node.snapshot().await.unwrap();
    // Entries that are decided but not checkpointed are applied again while Raft starts.
    for _ in 0..20 {
        decides(&node).await;
    }
    let stopped = disk.copy();
    node.shutdown().await;
    let mut failed = Vec::new();
    for call in 1..200 {
        let disk = stopped.copy();
        disk.fail_call(call, 5);
        match Node::start(options(&disk), Idle).await {
            Ok(node) => {
                let is_beyond = !disk.has_failed();
                node.shutdown().await;
                if is_beyond {
                    break;
                }
            }
            Err(StartError::Storage(firstcome_storage::Error::Io { .. })) => failed.push("open"),
            Err(StartError::Failed { code: exit::IO, .. }) => failed.push("raft"),
            Err(other) => panic!("call {call}: {other:?}"),
        }
    }
    assert!(failed.contains(&"open") && failed.contains(&"raft"), "{failed:?}");
}

/// Story: connections to members that were removed stayed for as long as the process.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_connection_to_a_non_member_is_closed_after_its_pending_request_completes() {
    let (_folder, node) = alone().await;
    decides(&node).await;
    let mut listener = stub::listener().await;
    let peer = listener.address();
    let removed = Address { name: "n9".to_owned(), api: String::new(), peer };
    let link = node.core.pool.control(9, &removed);
    let asked = tokio::spawn(async move { link.call(Request::Clock, DEADLINE).await });
    let until_closed = async {
        let (mut reader, mut writer) = listener.accept().await;
        let hello = stub::read_hello(&mut reader).await?;
        assert_eq!(hello.channel, Channel::Control);
        stub::welcome(&mut writer).await?;
        let question: Vec<(u64, Request)> = reader.expect(DEADLINE).await?;
        let answer: Vec<_> = question.iter().map(|(id, _)| (*id, clock(1))).collect();
        writer.write_within(&answer, DEADLINE).await?;
        while reader.read_bytes().await?.is_some() {}
        std::io::Result::Ok(())
    };
    let closed = tokio::time::timeout(DEADLINE, until_closed).await;
    closed.expect("the link of a node that is no member is closed").unwrap();
    assert_eq!(asked.await.unwrap(), Ok(clock(1)), "a question under way keeps its link");
}

const fn clock(now: i64) -> Response {
    Response::Clock { now, is_disk_low: false }
}

/// Starts a leader, and a voter that acknowledges everything but does nothing. `told` is notified
/// when the voter is asked to take over leadership.
async fn with_idle_voter(told: Arc<Notify>) -> (TempDir, Node, JoinHandle<()>) {
    with_idle_voter_and(told, |_| ()).await
}

async fn with_idle_voter_and(
    told: Arc<Notify>,
    tune: fn(&mut Options),
) -> (TempDir, Node, JoinHandle<()>) {
    let listener = stub::listener().await;
    let stub = listener.address();
    let idle = tokio::spawn(stub::run_and_notify("n2", listener, told));
    let folder = tempfile::tempdir().unwrap();
    let own = stub::own_address();
    let mut options = stub::options(&folder, &own);
    options.peers = vec![peer("n1", &own), peer("n2", &stub)];
    tune(&mut options);
    let node = Node::start(options, Idle).await.unwrap();
    decides(&node).await;
    (folder, node, idle)
}

/// Story: if the caller went away, nobody gave up the transfer, and no more writes were accepted.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn writes_resume_after_the_caller_abandons_a_stalled_leadership_transfer() {
    let told = Arc::<Notify>::default();
    let (_folder, node, idle) = with_idle_voter(Arc::clone(&told)).await;
    tokio::select! {
        ended = node.transfer_leader(Some(2)) => panic!("nobody took it: {ended:?}"),
        () = told.notified() => {}
    }
    decides(&node).await;
    node.shutdown().await;
    idle.abort();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_whose_disk_is_almost_full_starts_a_leadership_transfer() {
    let told = Arc::<Notify>::default();
    let full = |options: &mut Options| options.disk_low_bytes = u64::MAX;
    let (_folder, node, idle) = with_idle_voter_and(Arc::clone(&told), full).await;
    tokio::time::timeout(DEADLINE, told.notified()).await.expect("it asks the other voter");
    node.shutdown().await;
    idle.abort();
}

/// An application that answers early with "sold out" once the flag is set. Each call of
/// `answer_early` blocks for the given duration.
struct SoldOut(Arc<AtomicBool>, Duration);

const SOLD_OUT: Outcome = Outcome::Refused(Refusal::SaleClosed { closes_at: None });

impl Application for SoldOut {
    fn answer_early(&self, _: &Command, _: &ReadView, _: Option<Millis>) -> Option<EarlyAnswer> {
        std::thread::sleep(self.1);
        self.0.load(Ordering::Relaxed).then_some(EarlyAnswer::FromRecent(SOLD_OUT))
    }

    fn due(&self, _: &ReadView, _: Millis) -> Option<Command> {
        None
    }

    fn housekeeping(&self, _: &ReadView, _: Millis) -> Option<Command> {
        None
    }

    fn is_unfinished(&self, _: &Outcome) -> bool {
        false
    }

    fn is_due_work(&self, _: &Command) -> bool {
        false
    }
}

/// Story: on an overloaded node, the confirmed rows were too old by the time a losing buyer's task
/// ran again. Thousands of sold-out orders then went into the log, and got 503 or 504.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_slow_node_refuses_an_order_for_a_sold_out_sale_without_writing_a_log_entry() {
    let folder = tempfile::tempdir().unwrap();
    let mut options = stub::lone_options(folder.path().join("n1"));
    options.bootstrap = true;
    let sold_out = Arc::<AtomicBool>::default();
    let slow = SoldOut(Arc::clone(&sold_out), Duration::from_millis(250));
    let node = Node::start(options, slow).await.unwrap();
    decides(&node).await;
    sold_out.store(true, Ordering::Relaxed);
    let click = Command::by_node(Action::OrderConfirm(OrderConfirm { id: OrderId::new(1) }));
    let reply = node.propose(click).await.unwrap();
    assert!(reply.early, "{reply:?}");
    node.shutdown().await;
}

/// Story: a buyer whose connection broke asked again with the same key, and was told "sold out"
/// while the first copy was on its way to the last unit.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_retry_is_not_refused_as_sold_out_from_local_state_while_the_first_attempt_is_in_flight()
{
    let folder = tempfile::tempdir().unwrap();
    let mut options = stub::lone_options(folder.path().join("n1"));
    options.bootstrap = true;
    let sold_out = Arc::<AtomicBool>::default();
    let node = Node::start(options, SoldOut(Arc::clone(&sold_out), Duration::ZERO)).await.unwrap();
    decides(&node).await;
    let keyed = |n: u8| Command {
        actor: Actor::User { id: UserId::new(1), role: Role::Customer },
        receipt: Some(ReceiptKey { scope: ReceiptScope([n; 32]), fingerprint: [n; 32] }),
        newcomer: None,
        if_version: None,
        action: Action::OrderConfirm(OrderConfirm { id: OrderId::new(1) }),
    };
    let mut first = Box::pin(node.propose(keyed(1)));
    assert!(futures_util::poll!(&mut first).is_pending());
    sold_out.store(true, Ordering::Relaxed);
    let repeat = node.propose(keyed(1)).await.unwrap();
    assert!(!repeat.early, "{repeat:?}");
    drop(first);
    let again = node.propose(keyed(1)).await.unwrap();
    assert!(!again.early && again.outcome == repeat.outcome, "its caller has gone: {again:?}");
    let until_early =
        async { while !node.propose(keyed(2)).await.is_ok_and(|reply| reply.early) {} };
    tokio::time::timeout(DEADLINE, until_early).await.expect("another key is answered early");
    node.shutdown().await;
}

/// The leader accepts no writes during a leadership transfer, so it must abort a transfer whose
/// target accepts the request but never takes over.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn writes_resume_after_a_leadership_transfer_that_the_target_ignores() {
    let (_folder, node, idle) = with_idle_voter(Arc::default()).await;
    let failure = node.transfer_leader(Some(2)).await.unwrap_err();
    assert!(
        matches!(&failure.reason, FailureReason::Rejected(why) if why.contains("take over")),
        "{failure:?}"
    );
    let given = node.core.raft.with_raft_state(|state| state.vote_ref().leader_id).await.unwrap();
    assert!(given.term > 1 && given.node_id != 2, "{given:?}");
    decides(&node).await;
    assert_eq!(node.leader_name().as_deref(), Some("n1"));
    node.shutdown().await;
    idle.abort();
}

/// Story: a new member heard from its leader before it knew the leader's address. A membership
/// change then retried in a busy loop that blocked its thread (found by simulation, short seed 14).
#[tokio::test]
async fn a_membership_change_does_not_busy_loop_while_the_leaders_address_is_unknown() {
    let folder = tempfile::tempdir().unwrap();
    let mut options = stub::lone_options(folder.path().join("n1"));
    // Create the directory of a node that has been added as a member, but has no log yet.
    drop(DataDir::create(&options.data_dir, &stub::identity()).unwrap());
    options.peers = vec![peer("n1", "127.0.0.1:7000")];
    let node = Node::start(options, Idle).await.unwrap();
    let heartbeat = AppendEntriesRequest {
        vote: Vote::new_committed(1, 9),
        prev_log_id: None,
        entries: Vec::new(),
        leader_commit: None,
    };
    node.core.raft.append_entries(heartbeat).await.unwrap().unwrap();
    node.core.leadership.record_leader_contact();
    assert_eq!(node.core.leadership.leader(), Some(9));
    let mut removing = pin!(node.change(MembershipChange::Remove(7)));
    assert!(futures_util::poll!(&mut removing).is_pending());
    assert_eq!(
        node.core.leadership.leader(),
        Some(9),
        "it gave way only when it had forgotten the leader"
    );
    let failure = removing.await.unwrap_err();
    assert_eq!((failure.reason, failure.executed), (FailureReason::NoQuorum, Executed::No));
}

/// Story: a change of voters stayed half done when its leader left between the two steps, and a
/// quorum still needed the old voters (found by simulation, short seed 43). Here the caller of the
/// first step is gone, so nobody requests the second.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_change_abandoned_in_joint_consensus_is_completed() {
    let folder = tempfile::tempdir().unwrap();
    let options = stub::options(&folder, &stub::own_address());
    let node = Node::start(options, Idle).await.unwrap();
    decides(&node).await;
    // Two new voters, because adding only one would take a single step.
    for name in ["n2", "n3"] {
        let listener = stub::listener().await;
        let stub = listener.address();
        tokio::spawn(stub::run(name, listener));
        node.add_member(name.to_owned(), String::new(), stub).await.unwrap();
    }
    let mut server = node.core.leadership.changes();
    let mut until_halves = async |wanted: usize| {
        let halves = |seen: &ServerMetrics| {
            seen.membership_config.membership().get_joint_config().len() == wanted
        };
        let changed = tokio::time::timeout(DEADLINE, server.wait_until(halves));
        changed.await.expect("in time").unwrap();
    };
    tokio::select! {
        biased;
        () = until_halves(2) => {}
        done = node.core.raft.change_membership(AddVoterIds([2, 3].into()), true) => {
            panic!("nobody saw the first step: {done:?}")
        }
    }
    until_halves(1).await;
    decides(&node).await;
    let status = node.cluster(false).await.unwrap();
    assert!(status.members.iter().all(|member| member.role == crate::MemberRole::Voter));
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_whose_hash_differs_from_the_majority_stops() {
    let folder = tempfile::tempdir().unwrap();
    let own = stub::own_address();
    let mut options = stub::options(&folder, &own);
    options.peers = vec![peer("n1", &own)];
    // All stubs report the same hash, which no real state has.
    for name in ["odd2", "odd3"] {
        let listener = stub::listener().await;
        options.peers.push(peer(name, &listener.address()));
        tokio::spawn(stub::run(name, listener));
    }
    let node = Node::start(options, Idle).await.unwrap();
    decides(&node).await;
    let (code, reason) = tokio::time::timeout(DEADLINE * 2, node.failed()).await.unwrap();
    assert!(code == 65 && reason.contains("state hash"), "{code}: {reason}");
    let again = check_identity(node.core.dir.lock().as_ref().unwrap(), &node.core.options);
    assert!(matches!(again, Err(StartError::Failed { code: 65, .. })), "{again:?}");
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn writes_are_refused_until_a_majority_of_voters_agrees_on_the_state_hash() {
    let folder = tempfile::tempdir().unwrap();
    let own = stub::own_address();
    let mut options = stub::options(&folder, &own);
    let listener = stub::listener().await;
    options.peers = vec![peer("n1", &own), peer("odd", &listener.address())];
    tokio::spawn(stub::run("odd", listener));
    let node = Node::start(options, Idle).await.unwrap();
    decides(&node).await;

    hash_check::compare(&node.core).await;
    assert_eq!(node.propose(tick()).await, Err(not_executed(FailureReason::HashMismatch)));
    node.linearize().await.expect("reads go on");

    node.change(MembershipChange::Remove(2)).await.unwrap();
    hash_check::compare(&node.core).await;
    decides(&node).await;
    node.shutdown().await;
}

/// A voter that agrees to everything, until it is told to lag.
struct Lagging {
    /// If set, the next append with entries is passed to the test unanswered, with its connection.
    lags: AtomicBool,
    handed_over: mpsc::UnboundedSender<(AppendRequest, Connection)>,
    /// Heartbeats get no answer.
    is_silent: AtomicBool,
}

impl Lagging {
    async fn serve(self: Arc<Self>, (mut reader, mut writer): Connection) -> std::io::Result<()> {
        let hello = stub::read_hello(&mut reader).await?;
        if hello.channel != Channel::Append {
            return stub::serve_connection("n2", &hello, (reader, writer), &self.is_silent).await;
        }
        stub::welcome(&mut writer).await?;
        while let Some(append) = reader.read::<AppendRequest>().await? {
            if !append.entries.is_empty() && self.lags.load(Ordering::SeqCst) {
                drop(self.handed_over.send((append, (reader, writer))));
                break;
            }
            if !self.is_silent.load(Ordering::SeqCst) {
                stub::acknowledge(&mut writer, &append).await?;
            }
        }
        Ok(())
    }
}

/// Story: openraft took the answer to an append as the answer to the following empty append, which
/// was sent after the read had arrived. The voter may have elected another leader since it
/// answered.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_read_is_not_confirmed_by_responses_to_appends_sent_before_it() {
    let mut listener = stub::listener().await;
    let folder = tempfile::tempdir().unwrap();
    let own = stub::own_address();
    let mut options = stub::options(&folder, &own);
    options.peers = vec![peer("n1", &own), peer("n2", &listener.address())];
    options.rpc_timeout = DEADLINE;
    let (handed_over, mut taken) = mpsc::unbounded_channel();
    let voter = Arc::new(Lagging { lags: false.into(), handed_over, is_silent: false.into() });
    let serving = Arc::clone(&voter);
    let accepting = tokio::spawn(async move {
        loop {
            tokio::spawn(Arc::clone(&serving).serve(listener.accept().await));
        }
    });
    let node = Node::start(options, Idle).await.unwrap();
    decides(&node).await;

    voter.lags.store(true, Ordering::SeqCst);
    let propose = |node: Node| tokio::spawn(async move { decides(&node).await });
    let one = propose(node.clone());
    let first = tokio::time::timeout(DEADLINE, taken.recv()).await.unwrap();
    let (first, (mut reader, mut writer)) = first.unwrap();
    let two = propose(node.clone());
    // Empty appends that only carry the commit index may arrive before the second entry.
    let mut earlier = vec![first];
    let second = loop {
        let append: AppendRequest = reader.expect(DEADLINE).await.unwrap();
        if !append.entries.is_empty() {
            break append;
        }
        earlier.push(append);
    };

    voter.is_silent.store(true, Ordering::SeqCst);
    let mut read = pin!(read_index::local_index(&node.core));
    assert!(futures_util::poll!(&mut read).is_pending());
    // Requests are handled in order, so the read has arrived after this.
    node.core.raft.with_raft_state(|_| ()).await.unwrap();
    for append in &earlier {
        stub::acknowledge(&mut writer, append).await.unwrap();
    }
    // The first entry is committed now, and the leader announces that in an empty append.
    while !reader.expect::<AppendRequest>(DEADLINE).await.unwrap().entries.is_empty() {}
    stub::acknowledge(&mut writer, &second).await.unwrap();
    assert_eq!(read.await, Err(PeerError::NoQuorum));
    [one, two, accepting].iter().for_each(JoinHandle::abort);
    node.shutdown().await;
}
