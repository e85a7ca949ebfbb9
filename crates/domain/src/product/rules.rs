//! Creating, updating and discontinuing products.

use std::sync::Arc;

use super::access::{done, insert, load};
use super::command::{ProductChanges, ProductCreate, ProductSetStatus, ProductUpdate};
use super::row::{Options, Product, ProductExtra};
use super::store::{follow, publish, store, variant_rows};
use super::{fields, pricing, variant_rules};
use crate::draft::Draft;
use crate::field;
use crate::journal::event::ProductEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::extra::OptionalFields as _;
use crate::kernel::value::RowStamp;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::{Needs, may};
use crate::rule::Rule;
use crate::sale::{corrections, postponement, publishing};
use crate::view::View as _;
use crate::waitlist::queue;

impl Rule for ProductCreate {
    fn since(&self) -> Level {
        Level::second_if(self.extra != ProductExtra::default() || self.price.amount == 0)
            .max(self.extra.since())
    }

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ProductsWrite)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        create(draft, self)
    }
}

impl Rule for ProductUpdate {
    fn since(&self) -> Level {
        Level::second_if(
            self.extra != ProductChanges::default()
                || self.price.is_some_and(|price| price.amount == 0),
        )
        .max(self.extra.since())
    }

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ProductsWrite)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        if self.extra.price_scope.is_some_and(|it| it.sales) && !may(actor, Permission::SalesWrite)
        {
            return Err(Refusal::PermissionDenied);
        }
        let begins_to_ship = |it: &Product| {
            it.no_shipping && [Some(it.id), it.extra.parent].contains(&Some(self.id))
        };
        let strands = self.no_shipping == Some(false)
            && queue::would_be_stranded(
                draft,
                &draft.base().shop().profile.shipping,
                begins_to_ship,
            );
        field::require(!strands, "/no_shipping", "would_end_places")?;
        update(draft, self)
    }
}

impl Rule for ProductSetStatus {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ProductsWrite)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        set_status(draft, self)
    }
}

/// Creates a product and its stock record, with the initial stock.
fn create(draft: &mut Draft<'_>, command: &ProductCreate) -> Result<Done, Refusal> {
    let errors = command.check();
    let extra = &command.extra;
    errors.refuse_except(&["/images/", "/sku", "/stock"])?;
    fields::images(draft, &extra.images, &errors)?;
    errors.refuse_at("/sku")?;
    fields::sku(draft, extra.sku.as_ref(), command.id)?;
    errors.refuse()?;
    if draft.get::<Product>(command.id).is_some() {
        return Err(Refusal::IdInUse);
    }
    let product = Product {
        id: command.id,
        name: command.name.clone(),
        description: command.description.clone(),
        image_url: command.image_url.clone(),
        no_shipping: command.no_shipping,
        price: command.price,
        discontinued: false,
        waitlist: command.waitlist,
        due_at: None,
        row: RowStamp::default(), // The draft sets it.
        // Ignore the command's values for the fields that link parents and variants. Those fields are
        // maintained internally.
        extra: ProductExtra {
            variants: Vec::new(),
            parent: None,
            options: Options::new(),
            has_own_price: false,
            has_own_images: false,
            is_discontinued_alone: false,
            stock_ships_from: None,
            is_stock_postponed: false,
            draft_variants: Vec::new(),
            ..extra.clone()
        },
    };
    Ok(insert(draft, product, command.stock))
}

/// Validates and applies an edit of a product. Existing orders keep the values they were placed with.
/// Changes carry over to the product's variants, and to unopened sales that follow the product's price.
fn update(draft: &mut Draft<'_>, command: &ProductUpdate) -> Result<Done, Refusal> {
    let errors = command.check();
    let changes = &command.extra;
    errors.refuse_except(&["/images/", "/sku"])?;
    fields::images(draft, changes.images.as_deref().unwrap_or_default(), &errors)?;
    let mut product = load(draft, command.id)?;
    field::version(product.row, Some(command.if_version))?;
    if command.price.is_some_and(|price| price.currency != product.price.currency) {
        return Err(Refusal::CurrencyFixed);
    }
    variant_rules::require_own_fields(draft, &product, command)?;
    errors.refuse()?;
    fields::sku(draft, changes.sku.as_ref().and_then(Option::as_ref), product.id)?;
    let doubt =
        command.price.and_then(|it| pricing::doubt(&draft.after(), &product, it, draft.now()));
    if let Some(code) = doubt.filter(|_| changes.price_scope.is_none()) {
        return Err(field::invalid("/price_applies_to", code));
    }
    let publishes = product.extra.is_draft && changes.is_draft == Some(false);
    if publishes {
        publishing::require_sales_in_time(draft, &product)?;
    }
    command.apply(&mut product);
    if let Some(parent) = product.extra.parent
        && !product.extra.has_own_images
    {
        product.extra.images = load(draft, parent)?.extra.images;
    }
    let product = store(draft, product);
    if changes.ships_from.is_some() {
        clear_stock_days(draft, &product);
        postponement::follow_product(draft, &product);
    }
    if command.price.is_some() {
        if let Some(scope) = changes.price_scope {
            pricing::spread(draft, &product, scope);
        }
        pricing::follow_variants(draft, &product);
    }
    corrections::follow_prices(draft);
    if publishes {
        publishing::follow_product(draft, &product);
    }
    if changes.variants.is_some() {
        corrections::follow_order(draft, &product);
    }
    Ok(done(draft, &product))
}

/// Removes the days that pre-orders gave to the general stock of the product's variants.
fn clear_stock_days(draft: &mut Draft<'_>, parent: &Product) {
    for variant in variant_rows(draft, parent) {
        let mut variant = Arc::unwrap_or_clone(variant);
        if variant.extra.stock_ships_from.take().is_some() {
            store(draft, variant);
        }
    }
}

/// Stops new orders on the product and its sales, or allows them again. Existing orders are not
/// affected.
fn set_status(draft: &mut Draft<'_>, command: &ProductSetStatus) -> Result<Done, Refusal> {
    let mut product = load(draft, command.id)?;
    field::version(product.row, Some(command.if_version))?;
    let before = product.clone();
    product.discontinued = command.discontinued;
    if let Some(parent) = product.extra.parent {
        if !command.discontinued && load(draft, parent)?.discontinued {
            return Err(Refusal::ProductDiscontinued { product: parent });
        }
        product.extra.is_discontinued_alone = command.discontinued;
    }
    if product != before {
        product = (*draft.put(product)).clone();
        publish(draft, &product, ProductEvent::StatusChanged);
        follow(draft, &product, ProductEvent::StatusChanged);
    }
    Ok(done(draft, &product))
}
