//! The list of orders, read from the narrowest index that its filter allows.

use std::ops::Bound;
use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::id::{OrderId, ProductId, UserId};
use firstcome_domain::kernel::date::Date;
use firstcome_domain::kernel::key::Key;
use firstcome_domain::label::packed_at;
use firstcome_domain::order::row::{
    EndedOrders, EndedOrdersByPool, ExchangedOrdersByPool, HandoversAfterParcel, LiveOrders,
    LiveOrdersByPool, OrdersByConcern, OrdersByCustomer, OrdersByPool, OrdersByTicket,
};
use firstcome_domain::order::{Concern, Order, Status};
use firstcome_domain::product::Product;
use firstcome_domain::sale::row::{Sale, SalesByProduct};
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::{Millis, Revision};

use super::merge::{IndexPrefix, TicketRange};
use super::page::{Cursor, Page, PageBuilder};
use crate::read::scan::{Direction, prefix_end};
use crate::read::view::ReadView;

/// The most stock pools for which a product's orders are found by merging the pools' index ranges. The
/// product and each of its variants and sales has a pool, and each pool costs a scan even if it has no
/// orders. For a product with more pools, all orders are searched instead.
const POOLS_MAX: usize = 64;

/// The position of an order in a list.
pub type OrderCursor = Cursor<OrderId>;

impl OrderCursor {
    /// Returns the pagination cursor at this order: its creation revision and its id.
    pub fn of(order: &Order) -> Self {
        Self { ticket: order.ticket.revision, id: order.id }
    }
}

/// A filter for the list of orders. An order must match every field that is set.
#[derive(Clone, Copy, Default, Debug)]
pub struct OrderFilter {
    /// Only orders that this customer placed.
    pub customer: Option<UserId>,
    /// Only orders with this status.
    pub status: Option<Status>,
    /// Only orders with an item from this product's or sale's stock. For a sale, the stock of its
    /// variants counts too.
    pub pool: Option<PoolId>,
    /// Only orders that contain this product or one of its variants, whether from general stock or from
    /// a sale.
    pub product: Option<ProductId>,
    /// Only orders that have goods to ship (`true`), or only those that have none (`false`).
    pub has_parcel: Option<bool>,
    /// Only orders with items that staff have yet to hand over (`true`), or only the others (`false`).
    pub awaits_handover: Option<bool>,
    /// Only orders that are still pre-orders on the given day, so that their parcel cannot ship yet
    /// (`true`), or only the other orders (`false`).
    pub pre_order: Option<(bool, Date)>,
    /// Only orders that are being packed (`true`), or only the others (`false`).
    pub is_packed: Option<bool>,
    /// Only reservations, which are unpaid orders that do not bind their buyer yet (`true`), or only the
    /// other orders (`false`).
    pub is_reservation: Option<bool>,
    /// Only orders that need the attention of staff for one of these reasons.
    pub concerns: Option<&'static [Concern]>,
    /// Only orders that were placed after this revision.
    pub ticket_after: Option<Revision>,
    /// Only orders that were placed after this time, by the cluster's clock.
    pub placed_after: Option<Millis>,
    /// Only orders that were placed before this time, by the cluster's clock.
    pub placed_before: Option<Millis>,
}

impl OrderFilter {
    fn matches(&self, view: &ReadView, order: &Order) -> bool {
        self.customer.is_none_or(|customer| order.customer == customer)
            && self.status.is_none_or(|status| order.status == status)
            && self.pool.is_none_or(|pool| order.lines.iter().any(|line| line.is_from(pool)))
            && self.product.is_none_or(|id| order.lines.iter().any(|line| line.is_of(id)))
            && self.has_parcel.is_none_or(|wanted| order.has_parcel_here() == wanted)
            && self.awaits_handover.is_none_or(|wanted| order.awaits_handover() == wanted)
            && self.pre_order.is_none_or(|(wanted, day)| order.is_pre_order_on(day) == wanted)
            && self.is_packed.is_none_or(|wanted| packed_at(view, order).is_some() == wanted)
            && self.is_reservation.is_none_or(|wanted| order.is_uncommitted() == wanted)
            && self.concerns.is_none_or(|wanted| order.concerns().any(|it| wanted.contains(&it)))
            && self.ticket_after.is_none_or(|ticket| order.ticket.revision > ticket)
            && self.placed_after.is_none_or(|at| order.ticket.now > at)
            && self.placed_before.is_none_or(|at| order.ticket.now < at)
    }
}

impl ReadView {
    /// Returns a page of the orders that match `filter`, ordered by creation. Scans the narrowest index
    /// that the filter allows. In order of preference, that is the index by reason for staff attention,
    /// by customer, by stock pool, by handover or by status, and otherwise that of all orders. A product filter uses
    /// the index by stock pool, unless the product has too many pools.
    pub fn orders(
        &self,
        filter: OrderFilter,
        direction: Direction,
        after: Option<OrderCursor>,
        limit: usize,
    ) -> Page<Arc<Order>, OrderCursor> {
        let mut builder = PageBuilder::new(limit);
        let visit = |cursor: OrderCursor| {
            let order = self.get::<Order>(cursor.id);
            builder.push(cursor, order.filter(|order| filter.matches(self, order)))
        };
        let sources = self.order_sources(&filter);
        self.ok(self.merge(&sources, self.tickets(&filter), direction, after, visit));
        builder.finish()
    }

