//! A sale of a product with variants: one parent sale, and for each variant a child sale with its own
//! stock and waitlist.
//!
//! Each child sale has its own timer, and a copy of the parent's opening and closing times, paused state
//! and purchase limit. So placing an order reads no more rows than in a sale without variants. A
//! customer's purchases are counted under the parent's id, so the limit covers all variants together.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::command::SaleCreate;
use super::lookup::product_of;
use super::row::{Sale, SaleExtra};
use super::supply;
use crate::draft::Draft;
use crate::field::{self, Errors};
use crate::kernel::id::SaleId;
use crate::kernel::value::{Money, VARIANTS_MAX};
use crate::outcome::Refusal;
use crate::product::row::Product;
use crate::product::variant::Variant;
use crate::stock::movements::pool_of;
use crate::stock::row::{Pool, PoolId};
use crate::view::{RowSource, View as _};

/// Returns the variants of the sale `parent`, each with its price and stock in that sale. Empty if
/// the sale has no variants.
pub fn all_of(view: &dyn RowSource, parent: &Sale) -> Vec<Variant> {
    let variant = |id: &SaleId| {
        let sale = view.get::<Sale>(*id)?;
        let pool = view.get::<Pool>(PoolId::Sale(*id))?;
        Some(Variant::of(&*view.get::<Product>(sale.product)?, sale.price, *pool))
    };
    parent.extra.variants.iter().filter_map(variant).collect()
}

/// Returns a sale's total stock: its own stock record, `own`, plus the unit counts and waitlist counts
/// of its `variants`.
pub fn total(own: &Pool, variants: &[Variant]) -> Pool {
    variants.iter().fold(*own, |sum, variant| add(sum, &variant.pool))
}

/// Adds the balances and the waitlist count of a variant's pool to those of `sum`.
pub(crate) fn add(mut sum: Pool, pool: &Pool) -> Pool {
    let to = &mut sum.balances;
    let from = pool.balances;
    to.available = to.available.saturating_add(from.available);
    to.held = to.held.saturating_add(from.held);
    to.sold = to.sold.saturating_add(from.sold);
    to.scrapped = to.scrapped.saturating_add(from.scrapped);
    sum.waiting = sum.waiting.saturating_add(pool.waiting);
    if sum.row.updated.revision < pool.row.updated.revision {
        sum.row.updated = pool.row.updated;
    }
    sum
}

/// Returns a sale's variants with their stock, including the changes that the current command has made
/// so far.
pub(super) fn current(draft: &mut Draft<'_>, parent: &Sale) -> Vec<Variant> {
    let variants = rows(draft, parent).into_iter().map(|sale| {
        let pool = *pool_of(draft, PoolId::Sale(sale.id));
        Variant::of(&product_of(draft, &sale), sale.price, pool)
    });
    variants.collect()
}

/// Returns the units of a sale that can be ordered, over all its variants.
pub(crate) fn available(draft: &mut Draft<'_>, sale: &Sale) -> u64 {
    let own = pool_of(draft, PoolId::Sale(sale.id)).balances.available;
    current(draft, sale).iter().map(Variant::available).fold(own, u64::saturating_add)
}

/// Returns the child sales of `parent`, one for each product variant.
pub(super) fn rows(draft: &mut Draft<'_>, parent: &Sale) -> Vec<Arc<Sale>> {
    parent.extra.variants.iter().filter_map(|id| draft.get::<Sale>(*id)).collect()
}

/// Returns the variants that a new sale names, with their units. Refuses unless each is a variant
/// of the sale's product and has enough stock, or is one of those that the sale adds.
pub(super) fn named(
    draft: &mut Draft<'_>,
    command: &SaleCreate,
    parent: &Product,
    added: &[Product],
    errors: &Errors,
) -> Result<Vec<(Arc<Product>, u64)>, Refusal> {
    let named = &command.variants;
    field::require(!parent.is_parent() || !named.is_empty(), "/variants", "required")?;
    field::require(named.len() <= VARIANTS_MAX, "/variants", "too_long")?;
    field::require(named.is_empty() || command.units == 0, "/units", "invalid")?;
    let mut seen = BTreeSet::new();
    let mut variants = Vec::new();
    for (at, (id, units)) in named.iter().enumerate() {
        let pointer = format!("/variants/{at}/product_id");
        let new = added.iter().find(|it| it.id == *id);
        let listed = draft.get::<Product>(*id).filter(|_| parent.extra.variants.contains(id));
        let product = listed.or_else(|| new.cloned().map(Arc::new));
        let product = product.ok_or_else(|| field::invalid(&pointer, "not_a_variant"))?;
        field::require(seen.insert(*id), &pointer, "duplicate")?;
        errors.refuse_at(&format!("/variants/{at}/units"))?;
        if let Some(price) = command.own_price(*id) {
            errors.refuse_at(&format!("/variants/{at}/price"))?;
            let pointer = format!("/variants/{at}/price/currency");
            field::require(price.currency == product.price.currency, &pointer, "invalid")?;
        }
        if product.discontinued {
            return Err(Refusal::ProductDiscontinued { product: *id });
        }
        if new.is_none() {
            supply::require(draft, *id, *units, &command.extra)?;
        }
        variants.push((product, *units));
    }
    Ok(variants)
}

/// Builds the child sale of `parent` for the variant `product`. `price` defaults to the variant's
/// own price.
pub(crate) fn new(id: SaleId, parent: &Sale, product: &Product, price: Option<Money>) -> Sale {
    let extra = SaleExtra {
        parent: Some(parent.id),
        variants: Vec::new(),
        first_warnings: Vec::new(),
        told_until: None,
        ..parent.extra.clone()
    };
    Sale { id, product: product.id, price: price.unwrap_or(product.price), extra, ..parent.clone() }
}

/// Returns a copy of the variant's sale `own` with its inherited fields taken from `parent`. It
/// keeps its own price, unless `price` gives a new one.
pub(super) fn inheriting(own: &Sale, parent: &Sale, price: Option<Money>) -> Sale {
    Sale {
        id: own.id,
        product: own.product,
        price: price.unwrap_or(own.price),
        opened: own.opened,
        row: own.row,
        extra: SaleExtra {
            variants: Vec::new(),
            parent: own.extra.parent,
            follows_product: own.extra.follows_product && price.is_none(),
            units_to_take: own.extra.units_to_take,
            units_added: own.extra.units_added,
            first_warnings: Vec::new(),
            told_until: None,
            ..parent.extra.clone()
        },
        ..parent.clone()
    }
}

/// Refuses with `part_of_sale` if this is a variant's sale, which changes only with its parent.
pub(crate) fn require_whole(sale: &Sale) -> Result<(), Refusal> {
    sale.extra.parent.map_or(Ok(()), |sale| Err(Refusal::PartOfSale { sale }))
}
