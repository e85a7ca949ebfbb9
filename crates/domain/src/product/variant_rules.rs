//! Creating and changing variants: products with a parent, such as the sizes of a shoe.
//!
//! A variant's row holds copies of the fields that it inherits, and a change to the parent updates those
//! copies. So placing an order reads only one product row, even for a variant.

use super::access::{insert, load};
use super::command::{ProductChanges, ProductUpdate, VariantCreate};
use super::fields;
use super::row::{Options, Product, ProductExtra};
use super::store::{inheriting, publish, variant_rows};
use crate::draft::Draft;
use crate::field;
use crate::journal::event::ProductEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::id::{ProductId, SaleId};
use crate::kernel::row::REVISIONS;
use crate::kernel::value::VARIANTS_MAX;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::sale::row::{Sale, SalesByProduct};
use crate::stock::movements::pool_of;
use crate::stock::row::PoolId;
use crate::view::View as _;

impl Rule for VariantCreate {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ProductsWrite)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let errors = self.check();
        errors.refuse_except(&["/images/", "/sku"])?;
        fields::images(draft, &self.extra.images, &errors)?;
        let mut parent = load(draft, self.parent)?;
        require_room(draft, &parent)?;
        require_distinct(draft, &parent, self.id, &self.options)?;
        let price = self.price.unwrap_or(parent.price);
        field::require(price.currency == parent.price.currency, "/price/currency", "invalid")?;
        errors.refuse()?;
        fields::sku(draft, self.sku.as_ref(), self.id)?;
        if draft.get::<Product>(self.id).is_some() {
            return Err(Refusal::IdInUse);
        }
        let extra = ProductExtra {
            sku: self.sku.clone(),
            options: self.options.clone(),
            has_own_price: self.price.is_some(),
            images: self.extra.images.clone(),
            has_own_images: !self.extra.images.is_empty(),
            ..ProductExtra::default()
        };
        let own = Product { id: self.id, price, due_at: None, extra, ..parent.clone() };
        let done = insert(draft, inheriting(&own, &parent), self.stock);
        parent.extra.variants.push(self.id);
        let parent = draft.put(parent);
        publish(draft, &parent, ProductEvent::Updated);
        Ok(done)
    }
}

/// Refuses unless `parent` can get another variant. The parent must have no stock or sales of its own,
/// because a product with variants cannot be sold itself.
fn require_room(draft: &mut Draft<'_>, parent: &Product) -> Result<(), Refusal> {
    field::require(parent.extra.parent.is_none(), "/parent_id", "is_variant")?;
    field::require(has_room(parent, 1), "/parent_id", "too_many_variants")?;
    field::require(can_have_variants(draft, parent), "/parent_id", "has_stock")
}

pub(super) const fn has_room(parent: &Product, more: usize) -> bool {
    let count = parent.extra.variants.len().saturating_add(parent.extra.draft_variants.len());
    count.saturating_add(more) <= VARIANTS_MAX
}

/// Returns whether the product has variants already, or has never had stock, a waitlist or a sale of its
/// own.
pub(super) fn can_have_variants(draft: &mut Draft<'_>, parent: &Product) -> bool {
    if parent.is_parent() {
        return true;
    }
    let pool = pool_of(draft, PoolId::Product(parent.id));
    let first = (parent.id, false, REVISIONS.0, SaleId::new(0));
    let last = (parent.id, true, REVISIONS.1, SaleId::new(u128::MAX));
    let mut sales = draft.base().scan::<SalesByProduct>(first, last, usize::MAX).into_iter();
    let has_sales = sales.any(|(.., id)| draft.get::<Sale>(id).is_some_and(|it| !it.is_parent()));
    pool.balances.stocked() == 0 && pool.waiting == 0 && !has_sales
}

/// Refuses options that are invalid, or that a variant other than `id` already has.
fn require_distinct(
    draft: &mut Draft<'_>,
    parent: &Product,
    id: ProductId,
    options: &Options,
) -> Result<(), Refusal> {
    fields::options(options)?;
    let others = variant_rows(draft, parent);
    let is_taken = others.iter().any(|other| other.id != id && other.extra.options == *options);
    field::require(!is_taken, "/options", "duplicate")
}

/// Refuses an update that does not fit the product: only a variant has options, and a variant
/// cannot change the fields that it inherits.
pub(super) fn require_own_fields(
    draft: &mut Draft<'_>,
    product: &Product,
    command: &ProductUpdate,
) -> Result<(), Refusal> {
    let ProductChanges { options, variants, .. } = &command.extra;
    let has_each = |sorted: &Vec<ProductId>| {
        sorted.len() == product.extra.variants.len()
            && product.extra.variants.iter().all(|id| sorted.contains(id))
    };
    field::require(variants.as_ref().is_none_or(has_each), "/variants", "not_its_variants")?;
    let Some(parent) = product.extra.parent else {
        return field::require(options.is_none(), "/options", "needs_parent");
    };
    for (pointer, is_changed) in command.inherited(product, draft.level()) {
        field::require(!is_changed, pointer, "inherited")?;
    }
    let parent = load(draft, parent)?;
    options.as_ref().map_or(Ok(()), |options| require_distinct(draft, &parent, product.id, options))
}
