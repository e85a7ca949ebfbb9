//! Real files that change under a running store, and damage in old parts of its log.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use firstcome_domain::order::Order;
use firstcome_domain::stock::PoolId;
use firstcome_domain::{OrderId, View as _};
use firstcome_sim_disk::SimDisk;
use firstcome_storage::dir::bad_blocks;
use firstcome_storage::log::Mark;
use firstcome_storage::state::Scrub;
use firstcome_storage::{DataDir, Error, Log, LogOptions, State, StateOptions};
use redb::ReadableTable as _;

use crate::shop::{
    LOG, STATE, buy, committed, create_product, done, entries, file, identity, product, sim_path,
};

const ORDERS: u64 = 100;
/// The encrypted address of every order. A row still decodes with a wrong bit in it.
const ADDRESS: &[u8] = &[9; 64];

struct Store {
    state: State,
    log: Log,
}

impl Store {
    fn open(home: &Path) -> Result<Self, Error> {
        Self::of(&DataDir::open(home)?)
    }

    fn of(dir: &DataDir) -> Result<Self, Error> {
        let log = Log::open_inline(dir, LogOptions { segment_bytes: 4096, ..LOG })?;
        let state = State::open_inline(dir, StateOptions { cache_bytes: 0, ..STATE }, log.clone())?;
        Ok(Self { state, log })
    }

    fn filled() -> (tempfile::TempDir, Self) {
        firstcome_fault::install_for_prove();
        let home = tempfile::tempdir().unwrap();
        DataDir::create(home.path(), &identity()).unwrap();
        let store = Self::open(home.path()).unwrap();
        store.fill();
        (home, store)
    }

    /// Adds a vote, a product and orders, and saves a checkpoint.
    fn fill(&self) {
        self.log.save_vote("the vote".into(), done().0);
        self.log.append(entries(0..1, 1), done().0);
        self.state.apply(&[committed(0, 0, Some(create_product(1, 9_000)))], "".into()).unwrap();
        (1..=ORDERS).for_each(|index| self.order(index, 1));
        self.state.checkpoint().unwrap();
    }

    fn order(&self, index: u64, units: u32) {
        self.log.append(entries(index..index + 1, 1), done().0);
        let order = buy(index.into(), index.into(), PoolId::Product(product(1)), units, None);
        self.state.apply(&[committed(index, 0, Some(order))], "".into()).unwrap();
    }

    fn orders(&self) -> Result<u64, Error> {
        self.state.read(|view| view.rows::<Order>(OrderId::new(0), 1_000).len() as u64)
    }

    fn scrub(&self) -> Result<(), Error> {
        let mut step = Scrub::default();
        while let Some((next, _)) = self.state.scrub(step)? {
            step = next;
        }
        Ok(())
    }

    fn snapshot(&self) -> Result<(), Error> {
        let mut reader = self.state.snapshot()?;
        while reader.next_chunk()?.is_some() {}
        Ok(())
    }
}

/// Flips a bit, in place, wherever the file has `text`.
fn flip(path: &Path, text: &[u8]) {
    let bytes = fs::read(path).unwrap();
    let file = File::options().write(true).open(path).unwrap();
    for (at, _) in bytes.windows(text.len()).enumerate().filter(|(_, part)| *part == text) {
        file.write_all_at(&[text[1] ^ 1], at as u64 + 1).unwrap();
    }
}

fn segments(home: &Path) -> Vec<PathBuf> {
    (1..99).map(|number| home.join(format!("log.{number:08}"))).filter(|it| it.exists()).collect()
}

fn flip_entry(home: &Path, index: u64) {
    for file in segments(home) {
        flip(&file, format!("entry {index} of").as_bytes());
    }
}

#[track_caller]
fn assert_damage<T>(result: Result<T, Error>) {
    let error = result.err();
    assert!(matches!(error, Some(Error::Corrupt { .. })), "{error:?}");
}

