//! Notifies the buyers who asked to be told of a product's next sale, once such a sale is published.

use std::sync::Arc;

use super::asking;
use super::booking::{Booking, MailStatus, has_entered};
use super::command::NextDropStep;
use super::request::{
    AnnouncedProducts, NextDropList, NextDropRequest, RequestsByProduct, whole_product,
};
use super::row::{LEAD_MS, SaleReminder};
use super::rules::book;
use crate::draft::Draft;
use crate::effect::cap::{self, Cap};
use crate::effect::row::Notice;
use crate::effect::rules::notify;
use crate::kernel::actor::Actor;
use crate::kernel::feature::Feature;
use crate::kernel::id::{ProductId, SaleId, UserId};
use crate::kernel::row::REVISIONS;
use crate::kernel::value::{Millis, Revision};
use crate::kernel::version::Level;
use crate::mailing::walk::{count_queued, room};
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::product::row::Product;
use crate::rule::Rule;
use crate::sale::row::Sale;
use crate::stock::row::{Pool, PoolId};
use crate::sweep;
use crate::user::row::User;
use crate::view::{RowSource, View as _};

/// The most requests to be told of a product's next sale that one log entry serves.
const BATCH_MAX: usize = 128;

/// What happens to buyers' requests to be told of a product's next sale, once such a sale is public.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Service {
    /// Every buyer who asked to hear of the next drop gets a reminder for this sale.
    Remind,
    /// Each buyer gets a mail, because the sale opens too soon for a reminder, or takes entries.
    Mail,
    /// The requests are deleted, because the sale has used them up.
    Drop,
    /// The requests are kept for a later sale, because nobody could ever buy in this one without an
    /// access code.
    Keep,
}

impl Service {
    /// Returns what to do at `now` with buyers' requests to be told of a product's next sale, given that
    /// `sale` is that sale. Returns `None` while the requests must wait: the sale has no units yet, is
    /// paused, or takes no entries for its draw yet, or its product is not offered.
    pub fn of(view: &dyn RowSource, sale: &Sale, now: Millis) -> Option<Self> {
        if sale.is_over(now) {
            return Some(if sale.opened { Self::Drop } else { Self::Keep });
        }
        if !is_public(sale) {
            return Some(Self::Keep);
        }
        if !view.get::<Product>(sale.product)?.is_offered() {
            return None;
        }
        if sale.extra.admission.draw.is_some() && view.level().has(Feature::LastingRequests) {
            if !sale.has_opened_entries(now) {
                return None;
            }
        } else if now.plus(LEAD_MS) <= sale.opens_at {
            return Some(Self::Remind);
        }
        let pools = sale.sales_with_stock().filter_map(|id| view.get::<Pool>(PoolId::Sale(id)));
        let pools: Vec<_> = pools.collect();
        if pools.iter().any(|pool| pool.balances.available > 0) {
            return if sale.paused { None } else { Some(Self::Mail) };
        }
        if !pools.iter().any(|pool| pool.balances.stocked() > 0) {
            return None;
        }
        Some(Self::Drop)
    }
}

impl NextDropList {
    /// Returns the `NextDropList` of each product that has a newly public sale, and buyers who are still
    /// waiting to be told of it.
    pub fn announced(view: &dyn RowSource) -> Vec<Arc<Self>> {
        let first = ProductId::new(0);
        let last = ProductId::new(u128::MAX);
        let products = view.scan::<AnnouncedProducts>(first, last, usize::MAX);
        products.into_iter().filter_map(|product| view.get::<Self>(product)).collect()
    }

    /// Returns the first newly public sale of this product for which buyers' requests to be notified can
    /// be processed at `now`. Also returns the log index at which the sale became public, and what to do
    /// with the requests.
    pub fn next(
        &self,
        view: &dyn RowSource,
        now: Millis,
    ) -> Option<(Arc<Sale>, Revision, Service)> {
        self.announced.iter().find_map(|(id, announced_at)| {
            let sale = view.get::<Sale>(*id)?;
            let mut service = Service::of(view, &sale, now)?;
            let tells = matches!(service, Service::Remind | Service::Mail);
            if tells
                && view.level().has(Feature::LastingRequests)
                && self.batch(view, sale.extra.told_until, *announced_at, 1).is_empty()
            {
                service = has_started(&sale, now).then_some(Service::Drop)?;
            }
            Some((sale, *announced_at, service))
        })
    }

    /// Returns up to `limit` requests that were made between two log indexes, oldest first.
    fn batch(
        &self,
        view: &dyn RowSource,
        from: Option<Revision>,
        until: Revision,
        limit: usize,
    ) -> Vec<(ProductId, Revision, UserId)> {
        let first = (self.product, from.unwrap_or(REVISIONS.0), UserId::new(0));
        let last = (self.product, until, UserId::new(u128::MAX));
        view.scan::<RequestsByProduct>(first, last, limit)
    }
}

/// Returns whether the sale has opened, or has taken entries.
fn has_started(sale: &Sale, now: Millis) -> bool {
    sale.has_begun(now) || sale.has_opened_entries(now)
}

