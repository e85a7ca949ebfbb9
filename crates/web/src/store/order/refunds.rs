//! The refunds of an order, as its buyer sees them.

use firstcome_api_types::payment::{PaymentBody, RefundBody};
use firstcome_api_types::words::RefundProgress;
use firstcome_domain::payment::facts::RefundReason;
use firstcome_i18n::text;
use maud::{Html, html};

use crate::format::{money, time};
use crate::visit::Visit;

/// Renders a payment's refunds for the buyer, each with its status and any reason that staff gave. Omits
/// a failed refund if it was retried, or if the other refunds add up to the whole payment.
pub(super) fn section(v: &Visit, payment: &PaymentBody) -> Html {
    html! {
        @if payment.refunds.iter().any(|it| it.amount.amount > 0) {
            h2 { (text!(v, "order-refunds")) }
            @for (position, refund) in payment.refunds.iter().enumerate() {
                @if refund.status != RefundProgress::Failed || !is_made_up_for(payment, position, refund) {
                    (row(v, refund))
                }
            }
            @if payment.captures.iter().any(|it| it.outside) && payment.refunds.iter().any(|it| it.status == RefundProgress::Pending) {
                p.hint { (text!(v, "order-refund-by-transfer")) }
            }
        }
    }
}

fn row(v: &Visit, refund: &RefundBody) -> Html {
    let amount = money(v, &refund.amount);
    html! {
        p.refused[refund.status == RefundProgress::Failed] {
            @match refund.status {
                RefundProgress::Pending => (text!(v, "order-refund-pending", amount = amount)),
                RefundProgress::Succeeded => (text!(v, "order-refund-succeeded", amount = amount)),
                _ => (text!(v, "order-refund-failed", amount = amount)),
            }
            @if is_written_by_staff(&refund.reason) { " " q { (refund.reason) } }
            @if refund.tax.amount > 0 && refund.status != RefundProgress::Failed {
                span.term { (text!(v, "order-refund-tax", amount = money(v, &refund.tax))) }
            }
            span.term { (time(v, &refund.created_at)) }
        }
    }
}

/// Returns whether a failed refund was retried, or the other refunds cover the whole payment.
fn is_made_up_for(payment: &PaymentBody, position: usize, failed: &RefundBody) -> bool {
    let is_retried = payment.refunds.iter().skip(position + 1).any(|it| it.amount == failed.amount);
    let others = payment.refunds.iter().filter(|it| it.status != RefundProgress::Failed);
    let going_back: i128 = others.map(|it| i128::from(it.amount.amount)).sum();
    is_retried || going_back >= payment.captures.iter().map(|it| i128::from(it.amount.amount)).sum()
}

/// Checks whether a refund's reason is free text by staff, rather than one of the API's built-in
/// codes.
fn is_written_by_staff(reason: &str) -> bool {
    use RefundReason::{AtProvider, Canceled, Granted, Returned, Unwanted, Withdrawn};
    [Canceled, Returned, Unwanted, AtProvider, Granted, Withdrawn]
        .iter()
        .all(|code| code.as_str() != reason)
}
