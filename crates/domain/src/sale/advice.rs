//! The warnings about a sale's settings.

use std::cmp::Reverse;
use std::sync::Arc;

use super::row::{Sale, SalesByProduct, Warning, pay_within_ms, ships_from};
use crate::draft::Draft;
use crate::kernel::date::Date;
use crate::kernel::feature::Feature;
use crate::kernel::id::{ProductId, SaleId};
use crate::kernel::row::REVISIONS;
use crate::payment::transfer::TRANSFER_MS;
use crate::product::row::Product;
use crate::stock::row::{Balances, Pool, PoolId};
use crate::view::{RowSource, View as _};

const HOUR_SECONDS: i64 = 3_600;
/// The most open sales of a product that are read to check whether any overlaps with a given sale.
const OTHER_SALES_MAX: usize = 20;

/// Returns the warnings about a sale's probably unintended settings, given the rows in `view`. A closed
/// sale and a variant's sale have none.
pub fn warnings(view: &dyn RowSource, sale: &Sale) -> Vec<Warning> {
    let mut warnings = stored_warnings(view, sale);
    warnings.retain(|it| Warning::CURRENT.contains(it));
    warnings
}

/// Returns the warnings that a new sale stores, so that a retry gets the same response.
pub(super) fn first_warnings(draft: &Draft<'_>, sale: &Sale) -> Vec<Warning> {
    if draft.has(Feature::DropDefaults) {
        return warnings(&draft.after(), sale);
    }
    let mut warnings = stored_warnings(&draft.after(), sale);
    if draft.has(Feature::NextDropRequests) && forgets_pre_order(draft.base(), sale) {
        warnings.push(Warning::LastSalePreOrder);
    }
    warnings
}

/// Returns a sale's warnings, including those that only the feature levels before 8 store.
fn stored_warnings(view: &dyn RowSource, sale: &Sale) -> Vec<Warning> {
    if sale.closed || sale.extra.parent.is_some() {
        return Vec::new();
    }
    let Some(product) = view.get::<Product>(sale.product) else { return Vec::new() };
    let parts: Vec<_> = sale.sales_with_stock().filter_map(|id| view.get::<Sale>(id)).collect();
    let is_empty = |part: &Arc<Sale>| {
        part.extra.units_to_take == 0 && balances(view, PoolId::Sale(part.id)).stocked() == 0
    };
    let has_no_units = parts.iter().all(is_empty);
    let created_at = sale.row.created.now;
    let is_draw = sale.extra.admission.draw.is_some();
    let pay_within_ms = pay_within_ms(Some(sale), view.settings().pay_within_ms, view.level());
    let takes_transfers = view.shop().profile.payment_instructions.is_some()
        && parts.iter().any(|it| it.price.amount > 0);
    // Accept a shipping start date up to one day before the sale was created, because the shop's time
    // zone may be behind UTC.
    let yesterday = Date::of(created_at.plus(-TRANSFER_MS));
    [
        (Warning::DrawPayTime, is_draw && pay_within_ms < HOUR_SECONDS.saturating_mul(1_000)),
        (Warning::TransferTime, takes_transfers && pay_within_ms < TRANSFER_MS),
        (Warning::GeneralStock, has_general_stock(view, &product, &parts)),
        (Warning::OtherSale, has_other_sale(view, sale)),
        (Warning::VariantWithoutUnits, !has_no_units && parts.iter().any(is_empty)),
        (Warning::NoUnits, has_no_units),
        (Warning::DrawWithoutEntries, is_draw && sale.opens_at <= created_at),
        (Warning::ShipsFromPast, sale.extra.ships_from.is_some_and(|day| day < yesterday)),
    ]
    .into_iter()
    .filter_map(|(warning, applies)| applies.then_some(warning))
    .collect()
}

/// Returns whether staff may have forgotten to make a new sale a pre-order: it has no shipping start
/// date, although the product's previous sale has one that is still in the future. `view` must not
/// contain the new sale yet.
fn forgets_pre_order(view: &dyn RowSource, sale: &Sale) -> bool {
    if sale.extra.ships_from.is_some() {
        return false;
    }
    let Some(product) = view.get::<Product>(sale.product) else { return false };
    let first = (sale.product, false, REVISIONS.0, SaleId::new(0));
    let last = (sale.product, true, REVISIONS.1, SaleId::new(u128::MAX));
    let mut keys = view.scan::<SalesByProduct>(first, last, usize::MAX);
    keys.sort_by_key(|(_, _, created, _)| Reverse(*created));
    let mut sales = keys.into_iter().filter_map(|(.., id)| view.get::<Sale>(id));
    let Some(last) = sales.find(|it| !it.extra.is_draft) else { return false };
    ships_from(&product, Some(&last)).is_some_and(|day| sale.row.created.now < day.start())
}

fn balances(view: &dyn RowSource, pool: PoolId) -> Balances {
    view.get::<Pool>(pool).map_or_default(|it| it.balances)
}

/// Returns whether buyers could bypass a sale by ordering the product or one of its variants from
/// general stock, once the product and the sale are published. `parts` are the sales of the variants, or
/// the sale itself if it has none.
fn has_general_stock(view: &dyn RowSource, product: &Product, parts: &[Arc<Sale>]) -> bool {
    let has_units = |id: &ProductId| {
        let taken = parts.iter().find(|it| it.product == *id).map(|it| it.extra.units_to_take);
        view.get::<Product>(*id).is_some_and(|it| !it.discontinued)
            && balances(view, PoolId::Product(*id)).available > taken.unwrap_or(0)
    };
    !product.extra.is_sale_only && product.extra.variants.iter().chain([&product.id]).any(has_units)
}

/// Returns whether another sale of the same product has available units that need no access code, and is open
/// at some time while this one is.
fn has_other_sale(view: &dyn RowSource, sale: &Sale) -> bool {
    let first = (sale.product, false, REVISIONS.0, SaleId::new(0));
    let last = (sale.product, false, REVISIONS.1, SaleId::new(u128::MAX));
    let keys = view.scan::<SalesByProduct>(first, last, OTHER_SALES_MAX);
    keys.into_iter().filter_map(|(.., id)| view.get::<Sale>(id)).any(|other| {
        let is_public = !other.extra.is_draft && !other.extra.admission.needs_code;
        let overlaps = !other.is_over(sale.opens_at) && !sale.is_over(other.opens_at);
        other.id != sale.id
            && is_public
            && overlaps
            && other.sales_with_stock().any(|id| balances(view, PoolId::Sale(id)).available > 0)
    })
}
