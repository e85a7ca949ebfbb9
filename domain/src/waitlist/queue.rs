//! The queue of one pool: which entry is next, and how an entry ends.
//!
//! `Pool::waiting` counts the entries, so that nobody looks for a line that is not there.

use crate::access_code::uses;
use crate::address::row::Address;
use crate::draw::list as draw;
use crate::sale::row::Sale;
use std::sync::Arc;

use super::row::{
    EntryEnd, EntryStatus, WaitingBySize, WaitingByTicket, WaitlistByCustomer, WaitlistEntry,
};
use crate::draft::Draft;
use crate::journal::event::Event;
use crate::kernel::id::{OrderId, ProductId, SaleId, UserId, WaitlistEntryId};
use crate::kernel::row::REVISIONS;
use crate::kernel::value::{LINE_QUANTITY_MAX, Revision, WAITLIST_ENTRIES_MAX};
use crate::order::row::Order;
use crate::stock::movements::pool_of;
use crate::stock::row::{Pool, PoolId};
use crate::view::View;

/// Entries of a closed sale that end in one log entry.
pub(crate) const CLOSED_MAX: usize = 256;
/// Ended entries that go with an erased user at once. They hold nothing personal, and the rest is
/// dropped when its time is over.
const FORGOTTEN_MAX: usize = 1_000;

/// The first entry of its quantity.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Head {
    pub(crate) size: u8,
    pub(crate) rank: Revision,
    pub(crate) id: WaitlistEntryId,
}

/// Whether the available units wait for a draw, or could serve somebody in line.
pub(crate) fn is_spoken_for<V: View>(
    draft: &mut Draft<'_, V>,
    pool: &Pool,
    sale: Option<&Sale>,
) -> bool {
    let draw = sale.and_then(|sale| draw::of(draft, sale));
    draw.is_some_and(|draw| draw.randomness.is_none() || draw.has_fitting(size_max(pool)))
        || (pool.waiting > 0 && head(draft, pool.id, 0, size_max(pool)).is_some())
}

/// The pools that have a line.
pub(crate) fn pools<V: View>(draft: &Draft<'_, V>) -> Vec<PoolId> {
    let end_of = |pool| (pool, REVISIONS.1, WaitlistEntryId::new(u128::MAX));
    let last = end_of(PoolId::Sale(SaleId::new(u128::MAX)));
    let next = |from| draft.base().scan::<WaitingByTicket>(from, last, 1).pop().map(|key| key.0);
    let first = next((PoolId::Product(ProductId::new(0)), REVISIONS.0, WaitlistEntryId::new(0)));
    std::iter::successors(first, |pool| next(end_of(*pool))).collect()
}

/// The largest quantity that the available units cover.
pub(crate) fn size_max(pool: &Pool) -> u8 {
    let most = pool.balances.available.min(u64::from(LINE_QUANTITY_MAX));
    u8::try_from(most).unwrap_or(u8::MAX)
}

/// The first waiting entry of the smallest quantity from `small` to `large` that anybody waits for.
pub(crate) fn head<V: View>(
    draft: &Draft<'_, V>,
    pool: PoolId,
    small: u8,
    large: u8,
) -> Option<Head> {
    if large < small {
        return None;
    }
    let first = (pool, small, REVISIONS.0, WaitlistEntryId::new(0));
    let last = (pool, large, REVISIONS.1, WaitlistEntryId::new(u128::MAX));
    // Entries that this decision wrote have ended, have joined because they do not fit, or were passed
    // by a draw.
    let written = || draft.written::<WaitlistEntry>().map(|(_, entry)| entry);
    let keys = draft.base().scan::<WaitingBySize>(first, last, written().count().saturating_add(1));
    let mut heads = keys.into_iter().map(|(_, size, rank, id)| Head { size, rank, id });
    let stored = heads.find(|head| !draft.has_written::<WaitlistEntry>(head.id));
    let passed = written()
        .filter(|it| it.pool == pool && it.is_waiting() && it.lot.is_some() && !it.is_unreached())
        .map(|entry| Head { size: entry.size(), rank: entry.rank(), id: entry.id })
        .filter(|head| (small..=large).contains(&head.size));
    passed.chain(stored).min_by_key(|head| (head.size, head.rank))
}

/// A customer's waiting entries, in the order of the log.
pub(crate) fn own<V: View>(draft: &mut Draft<'_, V>, customer: UserId) -> Vec<Arc<WaitlistEntry>> {
    let first = (customer, false, REVISIONS.0, WaitlistEntryId::new(0));
    let last = (customer, false, REVISIONS.1, WaitlistEntryId::new(u128::MAX));
    let keys = draft.base().scan::<WaitlistByCustomer>(first, last, WAITLIST_ENTRIES_MAX);
    let rows = keys.into_iter().filter_map(|(.., id)| draft.get::<WaitlistEntry>(id));
    rows.filter(|entry| entry.is_waiting()).collect()
}