#[test]
fn a_page_corrupted_on_disk_after_a_successful_read_fails_the_next_read() {
    for restarts in [false, true] {
        let (home, mut store) = Store::filled();
        if restarts {
            drop(store);
            store = Store::open(home.path()).unwrap();
        }
        assert_eq!(store.orders().unwrap(), ORDERS);
        flip(&home.path().join("state.redb"), ADDRESS);
        assert_damage(store.orders());
    }
}

#[test]
fn a_scrub_finds_damage_in_data_that_is_never_read() {
    let (home, store) = Store::filled();
    store.scrub().unwrap();
    assert_eq!(store.log.end_of_damage(), None);
    flip_entry(home.path(), 5);
    store.scrub().unwrap();
    assert_eq!(store.log.last_unreadable(), Some(5));
    flip(&home.path().join("state.redb"), ADDRESS);
    assert_damage(store.scrub());
}

#[test]
fn an_unreadable_disk_block_fails_a_scrub_only_if_the_block_holds_rows() {
    let disk = SimDisk::new();
    let state = file("state.redb");
    let dir = DataDir::create_on(Arc::new(disk.clone()), &sim_path(), &identity()).unwrap();
    let store = Store::of(&dir).unwrap();
    store.fill();
    assert!(bad_blocks::find(&disk, &sim_path()).is_none());

    let bytes = disk.bytes_of(&state).unwrap();
    let free = bytes.chunks(4096).rposition(|block| block == [0; 4096]).unwrap() as u64 * 4096;
    disk.fail_reads(&state, free..free + 1).unwrap();
    disk.fail_reads(&file("log.00000001"), 0..1).unwrap();
    store.scrub().unwrap();
    assert!(store.log.end_of_damage().is_some());

    let used = bytes.windows(ADDRESS.len()).position(|part| part == ADDRESS).unwrap() as u64;
    disk.fail_reads(&state, used..used + 1).unwrap();
    assert!(matches!(store.scrub(), Err(Error::Io { .. })));
    assert!(bad_blocks::find(&disk, &sim_path()).is_some());
}

#[test]
fn a_scrub_reports_no_false_damage_during_concurrent_checkpoints_and_log_purges() {
    let (_home, store) = Store::filled();
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            for index in ORDERS + 1..2 * ORDERS {
                store.order(index, 1);
                store.state.checkpoint().unwrap();
                store.log.purge(Mark { index: index - 50, bytes: "".into() }, done().0);
            }
        });
        while !writer.is_finished() {
            store.scrub().unwrap();
            assert!(store.state.lost_file().is_none() && store.log.end_of_damage().is_none());
        }
    });
}

#[test]
fn deleting_or_replacing_the_log_or_state_file_of_a_running_store_is_detected() {
    for how in ["deleted", "replaced", "overwritten", "cut short"] {
        for is_log in [true, false] {
            let (home, store) = Store::filled();
            let file = if is_log {
                segments(home.path()).pop().unwrap()
            } else {
                home.path().join("state.redb")
            };
            let old = home.path().join("old");
            fs::copy(&file, &old).unwrap();
            store.order(ORDERS + 1, 1);
            store.state.checkpoint().unwrap();
            assert!(store.state.lost_file().is_none());
            let len = file.metadata().unwrap().len();
            let open = || File::options().write(true).open(&file).unwrap();
            match how {
                "deleted" => fs::remove_file(&file).unwrap(),
                "replaced" => fs::rename(&old, &file).unwrap(),
                "overwritten" => open().write_all_at(&fs::read(&old).unwrap(), 0).unwrap(),
                _ => open().set_len(len - 1).unwrap(),
            }
            store.log.append(entries(ORDERS + 2..ORDERS + 3, 1), done().0);
            let found = store.state.lost_file().map_or_default(|it| it.to_string());
            assert!(found.contains(how), "{file:?} was {how}: {found}");
        }
    }
}

