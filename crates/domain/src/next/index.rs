//! Two indexes over orders: one that is updated in place, and one that is append-only.

use std::collections::BTreeSet;

use crate::kernel::id::{OrderId, ProductId};
use crate::kernel::row::{IndexKind, IndexRows, indexes};
use crate::kernel::value::Revision;

indexes! {
    /// Orders by total.
    OrdersByTotal(1900, "orders_by_total", IndexKind::Stored): (u64, OrderId);
    /// The orders of a product, in the order in which they were placed.
    OrdersByProduct(1901, "orders_by_product", IndexKind::Appended { term_bytes: 16 }):
        (ProductId, Revision, OrderId);
}

/// Adds an order's keys to the indexes of orders by total and by product.
pub(crate) fn add(
    rows: &mut IndexRows,
    (ticket, id): (Revision, OrderId),
    total: i64,
    products: BTreeSet<ProductId>,
) {
    rows.add::<OrdersByTotal>((u64::try_from(total).unwrap_or(0), id));
    for product in products {
        rows.add::<OrdersByProduct>((product, ticket, id));
    }
}
