//! The printable receipt of a paid order.

use firstcome_api_types::order::OrderBody;
use firstcome_api_types::words::OrderStatus;
use firstcome_i18n::text;
use maud::html;

use super::{has_parcel, load, refunds, summary};
use crate::error::PageError;
use crate::format::{address_lines, money, time};
use crate::page::Page;
use crate::store::legal;
use crate::url;
use crate::visit::Visit;
use crate::words::word;

/// Checks whether an order has a receipt, which requires that it was paid in this shop at some
/// point.
pub(super) fn exists(order: &OrderBody) -> bool {
    match order.status {
        _ if order.external => false,
        OrderStatus::PaymentPending | OrderStatus::Expired | OrderStatus::PaymentFailed => false,
        // A canceled order has a receipt only if it was paid. A late or short payment does not count.
        OrderStatus::Canceled => {
            order.paid_at.is_some()
                || (order.number.is_none() && !order.payment.captures.is_empty())
        }
        _ => true,
    }
}

/// Renders an order's receipt, or redirects to the order's page if the order has no receipt.
pub(in crate::store) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    let mut order = load(v, id).await?;
    if !exists(&order) {
        return Ok(Page::Redirect(url::order(id)));
    }
    // A receipt shows the order as it was when it was paid, whatever happened later.
    order.status = OrderStatus::Paid;
    if !order.paid_lines.is_empty() {
        order.lines = std::mem::take(&mut order.paid_lines);
    }
    for line in &mut order.lines {
        line.ships_from = line.ordered_ships_from.take();
        (line.ships_from_changed, line.called_off, line.returning_quantity) = (false, false, 0);
        line.refunded_quantity = 0;
    }
    // Omit refunds of an overpayment or a duplicate payment, because they refund nothing that the
    // receipt lists.
    order.payment.refunds.retain(|it| it.reason != "payment_not_accepted");
    let body = html! {
        article.column.receipt {
            h1 { (text!(v, "receipt-title")) }
            @if order.test { p.waiting { strong { (text!(v, "order-test")) } br; (text!(v, "order-test-hint")) } }
            dl {
                div { dt { (text!(v, "receipt-number")) } dd { (order.name()) } }
                div { dt { (text!(v, "receipt-ordered")) } dd { (time(v, &order.placed_at)) } }
                @if let Some(at) = &order.paid_at { div { dt { (text!(v, "receipt-paid")) } dd { (time(v, at)) } } }
                @if let Some(paid) = order.payment.captures.first().filter(|it| it.amount != order.total) {
                    div { dt { (text!(v, "receipt-amount-paid")) } dd { (money(v, &paid.amount)) } }
                }
                @if let Some(country) = &order.tax_country {
                    div { dt { (word(v, "tax_country")) } dd { (v.locale.country(country)) } }
                }
            }
            div.pair {
                section { h2 { (text!(v, "receipt-seller")) } (legal::seller(v, order.seller.as_deref().unwrap_or(&v.shop.details.seller))) }
                @if let Some(address) = order.address.as_ref().filter(|_| has_parcel(&order)) {
                    section { h2 { (text!(v, "order-delivery-address")) } (address_lines(v, address)) }
                }
            }
            (summary::table(v, &order))
            (refunds::section(v, &order.payment))
            div.steps {
                button type="button" data-print data-scripted hidden { (text!(v, "receipt-print")) }
                a href=(url::order(id)) { (text!(v, "checkout-back-to-order")) }
            }
        }
    };
    Ok(Page::private(format!("{} {}", text!(v, "receipt-title"), order.name()), body))
}
