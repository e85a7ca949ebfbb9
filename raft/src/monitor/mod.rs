//! Monitoring: cluster status, metrics and the comparison of state hashes.

pub(crate) mod hash_check;
pub(crate) mod metrics;
pub(crate) mod other_sellers;
pub(crate) mod pings;
pub(crate) mod progress;
pub(crate) mod report;
