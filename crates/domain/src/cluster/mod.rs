//! Stored state about the cluster itself: its feature level, the version of the rules and stored formats
//! that it uses.

pub mod command;
pub mod floor;
pub mod row;
pub(crate) mod rules;

pub use row::FeatureLevel;
