//! The confirmation page for refunds. It shows the amount, and its button resubmits the original form
//! with a `confirmed` field added.

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::words::OrderStatus;
use firstcome_i18n::text;
use maud::html;

use super::order_lookup::{load, path_of};
use super::parts::{cell, table, titled};
use super::{action, conflict, test_mark};
use crate::error::PageError;
use crate::format::money;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;
use crate::{form, order_lines};

/// The form field that marks an action as confirmed by staff. Only confirmation pages send it.
pub(super) const CONFIRMED: &str = "confirmed";
/// The name of the form field with the refund amount that the confirmation page showed, in minor units.
pub(super) const SHOWN_AMOUNT: &str = "shown_amount";

/// A preview of the refund that an action would cause for an order in its current state. The domain
/// rules decide the real outcome.
pub(super) struct Preview<'o> {
    pub(super) order: &'o OrderBody,
    /// The amount to refund, in minor units.
    pub(super) amount: i64,
    /// The number of units to refund from each order line.
    pub(super) units: Vec<u32>,
    /// Whether the refunded units go back into stock, or `None` if some do and others are scrapped.
    pub(super) restocks: Option<bool>,
}

pub(super) fn is_confirmed(v: &Visit) -> bool {
    v.form().contains_key(CONFIRMED)
}

/// Returns, for each order line, the number of units that are paid for and not yet refunded.
pub(super) fn units_left(order: &OrderBody) -> Vec<u32> {
    let is_sold = matches!(
        order.status,
        OrderStatus::Paid
            | OrderStatus::Shipping
            | OrderStatus::Delivered
            | OrderStatus::ReturnRequested
            | OrderStatus::Confirmed
    );
    order.lines.iter().map(|line| if is_sold { order_lines::units_left(line) } else { 0 }).collect()
}

/// Returns the refund in minor currency units for `units`, which has a count for each order line. The
/// refund is the price of those units, plus the shipping fee if nothing is left to ship. If they are all
/// of the order's remaining units, it is the whole refundable amount.
pub(super) fn amount_for(order: &OrderBody, units: &[u32]) -> i64 {
    if units == units_left(order) {
        // The buyer keeps nothing, so all remaining money goes back, including shipping.
        return order.payment.refundable.amount;
    }
    let lines = order.lines.iter().zip(units);
    let prices = lines.map(|(line, units)| line.unit_price.amount.saturating_mul((*units).into()));
    let price = prices.fold(0, i64::saturating_add);
    let with_fee = price.saturating_add(needless_fee(order, units));
    // Cap the shipping fee at the money that is left to refund. Do not cap the price of the units, so
    // that the caller can refuse a refund that is too large.
    with_fee.min(order.payment.refundable.amount).max(price)
}

/// Returns the shipping fee to refund along with `units` (a count per line): the whole fee if a
/// paid, unshipped order then has nothing left to ship, and otherwise 0.
fn needless_fee(order: &OrderBody, units: &[u32]) -> i64 {
    let parcel = order.lines.iter().zip(units).filter(|(line, _)| !line.no_shipping);
    let mut parcel = parcel.map(|(line, units)| (order_lines::units_left(line), *units));
    let is_emptied =
        parcel.clone().any(|(left, _)| left > 0) && parcel.all(|(left, units)| left <= units);
    if is_emptied && order.status == OrderStatus::Paid { order.shipping.amount } else { 0 }
}

