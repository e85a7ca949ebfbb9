//! Stores a changed product together with the fields that its variants inherit.

use std::sync::Arc;

use super::row::{Product, ProductExtra};
use crate::draft::Draft;
use crate::journal::event::{Event, ProductEvent};
use crate::kernel::id::ProductId;

/// Stores a changed product, copies the change to its variants, and publishes the events.
pub(crate) fn store(draft: &mut Draft<'_>, product: Product) -> Arc<Product> {
    let product = draft.put(product);
    publish(draft, &product, ProductEvent::Updated);
    follow(draft, &product, ProductEvent::Updated);
    product
}

/// Stops the orders from the general stock of a product and its variants.
pub(crate) fn make_sale_only(draft: &mut Draft<'_>, id: ProductId) {
    if let Some(product) = draft.get::<Product>(id).filter(|it| !it.extra.is_sale_only) {
        let mut product = Arc::unwrap_or_clone(product);
        product.extra.is_sale_only = true;
        store(draft, product);
    }
}

pub(super) fn publish(draft: &mut Draft<'_>, product: &Product, what: ProductEvent) {
    let discontinued = product.discontinued;
    draft.publish(Event::Product { product: product.id, what, discontinued });
}

/// Returns a product's variants, followed by those that draft sales have added.
pub(crate) fn variant_rows(draft: &mut Draft<'_>, parent: &Product) -> Vec<Arc<Product>> {
    let ids = parent.extra.variants.iter().chain(&parent.extra.draft_variants);
    ids.filter_map(|id| draft.get::<Product>(*id)).collect()
}

/// Copies the inherited fields of a changed parent product to its variants. Publishes the event
/// `what` for each variant that changes.
pub(super) fn follow(draft: &mut Draft<'_>, parent: &Product, what: ProductEvent) {
    for before in variant_rows(draft, parent) {
        let variant = inheriting(&before, parent);
        if variant != *before {
            let variant = draft.put(variant);
            publish(draft, &variant, what);
        }
    }
}

/// Returns a copy of the variant `own` with its inherited fields taken from `parent`. It keeps its
/// id, SKU and options, the day of its stock, and any price or images of its own.
pub fn inheriting(own: &Product, parent: &Product) -> Product {
    let pictured = if own.extra.has_own_images { own } else { parent };
    Product {
        id: own.id,
        price: if own.extra.has_own_price { own.price } else { parent.price },
        discontinued: parent.discontinued || own.extra.is_discontinued_alone,
        due_at: own.due_at,
        row: own.row,
        extra: ProductExtra {
            sku: own.extra.sku.clone(),
            variants: Vec::new(),
            parent: Some(parent.id),
            options: own.extra.options.clone(),
            has_own_price: own.extra.has_own_price,
            images: pictured.extra.images.clone(),
            has_own_images: own.extra.has_own_images,
            is_discontinued_alone: own.extra.is_discontinued_alone,
            is_draft: parent.extra.is_draft || parent.extra.draft_variants.contains(&own.id),
            stock_ships_from: own.extra.stock_ships_from,
            is_stock_postponed: own.extra.is_stock_postponed,
            draft_variants: Vec::new(),
            ..parent.extra.clone()
        },
        ..parent.clone()
    }
}