#[test]
fn a_running_store_can_still_create_a_snapshot_after_its_directory_is_deleted() {
    let (home, store) = Store::filled();
    home.close().unwrap();
    (ORDERS + 1..2 * ORDERS).for_each(|index| store.order(index, 1));
    store.snapshot().unwrap();
}

/// Release 0.5.0 could copy a damaged row to a new page, which then got a valid checksum.
#[test]
fn a_snapshot_fails_if_its_rows_do_not_match_the_state_hash() {
    let (home, store) = Store::filled();
    drop(store);
    let db = redb::Database::open(home.path().join("state.redb")).unwrap();
    let txn = db.begin_write().unwrap();
    let mut table = txn.open_table(redb::TableDefinition::<&[u8], &[u8]>::new("orders")).unwrap();
    let (key, mut row) = table
        .first()
        .unwrap()
        .map(|(key, row)| (key.value().to_vec(), row.value().to_vec()))
        .unwrap();
    let at = row.windows(ADDRESS.len()).position(|part| part == ADDRESS).unwrap();
    row[at + 1] ^= 1;
    table.insert(&key[..], &row[..]).unwrap();
    drop(table);
    txn.commit().unwrap();
    drop(db);

    let store = Store::open(home.path()).unwrap();
    assert_damage(store.snapshot());
    assert_damage(store.orders());
}

#[test]
fn startup_tolerates_a_damaged_log_entry_only_if_the_checkpoint_already_covers_it() {
    type Damage = fn(&Path);
    let damages: [(Damage, bool); 7] = [
        (|home| flip_entry(home, 3), true),
        (|home| flip_entry(home, ORDERS), true),
        (|home| fs::remove_file(&segments(home)[0]).unwrap(), true),
        (|home| fs::remove_file(&segments(home)[1]).unwrap(), true),
        (|home| fs::write(&segments(home)[1], [0; 100]).unwrap(), true),
        (|home| flip_entry(home, ORDERS + 1), false),
        (|home| segments(home).iter().for_each(|it| flip(it, b"the vote")), false),
    ];
    for (damage, starts) in damages {
        let (home, store) = Store::filled();
        (ORDERS + 1..ORDERS + 3).for_each(|index| store.order(index, 1));
        store.log.restate();
        drop(store);
        damage(home.path());
        if !starts {
            assert_damage(Store::open(home.path()));
            continue;
        }
        // Open the store twice, as if the first start had crashed before purging the damaged
        // entries.
        for _ in 0..2 {
            let Store { log, .. } = Store::open(home.path()).unwrap();
            assert!(log.has_skipped_damage());
            assert_eq!(log.vote().unwrap(), "the vote");
            assert_eq!(
                log.read(ORDERS + 1..u64::MAX, usize::MAX).unwrap(),
                entries(ORDERS + 1..ORDERS + 3, 1)
            );
        }
        Store::open(home.path())
            .unwrap()
            .log
            .purge(Mark { index: ORDERS + 2, bytes: "".into() }, done().0);
        assert!(!Store::open(home.path()).unwrap().log.has_skipped_damage());
    }
}

/// If a bit flip raised the incarnation number, all healthy peers would consider their own data
/// outdated and exit.
#[test]
fn a_bit_flip_in_node_json_is_either_rejected_or_leaves_the_node_identity_unchanged() {
    let home = tempfile::tempdir().unwrap();
    DataDir::create(home.path(), &identity()).unwrap();
    let file = home.path().join("node.json");
    let text = fs::read(&file).unwrap();
    for at in 0..text.len() {
        let mut flipped = text.clone();
        flipped[at] ^= 1;
        fs::write(&file, flipped).unwrap();
        assert!(
            DataDir::open(home.path()).ok().is_none_or(|dir| *dir.identity() == identity()),
            "byte {at}"
        );
    }
}

#[test]
fn orders_of_one_to_ten_units_are_all_applied() {
    let (_home, store) = Store::filled();
    (1..=10).for_each(|units| store.order(ORDERS + u64::from(units), units));
    assert_eq!(store.orders().unwrap(), ORDERS + 10);
}
