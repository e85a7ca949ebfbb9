//! Offline replay: changes the log and state of a stopped node without Raft, for the restore and recover
//! commands.
//!
//! Both commands leave this node as the only member of a new incarnation of the cluster, which refuses
//! nodes from earlier incarnations. The new incarnation number and the new revisions (log indexes) are
//! derived from the clock. So no two restores share them, and the new revisions are higher than any that
//! a client saw before the data was lost.

use std::collections::BTreeMap;
use std::path::Path;

use bytes::Bytes;
use firstcome_domain::cluster::floor;
use firstcome_domain::command::ArchiveCommit;
use firstcome_domain::order_archive::Contents;
use firstcome_domain::{Action, Command, Millis, Revision, Stamp};
use firstcome_storage::dir::IdentityState;
use firstcome_storage::log::{self, Mark};
use firstcome_storage::order_archive::{OrderFiles, repack};
use firstcome_storage::query::ReadView;
use firstcome_storage::state::{Committed, Decided};
use firstcome_storage::{DataDir, Error, Identity, Log, LogOptions, State, StateOptions, codec};

use crate::core::clock;
use crate::core::options::Peer;
use crate::format::entry::Entry;
use crate::format::stored::{self, LogId, Meta};
use crate::format::types::{self, Payload};
use crate::store::command;
use crate::store::counters::Counters;
use crate::store::state_machine::meta_of;

/// After a restore or recovery, revisions (log indexes) start at the Unix time in ms multiplied by this
/// factor. No cluster commits this many entries per millisecond, so they are higher than all earlier
/// revisions.
const REVISIONS_PER_MS: u64 = 1_000;
/// The least amount by which revisions jump after a restore or recovery, in case the clock is behind the
/// data.
const REVISION_JUMP_MIN: u64 = 1_000_000_000;

/// Returns the first revision (log index) to use after a restore or recovery. It is derived from the
/// wall clock `wall_ms`, and is higher than `next`, the index at which the log would otherwise have
/// continued.
///
/// Without the clock, two restores of the same backup would give the same revisions and order numbers to
/// different orders, and a consumer of events could not tell those orders apart.
fn first_revision(next: u64, wall_ms: u64) -> u64 {
    let by_clock = wall_ms * REVISIONS_PER_MS;
    if by_clock > next.max(REVISION_JUMP_MIN) {
        by_clock
    } else {
        next + REVISION_JUMP_MIN + by_clock % REVISION_JUMP_MIN
    }
}

/// The open data directory of a stopped node. Its `node.json` keeps `serve` from starting until
/// [`OfflineNode::start_new_incarnation`] is done.
pub(crate) struct OfflineNode {
    pub(crate) state: State,
    pub(crate) log: Log,
    pub(crate) files: OrderFiles,
    dir: DataDir,
}

impl OfflineNode {
    pub(crate) fn open(dir: DataDir) -> Result<Self, Error> {
        let log = Log::open_inline(&dir, LogOptions::default())?;
        let state = State::open_inline(&dir, StateOptions::default(), log.clone())?;
        // Skip any command that panics while it is applied. That is safe, because the running cluster
        // either skipped it too, or never responded to it.
        state.skip_failed_commands();
        Ok(Self { state, log, files: OrderFiles::of(&dir), dir })
    }

    /// Creates a data directory at `path` with this node's identity and a copy of its state, but
    /// not its log, and returns it opened.
    pub(crate) fn copy_to(&self, path: &Path) -> Result<Self, Error> {
        let copy = Self::open(DataDir::create(path, self.dir.identity())?)?;
        let mut rows = self.state.snapshot()?;
        let mut writer = copy.state.receive()?;
        while let Some(chunk) = rows.next_chunk()? {
            writer.write_chunk(&chunk)?;
        }
        copy.state.install(writer)?;
        Ok(copy)
    }

    pub(crate) fn path(&self) -> &Path {
        self.dir.path()
    }

    /// Returns the index of the next log entry to apply: the last applied one plus 1, or 0 for an
    /// empty state.
    pub(crate) fn next_revision(&self) -> u64 {
        self.state.applied().revision.map_or(0, |revision| revision.get() + 1)
    }

    /// Applies consecutive log entries to the state, and returns the outcomes of their commands.
    /// Recreates the order archive files that they commit. A membership entry only raises the
    /// highest used node id. Fails on a gap.
    pub(crate) fn replay(&self, entries: &[Entry]) -> Result<Vec<Decided>, Error> {
        let mut decided = Vec::new();
        let mut meta = meta_of(&self.state.applied())?;
        let mut committed = Vec::new();
        let counters = Counters::default();
        for (entry, index) in entries.iter().zip(self.next_revision()..) {
            if entry.log_id.index != index {
                let detail = format!("entry {index} is missing");
                return Err(Error::Corrupt { path: "log".into(), detail });
            }
            let mut next = unstamped(index, None);
            match &entry.payload {
                Payload::Normal(proposal) => {
                    let command = command::decode(&proposal.command, &counters);
                    next.command = Some(command.map_err(undecodable)?);
                    next.stamp.now = Millis::new(proposal.now);
                }
                Payload::Membership(members) => {
                    let ids = members.nodes().map(|(id, _)| *id);
                    meta.node_id_max = ids.fold(meta.node_id_max, u64::max);
                }
                Payload::Blank => {}
            }
            if let Some(Command { action: Action::ArchiveCommit(commit), .. }) = &next.command {
                if !committed.is_empty() {
                    decided
                        .extend(self.state.apply(&std::mem::take(&mut committed), encoded(&meta))?);
                }
                self.rebuild_file(commit)?;
            }
            meta.last = Some(LogId::from(&entry.log_id));
            committed.push(next);
        }
        decided.extend(self.state.apply(&committed, encoded(&meta))?);
        Ok(decided)
    }

