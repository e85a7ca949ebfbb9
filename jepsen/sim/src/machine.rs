//! A simulated machine: sockets, a wall clock that may be skewed, and a disk with latency.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use firstcome_raft::simulation::{Duplex, Listener, Machine};
use parking_lot::Mutex;

use crate::net::{Net, Sockets};
use crate::rng::Rng;
use crate::time::VirtualTime;

/// When every run begins: 2026-01-01T00:00:00Z.
const EPOCH_MS: i64 = 1_767_225_600_000;

/// What the nemesis can change on a machine.
#[derive(Debug)]
pub struct FaultControls {
    /// How far all machines' clocks have been set forward together, in microseconds.
    pub clock_base_us: AtomicI64,
    /// The clock's error, in microseconds.
    pub clock_error_us: AtomicI64,
    /// How fast the error grows: microseconds per second.
    pub drift_ppm: AtomicI64,
    /// Shortest and longest time of a disk sync, in microseconds.
    pub sync_us: (AtomicU64, AtomicU64),
}

impl FaultControls {
    /// Creates controls with an accurate clock and this range of sync latency.
    pub const fn new(sync_us: (u64, u64)) -> Self {
        Self {
            clock_base_us: AtomicI64::new(0),
            clock_error_us: AtomicI64::new(0),
            drift_ppm: AtomicI64::new(0),
            sync_us: (AtomicU64::new(sync_us.0), AtomicU64::new(sync_us.1)),
        }
    }

    /// Sets the range of the disk's sync latency, in microseconds.
    pub fn set_sync(&self, (low, high): (u64, u64)) {
        self.sync_us.0.store(low, Ordering::Relaxed);
        self.sync_us.1.store(high, Ordering::Relaxed);
    }

    /// Adds the drift that accumulates over `time` to the clock's error.
    pub fn drift(&self, time: Duration) {
        let ppm = self.drift_ppm.load(Ordering::Relaxed);
        if ppm != 0 {
            let ms = i64::try_from(time.as_millis()).unwrap_or(0);
            self.clock_error_us.fetch_add(ppm * ms / 1000, Ordering::Relaxed);
        }
    }
}

/// One machine.
pub struct SimMachine {
    time: VirtualTime,
    sockets: Sockets,
    controls: Arc<FaultControls>,
    rng: Mutex<Rng>,
}

impl SimMachine {
    /// Creates the machine with the index `machine`.
    pub fn new(
        time: VirtualTime,
        net: Arc<Net>,
        machine: usize,
        controls: Arc<FaultControls>,
        rng: Rng,
    ) -> Self {
        Self { time, sockets: Sockets { net, machine }, controls, rng: Mutex::new(rng) }
    }
}

impl Machine for SimMachine {
    fn wall_ms(&self) -> i64 {
        let us = i64::try_from(self.time.here() / 1000).unwrap_or(i64::MAX);
        let base = self.controls.clock_base_us.load(Ordering::Relaxed);
        let error = self.controls.clock_error_us.load(Ordering::Relaxed);
        EPOCH_MS + us.saturating_add(base).saturating_add(error) / 1000
    }

    fn disk_delay(&self) -> Duration {
        let (low, high) = &self.controls.sync_us;
        let low = low.load(Ordering::Relaxed);
        let high = high.load(Ordering::Relaxed);
        Duration::from_micros(self.rng.lock().between(low, high))
    }

    fn listen(&self, address: SocketAddr) -> io::Result<Box<dyn Listener>> {
        Ok(self.sockets.listen(address))
    }

    fn connect(
        &self,
        address: &str,
    ) -> std::pin::Pin<Box<dyn Future<Output = io::Result<Box<dyn Duplex>>> + Send>> {
        let net = Arc::clone(&self.sockets.net);
        Box::pin(Sockets::connect(net, self.sockets.machine, address.to_owned()))
    }
}
