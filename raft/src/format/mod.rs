//! Raft's data types: openraft's generic types instantiated for this crate, and the stable formats that
//! are stored and sent to peers.

pub(crate) mod entry;
pub(crate) mod stored;
pub(crate) mod type_config;
pub(crate) mod types;
