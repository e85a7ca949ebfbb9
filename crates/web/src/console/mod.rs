//! The console: the pages for staff.
//!
//! The API checks permissions, as it does for every other client. The `action` module defines what
//! buttons do, and `edit` defines what can be edited. Both use the form fields of `field`. The other
//! modules are pages, built from the components in `parts`.

mod access_codes;
mod action;
mod admission;
mod alarms;
mod attention;
mod audience;
mod audit;
mod batch;
mod call_off;
mod catalogue;
mod checklist;
mod checkout_test;
mod choices;
mod cluster;
mod colours;
mod confirmation;
mod conflict;
mod connections;
mod consequence;
mod customers;
mod decimal;
mod delivery;
mod doubts;
mod edit;
mod entries;
mod exchange;
mod export;
mod field;
mod help;
mod history;
mod import;
mod intervention;
mod ledger;
mod local_time;
mod member;
mod message;
mod month;
mod names;
mod navigation;
mod new_drop;
mod order;
mod order_address;
mod order_filter;
mod order_lookup;
mod order_rows;
mod orders;
mod outbox;
mod paced;
mod parts;
mod payments;
pub(crate) mod pictures;
mod product;
mod publication;
mod refund;
mod return_receipt;
mod sale;
mod sale_only;
mod second_factor;
mod shop;
mod stock;
mod today;
mod totals;
mod traffic;
mod transfers;
mod users;
mod variant_order;
mod waitlist;

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::operation::{Operation, Request};
use http::{Method, StatusCode};
use maud::{Html, html};
use serde::de::DeserializeOwned;

pub(crate) use self::alarms::with_alarms;
pub(crate) use self::intervention::warning;
pub(crate) use self::navigation::navigation;
use self::parts::titled;
use crate::error::PageError;
use crate::form;
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::visit::Visit;
use crate::words::{badge, word};

/// Routes a request to a page or form of the console.
pub(super) async fn page(v: &Visit, parts: &[&str], is_form: bool) -> Result<Page, PageError> {
    match (is_form, parts) {
        (false, []) => today::show(v).await,
        (false, ["sales"]) => catalogue::sales(v).await,
        (false, ["checklist"]) => checklist::show(v).await,
        (true, ["checklist"]) => checklist::send_test_mail(v).await,
        (false, ["drops"] | ["drops" | "sales", "new"]) => new_drop::show(v).await,
        (true, ["drops" | "sales"]) => new_drop::submit(v).await,
        (false, ["sales", id]) => sale::show(v, id).await,
        (true, ["sales", id, "publication"]) => publication::submit(v, id).await,
        (false, ["sales", id, "entries"]) => entries::list(v, id).await,
        (true, ["sales", id, "checkout-tests"]) => checkout_test::show(v, id).await,
        (false, ["sales", id, "totals"]) => totals::show(v, id).await,
        (true, ["sales", id, "access-codes"]) => access_codes::submit(v, id).await,
        (_, [kind @ ("sales" | "products"), id, "messages"]) => {
            message::page(v, kind, id, is_form).await
        }
        (false, ["messages"]) => message::list(v).await,
        (false, ["messages", id]) => message::progress(v, id).await,
        (false, ["sales", id, "cancellations"]) => call_off::ask(v, id).await,
        (false, ["products"]) => catalogue::products(v).await,
        (false, ["products", id]) => product::show(v, id).await,
        (true, ["products", id, "variant-order"]) => variant_order::submit(v, id).await,
        (_, ["products", id, "pictures"]) => colours::page(v, id, is_form).await,
        (_, ["pictures", rest @ ..]) => pictures::page(v, rest, is_form).await,
        (false, ["sales" | "products", id, "ledger"]) => ledger::show(v, id).await,
        (false, ["orders"]) => orders::list(v).await,
        (false, ["orders", id]) => order::show(v, id, None).await,
        (true, ["orders", id, "staff-note"]) => order::save_note(v, id).await,
        (true, ["orders", id, "reveals"]) => order::reveal(v, id).await,
        (true, ["orders", id, "address" | "redirections"]) => order_address::submit(v, id).await,
        (_, ["orders", id, "exchanges"]) => exchange::page(v, id, is_form).await,
        (true, ["orders", id, "refunds"]) => refund::submit(v, id).await,
        (true, ["orders", id, step @ ("cancellations" | "return-receipts")]) => {
            confirmation::submit_ending(v, id, step).await
        }
        (true, ["orders", id, "return-receipts", "lines"]) => return_receipt::submit(v, id).await,
        (
            true,
            ["orders", id, "settlements" | "transfers" | "transfer-reversals" | "deliveries", ..],
        ) => doubts::submit(v, id, &parts.join("/")).await,
        (true, ["order-acknowledgements"]) => attention::acknowledge(v).await,
        (true, ["batches"]) => Box::pin(batch::submit(v)).await,
        (false, ["month"]) => month::show(v).await,
        (false, ["files"]) => files(v).await,
        (true, ["exports", what]) => export::download(v, what).await,
        (true, ["imports", what]) => import::submit(v, what).await,
        (false, ["payments"]) => payments::list(v).await,
        (false, ["names"]) => names::show(v).await,
        (false, ["connections"]) => connections::show(v).await,
        (false, ["outbox"]) => outbox::show(v).await,
        (false, ["webhooks"]) => outbox::webhooks(v).await,
        (false, ["webhooks", id]) => outbox::webhook(v, id).await,
        (false, ["users"]) => users::users(v).await,
        (false, ["users", id]) => users::user(v, id).await,
        (false, ["api-keys"]) => users::api_keys(v).await,
        (false, ["audit"]) => audit::show(v).await,
        (false, ["cluster"]) => cluster::show(v).await,
        (false, ["cluster", "members", id]) => member::show(v, id).await,
        (false, ["cluster", "members", id, change]) => member::plan(v, id, change).await,
        (true, ["cluster", "members", id, change]) => member::change(v, id, change).await,
        (_, ["second-factor", rest @ ..]) => second_factor::page(v, rest, is_form).await,
        (_, ["shop", rest @ ..]) => shop::page(v, rest, is_form).await,
        (_, object @ ["settings" | "system-settings"] | [object @ .., "edit"]) => {
            edit::page(v, object, is_form).await
        }
        (true, _) => action::submit(v, &parts.join("/")).await,
        _ => Err(PageError::NotFound),
    }
}

