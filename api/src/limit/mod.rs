//! Limits on what clients can take: connections, request rates, and requests in flight.

pub(crate) mod budget;
pub(crate) mod capacity;
pub(crate) mod client;
pub(crate) mod connections;
pub(crate) mod guesses;
pub(crate) mod local_proxy;
pub(crate) mod rate;
