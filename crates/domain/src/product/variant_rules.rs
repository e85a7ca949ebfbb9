//! Creating and changing variants: products with a parent, such as the sizes of a shoe.
//!
//! A variant's row holds copies of the fields that it inherits, and a change to the parent updates those
//! copies. So placing an order reads only one product row, even for a variant.

use super::access::{insert, load, publish, variant_rows};
use super::command::{ProductChanges, ProductUpdate, VariantCreate};
use super::fields;
use super::row::{Options, Product, ProductExtra};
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
use crate::sale::row::SalesByProduct;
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
    field::require(parent.extra.variants.len() < VARIANTS_MAX, "/parent_id", "too_many_variants")?;
    if parent.is_parent() {
        return Ok(());
    }
    let pool = pool_of(draft, PoolId::Product(parent.id));
    let first = (parent.id, false, REVISIONS.0, SaleId::new(0));
    let last = (parent.id, true, REVISIONS.1, SaleId::new(u128::MAX));
    let has_sales = !draft.base().scan::<SalesByProduct>(first, last, 1).is_empty();
    let is_unused = pool.balances.stocked() == 0 && pool.waiting == 0 && !has_sales;
    field::require(is_unused, "/parent_id", "has_stock")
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
    for (pointer, is_changed) in command.inherited(draft.level()) {
        field::require(!is_changed, pointer, "inherited")?;
    }
    let parent = load(draft, parent)?;
    options.as_ref().map_or(Ok(()), |options| require_distinct(draft, &parent, product.id, options))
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
/// id, SKU and options, and any price or images of its own.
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
            ..parent.extra.clone()
        },
        ..parent.clone()
    }
}
