//! Tests the mode of `SimDisk` for long runs, which drops durable writes from its journal and can
//! lose power while it is in use.

use std::path::Path;

use firstcome_sim_disk::{Policy, SimDisk};
use firstcome_storage::Disk;

const DIR: &str = "/d";
const FILE: &str = "/d/f";

/// A file of which only the first four bytes are durable.
fn half_synced() -> SimDisk {
    let disk = SimDisk::new().running();
    disk.make_dir(Path::new(DIR)).unwrap();
    let file = disk.create(Path::new(FILE)).unwrap();
    file.write_at(0, b"kept").unwrap();
    file.sync().unwrap();
    disk.sync_dir(Path::new(DIR)).unwrap();
    file.write_at(4, b"lost").unwrap();
    disk
}

#[test]
fn the_simulated_disks_journal_keeps_only_unsynced_writes() {
    let disk = half_synced();
    assert_eq!(disk.journal_len(), 1);
    assert_eq!(disk.read(Path::new(FILE)).unwrap(), b"keptlost");
}

#[test]
fn power_loss_drops_unsynced_writes_and_invalidates_open_files() {
    let disk = half_synced();
    let open = disk.open(Path::new(FILE)).unwrap();
    let found = disk.crash_now(Policy::DropUnsynced);
    assert_eq!(found.read(Path::new(FILE)).unwrap(), b"kept");
    assert!(open.write_at(0, b"late").is_err(), "a dead process cannot write");
    assert_eq!(found.read(Path::new(FILE)).unwrap(), b"kept");
}

#[test]
fn unsynced_writes_survive_a_process_kill_but_not_a_later_power_loss() {
    let disk = half_synced();
    let next = disk.after_kill();
    assert_eq!(next.read(Path::new(FILE)).unwrap(), b"keptlost");
    let found = next.crash_now(Policy::DropUnsynced);
    assert_eq!(found.read(Path::new(FILE)).unwrap(), b"kept");
}
