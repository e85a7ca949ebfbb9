//! openraft's network client for one member: votes and heartbeats use the control connection,
//! appends are pipelined over a second one, and snapshots are streamed over a third.

use std::future::Future;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use firstcome_fault::{Bug, armed};
use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use futures_util::{Stream, StreamExt, TryStreamExt as _, stream};
use openraft::errors::{
    ErrorSource, NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable,
};
use openraft::network::{RPCOption, RPCTypes, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use openraft::{OptionalSend, StorageError};

use super::Dialer;
use super::append::{AppendStream, Pipeline};
use super::frame::Frame as _;
use super::pool::ConnectionPool;
use super::rpc::CallError;
use super::stale_leader::refuse_later_snapshot;
use crate::format::stored;
use crate::format::type_config::{AppendRequest, AppendResult, RpcError, TypeConfig};
use crate::format::types::{Address, Vote};
use crate::injection::seeded;
use crate::network::memory::PeerMemory;
use crate::network::protocol::{self, AppendHeader, Channel, Request, Response, SnapshotHeader};
use crate::network::snapshot_transfer::SnapshotTransfers;
use crate::store::state_machine::Snapshot;
use crate::store::state_machine::{SnapshotData, block_in_place};

/// Creates the [`PeerNetwork`] clients that openraft uses for replication, heartbeats and its other
/// calls to a member.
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
            pipeline: Pipeline::new(self.rpc_timeout),
            is_for_heartbeats: false,
        }
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &Address) -> PeerNetwork {
        PeerNetwork { is_for_heartbeats: true, ..self.new_client(target, node).await }
    }
}

/// openraft's network client for one member. openraft creates a separate one for each purpose, such as
/// replication or heartbeats.
pub(crate) struct PeerNetwork {
    target: u64,
    node: Address,
    dialer: Dialer,
    pool: Arc<ConnectionPool>,
    transfers: Arc<SnapshotTransfers>,
    rpc_timeout: Duration,
    chunk_timeout: Duration,
    pipeline: Pipeline,
    is_for_heartbeats: bool,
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

    /// Converts a failed call to openraft's error: a timeout if the response was lost, and
    /// otherwise unreachable.
    fn failed(&self, error: CallError, action: RPCTypes) -> RpcError {
        match error {
            CallError::Lost => self.timeout(action),
            CallError::NotSent => unreachable(&io::ErrorKind::NotConnected.into()),
        }
    }

    async fn call(&self, request: Request, action: RPCTypes) -> Result<Response, RpcError> {
        let control = self.pool.control(self.target, &self.node);
        control.call(request, self.rpc_timeout).await.map_err(|error| self.failed(error, action))
    }

    /// Sends a heartbeat over the control connection.
    async fn heartbeat(&self, append: &AppendRequest) -> Result<AppendResult, RpcError> {
        let request = Request::Heartbeat(AppendHeader::of(append));
        match self.call(request, RPCTypes::AppendEntries).await? {
            Response::Heartbeat(reply) => reply.into_raft().ok_or_else(unexpected),
            _ => Err(unexpected()),
        }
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
        let name = &self.node.name;
        let address = &self.node.peer;
        let opened = self.dialer.open(self.target, name, address, Channel::Snapshot).await;
        let (mut reader, mut writer) = opened?;
        // Forget what the follower acknowledged:
        // it may drop its uncommitted entries before it installs the snapshot.
        if let Some(memory) = self.dialer.memory.upgrade() {
            memory.set_acknowledged(self.target, None);
        }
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
            // Empty frames are keep-alives while the peer is still checking the snapshot.
            if !frame.is_empty() {
                let reply = stored::Vote::take(frame).map_err(io::Error::other)?;
                return Ok(reply.into_raft());
            }
        }
    }
}

/// Records a follower's acknowledgement. Fails if the entries that the follower needs next are damaged
/// in this node's log. The error ends the append stream to that follower, which is necessary because
/// openraft does not purge the damaged entries while the stream is open.
fn on_acknowledged(
    memory: &PeerMemory,
    follower: u64,
    vote: &Vote,
    index: Option<u64>,
) -> io::Result<()> {
    memory.set_acknowledged(follower, index.map(|index| (vote.into(), index)));
    if index < memory.log.last_unreadable() {
        return Err(io::Error::other("the entries that the follower needs are damaged here"));
    }
    Ok(())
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
            // Connect only once the first request arrives. openraft applies its retry backoff by
            // delaying the `input` stream, so connecting earlier would bypass the backoff.
            let Some(first) = input.next().await else { return Ok(stream::empty().boxed()) };
            if self.is_for_heartbeats {
                let result = self.heartbeat(&first).await;
                if result.is_ok() || !armed(Bug::CommitWithoutQuorum) {
                    return Ok(stream::iter([result]).boxed());
                }
            }
            let vote = first.vote;
            let target = self.target;
            let memory = self.dialer.memory.clone();
            let input = stream::iter([first]).chain(input);
            let name = &self.node.name;
            let peer = &self.node.peer;
            let connection = match self.pipeline.idle.take() {
                Some(idle) => Ok(idle),
                None => self.dialer.open(self.target, name, peer, Channel::Append).await,
            };
            let connection = match connection {
                Ok(connection) => connection,
                Err(_) if armed(Bug::CommitWithoutQuorum) => {
                    return Ok(seeded::as_if_acknowledged(input));
                }
                Err(error) => return Err(unreachable(&error)),
            };
            let timeout = self.timeout(RPCTypes::AppendEntries);
            let appends = AppendStream::new(connection, input, &mut self.pipeline);
            let results = stream::unfold(appends, |mut appends| async move {
                Some((appends.next().await.transpose()?, appends))
            });
            let results = results.map(move |result| match (&result, memory.upgrade()) {
                (Ok(Ok(matched)), Some(memory)) => {
                    on_acknowledged(&memory, target, &vote, matched.map(|id| id.index)).and(result)
                }
                _ => result,
            });
            // Report a timeout as such, because openraft backs off from an unreachable peer but not
            // after a single timeout.
            let output = results.map_err(move |error| match error.kind() {
                io::ErrorKind::TimedOut => timeout.clone(),
                _ => unreachable(&error),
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
