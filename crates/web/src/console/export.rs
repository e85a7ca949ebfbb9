//! CSV exports: their forms, and the download.

use axum::body::Body;
use bytes::Bytes;
use firstcome_api_types::op;
use firstcome_api_types::operation::{Document, Request};
use firstcome_api_types::sale::SaleBody;
use firstcome_i18n::text;
use futures_util::{StreamExt as _, stream};
use maud::{Html, html};

use super::field::{self, Field, Kind};
use super::orders::STATUSES;
use super::parts::dialog;
use super::redisplay;
use crate::error::PageError;
use crate::form;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;

/// The byte order mark that begins each CSV export. Without it, Excel garbles Korean names.
pub(super) const BYTE_ORDER_MARK: &str = "\u{feff}";
const PERIOD: [Field; 2] = [Field("placed_after", Kind::Time), Field("placed_before", Kind::Time)];

const BOOKED: [Field; 2] = [Field("after", Kind::Time), Field("before", Kind::Time)];
const PRE_ORDERS: Field = Field("with_pre_orders", Kind::Flag);
const PACKED: Field = Field("with_packed", Kind::Flag);

/// Renders a button for each export that the visitor may use.
pub(super) async fn forms(v: &Visit) -> Result<Html, PageError> {
    let sales = sales(v).await?;
    Ok(html! {
        h2 { (text!(v, "console-export-title")) }
        div.steps {
            @if v.may(op::export_orders::OPERATION) {
                (dialog(v, "export", &word(v, "orders"), &orders_form(v, &sales)))
                (dialog(v, "export", &text!(v, "console-export-labels"), &labels_form(v, &sales)))
            }
            @if v.may(op::export_transactions::OPERATION) {
                (dialog(v, "export", &word(v, "transactions"), &transactions_form(v)))
            }
            @for (what, operation) in [("products", op::export_products::OPERATION), ("ledger", op::export_ledger::OPERATION)] {
                @if v.may(operation) { (export_form(what, &html! {}, &word(v, what))) }
            }
        }
    })
}

/// Renders the form that downloads the export named `what`. It uses POST, because an export of
/// addresses is written to the audit log.
pub(super) fn export_form(what: &str, fields: &Html, label: &str) -> Html {
    html! {
        form method="post" action={ "/console/exports/" (what) } data-download {
            (form::hidden("next", "/console/files"))
            (fields)
            button.quiet { (label) }
        }
    }
}

fn orders_form(v: &Visit, sales: &[SaleBody]) -> Html {
    let fields = html! {
        p.hint { (text!(v, "console-export-orders-note")) }
        div.fields {
            label { span { (word(v, "status")) }
                select name="status" {
                    option value="" { (text!(v, "console-all")) }
                    @for status in STATUSES { option value=(status) selected[v.form_value("status") == status] { (word(v, status)) } }
                }
            }
            (sale_input(v, sales))
            @for field in PERIOD { (field.input(v, v.form_value(field.0), false)) }
        }
    };
    export_form("orders", &fields, &text!(v, "console-export-download"))
}

fn transactions_form(v: &Visit) -> Html {
    let fields = html! {
        p.hint { (text!(v, "console-export-transactions-note")) }
        div.fields { @for field in BOOKED { (field.input(v, v.form_value(field.0), false)) } }
    };
    export_form("transactions", &fields, &text!(v, "console-export-download"))
}

/// Renders the button that downloads a sale's guest list. Renders nothing if the visitor may not use
/// that export.
pub(super) fn door_list_button(v: &Visit, sale_id: &str) -> Html {
    let label = text!(v, "console-export-door-list");
    let given = html! { (form::hidden("sale_id", sale_id)) (form::hidden("reason", &label)) };
    html! { @if v.may(op::export_door_list::OPERATION) { (export_form("door-list", &given, &label)) } }
}

