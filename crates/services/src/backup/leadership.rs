//! Runs the leader's uploads to the backup bucket for as long as a node leads, and closes the shop if
//! the bucket shows that the node's data is out of date.

use std::io;
use std::time::Duration;

use firstcome_domain::command::StaleDataReport;
use firstcome_domain::{Action, Command};
use firstcome_fault::{Bug, armed};
use firstcome_raft::{Mode, Node};
use firstcome_storage::log_archive::Writer;
use tokio::time::{Instant, sleep, timeout};

use super::changes::{has_change, last_change};
use super::listing::{BucketListing, Conflict};
use super::shared::SharedBucket;
use super::uploader::Uploader;
use super::watchdog::{STEP_TIME, Watchdog};
use super::{BUCKET_FAILING, BackupError, Backups, upkeep};

/// How often a node checks whether it is the leader that must upload the log.
const PERIOD: Duration = Duration::from_millis(50);
/// The pause before a failed proposal is repeated.
const RETRY_TIME: Duration = Duration::from_millis(200);
/// How long a node that stops waits for its last upload.
const FLUSH_TIME: Duration = Duration::from_secs(5);
/// A node that shuts down still uploads the end of the log if it was the leader at most this long ago.
/// It has handed over its leadership by then, but cannot rely on the new leader, which may be shutting
/// down too.
const HANDOVER_TIME: Duration = Duration::from_mins(1);

/// What a node remembers of its latest term as leader, for the final log upload at shutdown.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Tenure {
    term: u64,
    led_at: Option<Instant>,
    /// The fencing token that this leader has claimed in the bucket.
    pub(super) writer: Option<Writer>,
    /// Whether this leader has begun to upload the log to the backup bucket.
    pub(super) has_taken_over: bool,
}

/// Why a leader must close the shop.
enum Closing {
    /// The backup bucket already conflicted with this node's data when the node became the leader.
    Outdated(Conflict),
    /// While this node was the leader, the backup bucket stopped matching the node's data. This means
    /// that another process is writing to the bucket.
    Overtaken(Conflict),
}

impl Backups {
    /// Uploads the log to the backup bucket whenever this node leads an open shop. Never returns.
    pub(super) async fn keep_history(&self, node: &Node) {
        loop {
            if let Some(term) = self.term_on_duty(node) {
                Box::pin(self.lead(node, term)).await;
            } else if let Some(term) = node.leading_term()
                && self.is_bucket_configured()
            {
                // This node uses a bucket from its own settings, not the cluster's shared one. So as the
                // leader it may run timers, send mails and call payment providers at once, without first
                // comparing its data with the shared bucket.
                node.clear_leader(term);
            }
            node.pause(PERIOD, |_| false).await;
        }
    }

    /// Returns the Raft term in which this node leads, if it must upload the log to the backup bucket.
    fn term_on_duty(&self, node: &Node) -> Option<u64> {
        let term = node.leading_term()?;
        let applies = node.read(|rows| self.gate.applies(rows)).unwrap_or(false);
        if applies && !node.is_in(Mode::Stale) { Some(term) } else { None }
    }

    /// Uploads the log to the backup bucket until this node's leadership ends, the bucket's settings
    /// change, or the shop must close.
    async fn lead(&self, node: &Node, term: u64) {
        let mut connections = self.connected.subscribe();
        let bucket =
            connections.borrow_and_update().as_deref().map(SharedBucket::with_short_retries);
        let bucket_name = bucket.as_ref().map_or("the bucket".to_owned(), |it| format!("{it:?}"));
        let watchdog = Watchdog::new(node, &self.gate, term, bucket_name);
        *self.tenure.lock() = Tenure { term, ..Tenure::default() };
        let ended = async {
            while self.term_on_duty(node) == Some(term) {
                self.tenure.lock().led_at = Some(Instant::now());
                node.pause(PERIOD, |_| false).await;
            }
        };
        let closing = tokio::select! {
            closing = self.work(node, bucket.as_ref(), &watchdog, term) => Some(closing),
            never = watchdog.run() => match never {},
            () = ended => None,
            _ = connections.changed() => None,
        };
        self.gate.reset();
        *self.wanted_revision.lock() = None;
        node.set_condition(BUCKET_FAILING, None);

        let Some(bucket) = bucket else { return };
        if let Some(closing) = closing {
            self.close(node, &bucket, closing).await;
        } else if node.leading_term() == Some(term) {
            // This node still leads, so the cluster has switched to other bucket settings. Upload the
            // log entry of that switch to the old bucket. Otherwise a restore from the old bucket would
            // mistake the end of its log for the shop's latest state.
            self.try_to_upload_rest(node, &bucket, STEP_TIME).await;
        }
    }

