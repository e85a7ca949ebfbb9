//! The order page for staff.

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::audit::OrderRevealBody;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::payment::ExternalBody;
use firstcome_api_types::words::{LinkState, OrderAction, OrderStatus};
use firstcome_i18n::text;
use maud::{Markup, html};
use serde_json::json;

use super::order_lookup::{load, path_of};
use super::{
    action, attention, cell, conflict, customers, exchange, history, link, order_address, orders,
    payments, refund, return_receipt, table, test_mark, transfers,
};
use crate::error::PageError;
use crate::form;
use crate::format::{address_lines, exact_time, last_moment, money, time};
use crate::order_lines::has_parcel;
use crate::page::Page;
use crate::url;
use crate::visit::Visit;
use crate::words::{badge, word};

/// The actions that have a button at the top of the page, the most common first. The others have theirs
/// beside the facts that they are about.
const STEPS: [OrderAction; 16] = [
    OrderAction::Settle,
    OrderAction::Deliver,
    OrderAction::Ship,
    OrderAction::CorrectShipment,
    OrderAction::Extend,
    OrderAction::ReceiveReturn,
    OrderAction::RejectReturn,
    OrderAction::Reinstate,
    OrderAction::Cancel,
    OrderAction::Refund,
    OrderAction::RecordTransfer,
    OrderAction::Waive,
    OrderAction::Withdraw,
    OrderAction::SetAddress,
    OrderAction::Redirect,
    OrderAction::Unpack,
];

/// Shows the console page of the order whose id or number is `name`, with its history and actions.
/// `revealed` holds the address if staff have just asked to see it.
pub(super) async fn show(
    v: &Visit,
    name: &str,
    revealed: Option<OrderRevealBody>,
) -> Result<Page, PageError> {
    let order = load(v, name).await?;
    let history = history::of(v, &order).await?;
    let money_facts = payments::of(v, &order).await?;
    // Skip the second reveal if staff gave a reason: the audit log already has their entry.
    let unrevealed = if revealed.is_some() { &[] } else { std::slice::from_ref(&order) };
    let (customers, notice) = customers::of(v, unrevealed).await?;
    let customer = customers.first();
    let address = revealed.as_ref().map(|it| &it.address).or(customer.map(|it| &it.address));
    let (is_revealed, address) = (address.is_some(), address.and_then(Option::as_ref));
    let title = match &order.number {
        Some(number) => text!(v, "console-order-title", number = number),
        None => word(v, "order"),
    };
    let body = html! {
        p.facts {
            (badge(v, &order.status)) (orders::stage_mark(v, &order)) (test_mark(v, order.test))
            @if order.number.is_none() { code { (order.id) } }
            (time(v, &order.placed_at))
            a href={ "/console/orders?q=" (order.customer_id) } { (text!(v, "console-orders-by-customer")) }
        }
        @if order.test { p.waiting { (text!(v, "console-order-test")) } }
        @if order.status_assumed { p.waiting { (text!(v, "console-order-assumed-note")) } }
        @if order.address_required { p.waiting { (text!(v, "console-order-address-required")) } }
        @if let Some(id) = order.reinstated_as.as_deref().filter(|_| !order.external) {
            p.waiting { (text!(v, "console-order-reinstated")) " " (link(v, id)) }
        }
        @if order.status == OrderStatus::Expired && order.reinstated_as.is_none() && !order.allows(&OrderAction::Reinstate) && v.may(op::reinstate_order::OPERATION) {
            p.hint { (text!(v, "console-order-not-reinstatable")) }
        }
        @if let Some(it) = &order.payment.external {
            @let (shop, number) = (it.shop.as_deref().unwrap_or_default(), it.number.as_deref().unwrap_or("–"));
            @let state = match &it.hold {
                Some(hold) => format!("hold-{hold}"),
                None if is_held_back(it) => "flagged".to_owned(),
                None => it.state.to_string(),
            };
            p { (text!(v, "console-elsewhere", shop = shop, number = number, state = word(v, format!("link-{state}")))) }
            @if let Some(total) = it.total.as_ref().filter(|it| it.amount != order.total.amount) {
                p { (text!(v, "console-elsewhere-total", there = money(v, total), here = money(v, &order.total))) }
            }
        }
        (attention::notices(v, &order))
        (notice)
        div.steps {
            (steps(v, &order, address))
            @if customer.is_none() { (action::button_with(v, &format!("orders/{}/reveals", order.id), &path_of(&order), &html! {})) }
        }
        @if is_revealed {
            div.customer {
                // Without an account, the name is that of the recipient.
                @if let Some(customer) = customer.filter(|it| it.email.is_some()) { p { (customers::name(customer)) } }
                @match address {
                    Some(address) => (address_lines(v, address)),
                    None => p.hint { (text!(v, "console-orders-no-address")) },
                }
            }
        }
        dl.figures {
            div { dt { (word(v, "total")) } dd { (money(v, &order.total)) } }
            div { dt { (word(v, "payment")) } dd { (word(v, &order.payment.status)) } }
            @if let Some(missing) = &order.payment.missing { div { dt { (word(v, "missing")) } dd { (money(v, missing)) } } }
            @if let Some(owed) = &order.payment.owed_back { div { dt { (word(v, "owed_back")) } dd { (money(v, owed)) } } }
            @if order.payment.refunded.amount > 0 {
                div { dt { (word(v, "refunded")) } dd { (money(v, &order.payment.refunded)) } }
            }
        }
        (facts(v, &order))
        (lines(v, &order))
        (sums(v, &order))
        (attention::withdrawals(v, &order))
        (money_facts)
        (history)
    };
    Ok(super::titled(&title, &body))
}

