//! The command that changes the shop's profile.

use serde::{Deserialize, Serialize};

use super::row::Profile;
use crate::kernel::version::Versioned;

/// `PATCH /v1/admin/shop`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ShopUpdate {
    /// The version the editor saw.
    pub if_version: u64,
    /// All values.
    pub profile: Profile,
}

impl Versioned for ShopUpdate {}
