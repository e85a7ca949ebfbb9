use std::ops::Bound;
use std::path::Path;

use firstcome_domain::journal::row::ReceiptsByScope;
use firstcome_domain::kernel::key::Key;
use firstcome_domain::kernel::row::Index as _;
use firstcome_domain::order::Status;
use firstcome_domain::order::row::LiveOrders;
use firstcome_domain::{OrderId, Revision};
use xxhash_rust::xxh3::xxh3_128;

use super::*;
use crate::disk::Disk as _;
use crate::disk::sim::{Policy, SimDisk};
use crate::state::tests::{directory_on, identity};

type Keys = Vec<Vec<Key>>;

fn keys(indexes: &LiveIndexes) -> Keys {
    indexes.sets().map(|set| set.up_from(Bound::Unbounded).collect()).collect()
}

fn meta(checkpoint: usize) -> StateMeta {
    StateMeta { revision: Some(Revision::new(checkpoint as u64)), ..StateMeta::default() }
}

fn locked(disk: SimDisk) -> Arc<LockedDir> {
    crate::dir::lock(Arc::new(disk), Path::new("/data"), &identity()).unwrap()
}

/// A test fixture: in-memory indexes, their unsaved changes, and the file that they are saved to.
struct Node {
    disk: SimDisk,
    indexes: RwLock<LiveIndexes>,
    changes: Changes,
    file: IndexFile,
    step: u64,
    /// For each checkpoint: its keys, and the number of disk calls before its rows could be
    /// committed.
    checkpoints: Vec<(Keys, usize)>,
}

impl Node {
    fn new() -> Self {
        let disk = SimDisk::new();
        let file = IndexFile::new(directory_on(disk.clone()).locked(), 200);
        let (indexes, changes) = Default::default();
        Self { disk, indexes, changes, file, step: 0, checkpoints: Vec::new() }
    }

    /// Adds and removes ascending and unordered keys, and adds some of them again.
    fn work(&mut self) {
        let mut indexes = self.indexes.write();
        for _ in 0..6 {
            self.step += 1;
            let random = xxh3_128(&self.step.to_le_bytes());
            let earlier = u64::try_from(random % u128::from(self.step)).unwrap();
            let (n, is_added) = if random % 5 < 3 {
                (self.step, true)
            } else {
                (earlier, random.is_multiple_of(7))
            };
            let revision = Revision::new(n);
            for (table, key) in [
                (LiveOrders::TABLE, Key::of(&(Status::Paid, revision, OrderId::new(n.into())))),
                (ReceiptsByScope::TABLE, Key::of(&(xxh3_128(&n.to_be_bytes()), revision))),
            ] {
                self.changes.push(indexes.position(table).unwrap(), &key, is_added);
                if is_added {
                    indexes.add(table, key, self.step);
                } else {
                    indexes.remove(table, key, self.step);
                }
            }
        }
    }

    fn checkpoint(&mut self) {
        self.work();
        let slice = self.file.slice(&self.indexes);
        self.work();
        let changes = self.changes.take();
        let keys = keys(&self.indexes.read());
        self.file.append(slice, Some(&changes), &meta(self.checkpoints.len()));
        self.checkpoints.push((keys, self.disk.journal_len()));
        self.file.switch().unwrap();
    }

    fn run(checkpoints: usize) -> Self {
        let mut node = Self::new();
        (0..checkpoints).for_each(|_| node.checkpoint());
        node
    }

    fn bytes(&self) -> Option<Vec<u8>> {
        self.disk.read(&self.file.dir.file(INDEX_FILE)).ok()
    }

    /// Whether a start would load the indexes of the last checkpoint.
    fn is_saved(&self) -> bool {
        let found = read(&self.file.dir, &meta(self.checkpoints.len() - 1));
        found.is_some_and(|found| keys(&found) == self.checkpoints.last().unwrap().0)
    }
}

