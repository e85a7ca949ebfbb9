//! The fault injector (nemesis). It injects a sequence of faults chosen by the seed, and undoes
//! each after a while.
//!
//! Faults overlap. The nemesis never destroys a disk itself (only the operator does, when it
//! replaces a member), so every acknowledged write must survive these faults.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use firstcome_sim_disk::Policy;

use crate::cluster::Cluster;
use crate::config::{Config, Fault};
use crate::net::Link;
use crate::operator::{Operator, ReplacementState};
use crate::rng::Rng;
use crate::time::{TICK, ns};

/// Input/output error.
const EIO: i32 = 5;
/// No space left on device.
const ENOSPC: i32 = 28;

/// An active fault that must be undone later.
#[derive(Clone, Copy, Debug)]
enum Undo {
    Cut(usize, usize),
    Latency(usize, usize),
    Resets,
    Pace(usize),
    Clock(usize),
    SlowNode(usize),
}

impl Undo {
    /// Returns whether its fault hits these machines, or a link between two of them.
    fn hits(self, machines: &[usize]) -> bool {
        match self {
            Self::Cut(from, to) | Self::Latency(from, to) => {
                machines.contains(&from) && machines.contains(&to)
            }
            Self::Resets => true,
            Self::Pace(at) | Self::Clock(at) | Self::SlowNode(at) => machines.contains(&at),
        }
    }
}

/// The fault injector.
pub struct Nemesis {
    config: Config,
    rng: Rng,
    next_at: u64,
    undo: Vec<(u64, Undo)>,
    /// The machines that are paused briefly and repeatedly.
    slow: Vec<usize>,
    /// Until this time, in ns, a machine that is receiving a snapshot may lose power.
    trap_until: u64,
    /// Until this time, in ns, a machine whose vote changes may lose power.
    ballot_until: u64,
    votes: Vec<Option<(u64, u64, bool)>>,
    /// Scheduled power losses of machines with a slow disk: the time in ns, and the machine.
    doomed: Vec<(u64, usize)>,
    /// The shared state through which the operator is asked to replace a member.
    replacement: Arc<ReplacementState>,
    /// Machines with a disk call that was told to fail.
    failing: Vec<usize>,
    /// How often each fault happened.
    pub counts: BTreeMap<String, u64>,
}

impl Nemesis {
    /// Creates a nemesis with no active faults. It injects the first one on its first tick.
    pub fn new(config: &Config, replacement: Arc<ReplacementState>) -> Self {
        Self {
            config: config.clone(),
            rng: Rng::of(config.seed, 4),
            next_at: 0,
            undo: Vec::new(),
            slow: Vec::new(),
            trap_until: 0,
            ballot_until: 0,
            votes: Vec::new(),
            doomed: Vec::new(),
            replacement,
            failing: Vec::new(),
            counts: BTreeMap::new(),
        }
    }

    /// Counts a fault.
    pub fn count(&mut self, what: &str) {
        *self.counts.entry(what.to_owned()).or_default() += 1;
    }

    /// Advances the active faults by one tick, and injects a new one if it is due.
    pub fn tick(&mut self, cluster: &mut Cluster) -> anyhow::Result<()> {
        let now = cluster.time.now();
        self.undo_due(cluster, now);
        Self::restart_due(cluster, now)?;
        self.stand_still(cluster, now);
        self.spring_trap(cluster, now);
        self.watch_votes(cluster, now);
        self.doom(cluster, now);
        if now >= self.next_at {
            let gap = self.rng.magnitude(self.config.gap_ms / 4 + 1, self.config.gap_ms * 2);
            self.next_at = now + ns(Duration::from_millis(gap));
            if let Some(fault) = self.rng.pick(&self.config.faults.clone()) {
                let victim = self.victim(cluster);
                self.strike_at(cluster, fault, victim);
            }
        }
        Ok(())
    }

    /// Starts the nodes whose restart is due. It is also called after the fault phase.
    pub fn restart_due(cluster: &mut Cluster, now: u64) -> anyhow::Result<()> {
        for at in 0..cluster.hosts.len() {
            let due = cluster.hosts.get(at).and_then(|host| host.start_at);
            if due.is_some_and(|due| due <= now) {
                cluster.start(at)?;
            }
        }
        Ok(())
    }

