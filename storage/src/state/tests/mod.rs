//! Tests of the backlog: its counter equals the unsaved bytes, and apply waits only while they are
//! too many. Also tests that old versions are kept only while readers need them.

use std::ops::Bound;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::time::Duration;

use firstcome_domain::command::{
    Action, Actor, OrderCancel, OrderCreate, ProductCreate, RequestedLine, Role,
};
use firstcome_domain::journal::Journal;
use firstcome_domain::journal::row::{ReceiptsByScope, Retention};
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::kernel::key::Key;
use firstcome_domain::kernel::row::{Index as _, Row as _};
use firstcome_domain::order::row::OrdersByPool;
use firstcome_domain::product::row::ProductsByName;
use firstcome_domain::stock::{Pool, PoolId};
use firstcome_domain::value::{Currency, Millis, Money};
use firstcome_domain::{OrderId, ProductId, UserId, View as _};
use firstcome_testing::fixture;

use super::*;
use crate::dir::{INDEX_FILE, IdentityState};
use crate::disk::sim::{Policy, SimDisk};
use crate::inspect::Inspection;
use crate::memory::memtable::NEWEST;
use crate::{Identity, LogOptions};

mod buyers;

/// Longest wait for anything in these tests.
const DEADLINE: Duration = Duration::from_secs(30);

/// Checkpoints only when asked.
const OPTIONS: StateOptions = StateOptions {
    cache_bytes: 1 << 20,
    checkpoint_interval: Duration::from_hours(1),
    checkpoint_bytes: usize::MAX,
};

fn directory() -> DataDir {
    directory_on(SimDisk::new())
}

pub(super) fn identity() -> Identity {
    Identity {
        format: 1,
        cluster_uuid: "0192f0c1-2345-7abc-8def-0123456789ab".into(),
        incarnation: 0,
        node_id: 7,
        name: "n7".into(),
        state: IdentityState::Active,
        first_level: None,
    }
}

pub(super) fn directory_on(disk: SimDisk) -> DataDir {
    DataDir::create_on(Arc::new(disk), "/data".as_ref(), &identity()).unwrap()
}

/// A new product at each revision.
fn product(revision: u64) -> Committed {
    let price = Money { amount: 100, currency: Currency::new("KRW").unwrap() };
    let action = Action::ProductCreate(ProductCreate {
        name: "cup".into(),
        no_shipping: true,
        price,
        ..fixture::product(ProductId::new(u128::from(revision)), 1000)
    });
    let actor = Actor::User { id: UserId::new(1), role: Role::Admin };
    let stamp = Stamp { revision: Revision::new(revision), now: Millis::new(0) };
    Committed { stamp, command: Some(Command::new(actor, action)) }
}

fn apply(state: &State, revision: u64) {
    state.apply(&[product(revision)], Bytes::from_static(b"meta")).unwrap();
}

fn counted(state: &State) -> usize {
    state.shared().unsaved_bytes.load(Ordering::Relaxed)
}

/// Story: the counter still included rows that a snapshot had saved or replaced, and apply waited
/// for a checkpoint that had nothing to do.
#[test]
fn the_unsaved_byte_count_is_zero_after_a_checkpoint_or_after_taking_or_installing_a_snapshot() {
    let dir = directory();
    let log = Log::open_inline(&dir, LogOptions::default()).unwrap();
    let state = State::open_inline(&dir, OPTIONS, log).unwrap();
    apply(&state, 1);
    let one = counted(&state);
    assert!(one > 0, "a product is not counted");
    apply(&state, 2);
    assert!(counted(&state) > one, "a second product is not counted");
    state.checkpoint().unwrap();
    assert_eq!(counted(&state), 0, "after a checkpoint");

    apply(&state, 3);
    assert!(counted(&state) > 0);
    let mut reader = state.snapshot().unwrap();
    assert_eq!(counted(&state), 0, "after a snapshot went out");

    // Install that snapshot on a state that is at the same revision and has unsaved rows.
    let other = directory();
    let log = Log::open_inline(&other, LogOptions::default()).unwrap();
    let behind = State::open_inline(&other, OPTIONS, log).unwrap();
    apply(&behind, 1);
    assert!(counted(&behind) > 0);
    let mut writer = behind.receive().unwrap();
    while let Some(chunk) = reader.next_chunk().unwrap() {
        writer.write_chunk(&chunk).unwrap();
    }
    behind.install(writer).unwrap();
    assert_eq!(counted(&behind), 0, "after a snapshot came in");
    assert_eq!(behind.applied().revision, Some(Revision::new(3)));
}

