//! The configuration that a seed determines: the cluster, its settings, and the kinds of faults.
//!
//! Each run enables a random subset of the faults, so that it explores those more deeply.

use std::path::PathBuf;
use std::time::Duration;

use firstcome_jepsen::drive::workload::Kind;
use firstcome_raft::Options;

use crate::rng::Rng;

/// A kind of fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fault {
    /// Some machines cannot reach others, in one direction or both.
    Partition,
    /// Messages take much longer.
    Latency,
    /// Connections break.
    Reset,
    /// A process dies; the machine goes on.
    Kill,
    /// Machines lose power, and with it unsynced data.
    Power,
    /// A machine loses power while it receives a snapshot.
    PowerInSnapshot,
    /// A machine loses power right after it voted.
    PowerInElection,
    /// A disk operation fails.
    DiskError,
    /// Syncs take long.
    SlowDisk,
    /// A process is paused, as by SIGSTOP.
    Pause,
    /// A process is paused briefly and repeatedly.
    SlowNode,
    /// A wall clock jumps or drifts.
    Clock,
    /// All clocks are set forward together, for good.
    ClockStep,
    /// Leadership is handed over.
    Transfer,
    /// A node is asked to take a snapshot.
    Snapshot,
    /// A member is removed, its disk wiped, and it is added again.
    Membership,
}

/// Every kind.
pub const FAULTS: [Fault; 16] = [
    Fault::Partition,
    Fault::Latency,
    Fault::Reset,
    Fault::Kill,
    Fault::Power,
    Fault::PowerInSnapshot,
    Fault::PowerInElection,
    Fault::DiskError,
    Fault::SlowDisk,
    Fault::Pause,
    Fault::SlowNode,
    Fault::Clock,
    Fault::ClockStep,
    Fault::Transfer,
    Fault::Snapshot,
    Fault::Membership,
];

/// The plan of a run.
#[derive(Clone, Debug)]
pub struct Config {
    /// The seed of all randomness.
    pub seed: u64,
    /// How many nodes.
    pub nodes: usize,
    /// How long the fault injection phase lasts.
    pub chaos: Duration,
    /// The approximate time between two faults, in ms.
    pub gap_ms: u64,
    /// The enabled kinds of faults.
    pub faults: Vec<Fault>,
    /// Network latency, in ms.
    pub latency_ms: (u64, u64),
    /// Time of a sync, in microseconds.
    pub sync_us: (u64, u64),
    /// The heartbeat interval, from which the election timeouts are derived.
    pub heartbeat: Duration,
    /// Shortest and longest election timeout.
    pub election: (Duration, Duration),
    /// The timeout of a peer request.
    pub rpc_timeout: Duration,
    /// The number of log entries between two snapshots.
    pub snapshot_entries: u64,
    /// The number of log entries kept before the latest snapshot.
    pub retain_entries: u64,
    /// Time between checkpoints.
    pub checkpoint_interval: Duration,
    /// The number of bytes written that triggers a checkpoint.
    pub checkpoint_bytes: usize,
    /// The size of the in-memory cache of log entries, in bytes.
    pub log_cache_bytes: usize,
    /// The size of a log segment file, in bytes.
    pub log_segment_bytes: u64,
    /// The maximum number of in-flight commands.
    pub admission_queue: usize,
    /// A client's maximum pause between two requests, in ms.
    pub think_ms: u64,
    /// What the clients do.
    pub workload: Kind,
}

/// Draws a workload. The flash sale (the hot path) is the most likely, followed by the workloads
/// that need time to pass.
fn workload(rng: &mut Rng) -> Kind {
    match rng.below(100) {
        0..24 => Kind::FlashSale,
        24..30 => Kind::Draw,
        30..50 => Kind::Deadline,
        50..70 => Kind::Conservation,
        70..80 => Kind::OrdersOnce,
        80..87 => Kind::Sessions,
        87..92 => Kind::OrderSet,
        92..95 => Kind::Waitlist,
        95..98 => Kind::Payments,
        _ => Kind::Register,
    }
}

