//! Keeps a form from changing an order that has changed since its page was rendered.
//!
//! Each form carries the version that staff saw, and sends it as `If-Match`. After a conflict, the page says
//! what has happened since, and shows the form again as it was typed, now with the current version.

use firstcome_api_types::code::Code;
use firstcome_api_types::operation::Request;
use firstcome_api_types::order::OrderBody;
use firstcome_i18n::text;
use http::StatusCode;
use maud::{Html, html};

use super::history;
use super::order_lookup::{load, path_of};
use crate::error::PageError;
use crate::form;
use crate::format::money;
use crate::page::{HtmlPage, Page};
use crate::visit::Visit;
use crate::words::{badge, word};

const ORDER: &str = "seen_order";
const VERSION: &str = "seen_version";
/// The name of the hidden field that holds the log index of the order's latest change at the time the
/// form was rendered. The staff member has not seen any later events.
const REVISION: &str = "seen_revision";

/// Renders the hidden fields that say which version of an order a form was rendered from.
pub(super) fn seen(order: &OrderBody) -> Html {
    html! {
        (form::hidden(ORDER, &order.id))
        (form::hidden(VERSION, &order.version.to_string()))
        (form::hidden(REVISION, &order.revision.to_string()))
    }
}

/// Renders the hidden order version fields with their submitted values, for a form that is shown
/// again after a validation error.
pub(super) fn still_seen(v: &Visit) -> Html {
    html! {
        @for name in [ORDER, VERSION, REVISION] {
            @if let Some(value) = v.form().get(name) { (form::hidden(name, value)) }
        }
    }
}

/// Adds `If-Match` to an API request, with the order version from the submitted form if it has one.
pub(super) fn guarded<T>(v: &Visit, request: Request<T>) -> Request<T> {
    v.optional_form_value(VERSION)
        .into_iter()
        .fold(request, |it, version| it.if_match(format!("\"{version}\"")))
}

/// Returns whether the order has changed since the submitted form was rendered, or `false` if the form
/// carries no version. Preview pages need this check, because they send no write request whose version
/// the API could check.
pub(super) fn is_stale(v: &Visit, order: &OrderBody) -> bool {
    v.optional_form_value(VERSION).is_some_and(|it| it != order.version.to_string())
}

/// Returns whether the API has refused this request's form because its order has changed.
pub(super) fn is_conflict(v: &Visit, error: &PageError) -> bool {
    error.code() == Some(Code::VersionMismatch) && v.form().contains_key(ORDER)
}

/// Renders the page that tells staff that the order changed while their form was open. `form`
/// renders the form as it was typed, for the order as it is now.
pub(super) async fn page(
    v: &Visit,
    title: &str,
    form: impl FnOnce(&OrderBody) -> Html,
) -> Result<Page, PageError> {
    let order = load(v, v.form_value(ORDER)).await?;
    let seen = form::hidden_number::<u64>(v, REVISION)?.unwrap_or(order.ticket);
    let events = history::since(v, &order, seen).await?;
    let body = html! {
        h1 { (title) }
        div.refused role="alert" data-code=(Code::VersionMismatch) {
            strong { (text!(v, "refusal-changed-title")) }
            p { (text!(v, "console-conflict")) }
        }
        @match events {
            Some(events) => (events),
            None => p.hint { (text!(v, "console-conflict-no-history")) },
        }
        (facts(v, &order))
        (form(&order))
        p { a.button.quiet href=(path_of(&order)) { (text!(v, "console-confirm-back")) } }
    };
    Ok(Page::Html(HtmlPage {
        status: StatusCode::PRECONDITION_FAILED,
        ..HtmlPage::new(title, body)
    }))
}

/// Lists the order's current status, shipment, transfers and refunds.
fn facts(v: &Visit, order: &OrderBody) -> Html {
    let payment = &order.payment;
    html! {
        dl.pairs {
            dt { (word(v, "order")) } dd { code { (order.name()) } " " (badge(v, &order.status)) }
            @if let Some(number) = &order.tracking_no {
                dt { (word(v, "tracking_no")) } dd { (order.carrier.as_deref().unwrap_or_default()) " " code { (number) } }
            }
            @for transfer in &payment.transfers {
                dt { (word(v, "bank_transfer")) } dd { (money(v, &transfer.amount)) " · " (word(v, format!("transfer.{}", transfer.status))) }
            }
            @for refund in &payment.refunds {
                dt { (word(v, "refunds")) } dd { (money(v, &refund.amount)) " " (badge(v, &refund.status)) }
            }
        }
    }
}
