//! Load shedding: when the API's threads fall behind, anonymous reads and clients over their rate
//! limits give way to purchases.
//!
//! Everything that is ready to run waits in one queue, so a flood of cheap requests delays purchases
//! even though each of them is quick. The queue is measured by a timer: the later it fires, the longer
//! everybody waits. As many anonymous reads as it takes are then refused, and refusals are held back
//! for a second, because a client that gets them at once only asks again. Reads are not refused while
//! there is nobody else to serve.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use firstcome_raft::Node;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;
use tokio::sync::Notify;

/// How often the queue is measured.
const PERIOD: Duration = Duration::from_millis(10);
/// The period of a node without requests.
const IDLE: Duration = Duration::from_secs(10);
/// A thread that fires a timer this late is behind; the timer itself is exact to a millisecond.
const LATE: Duration = Duration::from_millis(3);
/// Fewer requests than this in a period are no flood: 2 000 a second. Something else is slow then.
const FLOOD: u32 = 20;
/// A queue longer than this is a flood too. Expensive requests are too slow to reach [`FLOOD`].
const QUEUE_LONG: u32 = 100;
/// The refused part, in thousandths of all anonymous reads: by how much it rises for each millisecond
/// that the timer is late, and falls in a period in which it is not.
const RISE: u32 = 30;
const FALL: u32 = 10;
const REFUSED_MAX: u32 = 950;
const HELD_BACK: Duration = Duration::from_secs(1);
/// For how many periods anonymous reads give way after a request that comes first.
const GIVE_WAY_PERIODS: u32 = 100;

/// How many requests come, and how many of a thousand anonymous reads are refused.
#[derive(Debug, Default)]
pub struct LoadShedder {
    requests: AtomicU32,
    refused: AtomicU32,
    /// What is left of [`GIVE_WAY_PERIODS`].
    gives_way: AtomicU32,
    /// Told of the first request of each period.
    asked: Notify,
}

impl LoadShedder {
    /// Counts a request.
    pub fn count(&self) {
        if self.requests.fetch_add(1, Ordering::Relaxed) == 0 {
            self.asked.notify_one();
        }
    }

    /// Notes a request that comes before anonymous reads: a write, or one with a token.
    pub fn give_way(&self) {
        self.gives_way.store(GIVE_WAY_PERIODS, Ordering::Relaxed);
    }

    /// How many of a thousand anonymous reads are refused now.
    pub fn refused(&self) -> u32 {
        if self.gives_way.load(Ordering::Relaxed) == 0 {
            0
        } else {
            self.refused.load(Ordering::Relaxed)
        }
    }

    /// Whether an anonymous read is served. A refusal is delayed.
    pub async fn admit(&self) -> bool {
        let refused = self.refused();
        if refused == 0 || rand::random_range(0..1000) >= refused {
            return true;
        }
        self.hold_back().await;
        false
    }

    /// Waits before a refusal is sent, if the threads are behind.
    pub async fn hold_back(&self) {
        if self.refused.load(Ordering::Relaxed) > 0 {
            tokio::time::sleep(HELD_BACK).await;
        }
    }

    /// Measures how late the timer of this runtime fires, for as long as the node runs.
    pub async fn run(&self, node: &Node) {
        let mut applied = None;
        loop {
            let due = tokio::time::Instant::now() + PERIOD;
            tokio::time::sleep_until(due).await;
            // Purchases that came through other nodes need this one too.
            let revision = node.applied().revision;
            if applied.replace(revision).is_some_and(|before| before != revision) {
                self.give_way();
            }
            self.measured(due.elapsed());
            if self.is_idle() {
                tokio::time::timeout(IDLE, self.asked.notified()).await.ok();
            }
        }
    }

    /// Adds the gauge of refused reads.
    pub fn register_metrics(&self, registry: &mut Registry) {
        let refused = f64::from(self.refused()) / 1000.0;
        let help = "Part of the anonymous reads that is refused because threads are behind";
        registry.register("anonymous_reads_refused_ratio", help, ConstGauge::new(refused));
    }

    fn is_idle(&self) -> bool {
        self.gives_way.load(Ordering::Relaxed) == 0 && self.refused.load(Ordering::Relaxed) == 0
    }

    /// Takes note of how late the timer was after a period.
    fn measured(&self, late: Duration) {
        self.gives_way.update(Ordering::Relaxed, Ordering::Relaxed, |left| left.saturating_sub(1));
        let requests = self.requests.swap(0, Ordering::Relaxed);
        let refused = self.refused.load(Ordering::Relaxed);
        // In the time that has really passed.
        let is_flood = requests > QUEUE_LONG || PERIOD * requests > (PERIOD + late) * FLOOD;
        let refused = if late > LATE && is_flood {
            let late_ms = u32::try_from(late.as_millis()).unwrap_or(u32::MAX);
            refused.saturating_add(late_ms.saturating_mul(RISE)).min(REFUSED_MAX)
        } else {
            refused.saturating_sub(FALL)
        };
        self.refused.store(refused, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::Instant;

    use super::*;

    const BEHIND: Duration = Duration::from_millis(20);

    async fn admitted(shedder: &LoadShedder) -> usize {
        let all = (0..1000).map(|_| shedder.admit());
        futures_util::future::join_all(all).await.iter().filter(|admitted| **admitted).count()
    }

    #[tokio::test(start_paused = true)]
    async fn a_flood_is_refused_while_the_threads_are_behind() {
        let shedder = LoadShedder::default();
        assert_eq!(admitted(&shedder).await, 1000);
        for _ in 0..20 {
            (0..1000).for_each(|_| shedder.count());
            shedder.measured(BEHIND);
        }
        shedder.give_way();
        let began = Instant::now();
        let some = admitted(&shedder).await;
        assert!((10..200).contains(&some), "a few still get through: {some}");
        assert_eq!(began.elapsed(), HELD_BACK, "the others wait for their refusals");
        for _ in 0..REFUSED_MAX / FALL {
            shedder.measured(Duration::ZERO);
        }
        assert_eq!(admitted(&shedder).await, 1000);
    }

    /// Story: 64 readers of a node that had nothing else to do were refused in turn.
    #[tokio::test(start_paused = true)]
    async fn readers_are_not_refused_once_everybody_else_has_left() {
        let shedder = LoadShedder::default();
        shedder.give_way();
        for _ in 0..GIVE_WAY_PERIODS {
            (0..1000).for_each(|_| shedder.count());
            shedder.measured(BEHIND);
        }
        assert_eq!(admitted(&shedder).await, 1000);
    }

    /// Story: long lists were served too slowly to count as a flood, and each purchase took a second.
    #[test]
    fn a_long_queue_of_expensive_reads_is_a_flood() {
        let shedder = LoadShedder::default();
        shedder.give_way();
        (0..500).for_each(|_| shedder.count());
        shedder.measured(Duration::from_millis(700));
        assert_eq!(shedder.refused(), REFUSED_MAX);
    }

    #[tokio::test]
    async fn a_slow_machine_alone_refuses_nobody() {
        let shedder = LoadShedder::default();
        for _ in 0..100 {
            shedder.give_way();
            shedder.count();
            assert!(shedder.admit().await);
            shedder.measured(BEHIND);
        }
    }
}
