//! The actions of the order page: the next step as its main button, and all others in a menu.

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::words::{OrderAction, OrderStatus};
use firstcome_i18n::text;
use maud::{Html, html};
use serde_json::{Value, json};

use crate::console::order_lookup::path_of;
use crate::console::{
    action, batch, conflict, decimal, order_address, refund, return_receipt, transfers,
};
use crate::form;
use crate::markup;
use crate::order_lines::has_parcel;
use crate::visit::Visit;

/// The actions in the order page's menu, in display order. All other actions have their buttons next to
/// the details that they concern.
const STEPS: [OrderAction; 17] = [
    OrderAction::Ship,
    OrderAction::Deliver,
    OrderAction::HandOver,
    OrderAction::CorrectShipment,
    OrderAction::ReceiveReturn,
    OrderAction::RejectReturn,
    OrderAction::Reinstate,
    OrderAction::Extend,
    OrderAction::SetAddress,
    OrderAction::Redirect,
    OrderAction::Unpack,
    OrderAction::RecordTransfer,
    OrderAction::Settle,
    OrderAction::Waive,
    OrderAction::Withdraw,
    OrderAction::Refund,
    OrderAction::Cancel,
];

/// Renders an order page's main action button and its menu of other actions, offering only actions that
/// the order currently allows. `address` prefills the form for changing the address.
pub(super) fn render(
    v: &Visit,
    order: &OrderBody,
    address: Option<&DeliveryAddress>,
) -> (Html, Html) {
    let allowed = STEPS.iter().filter(|action| order.allows(action));
    let mut buttons: Vec<_> =
        allowed.map(|action| (action, button(v, order, action, address))).collect();
    buttons.retain(|(_, button)| !markup::is_empty(button));
    let next = next_steps(order)
        .iter()
        .find_map(|next| buttons.iter().position(|(action, _)| *action == next));
    let main = next.map_or_default(|at| buttons.remove(at).1);
    let can_print =
        order.status == OrderStatus::Paid && has_parcel(order) && order.allows(&OrderAction::Ship);
    let menu = html! {
        @if can_print { (batch::print_one_button(v, &order.id, order.version)) }
        @if order.allows(&OrderAction::ReceiveReturn) { (return_receipt::button(v, order)) }
        @for (_, button) in buttons { (button) }
    };
    (main, menu)
}

/// Returns what staff usually do next with an order in this status, the most common first.
const fn next_steps(order: &OrderBody) -> &'static [OrderAction] {
    match order.status {
        OrderStatus::PaymentPending => &[OrderAction::RecordTransfer, OrderAction::Settle],
        OrderStatus::Paid => &[OrderAction::Deliver, OrderAction::Ship],
        OrderStatus::Shipping => &[OrderAction::Deliver],
        OrderStatus::ReturnRequested => &[OrderAction::ReceiveReturn],
        OrderStatus::Delivered | OrderStatus::Confirmed => &[OrderAction::HandOver],
        OrderStatus::Expired => &[OrderAction::Reinstate],
        _ => &[],
    }
}

fn button(
    v: &Visit,
    order: &OrderBody,
    action: &OrderAction,
    address: Option<&DeliveryAddress>,
) -> Html {
    let was_shipped =
        order.lines.iter().any(|line| !line.no_shipping) || order.tracking_no.is_some();
    let step = match action {
        OrderAction::RecordTransfer => return transfer_button(v, order),
        OrderAction::Refund => return refund::button(v, order),
        OrderAction::SetAddress | OrderAction::Redirect if has_parcel(order) => {
            return order_address::button(v, order, address);
        }
        OrderAction::Settle => "settlements",
        OrderAction::Deliver if order.status == OrderStatus::Paid => "deliveries/handover",
        OrderAction::Deliver => "deliveries",
        OrderAction::HandOver => "handovers",
        OrderAction::Ship if has_parcel(order) => "shipments",
        OrderAction::CorrectShipment if was_shipped => "shipments/correction",
        OrderAction::Extend => "extensions",
        OrderAction::ReceiveReturn => "return-receipts",
        OrderAction::RejectReturn => "return-rejections",
        OrderAction::Reinstate => "reinstatements",
        OrderAction::Cancel => "cancellations",
        OrderAction::Waive => "waivers",
        OrderAction::Withdraw => "withdrawals",
        OrderAction::Unpack => "unpackings",
        _ => return html! {},
    };
    let values = json!({ "tracking_no": order.tracking_no, "carrier": order.carrier, "currency": order.total.currency });
    action::render(
        v,
        &format!("orders/{}/{step}", order.id),
        &path_of(order),
        &given(order),
        &values,
    )
}

/// Renders the button that records a bank transfer for an order. If the order is unpaid, the form is
/// prefilled with the amount due.
fn transfer_button(v: &Visit, order: &OrderBody) -> Html {
    let Some(step) = transfers::step(order) else { return html! {} };
    let path = format!("orders/{}/{step}", order.id);
    let mut values = json!({ "currency": order.total.currency });
    if step == "transfers" && order.paid_at.is_some() {
        let texts =
            (text!(v, "console-transfer-further"), text!(v, "console-transfer-further-note"));
        return action::render_as(v, texts, &path, &path_of(order), &given(order), &values);
    }
    if order.status == OrderStatus::PaymentPending {
        let due = order.payment.missing.as_ref().unwrap_or(&order.total);
        values["amount"] = Value::from(decimal::price_text(due));
    }
    action::render(v, &path, &path_of(order), &given(order), &values)
}

fn given(order: &OrderBody) -> Html {
    html! { (conflict::seen(order)) (form::hidden("currency", &order.total.currency)) }
}
