//! Staff: products and shipments from CSV files and workbooks.
//!
//! Every line is checked first, and nothing is done while one is wrong. Then each line is a command of
//! its own that has no effect twice: a file that was interrupted is sent again, and goes on where it
//! stopped.

pub(super) mod options;
mod products;
mod report;
mod shipments;
mod step;

use std::time::Duration;

use firstcome_api_types::import::ImportBody;
use firstcome_domain::Permission;
use utoipa::ToSchema;

use crate::limit::budget::Budget;
use crate::openapi::spec::{Form, KeyRule, Parameter, Spec, Success, parameter, schema_of};
use crate::problem::Code;
use crate::request::sheet;
use crate::route::routes::Routes;

const DRY_RUN: Parameter = parameter(
    "dry_run",
    Form::Flag,
    "`true` checks every line, says what it would do, and imports nothing.",
);
const SAME_NAME: Parameter = parameter(
    "same_name",
    Form::Words(&["refuse", "update", "create"]),
    "For a changed line that has the name of a product, but not its ID or SKU: `refuse` the file (the default), `update` that product, or `create` another.",
);
const IMPORT: Spec = Spec {
    tag: "staff: files",
    budget: Budget::Import,
    query: &[DRY_RUN],
    // What a line says is its key.
    key: KeyRule::Unused,
    body_media: sheet::MEDIA,
    body_bytes_max: sheet::FILE_BYTES_MAX,
    status: 200,
    success: Success::One(schema_of::<ImportBody>()),
    time_max: Duration::from_mins(5),
    ..Spec::POST
};
const PRODUCTS: Spec = Spec {
    path: "/v1/admin/imports/products",
    operation: "import_products",
    summary: "Creates the products of a file, and updates those whose ID or SKU exists. An update never changes stock, and a line that was imported before changes nothing.",
    permission: Permission::ProductsWrite,
    query: &[DRY_RUN, SAME_NAME],
    body: Some(schema_of::<ProductFile>()),
    codes: &[Code::FeatureUnavailable],
    ..IMPORT
};
const SHIPMENTS: Spec = Spec {
    path: "/v1/admin/imports/shipments",
    operation: "import_shipments",
    summary: "Marks the order of each line of a file as shipped, or corrects its tracking number and carrier.",
    permission: Permission::OrdersAct,
    body: Some(schema_of::<ShipmentFile>()),
    ..IMPORT
};

/// Adds the routes of this file.
pub(crate) fn register(routes: Routes) -> Routes {
    routes.with(&PRODUCTS, products::import).with(&SHIPMENTS, shipments::import)
}

/// A CSV file or an `.xlsx` workbook with the columns `name`, `price`, `stock` and others that
/// `docs/sell/csv.md` lists, or a product export of this shop, Shopify or `WooCommerce`. At most 10 MiB and
/// 10000 lines.
#[derive(ToSchema)]
#[schema(example = "name,price,stock\nLamp,12.50EUR,100\n")]
#[expect(dead_code, reason = "describes a body that is not JSON")]
struct ProductFile(String);

/// A CSV file or an `.xlsx` workbook with the columns `order_id` (an ID or a number), `tracking_no`
/// and, if you like, `carrier`; others are ignored. At most 10 MiB and 10000 lines.
#[derive(ToSchema)]
#[schema(example = "order_id,tracking_no\nord_01JD9XK3VQZ6T8M2N4P5R7S9WA,1Z999\n")]
#[expect(dead_code, reason = "describes a body that is not JSON")]
struct ShipmentFile(String);
