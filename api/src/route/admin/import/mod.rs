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

use firstcome_api_types::op;
use std::time::Duration;

use firstcome_domain::Permission;

use crate::limit::budget::Budget;
use crate::openapi::spec::{Form, KeyRule, Parameter, Spec, parameter};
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
const COLUMN: Parameter = parameter(
    "column",
    Form::Texts,
    "`TITLE=FIELD` reads the column with this title as that field, and `TITLE=` leaves it out. Repeat it for each column; the others are detected.",
);
const SHEET: Parameter = parameter(
    "sheet",
    Form::Text,
    "The sheet of a workbook; by default the first visible one with a header.",
);
const IMPORT: Spec = Spec {
    tag: "staff: files",
    budget: Budget::Import,
    query: &[DRY_RUN, COLUMN, SHEET],
    // What a line says is its key.
    key: KeyRule::Unused,
    body_bytes_max: sheet::FILE_BYTES_MAX,
    status: 200,
    time_max: Duration::from_mins(5),
    ..Spec::POST
};
const PRODUCTS: Spec = Spec {
    operation: op::import_products::OPERATION,
    summary: "Creates the products of a file, and updates those whose ID or SKU exists. An update never changes stock, and a line that was imported before changes nothing.",
    permission: Permission::ProductsWrite,
    query: &[DRY_RUN, COLUMN, SHEET, SAME_NAME],
    codes: &[Code::FeatureUnavailable],
    ..IMPORT
};
const SHIPMENTS: Spec = Spec {
    operation: op::import_shipments::OPERATION,
    summary: "Marks the order of each line of a file as shipped, or corrects its tracking number and carrier.",
    permission: Permission::OrdersAct,
    ..IMPORT
};

/// Adds the routes of this file.
pub(crate) fn register(routes: Routes) -> Routes {
    routes.with(&PRODUCTS, products::import).with(&SHIPMENTS, shipments::import)
}
