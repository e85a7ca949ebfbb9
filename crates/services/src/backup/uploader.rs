//! The leader's uploads of the Raft log to the backup bucket. Each round uploads the new entries, and then
//! lists the claim files, which say who may write to the bucket.
//!
//! A node that takes over the bucket writes its claim file, and then lists the log. So either the leader
//! sees the claim before it acts, or the newcomer sees what the leader did. This is how a restored shop,
//! when it reopens, takes over from the shop that ran before the restore. Each
//! leader also takes over from its predecessors in this way, which decides between two cloned hosts.
//!
//! A new leader compares its data with the bucket, waits for the first change to upload, takes over the
//! bucket, and then runs rounds.

use std::convert::Infallible;
use std::time::Duration;

use firstcome_domain::Revision;
use firstcome_raft::Node;
use firstcome_storage::log_archive::Writer;
use tokio::time::{Instant, sleep, sleep_until};

use super::changes::has_change;
use super::claims::{ClaimState, Claims};
use super::listing::{BucketListing, Conflict};
use super::shared::SharedBucket;
use super::watchdog::{STEP_TIME, Watchdog};
use super::{BackupError, Backups, notes};

/// How often the leader checks whether the log has grown.
const PERIOD: Duration = Duration::from_millis(50);
/// The minimum time from the start of one log upload to the start of the next, if an external call is
/// waiting for it.
const WANTED_INTERVAL: Duration = Duration::from_millis(100);
/// The minimum time from the start of one log upload to the start of the next, if the log has grown but
/// no external call is waiting.
const CHANGE_INTERVAL: Duration = Duration::from_secs(1);
/// How often an idle shop lists the bucket's claim files, which show whether a restored copy has
/// replaced it. The interval is long because storage providers charge for each listing.
const IDLE_INTERVAL: Duration = Duration::from_mins(2);
/// How long to wait for another leader that has claimed the bucket with a greater fencing token to
/// upload its first log file. After this time, that leader is considered dead.
const RIVAL_TIME: Duration = STEP_TIME.saturating_mul(3);

/// Uploads the Raft log to one backup bucket during one term as leader. Its methods retry after errors,
/// and fail only if the bucket conflicts with this node's data, in which case the shop must close.
pub(super) struct Uploader<'a> {
    pub(super) backups: &'a Backups,
    pub(super) node: &'a Node,
    pub(super) bucket: &'a SharedBucket,
    pub(super) watchdog: &'a Watchdog<'a>,
    pub(super) term: u64,
}

/// A leader's progress in uploading the Raft log to the backup bucket, since it took over the uploads.
struct Position {
    /// The fencing token with which this leader uploads the log, or `None` if the shop does not use
    /// fencing tokens.
    writer: Option<Writer>,
    /// The revision up to which the log does not need to be uploaded. The next upload starts after it.
    uploaded: u64,
    /// The index of the last log entry whose upload is confirmed. An upload is confirmed once a later
    /// listing of the bucket shows that no other leader has taken over the uploads.
    confirmed: u64,
    /// Whether the bucket had a backup of this incarnation when this leader took over the uploads.
    had_backup: bool,
    /// Whether this leader, since it took over the uploads, has seen or written the bucket's claim file
    /// that marks its cluster as the current one.
    has_seen_claim: bool,
}