    async fn work(
        &self,
        node: &Node,
        bucket: Option<&SharedBucket>,
        watchdog: &Watchdog<'_>,
        term: u64,
    ) -> Closing {
        let Some(bucket) = bucket else {
            // Report unusable bucket settings as a bucket failure, so that calls to external services
            // stop waiting for the log upload, and the alarm is raised.
            watchdog.begin_step();
            watchdog.pause_after("this node cannot use the stored connection".to_owned()).await;
            return std::future::pending().await;
        };
        let uploader = Uploader { backups: self, node, bucket, watchdog, term };
        let listing = match uploader.compare().await {
            Ok(listing) => listing,
            Err(conflict) => return Closing::Outdated(conflict),
        };
        // Below the floor, a member of an older release may take over, and would not know our files.
        node.floor_reached().await;
        tokio::select! {
            Err(conflict) = uploader.run(listing) => Closing::Overtaken(conflict),
            never = upkeep::run(self, node, bucket) => match never {},
        }
    }

    /// Closes the shop, and records that in the Raft log, so that every node knows it even after a
    /// restart.
    async fn close(&self, node: &Node, bucket: &SharedBucket, closing: Closing) {
        let is_clone = matches!(closing, Closing::Overtaken(Conflict::Diverged(_)));
        let (cause, shared_until) = match closing {
            Closing::Outdated(Conflict::Superseded) | Closing::Overtaken(Conflict::Superseded) => {
                let cause = "its bucket says that it was restored and reopened on another host. If that \
                             one is the real shop, switch this one off";
                (cause.to_owned(), None)
            }
            Closing::Outdated(Conflict::Diverged(how)) => (how, Some(node.revision_at_start())),
            Closing::Overtaken(Conflict::Diverged(how)) => {
                let cause = format!("a clone uses the same bucket, and has uploaded first: {how}");
                (cause, Some(node.revision_at_start()))
            }
        };
        let reason = format!("the shop is closed, because {cause}");
        tracing::error!("{reason}");
        node.close_as_stale(reason.clone());

        let report = StaleDataReport { reason: reason.clone(), shared_until };
        let command = Command::by_node(Action::StaleDataReport(report));
        let record = async {
            while node.propose(&command).await.is_err() {
                sleep(RETRY_TIME).await;
            }
        };
        tokio::join!(record, self.retract_writer_claim(node, bucket));
        if is_clone {
            node.stop_as_clone(reason);
        }
    }

    /// Deletes the file with which this node claimed the right to upload the log to the bucket, if it
    /// failed to take over the uploads. The leader that has been uploading so far waits while that claim
    /// is pending.
    async fn retract_writer_claim(&self, node: &Node, bucket: &SharedBucket) {
        let tenure = *self.tenure.lock();
        if let Some(writer) = tenure.writer
            && !tenure.has_taken_over
            && let Err(error) = bucket.remove_writer(node.incarnation(), writer).await
        {
            tracing::warn!(%error, "cannot retract this node's claim from {bucket:?}");
        }
    }

    /// Returns a fencing token for the leader of `term` that is greater than all those in `listing`, or
    /// `None` if the shop uses no fencing tokens.
    pub(super) fn next_writer(&self, listing: &BucketListing, term: u64) -> Option<Writer> {
        if !self.options.upload_log || armed(Bug::WriterUnfenced) {
            return None;
        }
        let number = listing.writer().map_or(1, |writer| writer.number + 1);
        // If two leaders pick the same fencing token number, the one with the later Raft term wins. The
        // random part breaks the tie between cloned nodes with the same term.
        let id = term << 32 | u64::from(rand::random::<u32>());
        Some(Writer { number, id })
    }

    /// Returns the revision up to which to upload the log, given that the bucket has it up to `uploaded`.
    ///
    /// That is the last applied revision, unless this node has made no change since its start. It may
    /// then be a clone, so it uploads only up to its last change, which the original has too. The entries
    /// after that may come from the clone's own starts.
    pub(super) async fn upload_target(&self, node: &Node, uploaded: u64) -> u64 {
        let applied = node.applied().revision.get();
        let start = node.revision_at_start().get();
        let is_needed = self.gate.was_wanted() || self.wanted_revision.lock().is_some();
        if uploaded > start || is_needed {
            return applied;
        }
        match last_change(node, uploaded, applied).await {
            Ok(None) => uploaded,
            Ok(Some(change)) if change <= start => change,
            // If the log cannot be read, the upload is attempted anyway, and reports the error.
            Ok(Some(_)) | Err(_) => applied,
        }
    }

