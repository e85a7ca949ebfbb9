//! The buyers and waitlist entries of a sale or a product, and which of them a bulk mailing applies to.

use std::sync::Arc;

use super::not_drawn;
use super::row::{Audience, Content, Mailing, Position};
use crate::kernel::feature::Feature;
use crate::kernel::id::{OrderId, SaleId, WaitlistEntryId};
use crate::kernel::row::REVISIONS;
use crate::kernel::value::{Millis, Money, Revision};
use crate::kernel::version::Level;
use crate::order::row::{ExchangedOrdersByPool, Line, Order, OrdersByPool, ShippingFee, Status};
use crate::product::row::Product;
use crate::sale::row::{Sale, SalesByProduct};
use crate::shop::row::Profile;
use crate::stock::row::PoolId;
use crate::view::{RowSource, View as _};
use crate::waitlist::row::{EntriesByPool, EntryEnd, EntryStatus, ReservingEntry, WaitlistEntry};

/// Returns the ids of the stock pools under which a sale's orders and waitlists are indexed. For a
/// product, this includes the pools of all its variants and sales. Returns `None` if there is no such
/// sale or product.
pub fn pools_of(view: &dyn RowSource, target: PoolId) -> Option<Vec<PoolId>> {
    let product = match target {
        PoolId::Sale(id) => {
            return Some(view.get::<Sale>(id)?.sales_with_stock().map(PoolId::Sale).collect());
        }
        PoolId::Product(id) => view.get::<Product>(id)?,
    };
    let own = if product.is_parent() { None } else { Some(product.id) };
    let pools = product.extra.variants.iter().copied().chain(own).flat_map(|id| {
        let first = (id, false, REVISIONS.0, SaleId::new(0));
        let last = (id, true, REVISIONS.1, SaleId::new(u128::MAX));
        let sales = view.scan::<SalesByProduct>(first, last, usize::MAX);
        sales.into_iter().map(|(.., sale)| PoolId::Sale(sale)).chain([PoolId::Product(id)])
    });
    Some(pools.collect())
}

/// Returns the cursor positions (creation log index and order id) of up to `limit` orders of the product
/// or sale `pool`, oldest first, from the given position up to the log index `until`. Includes orders
/// that got units of `pool` only later, in exchange for another variant.
pub fn orders(
    view: &dyn RowSource,
    pool: PoolId,
    (ticket, id): Position,
    until: Revision,
    limit: usize,
) -> Vec<Position> {
    let first = (pool, ticket, OrderId::new(id));
    let last = (pool, until, OrderId::new(u128::MAX));
    let mut keys = view.scan::<OrdersByPool>(first, last, limit);
    keys.extend(view.scan::<ExchangedOrdersByPool>(first, last, limit));
    keys.sort_unstable();
    keys.into_iter().take(limit).map(|(_, ticket, id)| (ticket, id.get())).collect()
}

/// Returns the cursor positions (creation log index and entry id) of up to `limit` waitlist entries for
/// the product or sale `pool`, oldest first, from the given position up to the log index `until`.
/// Includes entries that are no longer waiting.
pub fn entries(
    view: &dyn RowSource,
    pool: PoolId,
    (ticket, id): Position,
    until: Revision,
    limit: usize,
) -> Vec<Position> {
    let first = (pool, ticket, WaitlistEntryId::new(id));
    let last = (pool, until, WaitlistEntryId::new(u128::MAX));
    let keys = view.scan::<EntriesByPool>(first, last, limit);
    keys.into_iter().map(|(_, ticket, id)| (ticket, id.get())).collect()
}

/// Returns whether the customer still holds or has bought units of `line`. At feature levels
/// without `Feature::LinesApart`, only the order's status is considered.
pub const fn is_buyer(order: &Order, line: &Line, level: Level) -> bool {
    if level.has(Feature::LinesApart) {
        order.units_of(line) > 0
    } else {
        order.is_unshipped() || order.status.is_sold()
    }
}

/// Checks whether a line has units that this shop has yet to ship or hand over, so that canceling
/// the sale or changing the shipping day applies to them. Without `Feature::LinesApart`, the whole
/// order must also be unshipped.
pub fn is_with_shop(order: &Order, line: &Line, level: Level) -> bool {
    order.is_outstanding(line) && (order.is_unshipped() || level.has(Feature::LinesApart))
}

impl Mailing {
    /// Returns whether the order's customer gets this mailing because they ordered from the product or
    /// sale `pool`. Returns `false` if the order has no line for `pool`.
    ///
    /// A mailing about a canceled sale applies to the order lines that the cancellation affected. One
    /// about changed terms applies to unpaid orders, and one about changed shipping fees to unpaid
    /// orders without an address. One about a new shipping date applies to unshipped lines whose date
    /// has changed since they were ordered, and one about pick-up instructions to lines that have yet to
    /// be collected. Any other mailing goes to customers who have units of the line reserved or have
    /// bought them.
    pub(super) fn concerns_order(&self, order: &Order, pool: PoolId, level: Level) -> bool {
        order.lines.iter().any(|it| it.is_under(pool) && self.concerns_line(order, it, level))
    }