impl Uploader<'_> {
    /// Checks that the backup bucket has no newer data than this node, and then allows this leader to
    /// run timers and refunds. Returns the listing of the bucket.
    pub(super) async fn compare(&self) -> Result<BucketListing, Conflict> {
        let listing = self.list_until_quick(self.applied()).await?;
        self.node.clear_leader(self.term);
        Ok(listing)
    }

    /// Keeps uploading the log to the bucket, starting once there is a change to upload. `listing` is
    /// the result of [`Self::compare`].
    pub(super) async fn run(&self, listing: BucketListing) -> Result<Infallible, Conflict> {
        let mut listing = self.wait_for_change(listing).await?;
        self.watchdog.begin_step();
        let mut confirmed = u64::MAX;
        loop {
            let mut position = self.take_over(listing, confirmed).await?;
            loop {
                self.run_rounds(&mut position).await?;
                listing = self.await_rival(position.writer, position.confirmed).await?;
                if !self.may_go_on(&listing.claims, &position) {
                    break;
                }
            }
            confirmed = position.confirmed;
        }
    }

    /// Waits until there is something to upload, or until an external call is waiting for an upload to
    /// the bucket.
    async fn wait_for_change(&self, mut listing: BucketListing) -> Result<BucketListing, Conflict> {
        loop {
            let Some(end) = listing.end() else { return Ok(listing) };
            if listing.claim_state() == ClaimState::Unclaimed {
                return Ok(listing);
            }
            tokio::select! {
                () = self.first_change_after(end) => return Ok(listing),
                () = self.backups.gate.is_wanted() => return Ok(listing),
                () = self.claims_change(&listing.claims) => {}
            }
            listing = self.list_until_quick(end).await?;
        }
    }

    /// Waits until the log has a change after the revision `checked`, or the bucket needs a backup.
    async fn first_change_after(&self, mut checked: u64) {
        while self.backups.wanted_revision.lock().is_none() {
            let applied = self.applied();
            // Treat an unreadable log as changed, so that the upload is attempted and reports the
            // error.
            if has_change(self.node, checked, applied).await.unwrap_or(true) {
                return;
            }
            checked = checked.max(applied);
            self.node.pause(PERIOD, |_| false).await;
        }
    }

    /// Lists the bucket's claim files every `IDLE_INTERVAL`, to notice a takeover by another copy of the
    /// shop. Returns when a listing fails or differs from `known`.
    async fn claims_change(&self, known: &Claims) {
        loop {
            sleep(IDLE_INTERVAL).await;
            if !self.bucket.claims().await.is_ok_and(|claims| claims == *known) {
                return;
            }
        }
    }

    /// Makes this leader the one that uploads the log, by claiming the bucket with a greater fencing
    /// token than any other. Returns the position from which to upload. If this leader is taking the
    /// uploads back from another, `confirmed` is the index of the last log entry that it had confirmed
    /// as uploaded.
    async fn take_over(
        &self,
        mut listing: BucketListing,
        confirmed: u64,
    ) -> Result<Position, Conflict> {
        let writer = loop {
            let near = listing.near_end().unwrap_or_else(|| self.applied());
            let writer = self.backups.next_writer(&listing, self.term);
            if let Some(writer) = writer {
                self.claim_as_writer(writer, near).await?;
            }
            listing = self.await_rival(writer, near).await?;
            if writer.is_none() || listing.writer() <= writer {
                break writer;
            }
        };
        // Upload the log entries after `confirmed` again. This leader may have uploaded them while
        // another leader held a greater fencing token, and a late upload by that leader would invalidate
        // those files.
        let uploaded = listing.end().map_or_else(|| self.applied(), |end| end.min(confirmed));
        let had_backup = listing.backup.is_some();
        if !had_backup {
            self.backups.want_backup(uploaded);
        }
        self.backups.tenure.lock().has_taken_over = true;
        Ok(Position { writer, uploaded, confirmed: uploaded, had_backup, has_seen_claim: false })
    }

    async fn claim_as_writer(&self, writer: Writer, near: u64) -> Result<(), Conflict> {
        self.backups.tenure.lock().writer = Some(writer);
        while let Err(error) = self.bucket.claim_as_writer(self.node, writer).await {
            self.watchdog.pause_after(error.to_string()).await;
            // List the bucket even though our claim failed. A full bucket rejects uploads, but its
            // listing still shows whether another copy of the shop has taken over.
            self.list(near).await?;
        }
        self.watchdog.begin_step();
        Ok(())
    }

    /// Waits, for at most `RIVAL_TIME`, while another leader has claimed the bucket with a greater
    /// fencing token than `own` but has uploaded nothing. Returns the latest listing of the bucket.
    ///
    /// The other leader will either upload a file, or withdraw its claim if the bucket has log entries
    /// that it lacks. Calls to external services stay blocked in the meantime.
    async fn await_rival(&self, own: Option<Writer>, near: u64) -> Result<BucketListing, Conflict> {
        let deadline = Instant::now() + RIVAL_TIME;
        loop {
            let listing = self.list(near).await?;
            self.watchdog.begin_step();
            let has_rival =
                own.is_some() && listing.writer() > own && listing.is_writer_undecided();
            if !has_rival || Instant::now() >= deadline {
                return Ok(listing);
            }
            sleep(WANTED_INTERVAL).await;
        }
    }

    /// Repeatedly uploads the new log entries, and then reads the bucket's claim files, which say who
    /// may upload. Returns once those files show that this leader must claim the bucket again.
    async fn run_rounds(&self, position: &mut Position) -> Result<(), Conflict> {
        loop {
            let began = Instant::now();
            let revision = self.node.applied().revision;
            let target = self.backups.upload_target(self.node, position.uploaded).await;
            let mut result = self.upload(position, target).await;
            if result.is_ok() {
                self.watchdog.begin_step();
            }
            // Upload nothing more until the claim files have been listed, because a rival leader may
            // have taken over the bucket.
            let claims = self.retry(|| self.bucket.claims()).await;
            let state = claims.state_of(self.node.incarnation());
            if state == ClaimState::Superseded {
                return Err(Conflict::Superseded);
            }
            if !self.may_go_on(&claims, position) {
                return Ok(());
            }
            position.confirmed = position.uploaded;

            // Mark this cluster as the current one in the bucket only once the bucket has a backup of
            // it, so that the claim file never points to data that cannot be restored.
            let wanted_backup = *self.backups.wanted_revision.lock();
            if state == ClaimState::Current {
                position.has_seen_claim = true;
            } else if result.is_ok() && (position.had_backup || wanted_backup.is_none()) {
                self.watchdog.begin_step();
                result = self.bucket.claim_history(self.node, &claims).await;
                position.has_seen_claim = result.is_ok();
            }

            if let Err(error) = result {
                self.watchdog.pause_after(error.to_string()).await;
                continue;
            }
            self.backups.gate.cover(Revision::new(target), began.elapsed());
            if self.watchdog.end_round() {
                self.wait_for_work(began, revision, wanted_backup).await;
            }
            self.watchdog.begin_step();
        }
    }

    /// Returns whether this leader may keep uploading the log without claiming the bucket again. Returns
    /// `false` if another leader has a greater fencing token, or if the claim file that marked this
    /// cluster as current was deleted.
    fn may_go_on(&self, claims: &Claims, position: &Position) -> bool {
        let own = self.node.incarnation();
        if position.has_seen_claim && claims.state_of(own) == ClaimState::Unclaimed {
            return false;
        }
        position.writer.is_none_or(|writer| claims.writer_of(own) <= Some(writer))
    }

    async fn upload(&self, position: &mut Position, target: u64) -> Result<(), BackupError> {
        self.backups
            .upload_log(self.node, self.bucket, position.writer, &mut position.uploaded, target)
            .await
    }

    /// Waits until the next round of uploading is due: a call to an external service is waiting for an
    /// upload, the log has grown beyond `covered`, or it is time to list the bucket's claim files again.
    ///
    /// `began` is when the latest upload started. `wanted` is the log index for which a backup had been
    /// requested at that time, if any.
    async fn wait_for_work(&self, began: Instant, covered: Revision, wanted: Option<u64>) {
        let backups = self.backups;
        let grown = async {
            sleep_until(began + CHANGE_INTERVAL).await;
            // Also wake up when a requested backup finishes. The claim file that marks this cluster as
            // the current one can be written only after its first backup.
            let has_work = || {
                *backups.wanted_revision.lock() != wanted
                    || (backups.options.upload_log && self.node.applied().revision > covered)
            };
            while !has_work() {
                self.node.pause(PERIOD, |_| false).await;
            }
        };
        tokio::select! {
            () = backups.gate.is_wanted() => sleep_until(began + WANTED_INTERVAL).await,
            () = grown => {}
            () = sleep(IDLE_INTERVAL) => {}
        }
    }

    /// Lists the backup bucket repeatedly, until a listing finishes in time or there is something to
    /// upload. After a slow response, calls to external services stop waiting for the log upload. Only
    /// a timely response makes them wait again.
    async fn list_until_quick(&self, mut near: u64) -> Result<BucketListing, Conflict> {
        loop {
            self.watchdog.begin_step();
            let listing = self.list(near).await?;
            notes::release_refunds(self.node);
            if self.watchdog.end_round() {
                return Ok(listing);
            }
            let Some(end) = listing.end() else { return Ok(listing) };
            if has_change(self.node, end, self.applied()).await.unwrap_or(true) {
                return Ok(listing);
            }
            near = listing.near_end().unwrap_or(near);
        }
    }

    /// Lists the bucket, and fails if it shows that this node's data is out of date.
    async fn list(&self, near: u64) -> Result<BucketListing, Conflict> {
        let attempt = || async {
            let listing = BucketListing::take(self.bucket, self.node, near).await?;
            let conflict = listing.conflict(self.node).await?;
            Ok((listing, conflict))
        };
        match self.retry(attempt).await {
            (_, Some(conflict)) => Err(conflict),
            (listing, None) => Ok(listing),
        }
    }

    async fn retry<T, F>(&self, attempt: impl Fn() -> F) -> T
    where
        F: Future<Output = Result<T, BackupError>>,
    {
        loop {
            let error = match attempt().await {
                Ok(result) => return result,
                Err(error) => error.to_string(),
            };
            self.watchdog.pause_after(error).await;
        }
    }

    fn applied(&self) -> u64 {
        self.node.applied().revision.get()
    }
}
