//! For tests: a disk in memory that loses what was not synced, and the disk of the fault build.
//!
//! Their files are in `storage/`, whose unit tests and fault build compile them too. Other tests take
//! them from here, so that they need no feature of that crate, and reuse its plain build.

#[path = "../../../storage/src/disk/sim.rs"]
mod sim;
#[path = "../../../storage/src/disk/volatile.rs"]
mod volatile;

use firstcome_storage::disk::{Disk, DiskFile, DiskLock};

pub use self::sim::*;
pub use self::volatile::*;
