//! Payments that need attention, and an order's refunds and disputes.

use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::payment::{DisputeBody, PaymentDetailsBody};
use firstcome_api_types::words::{OrderStatus, PaymentProvider, RefundProgress};
use firstcome_i18n::text;
use maud::{Html, html};

use super::parts::{Tab, card, cell, more, or_dash, table, tabs, titled};
use super::{action, conflict, if_allowed, test_mark, transfers};
use crate::error::PageError;
use crate::form::hidden;
use crate::format::{exact_time, money};
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{badge, word};

/// The predefined codes for refund reasons. Any other reason is free text written by staff, and is shown
/// unchanged.
const REASONS: [&str; 6] = [
    "withdrawn_by_customer",
    "order_canceled",
    "order_returned",
    "granted_by_staff",
    "payment_not_accepted",
    "refunded_at_provider",
];

/// Renders the payments that need a decision by staff, or those with a refund owed.
pub(super) async fn list(v: &Visit) -> Result<Page, PageError> {
    let is_owed = v.query_param("attention").is_some_and(|it| it == "owed");
    let attention = if is_owed { "owed" } else { "review" };
    let payments =
        v.send(v.page(op::list_payments(), 30, &[]).query("attention", attention)).await?;
    let body = html! {
        (tabs(v, &word(v, "payments"), ["review", "owed"].map(|name| Tab {
            name,
            path: format!("/console/payments?attention={name}"),
            count: None,
            is_current: name == attention,
        })))
        (rows(v, &payments.data))
        (more(v, &payments, &v.query_string(&["attention"])))
    };
    Ok(titled(&word(v, "payments"), &body))
}

/// Renders a table of payments.
fn rows<'p>(v: &Visit, all: impl IntoIterator<Item = &'p PaymentDetailsBody>) -> Html {
    let rows = all.into_iter().map(|details| {
        let payment = &details.payment;
        [
            html! { a href={ "/console/orders/" (payment.order_id) } { code { (details.order_number.as_ref().unwrap_or(&payment.order_id)) } } },
            html! { (badge(v, &details.order_status)) (test_mark(v, details.test)) },
            or_dash(payment.provider.as_ref().map(PaymentProvider::as_str)),
            or_dash(details.review.as_ref().map(|review| word(v, review))),
            cell(money(v, &details.owed)),
        ]
    });
    table(v, ["order", "status", "provider", "review", "owed"], rows)
}

/// Renders the payment section of an order's page: any review, dispute or refund owed, the buttons
/// that resolve them, and the transfers and refunds. Renders nothing if the visitor may not read
/// payments.
pub(super) async fn of(v: &Visit, order: &OrderBody) -> Result<Html, PageError> {
    let Some(details) = if_allowed(v, op::get_any_payment(&order.payment.id)).await? else {
        return Ok(html! {});
    };
    let payment = &details.payment;
    let here = format!("/console/orders/{}", order.id);
    let button = |step: &str, given: Html| {
        let given = html! { (given) (conflict::seen(order)) };
        action::button_with(v, &format!("payments/{}/{step}", payment.id), &here, &given)
    };
    let is_owed = details.owed.amount > 0;
    let is_stuck =
        is_owed && payment.refunds.iter().all(|refund| refund.status != RefundProgress::Pending);
    let refunds = payment.refunds.iter().map(|refund| {
        [
            exact_time(v, &refund.created_at),
            cell(money(v, &refund.amount)),
            cell(money(v, &refund.tax)),
            html! { (badge(v, &refund.status)) @if let Some(code) = refund.failure_code.as_ref().or(refund.pending_reason.as_ref()) { " " code { (code) } } },
            if REASONS.contains(&&*refund.reason) { cell(word(v, &refund.reason)) } else { cell(&refund.reason) },
        ]
    });
    Ok(html! {
        @if let Some(review) = &details.review {
            p.refused role="alert" {
                strong { (word(v, review)) ". " }
                @if details.review_remedy.is_some() {
                    (word(v, format!("remedy-{review}")))
                } @else if order.status == OrderStatus::Paid {
                    (text!(v, "console-payments-under-review"))
                }
            }
        }
        @for DisputeBody { status, amount, inquiry, due_at } in &payment.disputes {
            p {
                strong { (word(v, format!("{}.{status}", if *inquiry { "inquiry" } else { "dispute" }))) ": " (money(v, amount)) }
                @if let Some(at) = due_at { br; (word(v, "dispute_due_at")) ": " (exact_time(v, at)) }
                @if *inquiry && status.as_str() == "open" { br; (text!(v, "console-inquiry-advice")) }
            }
        }
        @if is_owed { p { (word(v, "owed")) ": " strong { (money(v, &details.owed)) } } }
        @if is_owed || details.review.is_some() {
            div.steps {
                @if is_stuck { (button("refund-retries", html! {})) }
                @if is_owed { (button("resolutions", hidden("outcome", "refunded"))) }
                @if details.review.is_some() { (button("reviews", html! {})) }
            }
        }
        (transfers::section(v, order, &payment.transfers))
        @if !payment.refunds.is_empty() {
            (card(&word(v, "refunds"), &table(v, ["time", "amount", "included_tax", "status", "reason"], refunds)))
        }
    })
}