#[test]
fn after_a_power_loss_at_any_point_the_index_file_matches_the_last_durable_checkpoint() {
    let node = Node::run(30);
    let mut point = node.disk.crash_points();
    let mut loaded = 0;
    while point.step() {
        let at = point.at();
        let seed = point.at() as u64;
        let Some(last) = node.checkpoints.iter().rposition(|(_, calls)| *calls <= at) else {
            continue;
        };
        // A checkpoint commits its rows after writing its index batch, and before any later disk
        // call. After a crash right at that point, the previous checkpoint must be loadable too.
        let first = last.saturating_sub(usize::from(node.checkpoints[last].1 == at));
        for policy in [
            Policy::DropUnsynced,
            Policy::KeepSome(seed),
            Policy::TearLast(seed),
            Policy::HoldNames,
            Policy::KeepAll,
        ] {
            let dir = locked(point.crash(policy));
            // Skip the first three checkpoints, during which the first index file is still being
            // written.
            for checkpoint in (first..=last).filter(|checkpoint| *checkpoint >= 3) {
                let found = read(&dir, &meta(checkpoint)).map(|found| keys(&found));
                let wanted = &node.checkpoints[checkpoint].0;
                assert_eq!(found.as_ref(), Some(wanted), "{at} calls, {policy:?}");
                loaded += 1;
            }
        }
    }
    assert!(loaded > 500, "{loaded}");
}

#[test]
fn a_restart_discards_index_batches_written_after_its_checkpoint() {
    let mut node = Node::run(12);
    // Write an index batch for a checkpoint whose rows are never committed.
    let slice = node.file.slice(&node.indexes);
    node.work();
    node.file.append(slice, Some(&node.changes.take()), &meta(99));
    node.file = IndexFile::new(&node.file.dir, 200);
    node.indexes = RwLock::new(node.file.load(&meta(11)).unwrap());
    for _ in 0..20 {
        node.checkpoint();
        assert!(node.is_saved());
    }
}

#[test]
fn the_file_size_depends_on_the_live_keys_not_on_the_number_of_changes() {
    let mut node = Node::run(5);
    let key = Key::of(&(1u128, Revision::new(1)));
    let index = node.indexes.read().position(ReceiptsByScope::TABLE).unwrap();
    let before = node.bytes().unwrap().len();
    for checkpoint in 100..400 {
        let slice = node.file.slice(&node.indexes);
        node.changes.push(index, &key, true);
        node.changes.push(index, &key, false);
        node.file.append(slice, Some(&node.changes.take()), &meta(checkpoint));
        node.file.switch().unwrap();
    }
    let after = node.bytes().unwrap().len();
    assert!(after < 2 * before, "{before} bytes became {after}");
}

#[test]
fn a_mismatched_truncated_or_damaged_index_file_is_not_used() {
    let node = Node::run(3);
    let dir = &node.file.dir;
    let whole = node.bytes().unwrap();
    assert!(node.is_saved() && read(dir, &meta(3)).is_none());
    let is_used = |bytes: &[u8]| {
        dir.disk.create(&dir.file(INDEX_FILE)).unwrap().write_at(0, bytes).unwrap();
        read(dir, &meta(2)).is_some()
    };
    assert!(is_used(&whole));
    for at in 0..whole.len() {
        let mut damaged = whole.clone();
        damaged[at] ^= 1 << (at % 8);
        assert!(!is_used(&damaged) && !is_used(&whole[..at]), "byte {at}");
    }
}

#[test]
fn the_index_file_is_deleted_on_a_full_disk_and_rewritten_later() {
    const ENOSPC: i32 = 28;
    let mut node = Node::run(5);
    node.disk.fail_call(node.disk.calls() + 1, ENOSPC);
    node.checkpoint();
    assert!(node.disk.has_failed());
    assert_eq!(node.bytes(), None);
    (0..15).for_each(|_| node.checkpoint());
    assert!(node.is_saved());
}
