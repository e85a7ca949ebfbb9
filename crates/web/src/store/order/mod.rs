//! The list of a buyer's orders, and the page for a single order.

pub(super) mod address;
mod elsewhere;
pub(super) mod progress;
pub(super) mod receipt;
mod refunds;
mod returns;
pub(super) mod status;
pub(super) mod steps;
pub(super) mod summary;
pub(super) mod withdrawal;
pub(super) mod withdrawal_code;

use firstcome_api_types::code::Code;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::words::{OrderStatus, PaymentStatus};
use firstcome_i18n::text;
use http::StatusCode;
use maud::html;

use super::{binding, checkout, name, terms, transfer};
use crate::error::PageError;
use crate::format::{money, time};
use crate::order_lines::{has_parcel, units_left};
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::url;
use crate::visit::Visit;

/// The interval at which an order's page reloads while its payment is being confirmed with the provider.
const REFRESH_SECONDS: u32 = 3;

async fn load(v: &Visit, id: &str) -> Result<OrderBody, PageError> {
    v.send(op::get_order(id)).await.inspect(|order| super::unfinished::note(v, order))
}

fn is_unshipped(order: &OrderBody) -> bool {
    matches!(order.status, OrderStatus::PaymentPending | OrderStatus::Paid)
}

/// Checks whether the order's payment is being confirmed with the provider. Meanwhile the order
/// cannot be changed.
fn is_confirming(order: &OrderBody) -> bool {
    order.payment.status == PaymentStatus::Confirming
}

/// Shows one page of the buyer's orders, and updates the cookies that remind the buyer of unpaid orders.
pub(super) async fn list(v: &Visit) -> Result<Page, PageError> {
    let orders = v.send(v.page(op::list_orders(), 20, &[])).await?;
    for order in &orders.data {
        super::unfinished::note(v, order);
    }
    let body = html! {
        h1 { (text!(v, "common-my-orders")) }
        @if orders.data.is_empty() {
            p.empty { (text!(v, "order-none-yet")) }
        }
        ul.rows {
            @for order in &orders.data {
                li { a href=(url::order(&order.id)) {
                    span { @for line in &order.lines { (line.full_name()) " × " (line.quantity) br; } }
                    strong { (money(v, &order.total)) @if order.plus_tax { " " (text!(v, "elsewhere-plus-tax")) } }
                    span.hint {
                        @if let Some(number) = &order.number { (number) br; }
                        (time(v, &order.placed_at))
                        @if order.test { br; strong { (text!(v, "order-test")) } }
                    }
                    span.state.{ "is-" (order.status) } { (status::title(v, order)) }
                } }
            }
        }
        @if let Some(cursor) = &orders.next_cursor {
            p { a.button.quiet href={ "/orders?cursor=" (url::encode(cursor)) } {
                (text!(v, "order-older-orders"))
            } }
        }
    };
    Ok(Page::private(text!(v, "common-my-orders"), html! { div.column { (body) } }))
}

/// Shows the buyer's page for an order, or a 404 page that offers to switch accounts.
pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    match load(v, id).await {
        Ok(order) => page(v, &order, None).await,
        Err(PageError::Refused(problem)) if problem.code == Code::NotFound => Ok(not_found(v, id)),
        Err(error) => Err(error),
    }
}

/// Builds the 404 page for an order, and deletes the cookie that reminds the buyer to pay for it. The
/// page offers to switch accounts, because a link from an e-mail may be opened in a browser where
/// somebody else is logged in.
fn not_found(v: &Visit, id: &str) -> Page {
    v.cookies.lock().forget_unfinished(id);
    let title = text!(v, "order-not-found");
    let body = html! {
        section.notice data-code="not_found" {
            h1 { (title) }
            p { (text!(v, "order-not-found-hint")) }
            p { a.button href=(url::login(&url::order(id))) {
                (text!(v, "order-other-account"))
            } }
        }
    };
    Page::Html(HtmlPage { status: StatusCode::NOT_FOUND, ..HtmlPage::new(title, body) })
}