/// Story: apply wrote the counter after it had released the rows, so it could overwrite the counter
/// of a checkpoint in between. The rows then counted as unsaved although all of them were saved.
#[test]
fn the_unsaved_byte_count_stays_exact_during_concurrent_applies_and_checkpoints() {
    const ENTRIES: u64 = 1000;
    let dir = directory();
    let log = Log::open_inline(&dir, LogOptions::default()).unwrap();
    let options = StateOptions { checkpoint_bytes: 1, ..OPTIONS };
    let state = State::open(&dir, options, log).unwrap();
    let applying = AtomicBool::new(true);
    let mut looks = 0;
    let mut full = 0;
    std::thread::scope(|scope| {
        scope.spawn(|| {
            for revision in 1..=ENTRIES {
                apply(&state, revision);
            }
            applying.store(false, Ordering::Relaxed);
        });
        while applying.load(Ordering::Relaxed) {
            let applier = state.shared().applier.lock();
            let unsaved = applier.layers.active.read().bytes();
            assert_eq!(counted(&state), unsaved);
            looks += 1;
            full += u64::from(unsaved > 0);
        }
    });
    assert!(looks > 100 && full > 0, "{looks} looks, {full} of them at unsaved rows");
}

/// A slow disk: one checkpoint is in progress, so the rows applied since then pile up.
#[test]
fn apply_blocks_when_unsaved_bytes_exceed_the_limit_and_resumes_after_a_checkpoint() {
    let dir = directory();
    let log = Log::open_inline(&dir, LogOptions::default()).unwrap();
    let options = StateOptions { checkpoint_bytes: 1, ..OPTIONS };
    let state = State::open(&dir, options, log).unwrap();
    // Every checkpoint takes this lock first, so holding it blocks them.
    let saving = state.shared().saved.lock();
    assert!(state.has_room());
    apply(&state, 1);
    assert!(!state.has_room(), "{} bytes are unsaved", counted(&state));
    let (applied, waited) = mpsc::channel();
    std::thread::scope(|scope| {
        scope.spawn(|| {
            apply(&state, 2);
            applied.send(()).unwrap();
        });
        let early = waited.recv_timeout(Duration::from_millis(300));
        assert!(early.is_err(), "apply went on with a full backlog");
        assert_eq!(state.applied().revision, Some(Revision::new(1)));
        drop(saving);
        waited.recv_timeout(DEADLINE).expect("apply goes on when there is room");
    });
    assert_eq!(state.checkpoint().unwrap().revision, Some(Revision::new(2)));
    assert!(state.has_room());
}

/// Entries that make a product with stock, and then order and cancel in turn, all on its pool.
fn orders(revisions: std::ops::Range<u64>) -> impl Iterator<Item = Committed> {
    revisions.map(|revision| {
        let stamp = Stamp { revision: Revision::new(revision), now: Millis::new(0) };
        let customer = UserId::new(u128::from(revision / 2));
        let actor = Actor::User { id: customer, role: Role::Customer };
        let id = OrderId::new(u128::from(revision / 2));
        let target = PoolId::Product(ProductId::new(1));
        let action = if revision % 2 == 0 {
            let lines = vec![RequestedLine { target, quantity: 1 }];
            Action::OrderCreate(OrderCreate {
                id,
                lines,
                address: None,
                expected_total: None,
                pass: Pass::default(),
            })
        } else {
            Action::OrderCancel(OrderCancel { id })
        };
        Committed { stamp, command: Some(Command::new(actor, action)) }
    })
}

/// Returns the most old versions kept for any row. Here that is the pool, which every entry writes.
fn older(state: &State) -> usize {
    let applier = state.shared().applier.lock();
    let active = applier.layers.active.read();
    active.older().max().unwrap_or(0)
}

/// Returns the number of undo records for added or removed keys, which older readers need.
fn undo_records(state: &State) -> usize {
    state.shared().applier.lock().layers.live.read().undo_records()
}

