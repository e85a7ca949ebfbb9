//! A state whose disk fails calls the failure hook once, and then returns an error to every caller.

use std::sync::Arc;
use std::sync::mpsc;

use firstcome_domain::View as _;
use firstcome_domain::id::OrderId;
use firstcome_domain::kernel::key::Key;
use firstcome_domain::order::Order;
use firstcome_sim_disk::SimDisk;
use firstcome_storage::{DataDir, Error, Log, State, StateOptions};

use crate::apply::Store;
use crate::shop::{LOG, STATE, Stream, file, identity, meta, refused, sim_path};

/// A first checkpoint creates, writes and syncs `live-indexes.new` before it gets to the rows.
const INDEX_FILE_CALLS: u64 = 3;

#[test]
fn after_a_failed_checkpoint_every_further_operation_on_the_state_fails() {
    let mut stream = Stream::new(1);
    let store = Store::new();
    for _ in 0..30 {
        store.apply(&stream.entry());
    }
    let (sender, receiver) = mpsc::channel();
    store.state.on_failure(Box::new(move |error| {
        sender.send(error.to_string()).unwrap_or_default();
    }));
    store.disk.fail_call(store.disk.calls() + INDEX_FILE_CALLS + 3, 28);
    refused(store.state.checkpoint(), "code: 28");
    assert!(receiver.try_recv().unwrap().contains("state.redb"));
    refused(store.state.read(|_| ()), "code: 28");
    refused(store.state.apply(&[stream.entry()], meta(31)), "code: 28");
    refused(store.state.checkpoint(), "code: 28");
    refused(store.state.snapshot().map(drop), "code: 28");
    refused(store.state.receive().map(drop), "code: 28");
    assert!(receiver.try_recv().is_err(), "the hook is called once");
}

/// The checkpoint thread fails in the background, so no caller is there to get the error.
#[test]
fn a_background_checkpoint_failure_calls_the_failure_hook() {
    let disk = SimDisk::new();
    let dir = DataDir::create_on(Arc::new(disk.clone()), &sim_path(), &identity()).unwrap();
    let log = Log::open_inline(&dir, LOG).unwrap();
    let options = StateOptions { checkpoint_bytes: 1, ..STATE };
    let state = State::open(&dir, options, log).unwrap();
    let (sender, receiver) = mpsc::channel();
    state.on_failure(Box::new(move |_| sender.send(()).unwrap_or_default()));
    disk.fail_call(disk.calls() + INDEX_FILE_CALLS + 3, 5);
    let mut stream = Stream::new(1);
    let mut outcome = Ok(Vec::new());
    for revision in 1..50 {
        outcome = state.apply(&[stream.entry()], meta(revision));
        if outcome.is_err() {
            break;
        }
    }
    receiver.recv().unwrap();
    if outcome.is_ok() {
        outcome = state.apply(&[stream.entry()], meta(50));
    }
    refused(outcome, "code: 5");
    refused(state.close(), "code: 5");
}

/// Reading a damaged row must give an error, never a command outcome.
#[test]
fn applying_a_command_that_reads_a_corrupt_row_returns_an_error_instead_of_an_outcome() {
    use redb::{ReadableDatabase, ReadableTable, TableDefinition};
    let home = tempfile::tempdir().unwrap();
    let path = home.path().join("n7");
    let mut stream = Stream::new(2);
    let entries: Vec<_> = (0..80).map(|_| stream.entry()).collect();
    {
        let dir = DataDir::create(&path, &identity()).unwrap();
        let log = Log::open_inline(&dir, LOG).unwrap();
        let state = State::open_inline(&dir, STATE, log).unwrap();
        state.apply(&entries, meta(80)).unwrap();
        state.close().unwrap();
    }
    let pools: TableDefinition<&[u8], &[u8]> = TableDefinition::new("pools");
    let db = redb::Database::open(path.join("state.redb")).unwrap();
    let keys: Vec<Vec<u8>> = {
        let table = db.begin_read().unwrap().open_table(pools).unwrap();
        table.iter().unwrap().map(|row| row.unwrap().0.value().to_vec()).collect()
    };
    let txn = db.begin_write().unwrap();
    for key in &keys {
        txn.open_table(pools).unwrap().insert(key.as_slice(), [1, 2].as_slice()).unwrap();
    }
    txn.commit().unwrap();
    drop(db);
    let dir = DataDir::open(&path).unwrap();
    let log = Log::open_inline(&dir, LOG).unwrap();
    let state = State::open_inline(&dir, STATE, log).unwrap();
    let mut stopped = false;
    for _ in 0..200 {
        let entry = stream.entry();
        let revision = entry.stamp.revision.get();
        if let Err(error) = state.apply(&[entry], meta(revision)) {
            assert!(error.to_string().contains("pools"), "{error}");
            stopped = true;
            break;
        }
    }
    assert!(stopped, "no command read a pool");
    refused(state.read(|_| ()), "pools");
}