/// Returns whether this sale is published, needs no access code, and is not the sale of a single
/// variant.
const fn is_public(sale: &Sale) -> bool {
    let is_published = !sale.extra.is_draft && !sale.extra.is_unpublished;
    sale.extra.parent.is_none() && is_published && !sale.extra.admission.needs_code
}

/// Records each sale that the current command has made public in its product's `NextDropList`, so that
/// the buyers who asked to be told of the product's next sale are notified. Skips a product for which
/// nobody has asked.
pub(crate) fn follow(draft: &mut Draft<'_>) {
    let mut published = Vec::new();
    for (before, sale) in draft.written::<Sale>() {
        if is_public(sale) && !before.is_some_and(is_public) && !sale.is_over(draft.now()) {
            published.push((sale.id, sale.product));
        }
    }
    for (sale, product) in published {
        let Some(product) = draft.get::<Product>(product) else { continue };
        let Some(list) = draft.get::<NextDropList>(whole_product(&product)) else { continue };
        let mut list = Arc::unwrap_or_clone(list);
        list.announced.retain(|(id, _)| *id != sale);
        list.announced.push((sale, draft.stamp().revision));
        draft.put(list);
    }
}

/// Processes the next batch of requests to be told of a product's next sale. If this command is applied
/// twice, the second run just processes the following batch.
impl Rule for NextDropStep {
    const SINCE: Level = Feature::NextDropRequests.level();

    fn needs(&self) -> Needs {
        Needs::Node
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let Some(list) = draft.get::<NextDropList>(self.product) else { return Ok(Done::Accepted) };
        let Some((sale, announced_at, service)) = list.next(&draft.after(), draft.now()) else {
            return Ok(Done::Accepted);
        };
        let tells = service != Service::Drop && draft.has(Feature::LastingRequests);
        // Telling a buyer does not use up their request while the sale may still be called off unopened.
        let keeps = tells && !has_started(&sale, draft.now());
        let mut told_until = sale.extra.told_until;
        let batch = list.batch(draft.base(), told_until.filter(|_| tells), announced_at, BATCH_MAX);
        if service == Service::Keep || batch.is_empty() {
            let mut list = Arc::unwrap_or_clone(list);
            list.announced.retain(|(id, _)| *id != sale.id);
            draft.put(list);
            return Ok(Done::Accepted);
        }

        let room = room(draft.base(), draft.now(), self.per_day);
        let mut queued = 0_u32;
        for (product, asked, customer) in batch {
            let Some(request) = draft.get::<NextDropRequest>((customer, product)) else { continue };
            if !sweep::has_room(draft) || (service == Service::Mail && queued == room) {
                break;
            }
            if service == Service::Remind {
                let variant =
                    request.variant.and_then(|it| sale_of_variant(draft.base(), &sale, it));
                book(draft, &sale, customer, variant, request.asked);
            } else if service == Service::Mail && should_mail(draft, &sale, customer) {
                notify(
                    draft,
                    customer,
                    Notice::NextDrop { sale: sale.id, variant: request.variant },
                );
                queued = queued.saturating_add(1);
            }
            if keeps {
                told_until = Some(Revision::new(asked.get().saturating_add(1)));
            } else {
                asking::remove(draft, &request);
            }
        }
        if told_until != sale.extra.told_until {
            let mut sale = Arc::unwrap_or_clone(sale);
            sale.extra.told_until = told_until;
            draft.put_unstamped(sale);
        }
        count_queued(draft, queued);
        Ok(Done::Accepted)
    }
}

/// Returns the child sale of `sale` that sells the product variant `chosen`, if there is one and it has
/// been given units.
pub fn sale_of_variant(view: &dyn RowSource, sale: &Sale, chosen: ProductId) -> Option<SaleId> {
    let mut parts = sale.sales_with_stock().filter_map(|id| view.get::<Sale>(id));
    let own = parts.find(|part| part.product == chosen)?;
    if view.get::<Pool>(PoolId::Sale(own.id))?.balances.stocked() == 0 {
        return None;
    }
    Some(own.id)
}

/// Returns whether to mail a buyer about a new sale, and if so counts the mail towards their daily
/// limit. They get none if they have no active account, have reached that limit, have entered, or hear of the sale
/// through a reminder. The reminder of a draw does not count, because it comes only just before entries
/// close.
fn should_mail(draft: &mut Draft<'_>, sale: &Sale, customer: UserId) -> bool {
    let reminder = draft.get::<SaleReminder>((sale.id, customer));
    let booking = reminder.and_then(|it| Booking::of(&draft.after(), &it, None));
    let is_draw = sale.extra.admission.draw.is_some() && draft.has(Feature::LastingRequests);
    let is_mailed =
        |status| status == MailStatus::TooLate || (is_draw && status == MailStatus::Scheduled);
    if booking.is_some_and(|it| !is_mailed(it.status))
        || (is_draw && has_entered(&draft.after(), sale, customer))
    {
        return false;
    }
    let user = draft.get::<User>(customer);
    user.is_some_and(|it| it.is_active() && it.account.is_some())
        && cap::admit(draft, customer, Cap::Counted)
}