/// Returns the request fields that the console's form for this HTTP method and API path sends, or `None`
/// if there is no such form. Forms name their fields with plain strings, so a test checks these against
/// `/openapi.json`.
pub fn console_form_fields(method: &Method, path: &str) -> Option<Vec<&'static str>> {
    let is = |operation: &Operation| operation.path == path && operation.verb.as_str() == method;
    if is(op::refund_order::OPERATION) {
        return Some(refund::FIELDS.to_vec());
    }
    if is(op::update_shop::OPERATION) {
        return Some(shop::request_fields());
    }
    let page: Vec<_> = path.split('/').skip(2).filter(|part| *part != "admin").collect();
    let new_sale = Some((op::create_sale::OPERATION, new_drop::fields()));
    let forms = [new_sale, action::fields(&page.join("/")), edit::fields(&page)];
    let (_, fields) = forms.into_iter().flatten().find(|(operation, _)| is(operation))?;
    Some(fields.iter().filter_map(|field| field.0.split('.').next()).collect())
}

/// Renders the staff page with the export and import forms.
async fn files(v: &Visit) -> Result<Page, PageError> {
    require_staff(v).await?;
    Ok(titled(&word(v, "files"), &html! { (export::forms(v).await?) (import::forms(v)) }))
}

/// Fails unless the visitor is staff. A console page needs this check if all its API requests are
/// public, because the API would then not refuse a customer.
async fn require_staff(v: &Visit) -> Result<(), PageError> {
    v.send(op::list_all_orders().query("limit", 1).local()).await.map(drop)
}

/// Sends an API request for a part of a page that not every role may see. `None` if permission is
/// denied.
async fn if_allowed<T: DeserializeOwned>(
    v: &Visit,
    request: Request<T>,
) -> Result<Option<T>, PageError> {
    match v.send(request).await {
        Err(PageError::Refused(problem)) if problem.code == Code::PermissionDenied => Ok(None),
        answer => answer.map(Some),
    }
}

/// Renders a rejected form again with the submitted values, and shows each error beside its input.
fn redisplay(v: &Visit, title: &str, problem: &Problem, form: impl FnOnce() -> Html) -> Page {
    v.mark(problem);
    refused(v, title, problem, &form())
}

/// Builds a page that shows the error `problem` above `body`, with the problem's HTTP status.
fn refused(v: &Visit, title: &str, problem: &Problem, body: &Html) -> Page {
    let body = html! { h1 { (title) } (form::problem_alert(v, Some(problem))) (body) };
    let status = StatusCode::from_u16(problem.status).unwrap_or(StatusCode::BAD_REQUEST);
    Page::Html(HtmlPage { status, ..HtmlPage::new(title, body) })
}

/// Renders the "test" badge for an order that was paid through the sandbox provider.
fn test_mark(v: &Visit, is_test: bool) -> Html {
    html! { @if is_test { " " (badge(v, "test")) } }
}
