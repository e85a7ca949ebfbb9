//! Invariant checks, run after every tick.
//!
//! The observer sees all nodes at once. It remembers everything it has seen (the leader of each
//! term, the committed entries, the hash of each revision) and checks new observations against
//! that. A dead node's last state still counts, because the node acknowledged it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use firstcome_domain::{Millis, Stamp};
use firstcome_raft::Node;
use firstcome_raft::observe::{Leader, Observed, Position};

use crate::cluster::Cluster;
use crate::trace::Trace;

/// A log entry: the leader that wrote it, and the hash of its bytes.
type Written = (Leader, u64);

fn index(position: Option<Position>) -> u64 {
    position.map_or(0, |(_, index)| index)
}

/// What is remembered of one machine's node.
#[derive(Default)]
struct NodeHistory {
    /// The node's last observed state. It survives restarts, and is cleared when the disk is wiped.
    last: Option<Observed>,
    incarnation: u64,
    /// The log entries read from this node so far, starting at the first that may still change.
    log: BTreeMap<u64, Written>,
    /// The log index up to which entries were compared with the committed ones.
    compared: u64,
    /// The revision up to which state hashes were compared.
    hashed: u64,
}

/// Remembers what all nodes have shown so far, and checks Raft's invariants against it.
pub struct Observer {
    trace: Arc<Trace>,
    seen: Vec<NodeHistory>,
    /// Every leader seen so far, with its term.
    leaders: BTreeSet<Leader>,
    /// For each log position, the entry's hash and the leader that wrote the previous entry. All
    /// nodes must agree on both (log matching).
    written: BTreeMap<Position, (u64, Option<Leader>)>,
    /// The committed entries, by index.
    decided: BTreeMap<u64, Written>,
    /// The state's hash at a revision.
    hashes: BTreeMap<u64, u128>,
    /// Log time at a revision, as far as it was seen.
    times: BTreeMap<u64, Millis>,
    /// For each member id, its machine and the number of that machine's disk.
    ids: BTreeMap<u64, (usize, u64)>,
    /// How many times each machine's disk has been replaced.
    disks: Vec<u64>,
    /// How often leadership changed.
    pub elections: u64,
    /// How many snapshots were installed.
    pub installs: u64,
}

impl Observer {
    /// Creates an observer that has seen nothing yet.
    pub fn new(trace: Arc<Trace>, machines: usize) -> Self {
        Self {
            trace,
            seen: (0..machines).map(|_| NodeHistory::default()).collect(),
            leaders: BTreeSet::new(),
            written: BTreeMap::new(),
            decided: BTreeMap::new(),
            hashes: BTreeMap::new(),
            times: BTreeMap::new(),
            ids: BTreeMap::new(),
            disks: vec![0; machines],
            elections: 0,
            installs: 0,
        }
    }

    /// Returns the highest log index known to be committed.
    pub fn decided(&self) -> u64 {
        self.decided.last_key_value().map_or(0, |(index, _)| *index)
    }

    /// Records that a machine got a new disk. The entries that its member acknowledged still count
    /// until the member is removed.
    pub fn lose(&mut self, at: usize) {
        if let Some(disks) = self.disks.get_mut(at) {
            *disks += 1;
        }
    }

    /// Forgets a machine's node after its member was removed and its disk wiped. Losing the entries
    /// that it acknowledged is then expected.
    pub fn forget(&mut self, at: usize) {
        self.lose(at);
        if let Some(seen) = self.seen.get_mut(at) {
            *seen = NodeHistory::default();
        }
    }

    /// Checks every node: first all logs, then leadership, committed entries and state.
    pub fn look(&mut self, cluster: &Cluster) {
        let mut changed = Vec::new();
        for (at, host) in cluster.hosts.iter().enumerate() {
            if let Some(node) = &host.node
                && let Some(now) = self.look_at(at, &host.name, host.incarnation, node)
            {
                changed.push((at, &host.name, node, now));
            }
        }
        for (at, name, node, now) in changed {
            self.leadership(at, name, &now);
            self.decisions(at, name, &now);
            self.state(at, name, node, &now);
        }
    }