    /// Undoes every fault and starts every machine; nothing is broken afterwards.
    pub fn heal(&mut self, cluster: &mut Cluster) {
        let all: Vec<usize> = (0..cluster.hosts.len()).collect();
        self.heal_only(cluster, &all);
    }

    /// Undoes the faults of these machines and of the links between them, and starts their nodes.
    /// The other faults stay until [`Self::tick`] or [`Self::heal`] is called.
    pub fn heal_only(&mut self, cluster: &mut Cluster, machines: &[usize]) {
        cluster.trace.event("nemesis", &format!("heals {}", names(machines)));
        let now = cluster.time.now();
        let due: Vec<_> = self.undo.extract_if(.., |(_, undo)| undo.hits(machines)).collect();
        for (_, undo) in due {
            self.undo_one(cluster, undo);
        }
        self.trap_until = 0;
        self.ballot_until = 0;
        self.doomed.clear();
        for &at in machines {
            let host = &mut cluster.hosts[at];
            host.disk.fail_call(0, 0);
            host.paused_until = 0;
            if host.start_at.is_some() {
                host.start_at = Some(now);
            }
        }
    }

    /// Gives a machine one more fault, which lasts until everything is healed.
    pub fn strike_for_good(&mut self, cluster: &mut Cluster, victim: usize) {
        let others: Vec<usize> = (0..cluster.hosts.len()).filter(|at| *at != victim).collect();
        let inward: Vec<_> = others.iter().map(|other| (*other, victim)).collect();
        let outward: Vec<_> = others.iter().map(|other| (victim, *other)).collect();
        let mut links = [inward.clone(), outward].concat();
        let what = match self.rng.below(12) {
            0 => return Self::stop_for_good(cluster, victim, None),
            1..=3 => {
                let policy = self.policy();
                return Self::stop_for_good(cluster, victim, Some(policy));
            }
            4 => {
                cluster.hosts[victim].paused_until = u64::MAX;
                "stands still"
            }
            5..=7 => {
                links.retain(|_| self.rng.per_mille(300));
                self.block_for_good(cluster, &links, |link| link.cut = true);
                &format!("has the cut links {links:?}")
            }
            8 => {
                self.block_for_good(cluster, &inward, |link| link.port_closed = true);
                "has a closed port"
            }
            9 => {
                self.block_for_good(cluster, &links, |link| link.drops_large = true);
                "loses large packets"
            }
            10 => return self.strike_at(cluster, Fault::Clock, victim),
            _ => return self.strike_at(cluster, Fault::SlowDisk, victim),
        };
        cluster.trace.event("nemesis", &format!("{} {what} for good", names(&[victim])));
    }

    /// Stops a node until it is healed. With `lost`, its machine loses power too.
    pub fn stop_for_good(cluster: &mut Cluster, at: usize, lost: Option<Policy>) {
        cluster.stop(at, lost);
        cluster.hosts[at].start_at = Some(u64::MAX);
    }

    fn block_for_good(&mut self, cluster: &Cluster, links: &[(usize, usize)], how: fn(&mut Link)) {
        for &(from, to) in links {
            cluster.net.change(from, to, how);
            self.undo.push((u64::MAX, Undo::Cut(from, to)));
        }
    }

    /// Schedules the restart of a stopped node after a random delay.
    pub fn restart_later(&mut self, cluster: &mut Cluster, at: usize) {
        let delay = self.rng.time(20, 8_000);
        let now = cluster.time.now();
        if let Some(host) = cluster.hosts.get_mut(at) {
            host.start_at = Some(now + ns(delay));
        }
    }

    /// Returns whether an injected disk error has hit the machine `at`, and forgets the injection.
    pub fn was_told_to_fail(&mut self, cluster: &Cluster, at: usize) -> bool {
        let told = self.failing.contains(&at)
            && cluster.hosts.get(at).is_some_and(|host| host.disk.has_failed());
        self.failing.retain(|failing| *failing != at);
        told
    }

    /// Draws the policy that decides which unsynced data survives a power loss.
    pub fn policy(&mut self) -> Policy {
        let seed = self.rng.draw();
        match self.rng.below(6) {
            0 => Policy::KeepAll,
            1 => Policy::DropUnsynced,
            2 => Policy::KeepPrefix(seed),
            3 => Policy::KeepSome(seed),
            4 => Policy::TearLast(seed),
            _ => Policy::HoldNames,
        }
    }

