//! The peer server: accepts connections, authenticates the caller, and serves each channel.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use firstcome_fault::{Bug, armed};
use firstcome_storage::order_archive::OrderFiles;
use futures_util::StreamExt;
use openraft::async_runtime::WatchReceiver as _;
use openraft::raft::{TransferLeaderRequest, VoteRequest};
use tokio::sync::{Semaphore, mpsc, oneshot};

use super::catch_up::Backlog;
use crate::core::Core;
use crate::format::stored::{Vote, log_id, raft_log_id};
use crate::format::type_config::{AppendRequest, TypeConfig};
use crate::integrity::assist;
use crate::interface::result::{Failure, FailureReason};
use crate::membership::{admin, bootstrap, clone_check, founders};
use crate::monitor::{hash_check, report};
use crate::network::certificate::require_id;
use crate::network::handshake::Handshake;
use crate::network::listener::Listener;
use crate::network::protocol::{
    AdminRequest, AppendReply, BootstrapReply, BootstrapRequest, Channel, Hello, PeerError,
    Request, Response, SnapshotHeader, VoteReply, Welcome,
};
use crate::network::stale_leader::refuse_later_snapshot;
use crate::network::stream::{Connection, FrameReader, FrameWriter};
use crate::network::{HELLO_MAX, accept_hello};
use crate::read_index;
use crate::recovery::order_archive;
use crate::store::state_machine::Snapshot;
use crate::store::state_machine::{SnapshotData, block_in_place, check_head};
use crate::write::propose;

/// The most append requests that are read from one connection before the log has stored them.
const APPENDS_MAX: usize = 64;
/// The most bytes of append requests that are read before the log has stored them. This matters when a
/// follower catches up on uploaded pictures.
const APPENDS_BYTES_MAX: u32 = 1 << 20;

/// The most responses in one frame. A response that holds a product with the longest description takes
/// 22 KiB, and this many of those stay below the frame limit of 16 MiB.
const RESPONSES_MAX: usize = 512;

/// The most keep-alives that a node sends to the leader while it processes one part of a received
/// snapshot: enough for 50 minutes by default. After that the node's disk is presumed hung, and the
/// leader may purge the log entries that it was keeping for the node to catch up from.
const BUSY_MAX: u32 = 100;

/// The timeout for writing a response. After that, the caller is presumed to be gone.
const WRITE_MAX: Duration = Duration::from_secs(5);

/// How long a removed node's connections stay open, so that it can learn of its removal.
const REMOVED_GRACE: Duration = Duration::from_secs(2);

/// Accepts peer connections and serves each in its own task. Aborting this task closes them all.
pub(crate) async fn run(core: Arc<Core>, mut listener: Listener) {
    // This task owns the connections' tasks, so that ending it closes every connection.
    let mut connections = tokio::task::JoinSet::new();
    loop {
        while connections.try_join_next().is_some() {}
        let connection = listener.accept().await;
        let core = Arc::clone(&core);
        connections.spawn(async move {
            if let Err(error) = serve(core, connection).await {
                tracing::debug!(%error, "a peer connection ended");
            }
        });
    }
}

async fn serve(core: Arc<Core>, connection: Connection) -> io::Result<()> {
    let (mut reader, mut writer) = connection;
    let hello = accept_hello(&mut reader, &mut writer, HELLO_MAX).await?;
    let certified = reader.certified;
    if hello.channel == Channel::Bootstrap {
        if let Some(why) = clone_check::why_probe_is_refused(&core, hello.from) {
            let refusal = Welcome::No(why.to_owned());
            return writer.write_within(&Handshake::own(refusal), WRITE_MAX).await;
        }
        writer.write_within(&Handshake::own(Welcome::Yes), WRITE_MAX).await?;
        let contact: BootstrapRequest = reader.expect(HELLO_MAX).await?;
        let reply = bootstrap_reply(&core, &contact, certified).await;
        return writer.write_within(&reply, WRITE_MAX).await;
    }
    let welcome =
        require_id(certified, hello.from).map_or_else(Welcome::No, |()| check_hello(&core, &hello));
    if welcome != Welcome::Yes {
        writer.write_within(&Handshake::own(welcome.clone()), WRITE_MAX).await?;
        if core.health.may_log_refusal() {
            tracing::warn!(from = hello.from, answer = ?welcome, "turned a peer away");
        }
        founders::stop_if_superseded(&core, &hello);
        bootstrap::stop_if_formed_twice(&core, &hello).await;
        return Ok(());
    }
    let welcome = Welcome::Remembers(core.memory.peer_state(hello.from));
    writer.write_within(&Handshake::own(welcome), WRITE_MAX).await?;
    core.memory.compare(hello.from, &reader.expect(HELLO_MAX).await?)?;
    let serving = serve_channel(&core, &hello, (reader, writer));
    let Some(id) = certified else { return serving.await };
    tokio::select! {
        ended = serving => ended,
        () = revoked(&core, id) => Ok(()),
    }
}

