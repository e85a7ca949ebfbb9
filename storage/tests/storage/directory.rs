//! Tests which data directories are refused, and with which error.

use std::sync::Arc;

use firstcome_sim_disk::{Policy, SimDisk};
use firstcome_storage::dir::IdentityState;
use firstcome_storage::inspect::{Finding, Inspection};
use firstcome_storage::log::Entry;
use firstcome_storage::state::StateHash;
use firstcome_storage::{DataDir, Disk as _, Error, Identity, Log, State, reserve};

use crate::apply::Store;
use crate::shop::{LOG, STATE, Stream, done, entries, file, identity, refused, sim_path};

fn open(disk: &SimDisk) -> Result<DataDir, Error> {
    DataDir::open_on(Arc::new(disk.clone()), &sim_path())
}

/// Returns the disk of a node that did some work and shut down cleanly.
fn stopped() -> SimDisk {
    let mut stream = Stream::new(1);
    let store = Store::new();
    for _ in 0..50 {
        store.apply(&stream.entry());
    }
    store.log.append(entries(0..50, 1), done().0);
    store.state.close().unwrap();
    store.log.close();
    let Store { disk, dir, log, state } = store;
    drop((state, log, dir));
    disk
}

#[test]
fn a_data_directory_reopens_after_a_shutdown_with_its_log_and_state_intact() {
    let disk = stopped();
    let store = Store::on(disk);
    assert_eq!(store.log.last_index(), Some(49));
    assert_eq!(store.state.applied().revision.unwrap().get(), 50);
}

#[test]
fn an_empty_or_missing_directory_cannot_be_opened_but_a_node_can_be_created_in_it() {
    let home = tempfile::tempdir().unwrap();
    for path in [home.path().to_owned(), home.path().join("missing")] {
        assert!(DataDir::is_vacant(&path).unwrap());
        assert!(matches!(DataDir::open(&path), Err(Error::Empty { .. })));
    }
    drop(DataDir::create(home.path(), &identity()).unwrap());
    assert!(!DataDir::is_vacant(home.path()).unwrap());
    refused(DataDir::create(home.path(), &identity()), "Foreign");
    // A new volume that contains only `lost+found` counts as vacant.
    let volume = home.path().join("volume");
    std::fs::create_dir_all(volume.join("lost+found")).unwrap();
    assert!(DataDir::is_vacant(&volume).unwrap());
    drop(DataDir::create(&volume, &identity()).unwrap());
    // A directory with unrelated files is neither vacant nor a node.
    let strange = home.path().join("strange");
    std::fs::create_dir(&strange).unwrap();
    std::fs::write(strange.join("notes.txt"), "mine").unwrap();
    assert!(!DataDir::is_vacant(&strange).unwrap());
}

#[test]
fn only_the_owner_can_access_the_data_directory_and_its_files() {
    use std::os::unix::fs::PermissionsExt;
    let home = tempfile::tempdir().unwrap();
    let path = home.path().join("n7");
    drop(DataDir::create(&path, &identity()).unwrap());
    let mode = |path: &std::path::Path| path.metadata().unwrap().permissions().mode() & 0o777;
    assert_eq!(mode(&path), 0o700);
    for name in ["node.json", "LOCK", "log.00000001", "state.redb"] {
        assert_eq!(mode(&path.join(name)), 0o600, "{name}");
    }
}

#[test]
fn a_data_directory_cannot_be_opened_while_it_is_in_use() {
    let home = tempfile::tempdir().unwrap();
    let path = home.path().join("n7");
    let dir = DataDir::create(&path, &identity()).unwrap();
    refused(DataDir::open(&path), "InUse");
    // An open log keeps the directory locked, even after the `DataDir` is dropped.
    let log = Log::open(&dir, LOG).unwrap();
    drop(dir);
    refused(DataDir::open(&path), "InUse");
    drop(log);
    DataDir::open(&path).unwrap();
}

