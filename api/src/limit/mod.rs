//! Limits on what clients can take: connections, request rates, and requests in flight.

pub(crate) mod budget;
pub(crate) mod connections;
pub(crate) mod file_limit;
pub(crate) mod rate;
