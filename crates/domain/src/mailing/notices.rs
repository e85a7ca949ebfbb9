//! Notices: a mailing starts whenever a decision changes something for buyers or for customers on a
//! waitlist.
//!
//! Changes are detected by comparing the written rows with their old values, whichever rule wrote
//! them.

use std::collections::BTreeMap;

use super::row::{Content, Mailing, Stage};
use super::{people, walk};
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::id::MessageId;
use crate::kernel::value::Revision;
use crate::product::row::Product;
use crate::registry::Declared;
use crate::sale::row::Sale;
use crate::seeded::waitlists as seeded;
use crate::settings::row::{Settings, SettingsExtra};
use crate::shop::row::Shop;
use crate::stock::row::{Pool, PoolId};
use crate::view::View;
use crate::waitlist::queue;
use crate::waitlist::row::WaitlistEntry;

/// Starts the notices that follow from this decision.
pub(crate) fn follow<V: View>(draft: &mut Draft<'_, V>) {
    if draft.changes() == 0 || !draft.has(Feature::Mailings) {
        return;
    }
    let mut due: BTreeMap<MessageId, Mailing> = BTreeMap::new();
    for (content, pool) in changes(draft) {
        // Check the waitlist as it was before this decision, which may already have served it on
        // the new terms.
        let has_line = draft.base().get::<Pool>(pool).is_some_and(|pool| pool.waiting > 0);
        if let Some(target) = target_of(draft, &content, pool)
            && (has_line || content == Content::ShipsFrom)
        {
            let new = Mailing::new(target, content, Vec::new(), draft.stamp());
            due.entry(new.id).or_insert(new).pools.push(pool);
        }
    }
    for mailing in due.into_values() {
        replace(draft, mailing);
    }
    line_mails(draft);
}

/// The changes to announce, each with the pool whose customers it affects.
fn changes<V: View>(draft: &Draft<'_, V>) -> Vec<(Content, PoolId)> {
    let mut found = Vec::new();
    for (before, now) in changed::<V, Sale>(draft) {
        let terms = |it: &Sale| {
            let limit = seeded::told_limit(it.per_customer_limit);
            (it.price, limit, it.pay_within_ms, it.opens_at, it.closes_at)
        };
        let is_closed = now.closed && !before.closed && now.extra.called_off_at.is_none();
        let has_other_terms = !now.closed && terms(before) != terms(now);
        let contents = [(is_closed, Content::Closed), (has_other_terms, Content::Terms)];
        found.extend(contents.into_iter().filter(|it| it.0).map(|it| (it.1, PoolId::Sale(now.id))));
    }
    for (before, now) in changed::<V, Product>(draft).filter(|(_, now)| !now.is_parent()) {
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
        let rules = before.map(|shop| shop.profile.shipping.clone()).unwrap_or_default();
        if rules != now.profile.shipping {
            let pools = queue::pools(draft).into_iter();
            found.extend(pools.map(|pool| (Content::Shipping(Some(rules.clone())), pool)));
        }
    }
    found
}

/// The existing rows of a kind that this decision wrote, as they were and as they are.
fn changed<'a, V: View, R: Declared>(
    draft: &'a Draft<'_, V>,
) -> impl Iterator<Item = (&'a R, &'a R)> {
    draft.written::<R>().filter_map(|(before, now)| Some((before?, now)))
}

fn of_product(view: &impl View, before: &Product, now: &Product) -> Vec<(Content, PoolId)> {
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

/// The target of a notice about a pool: the whole sale, or the product with its variants. `None` if
/// the notice is irrelevant, because the sale is over.
fn target_of<V: View>(draft: &mut Draft<'_, V>, content: &Content, pool: PoolId) -> Option<PoolId> {
    let product = match pool {
        PoolId::Product(id) => id,
        PoolId::Sale(id) => {
            let sale = draft.get::<Sale>(id)?;
            if *content != Content::ShipsFrom {
                let is_news = sale.closed == (*content == Content::Closed);
                return is_news.then_some(PoolId::Sale(sale.whole()));
            }
            sale.product
        }
    };
    Some(PoolId::Product(draft.get::<Product>(product)?.extra.parent.unwrap_or(product)))
}

/// Starts a notice that replaces the last one of its kind, and takes over that one's pools if it
/// was still sending.
fn replace<V: View>(draft: &mut Draft<'_, V>, mut mailing: Mailing) {
    if let Some(last) = draft.get::<Mailing>(mailing.id).filter(|last| last.is_sending()) {
        mailing.pools.extend(&last.pools);
        if let Content::Shipping(rules) = &mut mailing.content {
            *rules = None;
        }
        if last.content == Content::Closed {
            // The waitlists of variants may close over several log entries.
            mailing.since = last.since;
        }
    }
    mailing.pools.sort_unstable();
    mailing.pools.dedup();
    walk::start(draft, mailing);
}

/// Starts the mailings that the setting `line_mails` enables. Each entry gets such a mail once, so
/// the mailing resumes after the entries that already have it.
fn line_mails<V: View>(draft: &mut Draft<'_, V>) {
    let is_sold_out = |it: &Pool| it.balances.available == 0 && it.balances.held == 0;
    let sold_out = changed::<V, Pool>(draft).filter(|(before, now)| {
        now.waiting > 0 && now.balances.sold > 0 && is_sold_out(now) && !is_sold_out(before)
    });
    let entered = draft
        .written::<WaitlistEntry>()
        .filter(|(before, now)| before.is_none() && now.lot.is_some());
    let sold_out = sold_out.map(|(_, pool)| (Content::SoldOut, pool.id));
    let due: Vec<_> = sold_out.chain(entered.map(|(_, it)| (Content::Entered, it.pool))).collect();
    if due.is_empty() || !draft.get::<SettingsExtra>(()).is_some_and(|it| it.line_mails) {
        return;
    }
    for (content, pool) in due {
        if target_of(draft, &content, pool).is_none() {
            continue;
        }
        let last = draft.get::<Mailing>(content.notice_id(pool));
        let mut mailing = Mailing::new(pool, content, vec![pool], draft.stamp());
        let is_entered = mailing.content == Content::Entered;
        mailing.next = match last {
            // The running mailing will reach new entries anyway.
            Some(last) if last.stage == Stage::Line && is_entered => continue,
            Some(last) if last.stage == Stage::Line => last.next,
            _ if is_entered => (draft.stamp().revision, 0),
            Some(last) => (Revision::new(last.since.revision.get().saturating_add(1)), 0),
            None => Mailing::START,
        };
        draft.put(mailing);
    }
}