fn labels_form(v: &Visit, sales: &[SaleBody]) -> Html {
    let reason =
        v.optional_form_value("reason").unwrap_or_else(|| text!(v, "console-export-labels"));
    let fields = html! {
        p.hint { (text!(v, "console-export-labels-note")) }
        div.fields {
            (sale_input(v, sales)) (Field("reason", Kind::Text).input(v, &reason, true))
            (PRE_ORDERS.input(v, v.form_value(PRE_ORDERS.0), false))
            (PACKED.input(v, v.form_value(PACKED.0), false))
        }
    };
    export_form("labels", &fields, &text!(v, "console-export-download"))
}

/// Fetches the 100 newest sales, plus the sale selected in the URL or the form if it is not among them.
async fn sales(v: &Visit) -> Result<Vec<SaleBody>, PageError> {
    let mut sales = v.send(op::list_sales().query("limit", 100)).await?.data;
    if let Some(id) = chosen_sale(v)
        && sales.iter().all(|sale| sale.id != id)
        && let Ok(sale) = v.send(op::get_sale(&id)).await
    {
        sales.push(sale);
    }
    Ok(sales)
}

fn chosen_sale(v: &Visit) -> Option<String> {
    v.optional_form_value("sale_id").or_else(|| v.query_param("sale_id"))
}

fn sale_input(v: &Visit, sales: &[SaleBody]) -> Html {
    let chosen = chosen_sale(v);
    html! {
        label { span { (text!(v, "console-export-sale")) }
            select name="sale_id" aria-invalid=[form::is_invalid(v, "sale_id")] {
                option value="" { (text!(v, "console-all")) }
                @for sale in sales { option value=(sale.id) selected[chosen.as_ref() == Some(&sale.id)] { (sale.title) } }
            }
            (form::error(v, "sale_id"))
        }
    }
}

/// Streams the CSV export named by `what`, such as `orders`, to the browser as a download.
pub(super) async fn download(v: &Visit, what: &str) -> Result<Page, PageError> {
    let skips_pre_orders = form::flag(v, PRE_ORDERS.0) != Ok(Some(true));
    let skips_packed = form::flag(v, PACKED.0) != Ok(Some(true));
    let (name, export) = match what {
        "orders" => ("orders.csv", op::export_orders()),
        "labels" => (
            "labels.csv",
            op::export_orders()
                .query("status", "paid")
                .query("addresses", true)
                .filter("pre_order", skips_pre_orders.then_some(false))
                .filter("packed", skips_packed.then_some(false)),
        ),
        "door-list" => ("door-list.csv", op::export_door_list()),
        "transactions" => ("transactions.csv", op::export_transactions()),
        "month-summary" => ("month-summary.csv", op::export_month_summary()),
        "products" => ("products.csv", op::export_products()),
        "line" => ("line.csv", op::export_waitlist_entries()),
        "ledger" => ("ledger.csv", op::export_ledger()),
        _ => return Err(PageError::NotFound),
    };
    let file = match open(v, export).await {
        Err(PageError::Refused(problem)) if problem.is_about_input() => {
            let sales = sales(v).await?;
            let form = || match what {
                "labels" => labels_form(v, &sales),
                "transactions" => transactions_form(v),
                _ => orders_form(v, &sales),
            };
            return Ok(redisplay(v, &text!(v, "console-export-title"), &problem, form));
        }
        file => file?,
    };
    let mark = stream::iter([Ok(Bytes::from_static(BYTE_ORDER_MARK.as_bytes()))]);
    Ok(Page::Download { name, body: Body::from_stream(mark.chain(file.into_data_stream())) })
}

/// Sends the `export` request with the submitted form's filters, and returns the response body as a
/// stream.
async fn open(v: &Visit, mut export: Request<Document>) -> Result<Body, PageError> {
    let texts = ["status", "sale_id", "reason", "month"].map(|name| Field(name, Kind::Text));
    let fields = texts.into_iter().chain(PERIOD).chain(BOOKED);
    let entered = field::entered(v, fields.clone(), &[], None)?;
    for Field(name, _) in fields {
        export = export.filter(name, entered[name].as_str());
    }
    v.get_stream(export).await
}
