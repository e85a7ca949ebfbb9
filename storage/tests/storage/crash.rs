//! Crash tests: simulates a power loss after every disk call, with every policy for losing unsynced
//! writes.
//!
//! A fixed script of appends, votes, truncations, purges, applies, checkpoints and a snapshot
//! install runs once, and records what was acknowledged and when. Then the store is reopened from
//! each prefix of the script's disk calls.

use std::sync::Arc;

use bytes::Bytes;
use firstcome_domain::value::Revision;
use firstcome_sim_disk::{Policy, SimDisk};
use firstcome_storage::log::{Entry, Mark};
use firstcome_storage::state::{Committed, StateHash};
use firstcome_storage::{DataDir, Error, Log, LogOptions, PageCheck, State};
use parking_lot::Mutex;

use crate::directory::policies;
use crate::shop::{STATE, Stream, done, entry, file, identity, meta, refused, sim_path};

/// Small files, so that the script fills several.
const LOG: LogOptions = LogOptions { cache_bytes: 1024, segment_bytes: 1024 };

/// The number of entries to apply. Each revision equals its log index, and the entries of term 1
/// are the committed ones.
const ENTRIES: u64 = 60;

/// A write that storage acknowledged. `Run` keeps each with the number of disk calls made by then.
#[derive(Clone, Debug)]
enum Fact {
    /// The log holds exactly these entries.
    Log(Vec<Entry>),
    Vote(u64),
    Purged(u64),
    /// A checkpoint is durable.
    Checkpoint(u64),
}

/// One run of the script, and the acknowledgements that it received.
struct Run {
    disk: SimDisk,
    facts: Arc<Mutex<Vec<(usize, Fact)>>>,
    /// Whether the log reported a failed write.
    failed: Arc<Mutex<bool>>,
    /// The number of disk calls made before the snapshot replaced the state.
    replacing: Mutex<u64>,
    /// Whether the in-memory indexes had been saved to a file at that point.
    had_indexes: Mutex<bool>,
    /// The hash after each revision.
    hashes: Vec<StateHash>,
    commands: Vec<Committed>,
    /// The snapshot of another state at a later revision: its chunks, revision and hash.
    snapshot: (Vec<Bytes>, u64, StateHash),
}

/// The log and state that the script operates on. Any step may fail with a disk error.
struct Actor<'a> {
    run: &'a Run,
    log: Log,
    state: State,
    /// The log as the caller sees it.
    entries: Vec<Entry>,
}

impl Run {
    fn new() -> Self {
        let mut stream = Stream::new(42);
        let commands: Vec<_> = (0..ENTRIES).map(|_| stream.entry()).collect();
        let mut hashes = vec![StateHash::default()];
        let sender = crate::apply::Store::new();
        for entry in &commands {
            sender.apply(entry);
            hashes.push(sender.state.applied().hash);
        }
        for _ in 0..40 {
            sender.apply(&stream.entry());
        }
        let mut reader = sender.state.snapshot().unwrap();
        let applied = reader.applied().clone();
        let mut chunks = Vec::new();
        while let Some(chunk) = reader.next_chunk().unwrap() {
            chunks.push(chunk);
        }
        Self {
            disk: SimDisk::new(),
            facts: Arc::default(),
            failed: Arc::default(),
            replacing: Mutex::default(),
            had_indexes: Mutex::default(),
            hashes,
            commands,
            snapshot: (chunks, applied.revision.unwrap().get(), applied.hash),
        }
    }

    fn note(&self, fact: Fact) {
        self.facts.lock().push((self.disk.journal_len(), fact));
    }

    /// Returns a callback that records `fact` when the log reports the result of the write.
    fn noting(&self, fact: Fact) -> firstcome_storage::log::OnDurable {
        let disk = self.disk.clone();
        let facts = Arc::clone(&self.facts);
        let failed = Arc::clone(&self.failed);
        let is_over = *failed.lock();
        Box::new(move |result| {
            let at = if result.is_ok() {
                assert!(!*failed.lock(), "acknowledged after a failure: {fact:?}");
                disk.journal_len()
            } else {
                *failed.lock() = true;
                // The first failed write may still have reached the disk, but was not acknowledged.
                usize::MAX
            };
            if !is_over {
                facts.lock().push((at, fact));
            }
        })
    }

