//! Changes to an existing sale: following a new product price, adding a variant, and calling the sale
//! off.

use std::sync::Arc;

use super::command::{SaleCallOff, SaleVariantAdd};
use super::row::{Sale, SalesByProduct};
use super::rules::{
    done, end_whole, load_whole, publish, require_currency, require_not_over, store_and_publish,
};
use super::{supply, variant};
use crate::draft::Draft;
use crate::field::{self, Errors};
use crate::journal::event::SaleEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::id::SaleId;
use crate::kernel::row::REVISIONS;
use crate::kernel::value::{NOTE_CHARS_MAX, VARIANTS_MAX};
use crate::kernel::version::Level;
use crate::mailing;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::product::row::Product;
use crate::rule::{Rule, Touch};
use crate::stock::movements::{pool_of, require_units};
use crate::stock::row::{PoolId, UnitState};
use crate::view::View as _;

/// Copies each product price that the current command has changed to the product's unopened sales, if
/// they are set to follow the product's price.
pub(crate) fn follow_prices(draft: &mut Draft<'_>) {
    let products = draft.written::<Product>();
    let repriced = products.filter(|(before, now)| before.is_some_and(|it| it.price != now.price));
    let repriced: Vec<_> = repriced.map(|(_, product)| (product.id, product.price)).collect();
    for (product, price) in repriced {
        let first = (product, false, REVISIONS.0, SaleId::new(0));
        let last = (product, false, REVISIONS.1, SaleId::new(u128::MAX));
        for (.., id) in draft.base().scan::<SalesByProduct>(first, last, usize::MAX) {
            let sale = draft.get::<Sale>(id).filter(|sale| sale.takes_new_price(draft.now()));
            if let Some(sale) = sale {
                let sale = Sale { price, ..Arc::unwrap_or_clone(sale) };
                store_and_publish(draft, sale, SaleEvent::Updated);
            }
        }
    }
}

/// Sorts the variants in each of the product's sales into the same order as the product's own variants.
/// Skips closed sales. Stores each sorted sale, and publishes an update event for it.
pub(crate) fn follow_order(draft: &mut Draft<'_>, product: &Product) {
    let first = (product.id, false, REVISIONS.0, SaleId::new(0));
    let last = (product.id, false, REVISIONS.1, SaleId::new(u128::MAX));
    for (.., id) in draft.base().scan::<SalesByProduct>(first, last, usize::MAX) {
        let Some(sale) = draft.get::<Sale>(id).filter(|sale| !sale.closed) else { continue };
        let mut variants = variant::rows(draft, &sale);
        variants.sort_by_key(|own| product.extra.variants.iter().position(|it| *it == own.product));
        let mut sale = Arc::unwrap_or_clone(sale);
        sale.extra.variants = variants.iter().map(|own| own.id).collect();
        store_and_publish(draft, sale, SaleEvent::Updated);
    }
}

impl SaleVariantAdd {
    /// Validates the command's fields, and returns an error for each invalid one.
    pub fn check(&self) -> Errors {
        field::check().units("/units", self.units).price("/price", self.price)
    }
}

impl Rule for SaleVariantAdd {
    const SINCE: Level = Feature::SaleCorrections.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::SalesWrite)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Sale(self.id), Touch::Units(PoolId::Product(self.product), self.units)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        self.check().refuse()?;
        let mut sale = load_whole(draft, self.id)?;
        require_not_over(&sale, draft.now())?;
        if sale.extra.admission.draw.is_some() && sale.opens_at <= draft.now() {
            return Err(Refusal::SaleOpen);
        }
        let product = draft.get::<Product>(self.product);
        let product = product.filter(|it| it.extra.parent == Some(sale.product));
        let product = product.ok_or_else(|| field::invalid("/product_id", "not_a_variant"))?;
        let others = variant::rows(draft, &sale);
        field::require(
            others.iter().all(|it| it.product != product.id),
            "/product_id",
            "duplicate",
        )?;
        field::require(others.len() < VARIANTS_MAX, "/product_id", "too_many_variants")?;
        if product.discontinued {
            return Err(Refusal::ProductDiscontinued { product: product.id });
        }
        // Once a sale has opened, it no longer follows the product's price. So a new variant defaults to
        // the sale's price, which may differ from the product's.
        let has_its_price = sale.takes_new_price(draft.now())
            || (sale.extra.follows_product && product.extra.has_own_price);
        let price = if has_its_price { self.price } else { self.price.or(Some(sale.price)) };
        require_currency(price.unwrap_or(product.price), sale.price)?;
        require_units(
            &pool_of(draft, PoolId::Product(product.id)),
            UnitState::Available,
            self.units,
        )?;
        let mut own = variant::new(SaleId::new(draft.new_id()), &sale, &product, price);
        own.extra.follows_product &= self.price.is_none();
        sale.extra.variants.push(own.id);
        supply::stock(draft, &mut own, self.units);
        store_and_publish(draft, own, SaleEvent::Created);
        let sale = store_and_publish(draft, sale, SaleEvent::Updated);
        Ok(done(draft, &sale))
    }
}

impl SaleCallOff {
    /// Validates the command's fields, and returns an error for each invalid one.
    pub fn check(&self) -> Errors {
        field::check().line("/reason", Some(&self.reason), NOTE_CHARS_MAX)
    }
}

/// Cancels a sale: closes it if needed, and starts the background job (a `Mailing`) that goes through
/// its orders and undoes them.
impl Rule for SaleCallOff {
    const SINCE: Level = Feature::Mailings.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::PaymentsResolve)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Sale(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        self.check().refuse()?;
        let mut sale = load_whole(draft, self.id)?;
        sale.require_not_called_off()?;
        if !sale.is_over(draft.now()) {
            sale.closes_at = Some(draft.now());
        }
        sale.extra.called_off_at = Some(draft.now());
        let sale = end_whole(draft, sale);
        publish(draft, &sale, SaleEvent::CalledOff);
        mailing::rules::call_off(draft, &sale, &self.reason);
        Ok(done(draft, &sale))
    }
}

impl Sale {
    /// Refuses with `sale_closed` once the sale is called off: none of its units can be ordered any
    /// more.
    pub(crate) const fn require_not_called_off(&self) -> Result<(), Refusal> {
        match self.extra.called_off_at {
            Some(_) => Err(Refusal::SaleClosed { closes_at: self.closes_at }),
            None => Ok(()),
        }
    }
}
