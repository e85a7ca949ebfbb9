//! The leader supplies the random seed for each draw, the lottery that orders a sale's entrants. The
//! seed is either a secret of the cluster, or a value from a public randomness beacon.
//!
//! The leader proposes the seed only once the final list of entrants is committed, so the secret never
//! enters the log while that list can change. Each sale has its own task, and waits for no other. A
//! sale's seed is fixed in advance, so a second leader can only propose the same value again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use backon::{BackoffBuilder as _, ExponentialBuilder};
use firstcome_domain::draw::Randomness;
use firstcome_domain::draw::command::DrawThrow;
use firstcome_domain::draw::row::DrawsAwaited;
use firstcome_domain::restore::Restored;
use firstcome_domain::restore::lost_time::is_draw_held;
use firstcome_domain::sale::Sale;
use firstcome_domain::{Action, Command, Millis, Outcome, SaleId, View as _};
use firstcome_raft::Node;
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::Keys;
use firstcome_storage::query::ReadView;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::sleep;

use crate::backup::BucketGate;
use crate::beacon::Beacon;

/// How often the replicated state and the clock are polled while a draw waits for its randomness.
const PERIOD: Duration = Duration::from_millis(20);
/// The pause before the randomness is proposed again. It doubles from `RETRY_MIN` to `RETRY_MAX`.
const RETRY_MIN: Duration = Duration::from_millis(100);
const RETRY_MAX: Duration = Duration::from_secs(30);
/// A draw whose randomness is this late raises an alarm. That is more than three rounds of the default
/// beacon, drand's quicknet.
const ALARM_AFTER_MS: i64 = 10_000;

/// The worker that supplies draws with their randomness while its node is the leader.
pub struct DrawWorker {
    node: Node,
    keyring: KeyLoader,
    beacon: Arc<Beacon>,
    gate: Arc<BucketGate>,
}

impl std::fmt::Debug for DrawWorker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("DrawWorker")
    }
}

/// A sale whose draw is waiting for its randomness. For a sale with variants, this is the parent sale.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Awaited {
    /// When the randomness becomes available.
    due: Millis,
    sale: SaleId,
    /// The public key of the draw's beacon, and the number of the beacon round that supplies the
    /// randomness.
    beacon: Option<(Vec<u8>, u64)>,
}

impl DrawWorker {
    /// Creates the worker that supplies draws with randomness.
    pub fn new(node: Node, keys: &Keys, beacon: Arc<Beacon>) -> Self {
        let keyring = KeyLoader::new(node.clone(), keys);
        Self { node, keyring, beacon, gate: Arc::default() }
    }

    /// Makes this worker wait at `gate` before each draw, until the log with the draw's final list of
    /// entrants has been uploaded to the backup bucket.
    #[must_use]
    pub fn behind(self, gate: Arc<BucketGate>) -> Self {
        Self { gate, ..self }
    }

    /// Proposes the randomness for each draw that is due, while this node leads and no restore is
    /// on hold. Never returns.
    pub async fn run(self) {
        let worker = Arc::new(self);
        let node = &worker.node;
        let mut tasks = JoinSet::new();
        let mut running = BTreeMap::<Awaited, AbortHandle>::new();
        loop {
            node.pause(PERIOD, |rows| !awaited(rows, node.log_time()).is_empty()).await;
            let mut wanted = BTreeSet::new();
            if node.runs_effects() {
                wanted = node.read(|rows| awaited(rows, node.log_time())).unwrap_or_default();
            }
            running.retain(|draw, task| {
                let stays = wanted.remove(draw);
                if !stays {
                    task.abort();
                }
                stays
            });
            for draw in wanted {
                running.insert(
                    draw.clone(),
                    tasks.spawn(Arc::clone(&worker).propose_randomness(draw)),
                );
            }
            while let Some(ended) = tasks.try_join_next() {
                assert!(ended.is_err_and(|error| error.is_cancelled()), "a draw's task failed");
            }
        }
    }