    /// Checks one node's progress and log, and returns its state. Returns `None` if nothing changed
    /// or its log cannot be read.
    fn look_at(
        &mut self,
        at: usize,
        name: &str,
        incarnation: u64,
        node: &Node,
    ) -> Option<Observed> {
        let now = node.observe();
        let seen = self.seen.get_mut(at)?;
        if seen.last.as_ref() == Some(&now) && seen.incarnation == incarnation {
            return None;
        }
        let disk = self.disks.get(at).copied().unwrap_or_default();
        // An empty node has no id until it is added.
        if now.id != 0 && *self.ids.entry(now.id).or_insert((at, disk)) != (at, disk) {
            let text = format!("{name}: member {} has another disk than it had", now.id);
            self.trace.violated("membership", text);
        }
        let again = seen.incarnation == incarnation;
        let before = seen.last.replace(now.clone());
        if !again {
            // The node has restarted and may have lost unsynced entries, so its log is read again.
            seen.incarnation = incarnation;
            seen.log.clear();
            seen.compared = now.purged.map_or(0, |(_, index)| index);
            seen.hashed = 0;
        }
        self.progress(name, before.as_ref().filter(|before| before.id == now.id), &now, again);
        Self::order(&self.trace, name, &now);
        self.read_log(at, name, &now, node).then_some(now)
    }

    /// Checks that the vote and the checkpoint never go back. Within one process (`again`), the
    /// term and the committed, applied, snapshot and purge positions must not go back either.
    fn progress(&mut self, name: &str, before: Option<&Observed>, now: &Observed, again: bool) {
        let trace = &self.trace;
        if let Some(before) = before {
            if now.vote < before.vote {
                let text =
                    format!("{name}: vote went back from {:?} to {:?}", before.vote, now.vote);
                trace.violated("monotonic vote", text);
            }
            if now.checkpointed < before.checkpointed {
                let old = before.checkpointed;
                let new = now.checkpointed;
                let text = format!("{name}: checkpoint went back from {old} to {new}");
                trace.violated("monotonic checkpoint", text);
            }
            if again {
                let marks = [
                    ("term", Some(((before.term, 0), 0)), Some(((now.term, 0), 0))),
                    ("committed", before.committed, now.committed),
                    ("applied", before.applied, now.applied),
                    ("snapshot", before.snapshot, now.snapshot),
                    ("purged", before.purged, now.purged),
                ];
                for (what, old, new) in marks {
                    if new < old {
                        let text = format!("{name}: {what} went back from {old:?} to {new:?}");
                        trace.violated("monotonic marks", text);
                    }
                }
            }
            if again && index(now.purged) > index(before.last) {
                self.installs += 1;
                trace.event(name, &format!("installed a snapshot at {:?}", now.purged));
            }
        }
        let news = before.is_none_or(|before| {
            !again
                || (before.term, before.leads, before.runs) != (now.term, now.leads, now.runs)
                || before.voters != now.voters
        });
        if news {
            let role = if now.leads { "leads" } else { "follows" };
            let Observed { term, committed, voters, .. } = now;
            let last = index(now.last);
            let text = format!("{role} term={term} last={last} {committed:?} voters={voters:?}");
            trace.event(name, &text);
        }
        let marks = [now.id, now.term, index(now.last), index(now.committed), index(now.applied)];
        trace.note(&marks, name.as_bytes());
    }

    /// Checks that `purged <= snapshot <= applied <= committed <= last`.
    fn order(trace: &Trace, name: &str, now: &Observed) {
        let chain = [
            ("purged", index(now.purged)),
            ("snapshot", index(now.snapshot)),
            ("applied", index(now.applied)),
            ("committed", index(now.committed)),
            ("last", index(now.last)),
        ];
        for pair in chain.windows(2) {
            if let [(low, a), (high, b)] = pair
                && a > b
            {
                let text = format!("{name}: {low} {a} is beyond {high} {b}");
                trace.violated(&format!("{low} <= {high}"), text);
            }
        }
    }

    /// Reads a node's new log entries and checks log matching: entries with the same index and term
    /// have the same content and predecessor. Returns whether the log was readable.
    fn read_log(&mut self, at: usize, name: &str, now: &Observed, node: &Node) -> bool {
        let Some(seen) = self.seen.get_mut(at) else { return false };
        let purged = now.purged.map_or(0, |(_, index)| index);
        seen.compared = seen.compared.max(purged);
        let first = seen.compared.max(1);
        // A disk error stops the node, which `Run::take_end` checks.
        let Ok(entries) = node.entries_from(first) else { return false };
        seen.log.clear();
        let mut before = None;
        for (index, leader, hash) in entries {
            let written = self.written.entry((leader, index)).or_insert((hash, before));
            if written.1.is_none() {
                written.1 = before;
            }
            if written.0 != hash || (before.is_some() && written.1 != before) {
                let text = format!("{name}: another entry than elsewhere at {index} of {leader:?}");
                self.trace.violated("log matching", text);
            }
            before = Some(leader);
            seen.log.insert(index, (leader, hash));
        }
        true
    }

