//! The command that raises the feature level.

use serde::{Deserialize, Serialize};

use crate::kernel::version::Versioned;

/// Raises the feature level by one, once every node runs a release that knows it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FeatureLevelRaise {
    /// The new feature level, which must be one above the current level.
    pub to: u16,
    /// The release that requests the new level. A node that stops because it does not support the level
    /// names this release in its error.
    pub release: String,
}

impl Versioned for FeatureLevelRaise {}
