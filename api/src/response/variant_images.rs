//! Adds the pictures of product variants to responses that show products, sales and orders. Only
//! responses to reads have them, because the response to a write is built solely from the command's
//! stored result.

use std::sync::Arc;

use firstcome_api_types::image::ProductImageBody;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::product::{ProductBody, image_url};
use firstcome_api_types::rfc3339;
use firstcome_api_types::sale::SaleBody;
use firstcome_domain::View as _;
use firstcome_domain::product::Product;
use firstcome_storage::query::ReadView;

/// Fills in `images` for the variants of a product, and the days of their stock. A variant that inherits
/// its pictures gets an empty list.
pub(crate) fn add_to_product(view: &ReadView, parent: &mut ProductBody) {
    for variant in &mut parent.variants {
        variant.images = own_images(view, &variant.id);
        let day = product(view, &variant.id).and_then(|it| it.extra.stock_ships_from);
        variant.ships_from = day.map(rfc3339::format_date);
    }
}

/// Fills in `images` for the variants of a sale. A variant that inherits its pictures gets an empty
/// list.
pub(crate) fn add_to_sale(view: &ReadView, sale: &mut SaleBody) {
    sale.variants.iter_mut().for_each(|it| it.images = own_images(view, &it.product_id));
}

/// Fills in `image_url` for the lines of an order.
pub(crate) fn add_to_order(view: &ReadView, order: &mut OrderBody) {
    for line in &mut order.lines {
        line.image_url = product(view, &line.product_id).and_then(|it| image_url(&it));
    }
}

/// Returns a variant's own pictures, or none if it inherits them.
fn own_images(view: &ReadView, id: &str) -> Vec<ProductImageBody> {
    let variant = product(view, id).filter(|it| it.extra.has_own_images);
    variant.iter().flat_map(|it| &it.extra.images).map(ProductImageBody::of).collect()
}

fn product(view: &ReadView, id: &str) -> Option<Arc<Product>> {
    view.get::<Product>(id.parse().ok()?)
}
