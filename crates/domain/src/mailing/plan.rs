//! Notifies buyers who asked to be reminded of a sale when its details change before it opens. From
//! feature level 6 on.
//!
//! Below feature level 8, a buyer gets at most [`NOTICES_MAX`] of these notices. No count is stored per
//! buyer. Instead, the mailing records when the earlier notices started, and a buyer is taken to have
//! received those that started after they asked for the reminder.

use std::collections::BTreeSet;

use super::row::{About, Content, Detail, Mailing, Position};
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::id::{SaleId, UserId, WaitlistEntryId};
use crate::kernel::row::REVISIONS;
use crate::kernel::value::Revision;
use crate::product::row::Product;
use crate::reminder::booking::{Booking, MailStatus};
use crate::reminder::row::{LEAD_MS, ReminderList, RemindersBySale, SaleReminder};
use crate::restore::ShopMode;
use crate::sale::row::{Sale, SalesByProduct, ships_from};
use crate::stock::row::PoolId;
use crate::view::{RowSource, View as _};
use crate::waitlist::row::{EntryEnd, WaitlistByCustomer, WaitlistEntry};

/// The most notices about changes to one sale that a buyer with a reminder gets.
const NOTICES_MAX: usize = 3;
/// The most ended waitlist entries of one buyer that are read to check whether the buyer already gets a
/// mail saying that the sale has closed.
const ENTRIES_MAX: usize = 100;

/// Returns the sales whose announced details, such as the price or opening time, the current command has
/// changed, each with the changed details. Includes only sales that some buyer has asked to be reminded
/// of.
pub(super) fn changed(draft: &Draft<'_>) -> Vec<(SaleId, BTreeSet<Detail>)> {
    let base = draft.base();
    let mut sales: BTreeSet<_> = draft.written::<Sale>().map(|(_, it)| it.whole()).collect();
    for (_, product) in draft.written::<Product>() {
        let first = (product.id, false, REVISIONS.0, SaleId::new(0));
        let last = (product.id, false, REVISIONS.1, SaleId::new(u128::MAX));
        sales.extend(base.scan::<SalesByProduct>(first, last, usize::MAX).iter().map(|it| it.3));
    }
    if sales.is_empty() || !draft.has(Feature::LineNews) {
        return Vec::new();
    }
    sales.retain(|id| base.get::<ReminderList>(*id).is_some_and(|it| it.booked > 0));
    let found = sales.into_iter().filter_map(|id| Some((id, details(draft, id)?)));
    found.filter(|(_, details)| !details.is_empty()).collect()
}

/// Returns which of a sale's announced details, such as the price or opening time, the current command
/// has changed. Returns `None` if the sale has opened, or was already closed before the command.
fn details(draft: &Draft<'_>, id: SaleId) -> Option<BTreeSet<Detail>> {
    let base = draft.base();
    let after = draft.after();
    let was = base.get::<Sale>(id)?;
    let is = after.get::<Sale>(id)?;
    let old = base.get::<Product>(is.product)?;
    let new = after.get::<Product>(is.product)?;
    if is.opened || was.closed {
        return None;
    }
    let opening = |it: &Sale| (it.opens_at, it.extra.admission.draw.is_some());
    let has_new_price = draft
        .written::<Sale>()
        .any(|(before, now)| now.whole() == id && before.is_some_and(|it| it.price != now.price));
    let all = [
        (Detail::Opening, opening(&was) != opening(&is)),
        (Detail::Price, has_new_price),
        (Detail::ShipsFrom, ships_from(&old, Some(&was)) != ships_from(&new, Some(&is))),
        // Ignore a change of availability while the shop is closed after a restore from backup. The
        // restore takes products off sale only until the shop reopens, so buyers never see that change.
        (Detail::Offer, old.is_offered() != new.is_offered() && ShopMode::of(base).runs_timers()),
        (Detail::Closing, is.closed),
    ];
    Some(all.into_iter().filter_map(|(detail, differs)| differs.then_some(detail)).collect())
}