    /// Returns the range of revisions (log indexes) in which an order must have been created to match
    /// the filter.
    fn tickets(&self, filter: &OrderFilter) -> TicketRange {
        let first = filter.ticket_after.map_or(0, |ticket| ticket.get().saturating_add(1));
        let placed_after = filter.placed_after.map(|at| self.first_ticket(|now| now > at));
        let first = placed_after.map_or(first, |ticket| ticket.get().max(first));
        let end = filter.placed_before.map(|at| self.first_ticket(|now| now >= at));
        TicketRange { first: Revision::new(first), end }
    }

    /// Returns the lowest log index such that `fits` accepts the placement time of every order created
    /// at or after that index. Uses a binary search, which works because timestamps in the log never
    /// decrease.
    fn first_ticket(&self, fits: impl Fn(Millis) -> bool) -> Revision {
        let newest = self.applied().revision.map_or(0, Revision::get);
        let mut low = 0;
        let mut high = newest.saturating_add(1);
        while low < high {
            let middle = low + (high - low) / 2;
            let from = Bound::Included(Key::of(&Revision::new(middle)));
            let keys =
                self.rows().keys::<OrdersByTicket>(from, Bound::Unbounded, Direction::Ascending, 1);
            let next = self.ok(keys).and_then(|keys| keys.first().copied());
            match next.and_then(|(_, id)| self.get::<Order>(id)) {
                Some(order) if !fits(order.ticket.now) => {
                    low = order.ticket.revision.get().saturating_add(1);
                }
                _ => high = middle,
            }
        }
        Revision::new(low)
    }

    /// Returns the index prefixes that cover every order the filter can match.
    fn order_sources(&self, filter: &OrderFilter) -> Vec<IndexPrefix> {
        let of_pool = |pool: PoolId| match filter.status {
            None => vec![
                IndexPrefix::of::<OrdersByPool, _>(&pool),
                IndexPrefix::of::<ExchangedOrdersByPool, _>(&pool),
            ],
            Some(status) if status.is_terminal() => {
                vec![IndexPrefix::of::<EndedOrdersByPool, _>(&(pool, status))]
            }
            Some(status) => vec![IndexPrefix::of::<LiveOrdersByPool, _>(&(pool, status))],
        };
        if let Some(concerns) = filter.concerns {
            concerns.iter().map(|it| IndexPrefix::of::<OrdersByConcern, _>(&it.number())).collect()
        } else if let Some(customer) = filter.customer {
            vec![IndexPrefix::of::<OrdersByCustomer, _>(&customer)]
        } else if let Some(pool) = filter.pool {
            let sale = if let PoolId::Sale(id) = pool { self.get::<Sale>(id) } else { None };
            let variants = sale.iter().flat_map(|sale| &sale.extra.variants);
            variants.map(|id| PoolId::Sale(*id)).chain([pool]).flat_map(of_pool).collect()
        } else if let Some(pools) = filter.product.and_then(|product| self.pools_of(product)) {
            pools.into_iter().flat_map(of_pool).collect()
        } else if filter.awaits_handover == Some(true) {
            let paid = IndexPrefix::of::<LiveOrders, _>(&Status::Paid);
            vec![paid, IndexPrefix::of::<HandoversAfterParcel, _>(&())]
        } else {
            vec![match filter.status {
                None => IndexPrefix::of::<OrdersByTicket, _>(&()),
                Some(status) if status.is_terminal() => IndexPrefix::of::<EndedOrders, _>(&status),
                Some(status) => IndexPrefix::of::<LiveOrders, _>(&status),
            }]
        }
    }

    /// Returns the stock pools of a product, of its variants, and of all their sales. Returns
    /// `None` if there are more than `POOLS_MAX`, or a read fails.
    fn pools_of(&self, product: ProductId) -> Option<Vec<PoolId>> {
        let row = self.get::<Product>(product);
        let mut pools = Vec::new();
        for id in row.iter().flat_map(|row| &row.extra.variants).chain([&product]) {
            let prefix = Key::of(id);
            let low = Bound::Included(prefix);
            let high = prefix_end(prefix);
            let sales =
                self.rows().keys::<SalesByProduct>(low, high, Direction::Ascending, POOLS_MAX);
            pools.push(PoolId::Product(*id));
            pools.extend(self.ok(sales)?.into_iter().map(|(.., id)| PoolId::Sale(id)));
            if pools.len() > POOLS_MAX {
                return None;
            }
        }
        Some(pools)
    }
}
