//! What an order costs: its lines, shipping, the total, and the tax in it.

use firstcome_api_types::order::OrderBody;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::words::OrderStatus;
use firstcome_i18n::text;
use maud::{Html, html};

use super::{has_parcel, is_unshipped, units_left};
use crate::format::{is_ahead, money};
use crate::store::buy::times;
use crate::store::{shipping, terms};
use crate::visit::Visit;
use crate::{picture, url};

/// Renders the table of an order's lines and costs, as shown on the order's page, at checkout and on the
/// receipt.
pub(in crate::store) fn table(v: &Visit, order: &OrderBody) -> Html {
    let is_fee_open = order.address_required && !v.shop.details.shipping.is_empty();
    let taxes = if order.payment.waived.is_some() { &order.paid_taxes } else { &order.taxes };
    let row = |label: String, value: String| {
        html! { tr { th scope="row" { (label) } td { (value) } } }
    };
    html! {
        table.lines {
            tbody {
                @for line in &order.lines {
                    tr {
                        th scope="row" {
                            @if let Some(url) = &line.image_url { img src=(picture::thumbnail(url)) alt="" loading="lazy"; }
                            a href=(url::page_of(line.sale_id.as_ref().unwrap_or(&line.product_id))) { (line.name) }
                            @if !line.options.is_empty() { span.options { (options_text(&line.options)) } }
                            span.term { (line.quantity) " × " (money(v, &line.unit_price)) }
                            (terms::of_line(v, line, is_unshipped(order)))
                            @if line.refunded_quantity > 0 {
                                span.term { (text!(v, "order-units-refunded", count = line.refunded_quantity)) }
                            }
                        }
                        td { (money(v, &times(&line.unit_price, line.quantity))) }
                    }
                }
            }
            tfoot {
                @if has_parcel(order) || order.shipping.amount > 0 {
                    (row(text!(v, "order-subtotal"), money(v, &order.subtotal)))
                    @if is_fee_open { (row(text!(v, "costs-shipping"), text!(v, "order-fee-follows"))) }
                    @else { (row(text!(v, "costs-shipping"), shipping::fee_text(v, &order.shipping))) }
                }
                tr.total {
                    th scope="row" {
                        @if is_fee_open { (text!(v, "order-total-before-shipping")) }
                        @else { (text!(v, "order-total")) }
                    }
                    td { (money(v, &order.total)) }
                }
                @if let Some(waived) = &order.payment.waived { (row(text!(v, "order-waived"), money(v, waived))) }
                @if order.plus_tax { tr.hint { th scope="row" colspan="2" { (text!(v, "elsewhere-plus-tax")) } } }
                @for tax in taxes {
                    @let rate = v.locale.percent(tax.basis_points);
                    tr.hint {
                        th scope="row" {
                            @if tax.gross == order.total { (text!(v, "costs-includes-tax", rate = rate)) }
                            @else { (text!(v, "order-tax-in", rate = rate, gross = money(v, &tax.gross))) }
                        }
                        td { (money(v, &tax.amount)) }
                    }
                }
                @if let Some(missing) = &order.payment.missing { (row(text!(v, "order-missing"), money(v, missing))) }
            }
        }
    }
}

/// Renders the pick-up instructions for an order's items, until the items have been handed over.
pub(in crate::store) fn pick_up(v: &Visit, order: &OrderBody) -> Html {
    let has_parcel_left = matches!(
        order.status,
        OrderStatus::Shipping | OrderStatus::Delivered | OrderStatus::Confirmed
    ) && !order.handed_over;
    let is_awaited = is_unshipped(order) || has_parcel_left || order.status_assumed;
    let mut places = Vec::new();
    for line in order.lines.iter().filter(|it| is_awaited && !it.handed_over && units_left(it) > 0)
    {
        if let Some(place) = &line.pickup_instructions
            && !places.contains(&place)
        {
            places.push(place);
        }
    }
    html! { @for place in places { p.instructions { strong { (text!(v, "order-pickup")) } br; (place) } } }
}

/// Returns the order's total as text, including the shipping fee, and on a second line a pre-order's
/// shipping date. Phones show this above the payment buttons, which may cover the table of costs.
pub(in crate::store) fn total_text(v: &Visit, order: &OrderBody) -> String {
    let total = money(v, &order.total);
    let sum = if order.shipping.amount > 0 {
        text!(v, "order-total-with-shipping", total = total, fee = money(v, &order.shipping))
    } else {
        format!("{}: {total}", text!(v, "order-total"))
    };
    let parcel = order.lines.iter().filter(|line| !line.no_shipping);
    match parcel.filter_map(|line| line.ships_from.as_deref()).max() {
        Some(day) if is_ahead(v, day) => {
            format!("{sum}\n{}", text!(v, "terms-ships-from", date = v.locale.calendar_date(day)))
        }
        Some(_) | None => sum,
    }
}
