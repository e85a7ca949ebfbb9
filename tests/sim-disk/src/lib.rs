//! For tests: an in-memory disk that loses unsynced writes.
//!
//! Its source file is in the storage crate, whose unit tests compile it too. Other tests import it
//! from here, so that they need no feature of that crate and reuse its plain build.

#[path = "../../../storage/src/disk/sim.rs"]
mod sim;

use firstcome_storage::disk::{Disk, DiskFile, DiskLock};

pub use self::sim::*;
