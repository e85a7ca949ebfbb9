//! Cluster membership: bootstrap, membership changes and leadership transfer.

pub(crate) mod admin;
pub(crate) mod autopilot;
pub(crate) mod bootstrap;
pub(crate) mod clone_check;
pub(crate) mod discovery;
pub(crate) mod feature_level;
pub(crate) mod floor;
pub(crate) mod founders;
pub(crate) mod promotion;