impl Config {
    /// Shortens the fault phase and the gaps between faults, so that CI can afford many seeds.
    pub fn shorten(&mut self) {
        self.chaos /= 4;
        self.gap_ms = self.gap_ms.min(1_500);
    }

    /// Returns a configuration of three nodes with the product's default timeouts, the given
    /// round-trip time between them, and no faults.
    pub fn distant(seed: u64, round_trip_ms: u64) -> Self {
        let defaults = Options::new("", PathBuf::new());
        Self {
            nodes: 3,
            faults: Vec::new(),
            snapshot_entries: defaults.snapshot_entries,
            retain_entries: defaults.retain_entries,
            admission_queue: defaults.admission_queue,
            workload: Kind::OrdersOnce,
            ..Self::draw(seed).with_default_timings(round_trip_ms)
        }
    }

    /// Generates the configuration for a seed. Half of the seeds get the timings under which the
    /// product guarantees availability: default timeouts, and round trips of up to 40 ms.
    pub fn draw(seed: u64) -> Self {
        let config = Self::with_drawn_timings(seed);
        let mut rng = Rng::of(seed, 7);
        if rng.per_mille(500) { config.with_default_timings(rng.magnitude(2, 38)) } else { config }
    }

    /// Stretches a time limit that the product promises for its default timings, if this cluster
    /// has longer election timeouts.
    pub fn scaled(&self, limit: Duration) -> Duration {
        let default = Options::new("", PathBuf::new()).election_max;
        limit.mul_f64(self.election.1.div_duration_f64(default).max(1.0))
    }

    fn with_default_timings(self, round_trip_ms: u64) -> Self {
        let defaults = Options::new("", PathBuf::new());
        Self {
            latency_ms: (round_trip_ms / 2, round_trip_ms / 2 + 1),
            heartbeat: defaults.heartbeat,
            election: (defaults.election_min, defaults.election_max),
            rpc_timeout: defaults.rpc_timeout,
            ..self
        }
    }

    fn with_drawn_timings(seed: u64) -> Self {
        let mut rng = Rng::of(seed, 1);
        let latency = rng.between(1, 3);
        let latency_ms = (latency, latency + rng.between(0, 5));
        // Timeouts suit the network, as an operator would choose them.
        let heartbeat = rng.pick(&[20, 50, 100]).unwrap_or(50).max((latency_ms.1 + 2) * 8);
        let shortest = heartbeat * rng.between(4, 8);
        let ms = Duration::from_millis;
        let faults = FAULTS.into_iter().filter(|_| rng.per_mille(600)).collect();
        let sync = rng.magnitude(200, 8_000);
        Self {
            seed,
            nodes: if rng.per_mille(650) { 3 } else { 5 },
            chaos: ms(rng.between(20_000, 60_000)),
            gap_ms: rng.magnitude(300, 6_000),
            faults,
            latency_ms,
            sync_us: (sync / 4, sync),
            heartbeat: ms(heartbeat),
            election: (ms(shortest), ms(shortest * 2)),
            rpc_timeout: ms(rng.between(200, 1_000)),
            snapshot_entries: rng.magnitude(20, 200),
            retain_entries: rng.magnitude(5, 2_000),
            checkpoint_interval: ms(rng.magnitude(20, 1_000)),
            checkpoint_bytes: usize::try_from(rng.magnitude(4 << 10, 1 << 20)).unwrap_or(1 << 20),
            log_cache_bytes: usize::try_from(rng.magnitude(1 << 10, 1 << 20)).unwrap_or(1 << 20),
            admission_queue: usize::try_from(rng.magnitude(4, 4_096)).unwrap_or(4_096),
            think_ms: rng.magnitude(10, 300),
            workload: workload(&mut rng),
            log_segment_bytes: rng.magnitude(4 << 10, 1 << 20),
        }
    }
}
