//! Handles the waitlist entry of a buyer whose order was lost in a restore and re-entered by staff. From
//! feature level 7 on.
//!
//! An order normally ends its buyer's entry on that waitlist. But staff may have picked the wrong buyer,
//! and an ended entry cannot be restored. So the entry stays until the shop reopens, the order is paid
//! in an open shop, or the entry's turn comes. If the order was undone by then, the entry keeps waiting.

use super::queue;
use super::row::{EntryEnd, ServedEntry, WaitlistEntry};
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::id::{OrderId, UserId, WaitlistEntryId};
use crate::order::row::{Order, Status};
use crate::stock::row::PoolId;
use crate::view::View as _;

/// Marks the customer's entry on the pool's waitlist, if they have one, as served by `order`, a lost
/// order that staff have entered again.
pub(crate) fn note(draft: &mut Draft<'_>, customer: UserId, pool: PoolId, order: OrderId) {
    if let Some(entry) = queue::own(draft, customer).iter().find(|entry| entry.pool == pool) {
        draft.put(ServedEntry { entry: entry.id, order });
    }
}

/// Ends a waitlist entry if it was served by a lost order that staff entered again, unless that order
/// was canceled unpaid. Returns whether the entry was ended.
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

/// Ends the waitlist entries that were served by `order`, a lost order that staff entered again. With
/// `None`, does so for all such orders. Staff enter them one by one, so there are few.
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