    /// Uploads the log entries after the revision `uploaded` up to `target`, and advances `uploaded`.
    /// Requests a backup if the node has already purged some of those entries.
    pub(super) async fn upload_log(
        &self,
        node: &Node,
        bucket: &SharedBucket,
        writer: Option<Writer>,
        uploaded: &mut u64,
        target: u64,
    ) -> Result<(), BackupError> {
        if !self.options.upload_log {
            return Ok(());
        }
        while *uploaded < target {
            let Some((file, bytes)) = node.pack_log_file(*uploaded + 1..=target, writer).await?
            else {
                return Err(io::Error::other("the log cannot be read yet").into());
            };
            let name = bucket.files().log_name(node.incarnation(), &file);
            bucket.bucket.put_whole(&name, bytes).await?;
            if *file.revisions.start() > *uploaded + 1 {
                tracing::warn!("the log in the bucket has a gap, so a backup follows");
                self.want_backup(*file.revisions.start() - 1);
            }
            *uploaded = *file.revisions.end();
        }
        Ok(())
    }

    /// Uploads the end of the log before this node stops, if it leads or has just led.
    pub async fn flush(&self, node: &Node) {
        let Some(bucket) = self.shared() else { return };
        let has_led = self.tenure.lock().led_at.is_some_and(|at| at.elapsed() < HANDOVER_TIME);
        if has_led && node.read(|rows| self.gate.applies(rows)).unwrap_or(false) {
            self.try_to_upload_rest(node, &bucket.with_short_retries(), FLUSH_TIME).await;
        }
    }

    /// Tries for up to `time` to upload the log entries that the bucket lacks, and logs an error if that
    /// fails.
    async fn try_to_upload_rest(&self, node: &Node, bucket: &SharedBucket, time: Duration) {
        if !self.options.upload_log || node.is_in(Mode::Stale) {
            return;
        }
        let error = match timeout(time, self.upload_rest(node, bucket)).await {
            Ok(Ok(())) => return,
            Ok(Err(error)) => error.to_string(),
            Err(_) => "it does not respond".to_owned(),
        };
        tracing::error!(error, "{bucket:?} may lack the newest changes");
    }

    /// Uploads the log entries that the backup bucket lacks, unless another process has taken over the
    /// uploads. Works without a Raft quorum.
    async fn upload_rest(&self, node: &Node, bucket: &SharedBucket) -> Result<(), BackupError> {
        let Some((listing, mut uploaded)) = list_if_behind(node, bucket).await? else {
            return Ok(());
        };
        let tenure = *self.tenure.lock();
        let target = self.upload_target(node, uploaded).await;
        if !tenure.has_taken_over && !has_change(node, uploaded, target).await? {
            return Ok(());
        }
        if tenure.has_taken_over && tenure.writer.is_some() {
            if listing.writer() > tenure.writer {
                return Ok(());
            }
            return self.upload_log(node, bucket, tenure.writer, &mut uploaded, target).await;
        }

        // This leader has not yet claimed the right to upload the log to the bucket, because it had
        // nothing to upload until just before shutdown.
        let writer = self.next_writer(&listing, tenure.term);
        if let Some(writer) = writer {
            bucket.claim_as_writer(node, writer).await?;
            let Some((_, end)) = list_if_behind(node, bucket).await? else {
                return bucket.remove_writer(node.incarnation(), writer).await;
            };
            uploaded = end;
        }
        self.upload_log(node, bucket, writer, &mut uploaded, target).await
    }
}

/// Lists the backup bucket's files, and returns the listing with the index of the last log entry in the
/// bucket. Returns `None` unless the bucket's log is behind this node's and does not conflict with it.
async fn list_if_behind(
    node: &Node,
    bucket: &SharedBucket,
) -> Result<Option<(BucketListing, u64)>, BackupError> {
    let listing = BucketListing::of(bucket, node).await?;
    let Some(end) = listing.end() else { return Ok(None) };
    if end >= node.applied().revision.get() || listing.conflict(node).await?.is_some() {
        return Ok(None);
    }
    Ok(Some((listing, end)))
}