/// Leaves the entries that name a saved address its last version, because it is being removed.
///
/// [`head`] then passes over them in this decision. That serves nobody out of turn: a removal frees no
/// units, and promotion has run before it.
pub(crate) fn keep_copy<V: View>(draft: &mut Draft<'_, V>, saved: &Address) {
    for entry in own(draft, saved.customer) {
        if entry.saved_address == Some(saved.id) {
            let (address, country) = (Some(saved.body.clone()), saved.country);
            draft.put(WaitlistEntry { address, country, saved_address: None, ..*entry });
        }
    }
}

/// Ends an entry without an order.
pub(crate) fn end<V: View>(
    draft: &mut Draft<'_, V>,
    entry: &WaitlistEntry,
    reason: EntryEnd,
) -> Arc<WaitlistEntry> {
    let status = match reason {
        EntryEnd::ByCustomer | EntryEnd::Bought => EntryStatus::Left,
        EntryEnd::SaleClosed
        | EntryEnd::UserBlocked
        | EntryEnd::AlreadyHolding
        | EntryEnd::TooManyPendingOrders
        | EntryEnd::LimitReached
        | EntryEnd::NotOrderable => EntryStatus::Closed,
    };
    finish(draft, entry, status, Err(reason))
}

/// Ends an entry that became an order.
pub(crate) fn promote<V: View>(draft: &mut Draft<'_, V>, entry: &WaitlistEntry, order: &Order) {
    finish(draft, entry, EntryStatus::Promoted, Ok(order.id));
}

fn finish<V: View>(
    draft: &mut Draft<'_, V>,
    entry: &WaitlistEntry,
    status: EntryStatus,
    end: Result<OrderId, EntryEnd>,
) -> Arc<WaitlistEntry> {
    let mut pool = *pool_of(draft, entry.pool);
    pool.waiting = pool.waiting.checked_sub(1).expect("W1: a pool counts its waiting entries");
    draft.put(pool);
    if entry.is_unreached() {
        draw::count(draft, entry.pool, entry.quantity, -1);
    }
    // Its order has taken a use of its own.
    uses::count(draft, entry.access_code, -1);
    let (order, reason) = (end.ok(), end.err());
    let entry = draft.put(WaitlistEntry {
        address: None,
        country: None,
        saved_address: None,
        access_code: None,
        status,
        order,
        reason,
        ..*entry
    });
    publish(draft, &entry);
    entry
}

pub(crate) fn publish<V: View>(draft: &mut Draft<'_, V>, entry: &WaitlistEntry) {
    draft.publish(Event::Waitlist {
        entry: entry.id,
        pool: entry.pool,
        status: entry.status,
        order: entry.order,
        reason: entry.reason,
    });
}

/// A customer who buys from a pool no longer waits for it.
pub(crate) fn leave_by_buying<V: View>(draft: &mut Draft<'_, V>, customer: UserId, pool: PoolId) {
    if pool_of(draft, pool).waiting == 0 {
        return;
    }
    if let Some(entry) = own(draft, customer).into_iter().find(|entry| entry.pool == pool) {
        end(draft, &entry, EntryEnd::Bought);
    }
}

/// Ends the line of a closed sale, as far as one log entry may; answers whether it is empty.
pub(crate) fn close<V: View>(draft: &mut Draft<'_, V>, pool: PoolId) -> bool {
    if pool_of(draft, pool).waiting == 0 {
        return true;
    }
    let written = draft.written::<WaitlistEntry>().count();
    let first = (pool, REVISIONS.0, WaitlistEntryId::new(0));
    let last = (pool, REVISIONS.1, WaitlistEntryId::new(u128::MAX));
    // With those that were written, because they may be in this line.
    let keys = draft.base().scan::<WaitingByTicket>(first, last, CLOSED_MAX);
    let room = CLOSED_MAX.saturating_sub(written);
    let ids = keys.into_iter().map(|(.., id)| id);
    let ids: Vec<_> =
        ids.filter(|id| !draft.has_written::<WaitlistEntry>(*id)).take(room).collect();
    for id in ids {
        if let Some(entry) = draft.get::<WaitlistEntry>(id) {
            end(draft, &entry, EntryEnd::SaleClosed);
        }
    }
    pool_of(draft, pool).waiting == 0
}

/// Removes the entries of a user who is erased; those that wait leave their line first.
pub(crate) fn forget<V: View>(draft: &mut Draft<'_, V>, customer: UserId) {
    for entry in own(draft, customer) {
        end(draft, &entry, EntryEnd::ByCustomer);
        draft.delete::<WaitlistEntry>(entry.id);
    }
    let first = (customer, true, REVISIONS.0, WaitlistEntryId::new(0));
    let last = (customer, true, REVISIONS.1, WaitlistEntryId::new(u128::MAX));
    for (.., id) in draft.base().scan::<WaitlistByCustomer>(first, last, FORGOTTEN_MAX) {
        draft.delete::<WaitlistEntry>(id);
    }
}
