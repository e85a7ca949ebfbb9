//! The liveness phase: a random majority is healed, the other nodes and their links stay faulty for
//! good, and a buyer at each node of that majority must succeed within the promised time.
//!
//! Healing everything hides a cluster that needs a certain node, or that waits for a fault to end.
//! The idea is from the liveness mode of TigerBeetle's simulator. Time is virtual, so the limits
//! are the product's own, without any allowance for a slow machine.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Context as _;
use firstcome_jepsen::record::purchase;
use firstcome_raft::Node;
use parking_lot::Mutex;

use super::{CLOSE_LIMIT, RECOVERY_LIMIT, Run};
use crate::client::Client;
use crate::nemesis::{Nemesis, names};
use crate::operator::Operator;
use crate::rng::Rng;
use crate::time::ns;

/// A purchase at a healthy majority succeeds within this time.
const BOUND: Duration = Duration::from_secs(3);
/// The longer limit that applies if a fault can only be detected by a timeout.
const SILENCE_BOUND: Duration = Duration::from_secs(8);
/// The buyers' timeout, which is longer than a node's own.
const PATIENCE: Duration = Duration::from_secs(10);
/// The pause after a purchase, and the pause before a failed one is sent again.
const PAUSE: Duration = Duration::from_millis(200);
const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// What the buyers of the phase need.
pub(super) struct Buyers {
    /// The id of the product.
    pub(super) product: String,
    /// A customer's token for each node.
    pub(super) tokens: Vec<String>,
}

/// The progress of the buyer at one node.
#[derive(Default)]
struct Progress {
    /// When the latest purchase succeeded, in ns.
    bought_at: u64,
    /// The response to the latest attempt.
    last_response: String,
}

impl Run {
    /// Runs the liveness phase, which follows fault injection. The caller heals the cluster
    /// afterwards.
    pub(super) fn liveness(&mut self, buyers: &Buyers) -> anyhow::Result<()> {
        self.finish_replacement()?;
        let mut rng = Rng::of(self.config.seed, 8);
        let (majority, others) = self.draw_majority(&mut rng);
        self.nemesis.heal_only(&mut self.cluster, &majority);
        // Kills all nodes outside the majority in 30% of runs. The shorter `BOUND` applies only if
        // none of them is running, and random faults alone would rarely test that.
        let are_killed = rng.per_mille(300);
        for &at in &others {
            if are_killed {
                Nemesis::stop_for_good(&mut self.cluster, at, None);
            } else {
                self.nemesis.strike_for_good(&mut self.cluster, at);
            }
        }
        let struck_at = self.cluster.time.now();
        let over = Arc::new(AtomicBool::new(false));
        let mut progress = Vec::new();
        for &at in &majority {
            progress.push((at, self.start_buyer(at, buyers, &over)?));
        }
        if rng.per_mille(700) {
            self.interrupt_majority(&majority, &mut rng)?;
        }
        self.wait_until_talking(&majority)?;

        let began = self.cluster.time.now();
        let (bound, noticed_by) = self.limits(&others, struck_at);
        // Keeps checking for a while after the first purchases, because a faulty node may disrupt
        // the majority again.
        let end = began + ns(rng.time(500, 12_000));
        loop {
            let now = self.cluster.time.now();
            let mut have_all_bought = true;
            for (at, progress) in &progress {
                let Progress { bought_at, last_response } = &*progress.lock();
                have_all_bought &= *bought_at > began;
                let waiting_since = began.max(bought_at + ns(PAUSE));
                if now > noticed_by.max(waiting_since + ns(bound)) {
                    let text = format!(
                        "{} sold nothing for {} ms, although {} were healthy; its last response: \
                         {last_response}",
                        names(&[*at]),
                        (now - waiting_since) / 1_000_000,
                        names(&majority),
                    );
                    self.trace.violated("liveness", text);
                }
            }
            if have_all_bought && now >= end {
                over.store(true, Ordering::Relaxed);
                return Ok(());
            }
            self.tick()?;
        }
    }

    /// Lets the operator finish replacing a member, so that every node is a voter. That requires
    /// healing the cluster, so new faults are injected for a while afterwards.
    fn finish_replacement(&mut self) -> anyhow::Result<()> {
        self.replacement.closed.store(true, Ordering::Relaxed);
        if !self.replacement.has_begun.load(Ordering::Relaxed) {
            return Ok(());
        }
        self.nemesis.heal(&mut self.cluster);
        self.until("the operator is done", CLOSE_LIMIT, |run| {
            !Operator::is_needed(&run.replacement) && run.is_ready()
        })?;
        self.chaos(self.config.chaos / 4)
    }

