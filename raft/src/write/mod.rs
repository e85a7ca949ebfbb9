//! The write path: commands from clients, and those that the leader proposes by itself.

pub(crate) mod outage;
pub(crate) mod propose;
pub(crate) mod scheduler;