#[test]
fn the_reserve_file_allocates_its_full_size_on_a_real_disk() {
    use std::os::unix::fs::MetadataExt as _;
    let dir = tempfile::tempdir().unwrap();
    reserve::keep(&firstcome_storage::RealDisk, dir.path()).unwrap();
    let file = std::fs::metadata(dir.path().join("reserve")).unwrap();
    assert!(file.len() == reserve::BYTES && file.blocks() * 512 >= reserve::BYTES, "{file:?}");
}

#[test]
fn startup_deletes_the_space_reserve_file_only_if_the_disk_is_nearly_full() {
    let disk = stopped();
    reserve::keep(&disk, &sim_path()).unwrap();
    let has_reserve = || {
        let names = disk.list(&sim_path()).unwrap().unwrap();
        names.iter().any(|name| name == "reserve")
    };
    for (free, stays) in [(reserve::BYTES, true), (reserve::BYTES - 1, false)] {
        disk.set_free_bytes(free);
        drop(open(&disk).unwrap());
        assert_eq!(has_reserve(), stays, "{free}");
    }
}

#[test]
fn a_crash_while_updating_the_node_identity_leaves_either_the_old_or_the_new_identity() {
    let disk = stopped();
    let mut dir = open(&disk).unwrap();
    let removed = Identity { state: IdentityState::Removed, incarnation: 2, ..identity() };
    dir.set_identity(removed.clone()).unwrap();
    for other in [
        Identity { node_id: 8, ..identity() },
        Identity { cluster_uuid: "another".into(), ..identity() },
        Identity { format: 2, ..identity() },
    ] {
        refused(dir.set_identity(other), "Foreign");
    }
    assert_eq!(dir.identity(), &removed);
    drop(dir);
    let dir = open(&disk).unwrap();
    assert_eq!(dir.identity(), &removed);
    // Crash at every disk call of a replacement. The old or the new identity must survive.
    drop(dir);
    let disk = disk.copy();
    let mut dir = open(&disk).unwrap();
    let start = disk.journal_len();
    dir.set_identity(identity()).unwrap();
    let mut point = disk.crash_points();
    let mut seen = (0, 0);
    loop {
        if point.at() >= start {
            for policy in policies(point.at()) {
                let dir = open(&point.crash(policy)).unwrap();
                if *dir.identity() == removed {
                    seen.0 += 1;
                } else {
                    assert_eq!(*dir.identity(), identity());
                    seen.1 += 1;
                }
            }
        }
        if !point.step() {
            break;
        }
    }
    assert!(seen.0 > 0 && seen.1 > 0, "{seen:?}");
}

/// Every way to lose what was not synced.
pub(crate) fn policies(seed: usize) -> Vec<Policy> {
    let seed = seed as u64;
    vec![
        Policy::DropUnsynced,
        Policy::KeepPrefix(seed),
        Policy::KeepSome(seed),
        Policy::KeepSome(seed + 1_000_000),
        Policy::TearLast(seed),
        Policy::HoldNames,
        Policy::KeepAll,
    ]
}

#[test]
fn a_crash_while_creating_a_data_directory_leaves_it_either_unused_or_complete() {
    let disk = SimDisk::new();
    drop(DataDir::create_on(Arc::new(disk.clone()), &sim_path(), &identity()).unwrap());
    let mut point = disk.crash_points();
    let mut vacant = 0;
    let mut whole = 0;
    loop {
        for policy in policies(point.at()) {
            let found = point.crash(policy);
            if DataDir::is_vacant_on(&found, &sim_path()).unwrap() {
                vacant += 1;
                refused(open(&found), "Empty");
                let create = DataDir::create_on(Arc::new(found.clone()), &sim_path(), &identity());
                drop(create.unwrap());
            } else {
                whole += 1;
            }
            let dir = open(&found).unwrap_or_else(|error| {
                panic!("after {} calls under {policy:?}: {error:?}", point.at())
            });
            let log = Log::open_inline(&dir, LOG).unwrap();
            State::open_inline(&dir, STATE, log).unwrap().close().unwrap();
        }
        if !point.step() {
            break;
        }
    }
    assert!(vacant > 100 && whole > 0, "{vacant} vacant, {whole} whole");
}

