//! Limits on the resources that clients can use: connections, request rates, requests in flight, and CPU
//! time.
//!
//! The common principle is that a single client never gets all of a resource. [`pool`] enforces it for
//! request slots and memory, [`turns`] for CPU time, and [`connections`] for connections.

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
