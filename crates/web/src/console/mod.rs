//! The console: the pages for staff.
//!
//! The API checks permissions, as it does for every other client. `action` lists what
//! buttons do and `edit` what can be edited, both in terms of `field`; the other files are pages.

mod access_codes;
mod action;
mod admission;
mod alarms;
mod attention;
mod audience;
mod audit;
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
mod order_lookup;
mod order_search;
mod orders;
mod outbox;
mod paced;
mod packing_slips;
mod payments;
pub(crate) mod pictures;
mod product;
mod publication;
mod refund;
mod return_receipt;
mod sale;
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
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::operation::{Operation, Request};
use firstcome_i18n::text;
use http::{Method, StatusCode};
use maud::{Markup, html};
use serde::de::DeserializeOwned;

pub(crate) use self::alarms::with_alarms;
pub(crate) use self::intervention::warning;
pub(crate) use self::navigation::navigation;
use crate::error::PageError;
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::visit::Visit;
use crate::words::{badge, word};
use crate::{form, url};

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
        (true, ["packing-slips"]) => packing_slips::show(v).await,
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
        (true, ["users", id, "order-cancellations"]) => users::cancel_unpaid(v, id).await,
        (false, ["api-keys"]) => users::api_keys(v).await,
        (false, ["audit"]) => audit::show(v).await,
        (false, ["cluster"]) => cluster::show(v).await,
        (false, ["cluster", "members", id]) => member::show(v, id).await,
        (false, ["cluster", "members", id, change]) => member::plan(v, id, change).await,
        (true, ["cluster", "members", id, change]) => member::change(v, id, change).await,
        (_, ["second-factor", rest @ ..]) => second_factor::page(v, rest, is_form).await,
        (false, ["shop"]) => shop::show(v).await,
        (true, ["shop"]) => shop::submit(v).await,
        (_, object @ ["settings"] | [object @ .., "edit"]) => edit::page(v, object, is_form).await,
        (true, _) => action::submit(v, &parts.join("/")).await,
        _ => Err(PageError::NotFound),
    }
}

/// The request fields that a console form sends with this method to this API path, if there is such
/// a form. Forms name their fields by string, so a test checks these against `/openapi.json`.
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
    Ok(titled(&word(v, "files"), &html! { (export::forms(v)) (import::forms(v)) }))
}

/// Fails unless the visitor is staff. For pages that use only public reads, which customers may
/// make too.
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

/// A page under its heading.
fn titled(title: &str, body: &Markup) -> Page {
    Page::private(title, html! { h1 { (title) } (body) })
}

/// A refused form as it was typed, with each error beside its input.
fn redisplay(v: &Visit, title: &str, problem: &Problem, form: impl FnOnce() -> Markup) -> Page {
    v.mark(problem);
    refused(v, title, problem, &form())
}

/// A page that begins with a refusal.
fn refused(v: &Visit, title: &str, problem: &Problem, body: &Markup) -> Page {
    let body = html! { h1 { (title) } (form::problem_alert(v, Some(problem))) (body) };
    let status = StatusCode::from_u16(problem.status).unwrap_or(StatusCode::BAD_REQUEST);
    Page::Html(HtmlPage { status, ..HtmlPage::new(title, body) })
}

/// A form behind a button that unfolds it.
fn unfolding(label: &str, form: &Markup) -> Markup {
    html! { details.verb { summary.button.quiet { (label) "…" } (form) } }
}

/// The mark of an order that was paid through the sandbox.
fn test_mark(v: &Visit, is_test: bool) -> Markup {
    html! { @if is_test { " " (badge(v, "test")) } }
}

/// A table with these words as its headings. A column with an empty heading is left out. On a
/// phone, each row becomes a card.
fn table<const N: usize>(
    v: &Visit,
    heads: [&str; N],
    rows: impl IntoIterator<Item = [Markup; N]>,
) -> Markup {
    let heads = heads.map(|head| (!head.is_empty()).then(|| word(v, head)));
    let mut rows = rows.into_iter().peekable();
    if rows.peek().is_none() {
        return html! { p.empty { (text!(v, "console-nothing-here")) } };
    }
    html! {
        table.records {
            thead { tr { @for head in heads.iter().flatten() { th scope="col" { (head) } } } }
            tbody { @for row in rows {
                tr { @for (head, cell) in heads.iter().zip(row) {
                    @if let Some(head) = head { td data-head=(head) { span { (cell) } } }
                } }
            } }
        }
    }
}

/// A value as the content of a cell.
fn cell(value: impl maud::Render) -> Markup {
    value.render()
}

/// An optional value as the content of a cell: a dash for `None`.
fn or_dash(value: Option<impl maud::Render>) -> Markup {
    value.map_or_else(|| cell("–"), cell)
}

/// Renders the id of an order, product, sale, webhook or user in short form, linked to its page if
/// the visitor may open that. Any other id is shown in full, without a link.
fn link(v: &Visit, id: &str) -> Markup {
    let (prefix, rest) = id.split_once('_').unwrap_or_default();
    let (folder, may_open) = match prefix {
        "ord" => ("orders", true),
        "prd" => ("products", true),
        "sal" => ("sales", true),
        "whk" => ("webhooks", v.may(op::get_webhook::OPERATION)),
        "usr" => ("users", v.may(op::get_user::OPERATION)),
        _ => return html! { code { (id) } },
    };
    let end = rest.get(rest.len().saturating_sub(6)..).unwrap_or(rest);
    let short = html! { code { (prefix) "_…" (end) } };
    html! { @if may_open { a href={ "/console/" (folder) "/" (id) } title=(id) { (short) } } @else { span title=(id) { (short) } } }
}

/// The link to the next page of a list. `kept` are further parameters, each after an `&`.
fn more<T>(v: &Visit, list: &List<T>, kept: &str) -> Markup {
    html! {
        @if let Some(cursor) = &list.next_cursor {
            p { a.button.quiet rel="next" href={ (v.path()) "?cursor=" (url::encode(cursor)) (kept) } {
                (text!(v, "console-next-page"))
            } }
        }
    }
}

/// Renders a search form: a text box for the query parameter `name`, and a drop-down of `words` for
/// the parameter `filter`.
fn search(v: &Visit, (name, label): (&str, &str), (filter, words): (&str, &[&str])) -> Markup {
    let chosen = v.query_param(filter).unwrap_or_default();
    html! {
        form.search role="search" {
            input type="search" name=(name) value=[v.query_param(name)] aria-label=(label) placeholder=(label);
            select name=(filter) aria-label=(word(v, filter)) {
                option value="" { (text!(v, "console-all")) }
                @for name in words { option value=(name) selected[*name == chosen] { (word(v, name)) } }
            }
            button.quiet { (text!(v, "common-search")) }
        }
    }
}
