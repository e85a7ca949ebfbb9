//! Refuses a command whose sender has not seen the latest version of the order that it changes.

use super::row::Order;
use crate::draft::Draft;
use crate::kernel::actor::{Actor, Role};
use crate::outcome::Refusal;
use crate::rule::Touch;
use crate::view::View as _;

/// Refuses with `VersionMismatch` if the order that the command changes is no longer at `if_version`.
///
/// Due timers run just before the command, in the same log entry, and may modify the order. The client
/// cannot have seen such a modification, so it causes a mismatch only if it changed the order's status.
pub(crate) fn require(
    draft: &mut Draft<'_>,
    actor: Actor,
    if_version: Option<u64>,
    touches: &[Touch],
) -> Result<(), Refusal> {
    let (Some(seen), Some(Touch::Order(id) | Touch::Reinstatement(id))) =
        (if_version, touches.first())
    else {
        return Ok(());
    };
    let Some((stored, order)) = draft.base().get::<Order>(*id).zip(draft.get::<Order>(*id)) else {
        return Ok(());
    };
    // Skip the version check if the order belongs to another customer. The command's handler then
    // refuses the command as if the order did not exist.
    let is_foreign =
        matches!(actor, Actor::User { id, role: Role::Customer } if id != order.customer);
    if is_foreign || (stored.row.version == seen && stored.status == order.status) {
        return Ok(());
    }
    Err(Refusal::VersionMismatch { current: order.row.version })
}