#[test]
fn missing_or_empty_files_are_reported_as_damage_not_treated_as_a_new_node() {
    for name in ["log.00000001", "state.redb"] {
        let disk = stopped();
        disk.damage(&file(name), Vec::clear).unwrap();
        refused(open(&disk), "the file is empty");
        let disk = stopped();
        firstcome_storage::Disk::remove(&disk, &file(name)).unwrap();
        refused(open(&disk), "it is missing");
    }
    let disk = stopped();
    firstcome_storage::Disk::remove(&disk, &file("node.json")).unwrap();
    refused(open(&disk), "Corrupt");
    assert!(!DataDir::is_vacant_on(&disk, &sim_path()).unwrap());
}

#[test]
fn garbage_in_node_json_is_refused() {
    for (text, word) in [
        ("", "Corrupt"),
        ("{", "Corrupt"),
        ("[]", "names no format"),
        ("{\"format\": 1}", "Corrupt"),
        ("{\"format\": 2, \"shape\": \"unknown\"}", "Foreign"),
        ("{\"format\": \"one\"}", "names no format"),
    ] {
        let disk = stopped();
        disk.damage(&file("node.json"), |bytes| *bytes = text.into()).unwrap();
        refused(open(&disk), word);
    }
}

#[test]
fn a_data_file_from_another_cluster_or_a_log_from_another_node_is_refused() {
    let other = |identity: Identity| {
        let disk = SimDisk::new();
        drop(DataDir::create_on(Arc::new(disk.clone()), &sim_path(), &identity).unwrap());
        disk
    };
    let cluster = other(Identity { cluster_uuid: "another".into(), ..identity() });
    let node = other(Identity { node_id: 8, ..identity() });
    let ours = stopped();
    for (source, from, to, error) in [
        (&cluster, "log.00000001", "log.00000001", Some("Foreign")),
        (&cluster, "state.redb", "state.redb", Some("Foreign")),
        (&node, "log.00000001", "log.00000001", Some("Foreign")),
        (&ours, "log.00000001", "state.redb", Some("Corrupt")),
        (&ours, "state.redb", "log.00000001", Some("Corrupt")),
        // A state file from another node of the same cluster is accepted, as snapshots are.
        (&node, "state.redb", "state.redb", None),
    ] {
        let disk = stopped();
        let bytes = source.bytes_of(&file(from)).unwrap();
        disk.damage(&file(to), |file| *file = bytes).unwrap();
        match error {
            Some(error) => refused(open(&disk), error),
            None => drop(open(&disk).unwrap()),
        }
    }
    let identity = String::from_utf8(ours.bytes_of(&file("node.json")).unwrap()).unwrap();
    ours.damage(&file("node.json"), |bytes| *bytes = identity.replace('7', "9").into()).unwrap();
    refused(open(&ours), "Foreign");
}

/// Story: a flipped bit in the cluster's name was reported to the operator as a file of another
/// cluster (found by simulation, seed 2113).
#[test]
fn a_corrupt_identity_row_is_reported_as_damage_not_as_another_cluster() {
    let uuid = identity().cluster_uuid;
    for name in ["log.00000001", "state.redb"] {
        let disk = stopped();
        let mut flipped = 0;
        disk.damage(&file(name), |bytes| {
            for place in 0..bytes.len() - uuid.len() {
                if bytes[place..].starts_with(uuid.as_bytes()) {
                    bytes[place] ^= 0x01;
                    flipped += 1;
                }
            }
        })
        .unwrap();
        assert!(flipped > 0, "{name} names its cluster");
        refused(open(&disk), "Corrupt");
    }
}

