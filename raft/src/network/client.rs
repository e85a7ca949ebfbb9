//! openraft's network client for one member: votes use the control connection, appends are
//! pipelined over a second one, and snapshots are streamed over a third.

use std::collections::VecDeque;
use std::future::Future;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use firstcome_fault::{Bug, armed};
use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use futures_util::{Stream, StreamExt, stream};
use openraft::errors::{
    ErrorSource, NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable,
};
use openraft::network::{RPCOption, RPCTypes, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use openraft::{OptionalSend, StorageError};
use tokio::time::Instant;

use super::Dialer;
use super::frame::Frame as _;
use super::pool::ConnectionPool;
use super::rpc::CallError;
use super::stale_leader::refuse_later_snapshot;
use super::stream::Connection;
use crate::format::stored;
use crate::format::type_config::{AppendRequest, AppendResult, RpcError, TypeConfig};
use crate::format::types::{Address, Vote};
use crate::injection::seeded;
use crate::network::protocol::{self, AppendReply, Channel, Request, Response, SnapshotHeader};
use crate::network::snapshot_transfer::SnapshotTransfers;
use crate::store::state_machine::Snapshot;
use crate::store::state_machine::{SnapshotData, block_in_place};

/// Appends in flight on one connection.
const PIPELINE_MAX: usize = 64;

/// The most bytes of entries in one append. A slow network gets smaller ones: each has to arrive and
/// be answered within the time of a call, and is sent again if it was not.
const APPEND_BYTES_MAX: usize = 1 << 20;
const APPEND_BYTES_MIN: usize = 16 << 10;

/// Makes a [`PeerNetwork`] for each purpose openraft has.
pub(crate) struct NetworkFactory {
    pub(crate) dialer: Dialer,
    pub(crate) pool: Arc<ConnectionPool>,
    pub(crate) transfers: Arc<SnapshotTransfers>,
    pub(crate) rpc_timeout: Duration,
    pub(crate) chunk_timeout: Duration,
}

impl RaftNetworkFactory<TypeConfig> for NetworkFactory {
    type Network = PeerNetwork;

    async fn new_client(&mut self, target: u64, node: &Address) -> PeerNetwork {
        PeerNetwork {
            target,
            node: node.clone(),
            dialer: self.dialer.clone(),
            pool: Arc::clone(&self.pool),
            transfers: Arc::clone(&self.transfers),
            rpc_timeout: self.rpc_timeout,
            chunk_timeout: self.chunk_timeout,
            append: None,
            append_bytes: APPEND_BYTES_MAX,
        }
    }
}

/// The connections to one member for one purpose.
pub(crate) struct PeerNetwork {
    target: u64,
    node: Address,
    dialer: Dialer,
    pool: Arc<ConnectionPool>,
    transfers: Arc<SnapshotTransfers>,
    rpc_timeout: Duration,
    chunk_timeout: Duration,
    /// The idle append connection; taken while a stream runs, kept only if it ended cleanly.
    append: Option<Connection>,
    /// The size of an append that arrives in time.
    append_bytes: usize,
}

fn unreachable(error: &io::Error) -> RpcError {
    RPCError::Unreachable(Unreachable::new(error))
}

impl PeerNetwork {
    fn timeout(&self, action: RPCTypes) -> RpcError {
        RPCError::Timeout(Timeout {
            action,
            id: self.dialer.node_id,
            target: self.target,
            timeout: self.rpc_timeout,
        })
    }

    /// The append connection: the idle one, or a new one.
    async fn append_connection(&mut self) -> io::Result<Connection> {
        if let Some(idle) = self.append.take() {
            return Ok(idle);
        }
        self.dialer.open(self.target, &self.node.name, &self.node.peer, Channel::Append).await
    }

    /// An append did not arrive in time: the network may be too slow for its size.
    fn shrink_appends(&mut self) {
        self.append_bytes = (self.append_bytes / 4).max(APPEND_BYTES_MIN);
    }

    async fn call(&self, request: Request, action: RPCTypes) -> Result<Response, RpcError> {
        let control = self.pool.control(self.target, &self.node);
        control.call(request, self.rpc_timeout).await.map_err(|error| match error {
            CallError::NotSent => unreachable(&io::ErrorKind::NotConnected.into()),
            CallError::Lost => self.timeout(action),
        })
    }

    async fn request_vote(
        &self,
        rpc: VoteRequest<TypeConfig>,
        pre: bool,
    ) -> Result<VoteResponse<TypeConfig>, RpcError> {
        let request = Request::Vote(protocol::VoteRequest {
            vote: (&rpc.vote).into(),
            last: stored::log_id(rpc.last_log_id.as_ref()),
            transfer: rpc.leadership_transfer_from.is_some(),
            pre,
        });
        match self.call(request, RPCTypes::Vote).await? {
            Response::Vote(reply) => Ok(VoteResponse {
                vote: reply.vote.into_raft(),
                vote_granted: reply.granted,
                last_log_id: stored::raft_log_id(reply.last),
            }),
            _ => Err(unexpected()),
        }
    }

    async fn send_snapshot(&self, vote: Vote, snapshot: Snapshot) -> io::Result<Vote> {
        let SnapshotData::Outgoing(mut rows) = snapshot.snapshot else {
            return Err(io::Error::other("only an opened snapshot can be sent"));
        };
        let meta = stored::Meta::new(
            snapshot.meta.last_log_id.as_ref(),
            &snapshot.meta.last_membership,
            0,
        );
        let head = SnapshotHeader { vote: (&vote).into(), meta };
        refuse_later_snapshot(&head)?;
        let (name, address) = (&self.node.name, &self.node.peer);
        let opened = self.dialer.open(self.target, name, address, Channel::Snapshot).await;
        let (mut reader, mut writer) = opened?;
        writer.write_within(&head, self.chunk_timeout).await?;
        self.transfers.count_attempt(vote.leader_id.term, self.target);
        let mut next = || block_in_place(|| rows.next_chunk());
        while let Some(chunk) = next().map_err(io::Error::other)? {
            tokio::time::timeout(self.chunk_timeout, writer.write_bytes(&chunk)).await??;
        }
        tokio::time::timeout(self.chunk_timeout, writer.write_bytes(&[])).await??;
        loop {
            let frame = tokio::time::timeout(self.chunk_timeout, reader.read_bytes()).await??;
            let frame = frame.ok_or(io::ErrorKind::UnexpectedEof)?;
            // Empty frames say that the peer still checks what it got.
            if !frame.is_empty() {
                let reply = stored::Vote::take(frame).map_err(io::Error::other)?;
                return Ok(reply.into_raft());
            }
        }
    }
}

fn unexpected() -> RpcError {
    RPCError::Network(NetworkError::new(&io::Error::new(
        io::ErrorKind::InvalidData,
        "the peer answered another question",
    )))
}

impl RaftNetworkV2<TypeConfig> for PeerNetwork {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendResult, RpcError> {
        let input = stream::iter([rpc]);
        let mut output = self.stream_append(input, option).await?;
        output.next().await.unwrap_or_else(|| Err(unexpected()))
    }

    fn stream_append<S>(
        &mut self,
        mut input: S,
        _option: RPCOption,
    ) -> BoxFuture<'_, Result<BoxStream<'_, Result<AppendResult, RpcError>>, RpcError>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        Box::pin(async move {
            // Before the dial, because openraft's backoff waits in this stream.
            let Some(first) = input.next().await else { return Ok(stream::empty().boxed()) };
            let input = stream::iter([first]).chain(input);
            let connection = match self.append_connection().await {
                Ok(connection) => connection,
                Err(_) if armed(Bug::CommitWithoutQuorum) => {
                    return Ok(seeded::as_if_acknowledged(input));
                }
                Err(error) => return Err(unreachable(&error)),
            };
            let appends = AppendStream {
                connection: Some(connection),
                input: Some(input),
                rest: None,
                sent: VecDeque::new(),
                heard: Instant::now(),
                peer: self,
            };
            let output = stream::unfold(appends, |mut appends| async move {
                let result = appends.next().await?;
                Some((result, appends))
            });
            Ok(output.boxed())
        })
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RpcError> {
        self.request_vote(rpc, false).await
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RpcError> {
        self.request_vote(rpc, true).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        tracing::info!(peer = %self.node.name, meta = %snapshot.meta, "sending a snapshot");
        let index = snapshot.meta.last_log_id.map_or(0, |id| id.index);
        let transfer = self.transfers.begin(self.target, index);
        tokio::select! {
            closed = cancel => Err(StreamingError::Closed(closed)),
            sent = self.send_snapshot(vote, snapshot) => match sent {
                Ok(vote) => {
                    transfer.arrived();
                    Ok(SnapshotResponse::new(vote))
                }
                Err(error) if is_local(&error) => {
                    Err(StreamingError::StorageError(StorageError::read_snapshot(
                        None,
                        openraft::impls::BoxedErrorSource::from_error(&error),
                    )))
                }
                Err(error) => Err(StreamingError::Unreachable(Unreachable::new(&error))),
            },
        }
    }

    async fn transfer_leader(
        &mut self,
        req: TransferLeaderRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RpcError> {
        let request = Request::Transfer(protocol::TransferRequest {
            from: req.from_leader().into(),
            to: *req.to_node_id(),
            last: stored::log_id(req.last_log_id()),
        });
        match self.call(request, RPCTypes::TransferLeader).await? {
            Response::Transfer(None) => Ok(Ok(())),
            Response::Transfer(Some(reason)) => {
                tracing::info!(peer = %self.node.name, %reason, "leader transfer was refused");
                Ok(Err(openraft::raft::TransferLeaderError::VoteChanged {
                    expected: *req.from_leader(),
                    actual: *req.from_leader(),
                }))
            }
            _ => Err(unexpected()),
        }
    }
}

fn is_local(error: &io::Error) -> bool {
    error
        .get_ref()
        .is_some_and(<dyn std::error::Error + Send + Sync>::is::<firstcome_storage::Error>)
}

/// One running append stream: requests go out as they come, answers come back in order.
struct AppendStream<'s, S> {
    connection: Option<Connection>,
    input: Option<S>,
    /// What is left of an append that was too large.
    rest: Option<AppendRequest>,
    /// When each append was sent that is not answered yet.
    sent: VecDeque<Instant>,
    /// The last response.
    heard: Instant,
    peer: &'s mut PeerNetwork,
}

impl<S> AppendStream<'_, S>
where
    S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Unpin,
{
    async fn next(&mut self) -> Option<Result<AppendResult, RpcError>> {
        let (mut reader, mut writer) = self.connection.take()?;
        loop {
            let oldest = self.sent.front().copied();
            let has_more = self.rest.is_some() || self.input.is_some();
            let may_send = has_more && self.sent.len() < PIPELINE_MAX;
            if oldest.is_none() && !has_more {
                self.peer.append = Some((reader, writer));
                return None;
            }
            // Those behind it only wait for their turn on the network.
            let since = oldest.map_or_else(Instant::now, |oldest| oldest.max(self.heard));
            let limit = since + self.peer.rpc_timeout;
            tokio::select! {
                biased;
                frame = reader.read::<AppendReply>(), if oldest.is_some() => {
                    let appended = match frame {
                        Ok(Some(appended)) => appended,
                        Ok(None) => {
                            return Some(Err(unreachable(&io::ErrorKind::UnexpectedEof.into())));
                        }
                        Err(error) => return Some(Err(unreachable(&error))),
                    };
                    self.sent.pop_front();
                    self.heard = Instant::now();
                    if oldest.is_some_and(|at| at.elapsed() < self.peer.rpc_timeout / 8) {
                        let larger = self.peer.append_bytes.saturating_mul(2);
                        self.peer.append_bytes = larger.min(APPEND_BYTES_MAX);
                    }
                    let Some(result) = appended.into_raft() else {
                        let stopped = io::Error::other("the peer has stopped");
                        return Some(Err(unreachable(&stopped)));
                    };
                    if result.is_ok() {
                        self.connection = Some((reader, writer));
                    }
                    return Some(Ok(result));
                }
                () = tokio::time::sleep_until(limit), if oldest.is_some() => {
                    self.peer.shrink_appends();
                    return Some(Err(self.peer.timeout(RPCTypes::AppendEntries)));
                }
                request = next_of(&mut self.rest, &mut self.input), if may_send => {
                    let Some(mut request) = request else {
                        self.input = None;
                        continue;
                    };
                    self.rest = split_append(&mut request, self.peer.append_bytes);
                    let written = writer.write_within(&request, self.peer.rpc_timeout).await;
                    if let Err(error) = written {
                        self.peer.shrink_appends();
                        return Some(Err(unreachable(&error)));
                    }
                    self.sent.push_back(Instant::now());
                }
            }
        }
    }
}

async fn next_of<S>(
    rest: &mut Option<AppendRequest>,
    input: &mut Option<S>,
) -> Option<AppendRequest>
where
    S: Stream<Item = AppendRequest> + Unpin,
{
    match (rest.take(), input) {
        (Some(rest), _) => Some(rest),
        (None, Some(stream)) => stream.next().await,
        (None, None) => None,
    }
}

/// Cuts an append that has more than this many bytes of entries, and answers the rest of it. At least
/// one entry stays.
fn split_append(append: &mut AppendRequest, bytes_max: usize) -> Option<AppendRequest> {
    let mut bytes = 0;
    let fits = append.entries.iter().position(|entry| {
        bytes += entry.bytes().len();
        bytes > bytes_max
    });
    let rest = append.entries.split_off(fits?.max(1));
    let prev = append.entries.last()?.log_id;
    (!rest.is_empty()).then_some(AppendRequest {
        vote: append.vote,
        prev_log_id: Some(prev),
        leader_commit: append.leader_commit,
        entries: rest,
    })
}
