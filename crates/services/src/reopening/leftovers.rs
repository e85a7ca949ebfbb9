//! The leader finishes the work that is left after an attempt to reopen a restored shop. It cleans up
//! after an abandoned attempt, searches the backup bucket for lost orders if the attempt skipped that
//! search, and completes the refunds that the attempt recorded.

use std::sync::Arc;
use std::time::Duration;

use backon::{BackoffBuilder as _, ExponentialBuilder};
use firstcome_domain::command::ReopeningStep;
use firstcome_domain::restore::{Reopening, ReopeningStage, RestorePoint};
use firstcome_domain::{Millis, View as _};
use firstcome_fault::{Bug, armed};
use firstcome_raft::{Mode, Node};
use firstcome_secrets::keyring::KeyLoader;
use firstcome_storage::query::ReadView;
use tokio::time::sleep;

use super::lease::{EXPIRY_TIME, Lease};
use super::search::LostChangeSearch;
use super::{Reopener, findings};
use crate::backup::{BackupError, Backups, ClaimState};
use crate::payment::Providers;

/// The name of the alarm about orders that a restore has lost.
pub(crate) const ORDERS_LOST: &str = "orders_lost";

/// How often the leader checks whether an attempt to reopen the shop has left unfinished work.
const PERIOD: Duration = Duration::from_millis(250);
/// The first pause before a retry. It doubles up to `RETRY_MAX`, because the backup bucket may be
/// permanently unreachable.
const RETRY_MIN: Duration = Duration::from_millis(500);
const RETRY_MAX: Duration = Duration::from_secs(30);
/// How often the leader checks, during a step of the reopening, that the stored `Reopening` row has not
/// changed.
const WATCH_PERIOD: Duration = Duration::from_millis(20);
/// How long the alarm about orders lost in a restore stays on. It ends after a fixed time, because the
/// shop cannot tell when staff have dealt with those orders.
const LOST_ALARM_MS: i64 = 24 * 3_600_000;
const LOST_ALARM: &str = "the bucket has changes from after the restored point that this shop lacks, \
                          so paid orders may be missing, and their units may be sold again";

/// Returns an alarm text if, within the last day, a comparison with the backup bucket after the
/// reopening has found lost orders.
pub(crate) fn lost_orders_alarm(rows: &ReadView, now: Millis) -> Option<String> {
    let row = rows.get::<Reopening>(())?;
    let is_recent = now < row.row.updated.now.plus(LOST_ALARM_MS);
    if row.stage == ReopeningStage::OrdersLost && is_recent {
        Some(LOST_ALARM.to_owned())
    } else {
        None
    }
}

/// The result of searching the backup bucket for lost orders after a restored shop has reopened.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Comparison {
    /// The search of the backup bucket for lost orders had no definite result, and must be repeated
    /// later.
    Undecided,
    NothingLost,
    OrdersLost,
}

/// While this node is the leader, finishes any work left over from an attempt to reopen a
/// restored shop. Never returns.
pub(crate) async fn finish_reopenings(
    node: Node,
    keyring: KeyLoader,
    providers: Arc<Providers>,
    backups: Arc<Backups>,
) {
    let keys = keyring.keys();
    let reopener = Reopener { node: &node, keys: &keys, providers: &providers, backups: &backups };
    tokio::join!(reopener.follow_row(), reopener.follow_refunds());
}