    fn undo_due(&mut self, cluster: &mut Cluster, now: u64) {
        let (due, later) =
            std::mem::take(&mut self.undo).into_iter().partition(|(at, _)| *at <= now);
        self.undo = later;
        let due: Vec<(u64, Undo)> = due;
        for (_, undo) in due {
            self.undo_one(cluster, undo);
        }
    }

    fn undo_one(&mut self, cluster: &mut Cluster, undo: Undo) {
        let all = 0..cluster.hosts.len();
        match undo {
            Undo::Cut(from, to) => cluster.net.change(from, to, |link| {
                link.cut = false;
                link.port_closed = false;
                link.drops_large = false;
            }),
            Undo::Latency(from, to) => {
                cluster.net.change(from, to, |link| link.extra = Duration::ZERO);
            }
            Undo::Resets => {
                for (from, to) in all.clone().flat_map(|a| all.clone().map(move |b| (a, b))) {
                    cluster.net.change(from, to, |link| link.resets_per_mille = 0);
                }
            }
            Undo::Pace(at) => {
                if let Some(host) = cluster.hosts.get(at) {
                    host.controls.set_sync(self.config.sync_us);
                }
            }
            Undo::Clock(at) => {
                if let Some(host) = cluster.hosts.get(at) {
                    host.controls.drift_ppm.store(0, Ordering::Relaxed);
                    host.controls.clock_error_us.store(0, Ordering::Relaxed);
                }
            }
            Undo::SlowNode(at) => self.slow.retain(|slow| *slow != at),
        }
        cluster.trace.event("nemesis", &format!("undoes {undo:?}"));
    }

    fn stand_still(&mut self, cluster: &mut Cluster, now: u64) {
        for at in self.slow.clone() {
            if self.rng.per_mille(30)
                && let Some(host) = cluster.hosts.get_mut(at)
            {
                host.paused_until = now + ns(TICK) * self.rng.between(5, 60);
            }
        }
    }

    fn spring_trap(&mut self, cluster: &mut Cluster, now: u64) {
        if now >= self.trap_until {
            return;
        }
        for at in 0..cluster.hosts.len() {
            if cluster.receives_snapshot(at) && self.rng.per_mille(100) {
                self.trap_until = 0;
                self.count("power loss in a snapshot");
                self.lose_power(cluster, at);
            }
        }
    }

    fn watch_votes(&mut self, cluster: &mut Cluster, now: u64) {
        if now >= self.ballot_until {
            return;
        }
        let vote = |host: &crate::cluster::Host| Some(host.node.as_ref()?.observe().vote);
        let votes: Vec<_> = cluster.hosts.iter().map(vote).collect();
        let before = std::mem::replace(&mut self.votes, votes.clone());
        for (at, (before, vote)) in before.into_iter().zip(votes).enumerate() {
            let changed = before.is_some() && vote.is_some() && before != vote;
            if changed && self.rng.per_mille(400) {
                self.count("power loss in an election");
                self.lose_power(cluster, at);
            }
        }
    }

    fn doom(&mut self, cluster: &mut Cluster, now: u64) {
        let (due, later) =
            std::mem::take(&mut self.doomed).into_iter().partition(|(at, _)| *at <= now);
        self.doomed = later;
        let due: Vec<(u64, usize)> = due;
        for (_, at) in due {
            self.count("power loss of a slow disk");
            self.lose_power(cluster, at);
        }
    }

    fn lose_power(&mut self, cluster: &mut Cluster, at: usize) {
        let policy = self.policy();
        cluster.stop(at, Some(policy));
        self.restart_later(cluster, at);
    }

    /// Draws the machine for the next fault: the leader 40% of the time, and otherwise any machine.
    fn victim(&mut self, cluster: &Cluster) -> usize {
        let leads = |host: &crate::cluster::Host| {
            host.node.as_ref().is_some_and(|node| node.observe().leads)
        };
        let leader = cluster.hosts.iter().position(leads);
        match leader {
            Some(leader) if self.rng.per_mille(400) => leader,
            _ => self.rng.index(cluster.hosts.len()),
        }
    }

