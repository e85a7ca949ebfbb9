//! The refund form: an amount, units of each line, or both. With neither, it refunds all that is left.

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::order::{LineBody, OrderBody};
use firstcome_api_types::refund::NewRefund;
use firstcome_api_types::words::OrderStatus;
use firstcome_domain::kernel::feature::Feature;
use firstcome_i18n::text;
use firstcome_input::number;
use maud::{Html, html};
use serde_json::{Value, json};

use super::confirmation::{Preview, SHOWN_AMOUNT, amount_for, is_confirmed, units_left};
use super::doubts;
use super::field::{Field, Kind};
use super::order_lookup::{load, path_of};
use super::parts::dialog;
use super::{conflict, decimal, redisplay};
use crate::error::PageError;
use crate::form::{self, invalid};
use crate::format::money;
use crate::order_lines;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;

/// The request fields that the form sends.
pub(super) const FIELDS: [&str; 4] = ["amount", "lines", "restock", "reason"];

/// Renders the button that opens the refund form.
pub(super) fn button(v: &Visit, order: &OrderBody) -> Html {
    dialog(
        v,
        &order.id,
        &text!(v, "console-action-refund"),
        &refund_form(v, order, &Value::Null, &conflict::seen(order)),
    )
}

fn units_field(position: usize) -> String {
    format!("units{position}")
}

fn refund_form(v: &Visit, order: &OrderBody, values: &Value, seen: &Html) -> Html {
    let value = |name: &str| values[name].as_str().unwrap_or_default();
    let lines = order.lines.iter().zip(units_left(order)).enumerate();
    let lines: Vec<_> = lines.filter(|(_, (_, left))| *left > 0).collect();
    let choice = |restocks: bool| word(v, if restocks { "sell_again" } else { "scrap" });
    html! {
        form method="post" action={ (path_of(order)) "/refunds" } {
            (form::hidden("next", &path_of(order)))
            (seen)
            p.hint { (text!(v, "console-refund-note", left = money(v, &order.payment.refundable))) }
            @if let Some(owed) = &order.payment.owed_back { p.waiting { (text!(v, "console-refund-already-owed", amount = money(v, owed))) } }
            @if order.shipping.amount > 0 { p.hint {
                @let fee = money(v, &order.shipping);
                @if order.status == OrderStatus::Paid { (text!(v, "console-refund-fee-last-unit", fee = fee)) }
                @else { (text!(v, "console-refund-fee-note", fee = fee)) }
            } }
            div.fields {
                label { span { (word(v, "amount")) " (" (order.total.currency) ")" }
                    input name="amount" value=(value("amount")) inputmode="decimal" autocomplete="off"
                        aria-invalid=[form::is_invalid(v, "amount")];
                    (form::error(v, "amount"))
                }
                @for (position, (line, left)) in &lines {
                    @let name = units_field(*position);
                    label { span { (text!(v, "console-refund-units", name = line.full_name(), left = *left)) }
                        (form::count_input(v, &name, value(&name)))
                    }
                }
                @if !lines.is_empty() {
                    label { span { (text!(v, "console-refund-restock")) }
                        select name="restock" aria-invalid=[form::is_invalid(v, "restock")] {
                            option value="" { "–" }
                            @for restocks in [true, false] {
                                @let text = restocks.to_string();
                                option value=(text) selected[value("restock") == text] { (choice(restocks)) }
                            }
                        }
                        (form::error(v, "restock"))
                    }
                }
                (Field("reason", Kind::Text).input(v, value("reason"), false))
            }
            button { (text!(v, "console-refund-review")) }
        }
    }
}

/// Handles an order's refund form: asks for confirmation, then refunds. Shows the form again if the
/// input is refused or the order has changed.
pub(super) async fn submit(v: &Visit, id: &str) -> Result<Page, PageError> {
    let order = load(v, id).await?;
    let title = text!(v, "console-action-refund");
    let again = |order: &OrderBody| refund_form(v, order, &json!(v.form()), &conflict::seen(order));
    if !is_confirmed(v) && conflict::is_stale(v, &order) {
        return conflict::page(v, &title, again).await;
    }
    match refund(v, &order).await {
        Err(error) if conflict::is_conflict(v, &error) => conflict::page(v, &title, again).await,
        Err(PageError::Refused(problem))
            if matches!(problem.status, 409 | 422) || problem.code == Code::RefundLimitExceeded =>
        {
            let form = || refund_form(v, &order, &json!(v.form()), &conflict::still_seen(v));
            Ok(redisplay(v, &title, &problem, form))
        }
        page => page,
    }
}

