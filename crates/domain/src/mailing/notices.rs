//! Starts automatic notification mails whenever a command changes something that affects buyers or
//! customers on a waitlist.
//!
//! Such changes are detected by comparing the rows that the command wrote with their old values, so this
//! works for every kind of command.

use std::collections::{BTreeMap, BTreeSet};

use super::row::{Content, Detail, Mailing, Stage};
use super::shown::Shown;
use super::{not_drawn, people, plan, walk};
use crate::draft::Draft;
use crate::draw::row::Draw;
use crate::kernel::feature::Feature;
use crate::kernel::id::MessageId;
use crate::kernel::value::Revision;
use crate::order::unpaid;
use crate::product::row::Product;
use crate::registry::Declared;
use crate::restore::ShopMode;
use crate::sale::row::Sale;
use crate::seeded::waitlists as seeded;
use crate::settings::row::{Settings, SettingsExtra};
use crate::shop::row::Shop;
use crate::stock::row::{Pool, PoolId};
use crate::view::{RowSource, View as _};
use crate::waitlist::queue;
use crate::waitlist::row::{ReservingEntry, WaitlistEntry};

/// Starts the automatic mailings that tell buyers and customers on waitlists what the current command
/// changed about a product or sale.
pub(crate) fn follow(draft: &mut Draft<'_>) {
    if draft.changes() == 0 || !draft.has(Feature::Mailings) {
        return;
    }
    let mut due: BTreeMap<MessageId, Mailing> = BTreeMap::new();
    for (content, pool) in if draft.has(Feature::Acts) { compared(draft) } else { changes(draft) } {
        // Do not announce changes of availability while the shop is closed after a restore from backup.
        // The restore takes products off sale only until the shop reopens, so buyers never see that
        // change.
        if content == Content::Offer && !ShopMode::of(draft.base()).runs_timers() {
            continue;
        }
        // Check whether anybody was on the waitlist before this command. The command may already have
        // turned their entries into orders on the new terms.
        let row = draft.base().get::<Pool>(pool);
        let holds = is_for_unpaid(&content) && row.as_ref().is_some_and(|it| it.balances.held > 0);
        if let Some(target) = target_of(draft, &content, pool)
            && (row.is_some_and(|it| it.waiting > 0) || holds || is_for_orders(&content))
        {
            let new = Mailing::new(target, content, vec![pool], draft.stamp());
            let joined =
                due.remove(&new.id).map_or_else(|| new.clone(), |earlier| join(earlier, &new));
            due.insert(new.id, joined);
        }
    }
    for mailing in due.into_values() {
        replace(draft, mailing);
    }
    for (sale, details) in plan::changed(draft) {
        let has_backlog = !walk::waiting(draft.base()).is_empty();
        let notice = plan::notice(draft, sale, details, has_backlog);
        draft.put(notice);
    }
    not_drawn::follow(draft);
    line_mails(draft);
}

/// Merges the mailing `other` into `mailing`, which then covers the products and sales of both. If both
/// announce changed details of an offer, also merges those details, and restarts `mailing` from its
/// first stage.
fn join(mut mailing: Mailing, other: &Mailing) -> Mailing {
    mailing.pools.extend(&other.pools);
    if let (Content::Changed(details), Content::Changed(more)) =
        (&mut mailing.content, &other.content)
    {
        details.extend(more);
        mailing.stage = mailing.content.stage_after(None);
    }
    mailing
}

/// Checks whether this kind of notice also goes to buyers with a paid order after their sale has
/// closed. That is so only for changes of the shipping date, the cancellation deadline and the pick-up
/// instructions.
const fn is_for_orders(content: &Content) -> bool {
    matches!(content, Content::ShipsFrom | Content::CancelUntil | Content::PickUp)
}

/// Checks whether this kind of notice is about changed terms or shipping fees. Such a notice also
/// affects unpaid orders, so it is sent even if nobody is left on the waitlist.
const fn is_for_unpaid(content: &Content) -> bool {
    matches!(content, Content::Changed(_) | Content::Fees)
}