impl Reopener<'_> {
    /// Does the work that the stored `Reopening` row calls for, and starts over whenever that row
    /// changes.
    async fn follow_row(&self) {
        let read = || {
            if !self.node.is_leader() || self.node.is_in(Mode::Stale) {
                return None;
            }
            self.node.read(|rows| rows.get::<Reopening>(())).unwrap_or_default()
        };
        loop {
            let row = match read() {
                Some(row) if row.stage != ReopeningStage::OrdersLost => row,
                _ => {
                    self.node.pause(PERIOD, |_| false).await;
                    continue;
                }
            };
            // The search of the backup bucket for lost orders stays pending forever if there is no
            // bucket, so poll slowly in that stage.
            let period =
                if row.stage == ReopeningStage::Uncompared { PERIOD } else { WATCH_PERIOD };
            let changed = async {
                while read().as_ref() == Some(&row) {
                    self.node.pause(period, |_| false).await;
                }
            };
            tokio::select! {
                biased;
                () = changed => {}
                () = self.advance(&row) => {}
            }
        }
    }

    /// Takes the next step of the reopening that is stored in `row`, and retries with backoff. The
    /// caller cancels this once the row changes.
    async fn advance(&self, row: &Reopening) {
        // If an attempt to reopen the shop is running, wait for its lease to expire. Do not wait if the
        // lease was last renewed before this process started, because that attempt was abandoned long
        // ago.
        if row.stage.is_running() && row.row.updated.revision > self.node.revision_at_start() {
            sleep(EXPIRY_TIME).await;
        }
        for pause in backoff() {
            if let Err(error) = self.try_to_advance(row).await {
                tracing::warn!(%error, "cannot finish the reopening's work with the bucket yet");
            }
            sleep(pause).await;
        }
    }

    async fn try_to_advance(&self, row: &Reopening) -> Result<(), BackupError> {
        let step = match row.stage {
            ReopeningStage::Begun | ReopeningStage::Compared => ReopeningStep::Abort,
            ReopeningStage::Aborted => {
                self.clean_up_bucket().await?;
                ReopeningStep::Finish
            }
            ReopeningStage::Uncompared => match self.compare_late(row.restored_to).await? {
                Comparison::Undecided => return Ok(()),
                Comparison::NothingLost => ReopeningStep::Finish,
                Comparison::OrdersLost => ReopeningStep::FindLostOrders,
            },
            ReopeningStage::OrdersLost => return Ok(()),
        };
        Lease::of_row(self.node, row).report(step).await?;
        Ok(())
    }

    /// Searches the backup bucket for lost orders, after the shop was reopened without that search. The
    /// shop has been selling since, so it stays open whatever the result. `restored_to` is the point in
    /// time to which the shop was restored.
    async fn compare_late(&self, restored_to: Millis) -> Result<Comparison, BackupError> {
        if armed(Bug::ComparisonForgotten) {
            return Ok(Comparison::NothingLost);
        }
        let node = self.node;
        let Some(present) = self.backups.shared() else { return Ok(Comparison::Undecided) };
        let Some(point) = node.read(|rows| rows.get::<RestorePoint>(()))? else {
            return Ok(Comparison::NothingLost);
        };
        // Search the backup bucket only after it has our claim, the file that names this cluster as its
        // owner. Until then, a host of the old cluster can still upload changes.
        let claims = present.with_short_retries().claims().await?;
        if claims.state_of(node.incarnation()) != ClaimState::Current {
            return Ok(Comparison::Undecided);
        }
        for bucket in [Some(&*present), present.left()].into_iter().flatten() {
            let bucket = &bucket.with_short_retries();
            let later = LostChangeSearch { node, bucket, restored_to, point: &point }.run().await?;
            if later.of_orders > 0 || (later.has_unknown && !later.is_incomplete) {
                return Ok(Comparison::OrdersLost);
            }
            if later.is_incomplete {
                return Ok(Comparison::Undecided);
            }
        }
        Ok(Comparison::NothingLost)
    }

    /// Completes the refunds that a reopening had recorded, but that were still unfinished when the shop
    /// was forced open.
    async fn follow_refunds(&self) {
        let has_work = |rows: &ReadView| !findings::recorded_refunds(rows).is_empty();
        let is_due = || self.node.runs_effects() && self.node.read(has_work).unwrap_or(false);
        loop {
            for pause in backoff().take_while(|_| is_due()) {
                if let Ok(refunds) = self.finish_recorded_refunds().await {
                    refunds.failed.iter().for_each(|failed| tracing::warn!("{}", failed.detail));
                }
                sleep(pause).await;
            }
            self.node.pause(RETRY_MIN, |_| false).await;
        }
    }
}

/// Returns the endless series of pauses between retries.
fn backoff() -> impl Iterator<Item = Duration> {
    ExponentialBuilder::new()
        .with_min_delay(RETRY_MIN)
        .with_max_delay(RETRY_MAX)
        .without_max_times()
        .build()
}
