//! The keyring: which versions of the master key there are, and the cluster's own keys, wrapped.
//!
//! The master key itself is in files and never here. A version is known as soon as a node reports
//! that its file has it, and active once all voters have it: then it signs and seals on every
//! node. Of a version the row keeps a check value, so that a node with another key is noticed.
//!
//! A key of the cluster is replaced in steps that nobody notices: the next one is in the row for a
//! while before it is used, and the old one stays until what it made has run out. What is wrapped by
//! an old version of the master key, and e-mail addresses that are hashed with an old key, are moved
//! by the leader, a few accounts at a time; an index of the accounts says what is left.

pub mod command;
mod in_use;
pub mod row;
pub(crate) mod rules;

pub use in_use::versions_in_use;
pub use row::short_check;
pub use row::{ClusterKey, KeyState, Keyring, KeyringEntry, MasterState, MasterVersion, Purpose};
