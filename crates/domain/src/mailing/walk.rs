//! Advances a bulk mailing by one bounded batch of orders, waitlist entries and mails.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::row::{
    About, Content, Detail, Mailing, MailingMail, MailingQuota, Position, Recipient, Stage,
};
use super::{not_drawn, people, plan};
use crate::draft::Draft;
use crate::effect::cap::{self, Cap};
use crate::effect::queue::{MailByPriority, Priority};
use crate::effect::row::Notice;
use crate::effect::rules::{has_account, notify};
use crate::kernel::id::{EffectId, OrderId, UserId, WaitlistEntryId};
use crate::kernel::row::Row as _;
use crate::kernel::value::Millis;
use crate::order::mailing_steps;
use crate::order::row::Order;
use crate::stock::row::PoolId;
use crate::sweep;
use crate::view::{RowSource, View as _};
use crate::waitlist::row::WaitlistEntry;

/// The most mails from mailings in the outbox. No more are queued while it is full.
pub const OUTBOX_MAX: u32 = 1_000;
/// The most mails that one step queues, and the most orders that it changes.
pub const STEP_MAX: u32 = 64;
/// The most rows that one step of a mailing examines.
const LOOKED_AT_MAX: usize = 256;

/// Returns the ids of up to `OUTBOX_MAX` bulk mails, from mailings and reminders, that are in the
/// outbox.
pub(super) fn waiting(view: &dyn RowSource) -> Vec<EffectId> {
    let priority = Priority::Bulk.number();
    let first = (priority, false, Millis::new(i64::MIN), EffectId::new(0));
    let last = (priority, true, Millis::new(i64::MAX), EffectId::new(u128::MAX));
    let keys = view.scan::<MailByPriority>(first, last, OUTBOX_MAX.try_into().unwrap_or(0));
    keys.into_iter().map(|(.., id)| id).collect()
}

/// Returns how many mails one batch of a mailing may queue now: the least of the batch size, the
/// free space in the outbox, and what is left of the daily limit `per_day`, if there is one.
pub fn room(view: &dyn RowSource, now: Millis, per_day: Option<u32>) -> u32 {
    let in_outbox = OUTBOX_MAX.saturating_sub(waiting(view).len().try_into().unwrap_or(u32::MAX));
    let used = || view.get::<MailingQuota>(()).map_or(0, |quota| quota.used(now));
    per_day.map_or(STEP_MAX, |most| most.saturating_sub(used())).min(in_outbox).min(STEP_MAX)
}

/// Counts queued mails towards the daily limit `mail.notices_per_day`.
pub(crate) fn count_queued(draft: &mut Draft<'_>, mails: u32) {
    if mails > 0 {
        let mut quota = Arc::unwrap_or_clone(draft.get::<MailingQuota>(()).unwrap_or_default());
        quota.add(draft.now(), mails);
        draft.put(quota);
    }
}

/// Advances a mailing as far as one log entry allows, and stores its progress. Queues at most
/// `room` mails and, depending on the content, cancels, refunds or updates orders.
pub(super) fn step(draft: &mut Draft<'_>, mailing: Mailing, room: u32) {
    let mut walk = Walk { mailing, looks: LOOKED_AT_MAX, orders: STEP_MAX, mails: room };
    while walk.stage(draft) {
        let mailing = &mut walk.mailing;
        (mailing.stage, mailing.pool) = (mailing.content.stage_after(Some(mailing.stage)), 0);
    }
    count_queued(draft, room.saturating_sub(walk.mails));
    if draft.get::<Mailing>(walk.mailing.id).as_deref() != Some(&walk.mailing) {
        draft.put(walk.mailing);
    }
}

/// Stores a new mailing. If the mailing changes orders, for example by canceling them, a first batch of
/// orders is processed at once. The stored mailing still starts from the beginning, because that batch
/// misses any orders that the current log entry has placed: they are not in the indexes yet.
pub(super) fn start(draft: &mut Draft<'_>, mailing: Mailing) -> Arc<Mailing> {
    if mailing.stage == Stage::Orders {
        let mailing = mailing.clone();
        Walk { mailing, looks: LOOKED_AT_MAX, orders: STEP_MAX, mails: 0 }.stage(draft);
    }
    draft.put(mailing)
}

/// A mailing in progress, and how many more rows, orders and mails its current batch may process.
struct Walk {
    mailing: Mailing,
    looks: usize,
    orders: u32,
    mails: u32,
}

impl Walk {
    /// Continues the mailing's current stage (updating orders, queuing mails or cleaning up) within
    /// this step's budget. Returns `true` if the stage was finished, and `false` if work remains or
    /// the mailing was already done.
    fn stage(&mut self, draft: &mut Draft<'_>) -> bool {
        let keys_of = match self.mailing.stage {
            Stage::Orders | Stage::Buyers => people::orders,
            Stage::Line if matches!(self.mailing.content, Content::Plan { .. }) => plan::holders,
            Stage::Line => people::entries,
            Stage::Forget => return self.forget(draft),
            Stage::Done => return false,
        };
        let pool_at = |it: &Mailing| it.pools.get(usize::try_from(it.pool).ok()?).copied();
        while let Some(pool) = pool_at(&self.mailing) {
            let Mailing { next, since, .. } = self.mailing;
            let until = if self.mailing.content.is_open_ended() { draft.stamp() } else { since };
            // Read one extra key, to know where to resume.
            let most = self.looks.saturating_add(1);
            for position in keys_of(draft.base(), pool, next, until.revision, most) {
                self.mailing.next = position;
                if self.looks == 0 || !sweep::has_room(draft) || !self.visit(draft, pool, position)
                {
                    return false;
                }
                self.looks = self.looks.saturating_sub(1);
            }
            (self.mailing.pool, self.mailing.next) =
                (self.mailing.pool.saturating_add(1), Mailing::START);
        }
        true
    }

