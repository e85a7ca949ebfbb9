//! Where the units come from for an order that staff reinstate or enter again.
//!
//! The order's sale may have closed, and a closed sale has returned its unsold units to the product's
//! general stock. They are then moved back to the sale, so that the order counts there.

use std::collections::BTreeMap;

use crate::draft::Draft;
use crate::kernel::id::OrderId;
use crate::outcome::Refusal;
use crate::product::row::Product;
use crate::sale::row::Sale;
use crate::stock::movements::{Cause, pool_of, transfer};
use crate::stock::row::{PoolId, Reason};

/// The units for one order line.
pub(super) struct Supply {
    /// The pool that has the units now.
    source: PoolId,
    /// The pool that the line buys from.
    pool: PoolId,
    quantity: u32,
}

/// Whether the customers on a pool's waitlist come before the order.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Waitlist {
    ComesFirst,
    Ignored,
}

impl Supply {
    pub(super) fn new(pool: PoolId, quantity: u32, product: &Product, sale: Option<&Sale>) -> Self {
        let is_closed = sale.is_some_and(|sale| sale.closed);
        Self { source: if is_closed { PoolId::Product(product.id) } else { pool }, pool, quantity }
    }

    /// Moves the units to the line's pool, unless they are there already.
    pub(super) fn allot(&self, draft: &mut Draft<'_>, order: OrderId) {
        if self.source != self.pool {
            let pools = (self.source, self.pool);
            transfer(draft, pools, Reason::Allot, self.quantity.into(), Cause::order(order));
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