/// Compares what buyers are offered before and after the current command. Returns the notices to send,
/// each with the product or sale whose customers it affects.
fn compared(draft: &Draft<'_>) -> Vec<(Content, PoolId)> {
    let base = draft.base();
    let after = draft.after();
    let mut found = Vec::new();
    let mut pools = BTreeSet::new();
    for (before, now) in changed::<Sale>(draft).filter(|(before, now)| before.row != now.row) {
        pools.insert(PoolId::Sale(now.id));
        let is_closed = now.closed && !before.closed && now.extra.called_off_at.is_none();
        found.extend(is_closed.then_some((Content::Closed, PoolId::Sale(now.id))));
        let has_moved = before.extra.pickup_instructions != now.extra.pickup_instructions;
        if has_moved && !now.is_parent() && draft.has(Feature::Handovers) {
            found.push((Content::PickUp, PoolId::Sale(now.id)));
        }
    }
    for (_, now) in changed::<Draw>(draft).filter(|(before, now)| before.root != now.root) {
        let is_paused = after.get::<Sale>(now.sale).is_some_and(|it| it.paused);
        found.extend(is_paused.then_some((Content::Delayed, PoolId::Sale(now.sale))));
    }
    for (_, now) in
        changed::<Product>(draft).filter(|(before, now)| before.row != now.row && !now.is_parent())
    {
        pools.extend(people::pools_of(base, PoolId::Product(now.id)).unwrap_or_default());
    }
    pools.extend(draft.movements().iter().filter(|it| it.order.is_none()).map(|it| it.pool));
    if draft.has_written::<Settings>(()) || draft.has_written::<Shop>(()) {
        pools.extend(queue::pools(draft).into_iter().chain(unpaid::pools(base)));
    }
    for pool in pools {
        let Some((was, is)) = Shown::of(base, pool).zip(Shown::of(&after, pool)) else { continue };
        let is_closed = people::offer(&after, pool).and_then(|it| it.1).is_some_and(|it| it.closed);
        let mut details = BTreeSet::new();
        for (detail, is_worse) in was.changes(&is) {
            let own = match detail {
                Detail::ShipsFrom => vec![Content::ShipsFrom],
                Detail::Offer => vec![Content::Offer],
                Detail::Shipping => {
                    let rules = Content::Shipping(Some(base.shop().profile.shipping.clone()));
                    [rules].into_iter().chain(is_worse.then_some(Content::Fees)).collect()
                }
                Detail::Opening
                | Detail::Item
                | Detail::Price
                | Detail::Tax
                | Detail::Units
                | Detail::Limit
                | Detail::PayWithin
                | Detail::Closing
                | Detail::Parcel
                | Detail::Returnable
                | Detail::CancelUntil => {
                    // A closed sale has no waitlist left, and its orders keep their terms. So announce
                    // only a change to the product variant's options, such as its size or colour.
                    details.extend((!is_closed || detail == Detail::Item).then_some(detail));
                    Vec::from_iter(
                        (detail == Detail::CancelUntil && !is_worse)
                            .then_some(Content::CancelUntil),
                    )
                }
            };
            found.extend(own.into_iter().map(|content| (content, pool)));
        }
        let has_new_day = found.contains(&(Content::ShipsFrom, pool));
        if has_new_day && !details.is_empty() && draft.has(Feature::JoinedNotices) {
            // Add the new shipping day to the other changed details, so that the waitlist gets one mail
            // about the whole edit.
            details.insert(Detail::ShipsFrom);
        }
        found.extend((!details.is_empty()).then_some((Content::Changed(details), pool)));
    }
    found
}

