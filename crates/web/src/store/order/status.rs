//! Describes an order's status for its buyer. A status that a timer has set automatically, such as
//! "delivered", is only an assumption, so it is never stated as a fact.

use firstcome_api_types::order::OrderBody;
use firstcome_api_types::words::{OrderEnd, OrderStatus};
use firstcome_i18n::text;
use maud::{Html, html};

use super::{has_parcel, is_confirming};
use crate::format::{last_moment, money, time};
use crate::store::legal;
use crate::url;
use crate::visit::Visit;
use crate::words::{SLOT, fill};
use firstcome_api_types::tracking;

/// Returns a short, translated description of an order's status for its buyer.
pub(super) fn title(v: &Visit, order: &OrderBody) -> String {
    // An order placed at feature level 1, the oldest data format, has no number and does not record
    // whether staff or a timer set its status. So treat its status as unconfirmed, unless it is not yet
    // delivered and a tracking number shows that staff shipped it.
    let is_unknown = order.number.is_none()
        && (order.status == OrderStatus::Delivered || order.tracking_no.is_none());
    let has_parcel = has_parcel(order);
    let is_assumed = order.status_assumed || is_unknown;
    match order.status {
        OrderStatus::PaymentPending if is_confirming(order) => text!(v, "order-status-confirming"),
        OrderStatus::PaymentPending if order.address_required => {
            text!(v, "order-status-address-required")
        }
        OrderStatus::PaymentPending => {
            super::elsewhere::title(v, order).unwrap_or_else(|| {
                match (order.reservation, order.total.amount) {
                    (true, 0) => text!(v, "progress-reserved"),
                    (true, _) => text!(v, "order-status-reserved"),
                    (false, _) => text!(v, "order-status-payment-pending"),
                }
            })
        }
        OrderStatus::Paid if order.total.amount == 0 => text!(v, "order-status-free"),
        OrderStatus::Paid => text!(v, "order-status-paid"),
        OrderStatus::Shipping if !has_parcel => text!(v, "order-status-in-progress"),
        OrderStatus::Shipping if is_assumed => text!(v, "order-status-shipping-assumed"),
        OrderStatus::Shipping => text!(v, "order-status-shipping"),
        OrderStatus::Delivered if !has_parcel && is_assumed => {
            text!(v, "order-status-provided-assumed")
        }
        OrderStatus::Delivered if !has_parcel => text!(v, "order-status-provided"),
        OrderStatus::Delivered if is_assumed => text!(v, "order-status-delivered-assumed"),
        OrderStatus::Delivered => text!(v, "order-status-delivered"),
        OrderStatus::Confirmed => text!(v, "order-status-confirmed"),
        OrderStatus::ReturnRequested => text!(v, "order-status-return-requested"),
        OrderStatus::Returned => text!(v, "order-status-returned"),
        OrderStatus::Canceled => text!(v, "order-status-canceled"),
        OrderStatus::Expired if order.reservation || order.total.amount == 0 => {
            text!(v, "order-status-reservation-expired")
        }
        // A fully paid order can expire only because its address was never given.
        OrderStatus::Expired
            if order
                .payment
                .received
                .as_ref()
                .is_some_and(|it| it.amount >= order.total.amount) =>
        {
            text!(v, "order-status-ended")
        }
        OrderStatus::Expired => text!(v, "order-status-expired"),
        _ => text!(v, "order-status-payment-failed"),
    }
}

/// Returns the heading of an unpaid order's page, which says what its buyer does next.
pub(super) fn next_step(v: &Visit, order: &OrderBody, awaits_transfer: bool) -> String {
    if order.address_required {
        text!(v, "order-next-address")
    } else if order.external {
        title(v, order)
    } else if order.reservation {
        text!(v, "order-next-order")
    } else if awaits_transfer {
        let due = order.payment.missing.as_ref().unwrap_or(&order.total);
        text!(v, "order-next-transfer", amount = money(v, due))
    } else {
        text!(v, "order-next-pay")
    }
}

