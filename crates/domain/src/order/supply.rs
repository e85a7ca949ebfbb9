//! Finds the units for an order that staff place again after it has ended, re-enter after a restore from
//! backup, or change to another variant.
//!
//! The order's sale may have closed, and returned its unsold units to the product's general stock. The
//! units needed are then moved back to the sale, so that the order is accounted for in that sale. If
//! staff choose to, they can move units from another sale of the product in the same way.

use std::collections::BTreeMap;

use crate::draft::Draft;
use crate::kernel::date::Date;
use crate::kernel::id::{OrderId, ProductId, SaleId};
use crate::kernel::row::REVISIONS;
use crate::outcome::Refusal;
use crate::product::row::Product;
use crate::sale::row::{Phase, Sale, SalesByProduct, ships_from};
use crate::stock::day;
use crate::stock::movements::{Cause, pool_of, transfer};
use crate::stock::row::{PoolId, Reason};
use crate::view::View as _;

/// The most sales of one product that are searched for units.
const OTHER_SALES_MAX: usize = 100;

/// Where the units for one order line are taken from.
#[derive(Clone, Copy)]
pub(super) struct Supply {
    product: ProductId,
    /// The stock that currently has the units. If it differs from the field `pool`, the units are moved
    /// from here to `pool` first.
    source: PoolId,
    /// The stock pool (a product's or a sale's units) that the order line buys from.
    pool: PoolId,
    quantity: u32,
}

/// Whether customers on the waitlist have priority over the order that needs the units.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Waitlist {
    ComesFirst,
    Ignored,
}

impl Supply {
    pub(super) fn new(pool: PoolId, quantity: u32, product: &Product, sale: Option<&Sale>) -> Self {
        let is_closed = sale.is_some_and(|sale| sale.closed);
        let source = if is_closed { PoolId::Product(product.id) } else { pool };
        Self { product: product.id, source, pool, quantity }
    }

    pub(super) const fn source(self) -> PoolId {
        self.source
    }

    /// Returns a copy of this supply that takes its units from the product's general stock.
    pub(super) const fn out_of_general_stock(self) -> Self {
        Self { source: PoolId::Product(self.product), ..self }
    }

    /// Returns a copy of `self` that takes the units from another sale of the product, if the current
    /// `source` cannot provide them and such a sale can. Otherwise returns `self`. `promised` is the
    /// shipping date that the buyer was told, so a sale that ships later is not used.
    pub(super) fn or_from_other_sale(self, draft: &mut Draft<'_>, promised: Option<Date>) -> Self {
        if require_available(draft, [self], Waitlist::ComesFirst).is_ok() {
            return self;
        }
        let first = (self.product, false, REVISIONS.0, SaleId::new(0));
        let last = (self.product, false, REVISIONS.1, SaleId::new(u128::MAX));
        for (.., id) in draft.base().scan::<SalesByProduct>(first, last, OTHER_SALES_MAX) {
            if self.can_take_from(draft, id, promised) {
                return Self { source: PoolId::Sale(id), ..self };
            }
        }
        self
    }

    /// Returns whether the sale `id` is open, has no draw and nobody waiting, has enough units, and ships
    /// them no later than the day `promised`.
    fn can_take_from(self, draft: &mut Draft<'_>, id: SaleId, promised: Option<Date>) -> bool {
        let Some(sale) = draft.get::<Sale>(id) else { return false };
        let Some(product) = draft.get::<Product>(self.product) else { return false };
        let pool = pool_of(draft, PoolId::Sale(id));
        let phase = sale.phase(product.discontinued, pool.balances.available, draft.now());
        let latest = promised.max(Some(Date::of(draft.now())));
        phase == Phase::Open
            && !sale.extra.is_draft
            && sale.extra.admission.draw.is_none()
            && pool.waiting == 0
            && pool.balances.available >= self.quantity.into()
            && ships_from(&product, Some(&sale)) <= latest
    }

    /// Refuses if the units come from general stock that ships later than the day `promised`.
    pub(super) fn require_due(
        self,
        draft: &mut Draft<'_>,
        promised: Option<Date>,
    ) -> Result<(), Refusal> {
        let PoolId::Product(id) = self.source else { return Ok(()) };
        draft.get::<Product>(id).map_or(Ok(()), |it| day::require_due(&it, promised, draft.now()))
    }

    /// Moves the units from `self.source` to `self.pool`, the stock that the order line buys from,
    /// unless the two are the same. Units that move between two sales pass through the product's general
    /// stock, as they would if staff moved them.
    pub(super) fn allot(self, draft: &mut Draft<'_>, order: OrderId) {
        if self.source == self.pool {
            return;
        }
        let general = PoolId::Product(self.product);
        for (from, to) in [(self.source, general), (general, self.pool)] {
            if from != to {
                transfer(
                    draft,
                    (from, to),
                    Reason::Allot,
                    self.quantity.into(),
                    Cause::order(order),
                );
            }
        }
    }
}

/// Refuses with `sold_out` unless the units of all lines are available together.
pub(super) fn require_available(
    draft: &mut Draft<'_>,
    lines: impl IntoIterator<Item = Supply>,
    waitlist: Waitlist,
) -> Result<(), Refusal> {
    let mut needs: BTreeMap<PoolId, u64> = BTreeMap::new();
    for line in lines {
        let need = needs.entry(line.source).or_default();
        *need = need.saturating_add(line.quantity.into());
    }
    for (pool, need) in needs {
        let row = pool_of(draft, pool);
        let is_reserved = waitlist == Waitlist::ComesFirst && row.waiting > 0;
        let available = if is_reserved { 0 } else { row.balances.available };
        if available < need {
            return Err(Refusal::SoldOut {
                pool,
                available: Some(available),
                waitlist: is_reserved,
            });
        }
    }
    Ok(())
}
