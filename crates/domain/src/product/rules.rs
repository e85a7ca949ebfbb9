//! Creating, updating and discontinuing products.

use super::access::{done, insert, load, publish};
use super::command::{ProductChanges, ProductCreate, ProductSetStatus, ProductUpdate};
use super::row::{Options, Product, ProductExtra};
use super::{fields, variant_rules};
use crate::draft::Draft;
use crate::field;
use crate::journal::event::ProductEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::extra::OptionalFields as _;
use crate::kernel::value::RowStamp;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::sale::corrections;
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

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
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
    command.apply(&mut product);
    if let Some(parent) = product.extra.parent
        && !product.extra.has_own_images
    {
        product.extra.images = load(draft, parent)?.extra.images;
    }
    let product = draft.put(product);
    publish(draft, &product, ProductEvent::Updated);
    variant_rules::follow(draft, &product, ProductEvent::Updated);
    corrections::follow_prices(draft);
    if changes.variants.is_some() {
        corrections::follow_order(draft, &product);
    }
    Ok(done(draft, &product))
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
        variant_rules::follow(draft, &product, ProductEvent::StatusChanged);
    }
    Ok(done(draft, &product))
}