/// Waits until node `id` has been removed from the cluster and a grace period has passed. The caller
/// then closes that node's connection, because a node in an attacker's hands would not disconnect by
/// itself.
async fn revoked(core: &Core, id: u64) {
    while !is_removed(core, id) {
        tokio::time::sleep(REMOVED_GRACE).await;
    }
    tokio::time::sleep(REMOVED_GRACE).await;
}

async fn serve_channel(
    core: &Arc<Core>,
    hello: &Hello,
    (reader, writer): Connection,
) -> io::Result<()> {
    match hello.channel {
        Channel::Append => {
            let ended = serve_append(core, reader, writer).await;
            core.leadership.disconnected.notify_one();
            ended
        }
        Channel::Control | Channel::Forward => {
            serve_requests(core, hello.from, reader, writer).await
        }
        Channel::Snapshot => serve_snapshot(core, reader, writer).await,
        Channel::Bootstrap => Ok(()),
    }
}

fn check_hello(core: &Core, hello: &Hello) -> Welcome {
    let own = &core.identity;
    // Tell a caller from before a recovery of this cluster that it is superseded, so that it stops.
    // Otherwise the nodes that the recovery left out could elect their own leader and sell the same
    // stock again.
    let is_for_this_node = hello.cluster_uuid == own.cluster_uuid && hello.to == own.node_id;
    if is_for_this_node && hello.incarnation < own.incarnation {
        return Welcome::Superseded;
    }
    if hello.cluster_uuid != own.cluster_uuid || hello.incarnation != own.incarnation {
        return Welcome::No(format!("this is cluster {}", own.cluster_uuid));
    }
    if hello.to != own.node_id {
        return Welcome::No(format!("this is node {}", own.node_id));
    }
    if is_removed(core, hello.from) { Welcome::Removed } else { Welcome::Yes }
}

/// Returns whether `id` belongs to a member that was removed. Member ids are never reused.
pub(crate) fn is_removed(core: &Core, id: u64) -> bool {
    core.meta().is_ok_and(|meta| {
        id <= meta.node_id_max && meta.stored_membership().get_node(&id).is_none()
    })
}

async fn bootstrap_reply(
    core: &Arc<Core>,
    contact: &BootstrapRequest,
    certified: Option<u64>,
) -> BootstrapReply {
    let own = &core.identity;
    match contact {
        BootstrapRequest::Adopt { cluster_uuid, node_id, .. }
            if *cluster_uuid == own.cluster_uuid && *node_id == own.node_id =>
        {
            BootstrapReply::Adopted
        }
        BootstrapRequest::Adopt { .. } => {
            BootstrapReply::Refused(format!("it already is node {} of a cluster", own.node_id))
        }
        BootstrapRequest::Join { cluster_name, .. }
            if *cluster_name != core.options.cluster_name =>
        {
            let own = &core.options.cluster_name;
            BootstrapReply::Refused(format!("its cluster.name is {own}, not {cluster_name}"))
        }
        BootstrapRequest::Join { address, .. } => {
            if let Some(id) = certified.filter(|id| is_removed(core, *id)) {
                let Ok(meta) = core.meta() else { return BootstrapReply::Later };
                return BootstrapReply::Refused(format!(
                    "the certificate is for node {id}, which was removed; `firstcome certs issue \
                     --node {}` makes one for the next member",
                    meta.node_id_max + 1
                ));
            }
            tracing::info!(name = address.name, peer = address.peer, "a node asks to join");
            match admin::send_to_leader(core, AdminRequest::Join(address.clone())).await {
                Ok(_) => BootstrapReply::Adopted,
                Err(Failure { reason: FailureReason::Rejected(why), .. }) if why != admin::BUSY => {
                    BootstrapReply::Refused(why)
                }
                Err(_) => BootstrapReply::Later,
            }
        }
        BootstrapRequest::Repair(request) => assist::reply(core, request, certified).await,
        BootstrapRequest::Probe | BootstrapRequest::Announce { .. } => BootstrapReply::Taken {
            name: own.name.clone(),
            cluster_uuid: own.cluster_uuid.clone(),
            node_id: own.node_id,
            initialized: bootstrap::is_initialized(&core.log),
        },
    }
}

