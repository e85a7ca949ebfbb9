//! What a product's new price applies to. From feature level 8 on.
//!
//! A variant or a sale may have a price of its own, and a sale keeps its price once it has opened. So a new
//! price of the product can miss the buyers that it was meant for. Such a change is refused until staff
//! say what it applies to.

use std::sync::Arc;

use super::command::PriceScope;
use super::row::Product;
use super::store::{publish, store, variant_rows};
use crate::draft::Draft;
use crate::journal::event::ProductEvent;
use crate::kernel::feature::Feature;
use crate::kernel::value::{Millis, Money};
use crate::sale::corrections::set_price;
use crate::sale::lookup::unclosed_sales;
use crate::sale::row::Sale;
use crate::view::{RowSource, View as _};

/// Returns why staff must say what the new `price` of `product` applies to, as the code of a field
/// error. Returns `None` if they need not.
pub fn doubt(
    view: &dyn RowSource,
    product: &Product,
    price: Money,
    now: Millis,
) -> Option<&'static str> {
    if price == product.price || !view.level().has(Feature::PriceScopes) {
        return None;
    }
    let variants = product.extra.variants.iter().filter_map(|id| view.get::<Product>(*id));
    let variants: Vec<_> = variants.filter(|it| !it.discontinued).collect();
    let gets_it = |it: &&Arc<Product>| !it.extra.has_own_price || it.price == price;
    let mut reached: Vec<_> = variants.iter().filter(gets_it).map(|it| it.id).collect();
    if reached.is_empty() && !variants.is_empty() {
        return Some("variants_keep_prices");
    }
    reached.push(product.id);
    let sales = reached.into_iter().flat_map(|id| unclosed_sales(view, id));
    let sales: Vec<_> = sales.filter(|it| !it.is_parent() && !it.is_over(now)).collect();
    let keeps = |it: &Arc<Sale>| it.price != price && !it.takes_new_price(now);
    let misses_open = sales.iter().any(|it| it.has_begun(now) && keeps(it));
    let misses_all = product.extra.is_sale_only && !sales.is_empty() && sales.iter().all(keeps);
    (misses_open || misses_all).then_some("sale_keeps_price")
}

/// Gives the price of `product`, which was just stored, to the variants and sales in `scope`.
pub(super) fn spread(draft: &mut Draft<'_>, product: &Product, scope: PriceScope) {
    let mut reached = Vec::new();
    for variant in variant_rows(draft, product) {
        if scope.variants || !variant.extra.has_own_price {
            reached.push(variant.id);
        }
        if scope.variants && variant.extra.has_own_price {
            let mut variant = Product { price: product.price, ..Arc::unwrap_or_clone(variant) };
            variant.extra.has_own_price = false;
            let variant = draft.put(variant);
            publish(draft, &variant, ProductEvent::Updated);
        }
    }
    reached.push(product.id);
    for id in reached.into_iter().filter(|_| scope.sales) {
        let sales = unclosed_sales(&draft.after(), id);
        for sale in sales {
            let is_behind = sale.price != product.price && !sale.takes_new_price(draft.now());
            if is_behind && !sale.is_over(draft.now()) {
                set_price(draft, sale, product.price);
            }
        }
    }
}

/// Gives the parent of a repriced variant the lowest price of its variants, once none of them costs what
/// the parent shows. A variant that is added later would otherwise get a price that nobody pays any more.
pub(super) fn follow_variants(draft: &mut Draft<'_>, variant: &Product) {
    let parent = variant.extra.parent.and_then(|id| draft.get::<Product>(id));
    let Some(parent) = parent.filter(|_| draft.has(Feature::PriceScopes)) else { return };
    let variants = variant_rows(draft, &parent).into_iter().take(parent.extra.variants.len());
    let prices: Vec<_> = variants.filter(|it| !it.discontinued).map(|it| it.price).collect();
    if !prices.contains(&parent.price)
        && let Some(price) = prices.into_iter().min_by_key(|it| it.amount)
    {
        store(draft, Product { price, ..Arc::unwrap_or_clone(parent) });
    }
}
