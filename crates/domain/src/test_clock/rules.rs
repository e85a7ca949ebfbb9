//! Advances the test clock, and with it the time in log entries. Later commands run the timers that
//! become due, as they would after a pause.

use super::command::ClockAdvance;
use super::row::TestClock;
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::value::RowStamp;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;

/// How far the test clock may be advanced: ten years, more than any deadline of a shop.
pub const AHEAD_MAX_MS: i64 = 3_650 * 24 * 60 * 60 * 1_000;

impl Rule for ClockAdvance {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ClusterAdmin)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let ahead_ms = draft.get::<TestClock>(()).map_or(0, |row| row.ahead_ms);
        if *self == Self::RESET && draft.has(Feature::TestClockReset) {
            if ahead_ms > 0 {
                draft.delete::<TestClock>(());
            }
            return Ok(Done::Accepted);
        }
        let ahead_ms = ahead_ms.saturating_add(self.by_ms);
        let is_fine = self.by_ms > 0 && ahead_ms <= AHEAD_MAX_MS;
        field::require(is_fine, "/seconds", "out_of_range")?;
        draft.put(TestClock { ahead_ms, row: RowStamp::default() });
        Ok(Done::Accepted)
    }
}
