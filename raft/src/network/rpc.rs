//! Multiplexed RPC: requests and responses share one persistent connection, in any order.
//!
//! All queued requests are sent in one frame, so forwarded commands travel in batches without added
//! delay. Errors distinguish two cases: a request that was never sent certainly did not run, while one
//! that was sent and got no response may have.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::Dialer;
use super::stream::{FrameReader, FrameWriter};
use crate::network::protocol::{Channel, Request, Response};

/// The maximum number of requests in one frame.
const BATCH_MAX: usize = 4096;

/// The approximate limit on the bytes of proposals in one frame. It is well below the maximum frame
/// size.
const BATCH_BYTES_MAX: usize = 4 << 20;

/// The timeout for writing one frame. After that, the peer counts as stuck and the client reconnects.
const WRITE_MAX: Duration = Duration::from_secs(5);

/// The most request frames that may wait to be written to the socket. Further requests stay in the
/// queue.
const FRAMES_MAX: usize = 4;

/// Why a call to a peer got no response.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CallError {
    /// The request was never sent.
    NotSent,
    /// The request was sent, but it is unknown whether the peer executed it.
    Lost,
}

struct Call {
    request: Request,
    answer: oneshot::Sender<Result<Response, CallError>>,
}

/// A client for the connection to one peer. It is cheap to clone, and the connection closes when the
/// last clone is dropped.
#[derive(Clone)]
pub(crate) struct RpcClient {
    calls: mpsc::UnboundedSender<Call>,
}

impl RpcClient {
    pub(crate) fn new(
        dialer: Dialer,
        to: u64,
        name: String,
        address: String,
        channel: Channel,
    ) -> Self {
        let (calls, queue) = mpsc::unbounded_channel();
        let runtime = dialer.runtime.clone();
        let task =
            ConnectionTask { dialer, to, name, address, channel, queue, waiting: BTreeMap::new() };
        runtime.spawn(task.run());
        Self { calls }
    }

    /// Sends a request to the peer, and waits at most `limit` for its response.
    pub(crate) async fn call(
        &self,
        request: Request,
        limit: Duration,
    ) -> Result<Response, CallError> {
        let (answer, reply) = oneshot::channel();
        if self.calls.send(Call { request, answer }).is_err() {
            return Err(CallError::NotSent);
        }
        match tokio::time::timeout(limit, reply).await {
            Ok(Ok(result)) => result,
            Ok(Err(_)) | Err(_) => Err(CallError::Lost),
        }
    }
}

type PendingCalls = BTreeMap<u64, oneshot::Sender<Result<Response, CallError>>>;

struct ConnectionTask {
    dialer: Dialer,
    to: u64,
    name: String,
    address: String,
    channel: Channel,
    queue: mpsc::UnboundedReceiver<Call>,
    waiting: PendingCalls,
}

impl ConnectionTask {
    async fn run(mut self) {
        let mut next_id = 0;
        while let Some(first) = self.queue.recv().await {
            let opened = self.dialer.open(self.to, &self.name, &self.address, self.channel).await;
            let (reader, writer) = match opened {
                Ok(halves) => halves,
                Err(error) => {
                    tracing::debug!(peer = %self.name, %error, "cannot reach peer");
                    drop(first.answer.send(Err(CallError::NotSent)));
                    while let Ok(call) = self.queue.try_recv() {
                        drop(call.answer.send(Err(CallError::NotSent)));
                    }
                    continue;
                }
            };
            let ended = self.exchange(reader, writer, first, &mut next_id).await;
            if let Err(error) = ended {
                tracing::debug!(peer = %self.name, %error, "connection to peer ended");
            }
            for (_, answer) in std::mem::take(&mut self.waiting) {
                drop(answer.send(Err(CallError::Lost)));
            }
        }
    }

    /// Sends queued requests, starting with `first`, and dispatches their responses on one
    /// connection. Reads and writes concurrently, because two ends that only wrote would deadlock.
    async fn exchange(
        &mut self,
        mut reader: FrameReader,
        mut writer: FrameWriter,
        first: Call,
        next_id: &mut u64,
    ) -> io::Result<()> {
        let (frames, mut outgoing) = mpsc::channel::<Vec<(u64, Request)>>(FRAMES_MAX);
        let to_socket = async move {
            while let Some(frame) = outgoing.recv().await {
                writer.write_within(&frame, WRITE_MAX).await?;
            }
            Ok::<(), io::Error>(())
        };
        let queue = &mut self.queue;
        let waiting = &mut self.waiting;
        let silence_max = self.dialer.silence_max;
        let exchanging = async move {
            let gone = || io::Error::from(io::ErrorKind::BrokenPipe);
            frames.try_send(batch(first, queue, waiting, next_id)).map_err(|_| gone())?;
            let mut heard = Instant::now();
            loop {
                let may_send = frames.capacity() > 0;
                tokio::select! {
                    biased;
                    frame = reader.read::<Vec<(u64, Response)>>() => {
                        let Some(answers) = frame? else { return Ok(()) };
                        heard = Instant::now();
                        for (id, response) in answers {
                            if let Some(answer) = waiting.remove(&id) {
                                drop(answer.send(Ok(response)));
                            }
                        }
                    }
                    call = queue.recv(), if may_send => {
                        let Some(call) = call else { return Ok(()) };
                        if waiting.is_empty() {
                            heard = Instant::now();
                        }
                        let frame = batch(call, queue, waiting, next_id);
                        frames.try_send(frame).map_err(|_| gone())?;
                    }
                    room = frames.reserve(), if !may_send => {
                        room.map_err(|_| gone())?;
                    }
                    () = tokio::time::sleep_until(heard + silence_max), if !waiting.is_empty() => {
                        return Err(io::Error::new(io::ErrorKind::TimedOut, "peer is silent"));
                    }
                }
            }
        };
        tokio::select! {
            ended = to_socket => ended,
            ended = exchanging => ended,
        }
    }
}

/// Takes `first` and further queued calls, as many as fit in one frame, numbers their requests, and
/// registers them in `waiting`. Calls that have timed out are dropped, so that a command whose caller
/// has given up does not run later.
fn batch(
    first: Call,
    queue: &mut mpsc::UnboundedReceiver<Call>,
    waiting: &mut PendingCalls,
    next_id: &mut u64,
) -> Vec<(u64, Request)> {
    let mut batch = Vec::new();
    let mut bytes = 0;
    let mut next = Some(first);
    while let Some(call) = next.take() {
        if !call.answer.is_closed() {
            *next_id += 1;
            bytes += if let Request::Propose(command) = &call.request { command.len() } else { 64 };
            waiting.insert(*next_id, call.answer);
            batch.push((*next_id, call.request));
        }
        if batch.len() < BATCH_MAX && bytes < BATCH_BYTES_MAX {
            next = queue.try_recv().ok();
        }
    }
    batch
}
