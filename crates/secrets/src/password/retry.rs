//! Decides when a client should retry after the busy password-hashing pool has refused it.
//!
//! With a purely random wait, the last clients of a crowd would still be waiting when the pool is
//! already idle. So refused clients are given consecutive retry times, spaced to match the pool's
//! throughput. Once all times in the next few seconds are taken, further clients get a random wait
//! instead, so that waits do not keep growing during a flood of requests.

use std::time::Duration;

use tokio::time::Instant;

/// The longest wait before a refused client should retry, in seconds.
pub(super) const SECONDS_MAX: u32 = 5;

/// The retry schedule for clients that the hashing pool has refused.
#[derive(Debug)]
pub(super) struct Retries {
    /// The average time between two finished hashes while every slot is in use.
    gap: Duration,
    /// The end of the latest reserved retry slot.
    booked_until: Option<Instant>,
}

impl Default for Retries {
    fn default() -> Self {
        Self { gap: Duration::from_millis(30), booked_until: None }
    }
}

impl Retries {
    /// Updates the moving average that spaces out the retries of refused clients. `took` is the duration
    /// of one password hash, and `slots` is how many hashes the pool computes at once.
    pub(super) fn record(&mut self, took: Duration, slots: usize) {
        self.gap = (7 * self.gap + took / u32::try_from(slots).unwrap_or(u32::MAX)) / 8;
    }

    /// Reserves the next retry slot for a refused client, and returns the seconds to wait. If all
    /// slots are taken, the wait is random.
    pub(super) fn book(&mut self) -> u32 {
        let now = Instant::now();
        let wait = self.booked_until.map_or(Duration::ZERO, |at| at.saturating_duration_since(now));
        match u32::try_from(wait.as_secs() + 1).ok().filter(|it| *it <= SECONDS_MAX) {
            Some(seconds) => {
                self.booked_until = Some(now + wait + self.gap);
                seconds
            }
            None => rand::random_range(1..=SECONDS_MAX),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn retry_delays_are_spread_so_that_retries_per_second_match_the_hashing_capacity() {
        let mut retries = Retries::default();
        (0..200).for_each(|_| retries.record(Duration::from_millis(1010), 2));
        assert_eq!([(); 10].map(|()| retries.book()), [1, 1, 2, 2, 3, 3, 4, 4, 5, 5]);
        let in_a_flood: BTreeSet<_> = (0..1000).map(|_| retries.book()).collect();
        assert_eq!(in_a_flood, (1..=SECONDS_MAX).collect());

        tokio::time::advance(Duration::from_secs(6)).await;
        assert_eq!(retries.book(), 1, "a flood leaves no backlog behind");
    }
}
