//! Staff: products.

use firstcome_api_types::product::{
    NewProduct, NewProductImage, ProductBody, ProductChange, ProductStatus,
};
use firstcome_domain::command::{
    ProductChanges, ProductCreate, ProductSetStatus, ProductUpdate, VariantCreate,
};
use firstcome_domain::id::ProductId;
use firstcome_domain::product::{Options, ProductExtra, ProductImage};
use firstcome_domain::value::{
    ALT_CHARS_MAX, DESCRIPTION_CHARS_MAX, IMAGE_URL_CHARS_MAX, IMAGES_MAX, NAME_CHARS_MAX,
    OPTION_CHARS_MAX, OPTIONS_MAX, SKU_CHARS_MAX,
};
use firstcome_domain::{Action, Done, Outcome, Permission};
use firstcome_raft::Reply;
use serde_json::json;
use uuid::Uuid;

use crate::limit::budget::Budget;
use crate::openapi::spec::{Spec, Success, schema_of};
use crate::pipeline::call::{Call, unexpected};
use crate::problem::{Code, Problem};
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::route::routes::Routes;

const CREATE: Spec = Spec {
    path: "/v1/admin/products",
    operation: "create_product",
    tag: "staff: products",
    summary: "Creates a product, or a variant of one, with its initial stock.",
    permission: Permission::ProductsWrite,
    budget: Budget::Admin,
    body: Some(schema_of::<NewProduct>()),
    success: Success::One(schema_of::<ProductBody>()),
    codes: &[Code::NotFound, Code::SkuTaken, Code::IdInUse, Code::FeatureUnavailable],
    ..Spec::POST
};
const UPDATE: Spec = Spec {
    path: "/v1/admin/products/{id}",
    operation: "update_product",
    tag: "staff: products",
    summary: "Changes a product and what its variants inherit. A change of status must be the only change.",
    permission: Permission::ProductsWrite,
    budget: Budget::Admin,
    body: Some(schema_of::<ProductChange>()),
    success: Success::One(schema_of::<ProductBody>()),
    codes: &[
        Code::CurrencyFixed,
        Code::SkuTaken,
        Code::ProductDiscontinued,
        Code::FeatureUnavailable,
    ],
    ..Spec::PATCH
};
const DISCONTINUE: Spec = Spec {
    path: "/v1/admin/products/{id}",
    operation: "discontinue_product",
    tag: "staff: products",
    summary: "Discontinues a product: it and its sales accept no new orders; existing orders continue.",
    permission: Permission::ProductsWrite,
    budget: Budget::Admin,
    ..Spec::DELETE
};
/// Adds the routes of this file.
pub(crate) fn register(routes: Routes) -> Routes {
    routes.with(&CREATE, create).with(&UPDATE, update).with(&DISCONTINUE, discontinue)
}

/// The command, with a new id, unless a field is wrong.
fn product_command(body: NewProduct, fields: &mut Fields) -> Option<ProductCreate> {
    let name = fields.required("/name", body.name);
    let name = name.map(|name| fields.text("/name", &name, NAME_CHARS_MAX, false));
    let (text, chars_max) = (body.description, DESCRIPTION_CHARS_MAX);
    let description = fields.optional_text("/description", text, chars_max, true);
    let image_url = fields.optional_url("/image_url", body.image_url, IMAGE_URL_CHARS_MAX);
    let price = fields.required("/price", body.price);
    let price = price.and_then(|price| fields.unit_price("/price", &price));
    fields.units("/stock", body.stock, 0);
    let ships_from = body.ships_from.and_then(|text| fields.date("/ships_from", &text));
    fields.check(body.options.is_none(), "/options", "needs_parent", "needs a parent_id");
    let extra = ProductExtra {
        is_final_sale: body.returnable == Some(false),
        ships_from,
        sku: fields.optional_text("/sku", body.sku, SKU_CHARS_MAX, false),
        is_draft: body.draft,
        is_sale_only: body.sale_only,
        images: images(body.images, fields),
        tax_basis_points: body.tax_basis_points.map(|rate| fields.tax_rate(rate)),
        ..ProductExtra::default()
    };
    Some(ProductCreate {
        id: fresh_id(),
        name: name?,
        description,
        image_url,
        no_shipping: body.no_shipping,
        price: price?,
        stock: body.stock,
        waitlist: body.waitlist,
        extra,
    })
}

