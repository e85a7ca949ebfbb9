//! Stores the offsets of the shop's time zone.

use super::command::ZoneOffsetsSet;
use super::row::Shop;
use super::zone::OFFSETS_MAX;
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::Actor;
use crate::kernel::feature::Feature;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;

const DAY_SECONDS: u32 = 86_400;

/// Stores the UTC offsets of the shop's time zone. Ignores them if the shop has switched to another zone
/// in the meantime.
impl Rule for ZoneOffsetsSet {
    const SINCE: Level = Feature::LegalPeriods.level();

    fn needs(&self) -> Needs {
        Needs::Node
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let Self(row) = self;
        field::check().range("/offsets", row.offsets.len(), 1..=OFFSETS_MAX).refuse()?;
        let is_valid = row.offsets.is_sorted()
            && row.offsets.iter().all(|it| it.1.unsigned_abs() < DAY_SECONDS);
        field::require(is_valid, "/offsets", "invalid")?;
        if draft.get::<Shop>(()).is_some_and(|it| it.profile.time_zone.as_ref() == Some(&row.zone))
        {
            draft.put(row.clone());
        }
        Ok(Done::Accepted)
    }
}
