//! What a buyer reads about an order that is paid for in the seller's other shop.

use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_i18n::text;
use maud::{Markup, html};

use crate::error::PageError;
use crate::format::time;
use crate::visit::Visit;
use crate::words::{SLOT, fill};

/// Checks whether the order is being closed in the external shop. It then ends here too, unless it
/// turns out to be paid.
pub(super) fn is_closing(order: &OrderBody) -> bool {
    order.payment.external.as_ref().is_some_and(|it| it.closing)
}

/// Checks whether the order was paid in the external shop, which handles it from then on.
pub(super) const fn is_paid_externally(order: &OrderBody) -> bool {
    order.external && order.paid_at.is_some()
}

/// Checks whether the order in the external shop awaits a bank transfer, or was paid with a
/// different total and awaits review by staff. This order's own status is not checked.
pub(super) fn awaits_settlement(order: &OrderBody) -> bool {
    order.payment.external.as_ref().is_some_and(|it| it.awaiting_transfer || it.total_differs)
}

/// Returns the page title for an external order that is closing, under review or awaiting a
/// transfer. Otherwise returns `None`.
pub(super) fn title(v: &Visit, order: &OrderBody) -> Option<String> {
    let it = order.payment.external.as_ref()?;
    if it.closing {
        Some(text!(v, "elsewhere-ending"))
    } else if it.total_differs {
        Some(text!(v, "elsewhere-checking"))
    } else {
        it.awaiting_transfer.then(|| text!(v, "elsewhere-transfer"))
    }
}

/// Renders notices about an order in the external shop: it is closing, awaits a transfer, or is
/// paid and handled there. A late payment or a different total is shown only while our order is
/// unpaid. Loads and shows the link to that shop if the order is paid, or awaits a transfer and is
/// not closing. Empty without an external payment.
pub(super) async fn section(v: &Visit, order: &OrderBody) -> Result<Markup, PageError> {
    let Some(it) = &order.payment.external else { return Ok(html! {}) };
    let (shop, number) =
        (it.shop.as_deref().unwrap_or(&v.shop.name), it.number.as_deref().unwrap_or("–"));
    let awaits_transfer = it.awaiting_transfer && !it.closing;
    let url = if is_paid_externally(order) || awaits_transfer {
        v.send(op::get_payment(&order.payment.id)).await?.external.and_then(|it| it.url)
    } else {
        None
    };
    Ok(html! {
        @if it.closing { p.waiting { (text!(v, "elsewhere-closing")) } }
        @if it.total_differs && order.paid_at.is_none() { p.waiting { (text!(v, "elsewhere-total-differs")) } }
        @if it.paid_late && order.paid_at.is_none() { p.waiting { (text!(v, "elsewhere-paid-late")) } }
        @if let Some(pay_by) = order.pay_by.as_ref().filter(|_| awaits_transfer) {
            @let text = text!(v, "elsewhere-transfer-hint", shop = shop, number = number, time = SLOT);
            p.waiting { (fill(&text, &time(v, pay_by))) }
        }
        @if is_paid_externally(order) {
            p data-code="handled_elsewhere" { (text!(v, "elsewhere-handled", shop = shop, number = number)) }
        }
        @if let Some(url) = url {
            p { a.button.quiet href=(url) rel="noreferrer" { (text!(v, "elsewhere-view")) } }
        }
    })
}