/// Returns the notices to send about the current command's changes, each with the affected product or
/// sale. This is the implementation for feature level 3, which compares a fixed list of fields.
fn changes(draft: &Draft<'_>) -> Vec<(Content, PoolId)> {
    let mut found = Vec::new();
    for (before, now) in changed::<Sale>(draft) {
        let terms = |it: &Sale| {
            let limit = seeded::told_limit(it.per_customer_limit);
            (it.price, limit, it.pay_within_ms, it.opens_at, it.closes_at)
        };
        let is_closed = now.closed && !before.closed && now.extra.called_off_at.is_none();
        let has_other_terms = !now.closed && terms(before) != terms(now);
        let contents = [(is_closed, Content::Closed), (has_other_terms, Content::Terms)];
        found.extend(contents.into_iter().filter(|it| it.0).map(|it| (it.1, PoolId::Sale(now.id))));
    }
    for (before, now) in changed::<Product>(draft).filter(|(_, now)| !now.is_parent()) {
        found.extend(of_product(draft.base(), before, now));
    }
    for (before, now) in draft.written::<Settings>() {
        if before.copied().unwrap_or_default().pay_within_ms != now.pay_within_ms {
            let has_own =
                |id| draft.base().get::<Sale>(id).is_some_and(|it| it.pay_within_ms.is_some());
            let pools = queue::pools(draft).into_iter();
            let pools = pools.filter(|pool| !matches!(pool, PoolId::Sale(id) if has_own(*id)));
            found.extend(pools.map(|pool| (Content::Terms, pool)));
        }
    }
    for (before, now) in draft.written::<Shop>() {
        let rules = before.map_or_default(|shop| shop.profile.shipping.clone());
        if rules != now.profile.shipping {
            let pools = queue::pools(draft).into_iter();
            found.extend(pools.map(|pool| (Content::Shipping(Some(rules.clone())), pool)));
        }
    }
    found
}

/// Returns the old and the new value of each row of type `R` that the current command wrote, leaving out
/// newly created rows.
fn changed<'a, R: Declared>(draft: &'a Draft<'_>) -> impl Iterator<Item = (&'a R, &'a R)> {
    draft.written::<R>().filter_map(|(before, now)| Some((before?, now)))
}

fn of_product(view: &dyn RowSource, before: &Product, now: &Product) -> Vec<(Content, PoolId)> {
    let terms = |it: &Product| (it.no_shipping, it.extra.is_final_sale, it.extra.cancel_until);

    let general = PoolId::Product(now.id);
    let of_all = [
        (terms(before) != terms(now), Content::Terms),
        (before.extra.ships_from != now.extra.ships_from, Content::ShipsFrom),
        (before.is_offered() != now.is_offered(), Content::Offer),
    ];
    let of_general = [
        (before.price != now.price, Content::Terms),
        (before.is_offered_in(general) != now.is_offered_in(general), Content::Offer),
    ];
    let mut found = Vec::new();
    for (_, content) in of_all.into_iter().filter(|it| it.0) {
        let pools = people::pools_of(view, general).unwrap_or_default();
        found.extend(pools.into_iter().map(|pool| (content.clone(), pool)));
    }
    found.extend(of_general.into_iter().filter(|it| it.0).map(|it| (it.1, general)));
    found
}

/// Returns the sale or product that a notice about `pool` (the stock of one product or sale) is filed
/// under. A variant's notices are filed under its parent sale or product. Notices that affect paid
/// orders are filed under the product, unless they are about the sale's own terms.
///
/// Returns `None` if the sale or product is missing, or the notice is no longer relevant. Most notices
/// become irrelevant when the sale closes.
fn target_of(draft: &mut Draft<'_>, content: &Content, pool: PoolId) -> Option<PoolId> {
    let product = match pool {
        PoolId::Product(id) => id,
        PoolId::Sale(id) => {
            let sale = draft.get::<Sale>(id)?;
            if !is_for_orders(content) {
                let is_news =
                    is_for_unpaid(content) || sale.closed == (*content == Content::Closed);
                return if is_news { Some(PoolId::Sale(sale.whole())) } else { None };
            }
            let own_day = |it: &Sale| it.extra.ships_from;
            let before = draft.base().get::<Sale>(id);
            if *content == Content::PickUp
                || before.is_some_and(|it| own_day(&it) != own_day(&sale))
            {
                return Some(PoolId::Sale(sale.whole()));
            }
            sale.product
        }
    };
    Some(PoolId::Product(draft.get::<Product>(product)?.extra.parent.unwrap_or(product)))
}

