//! Creating, updating and discontinuing products.

use super::access::{done, insert, load, publish};
use super::command::{ProductChanges, ProductCreate, ProductSetStatus, ProductUpdate};
use super::row::{Product, ProductExtra};
use super::{fields, variant_rules};
use crate::draft::Draft;
use crate::field;
use crate::journal::event::ProductEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::value::RowStamp;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::view::View;

impl Rule for ProductCreate {
    fn since(&self) -> Level {
        Level::second_if(self.extra != ProductExtra::default() || self.price.amount == 0)
    }

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ProductsWrite)
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, _: Actor) -> Result<Done, Refusal> {
        create(draft, self)
    }
}

impl Rule for ProductUpdate {
    fn since(&self) -> Level {
        Level::second_if(
            self.extra != ProductChanges::default()
                || self.price.is_some_and(|price| price.amount == 0),
        )
    }

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ProductsWrite)
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, _: Actor) -> Result<Done, Refusal> {
        update(draft, self)
    }
}

impl Rule for ProductSetStatus {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ProductsWrite)
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, _: Actor) -> Result<Done, Refusal> {
        set_status(draft, self)
    }
}

/// Creates a product, its pool and its first units.
fn create<V: View>(draft: &mut Draft<'_, V>, command: &ProductCreate) -> Result<Done, Refusal> {
    let (errors, extra) = (command.check(), &command.extra);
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
        extra: ProductExtra {
            is_final_sale: extra.is_final_sale,
            ships_from: extra.ships_from,
            sku: extra.sku.clone(),
            is_draft: extra.is_draft,
            is_sale_only: extra.is_sale_only,
            images: extra.images.clone(),
            tax_basis_points: extra.tax_basis_points,
            ..ProductExtra::default()
        },
    };
    Ok(insert(draft, product, command.stock))
}

/// Changes what is offered; existing orders keep their copies.
fn update<V: View>(draft: &mut Draft<'_, V>, command: &ProductUpdate) -> Result<Done, Refusal> {
    let (errors, changes) = (command.check(), &command.extra);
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
    if let Some(name) = &command.name {
        product.name.clone_from(name);
    }
    if let Some(description) = &command.description {
        product.description.clone_from(description);
    }
    if let Some(image_url) = &command.image_url {
        product.image_url.clone_from(image_url);
    }
    product.no_shipping = command.no_shipping.unwrap_or(product.no_shipping);
    product.price = command.price.unwrap_or(product.price);
    product.waitlist = command.waitlist.unwrap_or(product.waitlist);
    let extra = &mut product.extra;
    extra.is_final_sale = changes.is_final_sale.unwrap_or(extra.is_final_sale);
    extra.ships_from = changes.ships_from.unwrap_or(extra.ships_from);
    extra.is_draft = changes.is_draft.unwrap_or(extra.is_draft);
    extra.is_sale_only = changes.is_sale_only.unwrap_or(extra.is_sale_only);
    extra.tax_basis_points = changes.tax_basis_points.unwrap_or(extra.tax_basis_points);
    extra.has_own_price |= extra.parent.is_some() && command.price.is_some();
    if let Some(sku) = &changes.sku {
        extra.sku.clone_from(sku);
    }
    if let Some(images) = &changes.images {
        extra.images.clone_from(images);
    }
    if let Some(options) = &changes.options {
        extra.options.clone_from(options);
    }
    let product = draft.put(product);
    publish(draft, &product, ProductEvent::Updated);
    variant_rules::follow(draft, &product, ProductEvent::Updated);
    Ok(done(draft, &product))
}

/// Stops new orders on the product and its sales, or allows them again. Running orders go on.
fn set_status<V: View>(
    draft: &mut Draft<'_, V>,
    command: &ProductSetStatus,
) -> Result<Done, Refusal> {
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