/// Shows a preview of the submitted refund, or sends it to the API once staff have confirmed.
async fn refund(v: &Visit, order: &OrderBody) -> Result<Page, PageError> {
    let amount = entered_amount(v, order)?;
    let units = entered_units(v, order)?;
    let restock = form::flag(v, "restock").map_err(|why| invalid(v, "restock", why))?;
    if !is_confirmed(v) {
        let surplus = order.payment.surplus.as_ref().filter(|it| Some(it.amount) == amount);
        if let Some(surplus) = surplus.filter(|_| units.iter().all(|it| *it == 0)) {
            let note = text!(v, "console-refund-is-surplus", amount = money(v, surplus));
            return Ok(doubts::page(v, order, &[note]));
        }
        return Ok(preview(v, order, amount, units, restock)?.page(v));
    }
    let lines = Some(order_lines::named(order, &units)).filter(|lines| !lines.is_empty());
    // Send the amount that the confirmation page showed, instead of letting the API compute it from the
    // units. The computed amount depends on the order's other refunds, and another one may have been
    // made since the preview.
    let shown = form::hidden_number::<i64>(v, SHOWN_AMOUNT)?;
    let shown = shown.filter(|shown| lines.is_some() && *shown > 0);
    let amount = amount.or(shown);
    let reason = v.optional_form_value("reason");
    let request = op::refund_order(&order.id, &NewRefund { amount, lines, restock, reason });
    v.submit(conflict::guarded(v, request)).await?;
    Ok(Page::Redirect(path_of(order)))
}

/// Validates a refund, and computes its amount, its units and whether they are restocked.
fn preview<'o>(
    v: &Visit,
    order: &'o OrderBody,
    amount: Option<i64>,
    mut units: Vec<u32>,
    restock: Option<bool>,
) -> Result<Preview<'o>, PageError> {
    let all = units_left(order);
    let left = &order.payment.refundable;
    if let Some(line) = units.iter().zip(&all).position(|(asked, left)| asked > left) {
        return Err(invalid_units(v, order, line));
    }
    if amount.is_none() && units.iter().all(|units| *units == 0) {
        // Staff entered neither an amount nor units, which refunds everything that is left.
        units.clone_from(&all);
    }
    let amount = amount.unwrap_or_else(|| amount_for(order, &units));
    if amount > left.amount {
        let detail = text!(v, "console-refund-too-much", left = money(v, left));
        return Err(invalid(v, "amount", detail));
    }
    let keeps_units = units.iter().any(|it| *it > 0);
    if order.status == OrderStatus::Paid && amount > 0 && amount == left.amount && !keeps_units {
        // A full refund covers all units, so that none is shipped after its money was given back.
        units = all;
    }
    if restock.is_none() && v.form().contains_key("restock") && units.iter().any(|it| *it > 0) {
        return Err(invalid(v, "restock", text!(v, "field-choice")));
    }
    // By default, the units that never left the shop go back into stock.
    let is_here = |line: &LineBody| {
        let is_kept =
            line.no_shipping && order.status != OrderStatus::Confirmed && !order.handed_over;
        !line.handed_over && (order.status == OrderStatus::Paid || is_kept)
    };
    let is_back = !v.shop.level.has(Feature::AskedRestocks)
        && matches!(order.status, OrderStatus::Delivered | OrderStatus::ReturnRequested)
        && order.arrived;
    let refunded = order.lines.iter().zip(&units).filter(|(_, units)| **units > 0);
    let mut each = refunded.map(|(line, _)| restock.unwrap_or_else(|| is_back || is_here(line)));
    let restocks = each.next().filter(|first| each.all(|it| it == *first));
    Ok(Preview { order, amount, units, restocks })
}

/// Parses the form's refund amount into minor units, or returns `None` if it is blank. Fails if it
/// is invalid, zero or not in the order's currency.
fn entered_amount(v: &Visit, order: &OrderBody) -> Result<Option<i64>, PageError> {
    let typed = v.form_value("amount");
    let currency = &order.total.currency;
    if typed.is_empty() {
        return Ok(None);
    }
    let price =
        decimal::price(v, typed, Some(currency)).map_err(|why| invalid(v, "amount", why))?;
    if price.amount == 0 || price.currency != *currency {
        let example = decimal::example(currency);
        return Err(invalid(
            v,
            "amount",
            text!(v, "console-refund-invalid-amount", example = example),
        ));
    }
    Ok(Some(price.amount))
}

/// Reads from the form how many units of each order line to refund. An invalid field is an error,
/// because treating it as empty would refund everything.
fn entered_units(v: &Visit, order: &OrderBody) -> Result<Vec<u32>, PageError> {
    let typed: Vec<_> = (0..order.lines.len()).map(|at| v.form_value(&units_field(at))).collect();
    let read = |(line, text): (usize, &&str)| match *text {
        "" => Ok(0),
        text => number::count_as::<u32>(text).map_err(|_| invalid_units(v, order, line)),
    };
    let units = typed.iter().enumerate().map(read).collect::<Result<Vec<_>, _>>()?;
    // Refuse "0 units" without an amount too, because that would also refund everything.
    let names_nothing = v.form_value("amount").is_empty() && units.iter().all(|units| *units == 0);
    match typed.iter().position(|text| !text.is_empty()) {
        Some(line) if names_nothing => Err(invalid_units(v, order, line)),
        _ => Ok(units),
    }
}

fn invalid_units(v: &Visit, order: &OrderBody, line: usize) -> PageError {
    let left = units_left(order).get(line).copied().unwrap_or_default();
    invalid(v, &format!("units/{line}"), text!(v, "console-refund-invalid-units", left = left))
}