/// Builds the buyer's page for an order, with its status, address, payment options and actions.
/// `refusal` is the error to show if the submitted address form was refused.
async fn page(v: &Visit, order: &OrderBody, refusal: Option<&Problem>) -> Result<Page, PageError> {
    let is_confirming = is_confirming(order);
    let is_back_in_cart = super::cart::checkout::follow(v, order).await;
    let is_closing = elsewhere::is_closing(order);
    let is_held = order.status == OrderStatus::PaymentPending
        && !is_confirming
        && !is_closing
        && !elsewhere::awaits_settlement(order);
    let elsewhere = elsewhere::section(v, order).await?;
    let address = address::section(v, order, refusal).await?;
    let lacks_name = name::is_lacking(v, order).await;
    let is_name_first = is_held && lacks_name && name::comes_first(order);
    let is_payable = is_held && !order.address_required && !is_name_first;
    let is_underpaid = order.paid_at.is_some() && order.payment.missing.is_some();
    let bank_details = transfer::awaited(v, order).filter(|_| is_payable || is_underpaid);
    let payment = if is_payable {
        let MoneyBody { amount, currency } = &order.total;
        let methods =
            op::list_payment_methods().query("amount", amount).query("currency", currency);
        Some(checkout::choices(v, order, &v.send(methods).await?.data, bank_details.is_some()))
    } else {
        None
    };
    let steps = steps::buttons(v, order);
    let parcel = order
        .lines
        .iter()
        .filter(|it| !it.no_shipping && units_left(it) > 0 && is_unshipped(order));
    let days: Vec<_> = parcel.map(|it| it.ships_from.as_deref()).collect();
    let waits = terms::pre_order_delay_notice(v, &days);
    let title = if !is_held {
        status::title(v, order)
    } else if is_name_first {
        text!(v, "order-next-name")
    } else {
        status::next_step(v, order, bank_details.is_some())
    };
    let number = html! { p.hint { (text!(v, "order-id", id = order.name())) " · " (time(v, &order.placed_at)) } };
    let body = html! {
        h1 { (title) }
        @if !is_held { (number) }
        @if order.test { p.waiting { strong { (text!(v, "order-test")) } br; (text!(v, "order-test-hint")) } }
        @if v.query_param("notice").as_deref() == Some("unchanged") {
            p.refused role="alert" { (text!(v, "order-unchanged")) }
        }
        @if !is_confirming { (checkout::failure(v, order)) }
        @if is_held { (progress::section(v, order).await) }
        @if let Some(details) = &bank_details { (details) }
        @if is_confirming {
            p.won data-again=(REFRESH_SECONDS) { (text!(v, "order-confirming-hint")) }
        }
        (withdrawal::section(v, order))
        (status::details(v, order))
        (elsewhere)
        @if is_back_in_cart { p.waiting { a href="/wishlist" { (text!(v, "wishlist-is-back")) } } }
        // While the buyer has not committed to the order, ask for their name only if they cannot commit
        // without it. An optional name form could be mistaken for the step that completes the order.
        @if is_name_first || (lacks_name && !order.reservation) { (name::request(v, order, is_name_first)) }
        // Show the address section first if the buyer has to enter or correct the address, or should
        // check it before ordering.
        @let is_address_first = order.address_required || refusal.is_some() || (is_held && order.reservation);
        @if is_address_first { (address) }
        (summary::table(v, order))
        (waits)
        (summary::pick_up(v, order))
        @if let Some(payment) = payment { (binding::conditions(v, order)) div.pay data-sum=(summary::total_text(v, order)) { (payment) } }
        @if receipt::exists(order) {
            p { a href={ (url::order(&order.id)) "/receipt" } { (text!(v, "receipt-title")) } }
        }
        (refunds::section(v, &order.payment))
        @if !is_address_first { (address) }
        (steps)
        @if is_held { (number) }
    };
    let body = html! { div.column.unpaid[is_held] data-status=(order.status) { (body) } };
    let status = refusal.map_or(StatusCode::OK, Problem::status_code);
    let refresh_seconds = (is_confirming || is_closing).then_some(REFRESH_SECONDS);
    Ok(Page::Html(HtmlPage { status, refresh_seconds, ..HtmlPage::new(title, body) }))
}
