//! Leads a buyer back to an order that they have not paid for.
//!
//! Each unpaid order is recorded in a cookie until its payment deadline. A personalized page links to
//! the order from its header. A page that is cached for all visitors has the same link, but hidden, and
//! `header.js` fills it in from the cookie. So the page stays cacheable, and the browser needs no extra
//! request.

use firstcome_api_types::order::OrderBody;
use firstcome_api_types::words::OrderStatus;
use firstcome_api_types::{op, rfc3339};
use firstcome_i18n::text;
use http::StatusCode;
use maud::{Html, html};
use xxhash_rust::xxh3::xxh3_64;

use crate::cookies::UNFINISHED_MAX;
use crate::error::PageError;
use crate::form::{self, hidden};
use crate::page::{HtmlPage, Page};
use crate::visit::Visit;
use crate::{sealed_form, url};

/// The form field with which a buyer confirms that they want a second order of the same product.
const ANOTHER: &str = "another";
/// How long the browser remembers an order that has no deadline.
const OPEN_ENDED_SECONDS: u64 = 24 * 60 * 60;

/// Sets the cookie that reminds the buyer of an unpaid order. If the order is no longer awaiting
/// payment, deletes that cookie.
pub(super) fn note(v: &Visit, order: &OrderBody) {
    remember(v, order, None);
}

/// Records a newly placed unpaid order in a cookie, with a hash of its idempotency key for
/// recognising retries. If the order does not await payment, deletes its cookie instead.
pub(super) fn note_placed(v: &Visit, order: &OrderBody, key: &str) {
    remember(v, order, Some(fingerprint(key)));
}

/// Sets the cookie that reminds the buyer of an unpaid order, or deletes it if the order no longer
/// awaits payment. The cookie lasts until the payment deadline, or for `OPEN_ENDED_SECONDS` if there is
/// none. `click` is a hash of the order's idempotency key to store in the cookie; `None` keeps the
/// stored hash.
fn remember(v: &Visit, order: &OrderBody, click: Option<String>) {
    let mut cookies = v.cookies.lock();
    if order.status != OrderStatus::PaymentPending {
        return cookies.forget_unfinished(&order.id);
    }
    let seconds =
        order.pay_by.as_deref().and_then(rfc3339::parse).map_or(OPEN_ENDED_SECONDS, |at| {
            u64::try_from(at.get() / 1000 - sealed_form::now()).unwrap_or(0)
        });
    cookies.keep_unfinished(&order.id, click, seconds);
}

/// Hashes an idempotency key for storing in a cookie.
fn fingerprint(key: &str) -> String {
    format!("{:x}", xxh3_64(key.as_bytes()))
}

/// Replaces the browser's unpaid-order cookies with the unpaid orders of the buyer who has just
/// logged in. Remembers at most `UNFINISHED_MAX` orders, and changes nothing if they cannot be
/// loaded.
pub(crate) async fn recall(v: &Visit) {
    let unpaid = op::list_orders().query("status", OrderStatus::PaymentPending.as_str());
    let Ok(orders) = v.send(unpaid.query("limit", UNFINISHED_MAX).local()).await else { return };
    for id in known(v).iter().filter(|id| orders.data.iter().all(|it| it.id != **id)) {
        v.cookies.lock().forget_unfinished(id);
    }
    for order in &orders.data {
        note(v, order);
    }
}

/// Returns the ids of the unpaid orders in the browser's cookies, oldest first. They may have been
/// paid or have ended since.
pub(super) fn known(v: &Visit) -> Vec<String> {
    v.cookies.lock().unfinished.keys().cloned().collect()
}

/// Renders the header's link to the newest unpaid order that the page does not already show or link
/// to. It is hidden if there is none, and on public pages.
pub(crate) fn banner(v: &Visit, shown: &HtmlPage) -> Html {
    let orders = if shown.is_public { Vec::new() } else { known(v) };
    let link = orders.iter().rev().map(|id| url::order(id)).find(|link| {
        !v.path().starts_with(link)
            && !shown.body.clone().into_string().contains(&format!("href=\"{link}\""))
    });
    html! {
        a #unfinished hidden[link.is_none()] href=[link] {
            (text!(v, "unfinished-banner")) " " strong { (text!(v, "unfinished-go-on")) }
        }
    }
}

/// Guards against accidental duplicate orders. Returns a confirmation page if this browser's cookies
/// name an unpaid order that has one of these products, bought outside a sale. Within a sale, the API
/// itself refuses a second unpaid order.
///
/// Returns `None` if there is no such order, if the buyer has already confirmed, or if the idempotency
/// `key` shows that this request is a retry. Also updates the cookies of the orders that it reads.
pub(super) async fn ask_before_repeating(
    v: &Visit,
    products: &[&str],
    key: &str,
) -> Result<Option<Page>, PageError> {
    let click = fingerprint(key);
    // Do not ask for confirmation if the request is a retry, for example after a lost response. A retry
    // returns the same order instead of placing another.
    let is_retry = v.cookies.lock().unfinished.values().any(|it| *it == click);
    if is_retry || v.form().contains_key(ANOTHER) {
        return Ok(None);
    }
    for id in known(v) {
        let order = match v.send(op::get_order(&id)).await {
            Err(PageError::Refused(problem)) if matches!(problem.status, 404 | 410) => {
                v.cookies.lock().forget_unfinished(&id);
                continue;
            }
            order => order?,
        };
        note(v, &order);
        let has_it = order
            .lines
            .iter()
            .any(|it| products.contains(&it.product_id.as_str()) && it.sale_id.is_none());
        if has_it && order.status == OrderStatus::PaymentPending {
            return Ok(Some(question(v, &order)));
        }
    }
    Ok(None)
}

/// Renders a hidden field that passes the buyer's confirmation of a second order on to the next
/// form, if they gave it.
pub(super) fn answer(v: &Visit) -> Html {
    html! { @if v.form().contains_key(ANOTHER) { (hidden(ANOTHER, "true")) } }
}

/// Renders the page that asks whether to continue with this unpaid order or to place another. Its
/// status is 409.
fn question(v: &Visit, order: &OrderBody) -> Page {
    let title = text!(v, "unfinished-repeated");
    let body = html! {
        section.notice data-code="already_holding" {
            h1 { (title) }
            p { @for line in &order.lines { strong { (line.full_name()) " × " (line.quantity) } br; } }
            p { (text!(v, "unfinished-repeated-hint")) }
            p { a.button.big href=(url::order(&order.id)) { (text!(v, "unfinished-go-on")) } }
            form method="post" action=(v.path()) {
                @for (name, value) in v.form().iter().filter(|(name, _)| *name != "key") { (hidden(name, value)) }
                (form::key()) (hidden(ANOTHER, "true"))
                button.big.quiet { (text!(v, "unfinished-another")) }
            }
        }
    };
    Page::Html(HtmlPage { status: StatusCode::CONFLICT, ..HtmlPage::new(title, body) })
}
