//! Data integrity: a node checks its data before it uses it, and a damaged node leaves the cluster to
//! repair itself.
//!
//! - `watch`, `scrub`: find lost and damaged files while the node runs
//! - `positions`: exchanges each node's progress, so that peers notice when a node has lost data
//! - `stale`: detects lost data on a cluster's only voter, by comparing it with its backups
//! - `leave`: what a damaged node does first; `repair`: how it rejoins; `assist`: what its peers do
//! - `rejoining`: what the peers remember of a damaged node while it is not a member
//! - `calls`: how a damaged node talks to its peers without Raft

pub(crate) mod assist;
pub(crate) mod calls;
pub(crate) mod leave;
pub(crate) mod positions;
pub(crate) mod rejoining;
pub(crate) mod repair;
pub(crate) mod scrub;
pub(crate) mod stale;
pub(crate) mod watch;
