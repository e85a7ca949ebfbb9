//! What a buyer reads about an order that is paid for in the seller's other shop.

use firstcome_api_types::order::OrderBody;
use firstcome_api_types::payment::ExternalBody;
use firstcome_api_types::words::OrderStatus;
use firstcome_i18n::text;
use maud::{Markup, html};

use crate::visit::Visit;

/// Whether its link is being closed, after which it ends unless it turns out to be paid.
pub(super) fn is_closing(order: &OrderBody) -> bool {
    order.payment.external.as_ref().is_some_and(|it| it.closing)
}

/// Whether the other shop has taken the money, and does all else.
pub(super) const fn has_taken_over(order: &OrderBody) -> bool {
    order.external && order.paid_at.is_some()
}

pub(super) fn section(v: &Visit, order: &OrderBody) -> Markup {
    let Some(ExternalBody { number, shop, closing, paid_late, .. }) = &order.payment.external
    else {
        return html! {};
    };
    let (shop, number) =
        (shop.as_deref().unwrap_or(&v.shop.name), number.as_deref().unwrap_or("–"));
    html! {
        @if *closing { p.waiting { (text!(v, "elsewhere-closing")) } }
        @if *paid_late && order.status != OrderStatus::Paid { p.waiting { (text!(v, "elsewhere-paid-late")) } }
        @if has_taken_over(order) {
            p data-code="handled_elsewhere" { (text!(v, "elsewhere-handled", shop = shop, number = number)) }
        }
    }
}