    fn concerns_line(&self, order: &Order, line: &Line, level: Level) -> bool {
        if matches!(self.content, Content::CalledOff(_)) {
            line.extra.is_called_off || line.extra.outlasts_call_off
        } else if matches!(self.content, Content::Message { to: Audience::CalledOff, .. }) {
            line.extra.is_called_off
        } else if matches!(self.content, Content::Changed(_)) {
            order.status == Status::PaymentPending
        } else if self.content == Content::Fees {
            order.status == Status::PaymentPending && order.lacks_address()
        } else if self.content == Content::ShipsFrom {
            is_with_shop(order, line, level) && line.extra.ordered_ships_from.is_some()
        } else if self.content == Content::PickUp {
            line.extra.no_shipping && order.is_outstanding(line)
        } else {
            is_buyer(order, line, level)
        }
    }

    /// Returns whether the mailing goes to the customer of a waitlist entry. The entry may have ended
    /// since the mailing began.
    pub(super) fn concerns_entry(&self, view: &dyn RowSource, entry: &WaitlistEntry) -> bool {
        let has_waited = self.since.revision <= entry.row.updated.revision;
        let goes_on = entry.is_waiting() || (has_waited && entry.status == EntryStatus::Promoted);
        let is_closed = has_waited && entry.reason == Some(EntryEnd::SaleClosed);
        match &self.content {
            Content::Message { .. } => goes_on || is_closed,
            Content::CalledOff(_) | Content::Closed => entry.is_waiting() || is_closed,
            Content::Fees => goes_on && entry.country.is_none(),
            Content::Terms | Content::Changed(_) | Content::ShipsFrom => goes_on,
            Content::Stopped { .. }
            | Content::RefundRetry
            | Content::CancelUntil
            | Content::PickUp
            | Content::Plan { .. } => false,
            Content::Offer | Content::Delayed => entry.is_waiting(),
            Content::SoldOut => {
                entry.is_waiting() && !(entry.lot.is_some() && not_drawn::covers(view, entry.pool))
            }
            Content::Entered | Content::NotDrawn { .. } => {
                entry.is_waiting() && entry.lot.is_some()
            }
            Content::Joined => {
                entry.is_waiting()
                    && entry.lot.is_none()
                    && view.get::<ReservingEntry>(entry.id).is_some()
            }
            Content::Shipping(None) => goes_on && entry.country.is_some(),
            Content::Shipping(Some(rules)) => {
                let before = Profile { shipping: rules.clone(), ..Profile::default() };
                goes_on && fee(view, &before, entry) != fee(view, &view.shop().profile, entry)
            }
        }
    }
}

/// Returns the product that a stock pool holds, and also the sale if the pool is a sale's stock.
pub fn offer(view: &dyn RowSource, pool: PoolId) -> Option<(Arc<Product>, Option<Arc<Sale>>)> {
    match pool {
        PoolId::Product(id) => Some((view.get(id)?, None)),
        PoolId::Sale(id) => {
            let sale = view.get::<Sale>(id)?;
            Some((view.get(sale.product)?, Some(sale)))
        }
    }
}

/// Returns when the latest change of terms or shipping that affects this waitlist entry was announced,
/// or `None` if there has been none since the customer joined the waitlist.
pub fn terms_changed_at(view: &dyn RowSource, entry: &WaitlistEntry) -> Option<Millis> {
    let (product, sale) = offer(view, entry.pool)?;
    let product = PoolId::Product(product.extra.parent.unwrap_or(product.id));
    let own = sale.map_or(product, |sale| PoolId::Sale(sale.whole()));
    let notices = [
        (Content::Terms, own),
        (Content::Shipping(None), own),
        (Content::Fees, own),
        (Content::ShipsFrom, product),
        (Content::ShipsFrom, own),
    ];
    let notices =
        notices.into_iter().filter_map(|(it, target)| view.get::<Mailing>(it.notice_id(target)));
    let is_news = |it: &Arc<Mailing>| {
        entry.row.created.revision < it.since.revision
            && it.pools.contains(&entry.pool)
            && it.concerns_entry(view, entry)
    };
    notices.filter(is_news).map(|it| it.since.now).max()
}

/// Returns the shipping fee that would be charged if this waitlist entry became an order. Returns `None`
/// if the product needs no shipping, or cannot be shipped to the entry's address.
pub fn fee(view: &dyn RowSource, profile: &Profile, entry: &WaitlistEntry) -> Option<Money> {
    let (product, sale) = offer(view, entry.pool)?;
    let price = sale.map_or(product.price, |sale| sale.price);
    let country = entry.country?;
    if product.no_shipping {
        return None;
    }
    let subtotal = Money { amount: price.amount.saturating_mul(entry.quantity.into()), ..price };
    let fee = ShippingFee::of(profile, Some(country), subtotal).ok()?;
    Some(Money { amount: fee.amount, ..price })
}