    /// Checks that a leader was elected, and has every entry that earlier leaders committed.
    fn leadership(&mut self, at: usize, name: &str, now: &Observed) {
        if !now.leads {
            return;
        }
        let term = now.term;
        let leader = now.id;
        // Followers obey the node named in the vote, so a leader's vote must name itself.
        if now.leader != Some(leader) {
            let text = format!("{name} leads term {term}, in which {:?} was elected", now.leader);
            self.trace.violated("leader vote", text);
        }
        // A leader saves its vote before it leads. It may have saved a later vote since.
        if now.vote < (term, leader, true) {
            let text = format!("{name} leads term {term} under the saved vote {:?}", now.vote);
            self.trace.violated("leader vote", text);
        }
        if !self.leaders.insert((term, leader)) {
            return;
        }
        self.elections += 1;
        let Some(seen) = self.seen.get(at) else { return };
        let missing = self.decided.iter().rev().find(|(index, entry)| {
            entry.0 < (term, leader)
                && **index > seen.compared
                && seen.log.get(index).is_none_or(|own| own != *entry)
        });
        if let Some((index, (writer, _))) = missing {
            let text = format!("{name} leads term {term} without entry {index} of {writer:?}");
            self.trace.violated("leader completeness", text);
        }
    }

    /// Checks that committed entries never change, are the same on all nodes, and were stored on a
    /// majority first.
    fn decisions(&mut self, at: usize, name: &str, now: &Observed) {
        let Some((_, committed)) = now.committed else { return };
        let Some(seen) = self.seen.get_mut(at) else { return };
        let news: Vec<(u64, Written)> = seen
            .log
            .range(seen.compared..=committed)
            .map(|(index, written)| (*index, *written))
            .collect();
        seen.compared = seen.compared.max(committed.min(index(now.last)));
        let mut newest = None;
        for (index, written) in news {
            match self.decided.get(&index) {
                Some(known) if *known != written => {
                    let text =
                        format!("{name}: {index} was decided as {known:?} and is {written:?} here");
                    self.trace.violated("decided never changes", text);
                }
                Some(_) => {}
                None => {
                    self.decided.insert(index, written);
                    newest = Some((index, written));
                }
            }
        }
        if let Some((index, written)) = newest {
            self.on_majority(name, now, index, written);
        }
    }

    fn on_majority(&self, name: &str, now: &Observed, index: u64, written: Written) {
        // Skips the check while nodes disagree on the voters: an entry committed before a
        // membership change need not be on a majority of the new voters.
        let agreed =
            self.seen.iter().filter_map(|s| s.last.as_ref()).all(|s| s.voters == now.voters);
        if !agreed {
            return;
        }
        for voters in &now.voters {
            let have = |seen: &&NodeHistory| {
                let Some(last) = &seen.last else { return false };
                let has = seen.log.get(&index) == Some(&written) || seen.compared > index;
                voters.contains(&last.id) && has
            };
            let count = self.seen.iter().filter(have).count();
            if count * 2 <= voters.len() {
                let text = format!(
                    "{name} holds {index} of {:?} for decided, but {count} of {} voters have it",
                    written.0,
                    voters.len()
                );
                self.trace.violated("decided on a quorum", text);
            }
        }
    }

    /// Checks that log time never goes back, and is the same on all nodes at each revision.
    fn log_time(&mut self, name: &str, node: &Node) {
        let Stamp { revision, now } = node.applied();
        let known = *self.times.entry(revision.get()).or_insert(now);
        let before = self.times.range(..revision.get()).next_back();
        let wrong = if known == now {
            before.filter(|(_, before)| **before > now).map(|(at, before)| (*at, *before))
        } else {
            Some((revision.get(), known))
        };
        if let Some((other, told)) = wrong {
            let text = format!("{name}: it is {now:?} at {revision}, and {told:?} at {other}");
            self.trace.violated("clock", text);
        }
    }

    /// Checks that all nodes have the same state hash at the same revision.
    fn state(&mut self, at: usize, name: &str, node: &Node, now: &Observed) {
        let applied = node.applied().revision.get();
        if applied == 0 || now.applied.is_none() {
            return;
        }
        let Some(seen) = self.seen.get_mut(at) else { return };
        let from = seen.hashed.max(applied.saturating_sub(64)) + 1;
        for revision in from..=applied {
            let Some(hash) = node.hash_at(revision) else { continue };
            let known = *self.hashes.entry(revision).or_insert(hash);
            if known != hash {
                let text =
                    format!("{name}: state {hash:032x} at {revision}, elsewhere {known:032x}");
                self.trace.violated("hash", text);
            }
        }
        seen.hashed = applied;
        self.log_time(name, node);
    }
}
