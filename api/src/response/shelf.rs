//! Adds the counts `unshipped` and `on_hand` to the stock figures in responses to staff. Public
//! responses leave them out, because counting takes time in proportion to the number of unshipped
//! orders.

use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::stock::StockBody;
use firstcome_domain::stock::{PoolId, shelf};
use firstcome_storage::query::ReadView;

/// Fills in two stock counts for a product and each of its variants: `unshipped`, the sold units
/// that have not left yet, and `on_hand`, the units that should physically be in stock.
pub(crate) fn count_product(view: &ReadView, product: &mut ProductBody) {
    count(view, &mut product.stock);
    product.variants.iter_mut().for_each(|it| count(view, &mut it.stock));
}

/// Fills in `unshipped` for a sale and its variants. The sale's number includes those of its variants.
pub(crate) fn count_sale(view: &ReadView, sale: &mut SaleBody) {
    count(view, &mut sale.stock);
    sale.variants.iter_mut().for_each(|it| count(view, &mut it.stock));
    sale.stock.unshipped =
        sale.variants.iter().map(|it| it.stock.unshipped).chain([sale.stock.unshipped]).sum();
}

/// Fills in `unshipped`, the sold units that have not left yet, in the stock of one product or sale. For
/// a product, also fills in `on_hand`, the units that should physically be in stock.
pub(crate) fn count(view: &ReadView, stock: &mut StockBody) {
    let product = stock.product_id.as_ref().and_then(|id| id.parse().ok());
    let sale = stock.sale_id.as_ref().and_then(|id| id.parse().ok());
    let pool = product.map(PoolId::Product).or(sale.map(PoolId::Sale));
    stock.unshipped = pool.map(|pool| shelf::unshipped(view, pool));
    stock.on_hand = product.map(|id| shelf::on_hand(view, id));
}
