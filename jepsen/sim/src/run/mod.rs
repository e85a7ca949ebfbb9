//! One simulated run: form a cluster, inject faults while clients buy, check that a healthy
//! majority keeps selling, heal the rest, check that the cluster recovers, and judge the history.

pub mod distance;
mod liveness;

use std::fs::File;
use std::future::Future;
use std::io::BufWriter;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, bail};
use firstcome_domain::kernel::version::Level;
use firstcome_domain::{Role, UserId};
use firstcome_jepsen::drive::workload::{self, WorkloadConfig};
use firstcome_jepsen::judge::check::{Evidence, RunMetadata, Verdict, judge};
use firstcome_jepsen::record::invocation::Customer;
use firstcome_jepsen::record::json_file::write_json;
use firstcome_jepsen::record::payment::Provider;
use firstcome_jepsen::record::purchase;
use firstcome_jepsen::record::recorder::Recorder;
use firstcome_jepsen::record::run_event::{RECOVERED, SOLD_OUT_PHASE};
use firstcome_raft::StartError;
use firstcome_secrets::keys::{Keys, MasterKey};
use firstcome_sim_disk::Policy;
use firstcome_storage::inspect::Inspection;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::runtime::{Builder, RngSeed, Runtime};
use xxhash_rust::xxh3::xxh3_64;

use self::liveness::Buyers;
use crate::client::{Client, ClientContext};
use crate::cluster::{Cluster, Ended};
use crate::config::Config;
use crate::final_phase;
use crate::nemesis::Nemesis;
use crate::observer::Observer;
use crate::operator::{Operator, ReplacementState};
use crate::rng::Rng;
use crate::time::{TICK, VirtualTime, ns};
use crate::trace::{Trace, Violation};

/// The time limit for forming a cluster without faults.
const START_LIMIT: Duration = Duration::from_secs(20);
/// The promised time limit for recovery after the last fault.
const RECOVERY_LIMIT: Duration = Duration::from_secs(30);
/// The time limit for each setup step and each step of the final phase.
const CLOSE_LIMIT: Duration = Duration::from_mins(3);
/// How long to wait for abandoned requests to finish. It is longer than a node's request timeout.
const CALM: Duration = Duration::from_secs(10);
/// The clients' timeout. It is shorter than the commit deadline, so that clients also abandon
/// requests that commit later.
const CLIENT_DEADLINE: Duration = Duration::from_secs(2);
/// The number of customers per client.
const CUSTOMERS: usize = 60;
/// The number of customers who are reserved for the final sell-out, and buy nothing before it.
const FRESH: usize = 100;
/// The number of clients that buy the remaining units in the final sell-out.
const SELLERS: usize = 8;
/// The interval at which a random node's rows are checked against the domain's invariants.
const INSPECT_EVERY: Duration = Duration::from_secs(4);
/// The key all nodes share; nothing here is secret.
const MASTER_KEY: &str = "1:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";

/// Exit codes that are expected after injected disk damage, an injected I/O error or a removal.
const EXIT_CORRUPT: i32 = 65;
const EXIT_IO: i32 = 74;
const EXIT_REMOVED: i32 = 77;

/// The result of a run.
#[derive(Debug)]
pub struct Outcome {
    /// The first failed check.
    pub violation: Option<Violation>,
    /// Hash of everything that happened.
    pub digest: u64,
    /// A one-line, human-readable summary.
    pub summary: String,
    /// The last events.
    pub last: Vec<String>,
}

/// The runtime in which the clients and the operator run.
struct ClientRuntime {
    runtime: Runtime,
    time: VirtualTime,
}

impl ClientRuntime {
    fn new(time: VirtualTime, seed: u64) -> anyhow::Result<Self> {
        let seed = RngSeed::from_bytes(&seed.to_le_bytes());
        let mut builder = Builder::new_current_thread();
        let runtime = builder.enable_time().start_paused(true).rng_seed(seed).build()?;
        Ok(Self { runtime, time })
    }