    fn strike_at(&mut self, cluster: &mut Cluster, fault: Fault, victim: usize) {
        let now = cluster.time.now();
        let count = cluster.hosts.len();
        let later = |time: Duration| now + ns(time);
        let name = format!("n{}", victim + 1);
        self.count(&format!("{fault:?}"));
        match fault {
            Fault::Partition => self.partition(cluster, victim, now),
            Fault::Latency => {
                let extra = self.rng.time(2, 400);
                let until = later(self.rng.time(200, 8_000));
                let everywhere = self.rng.per_mille(300);
                cluster.trace.event("nemesis", &format!("latency of {name} grows by {extra:?}"));
                for (from, to) in (0..count).flat_map(|a| (0..count).map(move |b| (a, b))) {
                    if everywhere || from == victim || to == victim {
                        cluster.net.change(from, to, |link| link.extra = extra);
                        self.undo.push((until, Undo::Latency(from, to)));
                    }
                }
            }
            Fault::Reset if self.rng.per_mille(500) => {
                cluster.trace.event("nemesis", &format!("connections of {name} break"));
                cluster.net.reset_all(Some(victim));
            }
            Fault::Reset => {
                let often = self.rng.magnitude(1, 50);
                cluster.trace.event("nemesis", &format!("{often} of 1000 writes break"));
                for (from, to) in (0..count).flat_map(|a| (0..count).map(move |b| (a, b))) {
                    cluster.net.change(from, to, |link| link.resets_per_mille = often);
                }
                self.undo.push((later(self.rng.time(100, 5_000)), Undo::Resets));
            }
            Fault::Kill => {
                if cluster.hosts.get(victim).is_some_and(crate::cluster::Host::runs) {
                    cluster.stop(victim, None);
                    self.restart_later(cluster, victim);
                }
            }
            Fault::Power => {
                let many = if self.rng.per_mille(300) { self.rng.index(count) + 1 } else { 1 };
                for at in (victim..victim + many).map(|at| at % count) {
                    self.lose_power(cluster, at);
                }
            }
            Fault::PowerInSnapshot => self.trap_until = later(Duration::from_secs(10)),
            Fault::PowerInElection => {
                self.votes.clear();
                self.ballot_until = later(Duration::from_secs(10));
                Self::ask(cluster, victim, Fault::Transfer);
            }
            Fault::DiskError => {
                let error = if self.rng.per_mille(500) { EIO } else { ENOSPC };
                if let Some(host) = cluster.hosts.get(victim) {
                    let call = host.disk.calls() + self.rng.magnitude(1, 300);
                    host.disk.fail_call(call, error);
                    self.failing.push(victim);
                    let text = format!("disk call {call} of {name} is going to fail with {error}");
                    cluster.trace.event("nemesis", &text);
                }
            }
            Fault::SlowDisk => {
                let pace = self.rng.magnitude(5_000, 600_000);
                if let Some(host) = cluster.hosts.get(victim) {
                    host.controls.set_sync((pace / 2, pace));
                    cluster.trace.event("nemesis", &format!("disk of {name} takes {pace} us"));
                }
                let span = self.rng.time(200, 8_000);
                self.undo.push((later(span), Undo::Pace(victim)));
                // The log has the most unsynced data while its disk is slow, so cut the power then.
                if self.rng.per_mille(500) {
                    let soon = self.rng.time(50, 2_000).min(span);
                    self.doomed.push((later(soon), victim));
                }
            }
            Fault::Pause => {
                let time = self.rng.time(50, 6_000);
                if let Some(host) = cluster.hosts.get_mut(victim) {
                    host.paused_until = later(time);
                    cluster.trace.event("nemesis", &format!("{name} stands still for {time:?}"));
                }
            }
            Fault::SlowNode => {
                cluster.trace.event("nemesis", &format!("{name} is slow"));
                self.slow.push(victim);
                self.undo.push((later(self.rng.time(500, 8_000)), Undo::SlowNode(victim)));
            }
            Fault::Clock => self.skew_clock(cluster, victim, now),
            Fault::ClockStep => {
                // An unpaid order holds its units for at least a minute, so without this jump no
                // hold would expire within a run.
                let ms = i64::try_from(self.rng.between(20_000, 90_000)).unwrap_or(0);
                for host in &cluster.hosts {
                    host.controls.clock_base_us.fetch_add(ms * 1000, Ordering::Relaxed);
                }
                cluster.trace.event("nemesis", &format!("all clocks are set forward by {ms} ms"));
            }
            Fault::Transfer | Fault::Snapshot => Self::ask(cluster, victim, fault),
            Fault::Membership => Operator::wish(&self.replacement, victim),
        }
    }

