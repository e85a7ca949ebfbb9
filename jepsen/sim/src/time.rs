//! Virtual time, which all machines share and only the driver advances.
//!
//! Every runtime uses tokio's paused clock. They all start at the same instant, because the system
//! clock is frozen outside of runtimes (see `main`), so instants from different machines are
//! comparable.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::Instant;

/// One step of the driver. No message arrives faster, so the machines can run one after another.
pub const TICK: Duration = Duration::from_millis(1);

/// The shared virtual time.
#[derive(Clone, Debug)]
pub struct VirtualTime {
    origin: Instant,
    /// The time that all machines have reached, in ns.
    now: Arc<AtomicU64>,
}

impl VirtualTime {
    /// Starts virtual time at zero. Must be called outside any tokio runtime.
    pub fn begin() -> Self {
        Self { origin: Instant::now(), now: Arc::new(AtomicU64::new(0)) }
    }

    /// Returns the time that all machines have reached, in ns.
    pub fn now(&self) -> u64 {
        self.now.load(Ordering::Relaxed)
    }

    /// Advances the time by one tick, and returns the new time in ns.
    pub fn advance(&self) -> u64 {
        let step = u64::try_from(TICK.as_nanos()).unwrap_or(1);
        self.now.fetch_add(step, Ordering::Relaxed) + step
    }

    /// Returns the current runtime's time in ns, which may be ahead of `now` during a tick.
    pub fn here(&self) -> u64 {
        let here = Instant::now().saturating_duration_since(self.origin);
        u64::try_from(here.as_nanos()).unwrap_or(u64::MAX)
    }

    /// Converts a virtual time in ns to an `Instant`, for use with timers.
    pub fn instant(&self, ns: u64) -> Instant {
        self.origin + Duration::from_nanos(ns)
    }
}

/// Nanoseconds of a duration.
pub fn ns(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}
