//! Receiving a return that has missing or damaged units.

use firstcome_api_types::op;
use firstcome_api_types::order::{OrderBody, ReceivedLine, ReturnReceipt};
use firstcome_i18n::text;
use maud::{Html, html};

use super::confirmation::{Preview, amount_for, is_confirmed};
use super::order_lookup::{load, path_of};
use super::parts::dialog;
use super::{conflict, redisplay};
use crate::error::PageError;
use crate::form::{self, Errors};
use crate::order_lines::named;
use crate::page::Page;
use crate::visit::Visit;

/// Renders the button for receiving part of a return, if more than one unit is being returned.
pub(super) fn button(v: &Visit, order: &OrderBody) -> Html {
    let announced: u32 = order.lines.iter().map(|line| line.returning_quantity).sum();
    html! {
        @if announced > 1 && v.may(op::receive_return::OPERATION) {
            (dialog(v, &order.id, &text!(v, "console-receive-part"), &receipt_form(v, order, &conflict::seen(order))))
        }
    }
}

/// Renders the form that asks how many returned units are good and how many damaged, for each line
/// that has units coming back. All count as good unless other values were submitted. `seen` holds
/// the hidden fields with the order's version.
fn receipt_form(v: &Visit, order: &OrderBody, seen: &Html) -> Html {
    let input = |name: String, label: String, default: u32| {
        let value = v.form().get(&name).cloned().unwrap_or_else(|| default.to_string());
        html! { label { span { (label) } (form::count_input(v, &name, &value)) } }
    };
    html! {
        form method="post" action={ (path_of(order)) "/return-receipts/lines" } {
            (form::hidden("next", &path_of(order)))
            (seen)
            p.hint { (text!(v, "console-receive-part-note")) }
            div.fields {
                @for (at, line) in order.lines.iter().enumerate().filter(|(_, it)| it.returning_quantity > 0) {
                    (input(format!("units{at}"), text!(v, "console-receive-good", name = line.full_name()), line.returning_quantity))
                    (input(format!("scrapped{at}"), text!(v, "console-receive-damaged", name = line.full_name()), 0))
                }
            }
            button { (text!(v, "console-refund-review")) }
        }
    }
}

/// Handles the form for receiving part of a return: asks for confirmation, then records the units.
pub(super) async fn submit(v: &Visit, id: &str) -> Result<Page, PageError> {
    let order = load(v, id).await?;
    let title = text!(v, "console-receive-part");
    let again = |order: &OrderBody| receipt_form(v, order, &conflict::seen(order));
    if !is_confirmed(v) && conflict::is_stale(v, &order) {
        return conflict::page(v, &title, again).await;
    }
    match receive(v, &order).await {
        Err(error) if conflict::is_conflict(v, &error) => conflict::page(v, &title, again).await,
        Err(PageError::Refused(problem)) if matches!(problem.status, 409 | 422) => {
            Ok(redisplay(v, &title, &problem, || receipt_form(v, &order, &conflict::still_seen(v))))
        }
        page => page,
    }
}

/// Validates the submitted counts of returned units, and shows the refund for confirmation. Once
/// confirmed, records the return, which refunds the units, restocks the good ones and scraps the
/// damaged ones. Refuses a form without any units, or with more than a line has coming back.
/// Recording fails if the order has changed since the form was rendered.
async fn receive(v: &Visit, order: &OrderBody) -> Result<Page, PageError> {
    let mut good = Vec::new();
    let mut damaged = Vec::new();
    let mut errors = Errors::default();
    for (at, line) in order.lines.iter().enumerate() {
        let mut read = |name: &str, most: u32| {
            let typed = v.optional_form_value(&format!("{name}{at}"));
            typed
                .and_then(|it| errors.check(&format!("{name}/{at}"), form::count(v, &it, 0..=most)))
                .unwrap_or(0)
        };
        let units = read("units", line.returning_quantity);
        good.push(units);
        damaged.push(read("scrapped", line.returning_quantity - units));
    }
    errors.finish(v)?;
    let units: Vec<_> = good.iter().zip(&damaged).map(|(good, damaged)| good + damaged).collect();
    if units.iter().all(|it| *it == 0) {
        return Err(form::invalid(v, "units", text!(v, "order-return-nothing")));
    }
    if !is_confirmed(v) {
        let amount = amount_for(order, &units).min(order.payment.refundable.amount);
        let restocks = (good == units || damaged == units).then_some(good == units);
        return Ok(Preview { order, amount, units, restocks }.page(v));
    }
    let lines = [(good, true), (damaged, false)].into_iter().flat_map(|(units, restock)| {
        named(order, &units).into_iter().map(move |line| ReceivedLine::of(line, restock))
    });
    let receipt = ReturnReceipt { restock: None, lines: Some(lines.collect()) };
    v.submit(conflict::guarded(v, op::receive_return(&order.id, &receipt))).await?;
    Ok(Page::Redirect(path_of(order)))
}
