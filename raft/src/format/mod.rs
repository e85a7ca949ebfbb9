//! Raft's data types: openraft's with our parameters, and the stable forms that are stored and sent.

pub(crate) mod entry;
pub(crate) mod stored;
pub(crate) mod type_config;
pub(crate) mod types;
