//! Staff: products.

use std::iter;

use firstcome_api_types::image::NewProductImage;
use firstcome_api_types::op;
use firstcome_api_types::product::{
    NewProduct, PriceAppliesTo, ProductBody, ProductChange, ProductStatus,
};
use firstcome_domain::command::{
    ProductChanges, ProductCreate, ProductSetStatus, ProductUpdate, VariantCreate,
    VariantCreateExtra,
};
use firstcome_domain::id::{ImageId, ProductId};
use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::product::command::PriceScope;
use firstcome_domain::product::{Options, ProductExtra, ProductImage};
use firstcome_domain::value::{Currency, IMAGE_URL_CHARS_MAX, IMAGES_MAX, Money};
use firstcome_domain::{Action, Done, Outcome};
use firstcome_raft::Reply;
use serde_json::json;
use uuid::Uuid;

use crate::pipeline::call::{Call, unexpected};
use crate::problem::Problem;
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "staff: products", permission: ProductsWrite, budget: Admin }

    /// Creates a product, or a variant of one, with its initial stock.
    create_product { codes: &[NotFound, SkuTaken, IdInUse, TaxNotChosen, ShippingNotChosen] } => create;

    /// Changes a product, including the fields that its variants inherit. A request that changes the
    /// status must change nothing else.
    update_product {
        codes: &[CurrencyFixed, SkuTaken, ProductDiscontinued, TaxNotChosen, ShippingNotChosen],
    } => update;

    /// Discontinues a product: it and its sales accept no new orders; existing orders continue.
    discontinue_product => discontinue;
}

/// Validates a request for a new product, and builds the command that creates it with a new id.
fn product_command(body: NewProduct) -> Result<ProductCreate, Problem> {
    let mut fields = Fields::default();
    fields.check(body.options.is_none(), "/options", "needs_parent", "needs a parent_id");
    let price = fields.required("/price", body.price);
    let no_price = Money { amount: 0, currency: Currency::NONE };
    let extra = ProductExtra {
        is_final_sale: body.returnable == Some(false),
        ships_from: body.ships_from.and_then(|text| fields.date("/ships_from", &text)),
        cancel_until: body.cancel_until.map(|at| fields.instant("/cancel_until", &at)),
        sku: fields.tidy_if_any("/sku", body.sku, false),
        is_draft: body.draft,
        is_sale_only: body.sale_only,
        images: images(body.images, &mut fields),
        tax_basis_points: body.tax_basis_points,
        ..ProductExtra::default()
    };
    let command = ProductCreate {
        id: fresh_id(),
        name: fields.tidy("/name", &body.name.unwrap_or_default(), false),
        description: fields.tidy_if_any("/description", body.description, true),
        image_url: fields.optional_url("/image_url", body.image_url, IMAGE_URL_CHARS_MAX),
        no_shipping: body.no_shipping,
        price: price.map_or(no_price, |price| fields.money("/price", &price)),
        stock: body.stock,
        waitlist: body.waitlist,
        extra,
    };
    let order = "name description image_url price amount stock ships_from options sku images alt id \
                 tax_basis_points";
    fields.finish_with(command.check(), order).map(|()| command)
}

fn variant_command(body: NewProduct, parent: &str) -> Result<VariantCreate, Problem> {
    let mut fields = Fields::default();
    for (pointer, is_sent) in [
        ("/name", body.name.is_some()),
        ("/description", body.description.is_some()),
        ("/image_url", body.image_url.is_some()),
        ("/no_shipping", body.no_shipping),
        ("/returnable", body.returnable.is_some()),
        ("/ships_from", body.ships_from.is_some()),
        ("/cancel_until", body.cancel_until.is_some()),
        ("/waitlist", body.waitlist),
        ("/draft", body.draft),
        ("/sale_only", body.sale_only),
        ("/tax_basis_points", body.tax_basis_points.is_some()),
    ] {
        fields.check(!is_sent, pointer, "inherited", "a variant has that of its parent");
    }
    let sent = fields.required("/options", body.options);
    let mut command = VariantCreate {
        id: fresh_id(),
        // An unparsable id becomes 0, which matches no product.
        parent: parent.parse().unwrap_or(ProductId::new(0)),
        sku: fields.tidy_if_any("/sku", body.sku, false),
        price: body.price.map(|price| fields.money("/price", &price)),
        stock: body.stock,
        options: Options::new(),
        extra: VariantCreateExtra { images: images(body.images, &mut fields) },
    };
    fields.merge(command.check(), "stock options sku price amount images alt id");
    command.options = sent.map_or_default(|sent| fields.options("/options", sent.iter()));
    fields.finish().map(|()| command)
}

pub(super) fn fresh_id() -> ProductId {
    ProductId::new(Uuid::now_v7().as_u128())
}

