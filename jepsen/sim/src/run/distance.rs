//! Checks that latency alone does not disturb three nodes with default timeouts, idle or busy.
//!
//! They keep their leader, even when its links drop briefly, and every purchase and read succeeds
//! at the first attempt. When the leader's machine vanishes, one election is enough.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use firstcome_jepsen::record::http::Request;
use firstcome_sim_disk::Policy;
use serde_json::json;

use super::{CLOSE_LIMIT, RECOVERY_LIMIT, Run, START_LIMIT, people};
use crate::client::{Client, ClientContext};
use crate::config::Config;
use crate::final_phase;
use crate::rng::Rng;
use crate::time::{VirtualTime, ns};
use crate::trace::Trace;

/// How long each phase is watched: several election timeouts.
const PHASE: Duration = Duration::from_secs(6);
/// How long the leader's links are cut in the brief link failure.
const BLIP: Duration = Duration::from_millis(300);
/// The interval between two buyers in a busy cluster.
const ARRIVAL: Duration = Duration::from_millis(40);
/// The clients' timeout, which is longer than a node's own request timeout.
const PATIENCE: Duration = Duration::from_secs(10);

/// Simulates a cluster through normal operation, a brief link failure and the loss of its leader.
/// Returns a one-line summary, or an error that names the failed check.
pub fn run(config: &Config, is_busy: bool, verbose: bool) -> anyhow::Result<String> {
    let time = VirtualTime::begin();
    let trace = Arc::new(Trace::new(time.clone(), verbose));
    crate::panics::report_to(&trace);
    let mut run = Run::new(config, &time, &trace)?;
    for at in 0..config.nodes {
        run.cluster.start(at)?;
    }
    run.until("the cluster forms", START_LIMIT, Run::is_ready)?;
    let mut shop = Shop::open(run)?;
    let all = [0, 1, 2];
    let busy: &[usize] = if is_busy { &all } else { &[] };
    let leader = shop.leader()?;
    let elections = shop.run.observer.elections;

    shop.sell(busy, PHASE)?;
    ensure!(shop.run.observer.elections == elections, "an election without a fault");

    shop.cut(leader, true);
    shop.sell(busy, BLIP)?;
    shop.cut(leader, false);
    shop.sell(busy, PHASE)?;
    shop.sell(&all, ARRIVAL * 3)?;
    let slowest = shop.served()?;
    ensure!(shop.run.observer.elections == elections, "an election after a blip");

    let others: Vec<usize> = all.into_iter().filter(|at| *at != leader).collect();
    shop.run.cluster.stop(leader, Some(Policy::KeepSome(0)));
    let vanished = time.now();
    shop.run.until("the others sell again", RECOVERY_LIMIT, |run| {
        let mut nodes = run.cluster.hosts.iter().filter_map(|host| host.node.as_ref());
        nodes.all(|node| node.observe().applied.is_some_and(|((_, by), _)| by != leader as u64 + 1))
    })?;
    let failover_ms = (time.now() - vanished) / 1_000_000;
    let elections = shop.run.observer.elections;
    shop.sell(&others, PHASE / 2)?;
    shop.served()?;
    ensure!(shop.run.observer.elections == elections, "the new leader did not last");
    Ok(format!("slowest request {} ms, failover {failover_ms} ms", slowest.as_millis()))
}

/// A run with one product, and the visits of its buyers.
struct Shop {
    run: Run,
    context: Arc<ClientContext>,
    product: String,
    tokens: Vec<String>,
    arrived: usize,
    /// One task per buyer, which returns the latency of its slowest request.
    visits: Vec<tokio::task::JoinHandle<anyhow::Result<Duration>>>,
}

impl Shop {
    /// Creates the product and the customers' tokens in a running cluster.
    fn open(mut run: Run) -> anyhow::Result<Self> {
        let (staff, customers) = people(&run.config)?;
        let context = run.unrecorded_clients(PATIENCE)?;
        let mut client = Client::new(&context, Rng::of(run.config.seed, 20_000), None);
        let (product, _) = run.job("the shop is set up", CLOSE_LIMIT, async move {
            final_phase::set_up(&mut client, &staff).await
        })?;
        let tokens = customers.into_iter().map(|customer| customer.token).collect();
        Ok(Self { run, context, product, tokens, arrived: 0, visits: Vec::new() })
    }

    fn leader(&self) -> anyhow::Result<usize> {
        let mut hosts = self.run.cluster.hosts.iter();
        let leader = hosts.position(|host| host.node.as_ref().is_some_and(|it| it.is_leader()));
        leader.context("no leader")
    }

    /// Cuts all links to and from `machine`, or restores them if `is_cut` is false.
    fn cut(&self, machine: usize, is_cut: bool) {
        for other in 0..self.run.config.nodes {
            self.run.cluster.net.change(machine, other, |link| link.cut = is_cut);
            self.run.cluster.net.change(other, machine, |link| link.cut = is_cut);
        }
    }

    /// Advances the simulation by `span`, while buyers arrive at `nodes` in turn.
    fn sell(&mut self, nodes: &[usize], span: Duration) -> anyhow::Result<()> {
        let time = self.run.cluster.time.clone();
        let end = time.now() + ns(span);
        let mut next = time.now();
        while time.now() < end {
            if time.now() >= next && !nodes.is_empty() {
                next += ns(ARRIVAL);
                self.visit(nodes[self.arrived % nodes.len()]);
            }
            self.run.tick()?;
        }
        Ok(())
    }

    /// Spawns a buyer who places an order at the node `at`, and then lists their orders.
    fn visit(&mut self, at: usize) {
        self.arrived += 1;
        let number = self.arrived;
        let token = &self.tokens[self.arrived % self.tokens.len()];
        let body = json!({"lines": [{"product_id": self.product, "quantity": 1}]});
        let requests = [
            Request::post("/v1/orders", token, &format!("order-{number}"), body),
            Request::get("/v1/orders", token),
        ];
        let mut client = Client::new(&self.context, Rng::of(number as u64, 0), None);
        self.visits.push(self.run.client_runtime.runtime.spawn(async move {
            let mut slowest = Duration::ZERO;
            for request in requests {
                let began = tokio::time::Instant::now();
                let response = client.send(at, &request).await;
                let is_served = response.as_ref().is_ok_and(|it| it.status < 300);
                ensure!(is_served, "{} of buyer {number}: {response:?}", request.method);
                slowest = slowest.max(began.elapsed());
            }
            Ok(slowest)
        }));
    }

    /// Waits until all spawned buyers have finished. Returns the latency of the slowest request.
    fn served(&mut self) -> anyhow::Result<Duration> {
        let visits = std::mem::take(&mut self.visits);
        self.run.job("every buyer is served", CLOSE_LIMIT, async move {
            let mut slowest = Duration::ZERO;
            for visit in visits {
                slowest = slowest.max(visit.await??);
            }
            Ok(slowest)
        })
    }
}
