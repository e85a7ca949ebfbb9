//! One host of a shop, as `init --address` and `join` set it up.
//!
//! - `token`: lets a new host get the master key and the settings from a member
//! - `in_backup`: the settings that each backup carries, for a restore on a bare host
//! - `settings`: its `cluster.toml`; `paths`: where its files go; `file`: writing them
//! - `program`: the installed program; `unit`: its systemd unit

pub(crate) mod file;
pub(crate) mod in_backup;
pub(crate) mod paths;
pub(crate) mod program;
pub(crate) mod settings;
pub(crate) mod template;
pub(crate) mod token;
pub(crate) mod unit;