pub(super) fn images(sent: Vec<NewProductImage>, fields: &mut Fields) -> Vec<ProductImage> {
    let count = sent.len();
    let none = ImageId::new(0);
    let read = sent.into_iter().take(IMAGES_MAX).enumerate().map(|(at, image)| ProductImage {
        id: fields.image(&format!("/images/{at}/id"), &image.id).unwrap_or(none),
        alt: fields.tidy_if_any(&format!("/images/{at}/alt"), image.alt, false),
    });
    // Add a placeholder for each picture beyond the limit, so that validation still sees how many were
    // sent.
    read.chain(iter::repeat(ProductImage { id: none, alt: None })).take(count).collect()
}

async fn create(call: Call) -> Result<ApiResponse, Problem> {
    let mut body: NewProduct = call.json()?;
    let action = match body.parent_id.take() {
        Some(parent) => Action::VariantCreate(variant_command(body, &parent)?),
        None => Action::ProductCreate(product_command(body)?),
    };
    answer(&call, &call.propose(action).await?)
}

fn answer(call: &Call, reply: &Reply) -> Result<ApiResponse, Problem> {
    let (product, pool, variants) = match &reply.outcome {
        Outcome::Done(Done::Product(product, pool)) => (product, pool, &[][..]),
        Outcome::Done(Done::ParentProduct(product, pool, variants)) => (product, pool, &**variants),
        _ => return Err(unexpected(reply)),
    };
    let answer = call.wrote(&ProductBody::of(product, pool, variants), reply)?;
    let answer = answer.tagged(product.row.version);
    let created = call.route.status == 201;
    Ok(if created { answer.located(format!("/v1/products/{}", product.id)) } else { answer })
}

async fn update(call: Call) -> Result<ApiResponse, Problem> {
    let id: ProductId = call.id()?;
    let if_version = call.if_match()?;
    let body: ProductChange = call.json()?;
    if let Some(status) = body.status {
        let alone =
            serde_json::to_value(&body).is_ok_and(|sent| sent == json!({ "status": status }));
        if !alone {
            return Err(Problem::field("/status", "invalid", "must be the only field"));
        }
        let discontinued = status == ProductStatus::Discontinued;
        return set_status(&call, ProductSetStatus { id, if_version, discontinued }).await;
    }
    let mut fields = Fields::default();
    let has_price = body.price.is_some() || body.price_applies_to.is_none();
    fields.check(has_price, "/price", "required", "must be sent with price_applies_to");
    // Before the upgrade is finalized, a price applies only to the product anyway.
    let has_scopes = call.app.node.level().has(Feature::PriceScopes);
    let scope = body.price_applies_to.filter(|it| has_scopes || *it != PriceAppliesTo::Product);
    let extra = ProductChanges {
        price_scope: scope.map(PriceScope::from),
        is_final_sale: body.returnable.map(|it| !it),
        ships_from: body.ships_from.map(|text| fields.date("/ships_from", &text?)),
        cancel_until: body.cancel_until.map(|at| at.map(|at| fields.instant("/cancel_until", &at))),
        sku: body.sku.map(|sku| fields.tidy_if_any("/sku", sku, false)),
        is_draft: body.draft,
        is_sale_only: body.sale_only,
        images: body.images.map(|sent| images(sent, &mut fields)),
        tax_basis_points: body.tax_basis_points,
        options: body.options.map(|sent| fields.options("/options", sent.iter())),
        // Replace a variant id that does not parse with 0. The command is then refused, because its list
        // of variants lacks one that the product has.
        variants: body
            .variants
            .map(|ids| ids.iter().map(|id| id.parse().unwrap_or(ProductId::new(0))).collect()),
    };
    let url = body.image_url.map(|it| fields.optional_url("/image_url", it, IMAGE_URL_CHARS_MAX));
    let command = ProductUpdate {
        id,
        if_version,
        name: body.name.map(|name| fields.tidy("/name", &name, false)),
        description: body.description.map(|text| fields.tidy_if_any("/description", text, true)),
        image_url: url,
        no_shipping: body.no_shipping,
        price: body.price.map(|price| fields.money("/price", &price)),
        waitlist: body.waitlist,
        extra,
    };
    let order = "description image_url name price amount ships_from sku images alt id \
                 tax_basis_points options";
    fields.finish_with(command.check(), order)?;
    answer(&call, &call.propose(Action::ProductUpdate(command)).await?)
}

async fn discontinue(call: Call) -> Result<ApiResponse, Problem> {
    let command =
        ProductSetStatus { id: call.id()?, if_version: call.if_match()?, discontinued: true };
    set_status(&call, command).await
}

async fn set_status(call: &Call, command: ProductSetStatus) -> Result<ApiResponse, Problem> {
    answer(call, &call.propose(Action::ProductSetStatus(command)).await?)
}