/// Builds the mailing that announces changes to a sale's `details` to buyers who booked a reminder of
/// the sale. It replaces the previous such mailing. It also repeats that mailing's changes if some
/// buyers may have missed them: if that mailing is still running, or bulk mails are still waiting in the
/// outbox (`has_backlog`).
pub(super) fn notice(
    draft: &mut Draft<'_>,
    sale: SaleId,
    mut details: BTreeSet<Detail>,
    has_backlog: bool,
) -> Mailing {
    let target = PoolId::Sale(sale);
    let mut earlier = Vec::new();
    if let Some(last) = draft.get::<Mailing>(Content::plan_id(sale))
        && let Content::Plan { details: unsent, earlier: before } = &last.content
    {
        details.extend(unsent.iter().filter(|_| last.is_sending() || has_backlog));
        earlier.clone_from(before);
        earlier.extend((last.queued > 0).then_some(last.since.revision));
        earlier.drain(..earlier.len().saturating_sub(NOTICES_MAX));
    }
    if draft.has(Feature::LastingRequests) {
        earlier.clear();
    }
    // Skip buyers who have already had the maximum number of notices about this sale. Those are the
    // buyers who booked their reminder before the oldest notice in `earlier`.
    let from = if earlier.len() == NOTICES_MAX { earlier.first().copied() } else { None };
    let mailing =
        Mailing::new(target, Content::Plan { details, earlier }, vec![target], draft.stamp());
    Mailing { next: from.map_or(Mailing::START, |revision| (revision, 0)), ..mailing }
}

/// Returns the cursor positions of up to `limit` reminders of a sale, from the given position up to the
/// log index `until`. A position consists of the log index at which the reminder was booked and the
/// buyer's id.
pub(super) fn holders(
    view: &dyn RowSource,
    pool: PoolId,
    (booked, user): Position,
    until: Revision,
    limit: usize,
) -> Vec<Position> {
    let PoolId::Sale(sale) = pool else { return Vec::new() };
    let first = (sale, booked, UserId::new(user));
    let last = (sale, until, UserId::new(u128::MAX));
    let keys = view.scan::<RemindersBySale>(first, last, limit);
    keys.into_iter().map(|(_, booked, user)| (booked, user.get())).collect()
}

/// Returns the data for the mail that announces a sale's changes to the buyer whose reminder is at the
/// cursor `position`. Returns `None` if that buyer learns of the change from another mail: as an entrant
/// of the draw or waitlist, or from the reminder itself because it is due now.
pub(super) fn about(view: &dyn RowSource, mailing: &Mailing, position: Position) -> Option<About> {
    let (Content::Plan { details, earlier }, PoolId::Sale(id)) = (&mailing.content, mailing.target)
    else {
        return None;
    };
    let booked = position.0;
    let user = UserId::new(position.1);
    let booking = Booking::of(view, &*view.get::<SaleReminder>((id, user))?, None)?;
    let is_reminded_now = details.iter().all(|it| *it == Detail::Opening)
        && booking.opens_at <= mailing.since.now.plus(LEAD_MS)
        && matches!(booking.status, MailStatus::Scheduled | MailStatus::Sent);
    if is_reminded_now || booking.status == MailStatus::Entered || was_closed_out(view, id, user) {
        return None;
    }
    let had = earlier.iter().filter(|it| booked < **it).count();
    Some(About::Reminder { is_last: had.saturating_add(1) == NOTICES_MAX })
}

/// Returns whether the user had a waitlist entry that ended because this sale closed. Such a user is
/// told of the closing in a separate mail.
fn was_closed_out(view: &dyn RowSource, sale: SaleId, user: UserId) -> bool {
    let Some(sale) = view.get::<Sale>(sale).filter(|it| it.closed) else { return false };
    let first = (user, true, sale.row.created.revision, WaitlistEntryId::new(0));
    let last = (user, true, REVISIONS.1, WaitlistEntryId::new(u128::MAX));
    let keys = view.scan::<WaitlistByCustomer>(first, last, ENTRIES_MAX);
    keys.into_iter().filter_map(|(.., id)| view.get::<WaitlistEntry>(id)).any(|entry| {
        entry.reason == Some(EntryEnd::SaleClosed)
            && sale.sales_with_stock().any(|id| entry.pool == PoolId::Sale(id))
    })
}
