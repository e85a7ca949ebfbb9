//! Limits on what clients can take: connections, request rates, and requests in flight.

pub(crate) mod budget;
pub(crate) mod client;
pub(crate) mod connections;
pub(crate) mod file_limit;
pub(crate) mod guesses;
pub(crate) mod local_proxy;
pub(crate) mod rate;
