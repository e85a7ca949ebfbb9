//! The queue of reads that wait for a read index, and how fresh the local rows are known to be.

use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};

use crate::interface::result::Failure;

/// If at least this many readers shared the last read index request, the next one is delayed so that
/// more readers can share it. A read index request takes about as much CPU time as ten responses. With
/// fewer readers there is no delay.
const CROWD_MIN: usize = 4;

/// The delay before the next read index request when there are many readers, measured from the start of
/// the previous one. Tokio rounds it up to the next millisecond.
const CROWD_PAUSE: Duration = Duration::from_micros(1);

/// A confirmed read index and the time at which it was requested, or the reason why confirming it
/// failed.
pub(crate) type Confirmed = Result<(u64, Instant), Failure>;

/// A linearizable read that is waiting for a read index.
pub(crate) struct PendingRead(oneshot::Sender<Confirmed>);

impl PendingRead {
    /// Sends the result of a read index round to this reader, if it is still waiting.
    pub(crate) fn answer(self, confirmed: Confirmed) {
        drop(self.0.send(confirmed));
    }
}

/// The receiving end of the read queue. It yields the readers in batches, one for each read index
/// request.
pub(crate) struct Rounds {
    queue: mpsc::UnboundedReceiver<PendingRead>,
    not_before: Option<tokio::time::Instant>,
}

impl Rounds {
    /// Waits for a reader, and takes all queued readers so that they share one read index request.
    /// After a large batch, pauses briefly first. Returns `None` when the node is stopping.
    pub(crate) async fn next(&mut self) -> Option<Vec<PendingRead>> {
        if let Some(turn) = self.not_before {
            tokio::time::sleep_until(turn).await;
        }
        let mut readers = vec![self.queue.recv().await?];
        readers.extend(std::iter::from_fn(|| self.queue.try_recv().ok()));
        let is_crowd = readers.len() >= CROWD_MIN;
        self.not_before =
            if is_crowd { Some(tokio::time::Instant::now() + CROWD_PAUSE) } else { None };
        Some(readers)
    }
}

/// The queue of linearizable reads that are waiting for a read index.
pub(crate) struct ReadQueue {
    queue: mpsc::UnboundedSender<PendingRead>,
    fresh_since: Mutex<Option<Instant>>,
}

impl ReadQueue {
    /// Creates the read queue, and the receiving end that [`crate::read_index::run`] serves.
    pub(crate) fn new() -> (Self, Rounds) {
        let (queue, waiting) = mpsc::unbounded_channel();
        (Self { queue, fresh_since: Mutex::new(None) }, Rounds { queue: waiting, not_before: None })
    }

    /// Queues the caller for the next read index request, and returns its result. Returns `None`
    /// when the node is stopping.
    pub(crate) async fn wait(&self) -> Option<Confirmed> {
        let (answer, confirmed) = oneshot::channel();
        self.queue.send(PendingRead(answer)).ok()?;
        confirmed.await.ok()
    }

    /// Notes that the read index requested at `asked_at` is confirmed and applied here.
    pub(crate) fn note_applied(&self, asked_at: Instant) {
        let mut fresh = self.fresh_since.lock();
        *fresh = (*fresh).max(Some(asked_at));
    }

    /// Returns the time at which this node requested the latest read index that has since been confirmed
    /// and applied. Local reads now see every write that was committed before that time.
    pub(crate) fn fresh_since(&self) -> Option<Instant> {
        *self.fresh_since.lock()
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_read_batch_waits_for_more_readers_only_if_the_previous_batch_was_large() {
        let (queue, mut rounds) = ReadQueue::new();
        let arrive = |readers| (0..readers).for_each(|_| drop(queue.wait().now_or_never()));
        for readers in [1, CROWD_MIN - 1, CROWD_MIN] {
            arrive(readers);
            assert_eq!(rounds.next().now_or_never().flatten().unwrap().len(), readers);
        }
        arrive(1);
        assert!(rounds.next().now_or_never().is_none());
        arrive(1);
        assert_eq!(rounds.next().await.unwrap().len(), 2);
        arrive(1);
        assert!(rounds.next().now_or_never().is_some(), "the crowd has gone");
    }
}
