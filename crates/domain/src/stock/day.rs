//! The first day of shipping of general stock. From feature level 8 on.
//!
//! The units of a pre-order do not exist before its first day of shipping. When the pre-order returns
//! some to general stock, that stock gets the day. Units are not told apart, so the day covers all of
//! that stock, until it passes or staff change it.
//!
//! Whatever takes units from such stock inherits the day if it has promised nothing yet: a new order, or a
//! sale that has neither opened nor a day of its own. Anything that has promised an earlier day is
//! refused. So no order is promised an earlier day than its units have.

use std::sync::Arc;

use super::row::{Pool, PoolId};
use crate::draft::Draft;
use crate::kernel::date::Date;
use crate::kernel::feature::Feature;
use crate::kernel::id::ProductId;
use crate::kernel::value::Millis;
use crate::order::row::{Line, LineExtra};
use crate::outcome::Refusal;
use crate::product::row::Product;
use crate::product::store::store;
use crate::sale::lookup::product_of;
use crate::sale::row::{Sale, ships_from};

/// Returns the day of the product's general stock, if that is still to come at `now`.
fn awaited(product: &Product, now: Millis) -> Option<Date> {
    product.extra.stock_ships_from.filter(|day| now < day.start())
}

/// Gives general stock the day of a sale that returns units to it, if that is later than its own.
pub(crate) fn note_return(draft: &mut Draft<'_>, sale: &Sale) {
    let day = sale.extra.ships_from.filter(|day| draft.now() < day.start());
    if day.is_none() || !draft.has(Feature::StockDays) {
        return;
    }
    let product = product_of(draft, sale);
    if day > ships_from(&product, None) {
        let mut product = Arc::unwrap_or_clone(product);
        (product.extra.stock_ships_from, product.extra.is_stock_postponed) = (day, false);
        store(draft, product);
    }
}

/// Gives `sale` the day of these units from general stock, and returns whether that has changed it.
/// Refuses if the sale has already promised an earlier day.
pub(crate) fn inherit(
    draft: &mut Draft<'_>,
    sale: &mut Sale,
    taken: impl IntoIterator<Item = (ProductId, u64)>,
) -> Result<bool, Refusal> {
    let (mut needed, mut stock_day) = (None, sale.extra.stock_day);
    for (id, units) in taken {
        let pool = draft.get::<Pool>(PoolId::Product(id));
        let has_any = units > 0 && pool.is_some_and(|it| it.balances.available > 0);
        let Some(product) = draft.get::<Product>(id).filter(|_| has_any) else { continue };
        // Keep even a day that has passed, because the units may turn out to be late.
        stock_day = stock_day.max(product.extra.stock_ships_from);
        let day = awaited(&product, draft.now());
        needed = needed.max(day.filter(|_| day > ships_from(&product, Some(sale))));
    }
    let is_chosen = sale.extra.ships_from.is_some_and(|own| Some(own) != sale.extra.stock_day);
    if let Some(ships_from) = needed.filter(|_| sale.opened || is_chosen) {
        return Err(Refusal::UnitsNotDue { ships_from });
    }
    let is_changed = needed.is_some() || stock_day != sale.extra.stock_day;
    (sale.extra.ships_from, sale.extra.stock_day) = (needed.or(sale.extra.ships_from), stock_day);
    Ok(is_changed)
}

/// Refuses a sale whose day is earlier than that of the leftovers that it has taken.
pub(crate) fn require_kept(draft: &mut Draft<'_>, sale: &Sale) -> Result<(), Refusal> {
    let promised = ships_from(&product_of(draft, sale), Some(sale));
    match sale.extra.stock_day.filter(|day| draft.now() < day.start()) {
        Some(ships_from) if Some(ships_from) > promised => Err(Refusal::UnitsNotDue { ships_from }),
        _ => Ok(()),
    }
}

/// Refuses if the product's general stock ships later than the day that a buyer was promised.
pub(crate) fn require_due(
    product: &Product,
    promised: Option<Date>,
    now: Millis,
) -> Result<(), Refusal> {
    match awaited(product, now) {
        Some(ships_from) if Some(ships_from) > promised => Err(Refusal::UnitsNotDue { ships_from }),
        _ => Ok(()),
    }
}

/// Sets the day of a new order line of `product`. `sale` is the sale that the line counts towards, and
/// `is_general` says whether its units come from general stock.
pub(crate) fn promise(
    line: &mut LineExtra,
    product: &Product,
    sale: Option<&Sale>,
    is_general: bool,
    now: Millis,
) {
    let of_stock = awaited(product, now).filter(|_| is_general);
    line.ships_from = planned(product, sale).max(of_stock);
    line.has_stock_day = is_general && product.extra.stock_ships_from.is_some();
}

/// Returns the day that an order line should have now. Returns `None` unless it is a pre-order.
pub(crate) fn of_line(draft: &mut Draft<'_>, line: &Line) -> Option<Date> {
    let product = draft.get::<Product>(line.product)?;
    let sale = line.sale().and_then(|id| draft.get::<Sale>(id));
    let planned = planned(&product, sale.as_deref());
    if !line.extra.has_stock_day {
        return planned;
    }
    let promised = line.extra.ships_from;
    if promised.is_some_and(|day| draft.now() < day.start()) {
        return planned.max(product.extra.stock_ships_from);
    }
    // Once the line's day has come, a new day of the stock is that of other units, unless it is a delay.
    let delayed = awaited(&product, draft.now()).filter(|_| product.extra.is_stock_postponed);
    planned.max(promised).max(delayed)
}

/// Returns the day that staff have set on the sale, or else on the product.
fn planned(product: &Product, sale: Option<&Sale>) -> Option<Date> {
    sale.and_then(|it| it.extra.ships_from).or(product.extra.ships_from)
}
