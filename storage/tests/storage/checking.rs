//! When the pages of a state are compared with their checksums: before a node works, or beside that.

use std::sync::Arc;

use firstcome_storage::disk::sim::SimDisk;
use firstcome_storage::{DataDir, Disk as _, Error, Log, PageCheck, State};

use crate::apply::Store;
use crate::shop::{LOG, STATE, Stream, done, entries, file, sim_path};

/// What a node with some orders left behind.
fn left(is_closed: bool) -> SimDisk {
    let mut stream = Stream::new(1);
    let store = Store::new();
    for _ in 0..300 {
        store.apply(&stream.entry());
    }
    store.log.append(entries(0..300, 1), done().0);
    store.log.work();
    store.state.checkpoint().unwrap();
    if is_closed {
        store.state.close().unwrap();
    }
    store.disk.copy()
}

/// The same with a damaged page.
fn damaged(is_closed: bool) -> SimDisk {
    let disk = left(is_closed);
    disk.damage(&file("state.redb"), |bytes| flip(bytes)).unwrap();
    disk
}

/// Flips a bit of an address.
fn flip(bytes: &mut [u8]) {
    let place = bytes.windows(40).position(|part| part[1..] == [9; 39]).expect("an order");
    bytes[place + 30] ^= 64;
}

fn open(disk: &SimDisk, verify: bool) -> Result<DataDir, Error> {
    DataDir::open_lazy(Arc::new(disk.clone()), &sim_path(), &PageCheck::default(), verify)
}

fn start(dir: &DataDir) -> State {
    let log = Log::open_inline(dir, LOG).unwrap();
    State::open_inline(dir, STATE, log).unwrap()
}

fn is_damage<T>(result: &Result<T, Error>) -> bool {
    matches!(result, Err(Error::Corrupt { .. }))
}

#[test]
fn a_file_that_was_closed_in_order_is_checked_before_it_is_written() {
    let disk = damaged(true);
    assert!(is_damage(&open(&disk, true)), "a start may ask for the check");
    // The next start notices it as well, because nothing was written over it.
    for _ in 0..3 {
        let dir = open(&disk, false).unwrap();
        let state = start(&dir);
        assert!(is_damage(&state.checkpoint()), "it is noticed");
        assert!(is_damage(&state.checkpoint()), "and the state does not go on");
    }
}

#[test]
fn a_file_that_was_not_closed_is_checked_first() {
    assert!(is_damage(&open(&damaged(false), false)));
}

#[test]
fn a_file_counts_as_closed_until_it_is_written() {
    let disk = left(true);
    let is_closed =
        |disk: &SimDisk| disk.list(&sim_path()).unwrap().unwrap().contains(&"CLOSED".into());
    let state = start(&open(&disk, false).unwrap());
    assert!(is_closed(&disk), "it was only read");
    state.checkpoint().unwrap();
    assert!(!is_closed(&disk));
    state.close().unwrap();
    assert!(is_closed(&disk));
    state.checkpoint().unwrap();
    assert!(!is_closed(&disk), "somebody may write it again");
}

#[test]
fn a_state_that_is_closed_while_it_is_checked_stays_as_it_was() {
    let disk = damaged(true);
    let dir = open(&disk, false).unwrap();
    let state = start(&dir);
    // Nothing was checked yet, and now there is no time for it.
    state.close().unwrap();
    drop((state, dir));
    assert!(is_damage(&start(&open(&disk, false).unwrap()).checkpoint()));
}
