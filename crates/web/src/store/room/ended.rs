//! Renders a waitlist entry that has ended: either the order that it became, or the reason why the buyer
//! got no order.

use firstcome_api_types::op;
use firstcome_api_types::waitlist::WaitlistEntryBody;
use firstcome_api_types::words::{OrderStatus, SaleState, WaitlistEntryEnd};
use firstcome_i18n::text;
use maud::{Html, html};

use super::entry::Entry;
use crate::error::PageError;
use crate::store::order::progress::time_to_pay;
use crate::store::order::status::why_canceled;
use crate::url;
use crate::visit::Visit;

/// Renders the waiting room for an entry that has ended, with or without an order. Returns the
/// page's title and content.
pub(super) async fn view(v: &Visit, entry: &Entry) -> Result<(String, Html), PageError> {
    let (title, content) = match &entry.body.order_id {
        Some(order) => turn(v, entry, order).await?,
        None => without_order(v, entry),
    };
    let is_undone = entry.body.order_id.is_some() && entry.sale.called_off_at.is_some();
    let content = html! {
        h1 { (title) }
        @if is_undone { p.waiting { (text!(v, "sale-called-off")) } }
        (content)
    };
    Ok((title, content))
}

/// Renders the notice that the shop has removed a buyer's entry from a waitlist, with the reason.
/// Returns `None` if the entry has not ended, or has ended in another way.
pub(in crate::store) fn removal(v: &Visit, entry: &WaitlistEntryBody) -> Option<Html> {
    let text = match entry.reason.as_ref()? {
        WaitlistEntryEnd::RemovedByShop => text!(v, "room-removed"),
        WaitlistEntryEnd::UserBlocked => text!(v, "room-blocked"),
        WaitlistEntryEnd::NotOrderable => text!(v, "room-not-orderable"),
        _ => return None,
    };
    Some(html! { p.refused.removal {
        (text) @if let Some(reason) = &entry.removal_reason { " " (text!(v, "room-removed-reason")) " " q { (reason) } }
    } })
}

/// Returns the page title and body for a waitlist entry that has become the order `id`, with a button to
/// pay or view it. Also updates the cookie that reminds the buyer of an unpaid order.
async fn turn(v: &Visit, entry: &Entry, id: &str) -> Result<(String, Html), PageError> {
    let order = v.read_own(op::get_order(id)).await?;
    crate::store::unfinished::note(v, &order);
    if order.status != OrderStatus::PaymentPending {
        let link = html! {
            @if let Some(text) = why_canceled(v, &order) { p.refused { (text) } }
            p { a.button.big href=(url::order(id)) { (text!(v, "account-your-order")) } }
        };
        return Ok((text!(v, "room-served"), link));
    }
    let content = html! {
        div.won.win { p { (text!(v, "room-reserved")) } p { (time_to_pay(v, &order)) } }
        p { a.button.big href=(url::order(id)) { (text!(v, "room-pay")) } }
    };
    Ok((
        if entry.body.draw.is_some() { text!(v, "room-won") } else { text!(v, "room-turn") },
        content,
    ))
}

fn without_order(v: &Visit, entry: &Entry) -> (String, Html) {
    let refused = |why: String| (text!(v, "room-ended"), Some(why));
    let removal = removal(v, &entry.body);
    let (title, detail) = match &entry.body.reason {
        _ if removal.is_some() => (text!(v, "room-removed-title"), None),
        Some(WaitlistEntryEnd::ByCustomer) => {
            let is_early = entry.sale.opening.is_draw() && entry.sale.state == SaleState::Scheduled;
            (text!(v, "room-left"), is_early.then(|| text!(v, "room-left-early")))
        }
        Some(WaitlistEntryEnd::Bought) => (text!(v, "room-bought"), None),
        Some(WaitlistEntryEnd::SaleClosed) | None if entry.sale.called_off_at.is_some() => {
            (text!(v, "sale-called-off"), None)
        }
        Some(WaitlistEntryEnd::SaleClosed) | None => {
            (text!(v, "catalogue-this-sale-is-over"), Some(text!(v, "room-closed")))
        }
        Some(WaitlistEntryEnd::AlreadyHolding) => refused(text!(v, "room-ended-holding")),
        Some(WaitlistEntryEnd::TooManyPendingOrders) => refused(text!(v, "room-ended-pending")),
        Some(WaitlistEntryEnd::LimitReached) => refused(text!(v, "error-limit-reached")),
        Some(_) => refused(text!(v, "room-ended-other")),
    };
    let content = html! {
        (removal.unwrap_or_default())
        @if let Some(detail) = detail { p { (detail) } }
        p { a.button.big href=(entry.sale_page()) { (text!(v, "draw-to-sale")) } }
    };
    (title, content)
}