/// Submits the audited request to reveal an order's address, and shows the order's page with it.
pub(super) async fn reveal(v: &Visit, id: &str) -> Result<Page, PageError> {
    let path = format!("orders/{id}/reveals");
    match action::send(v, &path).await {
        Ok(revealed) => show(v, id, Some(revealed)).await,
        Err(error) => action::redisplay(v, &path, error),
    }
}

/// Checks whether a payment in the external shop is on hold because it was late or had a different
/// total. That shop then reports the order as open.
fn is_held_back(it: &ExternalBody) -> bool {
    it.state == LinkState::Open && (it.paid_late || it.total_differs)
}

/// Renders a button for each action that the rules allow on the order, such as shipping, canceling or
/// refunding it. It leaves out those that are of no use for this order. `address` prefills the address form.
fn steps(v: &Visit, order: &OrderBody, address: Option<&DeliveryAddress>) -> Markup {
    let was_shipped =
        order.lines.iter().any(|line| !line.no_shipping) || order.tracking_no.is_some();
    let delivery =
        if order.status == OrderStatus::Paid { "deliveries/handover" } else { "deliveries" };
    let button = |step: &str| {
        let values = json!({ "tracking_no": order.tracking_no, "carrier": order.carrier, "currency": order.total.currency });
        let has_amount = step.starts_with("settlements") || step.starts_with("transfers");
        let given = html! { (conflict::seen(order)) @if has_amount { (form::hidden("currency", &order.total.currency)) } };
        action::render(v, &format!("orders/{}/{step}", order.id), &path_of(order), &given, &values)
    };
    let of = |action: &OrderAction| match action {
        OrderAction::Settle => button("settlements"),
        OrderAction::Deliver => button(delivery),
        OrderAction::Ship => button("shipments"),
        OrderAction::CorrectShipment if was_shipped => button("shipments/correction"),
        OrderAction::Extend => button("extensions"),
        OrderAction::ReceiveReturn => {
            html! { (button("return-receipts")) (return_receipt::button(v, order)) }
        }
        OrderAction::RejectReturn => button("return-rejections"),
        OrderAction::Reinstate => button("reinstatements"),
        OrderAction::Cancel => button("cancellations"),
        OrderAction::Refund => refund::button(v, order),
        OrderAction::RecordTransfer => transfers::step(v, order).map(button).unwrap_or_default(),
        OrderAction::Waive => button("waivers"),
        OrderAction::Withdraw => button("withdrawals"),
        OrderAction::SetAddress | OrderAction::Redirect if has_parcel(order) => {
            order_address::button(v, order, address)
        }
        OrderAction::Unpack => button("unpackings"),
        _ => html! {},
    };
    let offered = STEPS.iter().filter(|it| order.allows(it));
    if !order.allows(&OrderAction::Settle) || of(&OrderAction::RecordTransfer).0.is_empty() {
        return html! { @for action in offered { (of(action)) } };
    }
    // Recording a transfer is the usual way to mark an order as paid, so it takes that button's place.
    let others =
        offered.filter(|it| !matches!(it, OrderAction::Settle | OrderAction::RecordTransfer));
    html! {
        (of(&OrderAction::RecordTransfer))
        @for action in others { (of(action)) }
        (super::unfolding(&text!(v, "console-sale-more"), &html! { div.steps { (of(&OrderAction::Settle)) } }))
    }
}

/// Renders the details of an order's payment, shipment and return.
fn facts(v: &Visit, order: &OrderBody) -> Markup {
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
        ("reinstates", order.reinstates.as_deref().map(|id| link(v, id))),
        ("reinstated_as", order.reinstated_as.as_deref().map(|id| link(v, id))),
    ];
    html! {
        dl.pairs { @for (name, value) in facts {
            @if let Some(value) = value { dt { (word(v, name)) } dd { (value) } }
        } }
    }
}

fn lines(v: &Visit, order: &OrderBody) -> Markup {
    let rows = order.lines.iter().map(|line| {
        [
            html! {
                a.inline href={ "/console" (url::page_of(line.sale_id.as_ref().unwrap_or(&line.product_id))) } { (line.full_name()) }
                @if let Some(sku) = &line.sku { " " code { (sku) } }
                @if line.no_shipping { " " small { "· " (word(v, "no_shipping")) } }
                @if !line.returnable { " " small { "· " (word(v, "not_returnable")) } }
                @if let Some(day) = &line.ships_from { " " small { "· " (text!(v, "console-ships-from", day = day)) } }
                @if line.called_off { " " (badge(v, "called_off")) }
                @if line.returning_quantity > 0 { " · " strong { (text!(v, "order-returning", count = line.returning_quantity)) } }
                (exchange::link(v, order, line))
            },
            cell(line.quantity),
            cell(line.refunded_quantity),
            cell(money(v, &line.unit_price)),
        ]
    });
    table(v, ["items", "units", "refunded_quantity", "price"], rows)
}

/// Renders the breakdown of the total, and the tax that it includes.
fn sums(v: &Visit, order: &OrderBody) -> Markup {
    html! {
        dl.pairs.sums {
            dt { (word(v, "subtotal")) } dd { (money(v, &order.subtotal)) }
            dt { (word(v, "shipping_fee")) } dd { (money(v, &order.shipping)) }
            dt { strong { (word(v, "total")) } } dd { strong { (money(v, &order.total)) } }
            @for tax in order.taxes.iter().filter(|tax| tax.basis_points > 0) {
                dt { (text!(v, "console-tax-included", rate = v.locale.percent(tax.basis_points))) }
                dd { (money(v, &tax.amount)) }
            }
            @if order.refunded_tax.amount > 0 { dt { (word(v, "refunded_tax")) } dd { (money(v, &order.refunded_tax)) } }
        }
    }
}
