//! Publishing a sale, and what that does to its product. From feature level 8 on.
//!
//! A sale is unpublished while it is a draft, or while the draft product that it was made for is. It
//! then has no timer, so it neither opens nor closes, and all its terms can be edited. Its times apply
//! from the moment that the public can see it.
//!
//! Publishing makes the product sale-only, because buyers could otherwise bypass the sale's opening,
//! limit and codes. That would also stop a product's regular sales, so staff must choose if it has any.

use std::sync::Arc;

use super::lookup::{product_of, unclosed_sales};
use super::row::{Sale, SalesByClosed};
use super::store::store_and_publish;
use crate::draft::Draft;
use crate::draw::report::act::DrawActs;
use crate::draw::report::row::DrawReport;
use crate::draw::row::Draw;
use crate::field;
use crate::journal::event::SaleEvent;
use crate::kernel::feature::Feature;
use crate::kernel::id::{ProductId, SaleId};
use crate::kernel::row::REVISIONS;
use crate::outcome::Refusal;
use crate::product::row::Product;
use crate::product::{draft_variants, store as product};
use crate::stock::movements::pool_of;
use crate::stock::row::PoolId;
use crate::view::View as _;

/// The changes to a product that publishing one of its sales causes.
#[must_use]
pub(super) struct Publication {
    /// The product; never a variant.
    product: ProductId,
    /// The variants in the sale.
    variants: Vec<ProductId>,
    sale_only: bool,
}

impl Publication {
    /// Checks that `sale` can be published with these variants. `sale_only` is what staff have chosen.
    pub(super) fn check(
        draft: &mut Draft<'_>,
        sale: &Sale,
        variants: Vec<ProductId>,
        sale_only: Option<bool>,
    ) -> Result<Self, Refusal> {
        let product = whole_product(draft, sale);
        draft_variants::require_listable(draft, &product, &variants)?;
        let is_default = sale_only.is_none() && draft.has(Feature::DropDefaults);
        let must_choose = is_default && sells_outside_sales(draft, &product);
        field::require(!must_choose, "/sale_only", "sold_outside_sales")?;
        Ok(Self { product: product.id, variants, sale_only: sale_only.unwrap_or(is_default) })
    }

    pub(super) fn apply(self, draft: &mut Draft<'_>) {
        draft_variants::list(draft, self.product, &self.variants);
        if self.sale_only {
            product::make_sale_only(draft, self.product);
        }
    }
}

/// Returns the sale's product, or its parent if that is a variant.
pub(super) fn whole_product(draft: &mut Draft<'_>, sale: &Sale) -> Arc<Product> {
    let own = product_of(draft, sale);
    own.extra.parent.and_then(|id| draft.get::<Product>(id)).unwrap_or(own)
}

/// Returns whether buyers have ordered the product from general stock, and still may.
fn sells_outside_sales(draft: &mut Draft<'_>, product: &Product) -> bool {
    product.is_offered_in(PoolId::Product(product.id))
        && product.with_variants().any(|id| {
            let balances = pool_of(draft, PoolId::Product(id)).balances;
            balances.held > 0 || balances.sold > 0
        })
}

/// Refuses a sale with a draw that would take place at once. Call this only for a sale that had not
/// begun before the command.
pub(super) fn require_time_to_enter(draft: &Draft<'_>, sale: &Sale) -> Result<(), Refusal> {
    let is_instant = sale.extra.admission.draw.is_some() && sale.has_begun(draft.now());
    let is_refused = is_instant && draft.has(Feature::DropDefaults);
    field::require(!is_refused, "/opens_at", "draw_without_entries")
}

/// Refuses to publish a draft product if that would end one of its sales, or hold its draw, at once.
pub(crate) fn require_sales_in_time(draft: &Draft<'_>, product: &Product) -> Result<(), Refusal> {
    let is_in_time =
        |sale: &Sale| !sale.is_over(draft.now()) && require_time_to_enter(draft, sale).is_ok();
    let are_in_time = published_with(draft, product).iter().all(is_in_time);
    field::require(are_in_time, "/draft", "sale_time_passed")
}

/// Starts the times of the sales that were waiting for this product to be published.
pub(crate) fn follow_product(draft: &mut Draft<'_>, product: &Product) {
    for sale in published_with(draft, product) {
        store_and_publish(draft, sale, SaleEvent::Updated);
    }
}

/// Returns the sales that become public together with their product, as they will then be.
fn published_with(draft: &Draft<'_>, product: &Product) -> Vec<Sale> {
    let view = draft.after();
    let sales = product.with_variants().flat_map(|id| unclosed_sales(&view, id));
    let waiting = sales.filter(|it| it.extra.is_unpublished && !it.extra.is_draft);
    let mut sales: Vec<_> = waiting.map(Arc::unwrap_or_clone).collect();
    for sale in &mut sales {
        sale.extra.is_unpublished = false;
    }
    sales
}

/// Stops the times of the drafts that exist when the cluster reaches feature level 8, and undoes their
/// openings and draws. A draft has no orders or entries, so nobody is affected.
pub(crate) fn stop_older_drafts(draft: &mut Draft<'_>) {
    let first = (false, REVISIONS.0, SaleId::new(0));
    let last = (false, REVISIONS.1, SaleId::new(u128::MAX));
    for (.., id) in draft.base().scan::<SalesByClosed>(first, last, usize::MAX) {
        let whole = draft.get::<Sale>(id).filter(|it| it.extra.is_draft && !it.closed);
        for id in whole.iter().flat_map(|it| it.extra.variants.iter().chain([&it.id])) {
            let Some(sale) = draft.get::<Sale>(*id).filter(|it| !it.closed) else { continue };
            let mut sale = Sale { opened: false, due_at: None, ..Arc::unwrap_or_clone(sale) };
            sale.extra.is_unpublished = true;
            draft.put_unstamped(sale);
            if draft.get::<Draw>(*id).is_some_and(|it| it.root.is_some()) {
                draft.put(Draw::new(*id));
                draft.delete::<DrawReport>(*id);
                draft.delete::<DrawActs>(*id);
            }
        }
    }
}
