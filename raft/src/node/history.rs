//! The methods of `Node` that let the application keep a copy of the Raft log outside the node, and
//! compare the node's log with that copy.

use std::io;
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::Arc;

use firstcome_domain::{Action, Command, Millis, Revision, Stamp};
use firstcome_storage::Error;
use firstcome_storage::log_archive::{Batch, FileName, Writer, digest, history};

use super::Node;
use crate::core::{Core, files};
use crate::format::entry::Entry;
use crate::format::types::Payload;
use crate::membership::clone_check;
use crate::recovery::log_archive::{AppliedLog, BATCH_BYTES_MAX};
use crate::recovery::offline::{self, undecodable};
use crate::store::command;
use crate::store::counters::Counters;

impl Node {
    /// Packs the first applied entries in `revisions` as one log archive file, and returns its name and
    /// bytes. Skips entries that were purged. Returns `None` if nothing can be packed now.
    ///
    /// The name includes what [`Self::differs_from_log_file`] compares with a node's log: the time of
    /// the file's newest command, and, if there is a `writer`, a digest of its entries.
    pub async fn pack_log_file(
        &self,
        revisions: RangeInclusive<u64>,
        writer: Option<Writer>,
    ) -> io::Result<Option<(FileName, Vec<u8>)>> {
        self.on_disk_thread(move |core| {
            let Some(source) = AppliedLog::of(core)? else { return Ok(None) };
            let batch = source.batch(revisions)?;
            let time = newest_time(&offline::decode(batch.entries.clone())?);
            let time = time.unwrap_or(source.applied.now);
            let own = history(&core.identity.cluster_uuid, core.identity.incarnation);
            let Some((mut name, bytes)) = batch.encode(&own, time, source.encryption.as_ref())?
            else {
                return Ok(None);
            };
            if writer.is_some() {
                name.writer = writer;
                name.digest = Some(digest(&batch.entries));
            }
            Ok(Some((name, bytes)))
        })
        .await
    }

    /// Returns whether this node's log differs from the file `name`, made by [`Self::pack_log_file`], in
    /// the range of entries that the file covers. Returns `None` if it cannot tell, because this node
    /// has purged some of those entries, or because they seem to match but none of them is a command.
    pub async fn differs_from_log_file(&self, name: FileName) -> io::Result<Option<bool>> {
        self.on_disk_thread(move |core| {
            let first = *name.revisions.start();
            let last = *name.revisions.end();
            let entries = core.log.read(first..last.saturating_add(1), 2 * BATCH_BYTES_MAX)?;
            if !entries.iter().map(|it| it.index).eq(name.revisions) {
                return Ok(None);
            }
            if name.digest.is_some_and(|expected| expected != digest(&entries)) {
                return Ok(Some(true));
            }
            // Without a command, a match proves nothing: two clones write the same blank entries.
            Ok(newest_time(&offline::decode(entries)?).map(|time| time != name.time))
        })
        .await
    }

    /// Decodes a log archive file that this cluster wrote in the given `incarnation`, and returns its
    /// commands.
    pub async fn unpack_log_file(
        &self,
        incarnation: u32,
        name: FileName,
        bytes: Vec<u8>,
    ) -> io::Result<Vec<(Stamp, Action)>> {
        self.on_disk_thread(move |core| {
            let path = name.to_string();
            let of = history(&core.identity.cluster_uuid, incarnation);
            let batch = Batch::decode((Path::new(&path), &name), &of, &bytes, core.cipher.get())?;
            let mut commands = Vec::new();
            let counters = Counters::default();
            for entry in offline::decode(batch.entries)? {
                let Payload::Normal(proposal) = entry.payload else { continue };
                let command = command::decode(&proposal.command, &counters).map_err(undecodable)?;
                let revision = Revision::new(entry.log_id.index);
                let now = Millis::new(proposal.now);
                commands.push((Stamp { revision, now }, command.action));
            }
            Ok(commands)
        })
        .await
    }

    /// Returns the revision of the last command in `revisions` that satisfies `is_wanted`. Returns the end
    /// of the range if an entry in it was purged, and so cannot be checked.
    pub async fn last_logged(
        &self,
        revisions: RangeInclusive<u64>,
        is_wanted: fn(&Command) -> bool,
    ) -> io::Result<Option<u64>> {
        self.on_disk_thread(move |core| {
            let counters = Counters::default();
            let (mut next, last) = revisions.into_inner();
            let mut found = None;
            while next <= last {
                let entries = core.log.read(next..last + 1, BATCH_BYTES_MAX)?;
                if entries.first().is_none_or(|entry| entry.index != next) {
                    return Ok(Some(last));
                }
                next += entries.len() as u64;
                for entry in offline::decode(entries)? {
                    let Payload::Normal(proposal) = entry.payload else { continue };
                    let command =
                        command::decode(&proposal.command, &counters).map_err(undecodable)?;
                    if is_wanted(&command) {
                        found = Some(entry.log_id.index);
                    }
                }
            }
            Ok(found)
        })
        .await
    }

    /// Returns the revision at which this node's log ended when it started.
    pub fn revision_at_start(&self) -> Revision {
        Revision::new(self.core.clearance.index_at_start)
    }

    /// Returns the term in which this node leads, or `None` if it does not.
    pub fn leading_term(&self) -> Option<u64> {
        self.core.leadership.leading_term()
    }

    /// Lets this node run timers as the leader of `term`: see [`crate::Application::checks_new_leaders`].
    pub fn clear_leader(&self, term: u64) {
        self.core.clearance.clear(term);
    }

    /// Records whether the application is still waiting for the first response from the backup bucket.
    /// See [`crate::Mode::Unconfirmed`].
    pub fn set_unconfirmed(&self, is_unconfirmed: bool) {
        self.core.clearance.set_unconfirmed(is_unconfirmed);
    }

    /// Closes the shop on this node until the node stops, because newer data than this node's exists
    /// elsewhere.
    pub fn close_as_stale(&self, why: String) {
        self.core.health.set_stale(why);
    }

    /// Stops this node from leading and serving until it restarts, because it is a copy of a host that
    /// carries on elsewhere. `why` becomes the text of the alarm.
    pub fn stop_as_clone(&self, why: String) {
        clone_check::stop(&self.core, why);
    }

    /// Returns whether this node is its cluster's only member, once it has loaded the list of members.
    pub async fn is_alone(&self) -> bool {
        clone_check::is_alone(&self.core).await
    }

    /// Signals that the application has finished checking whether this node is a clone of a running
    /// host, so that this check no longer keeps it from leading. See
    /// [`crate::Options::awaits_original_search`].
    pub fn end_original_search(&self) {
        self.core.clearance.original_search.notify_one();
    }

    async fn on_disk_thread<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Core) -> Result<T, Error> + Send + 'static,
    ) -> io::Result<T> {
        let core = Arc::clone(&self.core);
        let done = files::spawn_blocking(move || work(&core)).await;
        done.map_err(|_| io::Error::other("the node is stopping"))?.map_err(io::Error::other)
    }
}

/// Returns the time of the newest command among these entries, if there is one.
fn newest_time(entries: &[Entry]) -> Option<Millis> {
    let time = |entry: &Entry| match &entry.payload {
        Payload::Normal(proposal) => Some(Millis::new(proposal.now)),
        Payload::Membership(_) | Payload::Blank => None,
    };
    entries.iter().filter_map(time).max()
}
