//! Helpers that read and write product rows, shared by the product commands and the variant commands.

use super::row::Product;
use super::store::{publish, variant_rows};
use super::variant::Variant;
use crate::draft::Draft;
use crate::journal::event::ProductEvent;
use crate::kernel::id::ProductId;
use crate::outcome::{Done, Kind, Refusal};
use crate::stock::movements::{Cause, open_pool, pool_of, shift};
use crate::stock::row::{PoolId, Reason};
use crate::view::{RowSource, View as _};

pub(super) fn load(draft: &mut Draft<'_>, id: ProductId) -> Result<Product, Refusal> {
    draft.get::<Product>(id).map(|row| (*row).clone()).ok_or(Refusal::NotFound(Kind::Product))
}

/// Writes a new product or variant with its stock record and its initial stock.
pub(super) fn insert(draft: &mut Draft<'_>, product: Product, stock: u64) -> Done {
    let product = draft.put(product);
    publish(draft, &product, ProductEvent::Created);
    let pool = PoolId::Product(product.id);
    open_pool(draft, pool);
    if stock > 0 {
        shift(draft, pool, Reason::StockIn, stock, Cause::default());
    }
    done(draft, &product)
}

pub(super) fn done(draft: &mut Draft<'_>, product: &Product) -> Done {
    let pool = *pool_of(draft, PoolId::Product(product.id));
    if product.is_parent() {
        return Done::ParentProduct(
            Box::new(product.clone()),
            pool,
            current_variants(draft, product),
        );
    }
    Done::Product(Box::new(product.clone()), pool)
}

/// Returns a product's variants with their general stock, including the changes that the current command
/// has made so far.
fn current_variants(draft: &mut Draft<'_>, parent: &Product) -> Vec<Variant> {
    let rows = variant_rows(draft, parent).into_iter().take(parent.extra.variants.len());
    rows.map(|row| Variant::of(&row, row.price, *pool_of(draft, PoolId::Product(row.id)))).collect()
}

impl Variant {
    /// Returns the variants of a product with their general stock; empty if it has no variants.
    pub fn all_of(view: &dyn RowSource, parent: &Product) -> Vec<Self> {
        let variant = |id: &ProductId| {
            let product = view.get::<Product>(*id)?;
            let pool = view.get(PoolId::Product(*id))?;
            Some(Self::of(&product, product.price, *pool))
        };
        parent.extra.variants.iter().filter_map(variant).collect()
    }
}