    fn tick(&self) {
        let end = self.time.now() + ns(TICK);
        let until = self.time.instant(end);
        self.runtime.block_on(async move { tokio::time::sleep_until(until).await });
    }
}

/// A run under way.
struct Run {
    config: Config,
    cluster: Cluster,
    observer: Observer,
    nemesis: Nemesis,
    client_runtime: ClientRuntime,
    replacement: Arc<ReplacementState>,
    trace: Arc<Trace>,
    rng: Rng,
    inspect_at: u64,
    inspected: u64,
}

/// Runs the simulation for one seed, and writes the run's files to `dir`.
pub fn run(
    config: &Config,
    dir: &Path,
    verbose: bool,
    lying_disks: bool,
) -> anyhow::Result<Outcome> {
    let time = VirtualTime::begin();
    let trace = Arc::new(Trace::new(time.clone(), verbose));
    crate::panics::report_to(&trace);
    let mut run = Run::new(config, &time, &trace)?;
    let story = run.story(dir, lying_disks);
    let history = std::fs::read(dir.join("history.jsonl")).unwrap_or_default();
    trace.note(&[xxh3_64(&history)], &[]);
    let (digest, events) = trace.digest();
    let violation = match (trace.violation(), story) {
        (Some(violation), _) => Some(violation),
        (None, Err(error)) => {
            Some(Violation { check: "error".to_owned(), text: format!("{error:#}") })
        }
        (None, Ok(())) => None,
    };
    let Run { observer, nemesis, inspected, replacement, .. } = &run;
    let replaced = *replacement.replaced.lock();
    let faults: Vec<String> =
        nemesis.counts.iter().map(|(what, n)| format!("{what} {n}")).collect();
    let summary = format!(
        "{}, {} nodes, {} s virtual, {} events, {} decided, {} elections, {} snapshots installed, \
         {replaced} members replaced, {inspected} inspections, {} history lines; {}",
        config.workload.name(),
        config.nodes,
        time.now() / 1_000_000_000,
        events,
        observer.decided(),
        observer.elections,
        observer.installs,
        history.split(|byte| *byte == b'\n').count() - 1,
        faults.join(", ")
    );
    Ok(Outcome { violation, digest, summary, last: trace.last() })
}

impl Run {
    fn new(config: &Config, time: &VirtualTime, trace: &Arc<Trace>) -> anyhow::Result<Self> {
        let keys = Arc::new(Keys::new(&MasterKey::parse(MASTER_KEY)?)?);
        let mut rng = Rng::of(config.seed, 5);
        let replacement = Arc::new(ReplacementState::default());
        Ok(Self {
            config: config.clone(),
            cluster: Cluster::new(config, time.clone(), Arc::clone(trace), keys),
            observer: Observer::new(Arc::clone(trace), config.nodes),
            nemesis: Nemesis::new(config, Arc::clone(&replacement)),
            replacement,
            client_runtime: ClientRuntime::new(time.clone(), rng.draw())?,
            trace: Arc::clone(trace),
            rng,
            inspect_at: 0,
            inspected: 0,
        })
    }