/// Every entry writes the pool, and puts an order into indexes in memory or takes it out.
#[test]
fn old_row_versions_are_kept_only_while_an_open_view_can_read_them() {
    let dir = directory();
    let log = Log::open_inline(&dir, LogOptions::default()).unwrap();
    let state = State::open_inline(&dir, OPTIONS, log).unwrap();
    apply(&state, 1);
    let apply_each = |revisions: std::ops::Range<u64>| {
        for entry in orders(revisions) {
            let revision = entry.stamp.revision;
            state.apply(&[entry], Bytes::from(revision.to_string())).unwrap();
        }
    };
    apply_each(2..1002);
    assert_eq!(older(&state), 1, "without a reader: the published version");
    assert!(undo_records(&state) < 20, "{} notes without a reader", undo_records(&state));
    let view = state.view().unwrap();
    let pool = view.get::<Pool>(PoolId::Product(ProductId::new(1)));
    apply_each(1002..2002);
    assert!(older(&state) > 900, "{} versions under a reader", older(&state));
    assert!(undo_records(&state) > 900, "{} notes under a reader", undo_records(&state));
    assert_eq!(view.get::<Pool>(PoolId::Product(ProductId::new(1))), pool);
    drop(view);
    apply_each(2002..2004);
    assert_eq!(older(&state), 1, "after the reader");
    assert!(undo_records(&state) < 20, "{} notes after the reader", undo_records(&state));
    // One call with many entries: no reader can see the revisions inside it.
    state.apply(&orders(2004..3004).collect::<Vec<_>>(), Bytes::new()).unwrap();
    assert_eq!(older(&state), 1, "in one call");
}

/// Story: apply failed in the middle of a call, while a checkpoint waited for its rows. The
/// checkpoint would have saved half of the call's changes without the Raft log position, and the
/// node could not have started again.
#[test]
fn a_checkpoint_saves_nothing_from_a_failed_apply() {
    let dir = directory();
    let log = Log::open_inline(&dir, LogOptions::default()).unwrap();
    let state = State::open_inline(&dir, OPTIONS, log).unwrap();
    let result = state.apply(&[product(1), product(1)], Bytes::from_static(b"meta"));
    assert!(matches!(result, Err(Error::Invariant(_))), "{result:?}");
    // A checkpoint that passed its poison check before apply failed.
    let mut saved = state.shared().saved.lock();
    let result = state.shared().save(&mut saved);
    assert!(matches!(result, Err(Error::Invariant(_))), "{result:?}");
    let meta = load_meta(&saved.db, &state.shared().path).unwrap();
    assert_eq!(meta.revision, None);
}

/// Story: apply had checked that the state was not poisoned, but was not waiting yet. It missed the
/// notification and waited until the node stopped.
#[test]
fn the_apply_thread_does_not_miss_a_storage_failure_that_occurs_just_before_it_goes_to_sleep() {
    let dir = directory();
    let log = Log::open_inline(&dir, LogOptions::default()).unwrap();
    let state = State::open_inline(&dir, OPTIONS, log).unwrap();
    let shared = state.shared();
    std::thread::scope(|scope| {
        let mut wake = shared.wake.lock();
        assert!(shared.check().is_ok());
        let failing = scope.spawn(|| shared.fail(Error::Invariant("a test".into())));
        while shared.check().is_ok() {
            std::thread::yield_now();
        }
        // A notification without the lock would be sent about now, before anybody waits.
        for _ in 0..1000 {
            if failing.is_finished() {
                break;
            }
            std::thread::yield_now();
        }
        assert!(!shared.taken.wait_for(&mut wake, DEADLINE).timed_out(), "nobody woke it");
    });
}

/// Story: a start decoded the whole journal for its receipts, though retention had dropped those of
/// all but the last day.
#[test]
fn startup_does_not_decode_journal_rows_whose_idempotency_records_have_expired() {
    let dir = directory();
    let log = Log::open_inline(&dir, LogOptions::default()).unwrap();
    let open = || State::open_inline(&dir, OPTIONS, log.clone());
    let state = open().unwrap();
    apply(&state, 1);
    apply(&state, 2);
    state.checkpoint().unwrap();
    drop(state);
    dir.locked().disk.remove(&dir.locked().file(INDEX_FILE)).unwrap();
    let path = dir.locked().file(STATE_FILE);
    let put = |table: TableId, key: Key, bytes: &[u8]| {
        let handle = dir.locked().disk.open(&path).unwrap();
        let db = file::open(CoalescingBackend::new(handle), &path, OPTIONS.cache_bytes).unwrap();
        let txn = db.begin_write().unwrap();
        let definition = table::find(table).unwrap().definition();
        txn.open_table(definition).unwrap().insert(key.as_slice(), bytes).unwrap();
        txn.commit().unwrap();
    };
    let journal = |revision: u64| Key::of(&Revision::new(revision));
    let mark = |revision: u64| {
        let retention = Retention { receipts: Revision::new(revision), ..Retention::default() };
        codec::encode_at(&retention, Level::FIRST)
    };
    // Rows that cannot be decoded show which rows are read.
    put(Journal::TABLE, journal(1), &[]);
    assert!(matches!(open().map(drop), Err(Error::Corrupt { .. })), "without a mark, all are read");
    put(Retention::TABLE, Key::EMPTY, &mark(1));
    drop(open().unwrap());
    put(Journal::TABLE, journal(2), &[]);
    assert!(matches!(open().map(drop), Err(Error::Corrupt { .. })), "it is not behind the mark");
}

