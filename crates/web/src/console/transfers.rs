//! The bank transfers of an order, and the forms that record a transfer, reverse one, or waive the
//! unpaid remainder.

use firstcome_api_types::order::OrderBody;
use firstcome_api_types::transfer::TransferBody;
use firstcome_api_types::words::OrderAction;
use maud::{Html, html};
use serde_json::json;

use super::order_lookup::path_of;
use super::parts::{cell, or_dash, table};
use super::{action, conflict};
use crate::form::hidden;
use crate::format::{money, time};
use crate::visit::Visit;
use crate::words::word;

/// Returns the URL suffix, such as `transfers`, of the form with which staff record money received for
/// this order. Returns `None` if the order was paid without a bank transfer and cannot be paid by one.
pub(super) fn step(order: &OrderBody) -> Option<&'static str> {
    if order.paid_at.is_some() && !order.transfer_possible && order.payment.transfers.is_empty() {
        None
    } else if order.reason.is_some() && order.reinstated_as.is_none() {
        // The order has already ended, for example by expiring. Money that arrives now either pays for a
        // replacement order or must be refunded.
        Some("transfers/late")
    } else {
        Some("transfers")
    }
}

/// Renders a table of the bank transfers recorded for an order, or nothing if there are none. Adds
/// a button for reversing one, if that is possible.
pub(super) fn section(v: &Visit, order: &OrderBody, transfers: &[TransferBody]) -> Html {
    let rows = transfers.iter().map(|it| {
        let status = cell(word(v, format!("transfer.{}", it.status)));
        [
            cell(it.number),
            time(v, &it.received_at),
            cell(money(v, &it.amount)),
            or_dash(it.reference.as_ref()),
            status,
        ]
    });
    let path = format!("orders/{}/transfer-reversals", order.id);
    let currency = &order.total.currency;
    let given = html! { (conflict::seen(order)) (hidden("currency", currency)) };
    html! {
        @if !transfers.is_empty() { section.box {
            h2 { (word(v, "transfers")) }
            (table(v, ["number", "received_at", "amount", "reference", "status"], rows))
            @if order.allows(&OrderAction::ReverseTransfer) {
                div.steps { (action::render(v, &path, &path_of(order), &given, &json!({ "currency": currency }))) }
            }
        } }
    }
}