    /// Runs all phases in order, from forming the cluster to judging the history.
    fn story(&mut self, dir: &Path, lying_disks: bool) -> anyhow::Result<()> {
        let nodes = self.config.nodes;
        let seed = self.config.seed;
        for at in 0..nodes {
            self.cluster.start(at)?;
        }
        self.until("the cluster forms", START_LIMIT, Self::is_ready)?;

        let (staff, mut customers) = people(&self.config)?;
        let fresh = customers.split_off(customers.len().saturating_sub(FRESH));
        let clock = self.cluster.time.clone();
        let history = BufWriter::new(File::create(dir.join("history.jsonl"))?);
        let recorder = Recorder::with_clock(history, &format!("sim-{seed}"), move || clock.now())?;
        let context = Arc::new(ClientContext {
            time: self.cluster.time.clone(),
            endpoints: Arc::clone(&self.cluster.endpoints),
            recorder,
            workload: Mutex::new(None),
            over: AtomicBool::new(false),
            think_ms: self.config.think_ms,
            deadline: CLIENT_DEADLINE,
        });
        let client = |number| Client::new(&context, Rng::of(seed, number), None);
        let mut first = client(20_000);
        let for_staff = staff.clone();
        let (product, opens_at) = self.job("the shop is set up", CLOSE_LIMIT, async move {
            final_phase::set_up(&mut first, &for_staff).await
        })?;
        let mut first = client(20_004);
        let create = purchase::create_product(&staff, "liveness");
        let created =
            self.job("the buyers of the liveness phase have a product", CLOSE_LIMIT, {
                async move { first.retry_until_done(0, &create).await }
            })?;
        let buyers = Buyers {
            product: created["id"].as_str().context("a product without id")?.to_owned(),
            tokens: fresh.iter().map(|customer| customer.token.clone()).collect(),
        };
        let mail = workload::Mailbox::default();
        let setting = WorkloadConfig {
            seed,
            nodes,
            customers,
            staff: staff.clone(),
            product,
            opens_at,
            mail,
            provider: Provider::Sandbox,
        };
        let workload = self.config.workload.workload(setting);
        let clients = workload.clients();
        *context.workload.lock() = Some(workload);
        let mut working = Vec::new();
        for number in 0..clients {
            let client = Client::numbered(&context, seed, number);
            working.push(self.client_runtime.runtime.spawn(client.work(number)));
        }

        let operator = Operator::new(
            Arc::clone(&self.replacement),
            Arc::clone(&self.cluster.endpoints),
            Arc::clone(&self.trace),
            Rng::of(seed, 6),
        );
        drop(self.client_runtime.runtime.spawn(operator.work()));

        self.cluster.disks_lie.store(lying_disks, Ordering::Relaxed);
        self.chaos(self.config.chaos)?;
        self.liveness(&buyers)?;
        self.nemesis.heal(&mut self.cluster);
        context.recorder.record_event("heal", Value::Null);
        let healed = self.cluster.time.now();
        self.until("the healed cluster is ready", RECOVERY_LIMIT, Self::is_ready)?;
        let took = (self.cluster.time.now() - healed) / 1_000_000;
        context.recorder.record_event(RECOVERED, json!({"ms": took.to_string()}));
        self.until("the operator is done", CLOSE_LIMIT, |run| {
            !Operator::is_needed(&run.replacement)
        })?;
        self.until("every member is ready", RECOVERY_LIMIT, Self::is_ready)?;
        // Minimizes latency to save time: the rest of the run has no faults, and sends many
        // sequential requests.
        self.cluster.net.set_latency((1, 1));

        if let Some(workload) = context.workload.lock().as_mut() {
            workload.close();
        }
        self.until("every client ends what it began", CLOSE_LIMIT, |_| {
            working.iter().all(tokio::task::JoinHandle::is_finished)
        })?;
        // A request that its client abandoned may still commit.
        let calm = self.cluster.time.now() + ns(CALM);
        self.until("nothing is on its way any more", CLOSE_LIMIT, |run| {
            run.cluster.time.now() >= calm
        })?;
        context.over.store(true, Ordering::Relaxed);
        let made = context.workload.lock().as_ref().map(|w| (w.sales(), w.products()));
        let (sales, products) = made.unwrap_or_default();
        let mut last = client(20_001);
        let for_staff = staff.clone();
        self.job("what is unpaid is settled", CLOSE_LIMIT, async move {
            final_phase::settle_all(&mut last, &for_staff).await
        })?;
        let mut last = client(20_003);
        let for_staff = staff.clone();
        self.job("nobody is asked for money any more", CLOSE_LIMIT, async move {
            final_phase::settle_payments(&mut last, &for_staff).await
        })?;
        let sellers: Vec<_> = sales
            .chunks(sales.len().div_ceil(SELLERS).max(1))
            .zip(20_010..)
            .map(|(sales, number)| {
                let mut seller = client(number);
                let staff = staff.clone();
                let sales = sales.to_vec();
                let fresh = fresh.clone();
                self.client_runtime.runtime.spawn(async move {
                    final_phase::sell_out(&mut seller, &staff, &sales, &fresh).await
                })
            })
            .collect();
        self.job("what is left is sold", CLOSE_LIMIT, async move {
            for seller in sellers {
                seller.await??;
            }
            Ok(())
        })?;
        context.recorder.record_event(SOLD_OUT_PHASE, Value::Null);
        let mut last = client(20_002);
        let to = dir.to_owned();
        self.job("every node is dumped", CLOSE_LIMIT, async move {
            let left_out = &buyers.product;
            final_phase::dump(&mut last, &staff, nodes, &sales, &products, left_out, &to).await
        })?;
        context.recorder.close()?;
        for at in 0..nodes {
            self.inspect(at);
        }
        self.judge(dir)
    }

