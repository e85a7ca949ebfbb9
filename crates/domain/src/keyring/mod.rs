//! The keyring: the known versions of the master key, and the cluster's own keys, which the master key
//! wraps (encrypts).
//!
//! The master key itself is in files and never here. A version is known as soon as a node reports
//! having it, and can become active once all voters have it; from then on every node signs and
//! seals with it. The row keeps a check value for each version, to detect a node with a different
//! key.
//!
//! A cluster key is rotated in steps, without interruption: the next key is stored for a while
//! before it is used, and the old key stays until everything made with it has expired. The leader
//! rewraps data keys and rehashes e-mail addresses that depend on an old key, a few accounts at a
//! time; an index of the accounts shows what is left.

pub mod command;
mod in_use;
pub mod row;
pub(crate) mod rules;

pub use in_use::versions_in_use;
pub use row::short_check;
pub use row::{ClusterKey, KeyState, Keyring, KeyringEntry, MasterState, MasterVersion, Purpose};
