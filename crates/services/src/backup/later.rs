//! What the bucket has beyond the restored point.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use firstcome_domain::restore::RestorePoint;
use firstcome_domain::restore::lost_time::may_change_orders;
use firstcome_domain::{Action, Millis, Stamp, View};
use firstcome_raft::Node;
use firstcome_storage::log_archive::FileName;
use futures_util::{StreamExt as _, stream};

use super::shared::SharedBucket;
use super::shop_files::{Claim, ListedBackup, reach};

/// If more files than this would have to be read, the changes count as unknown.
const READ_FILES_MAX: usize = 500;
const PARALLEL_READS: usize = 16;

/// The changes that the bucket has, and the restored data lacks.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct LaterChanges {
    /// The address of the bucket.
    pub bucket_url: String,
    /// The time of the latest one, or `None` if there are none.
    pub until: Option<Millis>,
    /// How many of them are about orders or money, not counting those that were given up on purpose.
    pub of_orders: u64,
    /// How many of those were given up on purpose. A file that cannot be read counts as one.
    pub left_out: u64,
    /// Whether the current history is not the one that the data came from, nor this one.
    pub is_reopened_elsewhere: bool,
    /// Whether some could not be read, so that they may be about orders too.
    pub has_unknown: bool,
}

/// One look at the bucket by a restored shop.
pub(crate) struct Look<'a> {
    pub(crate) node: &'a Node,
    pub(crate) bucket: &'a SharedBucket,
    /// The log time that the data was restored to.
    pub(crate) restored_to: Millis,
    pub(crate) point: &'a RestorePoint,
}

impl Look<'_> {
    /// Returns the history that was current before this one: the latest other one in `claims`, or else
    /// the one that the data came from.
    pub(crate) fn predecessor(&self, claims: &[Claim]) -> Option<u32> {
        let mut others = claims.iter().map(|it| it.incarnation);
        others.rfind(|it| *it != self.node.incarnation()).or(self.point.base.map(|it| it.0))
    }

    /// Searches the history that the data came from, and the one that was current before this one.
    pub(crate) async fn later_changes(&self, claims: &[Claim]) -> io::Result<LaterChanges> {
        let backups = self.bucket.files(self.node).backups().await?;
        let others = backups.iter().map(|it| it.id.incarnation);
        let highest = others.filter(|it| claims.is_empty() && *it != self.node.incarnation()).max();
        let histories = [self.point.base.map(|it| it.0), self.predecessor(claims), highest];
        let base = self.point.base.map(|it| it.0);
        let mut found = LaterChanges {
            bucket_url: format!("{:?}", self.bucket),
            is_reopened_elsewhere: base.is_some() && self.predecessor(claims) != base,
            ..LaterChanges::default()
        };
        for incarnation in histories.into_iter().flatten().collect::<BTreeSet<_>>() {
            let own: Vec<_> =
                backups.iter().filter(|it| it.id.incarnation == incarnation).collect();
            self.search(incarnation, &own, &mut found).await?;
        }
        Ok(found)
    }

    /// Adds the later changes of one history to `found`. In the history that the data came from, those
    /// are the ones after the restored revision. In another, they are the ones after the restored time.
    async fn search(
        &self,
        incarnation: u32,
        backups: &[&ListedBackup],
        found: &mut LaterChanges,
    ) -> io::Result<()> {
        let base = self.point.base.filter(|it| it.0 == incarnation).map(|it| it.1.get());
        let is_later =
            |revision: u64, time: Millis| base.map_or(time > self.restored_to, |it| revision > it);
        let counts = |time: Millis| Some(time) > self.point.given_up_until;
        let earlier = backups.iter().filter(|it| !is_later(it.revision, it.id.time));
        let start = base.or(earlier.map(|it| it.revision).max()).unwrap_or(0);

        let mut log = self.bucket.files(self.node).log_around(incarnation, start).await?;
        let reached = reach(&log, start);
        log.retain(|it| is_later(*it.revisions.end(), it.time));
        let backups = backups.iter().map(|it| (it.revision, it.id.time));
        for (revision, time) in log.iter().map(|it| (*it.revisions.end(), it.time)).chain(backups) {
            // A backup adds nothing if the log has all of its changes.
            let is_unlogged = revision > reached && is_later(revision, time);
            found.has_unknown |= is_unlogged && counts(time);
            found.until = found.until.max(is_unlogged.then_some(time));
        }
        found.until = found.until.max(log.iter().map(|it| it.time).max());

        // The newest files matter most, because older ones may have been given up on purpose.
        let mut unread: Vec<_> = log.drain(..log.len().saturating_sub(READ_FILES_MAX)).collect();
        // Timers stand still here, so this is when the old history had its next one to run.
        let next_timer = self.node.read(View::next_due).map_err(io::Error::other)?;
        let mut changes = BTreeMap::new();
        let reads = stream::iter(log.clone()).map(|file| self.read(incarnation, file));
        let mut reads = reads.buffered(PARALLEL_READS);
        let mut read_files = 0;
        while let Some(Ok(commands)) = reads.next().await {
            read_files += 1;
            for (Stamp { revision, now }, action) in commands {
                let runs_timers =
                    matches!(action, Action::Tick(_)) && next_timer.is_some_and(|at| at <= now);
                if is_later(revision.get(), now) && (runs_timers || may_change_orders(&action)) {
                    changes.insert(revision, now);
                }
            }
        }
        unread.extend(log.drain(read_files..));
        found.has_unknown |= unread.iter().any(|it| counts(it.time));
        found.of_orders += changes.values().filter(|time| counts(**time)).count() as u64;
        let times = changes.into_values().chain(unread.iter().map(|it| it.time));
        found.left_out += times.filter(|time| !counts(*time)).count() as u64;
        Ok(())
    }

    async fn read(&self, incarnation: u32, file: FileName) -> io::Result<Vec<(Stamp, Action)>> {
        let name = self.bucket.files(self.node).log_name(incarnation, &file);
        let bytes = self.bucket.bucket.get(&name).await?;
        self.node.unpack_log_file(incarnation, file, bytes.into()).await
    }
}