    fn partition(&mut self, cluster: &Cluster, victim: usize, now: u64) {
        let count = cluster.hosts.len();
        let mut here = vec![victim];
        let mut one_way = self.rng.per_mille(300);
        let kind = match self.rng.below(4) {
            0 => {
                let other = (victim + 1 + self.rng.index(count - 1)) % count;
                let until = now + ns(self.rng.time(50, 10_000));
                for (from, to) in [(victim, other), (other, victim)] {
                    cluster.net.change(from, to, |link| link.cut = true);
                    self.undo.push((until, Undo::Cut(from, to)));
                    if one_way {
                        break;
                    }
                }
                let text = format!("cuts n{} - n{}, one way: {one_way}", victim + 1, other + 1);
                return cluster.trace.event("nemesis", &text);
            }
            1 => {
                here = (0..count).filter(|_| self.rng.per_mille(500)).collect();
                "splits"
            }
            2 => {
                one_way = true;
                "makes deaf or mute"
            }
            _ => "isolates",
        };
        let inward = self.rng.per_mille(500);
        let until = now + ns(self.rng.time(50, 12_000));
        for (from, to) in (0..count).flat_map(|a| (0..count).map(move |b| (a, b))) {
            let from_here = here.contains(&from);
            let to_here = here.contains(&to);
            let crosses = from_here != to_here && (!one_way || to_here == inward);
            if crosses {
                cluster.net.change(from, to, |link| link.cut = true);
                self.undo.push((until, Undo::Cut(from, to)));
            }
        }
        let text = format!("{kind} {}, one way: {one_way}", names(&here));
        cluster.trace.event("nemesis", &text);
    }

    fn skew_clock(&mut self, cluster: &Cluster, victim: usize, now: u64) {
        let Some(host) = cluster.hosts.get(victim) else { return };
        let sign = if self.rng.per_mille(500) { 1 } else { -1 };
        if self.rng.per_mille(700) {
            // Nodes accept small clock errors and reject large ones, so draw both.
            let most = if self.rng.per_mille(500) { 400 } else { 60_000 };
            let ms = i64::try_from(self.rng.magnitude(20, most)).unwrap_or(0) * sign;
            host.controls.clock_error_us.fetch_add(ms * 1000, Ordering::Relaxed);
            cluster.trace.event("nemesis", &format!("clock of {} jumps by {ms} ms", host.name));
        } else {
            let ppm = i64::try_from(self.rng.magnitude(500, 200_000)).unwrap_or(0) * sign;
            host.controls.drift_ppm.store(ppm, Ordering::Relaxed);
            cluster.trace.event("nemesis", &format!("clock of {} drifts by {ppm} ppm", host.name));
        }
        self.undo.push((now + ns(self.rng.time(200, 15_000)), Undo::Clock(victim)));
    }

    /// Asks a node to transfer leadership or take a snapshot. The result is only traced.
    fn ask(cluster: &Cluster, victim: usize, fault: Fault) {
        let endpoint = cluster.endpoints.get(victim).and_then(|endpoint| endpoint.lock().clone());
        let Some(endpoint) = endpoint else { return };
        let trace = Arc::clone(&cluster.trace);
        let name = format!("n{}", victim + 1);
        drop(endpoint.handle.clone().spawn(async move {
            let done = match fault {
                Fault::Transfer => format!("{:?}", endpoint.node.transfer_leader(None).await),
                _ => format!("{:?}", endpoint.node.snapshot().await),
            };
            trace.event(&name, &format!("was asked for a {fault:?}: {done}"));
        }));
    }
}

/// Returns the names of these machines, separated by spaces.
pub fn names(machines: &[usize]) -> String {
    machines.iter().map(|at| format!("n{}", at + 1)).collect::<Vec<_>>().join(" ")
}
