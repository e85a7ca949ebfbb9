//! The texts that a buyer sees for an order that is paid in the seller's external shop, such as
//! WooCommerce.

use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::words::LinkHold;
use firstcome_i18n::text;
use maud::{Html, html};

use crate::error::PageError;
use crate::format::time;
use crate::visit::Visit;
use crate::words::{SLOT, fill};

/// Checks whether the order's payment link in the seller's external shop is being closed. The order in
/// this shop then ends too, unless it turns out to be paid.
pub(super) fn is_closing(order: &OrderBody) -> bool {
    order.payment.external.as_ref().is_some_and(|it| it.closing)
}

/// Checks whether the order was paid in the external shop, which handles it from then on.
pub(super) const fn is_paid_externally(order: &OrderBody) -> bool {
    order.external && order.paid_at.is_some()
}

/// Checks whether the seller's external shop is still waiting for this order's payment to clear, or has
/// received a different total that staff must review. Ignores the order's status in this shop.
pub(super) fn awaits_settlement(order: &OrderBody) -> bool {
    order.payment.external.as_ref().is_some_and(|it| it.hold.is_some() || it.total_differs)
}

/// Returns the page title for an order that is paid in the seller's external shop, if its payment link
/// is being closed, its total is under review, or its payment has yet to clear. Otherwise returns
/// `None`.
pub(super) fn title(v: &Visit, order: &OrderBody) -> Option<String> {
    let it = order.payment.external.as_ref()?;
    if it.closing {
        Some(text!(v, "elsewhere-ending"))
    } else if it.total_differs {
        Some(text!(v, "elsewhere-checking"))
    } else {
        Some(match it.hold.as_ref()? {
            LinkHold::Transfer => text!(v, "elsewhere-transfer"),
            LinkHold::Authorized => text!(v, "elsewhere-authorized"),
            _ => text!(v, "elsewhere-awaited"),
        })
    }
}

/// Renders notices about an order that is paid in the seller's external shop: its payment link is being
/// closed, its payment has yet to clear, the buyer may have been charged, or it is paid and handled
/// there. Notices of a late payment or a different total appear only while the order is unpaid in this
/// shop. Renders nothing for other orders.
///
/// Also loads and shows a link to the external shop if the order is paid there, or if its payment has
/// yet to clear and the payment link is not being closed.
pub(super) async fn section(v: &Visit, order: &OrderBody) -> Result<Html, PageError> {
    let Some(it) = &order.payment.external else { return Ok(html! {}) };
    let (shop, number) = names(v, order);
    let hold = it.hold.as_ref().filter(|_| !it.closing);
    let url = if is_paid_externally(order) || hold.is_some() {
        v.send(op::get_payment(&order.payment.id)).await?.external.and_then(|it| it.url)
    } else {
        None
    };
    let (closing, paid_late) = if order.lines.iter().any(|line| line.called_off) {
        (text!(v, "elsewhere-closing-called-off"), text!(v, "elsewhere-paid-late-called-off"))
    } else {
        (text!(v, "elsewhere-closing"), text!(v, "elsewhere-paid-late"))
    };
    Ok(html! {
        @if it.closing { p.waiting { (closing) } }
        @if it.total_differs && order.paid_at.is_none() { p.waiting { (text!(v, "elsewhere-total-differs")) } }
        @if it.paid_late && order.paid_at.is_none() { p.waiting { (paid_late) } }
        @else if it.may_be_charged { p.waiting { (text!(v, "elsewhere-may-be-charged", shop = v.shop.name.as_str())) } }
        @if let Some((hold, pay_by)) = hold.zip(order.pay_by.as_ref()) {
            @let text = match hold {
                LinkHold::Transfer => text!(v, "elsewhere-transfer-hint", shop = shop, number = number, time = SLOT),
                LinkHold::Authorized => text!(v, "elsewhere-authorized-hint", shop = shop, number = number, time = SLOT),
                _ => text!(v, "elsewhere-awaited-hint", shop = shop, number = number, time = SLOT),
            };
            p.waiting { (fill(&text, &time(v, pay_by))) }
        }
        @if is_paid_externally(order) {
            p data-code="handled_elsewhere" { (handled(v, order)) }
        }
        @if let Some(url) = url {
            p { a.button.quiet href=(url) rel="noreferrer" { (text!(v, "elsewhere-view")) } }
        }
    })
}

/// Returns the sentence which tells a buyer that the external shop handles their order after the
/// payment.
pub(super) fn handled(v: &Visit, order: &OrderBody) -> String {
    let (shop, number) = names(v, order);
    text!(v, "elsewhere-handled", shop = shop, number = number)
}

/// Returns the name of the external shop, and the order's number there.
fn names<'a>(v: &'a Visit, order: &'a OrderBody) -> (&'a str, &'a str) {
    let there = order.payment.external.as_ref();
    let shop = there.and_then(|it| it.shop.as_deref()).unwrap_or(&v.shop.name);
    (shop, there.and_then(|it| it.number.as_deref()).unwrap_or("–"))
}
