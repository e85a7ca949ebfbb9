use redb::{ReadableDatabase as _, ReadableTable as _};

use super::*;
use crate::db::backend::CoalescingBackend;
use crate::db::file::{Definition, FileIdentity, catch_corruption};
use crate::db::stored::begin_durable;
use crate::disk::sim::SimDisk;

const ROWS: Definition = Definition::new("rows");
const OTHERS: Definition = Definition::new("others");
const COUNT: u32 = 600;

fn path() -> &'static Path {
    Path::new("/data/state.redb")
}

/// Returns the value for `key`. One in 200 spans several pages.
fn value(key: u32) -> Vec<u8> {
    format!("<row {key:04}>").repeat(if key % 200 == 7 { 1_000 } else { 20 }).into_bytes()
}

fn put(db: &Database, table: Definition, keys: Range<u32>) -> Result<(), Error> {
    let txn = begin_durable(db, path())?;
    let write = || -> Result<(), redb::Error> {
        for key in keys {
            txn.open_table(table)?.insert(&key.to_be_bytes()[..], &value(key)[..])?;
        }
        Ok(txn.commit()?)
    };
    write().map_err(|error| redb_error(path(), error))
}

fn get(db: &Database, key: u32) -> Result<Option<Vec<u8>>, Error> {
    let read = || -> Result<_, redb::Error> {
        let row = db.begin_read()?.open_table(ROWS)?.get_owned(&key.to_be_bytes()[..])?;
        Ok(row.map(|row| row.value().to_vec()))
    };
    read().map_err(|error| redb_error(path(), error))
}

/// The disk of a process that was killed after some commits.
fn crashed() -> SimDisk {
    let disk = SimDisk::new();
    disk.make_dir(Path::new("/data")).unwrap();
    let identity = FileIdentity { format: 1, cluster_uuid: "c".into(), node_id: None };
    let db = file::create(disk.create(path()).unwrap(), path(), 1 << 20, &identity).unwrap();
    put(&db, ROWS, 0..COUNT).unwrap();
    put(&db, OTHERS, 1_000..1_100).unwrap();
    put(&db, OTHERS, 1_100..1_200).unwrap();
    disk.copy()
}

fn open(disk: &SimDisk, check: &PageCheck) -> Result<Database, Error> {
    check.open(CoalescingBackend::new(disk.open(path()).unwrap()), path(), 1 << 20)
}

fn with_damaged_row(key: u32) -> SimDisk {
    let disk = crashed();
    let row = value(key);
    let flip = |bytes: &mut Vec<u8>| {
        let at = bytes.windows(row.len()).position(|part| part == row).unwrap();
        bytes[at + 1] ^= 1;
    };
    disk.damage(path(), flip).unwrap();
    disk
}

fn is_damage<T>(result: &Result<T, Error>) -> bool {
    matches!(result, Err(Error::Corrupt { .. }))
}

/// Flips used and unused bytes of every page, including the header and redb's own tables.
#[test]
fn the_page_check_finds_the_same_damage_as_redbs_integrity_check() {
    let whole = crashed();
    let pages = whole.bytes_of(path()).unwrap().len() / 4096;
    let mut found = 0;
    let mut harmless = 0;
    for at in (0..pages).flat_map(|page| [9, 2_000, 4_095].map(|at| page * 4096 + at)).skip(1) {
        let disk = whole.copy();
        disk.damage(path(), |bytes| bytes[at] ^= 2).unwrap();
        let check = PageCheck::default();
        let ours = check.peek(&disk, path()).and_then(|_open| check.finish(path()));
        let theirs = catch_corruption(path(), || {
            let overlay = Overlay::new(disk.open_read_only(path()).unwrap()).unwrap();
            let mut builder = redb::Builder::new();
            let opened = builder.set_check_integrity_on_open(true).create_with_backend(overlay);
            opened.map(drop).map_err(|error| redb_error(path(), error))
        });
        assert_eq!(is_damage(&ours), is_damage(&theirs), "byte {at}: {ours:?}, {theirs:?}");
        *if is_damage(&ours) { &mut found } else { &mut harmless } += 1;
    }
    assert!(found > 100 && harmless > 100, "{found} found, {harmless} harmless");
}

#[test]
fn opening_the_database_after_a_crash_verifies_only_a_small_part_of_the_file() {
    let check = PageCheck::default();
    let _db = open(&crashed(), &check).unwrap();
    let (verified, _) = check.progress().unwrap();
    assert!(verified < u64::from(COUNT) * 200 / 2, "{verified} bytes");
    check.finish(path()).unwrap();
    assert_eq!(check.progress(), None);
}

#[test]
fn reading_a_damaged_row_returns_a_corruption_error() {
    let check = PageCheck::default();
    let db = open(&with_damaged_row(300), &check).unwrap();
    assert_eq!(get(&db, 0).unwrap(), Some(value(0)));
    assert!(is_damage(&get(&db, 300)));
    let later = get(&db, 500).map_err(|error| check.explain(path(), error));
    assert!(is_damage(&later), "{later:?}");
}

#[test]
fn a_write_to_a_damaged_page_fails_instead_of_giving_it_a_valid_checksum() {
    let disk = with_damaged_row(300);
    let check = PageCheck::default();
    let db = open(&disk, &check).unwrap();
    put(&db, ROWS, COUNT..COUNT + 50).unwrap();
    assert!(is_damage(&put(&db, ROWS, 299..302)));
    drop(db);
    let db = open(&disk, &check).unwrap();
    assert_eq!(get(&db, COUNT).unwrap(), Some(value(COUNT)));
    assert!(is_damage(&check.finish(path())));
}

#[test]
fn freeing_and_reusing_pages_during_the_integrity_check_causes_no_false_corruption_error() {
    let check = PageCheck::default();
    let db = open(&crashed(), &check).unwrap();
    let txn = begin_durable(&db, path()).unwrap();
    assert!(txn.delete_table(OTHERS).unwrap());
    txn.commit().unwrap();
    let mut rounds = 0;
    while check.step(path()).unwrap() {
        put(&db, ROWS, rounds * 40..rounds * 40 + 20).unwrap();
        rounds += 1;
    }
    assert!(rounds > 3, "{rounds} rounds");
    let table = db.begin_read().unwrap().open_table(ROWS).unwrap();
    assert!(table.iter().unwrap().map(Result::unwrap).count() >= COUNT as usize);
}

#[test]
fn a_newer_redb_file_format_is_reported_as_incompatible_not_as_damaged() {
    let disk = crashed();
    let raise = |bytes: &mut Vec<u8>| {
        for slot in bytes[64..320].chunks_mut(128) {
            slot[0] = 4;
            let checksum = xxhash_rust::xxh3::xxh3_128(&slot[..112]);
            slot[112..].copy_from_slice(&checksum.to_le_bytes());
        }
    };
    disk.damage(path(), raise).unwrap();
    let error = open(&disk, &PageCheck::default()).unwrap_err();
    assert!(
        matches!(&error, Error::Foreign { detail, .. } if detail.contains("file format 4")),
        "{error}"
    );
}