    /// Waits until a draw is due, gets its randomness from the beacon, or from the cluster's keys
    /// if the draw has no beacon, and proposes it repeatedly with backoff. Never returns: the
    /// caller stops the task once the randomness is stored.
    async fn propose_randomness(self: Arc<Self>, draw: Awaited) {
        while self.node.log_time() < draw.due {
            sleep(PERIOD).await;
        }
        let (round, proof) = match &draw.beacon {
            Some((key, round)) => (Some(*round), self.beacon.signature(key, *round).await),
            None => (None, self.secret(draw.sale).await),
        };
        // Wait until the backup bucket has the final list of entrants, so that a shop restored from that
        // bucket would draw the same winners.
        while !self.gate.pass(&self.node, self.node.applied().revision).await {
            sleep(PERIOD).await;
        }
        let sale = draw.sale;
        let backoff = ExponentialBuilder::new().with_min_delay(RETRY_MIN).with_max_delay(RETRY_MAX);
        for pause in backoff.without_max_times().build() {
            let action = Action::DrawThrow(DrawThrow { sale, round, proof: proof.clone() });
            match self.node.propose(Command::by_node(action)).await.map(|reply| reply.outcome) {
                Ok(Outcome::Done(_)) => tracing::debug!(%sale, round, "a sale is drawn"),
                other => tracing::warn!(%sale, ?other, "a sale was not drawn"),
            }
            sleep(pause).await;
        }
    }

    async fn secret(&self, sale: SaleId) -> Vec<u8> {
        loop {
            let ring = self.keyring.follow().ok().and_then(|_| self.keyring.keys().ring());
            if let Some(ring) = ring {
                return ring.own.fairness.draw_secret(sale).to_vec();
            }
            sleep(RETRY_MIN).await;
        }
    }
}

/// Returns the draws that still need their random seed, ordered by when the seed is due.
///
/// A draw that uses a public beacon is left out once its sale is over, so staff can end the wait for a
/// beacon that is gone for good by closing the sale. Also left out are draws that were paused by a
/// restore, until staff resume the sale.
fn awaited(rows: &ReadView, now: Millis) -> BTreeSet<Awaited> {
    let lines = rows.scan::<DrawsAwaited>(SaleId::new(0), SaleId::new(u128::MAX), usize::MAX);
    let of_line = |id: SaleId| {
        let sale = rows.get::<Sale>(rows.get::<Sale>(id)?.extra.parent.unwrap_or(id))?;
        if is_draw_held(rows, &sale) && !sale.is_over(now) {
            return None;
        }
        let (due, beacon) = match &sale.extra.admission.draw.as_ref()?.randomness {
            Randomness::Local { .. } => (sale.opens_at, None),
            Randomness::Beacon(_) if sale.is_over(now) => return None,
            Randomness::Beacon(chain) => {
                let round = chain.round_for(sale.opens_at);
                (chain.time_of(round), Some((chain.public_key.clone(), round)))
            }
        };
        Some(Awaited { due, sale: sale.id, beacon })
    };
    lines.into_iter().filter_map(of_line).collect()
}

/// Returns the alarm text for draws whose randomness is overdue. Returns `None` if there are none,
/// or after a restore, when draws wait on purpose.
pub(crate) fn late(rows: &ReadView, now: Millis) -> Option<String> {
    let mut late = awaited(rows, now);
    late.retain(|draw| draw.due.plus(ALARM_AFTER_MS) <= now);
    let Awaited { due, sale, beacon } =
        late.pop_first().filter(|_| rows.get::<Restored>(()).is_none())?;
    let seconds = (now.get() - due.get()) / 1000;
    let what = beacon.map_or_else(
        || "its local randomness".to_owned(),
        |(_, round)| format!("round {round} of the beacon"),
    );
    let more = match late.len() {
        0 => String::new(),
        more => format!(", and {more} more"),
    };
    Some(format!("{sale} has waited {seconds} s for {what}{more}"))
}
