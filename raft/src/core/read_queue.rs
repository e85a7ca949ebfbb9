//! The queue of reads that wait for a read index, and how fresh the local rows are known to be.

use std::time::Instant;

use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};

use crate::interface::result::Failure;

/// A confirmed read index, and when it was asked for.
pub(crate) type Confirmed = Result<(u64, Instant), Failure>;

/// One waiting reader.
pub(crate) struct PendingRead(oneshot::Sender<Confirmed>);

impl PendingRead {
    /// Answers it, if it still waits.
    pub(crate) fn answer(self, confirmed: Confirmed) {
        drop(self.0.send(confirmed));
    }
}

/// The queue of readers.
pub(crate) struct ReadQueue {
    queue: mpsc::UnboundedSender<PendingRead>,
    fresh_since: Mutex<Option<Instant>>,
}

impl ReadQueue {
    /// With the end that [`crate::read_index::run`] serves.
    pub(crate) fn new() -> (Self, mpsc::UnboundedReceiver<PendingRead>) {
        let (queue, waiting) = mpsc::unbounded_channel();
        (Self { queue, fresh_since: Mutex::new(None) }, waiting)
    }

    /// Waits for a read index. `None`: the node is ending.
    pub(crate) async fn wait(&self) -> Option<Confirmed> {
        let (answer, confirmed) = oneshot::channel();
        self.queue.send(PendingRead(answer)).ok()?;
        confirmed.await.ok()
    }

    /// Notes that what was confirmed at a request of `asked_at` is applied here.
    pub(crate) fn note_applied(&self, asked_at: Instant) {
        let mut fresh = self.fresh_since.lock();
        *fresh = (*fresh).max(Some(asked_at));
    }

    /// When the newest read index was asked for that is confirmed and applied here: rows read
    /// from now on are at least as new.
    pub(crate) fn fresh_since(&self) -> Option<Instant> {
        *self.fresh_since.lock()
    }
}
