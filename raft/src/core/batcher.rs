//! Proposal batching.
//!
//! Much of a command's cost is per batch: a sync on each node, frames, acknowledgements, wake-ups. With
//! fast disks, batches that form by themselves stay small and use up the CPU. So while a batch is
//! undecided, what arrives forms the next one. An idle node waits for nothing.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Semaphore, mpsc};

use crate::format::type_config::{Callback, WriteResult};
use crate::format::types::Proposal;
use crate::store::state_machine::Raft;

/// Batches that may be undecided at once; see
/// docs/internals/adr/0018-speed-what-was-kept-and-rejected.md.
const UNDECIDED_MAX: usize = 1;

/// The longest that a batch waits for its turn, so that slow disks and distant peers still get a full
/// pipeline.
const WAIT_MAX: Duration = Duration::from_millis(4);

/// Proposals that may wait, and the size of the largest batch.
pub(crate) const QUEUE_MAX: usize = 4096;

/// A proposal, and what to call with its result.
pub(crate) type Queued = (Proposal, Box<dyn FnOnce(WriteResult) + Send>);

/// Passes proposals on in their order, for as long as the node runs.
pub(crate) async fn run(raft: Raft, mut queue: mpsc::Receiver<Queued>) {
    let turns = Arc::new(Semaphore::new(UNDECIDED_MAX));
    let mut batch = Vec::new();
    while let Some(first) = queue.recv().await {
        let mut turn =
            tokio::time::timeout(WAIT_MAX, Arc::clone(&turns).acquire_owned()).await.ok();
        let waiting = std::iter::from_fn(|| queue.try_recv().ok());
        batch.extend(std::iter::once(first).chain(waiting).take(QUEUE_MAX));
        for (proposal, answer) in batch.drain(..) {
            // The first one holds the turn until it is decided or dropped.
            let turn = turn.take();
            let responder = Callback::new(move |result| {
                drop(turn);
                answer(result);
            });
            drop(raft.client_write_ff(proposal, Some(responder)).await);
        }
    }
}
