//! Computes the units that a physical stock count should find in the warehouse. Sold units stay on the
//! shelf until they are shipped.

use super::row::{Pool, PoolId};
use crate::kernel::id::{OrderId, ProductId, SaleId};
use crate::kernel::value::Revision;
use crate::order::row::UnshippedByPool;
use crate::sale::row::SalesByProduct;
use crate::view::{RowSource, View as _};

/// Returns the sold units of a product's or sale's stock that were neither shipped nor handed over.
pub fn unshipped(view: &dyn RowSource, pool: PoolId) -> u64 {
    let first = (pool, OrderId::new(0), 0);
    let last = (pool, OrderId::new(u128::MAX), u32::MAX);
    view.scan::<UnshippedByPool>(first, last, usize::MAX)
        .into_iter()
        .map(|(.., units)| u64::from(units))
        .sum()
}

/// Returns the sum of the available, held and unshipped units of a product, in its general stock
/// and in all of its sales.
pub fn on_hand(view: &dyn RowSource, product: ProductId) -> u64 {
    let first = (product, false, Revision::new(0), SaleId::new(0));
    let last = (product, true, Revision::new(u64::MAX), SaleId::new(u128::MAX));
    let sales = view.scan::<SalesByProduct>(first, last, usize::MAX);
    let pools =
        sales.into_iter().map(|(.., sale)| PoolId::Sale(sale)).chain([PoolId::Product(product)]);
    pools
        .filter_map(|id| view.get::<Pool>(id))
        .flat_map(|pool| [pool.balances.available, pool.balances.held, unshipped(view, pool.id)])
        .fold(0, u64::saturating_add)
}
