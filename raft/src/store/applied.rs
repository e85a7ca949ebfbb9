//! The applied index, and the tasks that wait for it to reach a value.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use tokio::sync::{Notify, oneshot};

use super::history::History;

/// The index of the last log entry that this node has applied. A task that waits for a given index is
/// woken only once that index is reached, so waiting tasks add no cost to applying earlier entries.
#[derive(Default)]
pub(crate) struct AppliedIndex {
    pub(crate) history: History,
    last: AtomicU64,
    advanced: Notify,
    next_waiter: AtomicU64,
    /// The waiting tasks, ordered by the index that they wait for, and then by arrival.
    waiting: Mutex<BTreeMap<(u64, u64), oneshot::Sender<()>>>,
}

/// A registered waiter; removed when dropped.
struct Waiter<'a> {
    applied: &'a AppliedIndex,
    key: (u64, u64),
}

impl Drop for Waiter<'_> {
    fn drop(&mut self) {
        self.applied.waiting.lock().remove(&self.key);
    }
}

impl AppliedIndex {
    pub(crate) fn get(&self) -> u64 {
        self.last.load(Ordering::Acquire)
    }

    /// Records `index` as the last applied one, and wakes the tasks that wait for it or an earlier
    /// one.
    pub(crate) fn advance(&self, index: u64) {
        self.last.store(index, Ordering::Release);
        self.advanced.notify_waiters();
        let mut waiting = self.waiting.lock();
        if waiting.first_key_value().is_none_or(|((wanted, _), _)| *wanted > index) {
            return;
        }
        let later = waiting.split_off(&(index.saturating_add(1), 0));
        let reached = std::mem::replace(&mut *waiting, later);
        drop(waiting);
        for wake in reached.into_values() {
            // A send fails only if the waiter has given up.
            wake.send(()).ok();
        }
    }

    /// Returns once `index` is applied.
    pub(crate) async fn reached(&self, index: u64) {
        let (wake, woken) = oneshot::channel();
        let key = (index, self.next_waiter.fetch_add(1, Ordering::Relaxed));
        {
            // Check the applied index while holding the lock, so that no wake-up is lost. `advance`
            // stores the new index before it takes this lock, so either the check below sees that index
            // or `advance` finds this waiter.
            let mut waiting = self.waiting.lock();
            if self.get() >= index {
                return;
            }
            waiting.insert(key, wake);
        }
        let _waiter = Waiter { applied: self, key };
        drop(woken.await);
    }

    /// Returns a future that resolves the next time entries are applied after this call.
    pub(crate) fn advanced(&self) -> impl Future<Output = ()> {
        self.advanced.notified()
    }

    /// Counts the tasks that are waiting for an index to be applied.
    pub(crate) fn waiting(&self) -> usize {
        self.waiting.lock().len()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn a_waiter_is_woken_only_when_its_index_is_applied() {
        let applied = Arc::new(AppliedIndex::default());
        applied.advance(5);
        applied.reached(5).await;
        let wait = |index| {
            let applied = Arc::clone(&applied);
            tokio::spawn(async move { applied.reached(index).await })
        };
        let near = wait(7);
        let far = wait(9);
        while applied.waiting() < 2 {
            tokio::task::yield_now().await;
        }
        applied.advance(6);
        assert_eq!(applied.waiting(), 2);
        applied.advance(8);
        near.await.unwrap();
        assert!(!far.is_finished());
        applied.advance(9);
        far.await.unwrap();
        assert_eq!((applied.get(), applied.waiting()), (9, 0));
    }

    #[test]
    fn a_waiter_is_woken_even_if_the_applied_index_advances_before_its_first_poll() {
        let applied = AppliedIndex::default();
        let before = applied.advanced();
        applied.advance(1);
        assert_eq!(before.now_or_never(), Some(()));
        assert_eq!(applied.advanced().now_or_never(), None);
    }

    #[tokio::test]
    async fn a_waiter_that_times_out_is_unregistered() {
        let applied = AppliedIndex::default();
        let waited = tokio::time::timeout(Duration::from_millis(1), applied.reached(1)).await;
        assert!(waited.is_err());
        assert_eq!(applied.waiting(), 0);
    }
}