    /// Advances the clients and all machines by one tick, then checks the invariants.
    fn tick(&mut self) -> anyhow::Result<()> {
        self.client_runtime.tick();
        let lost = self.replacement.lose.lock().take();
        if let Some(at) = lost {
            self.cluster.lose_disk(at);
            self.observer.lose(at);
            self.cluster.start(at)?;
        }
        let damaged = self.replacement.damage.lock().take();
        if let Some(at) = damaged {
            *self.replacement.damaged.lock() = damaged;
            self.nemesis.count("damaged disk");
            self.cluster.damage_disk(at)?;
        }
        if let Some(at) = *self.replacement.wipe.lock() {
            *self.replacement.damaged.lock() = None;
            self.cluster.wipe(at);
            self.observer.forget(at);
            self.replacement.gone.lock().retain(|gone| *gone != at);
            self.cluster.start(at)?;
        }
        *self.replacement.wipe.lock() = None;
        self.cluster.tick();
        self.cluster.time.advance();
        let ended = self.cluster.tend();
        // A node may have acknowledged entries in the very tick in which it stopped.
        self.observer.look(&self.cluster);
        for (at, ended) in ended {
            self.take_end(at, &ended);
        }
        let now = self.cluster.time.now();
        if now >= self.inspect_at {
            self.inspect_at = now + ns(INSPECT_EVERY);
            let at = self.rng.index(self.config.nodes);
            self.inspect(at);
        }
        match self.trace.violation() {
            Some(violation) => bail!("{violation}"),
            None => Ok(()),
        }
    }

    /// Handles a node that stopped by itself: reports a violation if no fault explains it, and
    /// schedules a restart unless the node was removed.
    fn take_end(&mut self, at: usize, ended: &Ended) {
        let was_told_to_fail = self.nemesis.was_told_to_fail(&self.cluster, at);
        let name = format!("n{}", at + 1);
        let fine = match ended {
            Ended::NotStarted(
                StartError::Storage(firstcome_storage::Error::Io { .. })
                | StartError::Failed { code: EXIT_IO, .. },
            ) => was_told_to_fail,
            Ended::NotStarted(
                StartError::Storage(firstcome_storage::Error::Corrupt { .. })
                | StartError::Failed { code: EXIT_CORRUPT, .. },
            )
            | Ended::Failed(EXIT_CORRUPT, _) => *self.replacement.damaged.lock() == Some(at),
            Ended::NotStarted(StartError::Bootstrap(_) | StartError::Removed) => true,
            Ended::NotStarted(_) => false,
            Ended::Failed(code, _) => {
                (was_told_to_fail && *code == EXIT_IO) || *code == EXIT_REMOVED
            }
        };
        self.trace.event(&name, &ended.to_string());
        if !fine {
            let check = match ended {
                Ended::NotStarted(_) => "restart",
                Ended::Failed(..) => "fail-stop",
            };
            self.trace.violated(check, format!("{name} stopped without a reason: {ended}"));
        }
        let removed = matches!(
            ended,
            Ended::NotStarted(StartError::Removed) | Ended::Failed(EXIT_REMOVED, _)
        );
        if removed {
            self.cluster.stop(at, None);
            self.replacement.gone.lock().push(at);
            return;
        }
        // After a failed sync, the contents of the disk are undefined, so the restart sometimes
        // loses part of the unsynced data.
        let lost = self.rng.per_mille(300).then(|| Policy::KeepSome(self.rng.draw()));
        self.cluster.stop(at, lost);
        self.nemesis.restart_later(&mut self.cluster, at);
    }

