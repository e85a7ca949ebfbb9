//! Settings: replicated values that decisions depend on.

pub mod command;
mod fields;
pub mod row;
pub(crate) mod rules;

pub use row::{PAY_WITHIN_MS, Settings, SettingsExtra};
