//! Handles a buyer's waitlist entry when staff re-enter an order of theirs that was lost in a restore
//! from backup. From feature level 7 on.
//!
//! An order normally removes its buyer from the waitlist for the same item at once. But staff may have
//! picked the wrong buyer, and a removal cannot be undone. So the removal is deferred until the shop
//! reopens, the order is paid while the shop is open, or the buyer's turn comes. If the order has been
//! canceled unpaid by then, the buyer stays on the waitlist.

use super::queue;
use super::row::{EntryEnd, ServedEntry, WaitlistEntry};
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::id::{OrderId, UserId, WaitlistEntryId};
use crate::order::row::{Order, Status};
use crate::stock::row::PoolId;
use crate::view::View as _;

/// Marks the customer's entry on the waitlist of `pool`, if they have one, to be ended later because of
/// `order`. That order was lost in a restore from backup, and staff have re-entered it.
pub(crate) fn note(draft: &mut Draft<'_>, customer: UserId, pool: PoolId, order: OrderId) {
    if let Some(entry) = queue::own(draft, customer).iter().find(|entry| entry.pool == pool) {
        draft.put(ServedEntry { entry: entry.id, order });
    }
}

/// Ends a waitlist entry that is marked as fulfilled by an order that staff re-entered after a restore
/// from backup, unless that order was canceled unpaid. Returns whether the entry was ended.
pub(crate) fn end_if_served(draft: &mut Draft<'_>, id: WaitlistEntryId) -> bool {
    if !draft.has(Feature::ReenteredPlaces) {
        return false;
    }
    let Some(served) = draft.get::<ServedEntry>(id) else { return false };
    draft.delete::<ServedEntry>(id);
    let is_undone = |order: &Order| order.status == Status::Canceled && order.paid_at().is_none();
    if draft.get::<Order>(served.order).is_some_and(|order| is_undone(&order)) {
        return false;
    }
    let Some(entry) = draft.get::<WaitlistEntry>(id).filter(|entry| entry.is_waiting()) else {
        return false;
    };
    draft.quietly(|draft| queue::end(draft, &entry, EntryEnd::Bought));
    true
}

/// Ends the waitlist entries that are marked as fulfilled by `order`, which staff re-entered after it
/// was lost in a restore from backup. With `None`, does so for all such orders. There are few, because
/// staff enter them one by one.
pub(crate) fn end_served(draft: &mut Draft<'_>, order: Option<OrderId>) {
    if !draft.has(Feature::ReenteredPlaces) {
        return;
    }
    for served in draft.base().rows::<ServedEntry>(WaitlistEntryId::new(0), usize::MAX) {
        if order.is_none_or(|order| order == served.order) {
            end_if_served(draft, served.entry);
        }
    }
}