    /// Runs the whole script, or stops at the first disk error.
    fn perform(&self) -> Result<(), Error> {
        let disk = Arc::new(self.disk.clone());
        let dir = DataDir::create_on(disk, &sim_path(), &identity())?;
        let log = Log::open_on_demand(&dir, LOG)?;
        let state = State::open_inline(&dir, STATE, log.clone())?;
        Actor { run: self, log, state, entries: Vec::new() }.perform()
    }
}

impl Actor<'_> {
    fn perform(&mut self) -> Result<(), Error> {
        self.vote(1);
        self.append(1..=10, 1);
        self.log.work();
        self.apply(1, 8)?;
        self.checkpoint(8)?;
        // Append a deposed leader's entries. They are then truncated in the same commit that
        // appends their replacements.
        self.append(11..=30, 0);
        self.log.work();
        self.vote(2);
        self.truncate(20);
        self.log.save_committed(Bytes::from_static(b"20"));
        self.truncate(10);
        self.append(11..=25, 1);
        // These entries are applied before they are on the local disk, so the checkpoint must wait.
        self.apply(9, 25)?;
        self.checkpoint(25)?;
        self.append(26..=40, 1);
        self.append(41..=45, 1);
        self.apply(26, 45)?;
        self.log.work();
        self.purge(15);
        self.log.work();
        self.checkpoint(45)?;
        self.append(46..=60, 1);
        self.vote(3);
        self.apply(46, 55)?;
        self.checkpoint(55)?;
        // A leader far ahead sends its state.
        let (chunks, revision, _) = &self.run.snapshot;
        let mut writer = self.state.receive()?;
        for chunk in chunks {
            writer.write_chunk(chunk)?;
        }
        *self.run.replacing.lock() = self.run.disk.calls();
        *self.run.had_indexes.lock() = self.run.disk.bytes_of(&file("live-indexes")).is_ok();
        self.state.install(writer)?;
        self.run.note(Fact::Checkpoint(*revision));
        self.purge(*revision);
        self.log.work();
        self.vote(4);
        self.log.close();
        self.state.close()
    }

    /// Appends the entries in `range`. Callers start at index 1, so the first call also adds entry
    /// 0.
    fn append(&mut self, range: std::ops::RangeInclusive<u64>, term: u64) {
        let mut new: Vec<_> = range.map(|index| entry(index, term)).collect();
        if self.entries.is_empty() {
            new.insert(0, entry(0, term));
        }
        self.entries.extend(new.iter().cloned());
        let fact = Fact::Log(self.entries.clone());
        self.log.append(new, self.run.noting(fact));
    }

    fn truncate(&mut self, last: u64) {
        self.entries.retain(|entry| entry.index <= last);
        let fact = Fact::Log(self.entries.clone());
        self.log.truncate_after(Some(last), self.run.noting(fact));
    }

    fn purge(&mut self, upto: u64) {
        let mark = Mark { index: upto, bytes: Bytes::from(upto.to_string()) };
        self.log.purge(mark, self.run.noting(Fact::Purged(upto)));
    }

    fn vote(&mut self, term: u64) {
        let fact = Fact::Vote(term);
        self.log.save_vote(Bytes::from(term.to_string()), self.run.noting(fact));
        self.log.work();
    }

    fn apply(&mut self, first: u64, last: u64) -> Result<(), Error> {
        for revision in first..=last {
            let place = usize::try_from(revision - 1).unwrap();
            let entry = &self.run.commands[place];
            self.state.apply(std::slice::from_ref(entry), meta(revision))?;
        }
        Ok(())
    }

    fn checkpoint(&mut self, revision: u64) -> Result<(), Error> {
        self.state.checkpoint()?;
        self.run.note(Fact::Checkpoint(revision));
        Ok(())
    }
}

