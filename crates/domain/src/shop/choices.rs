//! What a shop must choose before it sells for real.
//!
//! No default is right for a tax rate or for shipping, so a shop in production chooses them before it
//! publishes anything that needs them. Production is a setting of each node, so the node checks that.

use super::row::Profile;
use crate::command::Action;
use crate::kernel::id::ProductId;
use crate::kernel::value::Money;
use crate::product::row::Product;
use crate::sale::row::Sale;
use crate::view::{RowSource, View as _};

/// Something that a shop must choose before it publishes what needs it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Choice {
    /// A tax rate, for anything with a price.
    Tax,
    /// A shipping rule, for a parcel.
    Shipping,
}

impl Profile {
    /// Returns the choice that is missing for selling this at the given price.
    pub fn lacks(&self, price: Money, no_shipping: bool) -> Option<Choice> {
        if price.amount > 0 && self.tax_basis_points.is_none() {
            Some(Choice::Tax)
        } else {
            (!no_shipping && self.shipping.is_empty()).then_some(Choice::Shipping)
        }
    }
}

/// Returns whether [`missing`] can find anything for this action.
pub const fn may_publish(action: &Action) -> bool {
    matches!(
        action,
        Action::ProductCreate(_)
            | Action::VariantCreate(_)
            | Action::ProductUpdate(_)
            | Action::SaleCreate(_)
            | Action::SaleUpdate(_)
            | Action::ShopUpdate(_)
    )
}

/// Returns the choice that is missing for what `action` would publish, or that it would take back.
#[expect(clippy::wildcard_enum_match_arm, reason = "no other command publishes or prices anything")]
pub fn missing(rows: &dyn RowSource, action: &Action) -> Option<Choice> {
    let lacks = |price, no_shipping| rows.shop().profile.lacks(price, no_shipping);
    let of_product = |id: ProductId, price: Option<Money>| {
        let product = rows.get::<Product>(id).filter(|it| !it.extra.is_draft)?;
        lacks(price.unwrap_or(product.price), product.no_shipping)
    };
    match action {
        Action::ProductCreate(it) if !it.extra.is_draft => lacks(it.price, it.no_shipping),
        Action::VariantCreate(it) => of_product(it.parent, it.price),
        Action::ProductUpdate(it) => {
            let product = rows.get::<Product>(it.id)?;
            let is_new =
                it.extra.is_draft.is_some() || it.price.is_some() || it.no_shipping.is_some();
            if !is_new || it.extra.is_draft.unwrap_or(product.extra.is_draft) {
                return None;
            }
            let others = product
                .extra
                .variants
                .iter()
                .filter_map(|id| Some(rows.get::<Product>(*id)?.price));
            let mut prices = others.chain([it.price.unwrap_or(product.price)]);
            prices.find_map(|price| lacks(price, it.no_shipping.unwrap_or(product.no_shipping)))
        }
        Action::SaleCreate(it) if !it.extra.is_draft => {
            let mut prices = it.extra.variant_prices.iter().map(|it| Some(it.1)).chain([it.price]);
            prices.find_map(|price| of_product(it.product, price))
        }
        Action::SaleUpdate(it) if it.price.is_some() || it.extra.is_draft.is_some() => {
            let sale = rows
                .get::<Sale>(it.id)
                .filter(|sale| !it.extra.is_draft.unwrap_or(sale.extra.is_draft))?;
            of_product(sale.product, it.price.or(Some(sale.price)))
        }
        Action::ShopUpdate(it) => {
            let (before, after) = (&rows.shop().profile, &it.profile);
            if before.tax_basis_points.is_some() && after.tax_basis_points.is_none() {
                return Some(Choice::Tax);
            }
            (!before.shipping.is_empty() && after.shipping.is_empty()).then_some(Choice::Shipping)
        }
        _ => None,
    }
}
