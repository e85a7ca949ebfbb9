//! The simulated machines, each with a disk and a node. They run in turns.
//!
//! Each node has its own tokio runtime. A crash drops that runtime, which ends all of the node's
//! tasks at once, wherever they are. Each turn lasts one tick of virtual time.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use axum::Router;
use firstcome_api::ApiOptions;
use firstcome_jepsen::drive::workload::Kind;
use firstcome_raft::simulation::{Machine, enter};
use firstcome_raft::{Node, Options, Peer, PeerKeys, StartError};
use firstcome_secrets::keys::Keys;
use firstcome_services::application::Shop;
use firstcome_services::beacon::Beacon;
use firstcome_services::draws::DrawWorker;
use firstcome_services::payment::PaymentWorker;
use firstcome_sim_disk::{Policy, SimDisk};
use firstcome_storage::Disk;
use parking_lot::Mutex;
use tokio::runtime::{Builder, Handle, RngSeed, Runtime};

use crate::config::Config;
use crate::lying_disk::LyingDisk;
use crate::machine::{FaultControls, SimMachine};
use crate::net::Net;
use crate::rng::Rng;
use crate::time::{VirtualTime, ns};
use crate::trace::Trace;

/// Where a running node takes requests.
#[derive(Clone)]
pub struct Endpoint {
    /// Its runtime.
    pub handle: Handle,
    /// Its routes.
    pub router: Router,
    /// The node itself.
    pub node: Node,
}

/// The endpoints of all nodes. `None` means that the node refuses connections.
pub type Endpoints = Arc<Vec<Mutex<Option<Endpoint>>>>;

/// The start result and any fatal error of a node, as reported by its tasks.
#[derive(Default)]
struct Report {
    started: Option<Result<Node, StartError>>,
    failed: Option<(i32, String)>,
}

/// Why a node is not running.
#[derive(Debug)]
pub enum Ended {
    /// It did not start.
    NotStarted(StartError),
    /// It stopped by itself: exit code and reason.
    Failed(i32, String),
}

impl fmt::Display for Ended {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotStarted(error) => write!(f, "did not start: {error:?}"),
            Self::Failed(code, reason) => write!(f, "stopped with {code}: {reason}"),
        }
    }
}

/// One machine.
pub struct Host {
    /// The node's name: `n1`, `n2`, ...
    pub name: String,
    /// Its disk.
    pub disk: SimDisk,
    /// The fault controls of its clock and disk.
    pub controls: Arc<FaultControls>,
    /// Its node, if it runs.
    pub node: Option<Node>,
    /// How many times the node has been started.
    pub incarnation: u64,
    /// When the node will be restarted, in ns; `None` while it runs or if no restart is planned.
    pub start_at: Option<u64>,
    /// The time until which the node is paused, in ns.
    pub paused_until: u64,
    /// Whether the next start may form the cluster.
    pub bootstrap: bool,
    runtime: Option<Runtime>,
    machine: Arc<dyn Machine>,
    report: Arc<Mutex<Report>>,
    /// The virtual time that the node's runtime has reached, in ns.
    at: u64,
}

impl Host {
    /// Whether its process exists.
    pub const fn runs(&self) -> bool {
        self.runtime.is_some()
    }
}

/// All machines.
pub struct Cluster {
    /// Virtual time.
    pub time: VirtualTime,
    /// The event trace.
    pub trace: Arc<Trace>,
    /// The network.
    pub net: Arc<Net>,
    /// The machines.
    pub hosts: Vec<Host>,
    /// The endpoints to which clients send requests.
    pub endpoints: Endpoints,
    /// Whether disks acknowledge syncs without syncing, to test that the harness detects it.
    pub disks_lie: Arc<AtomicBool>,
    config: Config,
    keys: Arc<Keys>,
    rng: Rng,
}

impl Cluster {
    /// Creates the machines, all switched off.
    pub fn new(config: &Config, time: VirtualTime, trace: Arc<Trace>, keys: Arc<Keys>) -> Self {
        let seed = config.seed;
        let net = Net::new(
            time.clone(),
            Arc::clone(&trace),
            Rng::of(seed, 2),
            config.nodes,
            config.latency_ms,
        );
        let host = |at: usize| {
            let controls = Arc::new(FaultControls::new(config.sync_us));
            let rng = Rng::of(seed, 1_000 + at as u64);
            let machine =
                SimMachine::new(time.clone(), Arc::clone(&net), at, Arc::clone(&controls), rng);
            Host {
                name: format!("n{}", at + 1),
                disk: SimDisk::new().running(),
                controls,
                node: None,
                incarnation: 0,
                start_at: None,
                paused_until: 0,
                bootstrap: true,
                runtime: None,
                machine: Arc::new(machine),
                report: Arc::default(),
                at: 0,
            }
        };
        let hosts = (0..config.nodes).map(host).collect();
        let endpoints = Arc::new((0..config.nodes).map(|_| Mutex::new(None)).collect());
        let config = config.clone();
        let rng = Rng::of(seed, 3);
        let disks_lie = Arc::default();
        Self { time, trace, net, hosts, endpoints, disks_lie, config, keys, rng }
    }