/// What a recovered directory must contain, given what was acknowledged before the crash.
struct Expected {
    vote: u64,
    checkpoint: u64,
    purged: u64,
    log: Vec<Entry>,
    /// Every version of the log that was ever queued. The recovered log is a prefix of one of them.
    later: Vec<Vec<Entry>>,
    created: bool,
}

fn expected(run: &Run, calls: usize) -> Expected {
    let mut expected = Expected {
        vote: 0,
        checkpoint: 0,
        purged: 0,
        log: Vec::new(),
        later: Vec::new(),
        created: false,
    };
    for (at, fact) in run.facts.lock().iter() {
        let told = *at <= calls;
        expected.created |= told;
        match fact {
            Fact::Log(entries) if told => expected.log.clone_from(entries),
            Fact::Log(entries) => expected.later.push(entries.clone()),
            Fact::Vote(term) if told => expected.vote = *term,
            Fact::Checkpoint(revision) if told => expected.checkpoint = *revision,
            Fact::Purged(index) if told => expected.purged = *index,
            Fact::Vote(_) | Fact::Checkpoint(_) | Fact::Purged(_) => {}
        }
    }
    expected
}

/// Opens the disk as a crash left it, and checks that nothing acknowledged was lost.
fn check(run: &Run, disk: &SimDisk, calls: usize, told: &str) {
    let expected = expected(run, calls);
    // Every other start checks all pages first, and rebuilds the live indexes.
    let pages = PageCheck::default();
    let verify = calls.is_multiple_of(2);
    let dir = match DataDir::open_lazy(Arc::new(disk.clone()), &sim_path(), &pages, verify) {
        Err(Error::Empty { .. }) if !expected.created => return,
        opened => opened.unwrap_or_else(|error| panic!("{told}: {error:?}")),
    };
    let log = Log::open_inline(&dir, LOG).unwrap();
    let state = State::open_inline(&dir, STATE, log.clone()).unwrap();

    let vote = log.vote().map_or(0, |vote| String::from_utf8_lossy(&vote).parse().unwrap());
    assert!(vote >= expected.vote, "{told}: the vote went back to {vote}");

    let purged = log.purged().map_or(0, |mark| mark.index);
    assert!(purged >= expected.purged, "{told}: the purged mark went back");
    let found = log.read(0..u64::MAX, usize::MAX).unwrap();
    let logs = std::iter::once(&expected.log).chain(&expected.later);
    let fits = logs.clone().any(|known| {
        let known: Vec<_> =
            known.iter().filter(|entry| entry.index > purged || purged == 0).collect();
        known.len() >= found.len() && known.iter().zip(&found).all(|(a, b)| **a == *b)
    });
    assert!(fits, "{told}: a log that never was: {found:?}");
    // Every acknowledged entry must survive, unless a later truncation was already queued.
    let kept = expected.log.iter().filter(|entry| entry.index > purged).count();
    assert!(
        found.len() >= kept || expected.later.iter().any(|later| later.len() < expected.log.len()),
        "{told}: {} of {kept} acknowledged entries",
        found.len()
    );

    let applied = state.applied();
    let revision = applied.revision.map_or(0, Revision::get);
    assert!(revision >= expected.checkpoint, "{told}: the checkpoint went back to {revision}");
    let (_, snapshot, snapshot_hash) = &run.snapshot;
    if revision == *snapshot {
        assert_eq!(applied.hash, *snapshot_hash, "{told}");
        return;
    }
    assert_eq!(applied.hash, run.hashes[usize::try_from(revision).unwrap()], "{told}");
    // The state is never ahead of the log, which has every applied entry in the committed term.
    assert!(log.last_index().unwrap_or(0) >= revision, "{told}: ahead of the log");
    for entry in found.iter().filter(|entry| entry.index > 0 && entry.index <= revision) {
        assert_eq!(*entry, crate::shop::entry(entry.index, 1), "{told}: applied another entry");
    }
    for entry in &run.commands[usize::try_from(revision).unwrap()..] {
        let revision = entry.stamp.revision.get();
        state.apply(std::slice::from_ref(entry), meta(revision)).unwrap();
    }
    assert_eq!(state.applied().hash, run.hashes[run.commands.len()], "{told}: replay differs");
}

