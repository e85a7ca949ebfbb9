//! The leader's rounds with the bucket: each uploads what is new in the log, and then lists the claims.
//!
//! A reopening does the same in the opposite order: it writes its claim, and then lists the log. So
//! either the old leader sees the claim before it acts, or the reopening sees what the old leader did.

use std::convert::Infallible;
use std::io;
use std::sync::atomic::Ordering;
use std::time::Duration;

use firstcome_domain::command::StaleDataReport;
use firstcome_domain::restore::RestorePoint;
use firstcome_domain::{Action, Command, Revision, View as _};
use firstcome_raft::{Mode, Node};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::gate::{BucketGate, ROUND_TIME};
use super::later::Look;
use super::shared::SharedBucket;
use super::shop_files::Claim;
use super::survey::{Stale, Standing, Survey};
use super::{BUCKET_FAILING, Backups, ORDERS_LOST, log_retention};

/// How often the leader checks whether it still has the job, and whether the log has grown.
const PERIOD: Duration = Duration::from_millis(50);
/// The least time between the starts of two rounds, if a call waits for the second.
const WANTED_INTERVAL: Duration = Duration::from_millis(100);
/// The same if the log has grown, and no call waits.
const CHANGE_INTERVAL: Duration = Duration::from_secs(1);
/// How often an idle shop lists the claims, to learn that it was replaced.
const IDLE_INTERVAL: Duration = Duration::from_secs(30);
/// How often the leader compares itself with the bucket again, which also finds deleted files.
const SURVEY_INTERVAL: Duration = Duration::from_hours(1);
/// The pause before a failed round is tried again. It doubles up to the maximum.
const RETRY_MIN: Duration = Duration::from_millis(200);
const RETRY_MAX: Duration = Duration::from_secs(5);
/// How long the bucket must have been slow or failing before that raises an alarm.
const ALARM_TIME: Duration = Duration::from_secs(15);
/// How long a node that stops waits for its last upload.
const FLUSH_TIME: Duration = Duration::from_secs(5);
/// A node that stops hands its leadership over first, perhaps to a node that is stopping too. So it
/// still uploads if it has led this recently.
const HANDOVER_TIME: Duration = Duration::from_mins(1);
/// How long lost orders raise an alarm. Nothing tells the shop when staff have dealt with them.
const LOST_ALARM_TIME: Duration = Duration::from_hours(24);
/// How often a node asks its peers whether the bucket has answered, until it knows that.
const PEER_INTERVAL: Duration = Duration::from_secs(1);

impl Backups {
    /// Keeps the history in the bucket whenever this node leads an open shop. Never returns.
    pub(super) async fn keep_history(&self, node: &Node) {
        let learn = async {
            loop {
                BucketGate::learn_from_peers(node).await;
                if self.found_lost_at.lock().take_if(|at| at.elapsed() > LOST_ALARM_TIME).is_some()
                {
                    node.set_condition(ORDERS_LOST, None);
                }
                sleep(PEER_INTERVAL).await;
            }
        };
        let lead = async {
            loop {
                Box::pin(self.lead_once(node)).await;
                node.pause(PERIOD, |_| false).await;
            }
        };
        tokio::join!(learn, lead);
    }

    /// Runs the rounds of this node's present leadership, if it has any, until the leadership ends or
    /// the connection changes.
    async fn lead_once(&self, node: &Node) {
        let duty =
            || node.leading_term().filter(|_| self.gate.applies(node) && !node.is_in(Mode::Stale));
        let Some(term) = duty() else {
            if let Some(term) = node.leading_term().filter(|_| self.is_bucket_configured()) {
                node.clear_leader(term);
            }
            return;
        };
        let mut connections = self.connected.subscribe();
        let Some(bucket) = connections.borrow_and_update().as_deref().map(SharedBucket::impatient)
        else {
            return;
        };
        let uploader =
            Uploader { backups: self, node, bucket: &bucket, term, error: Mutex::default() };
        let ended = async {
            while duty() == Some(term) {
                *self.led_at.lock() = Some(Instant::now());
                node.pause(PERIOD, |_| false).await;
            }
        };
        let stale = tokio::select! {
            stale = uploader.run() => Some(stale),
            () = log_retention::run(self, node, &bucket) => None,
            () = ended => None,
            _ = connections.changed() => None,
        };
        if let Some(stale) = &stale {
            tracing::error!("{}", stale.reason);
            node.close_as_stale(stale.reason.clone());
        }
        self.gate.reset();
        *self.wanted_revision.lock() = None;
        node.set_condition(BUCKET_FAILING, None);
        if let Some(stale) = stale {
            report(node, stale).await;
        } else if node.leading_term() == Some(term) {
            // The connection has changed. A restore from this bucket must learn of that, or it would
            // take the end of the log here for the end of the shop.
            self.upload_rest(node, &bucket, ROUND_TIME).await;
        }
    }

    /// Uploads the end of the log before this node stops, if it leads or has just led.
    pub async fn flush(&self, node: &Node) {
        let has_led = self.led_at.lock().is_some_and(|at| at.elapsed() < HANDOVER_TIME);
        if let Some(bucket) = self.shared().filter(|_| has_led && self.gate.applies(node)) {
            self.upload_rest(node, &bucket.impatient(), FLUSH_TIME).await;
        }
    }

