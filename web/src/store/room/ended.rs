//! An entry that no longer waits: its turn, or why it had none.

use firstcome_api_types::order::OrderBody;
use firstcome_i18n::text;
use maud::{Markup, html};

use super::entry::Entry;
use crate::error::PageError;
use crate::store::checkout::time_to_pay;
use crate::url;
use crate::visit::Visit;

/// The title, and the content with its heading.
pub(super) async fn view(v: &Visit, entry: &Entry) -> Result<(String, Markup), PageError> {
    let (title, content) = match &entry.body.order_id {
        Some(order) => turn(v, order).await?,
        None => without_order(v, entry),
    };
    let content = html! { h1 { (title) } (content) };
    Ok((title, content))
}

async fn turn(v: &Visit, id: &str) -> Result<(String, Markup), PageError> {
    let order: OrderBody = v.get(&format!("/v1/orders/{id}")).await?;
    if order.status != "payment_pending" {
        let link =
            html! { p { a.button.big href=(url::order(id)) { (text!(v, "account-your-order")) } } };
        return Ok((text!(v, "room-served"), link));
    }
    let content = html! {
        div.won { p { strong { (text!(v, "order-won")) } } p { (time_to_pay(v, &order)) } }
        p { a.button.big href=(url::order(id)) { (text!(v, "room-pay")) } }
    };
    Ok((text!(v, "room-turn"), content))
}

fn without_order(v: &Visit, entry: &Entry) -> (String, Markup) {
    let refused = |why: String| (text!(v, "room-ended"), Some(why));
    let (title, detail) = match entry.body.reason.as_deref() {
        Some("by_customer") => {
            let is_early = entry.sale.opening.is_draw() && entry.sale.state == "scheduled";
            (text!(v, "room-left"), is_early.then(|| text!(v, "room-left-early")))
        }
        Some("bought") => (text!(v, "room-bought"), None),
        Some("sale_closed") | None => {
            (text!(v, "catalogue-this-sale-is-over"), Some(text!(v, "room-closed")))
        }
        Some("already_holding") => refused(text!(v, "room-ended-holding")),
        Some("too_many_pending_orders") => refused(text!(v, "room-ended-pending")),
        Some("limit_reached") => refused(text!(v, "error-limit-reached")),
        Some(_) => refused(text!(v, "room-ended-other")),
    };
    let content = html! {
        @if let Some(detail) = detail { p { (detail) } }
        p { a.button.big href=(entry.sale_page()) { (text!(v, "draw-to-sale")) } }
    };
    (title, content)
}
