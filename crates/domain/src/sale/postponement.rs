//! Passes the delay of a pre-order on to the units that it has returned. From feature level 8 on.
//!
//! Those units are in general stock, or in a later sale that took them from there, and both know
//! [their day](crate::stock::day). Units are not told apart, so a delay moves every such day of the product
//! that lies between the old day and the new one.

use std::sync::Arc;

use super::lookup::product_of;
use super::row::{Sale, SalesByProduct, ships_from};
use super::store::{store_closed, store_whole};
use super::variant;
use crate::draft::Draft;
use crate::journal::event::SaleEvent;
use crate::kernel::date::Date;
use crate::kernel::id::{ProductId, SaleId};
use crate::kernel::row::REVISIONS;
use crate::product::row::Product;
use crate::product::store::store;
use crate::view::View as _;

/// Follows a sale that the current command has stored, if that has postponed a published pre-order.
pub(super) fn follow_sale(draft: &mut Draft<'_>, id: SaleId) {
    let Some((before, sale)) = draft.base().get::<Sale>(id).zip(draft.get::<Sale>(id)) else {
        return;
    };
    let product = product_of(draft, &sale);
    let delay = ships_from(&product, Some(&before))..ships_from(&product, Some(&sale));
    if delay.start.is_none() || delay.is_empty() || before.extra.is_draft {
        return;
    }
    for part in variant::rows(draft, &sale).into_iter().chain([sale]) {
        let product = product_of(draft, &part);
        if delay.contains(&product.extra.stock_ships_from) {
            let mut product = Arc::unwrap_or_clone(product);
            (product.extra.stock_ships_from, product.extra.is_stock_postponed) = (delay.end, true);
            store(draft, product);
        }
        move_sales(draft, part.product, delay.end, |day| delay.contains(&Some(day)));
    }
}

/// Gives the day that staff have just set or cleared on a product or a variant to its leftovers in sales.
/// Those whose day has come have arrived, so the new day is that of other units.
pub(crate) fn follow_product(draft: &mut Draft<'_>, product: &Product) {
    let now = draft.now();
    for id in product.with_variants() {
        move_sales(draft, id, ships_from(product, None), |day| now < day.start());
    }
}

/// Gives the day `to` to the leftovers in the sales of one product or variant, if `is_meant` accepts their
/// day. Postpones each of those sales that would otherwise promise an earlier day.
fn move_sales(
    draft: &mut Draft<'_>,
    product: ProductId,
    to: Option<Date>,
    is_meant: impl Fn(Date) -> bool,
) {
    let first = (product, false, REVISIONS.0, SaleId::new(0));
    let last = (product, true, REVISIONS.1, SaleId::new(u128::MAX));
    for (.., id) in draft.base().scan::<SalesByProduct>(first, last, usize::MAX) {
        let Some(sale) = draft.get::<Sale>(id).and_then(|it| draft.get::<Sale>(it.whole())) else {
            continue;
        };
        if sale.extra.stock_day == to || !sale.extra.stock_day.is_some_and(&is_meant) {
            continue;
        }
        let mut sale = Arc::unwrap_or_clone(sale);
        sale.extra.stock_day = to;
        if sale.extra.ships_from >= to {
            draft.put_unstamped(sale);
            continue;
        }
        sale.extra.ships_from = to;
        if sale.closed {
            store_closed(draft, sale);
        } else {
            store_whole(draft, sale, None, SaleEvent::Updated);
        }
    }
}