/// Renders the details of an order's status: how it came about, where the parcel is, and what
/// happens next.
pub(super) fn details(v: &Visit, order: &OrderBody) -> Html {
    let has_parcel = has_parcel(order);
    html! {
        @if order.status == OrderStatus::Paid && !order.waits_for_decision() {
            div.won {
                p { strong { (text!(v, "order-thanks")) } }
                @if has_parcel && !order.external { p { (text!(v, "order-thanks-parcel")) } }
            }
        }
        @if order.status_assumed && matches!(order.status, OrderStatus::Shipping | OrderStatus::Delivered) {
            p { (text!(v, "order-assumed-hint")) }
        }
        (cancellation_request(v, order))
        @if let Some(text) = why_canceled(v, order) { p { (text) } }
        @if may_have_transferred(order) {
            p.waiting {
                @if order.status == OrderStatus::Expired { (text!(v, "order-transfer-expired")) }
                @else { (text!(v, "order-transfer-ended")) }
            }
        }
        @if order.changed_after_label && matches!(order.status, OrderStatus::Paid | OrderStatus::Canceled) {
            p.waiting { (text!(v, "order-earlier-label")) }
        }
        @if let Some(id) = &order.reinstated_as {
            p.won { (text!(v, "order-reinstated")) " " a href=(url::order(id)) { (text!(v, "order-go-to-new")) } }
        }
        @if let Some(id) = &order.reinstates {
            p { (text!(v, "order-reinstates")) " " a href=(url::order(id)) { (text!(v, "order-go-to-expired")) } }
        }
        @if order.status == OrderStatus::ReturnRequested {
            div.waiting {
                @if has_parcel { p { (text!(v, "order-return-send-back")) } (legal::return_address(v)) }
                @else { p { (text!(v, "order-return-shop-decides")) } }
            }
        }
        @if let Some(reason) = &order.return_rejection {
            p.refused { (text!(v, "order-return-rejected")) " " q { (reason) } }
        }
        @if let Some(at) = order.shipped_at.as_ref().filter(|_| has_parcel) { p { (fill(&text!(v, "order-shipped-at", time = SLOT), &time(v, at))) } }
        @if let Some(carrier) = &order.carrier { p { (text!(v, "order-carrier", carrier = carrier)) } }
        @if let Some(number) = &order.tracking_no {
            @let link = html! { @match tracking::url(order.carrier.as_deref(), number) {
                Some(url) => a href=(url) rel="noreferrer" { (number) },
                None => (number),
            } };
            p { (fill(&text!(v, "order-tracking-number", number = SLOT), &link)) }
        }
        @if let Some(until) = &order.returnable_until {
            p { (fill(&text!(v, "order-returnable-until", time = SLOT), &if order.withdrawal_period.is_some() { last_moment(v, until) } else { time(v, until) })) }
        }
    }
}

/// Returns a message that says whether staff or the seller's external shop canceled the order. Returns
/// `None` in all other cases, such as a cancellation by the buyer in this shop.
pub(in crate::store) fn why_canceled(v: &Visit, order: &OrderBody) -> Option<String> {
    let was_closed_there = order.payment.external.as_ref().is_some_and(|it| it.closed_elsewhere);
    (order.status == OrderStatus::Canceled && order.reason == Some(OrderEnd::ByStaff)).then(|| {
        if was_closed_there {
            text!(v, "elsewhere-closed")
        } else {
            text!(v, "order-canceled-by-staff")
        }
    })
}

/// Returns whether an order has ended without any payment received, although the buyer may have sent a
/// bank transfer that has yet to arrive.
const fn may_have_transferred(order: &OrderBody) -> bool {
    order.reason.is_some()
        && order.transfer_possible
        && order.payment.captures.is_empty()
        && order.reinstated_as.is_none()
}

/// Renders what has become of the buyer's request to cancel, unless the order was canceled.
fn cancellation_request(v: &Visit, order: &OrderBody) -> Html {
    let request = order.cancellation_request.as_ref();
    let Some(request) = request.filter(|_| order.status != OrderStatus::Canceled) else {
        return html! {};
    };
    html! { @match &request.decision {
        None if order.packed_at.is_some() => p.waiting { (text!(v, "order-cancellation-requested")) },
        None => p.waiting { (text!(v, "order-cancellation-passed-on")) },
        Some(it) => p.refused { @match &it.reason {
            Some(reason) => { (text!(v, "order-cancellation-rejected")) " " q { (reason) } },
            None => (text!(v, "order-cancellation-too-late")),
        } },
    } }
}
