//! Paying by bank transfer. The bank details are shown only once the order binds its buyer.

use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::words::OrderAction;
use firstcome_i18n::text;
use maud::{Markup, html};

use super::binding;
use super::order::{progress, summary};
use crate::error::PageError;
use crate::format::{money, time};
use crate::page::Page;
use crate::url;
use crate::visit::Visit;
use crate::words::{SLOT, fill};

/// Renders the bank transfer section of an order's page. `is_alone` is true if there is no other
/// way to pay. A reservation gets no bank details yet, only the button that commits to a transfer
/// if `is_alone`, or else a link to the transfer page. Other orders get the bank details, in a
/// collapsible section unless `is_alone`.
pub(super) fn offer(v: &Visit, order: &OrderBody, instructions: &str, is_alone: bool) -> Markup {
    let title = text!(v, "checkout-transfer");
    let is_chosen = order.committed_at.is_some() || order.payment.missing.is_some();
    html! {
        @match (order.reservation, is_alone) {
            (true, true) => (last_step(v, order, &url::order(&order.id))),
            (true, false) => p {
                a.button.big.quiet href=(path(&order.id)) { (text!(v, "checkout-to-transfer")) }
            },
            (false, true) => { h2 { (title) } (bank_details(v, order, instructions)) },
            (false, false) => details open[is_chosen] { summary { (title) } (bank_details(v, order, instructions)) },
        }
    }
}

/// Shows the page on which a buyer commits to paying by bank transfer. Redirects to the order
/// unless it is a reservation that is ready to be paid here and the shop accepts transfers.
pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    let order = v.send(op::get_order(id)).await?;
    let is_open = order.reservation && order.allows(&OrderAction::Commit) && !order.external;
    if !is_open || v.shop.details.payment_instructions.is_none() {
        return Ok(Page::Redirect(url::order(id)));
    }
    let (title, progress) = (text!(v, "checkout-transfer"), progress::section(v, &order).await);
    let body = html! {
        div.narrow {
            h1 { (title) }
            (progress)
            @if v.query_param("changed").is_some() { p.refused role="alert" { (text!(v, "checkout-total-changed")) } }
            (summary::table(v, &order))
            (binding::conditions(v, &order))
            div.pay { (last_step(v, &order, &path(id))) }
            p { a href=(url::order(id)) { (text!(v, "checkout-back-to-order")) } }
        }
    };
    Ok(Page::private(title, body))
}

/// Returns the path of an order's bank transfer page.
fn path(order: &str) -> String {
    format!("{}/transfer", url::order(order))
}

/// Renders the button that commits the buyer to a bank transfer, with a note that the bank details
/// follow. `page` is the path to return to if the total has changed.
fn last_step(v: &Visit, order: &OrderBody, page: &str) -> Markup {
    html! {
        p {
            (text!(v, "checkout-transfer-follows"))
            @if let Some(at) = &order.full_pay_by { " " (fill(&text!(v, "checkout-transfer-until", time = SLOT), &time(v, at))) }
        }
        (binding::form(v, order, page))
    }
}

/// Renders the shop's bank transfer instructions, the amount due and the payment reference.
fn bank_details(v: &Visit, order: &OrderBody, instructions: &str) -> Markup {
    html! {
        p.instructions { (instructions) }
        dl.facts {
            @match &order.payment.missing {
                Some(missing) => div { dt { (text!(v, "order-missing")) } dd { (money(v, missing)) } },
                None => div { dt { (text!(v, "order-total")) } dd { (money(v, &order.total)) } },
            }
            div { dt { (text!(v, "checkout-reference")) } dd { (order.name()) } }
        }
        p.hint { (text!(v, "checkout-transfer-hint")) }
    }
}