fn variant_command(body: NewProduct, parent: &str, fields: &mut Fields) -> Option<VariantCreate> {
    for (pointer, is_sent) in [
        ("/name", body.name.is_some()),
        ("/description", body.description.is_some()),
        ("/image_url", body.image_url.is_some()),
        ("/no_shipping", body.no_shipping),
        ("/returnable", body.returnable.is_some()),
        ("/ships_from", body.ships_from.is_some()),
        ("/waitlist", body.waitlist),
        ("/draft", body.draft),
        ("/sale_only", body.sale_only),
        ("/images", !body.images.is_empty()),
        ("/tax_basis_points", body.tax_basis_points.is_some()),
    ] {
        fields.check(!is_sent, pointer, "inherited", "a variant has that of its parent");
    }
    fields.units("/stock", body.stock, 0);
    let sent = fields.required("/options", body.options);
    Some(VariantCreate {
        id: fresh_id(),
        // Text that is not an id names no product either: none has this one.
        parent: parent.parse().unwrap_or(ProductId::new(0)),
        sku: fields.optional_text("/sku", body.sku, SKU_CHARS_MAX, false),
        price: body.price.and_then(|price| fields.unit_price("/price", &price)),
        stock: body.stock,
        options: options(&sent?, fields),
    })
}

fn fresh_id() -> ProductId {
    ProductId::new(Uuid::now_v7().as_u128())
}

fn options(sent: &Options, fields: &mut Fields) -> Options {
    if !(1..=OPTIONS_MAX).contains(&sent.len()) {
        fields.wrong("/options", "out_of_range", "must have 1 to 3 options, such as Size");
        return Options::new();
    }
    let mut clean = |text| fields.text("/options", text, OPTION_CHARS_MAX, false);
    let options: Options = sent.iter().map(|(name, value)| (clean(name), clean(value))).collect();
    fields.check(options.len() == sent.len(), "/options", "duplicate", "names an option twice");
    options
}

fn images(sent: Vec<NewProductImage>, fields: &mut Fields) -> Vec<ProductImage> {
    fields.check(sent.len() <= IMAGES_MAX, "/images", "too_long", "must have at most 8 pictures");
    let images = sent.into_iter().take(IMAGES_MAX).enumerate().filter_map(|(at, image)| {
        let alt =
            fields.optional_text(format!("/images/{at}/alt"), image.alt, ALT_CHARS_MAX, false);
        Some(ProductImage { id: fields.image(&format!("/images/{at}/id"), &image.id)?, alt })
    });
    images.collect()
}

async fn create(call: Call) -> Result<ApiResponse, Problem> {
    let mut body: NewProduct = call.json()?;
    let mut fields = Fields::default();
    let action = match body.parent_id.take() {
        Some(parent) => variant_command(body, &parent, &mut fields).map(Action::VariantCreate),
        None => product_command(body, &mut fields).map(Action::ProductCreate),
    };
    fields.finish()?;
    let action = action.ok_or_else(|| Problem::new(Code::Internal))?;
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
    let description = body
        .description
        .map(|text| fields.optional_text("/description", text, DESCRIPTION_CHARS_MAX, true));
    let image_url =
        body.image_url.map(|url| fields.optional_url("/image_url", url, IMAGE_URL_CHARS_MAX));
    let name = body.name.map(|name| fields.text("/name", &name, NAME_CHARS_MAX, false));
    let price = body.price.and_then(|price| fields.unit_price("/price", &price));
    let ships_from = body.ships_from.map(|text| fields.date("/ships_from", &text?));
    let extra = ProductChanges {
        is_final_sale: body.returnable.map(|it| !it),
        ships_from,
        sku: body.sku.map(|sku| fields.optional_text("/sku", sku, SKU_CHARS_MAX, false)),
        is_draft: body.draft,
        is_sale_only: body.sale_only,
        images: body.images.map(|sent| images(sent, &mut fields)),
        tax_basis_points: body.tax_basis_points.map(|rate| rate.map(|it| fields.tax_rate(it))),
        options: body.options.map(|sent| options(&sent, &mut fields)),
    };
    fields.finish()?;
    let command = ProductUpdate {
        id,
        if_version,
        name,
        description,
        image_url,
        no_shipping: body.no_shipping,
        price,
        waitlist: body.waitlist,
        extra,
    };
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