    /// Tries for up to `time` to upload what the bucket lacks, and logs a failure.
    async fn upload_rest(&self, node: &Node, bucket: &SharedBucket, time: Duration) {
        if !self.options.upload_log || node.is_in(Mode::Stale) {
            return;
        }
        let upload = async {
            let survey =
                Survey::take(bucket.files(node), node, &bucket.ring()?.own.fairness).await?;
            // A node that never got to compare itself may be out of date. It may also have no quorum
            // anymore, so it cannot find that out now.
            if survey.is_superseded() || !self.has_compared.load(Ordering::Relaxed) {
                return Ok(());
            }
            let Some(mut uploaded) = survey.end() else { return Ok(()) };
            self.upload(node, bucket, &mut uploaded).await
        };
        let error = match timeout(time, upload).await {
            Ok(Ok(())) => return,
            Ok(Err(error)) => error.to_string(),
            Err(_) => "it does not respond".to_owned(),
        };
        tracing::error!(error, "{bucket:?} may lack the newest changes");
    }

    /// Uploads the entries after the revision `uploaded` that are applied now, and advances it. Asks
    /// for a backup if the node has purged some of them.
    async fn upload(
        &self,
        node: &Node,
        bucket: &SharedBucket,
        uploaded: &mut u64,
    ) -> io::Result<()> {
        let target = node.applied().revision.get();
        while *uploaded < target {
            let packed = node.pack_log_file(*uploaded + 1).await?;
            let (file, bytes) =
                packed.ok_or_else(|| io::Error::other("the log cannot be read yet"))?;
            let name = bucket.files(node).log_name(node.incarnation(), &file);
            bucket.bucket.put_whole(&name, bytes).await?;
            if *file.revisions.start() > *uploaded + 1 {
                tracing::warn!("the log in the bucket has a gap, so a backup follows");
                self.want_backup(*file.revisions.start() - 1);
            }
            *uploaded = *file.revisions.end();
        }
        Ok(())
    }
}

/// Records in the log that the shop is closed, so that every node knows it, also after a restart.
async fn report(node: &Node, Stale { reason, shared_until }: Stale) {
    let command =
        Command::by_node(Action::StaleDataReport(StaleDataReport { reason, shared_until }));
    while node.propose(&command).await.is_err() {
        sleep(RETRY_MIN).await;
    }
}

/// The rounds of one leadership with one bucket.
struct Uploader<'a> {
    backups: &'a Backups,
    node: &'a Node,
    bucket: &'a SharedBucket,
    term: u64,
    /// Why the latest attempt at a round has failed.
    error: Mutex<Option<String>>,
}

/// What the leader knows since it has compared itself with the bucket.
struct Position {
    surveyed_at: Instant,
    /// The last revision that needs no upload.
    uploaded: u64,
    /// Whether the bucket had a backup of this history then.
    had_backup: bool,
    /// Whether a round since then has seen or written the claim of this history.
    has_seen_claim: bool,
    /// Whether a round has written that claim, and the earlier history is yet to be searched.
    has_claimed_late: bool,
}

/// How a round has ended.
enum Round {
    /// The bucket has `revision`, and had no later claim at `listed_at`. `wanted` is the revision of
    /// the backup that the leader was waiting for then.
    Covered {
        revision: Revision,
        listed_at: Instant,
        wanted: Option<u64>,
    },
    Stale(Stale),
}

