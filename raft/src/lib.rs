//! Consensus: one replicated log for all nodes, on top of openraft.
//!
//! A [`Node`] accepts a command on any node, forwards it to the leader, and replies once a quorum
//! has it on disk and the leader has applied it. Reads are linearizable on any node, at the cost of
//! one request to the leader. None of openraft's types leave this crate, and what a command means
//! is up to the [`Application`].
//!
//! Start with [`node`], then follow one command through `write/propose.rs`. A module uses only
//! those below it in this table.
//!
//! | Module | Job |
//! |---|---|
//! | `node` | the public handle, the peer server, log compaction |
//! | `integrity` | finds damaged and outdated data, and repairs the node |
//! | `election` | fast failover; keeps nodes with a bad clock, disk or network from leading |
//! | `membership` | bootstrap, membership changes, leadership transfer |
//! | `monitor` | links and progress, cluster status, metrics, state hash checks |
//! | `write` | proposing and forwarding commands |
//! | `read_index` | linearizable reads |
//! | `recovery` | archives, restore from a backup, recovery from a lost quorum |
//! | `core` | options, and the state that the tasks above share |
//! | `network` | the peer protocol, its connections and TLS |
//! | `store` | openraft's log storage and state machine |
//! | `injection` | seeded bugs and the simulated machine |
//! | `format` | log entries, votes and memberships |
//! | `interface` | the application hooks, modes, results and status |

mod core;
mod election;
mod format;
mod injection;
mod integrity;
mod interface;
mod membership;
mod monitor;
mod network;
pub mod node;
mod read_index;
mod recovery;
mod store;
mod write;

pub use self::core::options::{
    self, ArchiveOptions, BackupAttachment, JoinOptions, Options, Peer, StartupProgress,
};
pub use firstcome_storage::cipher::{Cipher, Place};
#[cfg(simulation)]
pub use injection::simulation;
pub use interface::application::{Application, EarlyAnswer};
pub use interface::fatal::{DamageKind, storage_exit_code};
pub use interface::mode::{Activity, Mode};
pub use interface::plan::{MembershipChange, Quorum};
pub use interface::result::{Executed, Failure, FailureReason, Reply, StartError};
pub use interface::status::{
    self, ApplicationStatus, CertificateInfo, CertificateStore, CertificateUsage, ClusterStatus,
    DiskReport, Member, MemberRole, NodeHash, NodeReport, OrderArchiveStatus, Rejoining, TlsReport,
};
pub use interface::vitals::{LeaderChange, Link, LinkState, Vitals};
pub use membership::clone_check::cluster_at;
pub use network::certificate::NodeCertificate;
#[doc(hidden)]
pub use network::fuzz;
pub use network::invited::JoinCall;
pub use network::listener::bind;
pub use network::stream::call_with_invitation;
pub use network::tls::{InvitationKey, MemberKey, PeerKeys};
pub use node::Node;
#[cfg(simulation)]
pub use node::observe;
pub use recovery::damage::why_refused;
pub use recovery::look_ahead::{LaterActions, next_node_id};
pub use recovery::recover::{Survivor, Unrecoverable, recover};
pub use recovery::restore::{Restore, RestoreError, RestoreTarget};
pub use store::describe::{EntrySummary, describe_entry};
