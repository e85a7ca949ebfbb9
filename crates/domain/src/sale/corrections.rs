//! Changes to an existing sale: following a new product price, adding a variant, and calling the sale
//! off.

use std::sync::Arc;

use super::command::{SaleCallOff, SaleVariantAdd};
use super::lookup::unclosed_sales;
use super::publishing::whole_product;
use super::row::Sale;
use super::rules::{end_whole, require_currency, require_not_over};
use super::store::{done, load_whole, publish, store_and_publish, store_whole};
use super::{supply, variant};
use crate::draft::Draft;
use crate::field::{self, Errors};
use crate::journal::event::SaleEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::id::SaleId;
use crate::kernel::value::{Money, NOTE_CHARS_MAX, VARIANTS_MAX};
use crate::kernel::version::Level;
use crate::mailing;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::product::row::Product;
use crate::product::{draft_variants, store as product};
use crate::rule::{Rule, Touch};
use crate::stock::day;
use crate::stock::movements::{pool_of, require_units};
use crate::stock::row::{PoolId, UnitState};

/// Copies each product price that the current command has changed to the product's unopened sales, if
/// they are set to follow the product's price.
pub(crate) fn follow_prices(draft: &mut Draft<'_>) {
    let products = draft.written::<Product>();
    let repriced = products.filter(|(before, now)| before.is_some_and(|it| it.price != now.price));
    let repriced: Vec<_> = repriced.map(|(_, product)| (product.id, product.price)).collect();
    for (product, price) in repriced {
        let sales = unclosed_sales(&draft.after(), product);
        for sale in sales {
            if sale.takes_new_price(draft.now()) {
                set_price(draft, sale, price);
            }
        }
    }
}

/// Gives one sale a new price. The sales of its variants keep theirs.
pub(crate) fn set_price(draft: &mut Draft<'_>, sale: Arc<Sale>, price: Money) {
    store_and_publish(draft, Sale { price, ..Arc::unwrap_or_clone(sale) }, SaleEvent::Updated);
}

/// Sorts the variants in each of the product's sales into the same order as the product's own variants.
/// Skips closed sales. Stores each sorted sale, and publishes an update event for it.
pub(crate) fn follow_order(draft: &mut Draft<'_>, product: &Product) {
    let sales = unclosed_sales(&draft.after(), product.id);
    for sale in sales {
        let mut variants = variant::rows(draft, &sale);
        variants.sort_by_key(|own| product.with_variants().position(|it| it == own.product));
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
        if sale.extra.admission.draw.is_some() && sale.has_begun(draft.now()) {
            return Err(Refusal::SaleOpen);
        }
        let product = draft_variants::listed(draft, self.product);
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
        if day::inherit(draft, &mut sale, [(product.id, self.units)])? {
            store_whole(draft, sale, None, SaleEvent::Updated);
            sale = load_whole(draft, self.id)?;
        }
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
        // The sale's units return to general stock, where they must not go on sale unnoticed.
        if !sale.extra.is_draft && draft.has(Feature::DropDefaults) {
            let whole = whole_product(draft, &sale);
            product::make_sale_only(draft, whole.id);
        }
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
