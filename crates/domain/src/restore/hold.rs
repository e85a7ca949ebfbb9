//! What the hold after a restore means for other rules.

use super::row::Restored;
use crate::audit::AuditEntry;
use crate::draft::Draft;
use crate::kernel::actor::{Actor, Role};
use crate::kernel::version::Level;

/// Returns whether selling is suspended after a restore from backup. Units that the backup shows as
/// available may have been sold since it was made.
pub(crate) fn is_closed(draft: &mut Draft<'_>) -> bool {
    draft.get::<Restored>(()).is_some() && draft.level() >= Level::SECOND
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
