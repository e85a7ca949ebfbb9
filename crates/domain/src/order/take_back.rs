//! Takes back and refunds units that never left the shop, when their sale is called off or the buyer
//! withdraws from the purchase.

use std::sync::Arc;

use super::refund::{self, PartialRefund, needless_fee, price_of, units_left};
use super::returns;
use super::row::{EndReason, Order, Status};
use super::unpaid_end;
use crate::draft::Draft;
use crate::kernel::text::BuyerText;
use crate::payment::facts::RefundReason;
use crate::payment::link::Ending;
use crate::payment::refunds::refundable;
use crate::stock::row::Reason;

/// Removes units that never left the shop from an order. `by` says whether the buyer or staff caused
/// this, and `note` is stored with the refund.
///
/// An unpaid order is canceled entirely, which may have to wait until its checkout page in the seller's
/// external shop is closed. For a paid order, `units` (one count per line) are refunded and restocked,
/// and the order ends if none are left, unless it is already `Confirmed`. The refund includes the
/// shipping fee if this empties a parcel that has not shipped yet.
pub(super) fn take_back(
    draft: &mut Draft<'_>,
    mut order: Order,
    units: Vec<u32>,
    by: EndReason,
    note: Option<BuyerText>,
) -> Arc<Order> {
    if order.status == Status::PaymentPending {
        let ending = if by == EndReason::ByCustomer {
            Ending::ByCustomer { restock: true }
        } else {
            Ending::CalledOff
        };
        return unpaid_end::begin(draft, order, ending);
    }
    // Record whether the buyer or staff gave up the units. If they were won in a draw, its report needs
    // that.
    order.reason = Some(by);
    let left = refundable(&order);
    let is_last = units == units_left(&order);
    if is_last && order.status != Status::Confirmed {
        // No units remain, so the order ends and all the remaining money is refunded.
        return refund::end(draft, order, left, Reason::Cancel, note);
    }
    // Refund the price of the units, plus the shipping fee if nothing is left to ship. Money that is
    // already owed to the buyer because an earlier refund failed is not available for this refund.
    let free = left.saturating_sub(order.payment.shortfall(0));
    let price = price_of(&order, &units).saturating_add(needless_fee(&order, &units));
    let amount = if is_last { free } else { price.min(free) };
    let reason =
        if by == EndReason::ByCustomer { RefundReason::Withdrawn } else { RefundReason::Granted };
    PartialRefund { units, scrapped: Vec::new(), amount, movement: Reason::Cancel, reason, note }
        .apply(draft, &mut order);
    order.reason = None;
    returns::end_if_empty(draft, &mut order);
    draft.put(order)
}
