//! The storage engine: a write-ahead log, and the state (the rows), which is saved by checkpoints.
//!
//! The log holds what Raft must not forget (the entries, the vote, and the commit and purge positions)
//! and syncs before it acknowledges anything. `state.redb` holds the rows and is brought up to date by
//! checkpoints that never run ahead of the log. This crate has no async code and no business logic.
//!
//! A [`DataDir`] is opened and locked; a [`Log`] and a [`State`] are opened on it. Raft appends to the
//! log, applies committed entries to the state, and reads through a [`query::ReadView`], which stays at
//! one revision while later entries are applied. A module uses only those below it in this table.
//!
//! | Module | Job |
//! |---|---|
//! | `recovery` | backups, the log archive, the order archive, offline inspection |
//! | [`state`] | apply, checkpoints, snapshots |
//! | `read` | scans over memtables and file, views, paginated lists |
//! | `memory` | memtables, live indexes, the row cache |
//! | [`log`] | the Raft log: its queue and group commit |
//! | [`dir`] | the data directory, its identity and lock |
//! | `segment` | the files of the log |
//! | `seeded` | seeded bugs for fault builds |
//! | `db` | the redb file and its tables |
//! | [`disk`] | the file system: real, simulated for tests, or volatile; the watch over open files |
//! | `error`, [`codec`], [`checked_json`], [`metrics`] | errors, the encoding of values, histograms |

pub mod checked_json;
pub mod codec;
mod db;
pub mod dir;
pub mod disk;
mod error;
pub mod log;
mod memory;
pub mod metrics;
mod read;
mod recovery;
mod seeded;
mod segment;
pub mod state;

pub use db::page_check::PageCheck;
pub use db::panics::is_caught as panic_is_caught;
pub use dir::{DataDir, Identity, quorum, reserve};
pub use disk::{Disk, RealDisk, system as system_disk};
pub use error::{Error, FailureHook};
pub use log::{Log, LogOptions};
pub use read::query;
pub use recovery::{backup, cipher, inspect, log_archive, order_archive};
#[doc(hidden)]
pub use segment::fuzz;
pub use state::{State, StateOptions, snapshot};
