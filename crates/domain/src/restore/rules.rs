//! Putting the shop on hold, and releasing it. Both commands are idempotent.

use super::command::{EffectsHold, EffectsRelease, RestoreSource};
use super::hold::is_closed;
use super::row::Restored;
use crate::draft::Draft;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::value::RowStamp;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::view::View;
use crate::waitlist::promotion;

impl Rule for EffectsHold {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ClusterAdmin)
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, _: Actor) -> Result<Done, Refusal> {
        // If an earlier hold was never released, keep its time.
        let to = draft.get::<Restored>(()).map_or(draft.now(), |earlier| earlier.to);
        draft.put(Restored { to, row: RowStamp::default() });
        let note = match self.source {
            RestoreSource::Backup => "restored from a backup",
            RestoreSource::Survivor => "recovered without a majority",
        };
        Ok(Done::Noted(note.to_owned()))
    }
}

impl Rule for EffectsRelease {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ClusterAdmin)
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, _: Actor) -> Result<Done, Refusal> {
        let was_closed = is_closed(draft);
        draft.delete::<Restored>(());
        if was_closed {
            promotion::wake_all(draft);
        }
        let how = if self.is_forced { " by force" } else { "" };
        Ok(Done::Noted(format!("clear alarm restored{how}")))
    }
}