/// Fails if an append conflicts with what this node has applied, or if this node is damaged.
fn check_append(core: &Core, append: &AppendRequest) -> io::Result<()> {
    let ids = append.entries.iter().map(|entry| entry.log_id);
    core.memory
        .check_leader(&append.vote, ids.chain(append.prev_log_id).chain(append.leader_commit))
}

/// Serves a leader's replication connection: feeds its append requests to openraft, and writes the
/// replies in the same order.
async fn serve_append(
    core: &Core,
    mut reader: FrameReader,
    mut writer: FrameWriter,
) -> io::Result<()> {
    let (tx, rx) = mpsc::channel::<AppendRequest>(APPENDS_MAX);
    let room = &Semaphore::new(usize::try_from(APPENDS_BYTES_MAX).map_err(io::Error::other)?);
    // Each append request holds semaphore permits for its bytes until its reply is written. This
    // channel keeps those permits, in the order of the requests.
    let (due, mut next_due) = mpsc::unbounded_channel();
    let reading = async move {
        let mut backlog = Backlog::default();
        while let Some(append) = reader.read::<AppendRequest>().await? {
            check_append(core, &append)?;
            let bytes: usize = append.entries.iter().map(|entry| entry.bytes().len()).sum();
            if let Some((last, committed)) = append.entries.last().zip(append.leader_commit)
                && last.log_id.index <= committed.index
            {
                backlog.admit(&core.applied, last.log_id.index, bytes).await;
            }
            let bytes = u32::try_from(bytes).unwrap_or(u32::MAX).min(APPENDS_BYTES_MAX);
            let taken = room.acquire_many(bytes).await;
            if due.send(taken).is_err() || tx.send(append).await.is_err() {
                break;
            }
        }
        Ok::<(), io::Error>(())
    };
    let requests = futures_util::stream::unfold(rx, |mut rx| async move {
        let request = rx.recv().await?;
        Some((request, rx))
    });
    let mut results = Box::pin(core.raft.stream_append(requests));
    let responding = async {
        while let Some(_taken) = next_due.recv().await {
            let (answer, goes_on) = match results.next().await {
                Some(Ok(result)) => {
                    let goes_on = result.is_ok();
                    if goes_on {
                        core.leadership.record_leader_contact();
                    }
                    (AppendReply::from(result), goes_on)
                }
                Some(Err(_)) | None => (AppendReply::Stopped, false),
            };
            writer.write_within(&answer, WRITE_MAX).await?;
            if !goes_on {
                break;
            }
        }
        Ok::<(), io::Error>(())
    };
    tokio::pin!(reading, responding);
    tokio::select! {
        ended = &mut responding => ended,
        ended = &mut reading => {
            ended?;
            // The leader closed the connection, so it is not waiting for the remaining responses.
            Ok(())
        }
    }
}

/// Serves a peer's control or forwarding connection. Requests run concurrently, and each is
/// answered as soon as it is done.
async fn serve_requests(
    core: &Arc<Core>,
    from: u64,
    mut reader: FrameReader,
    mut writer: FrameWriter,
) -> io::Result<()> {
    let (responses, mut ready) = mpsc::unbounded_channel::<(u64, Response)>();
    // Read requests and write responses concurrently, because the connection would deadlock if both
    // ends were blocked in a write.
    let writing = async move {
        while let Some(first) = ready.recv().await {
            let mut batch = vec![first];
            while batch.len() < RESPONSES_MAX
                && let Ok(answer) = ready.try_recv()
            {
                batch.push(answer);
            }
            writer.write_within(&batch, WRITE_MAX).await?;
        }
        Ok::<(), io::Error>(())
    };
    let mut is_of_leader = false;
    let reading = async {
        while let Some(requests) = reader.read::<Vec<(u64, Request)>>().await? {
            is_of_leader |= requests.iter().any(|(_, it)| matches!(it, Request::Heartbeat(_)));
            // Answer the periodic clock request with `Removed`, so that a member removed while
            // connected finds out.
            if requests.iter().any(|(_, q)| *q == Request::Clock) && is_removed(core, from) {
                for (id, _) in requests {
                    drop(responses.send((id, Response::Failed(PeerError::Removed))));
                }
                continue;
            }
            dispatch_requests(core, from, requests, &responses);
        }
        Ok::<(), io::Error>(())
    };
    let ended = tokio::select! {
        ended = writing => ended,
        ended = reading => ended,
    };
    if is_of_leader {
        core.leadership.disconnected.notify_one();
    }
    ended
}