#[test]
fn a_crash_at_any_point_recovers_to_a_consistent_state_with_all_acknowledged_writes() {
    firstcome_fault::install_for_prove();
    let run = Run::new();
    run.perform().unwrap();
    let mut point = run.disk.crash_points();
    let mut points = 0;
    loop {
        for policy in policies(point.at()) {
            let told = format!("after {} calls under {policy:?}", point.at());
            check(&run, &point.crash(policy), point.at(), &told);
        }
        points += 1;
        if !point.step() {
            break;
        }
    }
    assert!(points > 150, "{points} points");
}

/// Events are stored atomically with the entry that caused them. After a crash and a replay of the
/// remaining log, the event feed must be the same as without the crash.
#[test]
fn the_event_feed_is_unchanged_after_a_crash_at_any_point_and_a_replay() {
    let run = Run::new();
    run.perform().unwrap();
    let feed = |state: &State| -> Vec<_> {
        let page = state.read(|rows| rows.events(Revision::new(0), usize::MAX)).unwrap();
        page.items.iter().map(|it| format!("{it:?}")).collect()
    };
    let store = crate::apply::Store::new();
    for entry in &run.commands {
        store.apply(entry);
    }
    let wanted = feed(&store.state);
    assert!(wanted.len() > 5, "{wanted:?}");
    let mut point = run.disk.crash_points();
    while point.step() {
        for policy in policies(point.at()) {
            let told = format!("after {} calls under {policy:?}", point.at());
            let disk = point.crash(policy);
            let Ok(dir) = DataDir::open_on(Arc::new(disk), &sim_path()) else { continue };
            let log = Log::open_inline(&dir, LOG).unwrap();
            let state = State::open_inline(&dir, STATE, log).unwrap();
            let applied = state.applied().revision.map_or(0, Revision::get);
            if applied == run.snapshot.1 {
                continue; // The snapshot of another shop has replaced the state.
            }
            for entry in &run.commands[usize::try_from(applied).unwrap()..] {
                let revision = entry.stamp.revision.get();
                state.apply(std::slice::from_ref(entry), meta(revision)).unwrap();
            }
            assert_eq!(feed(&state), wanted, "{told}");
        }
    }
}

/// A second power loss, during the recovery from the first.
#[test]
fn a_second_crash_during_crash_recovery_leaves_a_consistent_state() {
    let run = Run::new();
    run.perform().unwrap();
    let mut point = run.disk.crash_points();
    let mut repairs = 0;
    loop {
        if point.at().is_multiple_of(9) {
            let at = point.at();
            let disk = point.crash(Policy::KeepSome(at as u64));
            check(&run, &disk.clone(), at, &format!("after {at} calls"));
            let mut second = disk.crash_points();
            loop {
                if second.at().is_multiple_of(5) {
                    let policy = Policy::KeepSome(second.at() as u64 + 7);
                    let told = format!("after {at} calls, then {}", second.at());
                    check(&run, &second.crash(policy), at, &told);
                    repairs += 1;
                }
                if !second.step() {
                    break;
                }
            }
        }
        if !point.step() {
            break;
        }
    }
    assert!(repairs > 50, "{repairs} second crashes");
}

