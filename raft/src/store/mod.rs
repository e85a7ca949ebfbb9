//! openraft's storage traits on top of `firstcome_storage`, and the metrics taken there.

pub(crate) mod applied;
pub(crate) mod command;
pub(crate) mod counters;
pub(crate) mod describe;
pub(crate) mod history;
pub(crate) mod log_store;
pub(crate) mod stages;
pub(crate) mod state_machine;
#[cfg(test)]
mod suite;
