//! The bank transfers of an order, and the forms that record, reverse or waive.

use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::transfer::TransferBody;
use firstcome_api_types::words::{OrderEnd, OrderStatus, TransferStatus};
use maud::{Markup, html};
use serde_json::json;

use super::order_lookup::path_of;
use super::{action, cell, conflict, or_dash, table};
use crate::form::hidden;
use crate::format::{money, time};
use crate::visit::Visit;
use crate::words::word;

/// Returns the console actions for recording a transfer or a late payment for this order, or
/// waiving what is missing, as suffixes of the order's path. There are none for an external or free
/// order, or for a paid one for which no transfer is expected or recorded. If the feature level has
/// no transfer records, the only action is a late payment, and an order that awaits payment has
/// none.
pub(super) fn steps(v: &Visit, order: &OrderBody) -> &'static [&'static str] {
    let is_expected = order.transfer_asked
        || v.shop.details.payment_instructions.is_some()
        || order.paid_at.is_none();
    if order.external
        || order.total.amount == 0
        || (!is_expected && order.payment.transfers.is_empty())
    {
        return &[];
    }
    let is_unpaid = order.status == OrderStatus::PaymentPending;
    if !v.shop.offers(op::record_transfer::OPERATION) {
        // This feature level has no transfer records. Money for an order that is paid or has ended
        // can only be recorded as a late payment, which is owed back.
        return if is_unpaid { &[] } else { &["settlements/late"] };
    }
    let has_ended = matches!(
        order.status,
        OrderStatus::Expired | OrderStatus::Canceled | OrderStatus::PaymentFailed
    );
    if has_ended && order.reinstated_as.is_none() {
        // Money that arrives after the order ended either reinstates it or is owed back.
        &["transfers/late"]
    } else if order.payment.missing.is_some() && !order.address_required {
        // The buyer has paid only a part. Staff can record another transfer or waive the rest.
        &["transfers", "waivers"]
    } else {
        &["transfers"]
    }
}

/// Returns whether staff ended the order as unpaid, after they had recorded a transfer for it by
/// mistake.
pub(super) fn was_reversed(order: &OrderBody) -> bool {
    order.paid_at.is_none()
        && order.reason == Some(OrderEnd::ByStaff)
        && order.payment.transfers.iter().any(|it| it.status == TransferStatus::Reversed)
}

/// Renders a table of the bank transfers recorded for an order, or nothing if there are none. Adds
/// a button for reversing one, unless all are reversed or the visitor may not do that.
pub(super) fn section(v: &Visit, order: &OrderBody, transfers: &[TransferBody]) -> Markup {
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
        @if !transfers.is_empty() {
            h2 { (word(v, "transfers")) }
            (table(v, ["number", "received_at", "amount", "reference", "status"], rows))
            @if transfers.iter().any(|it| it.status != TransferStatus::Reversed) {
                div.steps { (action::render(v, &path, &path_of(order), &given, &json!({ "currency": currency }))) }
            }
        }
    }
}
