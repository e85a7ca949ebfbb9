//! What the hold after a restore means for other rules.

use super::row::{Restored, StaleData};
use crate::audit::AuditEntry;
use crate::draft::Draft;
use crate::kernel::actor::{Actor, Role};
use crate::kernel::feature::Feature;
use crate::kernel::value::Millis;
use crate::kernel::version::Level;
use crate::view::{RowSource, View as _};

/// Returns whether selling is suspended, because the data was restored or is out of date. Units that
/// it shows as available may have been sold since.
pub(crate) fn is_closed(draft: &mut Draft<'_>) -> bool {
    (draft.get::<Restored>(()).is_some() && draft.level() >= Level::SECOND)
        || draft.get::<StaleData>(()).is_some()
}

/// Returns whether the shop is on hold, because its data was restored or is out of date.
pub fn is_on_hold(view: &dyn RowSource) -> bool {
    view.get::<Restored>(()).is_some() || view.get::<StaleData>(()).is_some()
}

/// Returns whether timers stand still because the shop is closed. An order that looks unpaid may have
/// been paid in the time that the data lacks, so it must not expire.
pub fn timers_are_stopped(view: &dyn RowSource) -> bool {
    (view.get::<Restored>(()).is_some() && view.level().has(Feature::Reopening))
        || view.get::<StaleData>(()).is_some()
}

/// Returns when the earliest timer is due, or `None` if there is none or timers stand still.
pub fn next_timer(view: &dyn RowSource) -> Option<Millis> {
    view.next_due().filter(|_| !timers_are_stopped(view))
}

/// Returns whether a restore is replaying a command that was decided after its backup. The
/// command's preconditions were met at the time, although the restored rows do not show it, so
/// rules skip them.
///
/// No token can name this actor. Such commands are applied offline and appear in no log, so this
/// does not change the rules of feature level 1.
pub(crate) fn is_repeat(draft: &mut Draft<'_>, actor: Actor) -> bool {
    actor == Actor::User { id: AuditEntry::CLUSTER, role: Role::Admin }
        && draft.get::<Restored>(()).is_some()
}