/// Records that an order's return has arrived if `step` is `return-receipts`, and otherwise cancels
/// the order. If that refunds money, first shows a page that asks for confirmation.
pub(super) async fn submit_ending(v: &Visit, id: &str, step: &str) -> Result<Page, PageError> {
    let order = load(v, id).await?;
    let is_return = step == "return-receipts";
    let applies =
        order.status == if is_return { OrderStatus::ReturnRequested } else { OrderStatus::Paid };
    let lines = order.lines.iter().zip(units_left(&order));
    let units: Vec<_> =
        lines.map(|(line, left)| if is_return { line.returning_quantity } else { left }).collect();
    let amount = amount_for(&order, &units).min(order.payment.refundable.amount);
    // If the form's `restock` field is invalid or unanswered, skip the confirmation page.
    // `action::submit` then shows the form again.
    let restock = form::flag(v, "restock");
    let path = format!("orders/{id}/{step}");
    let is_asked = is_return || v.form().contains_key("restock");
    let is_unreadable = restock.is_err() || (is_asked && restock == Ok(None));
    if is_confirmed(v) || !applies || amount == 0 || is_unreadable {
        return action::submit(v, &path).await;
    }
    if conflict::is_stale(v, &order) {
        return action::after_conflict(v, &path).await;
    }
    let restocks = restock != Ok(Some(false));
    Ok(Preview { order: &order, amount, units, restocks: Some(restocks) }.page(v))
}

impl Preview<'_> {
    /// Renders the page that asks staff to confirm a refund. It shows the amount, the units and
    /// whether they are restocked, and resubmits the form when confirmed.
    pub(super) fn page(&self, v: &Visit) -> Page {
        let Self { order, amount, units, restocks } = self;
        let money = |amount| money(v, &MoneyBody { amount, ..order.total.clone() });
        let title = text!(v, "console-confirm-title", amount = money(*amount));
        let lines = order.lines.iter().zip(units).filter(|(_, units)| **units > 0);
        let rows: Vec<_> =
            lines.map(|(line, units)| [cell(line.full_name()), cell(units)]).collect();
        let moves_units = !rows.is_empty();
        let ends =
            moves_units && order.status != OrderStatus::Confirmed && *units == units_left(order);
        let kept = order.payment.refundable.amount.saturating_sub(*amount);
        let fee = needless_fee(order, units);
        let has_fee = fee > 0 && *amount == amount_for(order, units);
        let entered = v.form().iter().filter(|(name, _)| *name != "key");
        let body = html! {
            p.facts { a href=(path_of(order)) { code { (order.name()) } } (test_mark(v, order.test)) }
            @if moves_units { (table(v, ["items", "units"], rows)) }
            ul {
                @if !moves_units { li { (text!(v, "console-confirm-no-units")) } }
                @else if restocks.is_none() { li { (text!(v, "console-confirm-restock-some")) } }
                @else if *restocks == Some(true) { li { (text!(v, "console-confirm-restock")) } }
                @else { li { (text!(v, "console-confirm-scrap")) } }
                @if ends { li { (text!(v, "console-confirm-ends")) } }
                @if kept == 0 && order.shipping.amount > 0 { li { (text!(v, "console-confirm-with-fee", fee = money(order.shipping.amount))) } }
                @else if has_fee { li { (text!(v, "console-refund-includes-fee", fee = money(fee))) } }
                @if let Some(owed) = order.payment.owed_back.as_ref().filter(|_| *amount > 0) { li { (text!(v, "console-refund-already-owed", amount = money(owed.amount))) } }
                @if kept > 0 { li { (text!(v, "console-confirm-kept", amount = money(kept))) } }
                @if order.payment.provider.is_none() && *amount > 0 { li { (text!(v, "console-confirm-outside")) } }
                @if !v.form_value("reason").is_empty() { li { (word(v, "reason")) ": " (v.form_value("reason")) } }
                li { (text!(v, "console-action-irreversible")) }
            }
            form.steps method="post" action=(v.path()) {
                (form::key()) (form::hidden(CONFIRMED, "true")) (form::hidden(SHOWN_AMOUNT, &amount.to_string()))
                @for (name, value) in entered { (form::hidden(name, value)) }
                button { (text!(v, "console-confirm-button", amount = money(*amount))) }
                a.button.quiet href=(path_of(order)) { (text!(v, "console-confirm-back")) }
            }
        };
        titled(&title, &body)
    }
}
