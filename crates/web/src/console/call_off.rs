//! Canceling ("calling off") a sale: a preview of the effects, and the progress of the cancellation.

use firstcome_api_types::op;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::sale_totals::CallOffBody;
use firstcome_i18n::text;
use maud::{Html, html};
use serde_json::Value;

use super::parts::titled;
use super::{action, message};
use crate::error::PageError;
use crate::format::number;
use crate::page::Page;
use crate::visit::Visit;

/// Checks whether the visitor can call this sale off, which cancels its orders: the visitor is an
/// admin, and the sale is not called off yet.
pub(super) async fn is_offered(v: &Visit, sale: &SaleBody) -> bool {
    v.may(op::call_off_sale::OPERATION)
        && sale.called_off_at.is_none()
        && require_admin(v).await.is_ok()
}

/// Fails unless the visitor is an admin, which it tests by reading the admin-only settings.
async fn require_admin(v: &Visit) -> Result<(), PageError> {
    v.send(op::get_settings().local()).await.map(drop)
}

pub(super) async fn ask(v: &Visit, id: &str) -> Result<Page, PageError> {
    require_admin(v).await?;
    let sale = v.send(op::get_sale(id)).await?;
    let page = format!("/console/sales/{id}");
    if sale.called_off_at.is_some() || sale.parent_id.is_some() {
        return Ok(Page::Redirect(page));
    }
    let people = v.send(op::get_sale_audience(id)).await?;
    let body = html! {
        p.hint { a href=(page) { (sale.title) } }
        ul {
            li { (text!(v, "console-call-off-orders", count = number(v, people.unshipped_orders))) }
            @if people.unpaid_mixed_orders > 0 { li { (text!(v, "console-call-off-mixed", count = number(v, people.unpaid_mixed_orders))) } }
            @if people.handed_over_orders > 0 { li { (text!(v, "console-call-off-handed-over", count = number(v, people.handed_over_orders))) } }
            li { (text!(v, "console-call-off-line", count = number(v, people.line))) }
            li { (text!(v, "console-call-off-mail")) }
            @if sale.draft { li { (text!(v, "console-call-off-units-of-draft")) } }
            @else { li { (text!(v, "console-call-off-units-kept")) } }
        }
        (action::unfolded(v, &format!("sales/{id}/cancellations"), &page, &html! {}, &Value::Null))
    };
    Ok(titled(&text!(v, "console-call-off"), &body))
}

/// Renders the progress of canceling a sale: the remaining orders and waitlist entries, the orders that
/// were shipped or need attention, and the state of the mail to buyers.
pub(super) fn progress(v: &Visit, sale_id: &str, it: &CallOffBody) -> Html {
    html! {
        div.waiting {
            p { (text!(v, "console-call-off-left", orders = it.orders_left, entries = it.entries_left)) }
            @if it.orders_shipped > 0 { p { (text!(v, "console-call-off-shipped", count = it.orders_shipped)) } }
            @if it.orders_listed > 0 {
                p { a href={ "/console/orders?attention=called_off&q=" (sale_id) } { (text!(v, "console-call-off-listed", count = it.orders_listed)) } }
            }
            p { (message::state(v, &it.message)) }
        }
    }
}
