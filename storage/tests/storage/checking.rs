//! When the state file's page checksums are verified: before a node starts, or in the background.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use firstcome_domain::order::Order;
use firstcome_domain::{OrderId, View as _};
use firstcome_sim_disk::SimDisk;
use firstcome_storage::{DataDir, Error, Log, PageCheck, State};

use crate::apply::Store;
use crate::shop::{LOG, STATE, Stream, done, entries, file, sim_path};

/// Returns the disk of a stopped node with some orders.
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

/// Like `left`, but with a damaged page.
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
fn damage_is_detected_at_startup_if_verification_is_on_and_otherwise_at_the_first_checkpoint() {
    for is_closed in [true, false] {
        let disk = damaged(is_closed);
        assert!(is_damage(&open(&disk, true)));
        // Every start detects the damage again, because the failed checkpoint overwrote nothing.
        for _ in 0..3 {
            let state = start(&open(&disk, false).unwrap());
            assert!(is_damage(&state.checkpoint()), "it is noticed");
            assert!(is_damage(&state.checkpoint()), "and the state does not go on");
        }
    }
}

/// The flipped bit is in an encrypted address, so the row would decode.
#[test]
fn reading_a_damaged_row_fails_even_before_the_background_check_reaches_it() {
    for is_closed in [true, false] {
        let state = start(&open(&damaged(is_closed), false).unwrap());
        assert!(is_damage(&state.read(|view| view.rows::<Order>(OrderId::new(0), 300))));
    }
}

/// A business rule treats a missing row that it needs as a bug, and panics.
#[test]
fn a_reader_panic_caused_by_corruption_is_reported_as_damage() {
    let state = start(&open(&damaged(false), false).unwrap());
    let read = state.read(|view| assert!(!view.rows::<Order>(OrderId::new(0), 300).is_empty()));
    assert!(is_damage(&read), "{read:?}");
}

#[test]
fn the_background_check_finds_damage_in_unread_pages() {
    let dir = open(&damaged(false), false).unwrap();
    let state = State::open(&dir, STATE, Log::open_inline(&dir, LOG).unwrap()).unwrap();
    let (sender, failure) = mpsc::channel();
    state.on_failure(Box::new(move |error| drop(sender.send(error.to_string()))));
    let failure = failure.recv_timeout(Duration::from_secs(30)).unwrap();
    assert!(failure.contains("does not match its checksum"), "{failure}");
}

#[test]
fn reading_a_snapshot_fails_with_a_damage_error_if_a_row_is_corrupt() {
    let state = start(&open(&damaged(false), false).unwrap());
    let mut reader = state.snapshot().unwrap();
    let chunks: Result<Vec<_>, _> =
        std::iter::from_fn(|| reader.next_chunk().transpose()).collect();
    assert!(is_damage(&chunks));
}