/// Spawns tasks that handle a frame's requests from member `from`, and send each result to
/// `responses` under its request id. Forwarded commands share one task, which keeps their order;
/// every other request gets its own.
fn dispatch_requests(
    core: &Arc<Core>,
    from: u64,
    requests: Vec<(u64, Request)>,
    responses: &mpsc::UnboundedSender<(u64, Response)>,
) {
    let mut commands = Vec::new();
    for (id, request) in requests {
        if let Request::Propose(command) = request {
            commands.push((id, command));
            continue;
        }
        let core = Arc::clone(core);
        let responses = responses.clone();
        tokio::spawn(async move {
            let response = handle_request(&core, from, request).await;
            drop(responses.send((id, response)));
        });
    }
    if commands.is_empty() {
        return;
    }
    let core = Arc::clone(core);
    let responses = responses.clone();
    tokio::spawn(async move {
        for (id, command) in commands {
            let responses = responses.clone();
            let take = propose::accept_forwarded(&core, command, move |result| {
                let response = match result {
                    Ok(decided) => Response::Decided(decided),
                    Err(failed) => Response::Failed(failed),
                };
                drop(responses.send((id, response)));
            });
            take.await;
        }
    });
}

/// Handles one RPC from the member `from`, and returns the response. Panics on `Request::Propose`,
/// which `dispatch_requests` handles in batches.
async fn handle_request(core: &Arc<Core>, from: u64, request: Request) -> Response {
    match request {
        Request::Heartbeat(head) => {
            let append = head.into_raft(Vec::new());
            if check_append(core, &append).is_err() {
                return Response::Heartbeat(AppendReply::Stopped);
            }
            // openraft answers no heartbeat while it installs a snapshot. Count one from the current
            // leader on arrival, so that this node keeps forwarding commands meanwhile.
            if core.leadership.metrics().borrow_watched().vote == append.vote {
                core.leadership.record_leader_contact();
            }
            let result = core.raft.append_entries(append).await;
            if matches!(result, Ok(Ok(_))) {
                core.leadership.record_leader_contact();
            }
            Response::Heartbeat(result.map_or(AppendReply::Stopped, AppendReply::from))
        }
        Request::Ping { vitals, .. } => {
            core.links.record_contact(from, vitals);
            Response::Pong(core.vitals())
        }
        Request::Position(position) => {
            core.memory.record_position(from, position);
            Response::Noted
        }
        Request::Disk => Response::Disk(*core.health.disk.lock()),
        Request::Vote(_) if core.fatal.damage().is_some() => Response::Failed(PeerError::Unknown),
        Request::Vote(r) if r.pre && core.leadership.has_leader_returned() => {
            Response::Failed(PeerError::Unknown)
        }
        Request::Vote(r) => {
            let mut rpc = VoteRequest::<TypeConfig>::new(r.vote.into_raft(), raft_log_id(r.last));
            if !r.pre {
                core.leadership.record_vote_request(rpc.vote.leader_id.term, r.transfer);
            }
            // openraft needs to know which leader transferred leadership to the candidate, but the vote
            // request does not say. Use the leader from this node's own vote, if that is for the term
            // just before the candidate's.
            let own = core.leadership.metrics().borrow_watched().vote;
            let is_next = rpc.vote.leader_id.term == own.leader_id.term + 1;
            rpc.leadership_transfer_from = if r.transfer && is_next { Some(own) } else { None };
            let reply =
                if r.pre { core.raft.pre_vote(rpc).await } else { core.raft.vote(rpc).await };
            match reply {
                Ok(reply) => Response::Vote(VoteReply {
                    vote: Vote::from(&reply.vote),
                    granted: reply.vote_granted,
                    last: log_id(reply.last_log_id.as_ref()),
                }),
                Err(_) => Response::Failed(PeerError::Unknown),
            }
        }
        Request::Transfer(r) => {
            let from = r.from.into_raft();
            let last = raft_log_id(r.last);
            core.leadership.record_transfer(from.leader_id.term);
            let request = TransferLeaderRequest::new(from, r.to, last);
            match core.raft.handle_transfer_leader(request).await {
                Ok(Ok(())) => Response::Transfer(None),
                Ok(Err(refused)) => Response::Transfer(Some(refused.to_string())),
                Err(fatal) => Response::Transfer(Some(fatal.to_string())),
            }
        }
        Request::ReadIndex => match read_index::local_index(core).await {
            Ok(index) => Response::ReadIndex(index),
            Err(failed) => Response::Failed(failed),
        },
        Request::Clock => Response::Clock {
            now: core.clock.time_for_peers(),
            is_disk_low: core.disk_space.is_low(),
        },
        Request::Settings => Response::Settings(core.health.settings.lock().clone()),
        Request::Conditions => Response::Conditions(core.health.conditions()),
        Request::Status => Response::Status(Box::new(report::local(core))),
        Request::ReloadCertificates => Response::Status(Box::new(report::reloaded(core).await)),
        Request::Drain(is_drained) => {
            core.health.set_drained(is_drained);
            Response::Admin(core.id())
        }
        Request::Hash { revision } => Response::Hash(hash_check::local(core, revision).await),
        Request::StoreFile(id, packed) => {
            Response::FileStored(order_archive::store(core, id, packed).await)
        }
        Request::FetchFile(id) => {
            Response::File(core.order_archive.read(id, OrderFiles::read).await)
        }
        Request::CheckFiles(ids) => Response::FilesIntact(core.order_archive.check(&ids).await),
        Request::Admin(request) => match admin::execute(core, request).await {
            Ok(value) => Response::Admin(value),
            Err(failed) => Response::Failed(failed),
        },
        Request::Propose(_) => unreachable!("commands are taken together, by `dispatch_requests`"),
    }
}

