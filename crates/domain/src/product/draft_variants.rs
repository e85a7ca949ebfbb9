//! The variants that a sale brings with it, such as a new colour for the next drop. From feature level 8
//! on.
//!
//! While the sale is a draft, such a variant is a draft too, and its parent keeps it in a list of its own,
//! which no response shows. Publishing the sale moves it to the parent's variants. Discarding the sale
//! drops it from both lists; its row stays, because the stock ledger refers to it.

use std::sync::Arc;

use super::access::insert;
use super::fields;
use super::row::{Product, ProductExtra};
use super::store::{inheriting, store, variant_rows};
use super::variant_rules::{can_have_variants, has_room};
use crate::draft::Draft;
use crate::field;
use crate::kernel::id::ProductId;
use crate::outcome::Refusal;
use crate::sale::command::{NewVariant, SaleCreate};

/// Returns a product, unless it is a variant of a draft sale, or of one that was discarded.
pub(crate) fn listed(draft: &mut Draft<'_>, id: ProductId) -> Option<Arc<Product>> {
    let product = draft.get::<Product>(id)?;
    let parent = product.extra.parent.and_then(|id| draft.get::<Product>(id));
    parent.is_none_or(|it| it.extra.variants.contains(&id)).then_some(product)
}

/// Validates and builds the variants that a new sale adds to `parent`, without storing them.
pub(crate) fn build(
    draft: &mut Draft<'_>,
    parent: &Product,
    command: &SaleCreate,
) -> Result<Vec<Product>, Refusal> {
    let wanted = &command.extra.new_variants;
    if wanted.is_empty() {
        return Ok(Vec::new());
    }
    field::require(parent.extra.parent.is_none(), "/product_id", "is_variant")?;
    field::require(has_room(parent, wanted.len()), "/variants", "too_many_variants")?;
    field::require(can_have_variants(draft, parent), "/variants", "has_stock")?;
    let others = variant_rows(draft, parent);
    let mut added: Vec<Product> = Vec::new();
    for NewVariant { id, options, images } in wanted {
        let at = command.variants.iter().position(|it| it.0 == *id);
        let at = at.ok_or_else(|| field::invalid("/variants", "invalid"))?;
        let pointer = format!("/variants/{at}/options");
        field::require(fields::options(options).is_ok(), &pointer, "invalid")?;
        let mut all = others.iter().map(Arc::as_ref).chain(&added);
        field::require(all.all(|it| it.extra.options != *options), &pointer, "duplicate")?;
        if draft.get::<Product>(*id).is_some() || added.iter().any(|it| it.id == *id) {
            return Err(Refusal::IdInUse);
        }
        let errors = fields::pictures(field::check(), images);
        errors.refuse()?;
        fields::images(draft, images, &errors)?;
        let extra = ProductExtra {
            options: options.clone(),
            images: images.clone(),
            has_own_images: !images.is_empty(),
            ..ProductExtra::default()
        };
        added.push(Product { id: *id, due_at: None, extra, ..parent.clone() });
    }
    Ok(added)
}

/// Stores the variants that [`build`] returned, as drafts.
pub(crate) fn add(draft: &mut Draft<'_>, parent: ProductId, variants: Vec<Product>) {
    let Some(parent) = draft.get::<Product>(parent).filter(|_| !variants.is_empty()) else {
        return;
    };
    let mut parent = Arc::unwrap_or_clone(parent);
    parent.extra.draft_variants.extend(variants.iter().map(|it| it.id));
    // The public sees the parent's version, so it must not change.
    let parent = draft.put_unstamped(parent);
    for variant in variants {
        insert(draft, inheriting(&variant, &parent), 0);
    }
}

/// Refuses to publish a sale of these variants if `parent` was given stock of its own in the meantime.
pub(crate) fn require_listable(
    draft: &mut Draft<'_>,
    parent: &Product,
    variants: &[ProductId],
) -> Result<(), Refusal> {
    let fits = variants.is_empty() || can_have_variants(draft, parent);
    field::require(fits, "/variants", "has_stock")
}

/// Makes those of `variants` that are still drafts ordinary variants of `parent`.
pub(crate) fn list(draft: &mut Draft<'_>, parent: ProductId, variants: &[ProductId]) {
    let Some(parent) = draft.get::<Product>(parent) else { return };
    if !parent.extra.draft_variants.iter().any(|id| variants.contains(id)) {
        return;
    }
    let mut parent = Arc::unwrap_or_clone(parent);
    let extra = &mut parent.extra;
    extra.variants.extend(extra.draft_variants.extract_if(.., |id| variants.contains(id)));
    store(draft, parent);
}

/// Discontinues a variant of a discarded draft sale, and frees its options and SKU. Does nothing for any
/// other product.
pub(crate) fn discard(draft: &mut Draft<'_>, id: ProductId) {
    let Some(variant) = draft.get::<Product>(id) else { return };
    let parent = variant.extra.parent.and_then(|id| draft.get::<Product>(id));
    let Some(parent) = parent.filter(|it| it.extra.draft_variants.contains(&id)) else { return };
    let mut parent = Arc::unwrap_or_clone(parent);
    parent.extra.draft_variants.retain(|it| *it != id);
    draft.put_unstamped(parent);
    let mut variant = Product { discontinued: true, ..Arc::unwrap_or_clone(variant) };
    variant.extra.sku = None;
    store(draft, variant);
}