    /// Processes one order or waitlist entry. In the `Orders` stage, this cancels, refunds or updates
    /// the order; otherwise it queues the customer's mail if the mailing applies to them. Returns
    /// `false` if the item must be processed again later, because this batch's work limit is reached or
    /// the mailing must wait for a draw winner to make their order binding.
    fn visit(&mut self, draft: &mut Draft<'_>, pool: PoolId, position: Position) -> bool {
        let mailing = &self.mailing;
        let (_, id) = position;
        if matches!(mailing.content, Content::Plan { .. }) {
            let about = plan::about(draft.base(), mailing, position);
            return about.is_none_or(|about| self.tell(draft, UserId::new(id), pool, about));
        }
        if mailing.stage == Stage::Line {
            if is_told_with_terms(draft.base(), mailing, pool) {
                return true;
            }
            let entry = draft.get::<WaitlistEntry>(WaitlistEntryId::new(id));
            let entry = entry.filter(|entry| mailing.concerns_entry(draft.base(), entry));
            return entry.is_none_or(|it| self.tell(draft, it.customer, pool, About::Entry(it.id)));
        }
        let Some(order) = draft.get::<Order>(OrderId::new(id)) else { return true };
        if mailing.stage == Stage::Buyers {
            return !mailing.concerns_order(&order, pool, draft.level())
                || self.tell(draft, order.customer, pool, About::Order(order.id));
        }
        if matches!(mailing.content, Content::NotDrawn { .. }) {
            return !not_drawn::waits_for(mailing, &order, draft.now());
        }
        if self.orders == 0 {
            return false;
        }
        let is_changed = if let Content::CalledOff(reason) = &mailing.content {
            mailing_steps::call_off(draft, &order, mailing.target, reason)
        } else if mailing.content == Content::CancelUntil {
            mailing_steps::follow_cancel_until(draft, &order, pool)
        } else if mailing.content == Content::PickUp {
            mailing_steps::follow_pick_up(draft, &order, pool)
        } else if mailing.content == Content::RefundRetry {
            mailing_steps::retry_refunds(draft, &order)
        } else {
            mailing_steps::follow_ships_from(draft, &order, pool)
        };
        self.orders = self.orders.saturating_sub(is_changed.into());
        true
    }

    /// Queues a user's mail, unless it is already queued or they have no e-mail address. Returns `false`
    /// if this batch may queue no more mails.
    fn tell(&mut self, draft: &mut Draft<'_>, user: UserId, pool: PoolId, about: About) -> bool {
        let mailing = self.mailing.id;
        let since = self.mailing.since.revision;
        let content = &self.mailing.content;
        let is_confirmation = matches!(content, Content::Entered | Content::Joined);
        // Skip the check for duplicate recipients if the mailing goes through just one waitlist, draw or
        // list of reminders, because no user appears twice in those.
        let may_repeat = !is_confirmation
            && !matches!(
                content,
                Content::SoldOut | Content::NotDrawn { .. } | Content::Plan { .. }
            );
        let has_it = may_repeat
            && draft.get::<Recipient>((mailing, user)).is_some_and(|told| told.since == since);
        if has_it || !has_account(draft, user) {
            return true;
        }
        let Some(mails) = self.mails.checked_sub(1) else { return false };
        // Count confirmations against the buyer's daily mail limit, because a buyer can leave and
        // re-enter a draw or waitlist any number of times.
        if is_confirmation && !cap::admit(draft, user, Cap::Counted) {
            return true;
        }
        if may_repeat {
            draft.put(Recipient { mailing, user, since });
        }
        notify(draft, user, Notice::Mailing(MailingMail { mailing, since, pool, about }));
        (self.mails, self.mailing.queued) = (mails, self.mailing.queued.saturating_add(1));
        true
    }

    /// Deletes a batch of the rows that record who already got this mailing. Returns whether none
    /// is left.
    fn forget(&self, draft: &mut Draft<'_>) -> bool {
        let id = self.mailing.id;
        let stored = draft.rows_before::<Recipient>((id, UserId::new(0)), LOOKED_AT_MAX);
        let written = draft.written::<Recipient>().map(|(_, row)| row.key());
        let keys = stored.iter().map(|row| row.key()).chain(written);
        let keys: Vec<_> = keys.filter(|key| key.0 == id).collect();
        for key in &keys {
            draft.delete::<Recipient>(*key);
        }
        keys.len() < LOOKED_AT_MAX
    }
}

/// Returns whether `mailing` can skip the waitlist of the product or sale `pool`. It can if it
/// announces a new shipping date, and that waitlist already learns of the date from a mailing about
/// changed terms.
fn is_told_with_terms(view: &dyn RowSource, mailing: &Mailing, pool: PoolId) -> bool {
    if mailing.content != Content::ShipsFrom {
        return false;
    }
    let Some((product, sale)) = people::offer(view, pool) else { return false };
    let target = match sale {
        Some(sale) => PoolId::Sale(sale.whole()),
        None => PoolId::Product(product.extra.parent.unwrap_or(product.id)),
    };
    let id = Content::Changed(BTreeSet::new()).notice_id(target);
    let Some(terms) = view.get::<Mailing>(id) else { return false };
    let Content::Changed(details) = &terms.content else { return false };
    details.contains(&Detail::ShipsFrom)
        && terms.pools.contains(&pool)
        && terms.since.revision >= mailing.since.revision
}
