//! Orders as the rows of a table.

use firstcome_api_types::audit::OrderCustomerBody;
use firstcome_api_types::order::{LineBody, OrderBody};
use firstcome_i18n::text;
use maud::{Html, html};

use super::parts::{cell, or_dash, table};
use super::{customers, test_mark};
use crate::format::{money, time};
use crate::order_lines::units_left;
use crate::visit::Visit;
use crate::words::{badge, word};

/// The name prefix of the checkbox that selects an order. The order's id follows the prefix, and the
/// checkbox's value is the order's version.
pub(super) const SELECTED: &str = "order.";

/// Renders a table of orders, with a column for their customers if any are given. With `is_selectable`, each
/// has a checkbox.
pub(super) fn rows(
    v: &Visit,
    orders: &[OrderBody],
    customers: &[OrderCustomerBody],
    is_selectable: bool,
) -> Html {
    let rows = orders.iter().map(|order| {
        let customer = customers.iter().find(|it| it.order_id == order.id);
        [
            html! { span.pick {
                @if is_selectable {
                    input type="checkbox" name={ (SELECTED) (order.id) } value=(order.version)
                        aria-label=(text!(v, "console-order-title", number = order.name()));
                }
                a href={ "/console/orders/" (order.id) } { code { (order.name()) } }
            } },
            or_dash(customer.map(customers::name)),
            html! {
                @for line in &order.lines { span.item { (item(order, line)) } }
                @if let Some(note) = &order.staff_note { small.note { (note) } }
            },
            marks(v, order),
            time(v, &order.placed_at),
            cell(money(v, &order.total)),
        ]
    });
    let customer = if customers.is_empty() { "" } else { "customer" };
    html! { div.order-list { (table(v, ["order", customer, "items", "status", "time", "total"], rows)) } }
}

/// Renders an order line with its unrefunded quantity, or with its original quantity if the whole order
/// was refunded.
fn item(order: &OrderBody, line: &LineBody) -> Html {
    let is_all_refunded = order.lines.iter().all(|line| units_left(line) == 0);
    html! {
        @if is_all_refunded { (line.full_name()) " × " (line.quantity) }
        @else if units_left(line) == 0 { del { (line.full_name()) } }
        @else { (line.full_name()) " × " (units_left(line)) }
    }
}

/// Renders an order's badges: its status, details such as "only reserved" or "being packed", and any
/// reasons why it needs attention from staff.
pub(super) fn marks(v: &Visit, order: &OrderBody) -> Html {
    html! {
        (badge(v, &order.status))
        @if order.reservation { " " (badge(v, "only_reserved")) }
        @if order.packed_at.is_some() { " " (badge(v, "being_packed")) }
        (test_mark(v, order.test))
        @for it in &order.attention { " " span.state.is-failed { (word(v, format!("attention.{it}"))) } }
    }
}