impl Uploader<'_> {
    /// Runs rounds until one shows that the shop must close.
    async fn run(&self) -> Stale {
        let (mut position, mut troubled_since) = (None, None);
        loop {
            let began = Instant::now();
            let round = tokio::select! {
                round = self.round(&mut position) => round,
                never = self.watch(*troubled_since.get_or_insert(began)) => match never {},
            };
            let (revision, listed_at, wanted) = match round {
                Round::Covered { revision, listed_at, wanted } => (revision, listed_at, wanted),
                Round::Stale(stale) => return stale,
            };
            let was_quick = began.elapsed() < ROUND_TIME;
            self.backups.gate.cover((revision, listed_at), was_quick);
            *self.error.lock() = None;
            if was_quick {
                troubled_since = None;
                self.node.set_condition(BUCKET_FAILING, None);
                self.wait_for_work(began, revision, wanted).await;
            }
        }
    }

    /// Waits until a call asks for a round, the log has grown beyond `covered`, or the claims are due
    /// to be listed again. The latest round started at `began`, and saw the backup `wanted` missing.
    async fn wait_for_work(&self, began: Instant, covered: Revision, wanted: Option<u64>) {
        let grown = async {
            sleep_until(began + CHANGE_INTERVAL).await;
            // The first claim waits for the first backup, so a finished backup is work too.
            let has_work = || {
                *self.backups.wanted_revision.lock() != wanted
                    || (self.backups.options.upload_log && self.node.applied().revision > covered)
            };
            while !has_work() {
                self.node.pause(PERIOD, |_| false).await;
            }
        };
        tokio::select! {
            () = self.backups.gate.is_wanted() => sleep_until(began + WANTED_INTERVAL).await,
            () = grown => {}
            () = sleep(IDLE_INTERVAL) => {}
        }
    }

    /// Runs beside a round. Ends the waiting of calls and timers when the round is overdue, and raises
    /// the alarm when the bucket has been in trouble for long enough since `since`.
    async fn watch(&self, since: Instant) -> Infallible {
        sleep(ROUND_TIME).await;
        self.backups.gate.give_up();
        self.node.clear_leader(self.term);
        sleep_until(since + ALARM_TIME).await;
        loop {
            let cause = self.error.lock().clone().unwrap_or_else(|| "it is too slow".to_owned());
            let detail =
                format!("the latest changes may be missing in {:?}: {cause}", self.bucket.bucket);
            self.node.set_condition(BUCKET_FAILING, Some(detail));
            sleep(RETRY_MAX).await;
        }
    }

    /// Attempts a round until it succeeds.
    async fn round(&self, position: &mut Option<Position>) -> Round {
        let mut pause = RETRY_MIN;
        loop {
            match self.attempt(position).await {
                Ok(round) => return round,
                Err(error) => {
                    tracing::debug!(%error, "a round with the bucket has failed");
                    *self.error.lock() = Some(error.to_string());
                }
            }
            sleep(pause).await;
            pause = (pause * 2).min(RETRY_MAX);
        }
    }

    async fn attempt(&self, known: &mut Option<Position>) -> io::Result<Round> {
        let Self { backups, node, bucket, .. } = *self;
        let (files, ring) = (bucket.files(node), bucket.ring()?);
        let keys = &ring.own.fairness;
        known.take_if(|it| it.surveyed_at.elapsed() >= SURVEY_INTERVAL);
        let position = if let Some(position) = known {
            position
        } else {
            let survey = Survey::take(files, node, keys).await?;
            if let Some(stale) = survey.compare(node).await? {
                return Ok(Round::Stale(stale));
            }
            known.insert(self.begin(&survey))
        };
        let revision = node.applied().revision;
        let uploaded = if backups.options.upload_log {
            backups.upload(node, bucket, &mut position.uploaded).await
        } else {
            Ok(())
        };
        // A bucket that is full takes no upload, but can still say that this shop was replaced.
        let listed_at = Instant::now();
        let claims = files.claims(Some(keys)).await?;
        // A claim must not point to a history that cannot be restored.
        let wanted = *backups.wanted_revision.lock();
        let has_backup = position.had_backup || wanted.is_none();
        match Standing::of(node.incarnation(), &claims) {
            Standing::Superseded => return Ok(Round::Stale(Stale::superseded())),
            Standing::Unclaimed if position.has_seen_claim => {
                // Other files may be gone too, so the next attempt compares everything again.
                *known = None;
                return Err(io::Error::other("files of this shop were deleted"));
            }
            Standing::Unclaimed if has_backup => {
                files.claim(&claims, node.incarnation(), keys).await?;
                (position.has_seen_claim, position.has_claimed_late) = (true, true);
            }
            Standing::Unclaimed => {}
            Standing::Current => position.has_seen_claim = true,
        }
        if position.has_claimed_late {
            self.look_for_lost_orders(&claims).await?;
            position.has_claimed_late = false;
        }
        uploaded.map(|()| Round::Covered { revision, listed_at, wanted })
    }

    /// Makes the comparison that a reopening has left out because the bucket did not answer. The shop
    /// has sold since, so it stays open, and raises an alarm if it lacks orders.
    async fn look_for_lost_orders(&self, claims: &[Claim]) -> io::Result<()> {
        let Self { backups, node, bucket, .. } = *self;
        let point = node.read(|rows| rows.get::<RestorePoint>(())).map_err(io::Error::other)?;
        let Some(point) = point else { return Ok(()) };
        let look = Look { node, bucket, restored_to: point.lost_until, point: &point };
        let later = look.later_changes(claims).await?;
        if later.of_orders > 0 || later.has_unknown {
            let detail = "the bucket has changes from after the restored point that this shop lacks, so \
                          paid orders may be missing, and their units may be sold again";
            node.set_condition(ORDERS_LOST, Some(detail.to_owned()));
            *backups.found_lost_at.lock() = Some(Instant::now());
        }
        Ok(())
    }

    /// Lets timers and refunds run, because the survey has found nothing later. Returns where the
    /// upload continues, and asks for a backup if the bucket could not restore the shop.
    fn begin(&self, survey: &Survey) -> Position {
        let Self { backups, node, term, .. } = *self;
        backups.has_compared.store(true, Ordering::Relaxed);
        BucketGate::release_refunds(node);
        node.clear_leader(term);
        let uploaded = survey.end().unwrap_or_else(|| node.applied().revision.get());
        if !survey.is_restorable() {
            backups.want_backup(uploaded);
        }
        Position {
            surveyed_at: Instant::now(),
            uploaded,
            had_backup: survey.backup.is_some(),
            has_seen_claim: false,
            has_claimed_late: false,
        }
    }
}
