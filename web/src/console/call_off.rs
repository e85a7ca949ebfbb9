//! Calling a sale off: what that will do, and what is left of it.

use firstcome_api_types::op;
use firstcome_api_types::sale_totals::CallOffBody;
use firstcome_i18n::text;
use maud::{Markup, html};

use super::{action, message, titled};
use crate::error::PageError;
use crate::page::Page;
use crate::visit::Visit;

pub(super) async fn ask(v: &Visit, id: &str) -> Result<Page, PageError> {
    let people = v.send(op::get_sale_audience(id)).await?;
    let sale = v.send(op::get_sale(id)).await?;
    let page = format!("/console/sales/{id}");
    let body = html! {
        p.hint { a href=(page) { (sale.title) } }
        ul {
            li { (text!(v, "plans-call-off-orders", count = people.unshipped_orders)) }
            li { (text!(v, "plans-call-off-line", count = people.line)) }
            li { (text!(v, "plans-call-off-mail")) }
            li { (text!(v, "plans-call-off-units")) }
        }
        (action::unfolded(v, &format!("sales/{id}/cancellations"), &page))
    };
    Ok(titled(&text!(v, "plans-call-off"), &body))
}

/// What is left to do.
pub(super) fn progress(v: &Visit, it: &CallOffBody) -> Markup {
    html! {
        div.waiting {
            p { (text!(v, "plans-call-off-left", orders = it.orders_left, entries = it.entries_left)) }
            @if it.orders_shipped > 0 { p { (text!(v, "plans-call-off-shipped", count = it.orders_shipped)) } }
            p { (message::state(v, &it.message)) }
        }
    }
}
