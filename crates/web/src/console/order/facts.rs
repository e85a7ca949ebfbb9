//! What the order page shows: the goods, the money, and the dates.

use firstcome_api_types::order::{LineBody, OrderBody};
use firstcome_api_types::words::OrderStatus;
use firstcome_i18n::text;
use maud::{Html, html};

use crate::console::exchange;
use crate::console::parts::{Titles, cell};
use crate::format::{exact_time, last_moment, money};
use crate::order_lines::units_left;
use crate::visit::Visit;
use crate::words::{badge, word};
use crate::{picture, url};

/// Renders the order's lines with their pictures.
pub(super) fn goods(v: &Visit, order: &OrderBody) -> Html {
    html! { ul.goods { @for line in &order.lines { li { (good(v, order, line)) } } } }
}

fn good(v: &Visit, order: &OrderBody, line: &LineBody) -> Html {
    html! {
        span.picture { @if let Some(url) = &line.image_url { img src=(picture::thumbnail(url)) alt=""; } }
        div {
            a href={ "/console" (url::page_of(line.sale_id.as_ref().unwrap_or(&line.product_id))) } { (line.full_name()) }
            @if line.called_off { " " (badge(v, "called_off")) }
            div.hint {
                (money(v, &line.unit_price))
                @if let Some(sku) = &line.sku { " · " code { (sku) } }
                @if line.no_shipping { " · " (word(v, "no_shipping")) }
                @if line.handed_over { " · " strong { (text!(v, "console-line-handed-over")) } }
                @if !line.returnable { " · " (word(v, "not_returnable")) }
                @if let Some(day) = &line.ships_from { " · " (text!(v, "console-ships-from", day = v.locale.calendar_date(day))) }
                @if line.refunded_quantity > 0 { " · " (text!(v, "console-order-refunded-units", count = line.refunded_quantity, total = line.quantity)) }
                @if line.returning_quantity > 0 { " · " strong { (text!(v, "order-returning", count = line.returning_quantity)) } }
                (exchange::link(v, order, line))
                @if let Some(place) = &line.pickup_instructions { br; (word(v, "pickup_instructions")) ": " (place) }
            }
        }
        strong { "× " (units_left(line)) }
    }
}

/// Renders the breakdown of an order's total, the tax included, and the amounts that are still unpaid,
/// already refunded or owed to the buyer.
pub(super) fn sums(v: &Visit, order: &OrderBody) -> Html {
    let payment = &order.payment;
    html! {
        dl.pairs.sums {
            dt { (word(v, "subtotal")) } dd { (money(v, &order.subtotal)) }
            dt { (word(v, "shipping_fee")) } dd { (money(v, &order.shipping)) }
            dt { strong { (word(v, "total")) } } dd { strong { (money(v, &order.total)) } }
            @for tax in order.taxes.iter().filter(|tax| tax.basis_points > 0) {
                dt { (text!(v, "console-tax-included", rate = v.locale.percent(tax.basis_points))) }
                dd { (money(v, &tax.amount)) }
            }
            dt { (word(v, "payment")) } dd { (word(v, &payment.status)) }
            @if let Some(missing) = &payment.missing { dt { strong { (word(v, "missing")) } } dd { strong { (money(v, missing)) } } }
            @if payment.refunded.amount > 0 { dt { (word(v, "refunded")) } dd { (money(v, &payment.refunded)) } }
            @if order.refunded_tax.amount > 0 { dt { (word(v, "refunded_tax")) } dd { (money(v, &order.refunded_tax)) } }
            @if let Some(owed) = &payment.owed_back { dt { strong { (word(v, "owed_back")) } } dd { strong { (money(v, owed)) } } }
        }
    }
}

/// Renders the details of an order's payment, shipment and return.
pub(super) fn details(v: &Visit, order: &OrderBody, titles: &Titles) -> Html {
    let pay_by = order.pay_by.as_deref().filter(|_| order.status == OrderStatus::PaymentPending);
    let at = |time: Option<&String>| time.map(|it| exact_time(v, it));
    let facts = [
        ("pay_by", pay_by.map(|at| exact_time(v, at))),
        ("bound_at", at(order.bound_at.as_ref().filter(|it| **it != order.placed_at))),
        ("paid_at", at(order.paid_at.as_ref())),
        ("packed_at", at(order.packed_at.as_ref())),
        ("shipped_at", at(order.shipped_at.as_ref())),
        ("delivered_at", at(order.delivered_at.as_ref())),
        ("readdressed_at", at(order.readdressed_at.as_ref())),
        (
            "amount_paid",
            order
                .payment
                .captures
                .first()
                .filter(|it| it.amount != order.total && order.paid_at.is_some())
                .map(|it| cell(money(v, &it.amount))),
        ),
        ("tax_country", order.tax_country.as_ref().map(|it| cell(v.locale.country(it)))),
        ("provider", order.payment.provider.as_ref().map(|it| cell(it.as_str()))),
        ("carrier", order.carrier.as_ref().map(cell)),
        ("tracking_no", order.tracking_no.as_ref().map(|number| html! { code { (number) } })),
        (
            "returnable_until",
            order.returnable_until.as_deref().map(|at| {
                if order.withdrawal_period.is_some() {
                    last_moment(v, at)
                } else {
                    exact_time(v, at)
                }
            }),
        ),
        ("return_rejection", order.return_rejection.as_ref().map(cell)),
        (
            "cancellation_rejection",
            order
                .cancellation_request
                .as_ref()
                .and_then(|it| it.decision.as_ref()?.reason.as_ref())
                .map(cell),
        ),
        ("reinstates", order.reinstates.as_deref().map(|id| titles.link(v, id))),
        ("reinstated_as", order.reinstated_as.as_deref().map(|id| titles.link(v, id))),
    ];
    let known: Vec<_> =
        facts.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    html! { @if !known.is_empty() { dl.pairs { @for (name, value) in known { dt { (word(v, name)) } dd { (value) } } } } }
}