    /// Recreates the file of archived orders that the replayed command `commit` refers to, because the
    /// log does not contain such files. The file is built from the rows that the command is about to
    /// remove from the state.
    fn rebuild_file(&self, commit: &ArchiveCommit) -> Result<(), Error> {
        let Some(contents) = self.state.read(|rows| Contents::load(rows, commit))? else {
            return Ok(());
        };
        let packed = repack(commit.file, &contents, self.state.level())?;
        packed.map_or(Ok(()), |packed| self.files.write(commit.file, &packed))
    }

    /// Turns this node into a one-member cluster at the addresses of `own`, with a new incarnation
    /// number, and purges its log. Raises older data to the floor. Then calls `follow_up` repeatedly and
    /// applies its commands, until it returns none, so that they take effect before any client is
    /// served.
    pub(crate) fn start_new_incarnation(
        mut self,
        own: &Peer,
        mut follow_up: impl FnMut(&ReadView) -> Vec<Command>,
    ) -> Result<(), Error> {
        let identity = self.dir.identity().clone();
        let meta = meta_of(&self.state.applied())?;
        let node_id = identity.node_id;
        let wall_ms = u64::try_from(clock::wall_ms()).unwrap_or_default();
        let leader_id = types::LeaderId { term: meta.last.map_or(0, LogId::term) + 1, node_id };
        let index = first_revision(self.next_revision(), wall_ms);
        let mut last = types::LogId { leader_id, index };

        let Peer { name, api, peer } = own.clone();
        let members = BTreeMap::from([(node_id, types::Address { name, api, peer })]);
        let members = types::Membership::new(vec![[node_id].into()], members)
            .map_err(|error| Error::Invariant(error.to_string()))?;
        let members = types::StoredMembership::new(Some(last), members);
        // The first entry to apply sets the new membership. On a running node, Raft would write it.
        let mut entries = vec![unstamped(index, None)];
        while let Some(end) = entries.last() {
            last.index = end.stamp.revision.get();
            let meta = Meta::new(Some(&last), &members, meta.node_id_max);
            self.state.apply(&entries, encoded(&meta))?;
            let mut commands: Vec<Command> = floor::raises_from(self.state.level()).collect();
            if commands.is_empty() {
                commands = self.state.read(&mut follow_up)?;
            }
            let commands = (last.index + 1..).zip(commands);
            entries = commands.map(|(index, command)| unstamped(index, Some(command))).collect();
        }

        // Close the state before purging the log. Until closing has made the state durable, the
        // replayed entries exist on disk only in the log.
        self.state.close()?;
        let vote = stored::Vote::from(&types::Vote { leader_id, committed: false });
        let mark = Mark { index: last.index, bytes: encoded(&LogId::from(&last)) };
        self.log.save_committed(mark.bytes.clone());
        self.log.save_vote(encoded(&vote), Box::new(|_| ()));
        self.log.purge(mark, Box::new(|_| ()));
        self.log.wait_durable()?;
        self.log.close();
        let by_clock = u32::try_from(wall_ms / 1000).unwrap_or(u32::MAX);
        let incarnation = by_clock.max(identity.incarnation.saturating_add(1));
        let state = IdentityState::Active;
        // Only a new cluster gets an initial feature level.
        self.dir.set_identity(Identity { incarnation, state, first_level: None, ..identity })
    }
}

/// Decodes stored entries.
pub(crate) fn decode(entries: Vec<log::Entry>) -> Result<Vec<Entry>, Error> {
    entries.into_iter().map(|entry| Entry::decode(entry.bytes).map_err(undecodable)).collect()
}

pub(crate) fn undecodable(error: codec::DecodeError) -> Error {
    Error::undecodable("log".as_ref(), error)
}

/// Builds a committed entry with a zero timestamp, so that applying it does not advance the cluster's
/// clock.
fn unstamped(index: u64, command: Option<Command>) -> Committed {
    Committed { stamp: Stamp { revision: Revision::new(index), now: Millis::default() }, command }
}

fn encoded(value: &impl serde::Serialize) -> Bytes {
    codec::encode(value).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_restores_of_one_backup_start_at_revisions_far_apart_even_if_the_clock_is_behind() {
        let restored_ms = 1_798_770_100_000;
        let next = first_revision(500, restored_ms) + 30;
        for wall_ms in [restored_ms + 5_000, restored_ms - 60_000, 0] {
            let first = first_revision(next, wall_ms);
            assert!(first > next + 1_000_000);
            assert_eq!(first_revision(next, wall_ms + 1_000), first + 1_000_000);
        }
    }
}
