//! Finds the product of a sale.

use std::sync::Arc;

use super::row::Sale;
use crate::draft::Draft;
use crate::product::row::Product;

/// Returns the sale's product. Panics if it is missing, since products are never deleted.
pub(crate) fn product_of(draft: &mut Draft<'_>, sale: &Sale) -> Arc<Product> {
    draft.get::<Product>(sale.product).expect("a sale is created on a product, and products stay")
}
