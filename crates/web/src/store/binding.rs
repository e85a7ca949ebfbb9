//! The button that makes an order legally binding, and the information that must appear right above it.
//!
//! The buy button only reserves the units. Each payment method then has a single binding button, on its
//! last page. Every such button has the `data-binding` attribute, and is placed below the order's total
//! and [`conditions`].

use firstcome_api_types::code::Code;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::op;
use firstcome_api_types::order::{NewCommitment, OrderBody};
use firstcome_i18n::text;
use maud::{Html, html};

use super::legal;
use crate::error::PageError;
use crate::form::{self, hidden};
use crate::format::is_ahead;
use crate::order_lines::has_parcel;
use crate::page::Page;
use crate::url;
use crate::visit::Visit;

/// Checks whether the buyer has yet to press the button that makes the order legally binding. This
/// is false once they have committed to a bank transfer, even if they then pay in another way.
pub(super) const fn is_due(order: &OrderBody) -> bool {
    order.committed_at.is_none()
}

/// Returns the translated label of the checkout button: "pay now" if the buyer has already
/// committed to the order, and otherwise the wording that places a free or a paid order.
pub(super) fn label(v: &Visit, order: &OrderBody) -> String {
    if !is_due(order) {
        text!(v, "checkout-pay-now")
    } else if order.total.amount == 0 {
        text!(v, "checkout-order-free")
    } else {
        text!(v, "checkout-pay")
    }
}

/// Renders the order's delivery time, and links to the shop's terms and return policy if it has
/// them.
pub(super) fn conditions(v: &Visit, order: &OrderBody) -> Html {
    let links: Vec<_> =
        ["terms", "returns"].into_iter().filter_map(|it| legal::link(v, it)).collect();
    html! {
        p.delivery { (text!(v, "delivery-time", time = delivery_time(v, order))) }
        @if !links.is_empty() { p.hint.links { @for link in links { (link) " " } } }
    }
}

/// Returns the text that tells the buyer when the order will be delivered or available.
fn delivery_time(v: &Visit, order: &OrderBody) -> String {
    let lines = order.lines.iter().filter(|it| !it.no_shipping || !has_parcel(order));
    let first_day = lines.filter_map(|it| it.ships_from.as_deref()).max();
    let first_day = first_day.filter(|day| is_ahead(v, day));
    let date = first_day.map(|day| v.locale.calendar_date(day));
    match (has_parcel(order), date, v.shop.details.delivery_time.as_deref()) {
        (false, Some(date), _) => text!(v, "delivery-available-from", date = date),
        (false, None, _) => text!(v, "delivery-no-parcel"),
        (true, Some(date), Some(time)) => {
            text!(v, "delivery-ships-from-then", date = date, time = time)
        }
        (true, Some(date), None) => text!(v, "delivery-ships-from", date = date),
        (true, None, Some(time)) => time.to_owned(),
        (true, None, None) if order.total.amount == 0 => text!(v, "delivery-once-ordered"),
        (true, None, None) => text!(v, "delivery-once-paid"),
    }
}

/// Renders the button that turns a reservation into a binding order without a payment provider: for
/// a free order or a bank transfer. `page` is the path of the current page.
pub(super) fn form(v: &Visit, order: &OrderBody, page: &str) -> Html {
    html! {
        form method="post" action={ (url::order(&order.id)) "/commitments" } {
            (form::key()) (hidden("next", page))
            (hidden("total", &order.total.amount.to_string())) (hidden("currency", &order.total.currency))
            button.big data-binding { (label(v, order)) }
        }
    }
}

/// Turns a reservation into a binding order at the total that the page showed, and redirects to the
/// order. If the total has changed, redirects back with a notice. If the order cannot be paid now,
/// only redirects to it.
pub(super) async fn commit(v: &Visit, id: &str) -> Result<Page, PageError> {
    let amount = form::hidden_number(v, "total")?.unwrap_or_default();
    let expected_total = Some(MoneyBody { amount, currency: v.form_value("currency").to_owned() });
    match v.submit(op::commit_order(id, &NewCommitment { expected_total })).await {
        Err(error) if error.code() == Some(Code::PriceChanged) => {
            Ok(total_changed(&v.next_without_code()))
        }
        Err(error) if !is_not_payable(&error) => Err(error),
        _ => Ok(Page::Redirect(url::order(id))),
    }
}

/// Returns whether the error means that the order cannot be paid from this page: it is already
/// paid, being paid, has ended, or lacks an address.
pub(super) fn is_not_payable(error: &PageError) -> bool {
    matches!(
        error.code(),
        Some(Code::OrderNotPayable | Code::PaymentInProgress | Code::AddressRequired)
    )
}

/// Redirects back to `page` with a notice that the order's total has changed. `page` must have no
/// query string.
pub(super) fn total_changed(page: &str) -> Page {
    Page::Redirect(format!("{page}?changed=total"))
}
