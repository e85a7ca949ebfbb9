//! Limits on what clients can take: connections, request rates, requests in flight, and turns on the threads.
//!
//! One rule covers all of them: a single client never gets all of anything. [`pool`] applies it to
//! request slots and memory, [`turns`] to CPU time, and [`connections`] to connections.

pub(crate) mod budget;
pub(crate) mod capacity;
pub(crate) mod client;
pub(crate) mod connections;
pub(crate) mod guesses;
pub(crate) mod handshakes;
pub(crate) mod key;
pub(crate) mod kind;
pub(crate) mod local_proxy;
pub(crate) mod pool;
pub(crate) mod rate;
pub(crate) mod turns;
