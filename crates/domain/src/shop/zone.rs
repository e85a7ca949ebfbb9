//! The UTC offsets of the shop's time zone. Applying a command never reads a time zone database, because
//! that differs between releases. Instead, the leader looks the offsets up in its own database and
//! stores them in this row.

use serde::{Deserialize, Serialize};

use crate::kernel::row::{Row, TableId};
use crate::kernel::value::Millis;
use crate::kernel::version::Versioned;

/// The most UTC offsets that are stored. With two clock changes a year, that covers 32 years.
pub const OFFSETS_MAX: usize = 64;

/// The past and future UTC offsets of the shop's time zone.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ZoneOffsets {
    /// The name of the zone, as in the shop's profile.
    pub zone: String,
    /// Each offset in seconds, with the instant from which it applies; the earliest first.
    pub offsets: Vec<(Millis, i32)>,
}

impl ZoneOffsets {
    /// Returns the time zone's offset from UTC at an instant, in milliseconds. The first offset
    /// also applies to all earlier instants.
    pub fn offset_ms(&self, at: Millis) -> i64 {
        let current = self.offsets.iter().rfind(|(from, _)| *from <= at).or(self.offsets.first());
        current.map_or(0, |(_, seconds)| i64::from(*seconds).saturating_mul(1_000))
    }
}

impl Versioned for ZoneOffsets {}

impl Row for ZoneOffsets {
    const TABLE: TableId = TableId(139);
    const NAME: &'static str = "zone_offsets";
    type Key = ();

    fn key(&self) {}
}
