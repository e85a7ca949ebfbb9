//! The top of an unpaid order's pages: what is held, for how long, and the steps to its payment.

use firstcome_api_types::order::OrderBody;
use firstcome_i18n::text;
use maud::{Markup, html};

use crate::format::deadline;
use crate::order_lines::has_parcel;
use crate::store::{catalogue, load};
use crate::visit::Visit;
use crate::words::SLOT;

pub(in crate::store) async fn section(v: &Visit, order: &OrderBody) -> Markup {
    let Some(first) = order.lines.first() else { return html! {} };
    // It works without its picture.
    let product = load::product(v, &first.product_id).await.ok();
    let is_free = order.total.amount == 0 && v.shop.details.shipping.is_empty();
    let needs_address = order.address_required;
    html! {
        ol.progress {
            li { (text!(v, "progress-reserved")) }
            @if has_parcel(order) { li aria-current=[needs_address.then_some("step")] { (text!(v, "progress-address")) } }
            @if !is_free { li aria-current=[(!needs_address).then_some("step")] { (text!(v, "progress-payment")) } }
        }
        div.won.hold {
            (catalogue::tile(v, product.as_deref(), &first.name, "7rem"))
            div { p { strong { (text!(v, "order-won")) } } p { (time_to_pay(v, order)) } }
        }
        @if needs_address {
            p { @if is_free { (text!(v, "order-address-completes")) } @else { (text!(v, "order-address-then-pay")) } }
        }
    }
}

/// How long an unpaid order holds its units.
pub(in crate::store) fn time_to_pay(v: &Visit, order: &OrderBody) -> Markup {
    let Some(pay_by) = &order.pay_by else { return html! {} };
    let counting = text!(v, "order-held-for", countdown = SLOT);
    deadline(v, pay_by, &counting, &text!(v, "order-held-until", time = SLOT))
}
