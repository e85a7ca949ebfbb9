//! Makes calls to the outside world wait until the bucket has their cause, and has shown that this
//! shop is still the current one.

use std::time::Duration;

use firstcome_domain::connection::{Connection, Service};
use firstcome_domain::restore::Restored;
use firstcome_domain::{Feature, Revision, View as _};
use firstcome_raft::{Mode, Node};
use firstcome_storage::query::ReadView;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout};

/// A round that takes longer than this ends all waiting, until a later one is quicker.
pub(super) const ROUND_TIME: Duration = Duration::from_secs(3);
/// A call may have to wait for the running round and for the next one.
const WAIT_MAX: Duration = Duration::from_secs(7);
/// For how long a list of the claims is good for calls whose cause was already in the bucket.
const FRESH_TIME: Duration = Duration::from_secs(2);
/// The name under which a node tells its peers that refunds need not wait for the bucket.
const SHARED_NOTE: &str = "bucket_has_answered";

/// Returns whether the shop keeps its history in a bucket now. A restored shop starts to do so when
/// it is reopened.
pub(crate) fn keeps_history(rows: &ReadView) -> bool {
    rows.level().has(Feature::BucketHistory)
        && rows.get::<Connection>(Service::Backup.number()).is_some()
        && rows.get::<Restored>(()).is_none()
}

/// The leader's progress with the bucket, for the workers that wait for it. The default gate is
/// always open.
#[derive(Default, Debug)]
pub struct BucketGate {
    /// Whether this node uses the bucket of the cluster's connection.
    is_enabled: bool,
    state: watch::Sender<State>,
    /// Wakes the uploader.
    wanted: Notify,
}

#[derive(Clone, Copy, Default, Debug)]
struct State {
    /// The revision that the latest round has uploaded, and when it then asked for the claims.
    covered: Option<(Revision, Instant)>,
    /// Whether nothing waits, because the bucket is slow or fails.
    is_given_up: bool,
}

impl BucketGate {
    pub(super) fn new(is_enabled: bool) -> Self {
        Self { is_enabled, ..Self::default() }
    }

    /// Returns whether this node, as the leader, must keep the history in the bucket.
    pub(super) fn applies(&self, node: &Node) -> bool {
        self.is_enabled && node.read(keeps_history).unwrap_or(false)
    }

    /// Waits until the bucket has `revision` and shows no later claim, unless it is slow or fails.
    /// Returns whether this node may still act on the outside world.
    pub(crate) async fn pass(&self, node: &Node, revision: Revision) -> bool {
        let asked_at = Instant::now();
        let is_open = |state: &State| {
            let covers = |(upto, at)| revision <= upto && asked_at <= at + FRESH_TIME;
            state.is_given_up || state.covered.is_some_and(covers)
        };
        let mut states = self.state.subscribe();
        let must_wait = !is_open(&states.borrow()) && self.applies(node);
        if must_wait {
            self.wanted.notify_one();
            let opened = states.wait_for(|state| is_open(state) || !node.runs_effects());
            drop(timeout(WAIT_MAX, opened).await);
        }
        node.runs_effects()
    }

    /// Makes the refunds that no person asked for wait until the bucket has answered. The shop may be
    /// one that was given up for lost, and then an order that has expired here may have been shipped
    /// elsewhere. Call this before the payment worker starts.
    pub(crate) fn hold_refunds(&self, node: &Node) {
        node.set_unconfirmed(self.is_enabled);
    }

    /// Lets all refunds go out, here and then on the peers, until the whole shop is stopped.
    pub fn release_refunds(node: &Node) {
        node.set_unconfirmed(false);
        node.describe_setting(SHARED_NOTE, Some("yes".to_owned()));
    }

    /// Stops holding refunds if a peer has stopped. This carries the fact across rolling restarts.
    pub(super) async fn learn_from_peers(node: &Node) {
        if node.is_in(Mode::Unconfirmed)
            && node.poll_settings().await.values().any(|it| it.contains_key(SHARED_NOTE))
        {
            Self::release_refunds(node);
        }
    }

    /// Returns whether the present leader has finished a round.
    pub(super) fn has_covered(&self) -> bool {
        self.state.borrow().covered.is_some()
    }

    /// Waits until a call asks for a round.
    pub(super) async fn is_wanted(&self) {
        self.wanted.notified().await;
    }

    /// Records a finished round. Calls wait again from now on if it was quick.
    pub(super) fn cover(&self, covered: (Revision, Instant), was_quick: bool) {
        self.state
            .send_modify(|state| (state.covered, state.is_given_up) = (Some(covered), !was_quick));
    }

    /// Lets all calls pass until a round is quick again.
    pub(super) fn give_up(&self) {
        self.state.send_modify(|state| state.is_given_up = true);
    }

    /// Forgets the rounds of a leadership that has ended, and wakes the calls that wait.
    pub(super) fn reset(&self) {
        self.state.send_modify(|state| (state.covered, state.is_given_up) = (None, false));
    }
}
