//! Fields of a PATCH.

use serde::{Deserialize, Deserializer};

/// Distinguishes `null` (remove) from an absent field (keep) in a PATCH.
pub fn nullable<'de, T, D>(deserializer: D) -> Result<Option<Option<T>>, D::Error>
where
    T: Deserialize<'de>,
    D: Deserializer<'de>,
{
    Option::deserialize(deserializer).map(Some)
}
