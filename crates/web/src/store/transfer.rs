//! Paying by bank transfer. The bank details are shown only after the buyer has committed to the order.

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::words::OrderAction;
use firstcome_i18n::text;
use maud::{Html, html};

use super::order::{progress, summary};
use super::{bank_details, binding, name};
use crate::error::PageError;
use crate::format::{money, time};
use crate::page::Page;
use crate::url;
use crate::visit::Visit;
use crate::words::{SLOT, fill};

/// Renders the bank transfer section of an order's page. `is_alone` is true if there is no other way to
/// pay. Do not call this if [`awaited`] already renders the order's bank details.
///
/// A buyer who has not committed to the order sees no bank details yet. They see the button that commits
/// them to a transfer if `is_alone`, and otherwise a link to the transfer page. After committing, they
/// see the bank details, in a collapsible section unless `is_alone`.
pub(super) fn offer(v: &Visit, order: &OrderBody, instructions: &str, is_alone: bool) -> Html {
    let title = text!(v, "checkout-transfer");
    html! {
        @match (order.reservation, is_alone) {
            (true, true) => (last_step(v, order, &url::order(&order.id))),
            (true, false) => p {
                a.button.big.quiet href=(path(&order.id)) { (text!(v, "checkout-to-transfer")) }
            },
            (false, true) => { h2 { (title) } (details(v, order, instructions)) },
            (false, false) => details { summary { (title) } (details(v, order, instructions)) },
        }
    }
}

/// Returns the shop's bank details, unless this order cannot be paid by transfer.
pub(super) fn instructions<'v>(v: &'v Visit, order: &OrderBody) -> Option<&'v String> {
    let is_offered = !order.transfer_excluded || order.payment.missing.is_some();
    v.shop.details.payment_instructions.as_ref().filter(|_| is_offered)
}

/// Renders the bank details of an unpaid order whose buyer has chosen to pay by transfer, or has paid a part.
/// They are what the buyer needs next, so they go at the top of the page. Returns `None` for other orders.
pub(super) fn awaited(v: &Visit, order: &OrderBody) -> Option<Html> {
    let is_chosen = order.committed_at.is_some() || order.payment.missing.is_some();
    let instructions =
        instructions(v, order).filter(|_| is_chosen && !order.reservation && !order.external)?;
    Some(
        html! { section.transfer { h2.hidden { (text!(v, "checkout-transfer")) } (details(v, order, instructions)) } },
    )
}

/// Shows the page on which a buyer commits to an order and to paying by bank transfer. Redirects to the
/// order's page if they have already committed, if the order is not ready to be paid in this shop, or if
/// the shop accepts no transfers.
pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    let order = v.send(op::get_order(id)).await?;
    let is_open = order.reservation && order.allows(&OrderAction::Commit) && !order.external;
    let lacks_name = name::comes_first(&order) && name::is_lacking(v, &order).await;
    if !is_open || lacks_name || instructions(v, &order).is_none() {
        return Ok(Page::Redirect(url::order(id)));
    }
    let title = text!(v, "order-next-order-by-transfer");
    let progress = progress::section(v, &order).await;
    let body = html! {
        div.narrow.unpaid {
            h1 { (title) }
            (progress)
            @if v.query_param("changed").is_some() { p.refused role="alert" { (text!(v, "checkout-total-changed")) } }
            (summary::table(v, &order))
            (summary::pick_up(v, &order))
            (binding::conditions(v, &order))
            div.pay data-sum=(summary::total_text(v, &order)) { (last_step(v, &order, &path(id))) }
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
fn last_step(v: &Visit, order: &OrderBody, page: &str) -> Html {
    html! {
        p {
            (text!(v, "checkout-transfer-follows"))
            @if let Some(at) = order.transfer_pay_by.as_ref().or(order.full_pay_by.as_ref()) { " " (fill(&text!(v, "checkout-transfer-until", time = SLOT), &time(v, at))) }
        }
        (binding::form(v, order, page))
    }
}

/// Renders the shop's bank transfer instructions, the amount due and the payment reference. Each value
/// that the buyer must enter in their bank's form has a copy button.
fn details(v: &Visit, order: &OrderBody, instructions: &str) -> Html {
    let button = |what: &str, copied: &str| {
        html! {
            button.quiet type="button" data-scripted hidden data-copy-text=(copied) data-done=(text!(v, "checkout-copied"))
                aria-label=(text!(v, "checkout-copy-this", what = what)) { (text!(v, "checkout-copy")) }
        }
    };
    let row = |label: &str, shown: &str, copied: &str| {
        html! { div { dt { (label) } dd { (shown) (button(label, copied)) } } }
    };
    let (label, due) = match &order.payment.missing {
        Some(missing) => (text!(v, "order-missing"), missing),
        None => (text!(v, "order-total"), &order.total),
    };
    html! {
        ul.instructions.copies {
            @for it in bank_details::rows(instructions) {
                li { span { (it.text) } @if let Some(copied) = &it.copied { (button(it.text, copied)) } }
            }
        }
        dl.facts.copies {
            (row(&label, &money(v, due), &plain_amount(v, due)))
            (row(&text!(v, "checkout-reference"), order.name(), order.name()))
        }
        @if order.paid_at.is_none() { p.hint { (text!(v, "checkout-transfer-hint")) } }
    }
}

/// Formats an amount for a bank's form: with the visitor's decimal separator, but without a currency or groups of
/// thousands.
fn plain_amount(v: &Visit, money: &MoneyBody) -> String {
    let text = v.locale.amount(money.amount, money.exponent());
    let (whole, fraction) = text
        .rfind(|c: char| !c.is_ascii_digit())
        .filter(|_| money.exponent() > 0)
        .map_or((&*text, ""), |at| text.split_at(at));
    whole.chars().filter(char::is_ascii_digit).chain(fraction.chars()).collect()
}