/// Fails each disk call in turn, as a faulty or full disk would. The write must return an error and
/// never be acknowledged, the log must refuse further writes, and all earlier acknowledged writes
/// must survive.
#[test]
fn a_disk_error_at_any_io_call_never_loses_an_acknowledged_write() {
    firstcome_fault::install_for_prove();
    let run = Run::new();
    run.perform().unwrap();
    assert!(*run.had_indexes.lock());
    let calls = run.disk.calls();
    let facts = run.facts.lock().len();
    for call in 1..=calls {
        let os_error = if call % 2 == 0 { 5 } else { 28 };
        let run = Run {
            disk: SimDisk::new(),
            facts: Arc::default(),
            failed: Arc::default(),
            replacing: Mutex::default(),
            had_indexes: Mutex::default(),
            hashes: run.hashes.clone(),
            commands: run.commands.clone(),
            snapshot: run.snapshot.clone(),
        };
        run.disk.fail_call(call, os_error);
        let result = run.perform();
        if !run.disk.has_failed() {
            // In this run redb wrote fewer pages, so the failing call was never reached.
            assert!(result.is_ok());
            continue;
        }
        let told = format!("call {call} failed with {os_error}");
        // redb ignores errors while it closes a file; nothing depends on that file any more.
        let is_told = result.is_err() || *run.failed.lock();
        // Nor does anything depend on the saved indexes, once they are removed.
        let is_harmless = call > *run.replacing.lock() || !*run.had_indexes.lock();
        assert!(is_told || is_harmless, "{told}: nobody was told");
        assert!(is_told || run.facts.lock().len() == facts, "{told}: it did less");
        let mut point = run.disk.crash_points();
        while point.step() {}
        check(&run, &point.crash(Policy::DropUnsynced), point.at(), &told);
        check(&run, &point.crash(Policy::KeepSome(call)), point.at(), &told);
    }
}

/// The barrier: openraft applies entries that the local disk has not synced. A checkpoint that
/// did not wait would leave a state ahead of its log.
#[test]
fn a_checkpoint_never_contains_entries_that_are_not_yet_durable_in_the_log() {
    firstcome_fault::install_for_prove();
    let run = Run::new();
    let disk = run.disk.clone();
    let dir = DataDir::create_on(Arc::new(disk.clone()), &sim_path(), &identity()).unwrap();
    let log = Log::open_on_demand(&dir, LOG).unwrap();
    let state = State::open_inline(&dir, STATE, log.clone()).unwrap();
    log.append((0..=20).map(|index| entry(index, 1)).collect(), done().0);
    for revision in 1..=20 {
        let entry = &run.commands[revision - 1];
        state.apply(std::slice::from_ref(entry), meta(revision as u64)).unwrap();
    }
    state.checkpoint().unwrap();
    let mut point = disk.crash_points();
    let mut checkpoints = 0;
    while point.step() {
        let found = point.crash(Policy::DropUnsynced);
        let Ok(dir) = DataDir::open_on(Arc::new(found), &sim_path()) else { continue };
        let log = Log::open_inline(&dir, LOG).unwrap();
        let state = State::open_inline(&dir, STATE, log.clone()).unwrap();
        let revision = state.applied().revision.map_or(0, Revision::get);
        assert!(log.last_index().unwrap_or(0) >= revision, "after {} calls", point.at());
        checkpoints += u64::from(revision == 20);
    }
    assert!(checkpoints > 0, "the checkpoint never became durable");
}

/// If the disk fails the log's commit, no checkpoint may be written.
#[test]
fn a_checkpoint_fails_and_leaves_the_state_file_unchanged_if_the_log_cannot_be_written() {
    let run = Run::new();
    let dir = DataDir::create_on(Arc::new(run.disk.clone()), &sim_path(), &identity()).unwrap();
    let log = Log::open_on_demand(&dir, LOG).unwrap();
    let state = State::open_inline(&dir, STATE, log.clone()).unwrap();
    // Makes the file of the live indexes, so that the next call is the log's.
    state.checkpoint().unwrap();
    let before = run.disk.bytes_of(&file("state.redb")).unwrap();
    log.append((0..=20).map(|index| entry(index, 1)).collect(), done().0);
    state.apply(&run.commands[..20], meta(20)).unwrap();
    run.disk.fail_call(run.disk.calls() + 1, 5);
    refused(state.checkpoint(), "/log.0");
    assert_eq!(run.disk.bytes_of(&file("state.redb")).unwrap(), before);
    refused(state.apply(&run.commands[20..21], meta(21)), "Io");
}
