//! Calendar dates.

use serde::{Deserialize, Serialize};

use super::value::Millis;

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

/// A day, counted from 1970-01-01.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Date(u32);

impl Date {
    /// Returns the UTC date of an instant.
    pub fn of(at: Millis) -> Self {
        Self(u32::try_from(at.get().div_euclid(DAY_MS)).unwrap_or_default())
    }

    /// Returns the first instant of the day, in UTC.
    pub fn start(self) -> Millis {
        Millis::new(i64::from(self.0).saturating_mul(DAY_MS))
    }
}