    /// Splits the machines into the smallest majority and the others. The leader is among the
    /// others more often than by chance.
    fn draw_majority(&self, rng: &mut Rng) -> (Vec<usize>, Vec<usize>) {
        let mut majority: Vec<usize> = (0..self.config.nodes).collect();
        let mut others = Vec::new();
        let leads = |at: &usize| self.cluster.hosts[*at].node.as_ref().is_some_and(Node::is_leader);
        if rng.per_mille(250)
            && let Some(leader) = majority.iter().position(leads)
        {
            others.push(majority.remove(leader));
        }
        while majority.len() > self.config.nodes / 2 + 1 {
            others.push(majority.remove(rng.index(majority.len())));
        }
        (majority, others)
    }

    /// Stops one node of the majority for a while, during which the buyers keep trying.
    fn interrupt_majority(&mut self, majority: &[usize], rng: &mut Rng) -> anyhow::Result<()> {
        self.pass(Duration::from_millis(rng.between(0, 4_000)))?;
        let victim = majority[rng.index(majority.len())];
        let lost = if rng.per_mille(300) { Some(self.nemesis.policy()) } else { None };
        Nemesis::stop_for_good(&mut self.cluster, victim, lost);
        self.pass(Duration::from_millis(rng.between(20, 6_000)))?;
        self.cluster.start(victim)
    }

    /// Starts the stopped nodes of the majority, and waits until all have opened their data and
    /// ports, and their links have recovered. The promised time counts from then.
    fn wait_until_talking(&mut self, majority: &[usize]) -> anyhow::Result<()> {
        let limit = self.cluster.time.now() + ns(RECOVERY_LIMIT);
        loop {
            let mut is_talking = true;
            for &at in majority {
                if !self.cluster.hosts[at].runs() {
                    self.cluster.start(at)?;
                }
                is_talking &= self.cluster.hosts[at].node.is_some();
                is_talking &= majority.iter().all(|other| self.cluster.net.is_clear(at, *other));
            }
            if is_talking {
                self.trace.event("run", "a healthy majority can talk");
                return Ok(());
            }
            if self.cluster.time.now() > limit {
                self.trace.violated("liveness", format!("{} did not start", names(majority)));
            }
            self.tick()?;
        }
    }

    /// Returns how long a buyer may wait, given the faults of the nodes outside the majority. Also
    /// returns the time, in ns, by which the majority must have noticed those that are silent.
    fn limits(&self, others: &[usize], struck_at: u64) -> (Duration, u64) {
        let silence_bound = self.config.scaled(SILENCE_BOUND);
        let mut bound = self.config.scaled(BOUND);
        let mut noticed_by = 0;
        for &at in others {
            let host = &self.cluster.hosts[at];
            let is_reached = (0..self.config.nodes).all(|it| self.cluster.net.is_clear(at, it));
            if host.runs() && host.paused_until != u64::MAX {
                // A faulty node that is still running may become leader at any time, and only then
                // does its fault affect buyers. So the longer limit applies throughout.
                bound = silence_bound;
            } else if host.runs() || self.cluster.net.is_dark(at) || !is_reached {
                noticed_by = struck_at + ns(silence_bound);
            }
        }
        (bound, noticed_by)
    }

    /// Spawns a buyer who keeps buying at one node until `over` is set.
    fn start_buyer(
        &self,
        at: usize,
        buyers: &Buyers,
        over: &Arc<AtomicBool>,
    ) -> anyhow::Result<Arc<Mutex<Progress>>> {
        let context = self.unrecorded_clients(PATIENCE)?;
        let mut client = Client::new(&context, Rng::of(self.config.seed, 30_000 + at as u64), None);
        let token = buyers.tokens.get(at).context("a node without a buyer")?.clone();
        let product = buyers.product.clone();
        let over = Arc::clone(over);
        let progress = Arc::<Mutex<Progress>>::default();
        let shared = Arc::clone(&progress);
        drop(self.client_runtime.runtime.spawn(async move {
            let mut bought = 0;
            while !over.load(Ordering::Relaxed) {
                let response = client.send(at, &purchase::buy(&token, &product, bought)).await;
                let has_bought = response.as_ref().is_ok_and(|it| it.is_success());
                shared.lock().last_response = match response {
                    Ok(it) => format!("{} {}", it.status, it.body.unwrap_or_default()["code"]),
                    Err(lost) => format!("{lost:?}"),
                };
                if has_bought {
                    shared.lock().bought_at = context.time.now();
                    bought += 1;
                }
                tokio::time::sleep(if has_bought { PAUSE } else { RETRY_PAUSE }).await;
            }
        }));
        Ok(progress)
    }

    /// Advances the simulation by `span`, without new faults and without starting any node.
    fn pass(&mut self, span: Duration) -> anyhow::Result<()> {
        let end = self.cluster.time.now() + ns(span);
        while self.cluster.time.now() < end {
            self.tick()?;
        }
        Ok(())
    }
}
