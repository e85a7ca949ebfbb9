//! What the hold means for other rules.

use super::row::Restored;
use crate::audit::AuditEntry;
use crate::draft::Draft;
use crate::kernel::actor::{Actor, Role};
use crate::kernel::version::Level;
use crate::view::View;

/// Whether nothing may be sold: units that are free in the rows may have been sold since.
pub(crate) fn is_closed<V: View>(draft: &mut Draft<'_, V>) -> bool {
    draft.get::<Restored>(()).is_some() && draft.level() >= Level::SECOND
}

/// Whether a restore repeats what was decided after its backup. What had to be over first is over,
/// although the rows do not show it, so the rule does not wait for it again.
///
/// No token names this actor. Such commands are applied offline and are in no log, so the rules of
/// level 1 stay what they were.
pub(crate) fn is_repeat<V: View>(draft: &mut Draft<'_, V>, actor: Actor) -> bool {
    actor == Actor::User { id: AuditEntry::CLUSTER, role: Role::Admin }
        && draft.get::<Restored>(()).is_some()
}
