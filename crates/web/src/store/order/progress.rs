//! The top of an unpaid order's pages: which items are reserved, for how long, and the remaining
//! checkout steps.

use firstcome_api_types::order::OrderBody;
use firstcome_i18n::text;
use maud::{Html, html};

use crate::format::{deadline, ms_until, time};
use crate::order_lines::has_parcel;
use crate::store::{catalogue, load};
use crate::visit::Visit;
use crate::words::{SLOT, fill};

/// The longest time to pay that is shown as a countdown. A later deadline is shown as a date, because
/// seconds do not matter then.
const COUNTDOWN_MS_MAX: i64 = 2 * 60 * 60 * 1_000;

/// Renders the top of an unpaid order's page: the held items, the time left and the checkout steps.
pub(in crate::store) async fn section(v: &Visit, order: &OrderBody) -> Html {
    let Some(first) = order.lines.first() else { return html! {} };
    // Ignore a failure to load the product, because the section also works without its picture.
    let product = load::product(v, &first.product_id).await.ok();
    let is_free = is_free(v, order);
    let needs_address = order.address_required;
    html! {
        // Show the checkout steps only until the buyer has committed to the order and given any required
        // address.
        @if order.committed_at.is_none() || needs_address { ol.progress {
            li { (text!(v, "progress-reserved")) }
            @if has_parcel(order) { li aria-current=[needs_address.then_some("step")] { (text!(v, "progress-address")) } }
            @if !is_free || order.reservation {
                li aria-current=[(!needs_address).then_some("step")] {
                    @if is_free { (text!(v, "progress-order")) } @else { (text!(v, "progress-payment")) }
                }
            }
        } }
        div.won.hold {
            (catalogue::tile(v, product.as_deref(), &first.name, "7rem"))
            div {
                @if order.committed_at.is_some() { p { strong { (text!(v, "order-thanks")) } } }
                p { (time_to_pay(v, order)) }
                @if order.reservation { p.hint { (text!(v, "order-not-binding-yet")) } }
            }
        }
        @if needs_address && !is_free && order.payment.missing.as_ref().is_some_and(|it| it.amount == 0) {
            p { (text!(v, "order-address-after-transfer")) }
        }
    }
}

/// Returns whether the order is free: its total is 0, and entering a missing address cannot add a
/// shipping fee.
pub(super) fn is_free(v: &Visit, order: &OrderBody) -> bool {
    order.total.amount == 0 && (!order.address_required || v.shop.details.shipping.is_empty())
}

/// Renders how long an unpaid order's units stay reserved, as a deadline or a countdown.
pub(in crate::store) fn time_to_pay(v: &Visit, order: &OrderBody) -> Html {
    let Some(pay_by) = &order.pay_by else { return html! {} };
    let fixed = text!(v, "order-held-until", time = SLOT);
    if ms_until(v, pay_by) > COUNTDOWN_MS_MAX {
        return fill(&fixed, &time(v, pay_by));
    }
    let counting = text!(v, "order-held-for", countdown = SLOT);
    deadline(v, pay_by, &counting, &fixed)
}