    /// Ticks until `done` returns true. Reports a violation if that takes longer than `limit`.
    fn until(
        &mut self,
        what: &str,
        limit: Duration,
        done: impl Fn(&Self) -> bool,
    ) -> anyhow::Result<()> {
        let end = self.cluster.time.now() + ns(limit);
        while !done(self) {
            if self.cluster.time.now() >= end {
                let why = self.not_ready().join("; ");
                self.trace.violated("recovery", format!("not within {limit:?}: {what}; {why}"));
            }
            let now = self.cluster.time.now();
            Nemesis::restart_due(&mut self.cluster, now)?;
            self.tick()?;
        }
        self.trace.event("run", what);
        Ok(())
    }

    /// Spawns `work` on the clients' runtime, ticks until it finishes, and returns its result.
    fn job<T: Send + 'static>(
        &mut self,
        what: &str,
        limit: Duration,
        work: impl Future<Output = anyhow::Result<T>> + Send + 'static,
    ) -> anyhow::Result<T> {
        let working = self.client_runtime.runtime.spawn(work);
        self.until(what, limit, |_| working.is_finished())?;
        self.client_runtime.runtime.block_on(working)?.with_context(|| what.to_owned())
    }

    /// Creates a context for clients whose requests are not recorded in the history.
    fn unrecorded_clients(&self, deadline: Duration) -> anyhow::Result<Arc<ClientContext>> {
        Ok(Arc::new(ClientContext {
            time: self.cluster.time.clone(),
            endpoints: Arc::clone(&self.cluster.endpoints),
            recorder: Recorder::with_clock(std::io::sink(), "unrecorded", || 0)?,
            workload: Mutex::new(None),
            over: AtomicBool::new(false),
            think_ms: 0,
            deadline,
        }))
    }

    fn chaos(&mut self, span: Duration) -> anyhow::Result<()> {
        let end = self.cluster.time.now() + ns(span);
        while self.cluster.time.now() < end {
            self.nemesis.tick(&mut self.cluster)?;
            self.tick()?;
        }
        Ok(())
    }

    fn is_ready(&self) -> bool {
        self.not_ready().is_empty()
    }

    /// Returns the reasons why the cluster is not ready. It is ready when every node is up, is a
    /// voter, is not lagging, and knows the same leader.
    fn not_ready(&self) -> Vec<String> {
        let mut why = Vec::new();
        let mut leaders = Vec::new();
        let observed =
            self.cluster.hosts.iter().filter_map(|host| Some(host.node.as_ref()?.observe()));
        let voters = observed.filter(|node| node.leads).max_by_key(|node| node.term);
        let voters = voters.map(|leader| leader.voters).unwrap_or_default();
        let decided = self.observer.decided();
        let replaced = *self.replacement.busy.lock();
        for (at, host) in self.cluster.hosts.iter().enumerate() {
            if replaced == Some(at) {
                continue;
            }
            let Some(node) = &host.node else {
                why.push(format!("{} is down", host.name));
                continue;
            };
            let reasons = node.not_ready();
            if !reasons.is_empty() {
                why.push(format!("{}: {}", host.name, reasons.join(", ")));
            }
            leaders.push(node.leader_name());
            // A removal that the operator abandoned may complete later.
            if !voters.iter().all(|half| half.contains(&node.observe().id)) {
                why.push(format!("{} does not vote", host.name));
            }
            let applied = node.applied().revision.get();
            if applied + 200 < decided {
                why.push(format!("{} is at {applied} of {decided}", host.name));
            }
        }
        leaders.sort();
        leaders.dedup();
        if leaders.len() > 1 {
            why.push(format!("leaders {leaders:?}"));
        }
        why
    }

    /// Checks the consistency of all rows on a copy of a node's disk, as a restart would find them.
    fn inspect(&mut self, at: usize) {
        let Some(host) = self.cluster.hosts.get(at).filter(|host| host.node.is_some()) else {
            return;
        };
        // Skips a deliberately damaged disk, whose node runs until its page check finds the damage.
        if *self.replacement.damaged.lock() == Some(at) {
            return;
        }
        let disk = Arc::new(host.disk.copy());
        let findings = Inspection::open_on(disk, Cluster::data_dir())
            .and_then(|inspection| inspection.check());
        match findings {
            Ok(findings) => {
                for finding in findings {
                    let text = format!("{}: {}: {}", host.name, finding.check, finding.detail);
                    self.trace.violated("rows", text);
                }
            }
            Err(error) => {
                let text = format!("{}: cannot be inspected: {error}", host.name);
                self.trace.violated("rows", text);
            }
        }
        self.inspected += 1;
    }

    fn judge(&mut self, dir: &Path) -> anyhow::Result<()> {
        let seconds = self.config.chaos.as_secs();
        let test = json!({
            "workload": self.config.workload.name(), "nemesis": "none", "seconds": seconds,
            "seed": self.config.seed, "nodes": self.config.nodes,
            "feature_level": Level::KNOWN.0,
            "binary": "", "version": env!("CARGO_PKG_VERSION"),
        });
        let test: RunMetadata = serde_json::from_value(test)?;
        write_json(&dir.join("test.json"), &test)?;
        let judgement = judge(&Evidence::read(dir)?);
        write_json(&dir.join("results.json"), &judgement)?;
        let coverage = judgement.findings.iter().find(|it| it.checker == "coverage");
        let did_little = coverage.is_some_and(|it| it.verdict == Verdict::Unknown);
        for finding in &judgement.findings {
            self.trace.event("judge", &format!("{}: {:?}", finding.checker, finding.verdict));
            // A short run may cover too little, and the linearizability search may give up.
            let may_be_unsure = ["coverage", "wgl"].contains(&finding.checker.as_str());
            let notes = finding.notes.join("; ");
            match finding.verdict {
                Verdict::True => {}
                Verdict::Unknown if may_be_unsure => {}
                // Counted in the summary, so that a sweep shows how often a checker had no data.
                Verdict::Unknown if did_little && finding.checked == 0 => {
                    self.nemesis.count(&format!("nothing to check for {}", finding.checker));
                }
                Verdict::Unknown => {
                    self.trace.violated(&finding.checker, format!("cannot tell: {notes}"));
                }
                Verdict::False => self.trace.violated(&finding.checker, notes),
            }
        }
        Ok(())
    }
}

/// Returns the staff token and all customers. The last `FRESH` customers are for the sell-out.
fn people(config: &Config) -> anyhow::Result<(String, Vec<Customer>)> {
    let keys = Keys::new(&MasterKey::parse(MASTER_KEY)?)?;
    let id =
        |number: usize| UserId::new(0x0193_0000_0000_7000_8000_0000_0000_0000 + number as u128);
    let buyers = config.nodes * workload::PINNED + workload::ROAMING;
    let customers = (1..=CUSTOMERS * buyers + FRESH).map(|number| {
        let token = keys.mint(id(number), Role::Customer, 7200);
        Customer { id: id(number).to_string(), token }
    });
    Ok((keys.mint(id(0), Role::Admin, 7200), customers.collect()))
}

/// Creates and returns the run directory, which is unique per seed and process.
pub fn directory(store: &Path, seed: u64) -> anyhow::Result<PathBuf> {
    let dir = store.join(format!("sim-{seed}-{}", std::process::id()));
    std::fs::create_dir_all(&dir).with_context(|| format!("cannot create {}", dir.display()))?;
    Ok(dir)
}
