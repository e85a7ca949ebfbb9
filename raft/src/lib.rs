//! Agreement: one log for all nodes, and who may append to it.
//!
//! A [`Node`] takes a command on any node, forwards it to the leader over a standing connection,
//! and answers when a majority has it on disk and the leader has applied it. Reads are
//! linearizable on any node, at the cost of one question to the leader. openraft runs the
//! protocol: what it stores goes through `log_store` and `state_machine`, what it sends goes
//! through `network`, and none of its types leave this crate. What a command means is up to the
//! [`Application`].
//!
//! Reading order: [`node`] (the surface), `propose` (the path of one command), `read_index`,
//! `timers`, `report`, `plan`, `admin`, `autopilot`, `bootstrap`, `first_level`,
//! then the formats (`entry`, `log_format`, `protocol`) and the
//! adaptors for openraft.

mod admin;
mod admission;
mod answer;
mod application;
mod applied;
mod archiver;
mod autopilot;
mod batches;
mod bootstrap;
mod clock;
mod command;
mod config;
mod core;
mod counters;
mod describe;
mod entry;
mod failover;
mod failure;
mod files;
mod first_level;
#[doc(hidden)]
pub mod fuzz;
mod hashes;
mod health;
mod in_flight;
mod leadership;
mod log_format;
mod log_store;
mod metrics;
mod network;
pub mod node;
#[cfg(simulation)]
pub mod observe;
mod offline;
pub mod options;
mod order_archive;
mod outage;
mod plan;
mod propose;
mod protocol;
mod read_index;
mod readers;
mod recover;
mod report;
mod restore;
mod seeded;
mod server;
#[cfg(simulation)]
pub mod simulation;
mod space;
mod stages;
mod state_machine;
pub mod status;
#[cfg(test)]
mod stub;
#[cfg(test)]
mod suite;
mod ticks;
mod timers;
mod transfers;
mod types;

pub use answer::{Executed, Failure, FailureReason, Reply, StartError};
pub use application::{Application, EarlyAnswer};
pub use describe::{EntrySummary, describe_entry};
pub use failure::storage_exit_code;
pub use network::certificate::NodeCertificate;
pub use network::tls::PeerKeys;
pub use node::Node;
pub use options::{ArchiveOptions, Join, Options, Peer, Starting};
pub use plan::{Change, Quorum};
pub use recover::{Survivor, Unrecoverable, recover};
pub use restore::{RestoreError, Target, restore};
pub use status::{
    CertificateInfo, CertificateStore, CertificateUsage, ClusterStatus, Copies, Member, MemberRole,
    NodeHash, Notes, Report, TlsReport,
};
