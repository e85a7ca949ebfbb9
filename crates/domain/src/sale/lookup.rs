//! Looks up a sale's product, and a product's sales.

use std::sync::Arc;

use super::row::{Sale, SalesByProduct};
use crate::draft::Draft;
use crate::kernel::id::{ProductId, SaleId};
use crate::kernel::row::REVISIONS;
use crate::product::row::Product;
use crate::view::{RowSource, View as _};

/// Returns the sale's product. Panics if it is missing, since products are never deleted.
pub(crate) fn product_of(draft: &mut Draft<'_>, sale: &Sale) -> Arc<Product> {
    draft.get::<Product>(sale.product).expect("a sale is created on a product, and products stay")
}

/// Returns the sales of one product or variant that are not closed, oldest first.
pub(crate) fn unclosed_sales(view: &dyn RowSource, product: ProductId) -> Vec<Arc<Sale>> {
    let first = (product, false, REVISIONS.0, SaleId::new(0));
    let last = (product, false, REVISIONS.1, SaleId::new(u128::MAX));
    let keys = view.scan::<SalesByProduct>(first, last, usize::MAX);
    keys.into_iter().filter_map(|(.., id)| view.get::<Sale>(id)).filter(|it| !it.closed).collect()
}
