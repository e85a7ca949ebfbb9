//! One host of a shop, as `init --address` and `join` set it up.
//!
//! - `token`, `exchange`: how a new host gets the master key and the settings from a member
//! - `in_backup`: the settings that each backup carries, for a restore on a bare host
//! - `settings`: its `cluster.toml`; `place`: where its files go; `unit`: its systemd unit

pub(crate) mod exchange;
pub(crate) mod in_backup;
pub(crate) mod place;
pub(crate) mod settings;
pub(crate) mod template;
pub(crate) mod token;
pub(crate) mod unit;