#[test]
fn a_bit_flip_in_a_file_header_is_either_detected_or_harmless() {
    let disk = stopped();
    let applied = Store::on(disk.copy()).state.applied();
    for name in ["log.00000001", "state.redb"] {
        let mut refusals = 0;
        let mut harmless = 0;
        // The header of a redb file: magic number, god byte, layout, both commit slots.
        for place in 0..320 {
            let found = disk.copy();
            found.damage(&file(name), |bytes| bytes[place] ^= 0x04).unwrap();
            match open(&found) {
                Err(Error::Corrupt { path, .. } | Error::Foreign { path, .. }) => {
                    assert_eq!(path, file(name));
                    refusals += 1;
                }
                Err(other) => panic!("byte {place} of {name}: {other:?}"),
                Ok(dir) => {
                    // The byte is unused, or the other commit slot repairs it.
                    let log = Log::open_inline(&dir, LOG).unwrap();
                    let state = State::open_inline(&dir, STATE, log.clone()).unwrap();
                    assert_eq!(log.last_index(), Some(49), "byte {place} of {name}");
                    assert_eq!(state.applied(), applied, "byte {place} of {name}");
                    harmless += 1;
                }
            }
        }
        assert!(refusals > 20, "{name}: {refusals} refused, {harmless} harmless");
    }
}

/// The hash of all rows, the log, and what a check finds.
type Holdings = (StateHash, Vec<(u64, Vec<u8>)>, Vec<Finding>);

/// What a directory holds.
fn holds(disk: &SimDisk) -> Holdings {
    let inspection = Inspection::open_on(Arc::new(disk.clone()), &sim_path()).unwrap();
    let mut log = Vec::new();
    let mut visit = |entry: Entry| {
        log.push((entry.index, entry.bytes.to_vec()));
        true
    };
    inspection.entries(0..u64::MAX, &mut visit).unwrap();
    (inspection.recomputed_hash().unwrap(), log, inspection.check().unwrap())
}

/// Flips bits throughout a file, one at a time, and returns how often opening it was refused. If it
/// opens, its contents must satisfy `fine`.
fn flip_through(disk: &SimDisk, name: &str, fine: impl Fn(Holdings) -> bool) -> usize {
    let mut refusals = 0;
    let len = disk.bytes_of(&file(name)).unwrap().len();
    for place in (320..len).step_by(211) {
        let found = disk.copy();
        found.damage(&file(name), |bytes| bytes[place] ^= 0x10).unwrap();
        match open(&found) {
            Err(Error::Corrupt { path, .. }) if path == file(name) => refusals += 1,
            Err(other) => panic!("byte {place} of {name}: {other:?}"),
            Ok(dir) => {
                drop(dir);
                assert!(fine(holds(&found)), "byte {place} of {name}");
            }
        }
    }
    refusals
}

/// Story: redb does not verify a file that was closed cleanly or allows quick repair. A node whose
/// state was damaged while it was stopped came back and served that state, with another hash than
/// the other nodes (found by flipping bits under `conservation`).
#[test]
fn a_bit_flip_while_the_node_is_stopped_is_either_detected_or_harmless() {
    let closed = stopped();
    let killed = {
        let mut stream = Stream::new(1);
        let store = Store::new();
        for entry in (0..50).map(|_| stream.entry()) {
            let index = entry.stamp.revision.get() - 1;
            store.log.append(entries(index..index + 1, 1), done().0);
            store.log.work();
            store.apply(&entry);
        }
        store.state.checkpoint().unwrap();
        store.disk.copy()
    };
    for disk in [&closed, &killed] {
        let before = holds(disk);
        assert!(before.2.is_empty());
        for name in ["log.00000001", "state.redb"] {
            assert!(flip_through(disk, name, |now| now == before) > 10, "{name}");
        }
    }
}

#[test]
fn a_truncated_log_or_state_file_is_refused_as_corrupt() {
    for name in ["log.00000001", "state.redb"] {
        for len in [1, 100, 319, 4096, 8192] {
            let disk = stopped();
            disk.damage(&file(name), |bytes| bytes.truncate(len)).unwrap();
            refused(open(&disk), "Corrupt");
        }
    }
}
