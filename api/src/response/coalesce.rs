//! Request coalescing: concurrent requests that need the same result share one computation of it.

use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::Mutex;

/// Coalesces concurrent requests: all that arrive while the work is running share the result of its next
/// run. No request gets the result of a run that began before it arrived.
pub(crate) struct SharedRound<T> {
    begun: AtomicU64,
    /// The sequence number and the result of the last finished run.
    last: Mutex<Option<(u64, T)>>,
}

impl<T: Clone> SharedRound<T> {
    /// Creates the state for sharing results between concurrent requests, with no result yet.
    pub(crate) fn new() -> Self {
        Self { begun: AtomicU64::new(0), last: Mutex::new(None) }
    }

    /// Runs `round` and returns its result, one caller at a time. If another caller's run both
    /// started and finished while this one waited, returns that result instead.
    pub(crate) async fn run(&self, round: impl Future<Output = T>) -> T {
        let begun = self.begun.load(Ordering::SeqCst);
        let mut last = self.last.lock().await;
        if let Some((number, result)) = &*last
            && *number > begun
        {
            return result.clone();
        }
        let number = self.begun.fetch_add(1, Ordering::SeqCst) + 1;
        let result = round.await;
        *last = Some((number, result.clone()));
        result
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicUsize;

    use futures_util::FutureExt as _;
    use tokio::sync::Semaphore;

    use super::*;

    #[tokio::test]
    async fn requests_that_arrive_during_a_running_call_share_the_result_of_the_next_call() {
        let shared = SharedRound::new();
        let rounds = AtomicUsize::new(0);
        let gate = Semaphore::new(0);
        let ask = || {
            Box::pin(shared.run(async {
                let number = rounds.fetch_add(1, Ordering::SeqCst) + 1;
                gate.acquire().await.unwrap().forget();
                number
            }))
        };
        let mut first = ask();
        assert_eq!((&mut first).now_or_never(), None);
        let mut waiting: Vec<_> = (0..5).map(|_| ask()).collect();
        for request in &mut waiting {
            assert_eq!(request.now_or_never(), None);
        }
        gate.add_permits(3);
        assert_eq!(first.await, 1);
        for request in waiting {
            assert_eq!(request.await, 2, "not the round that was running already");
        }
        assert_eq!(ask().await, 3, "nobody gets an old result");
    }

    #[tokio::test]
    async fn a_canceled_request_does_not_block_the_other_waiting_requests() {
        let shared = SharedRound::new();
        let mut stuck = Box::pin(shared.run(std::future::pending()));
        let mut next = Box::pin(shared.run(async { 2 }));
        assert_eq!((&mut stuck).now_or_never(), None);
        assert_eq!((&mut next).now_or_never(), None);
        drop(stuck);
        assert_eq!(next.await, 2);
    }
}