async fn serve_snapshot(
    core: &Core,
    mut reader: FrameReader,
    writer: FrameWriter,
) -> io::Result<()> {
    let limit = core.options.chunk_timeout;
    let head: SnapshotHeader = reader.expect(limit).await?;
    refuse_later_snapshot(&head)?;
    core.memory.check_leader(&head.vote.into_raft(), raft_log_id(head.meta.last))?;
    let (done, reply) = oneshot::channel();
    // Reply from a separate task, because the current task blocks on disk I/O.
    let silence = Arc::<AtomicU32>::default();
    let replying = reply_to_snapshot(writer, limit / 4, reply, Arc::clone(&silence));
    let replying = tokio::spawn(replying);
    // A malformed snapshot stream only closes the connection. A disk error stops the node, and so does
    // data in a format that only a later release can read.
    let refused = |error: firstcome_storage::Error| {
        use firstcome_storage::Error;
        if matches!(error, Error::Io { .. } | Error::Foreign { .. }) {
            core.fatal.set_storage(&error);
        } else {
            tracing::warn!(%error, "a snapshot from the leader was discarded");
        }
        io::Error::other(error)
    };
    let mut rows = block_in_place(|| core.state.receive()).map_err(refused)?;
    loop {
        let chunk = tokio::time::timeout(limit, reader.read_bytes())
            .await??
            .ok_or(io::ErrorKind::UnexpectedEof)?;
        if chunk.is_empty() {
            break;
        }
        block_in_place(|| rows.write_chunk(&chunk)).map_err(refused)?;
        silence.store(0, Ordering::Relaxed);
    }
    // Verify the snapshot before handing it to Raft, because Raft stops on any error during an install.
    if !armed(Bug::SnapshotTakenUnchecked) {
        rows.verify()
            .and_then(|()| check_head(&head.meta.snapshot_meta(), rows.applied().as_ref()))
            .map_err(refused)?;
    }
    let snapshot = Snapshot {
        meta: head.meta.snapshot_meta(),
        snapshot: SnapshotData::Incoming(Box::new(rows)),
    };
    let vote = head.vote.into_raft();
    let reply = core.raft.install_full_snapshot(vote, snapshot).await.map_err(io::Error::other)?;
    // Ignore a failed send, which only means that the connection to the leader is gone.
    done.send(Vote::from(&reply.vote)).ok();
    replying.await?
}

/// Waits for `reply`, the vote that acknowledges a snapshot, and sends it to the leader. Until
/// then, sends an empty frame after every `pause`, so that the leader does not resend the snapshot.
/// Counts the pauses in `silence`, and fails when that reaches `BUSY_MAX`.
async fn reply_to_snapshot(
    mut writer: FrameWriter,
    pause: Duration,
    mut reply: oneshot::Receiver<Vote>,
    silence: Arc<AtomicU32>,
) -> io::Result<()> {
    while silence.fetch_add(1, Ordering::Relaxed) < BUSY_MAX {
        match tokio::time::timeout(pause, &mut reply).await {
            Ok(Ok(reply)) => return writer.write_within(&reply, WRITE_MAX).await,
            // The snapshot was refused. Closing the connection tells the leader so.
            Ok(Err(_)) => return Ok(()),
            Err(_) => tokio::time::timeout(WRITE_MAX, writer.write_bytes(&[])).await??,
        }
    }
    Err(io::Error::new(io::ErrorKind::TimedOut, "the snapshot is still not installed"))
}
