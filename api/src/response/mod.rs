//! Response bodies, event streams and content negotiation.

pub(crate) mod answer;
pub(crate) mod cluster;
pub(crate) mod coalesce;
pub(crate) mod feed;
pub(crate) mod negotiation;
pub(crate) mod stream;
pub(crate) mod user;