    /// Where the node of a machine listens for its peers.
    pub fn peer(at: usize) -> String {
        format!("10.0.0.{}:7000", at + 1)
    }

    /// Where its REST API would be.
    pub fn api(at: usize) -> String {
        format!("10.0.0.{}:80", at + 1)
    }

    /// Returns the path of a node's data directory on its simulated disk.
    pub fn data_dir() -> &'static Path {
        Path::new("/data")
    }

    fn options(&self, at: usize) -> Options {
        let config = &self.config;
        let name = |at: usize| format!("n{}", at + 1);
        let mut options = Options::new(&name(at), PathBuf::from(Self::data_dir()));
        if let Some(host) = self.hosts.get(at) {
            let lies = Arc::clone(&self.disks_lie);
            options.disk = Arc::new(LyingDisk { disk: host.disk.clone(), lies });
            options.bootstrap = host.bootstrap;
        }
        options.api = Self::api(at);
        options.peer = Self::peer(at);
        options.peer_listen = options.peer.parse::<SocketAddr>().ok();
        options.peer_keys = PeerKeys::new(&BTreeMap::from([(1, [7; 32])]));
        let peer = |at| Peer { name: name(at), api: Self::api(at), peer: Self::peer(at) };
        options.peers = (0..config.nodes).map(peer).collect();
        options.heartbeat = config.heartbeat;
        (options.election_min, options.election_max) = config.election;
        options.rpc_timeout = config.rpc_timeout;
        options.connect_timeout = config.rpc_timeout;
        options.chunk_timeout = Duration::from_secs(5);
        options.admission_queue = config.admission_queue;
        options.state_cache_bytes = 1 << 20;
        options.log_cache_bytes = config.log_cache_bytes;
        options.log_segment_bytes = config.log_segment_bytes;
        options.checkpoint_interval = config.checkpoint_interval;
        options.checkpoint_bytes = config.checkpoint_bytes;
        options.snapshot_entries = config.snapshot_entries;
        options.snapshot_interval = Duration::from_secs(20);
        options.retain_entries = config.retain_entries;
        options
    }

    /// Switches a machine on and starts its node.
    pub fn start(&mut self, at: usize) -> anyhow::Result<()> {
        let options = self.options(at);
        let now = self.time.now();
        let seed = RngSeed::from_bytes(&self.rng.draw().to_le_bytes());
        let runtime = Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .rng_seed(seed)
            .build()?;
        let Some(host) = self.hosts.get_mut(at) else { return Ok(()) };
        self.net.set_dark(at, false);
        host.incarnation += 1;
        host.start_at = None;
        host.at = now;
        host.report = Arc::default();
        self.trace.event(&host.name, &format!("starts, incarnation {}", host.incarnation));
        enter(Some(Arc::clone(&host.machine)));
        let report = Arc::clone(&host.report);
        runtime.block_on(async {
            tokio::time::advance(Duration::from_nanos(now)).await;
            tokio::spawn(async move {
                let started = Node::start(options, Shop).await;
                if let Ok(node) = &started {
                    let node = node.clone();
                    let report = Arc::clone(&report);
                    tokio::spawn(async move {
                        let failed = node.failed().await;
                        report.lock().failed = Some(failed);
                    });
                }
                report.lock().started = Some(started);
            });
        });
        enter(None);
        host.runtime = Some(runtime);
        Ok(())
    }

    /// Kills a node's process. With `lost`, the machine also loses power, and that policy decides
    /// which unsynced data survives.
    pub fn stop(&mut self, at: usize, lost: Option<Policy>) {
        let Some(host) = self.hosts.get_mut(at) else { return };
        if host.runtime.is_none() && lost.is_none() {
            return;
        }
        // Swaps the disk first, so that writes by the dying process have no effect.
        host.disk = match lost {
            Some(policy) => host.disk.crash_now(policy).running(),
            None => host.disk.after_kill(),
        };
        self.net.set_dark(at, lost.is_some());
        if let Some(endpoint) = self.endpoints.get(at) {
            *endpoint.lock() = None;
        }
        host.node = None;
        host.paused_until = 0;
        enter(Some(Arc::clone(&host.machine)));
        *host.report.lock() = Report::default();
        drop(host.runtime.take());
        enter(None);
        let how = lost.map_or("is killed".to_owned(), |p| format!("loses power: {p:?}"));
        self.trace.event(&host.name, &how);
    }

    /// Stops a node and gives it an empty disk. Its next start still has `bootstrap` set.
    pub fn lose_disk(&mut self, at: usize) {
        self.stop(at, None);
        if let Some(host) = self.hosts.get_mut(at) {
            host.disk = SimDisk::new().running();
            host.bootstrap = true;
            self.trace.event(&host.name, "loses its disk");
        }
    }

    /// Stops a node, flips a few bits in its state file, and restarts it. The log is left alone:
    /// damage to its last commit looks like a torn write, so acknowledged entries would be lost
    /// silently.
    pub fn damage_disk(&mut self, at: usize) -> anyhow::Result<()> {
        self.stop(at, None);
        let Some(host) = self.hosts.get_mut(at) else { return Ok(()) };
        let flips = self.rng.magnitude(1, 64);
        host.disk.damage(&Self::data_dir().join("state.redb"), |bytes| {
            for _ in 0..flips {
                let place = self.rng.index(bytes.len());
                if let Some(byte) = bytes.get_mut(place) {
                    *byte ^= 1 << self.rng.below(8);
                }
            }
        })?;
        self.trace.event(&host.name, &format!("finds {flips} bits of its rows flipped"));
        self.start(at)
    }

    /// Stops a node and gives it an empty disk. Its next start does not bootstrap.
    pub fn wipe(&mut self, at: usize) {
        self.stop(at, None);
        if let Some(host) = self.hosts.get_mut(at) {
            host.disk = SimDisk::new().running();
            host.bootstrap = false;
            self.trace.event(&host.name, "gets an empty disk");
        }
    }

    /// Runs every machine for one tick, starting with a random one.
    pub fn tick(&mut self) {
        let end = self.time.now() + ns(crate::time::TICK);
        let first = self.rng.index(self.hosts.len());
        for turn in 0..self.hosts.len() {
            let at = (first + turn) % self.hosts.len().max(1);
            let Some(host) = self.hosts.get_mut(at) else { continue };
            host.controls.drift(crate::time::TICK);
            let Some(runtime) = &host.runtime else { continue };
            if host.paused_until >= end {
                continue;
            }
            enter(Some(Arc::clone(&host.machine)));
            let missed = end.saturating_sub(host.at).saturating_sub(ns(crate::time::TICK));
            let until = self.time.instant(end);
            runtime.block_on(async move {
                if missed > 0 {
                    // The node was paused: its clock jumps, and all overdue timers fire at once.
                    tokio::time::advance(Duration::from_nanos(missed)).await;
                }
                tokio::time::sleep_until(until).await;
            });
            enter(None);
            host.at = end;
        }
    }

    /// Opens the endpoints and spawns the workers of newly started nodes. Returns the nodes that
    /// failed to start or stopped by themselves.
    pub fn tend(&mut self) -> Vec<(usize, Ended)> {
        let mut ended = Vec::new();
        for (at, host) in self.hosts.iter_mut().enumerate() {
            let Some(runtime) = &host.runtime else { continue };
            let mut report = host.report.lock();
            match report.started.take() {
                Some(Ok(node)) => {
                    let options = ApiOptions::default();
                    let router = firstcome_api::router(node.clone(), &self.keys, options);
                    if self.config.workload == Kind::Payments {
                        let payments = Arc::default();
                        let runner = PaymentWorker::new(node.clone(), &self.keys, payments);
                        runtime.spawn(async move { runner.run().await });
                    }
                    if self.config.workload == Kind::Draw {
                        let beacon = Arc::new(Beacon::without_relays());
                        runtime.spawn(DrawWorker::new(node.clone(), &self.keys, beacon).run());
                    }
                    host.node = Some(node.clone());
                    let endpoint = Endpoint { handle: runtime.handle().clone(), router, node };
                    if let Some(slot) = self.endpoints.get(at) {
                        *slot.lock() = Some(endpoint);
                    }
                    self.trace.event(&host.name, "is up");
                }
                Some(Err(error)) => ended.push((at, Ended::NotStarted(error))),
                None => {}
            }
            if let Some((code, reason)) = report.failed.take() {
                ended.push((at, Ended::Failed(code, reason)));
            }
        }
        ended
    }

    /// Whether a snapshot is being received on a machine's disk.
    pub fn receives_snapshot(&self, at: usize) -> bool {
        let Some(host) = self.hosts.get(at) else { return false };
        let names = host.disk.list(Self::data_dir()).ok().flatten().unwrap_or_default();
        names.iter().any(|name| name.to_string_lossy().starts_with("state.new."))
    }
}