/// An index with too many keys to hold in memory is built in several passes. Covers both packed
/// indexes (many keys per row) and unpacked ones.
#[test]
fn an_index_built_in_several_passes_equals_one_built_in_a_single_pass() {
    let dir = directory();
    let log = Log::open_inline(&dir, LogOptions::default()).unwrap();
    let state = State::open_inline(&dir, OPTIONS, log).unwrap();
    for revision in 1..=20 {
        apply(&state, revision);
    }
    state.apply(&orders(22..80).collect::<Vec<_>>(), Bytes::new()).unwrap();
    state.checkpoint().unwrap();
    let shared = state.shared();
    let saved = state.shared().saved.lock();
    let keys = |index: table::Table| {
        let layers = Layers::over(BaseLayer::open(&saved.db, &shared.path).unwrap());
        let all = Bound::Unbounded;
        let up = crate::memory::range::Direction::Ascending;
        let mut scan = layers.scan(index, all, all, up, NEWEST).unwrap();
        std::iter::from_fn(|| scan.next_row().unwrap()).map(|(key, _)| key).collect::<Vec<_>>()
    };
    for index in [ProductsByName::TABLE, OrdersByPool::TABLE] {
        let index = table::find(index).unwrap();
        let before = keys(index);
        assert!(before.len() >= 20, "{}", before.len());
        for keys_max in [1, 7, before.len() - 1, before.len()] {
            let layers = Layers::over(BaseLayer::open(&saved.db, &shared.path).unwrap());
            let txn = crate::db::stored::begin_durable(&saved.db, &shared.path).unwrap();
            txn.delete_table(index.definition()).unwrap();
            reindex::build_index(&layers, &txn, index, keys_max).unwrap();
            txn.commit().unwrap();
            assert_eq!(keys(index), before, "{} by {keys_max}", index.name);
        }
    }
}

fn live_keys(state: &State) -> Vec<Key> {
    let live = Arc::clone(&state.shared().applier.lock().layers.live);
    live.read().sets().flat_map(|set| set.up_from(Bound::Unbounded)).collect()
}

fn start(disk: &SimDisk, verify: bool) -> State {
    let disk = Arc::new(disk.clone());
    let path = "/data".as_ref();
    let dir = DataDir::open_lazy(disk, path, &PageCheck::default(), verify).unwrap();
    let log = Log::open_inline(&dir, LogOptions::default()).unwrap();
    State::open_inline(&dir, StateOptions { checkpoint_bytes: 2_000, ..OPTIONS }, log).unwrap()
}

/// A key that no row produces shows whether a start loaded the indexes or rebuilt them.
#[test]
fn a_start_after_a_crash_uses_the_saved_indexes_unless_it_is_told_to_verify() {
    let disk = SimDisk::new().running();
    drop(directory_on(disk.clone()));
    let state = start(&disk, false);
    let mark = Key::of(&(1u128, Revision::new(1)));
    state.shared().applier.lock().layers.live.write().fill(ReceiptsByScope::TABLE, &mark);
    apply(&state, 1);
    for entry in orders(2..120).filter(|entry| entry.stamp.revision.get() % 4 != 1) {
        state.apply(&[entry], Bytes::new()).unwrap();
    }
    state.checkpoint().unwrap();
    let mut keys = live_keys(&state);
    state.apply(&orders(120..121).collect::<Vec<_>>(), Bytes::new()).unwrap();
    let disk = disk.crash_now(Policy::DropUnsynced);
    assert_eq!(live_keys(&start(&disk.copy(), false)), keys);

    let inspection = Inspection::open_on(Arc::new(disk.copy()), "/data".as_ref()).unwrap();
    let findings = inspection.check().unwrap();
    assert!(findings.iter().any(|it| it.detail.contains(INDEX_FILE)), "{findings:?}");

    keys.retain(|key| *key != mark);
    assert_eq!(live_keys(&start(&disk, true)), keys);
}

/// If the rebuilt indexes were not saved, the next start would have to rebuild them again.
#[test]
fn a_clean_shutdown_saves_the_indexes_that_were_rebuilt_at_startup() {
    let disk = SimDisk::new();
    drop(directory_on(disk.clone()));
    let state = start(&disk, false);
    apply(&state, 1);
    state.apply(&orders(2..400).step_by(2).collect::<Vec<_>>(), Bytes::new()).unwrap();
    drop(state);
    let state = start(&disk, true);
    state.close().unwrap();
    let meta = state.shared().applier.lock().meta.clone();
    assert!(index_file::read(&state.shared().locked, &meta).is_some());
}