/// Starts an automatic mailing, replacing the previous one of the same kind for the same sale or
/// product. If that one was still sending, the new one takes over the products and sales that it
/// covered, and the changes that it announced.
fn replace(draft: &mut Draft<'_>, mut mailing: Mailing) {
    let last = draft.get::<Mailing>(mailing.id);
    if let Some(last) = last.as_ref().filter(|it| {
        matches!(it.content, Content::Changed(_)) && !walk::waiting(draft.base()).is_empty()
    }) {
        // The new mailing supersedes the previous one, whose mails may still be in the outbox and will
        // be dropped. So also announce the changes that those mails list.
        mailing = join(mailing, &Mailing { pools: Vec::new(), ..Mailing::clone(last) });
    }
    if let Some(last) = last.filter(|last| last.is_sending()) {
        mailing = join(mailing, &last);
        if let Content::Shipping(rules) = &mut mailing.content {
            *rules = None;
        }
        if last.content == Content::Closed {
            // If the earlier mailing announces the sale's closing, keep its start time (`since`). The
            // waitlists of a sale's variants may close over several log entries, and the mailing must
            // cover them all.
            mailing.since = last.since;
        }
    }
    mailing.pools.sort_unstable();
    mailing.pools.dedup();
    walk::start(draft, mailing);
}

/// Starts the mailings that confirm new waitlist entries, or that tell the customers on a waitlist that
/// the current command sold the last units. Does nothing unless the setting `line_mails` is on. Each
/// waitlist entry gets such a mail only once, so a repeated mailing skips the entries that already got
/// it.
fn line_mails(draft: &mut Draft<'_>) {
    let is_sold_out = |it: &Pool| it.balances.available == 0 && it.balances.held == 0;
    let sold_out = changed::<Pool>(draft).filter(|(before, now)| {
        now.waiting > 0 && now.balances.sold > 0 && is_sold_out(now) && !is_sold_out(before)
    });
    let added = draft.written::<WaitlistEntry>().filter(|(before, _)| before.is_none());
    // Send a confirmation mail for every entry into a draw. For an ordinary waitlist entry, send one
    // only if the entry is to become a reservation (a non-binding order). The other waitlist entries
    // come from API clients that have their own pages and expect no mail.
    let confirmed = added.filter_map(|(_, it)| match it.lot {
        Some(_) => Some((Content::Entered, it.pool)),
        None => (draft.has_written::<ReservingEntry>(it.id) && draft.has(Feature::LineNews))
            .then_some((Content::Joined, it.pool)),
    });
    let sold_out = sold_out.map(|(_, pool)| (Content::SoldOut, pool.id));
    let due: Vec<_> = sold_out.chain(confirmed).collect();
    if due.is_empty() || !draft.get::<SettingsExtra>(()).is_some_and(|it| it.line_mails) {
        return;
    }
    for (content, pool) in due {
        if target_of(draft, &content, pool).is_none() {
            continue;
        }
        let last = draft.get::<Mailing>(content.notice_id(pool));
        let mut mailing = Mailing::new(pool, content, vec![pool], draft.stamp());
        let is_entered = mailing.content.is_open_ended();
        mailing.next = match last {
            // The running mailing will reach new waitlist entries anyway.
            Some(last) if last.stage == Stage::Line && is_entered => continue,
            Some(last) if last.stage == Stage::Line => last.next,
            _ if is_entered => (draft.stamp().revision, 0),
            Some(last) => (Revision::new(last.since.revision.get().saturating_add(1)), 0),
            None => Mailing::START,
        };
        draft.put(mailing);
    }
}
