//! For tests: an in-memory disk that loses unsynced writes, and the disk of the fault build.
//!
//! Their source files are in the storage crate, whose unit tests and fault build compile them too.
//! Other tests import them from here, so that they need no feature of that crate and reuse its
//! plain build.

#[path = "../../../storage/src/disk/sim.rs"]
mod sim;
#[path = "../../../storage/src/disk/volatile.rs"]
mod volatile;

use firstcome_storage::disk::{Disk, DiskFile, DiskLock};

pub use self::sim::*;
pub use self::volatile::*;