/// Story: every start read all orders that there ever were, 81 s for 9.6 million.
#[test]
fn startup_does_not_read_finished_orders() {
    let home = tempfile::tempdir().unwrap();
    let path = home.path().join("n7");
    let mut stream = Stream::new(2);
    let entries: Vec<_> = (0..600).map(|_| stream.entry()).collect();
    let dir = DataDir::create(&path, &identity()).unwrap();
    let log = Log::open_inline(&dir, LOG).unwrap();
    let state = State::open_inline(&dir, STATE, log).unwrap();
    state.apply(&entries, meta(600)).unwrap();
    let orders = state.read(|view| view.rows::<Order>(OrderId::new(0), 600)).unwrap();
    state.close().unwrap();
    drop((state, dir));
    let (ended, ongoing): (Vec<_>, Vec<_>) =
        orders.iter().partition(|order| order.status.is_terminal());
    assert!(ended.len() > 10 && ongoing.len() > 10, "{} of {}", ended.len(), orders.len());
    let damage = |orders: &[&Arc<Order>]| {
        let db = redb::Database::open(path.join("state.redb")).unwrap();
        let txn = db.begin_write().unwrap();
        let table = redb::TableDefinition::<&[u8], &[u8]>::new("orders");
        for order in orders {
            let key = Key::of(&order.id);
            txn.open_table(table).unwrap().insert(key.as_slice(), [1, 2].as_slice()).unwrap();
        }
        txn.commit().unwrap();
    };
    let start = || {
        let dir = DataDir::open(&path).unwrap();
        let log = Log::open_inline(&dir, LOG).unwrap();
        State::open_inline(&dir, STATE, log).map(drop)
    };
    damage(&ended);
    start().unwrap();
    damage(&ongoing[..1]);
    refused(start(), "orders");
}

/// A callback that panics takes the log thread with it; nobody may wait forever for it.
#[test]
fn log_operations_fail_instead_of_hanging_after_the_log_thread_panics() {
    let disk = SimDisk::new();
    let dir = DataDir::create_on(Arc::new(disk), &sim_path(), &identity()).unwrap();
    let log = Log::open(&dir, LOG).unwrap();
    log.append(crate::shop::entries(0..3, 1), Box::new(|_| panic!("a bug in a callback")));
    let (vote, voted) = crate::shop::done();
    log.save_vote(bytes::Bytes::from_static(b"vote"), vote);
    // The vote may have been committed together with the append, before its callback panicked.
    assert!(voted.recv().is_err() || log.wait_durable().is_err());
    while log.wait_durable().is_ok() {
        std::thread::yield_now();
    }
    assert!(log.read(0..1, 1).is_err());
}

/// Story: redb asserts that pages are consistent, also while it writes. A node with flipped bits
/// exited with 70 (bug) instead of 65 (damaged), because panics were only caught while opening and
/// deciding (found by flipping bits under load). Here the bits are flipped right after the
/// directory was checked.
///
/// If the pages that track free space are hit, redb 4.6 may panic again while it unwinds, which
/// aborts the process. Nothing can catch that; this command stream does not trigger it.
#[test]
fn inconsistent_pages_found_during_a_write_are_reported_as_damage_not_as_a_bug() {
    let mut refused = 0;
    let mut kept = 0;
    for seed in 0..40 {
        let mut stream = Stream::new(34);
        let store = Store::new();
        for _ in 0..300 {
            store.apply(&stream.entry());
        }
        store.state.checkpoint().unwrap();
        let disk = store.disk.copy();
        drop(store);
        let dir = DataDir::open_on(Arc::new(disk.clone()), &sim_path()).unwrap();
        let mut places = Stream::new(seed);
        disk.damage(&file("state.redb"), |bytes| {
            for _ in 0..24 {
                let place = usize::try_from(places.below(bytes.len() as u64)).unwrap();
                bytes[place] ^= 1 << places.below(8);
            }
        })
        .unwrap();
        match go_on(&dir, &mut stream) {
            Ok(()) => kept += 1,
            // A damaged row that still decodes may violate an invariant before the damage is
            // detected.
            Err(Error::Corrupt { .. } | Error::Invariant(_)) => refused += 1,
            // A flipped version byte looks like data from another release. Only the page checksum
            // could show that it is damage.
            Err(Error::Foreign { detail, .. }) if detail.contains(", version ") => refused += 1,
            Err(other) => panic!("seed {seed}: {other:?}"),
        }
    }
    assert!(refused > 5 && kept > 0, "{refused} refused, {kept} went on");
}

/// Opens the files, applies 99 more entries, and saves a checkpoint.
fn go_on(dir: &DataDir, stream: &mut Stream) -> Result<(), Error> {
    let log = Log::open_inline(dir, LOG)?;
    let state = State::open_inline(dir, STATE, log)?;
    for revision in 301..400 {
        state.apply(&[stream.entry()], meta(revision))?;
    }
    state.checkpoint().map(drop)
}
