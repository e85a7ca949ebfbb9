//! The command that raises the feature level.

use serde::{Deserialize, Serialize};

use crate::kernel::extra::optional_fields;
use crate::kernel::version::Versioned;
use crate::shop::unsafe_defaults::UnsafeDefault;

/// Raises the feature level by one, once every node runs a release that knows it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FeatureLevelRaise {
    /// The new feature level, which must be one above the current level.
    pub to: u16,
    /// The release that requests the new level. A node that stops because it does not support the level
    /// names this release in its error.
    pub release: String,
    /// The command's optional fields.
    #[serde(skip)]
    pub extra: RaiseExtra,
}

optional_fields! {
    /// The optional fields of [`FeatureLevelRaise`].
    pub struct RaiseExtra {
        /// For level 8: the settings to replace. Only a release that knows that level sends any.
        pub replaced: Vec<UnsafeDefault>,
    }
}

impl Versioned for FeatureLevelRaise {}
