//! Staff: the routes that import products, shipments and bank statements.

use std::time::Duration;

use firstcome_api_types::op;

use crate::import::{products, shipments, statement};
use crate::openapi::spec::{Form, KeyRule, Parameter, parameter};
use crate::request::sheet;
use crate::route::table::routes;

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
const PUBLISH: Parameter = parameter(
    "publish",
    Form::Flag,
    "`true` publishes the products of the file that are drafts, or would become drafts, unless the file itself says that they are.",
);
const PRICE_APPLIES_TO: Parameter = parameter(
    "price_applies_to",
    Form::Words(&["product", "variants", "sales", "all"]),
    "What new prices apply to, as when a product is changed. Required if one would reach no buyer, or not those of an open sale.",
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

const DATE_ORDER: Parameter = parameter(
    "date_order",
    Form::Words(&["dmy", "mdy", "ymd"]),
    "The order of day, month and year, if the file's dates can be read in several ways.",
);
const CURRENCY: Parameter = parameter(
    "currency",
    Form::Sample("EUR"),
    "The currency of amounts that name none; by default the shop's.",
);
const ASSIGN: Parameter = parameter(
    "assign",
    Form::Texts,
    "`LINE:ORDER` records a line for an unpaid order, whatever its amount. For an order that has ended, add `:reinstate` or `:pay_back`; for a paid one, `:pay_back`. If it already has a transfer of that amount, also add `:repeat`. `LINE:` leaves the line out. Repeat it for each line.",
);

routes! {
    with {
        tag: "staff: files",
        budget: Import,
        // The idempotency key is optional, because importing a line again changes nothing anyway.
        key: KeyRule::Stored,
        status: 200,
        body_bytes_max: sheet::FILE_BYTES_MAX,
        time_max: Duration::from_mins(5),
    }

    /// Creates the products of a file, and updates those whose ID or SKU exists. An update never
    /// changes stock, and a line that was imported before changes nothing.
    import_products {
        permission: ProductsWrite, query: &[DRY_RUN, COLUMN, SHEET, SAME_NAME, PUBLISH, PRICE_APPLIES_TO],
    } => products::import;

    /// Imports a file of shipments. Each line marks an order as shipped, or corrects its tracking number
    /// and carrier.
    import_shipments {
        permission: OrdersAct, query: &[DRY_RUN, COLUMN, SHEET],
    } => shipments::import;

    /// Records the incoming transfers of a bank statement. A line is recorded if it names exactly one
    /// unpaid order and its amount is what that order still owes, or if `assign` assigns it to an order.
    /// No line is recorded twice, even if statements overlap.
    import_statement {
        permission: OrdersAct,
        // Do not store the response for idempotent retries. It quotes lines of the bank statement that
        // match no order, and the shop must not keep those.
        key: KeyRule::Unused,
        query: &[DRY_RUN, COLUMN, SHEET, DATE_ORDER, CURRENCY, ASSIGN],
    } => statement::import;
}
