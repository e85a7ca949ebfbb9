//! Applies a bank transfer to its order: the money counts as a partial payment (the deposit), pays the
//! order, or must be refunded.

use std::sync::Arc;

use super::balance::{Transfer, TransferStatus};
use super::captures;
use super::events::{announced_money, publish, publish_difference};
use super::facts::Review;
use super::row::{PaymentStatus, RefundState};
use crate::draft::Draft;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::journal::event::{Event, PaymentEvent};
use crate::kernel::feature::Feature;
use crate::kernel::text::BuyerText;
use crate::kernel::value::{CountryCode, Millis};
use crate::order::lifecycle::{self, note_binding};
use crate::order::row::{Order, Status};
use crate::order::short_hold;

/// How often address changes may move an order's partial payments to another country for tax purposes.
/// Each move adds two accounting corrections per bank transfer, so a buyer must not be able to repeat it
/// without limit.
const DEPOSIT_MOVES_MAX: u8 = 3;

/// The API route through which staff record money: `transfers` or `settlements`. Each is documented to
/// publish different events.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Route {
    /// The `transfers` route: `payment.paid` reports the amount that the order still lacked, and
    /// `payment.received` reports all other money.
    Transfers,
    /// The `settlements` route: `payment.paid` reports the whole amount, and a further payment is
    /// reported as `payment.duplicate_capture`.
    Settlements,
}

impl Route {
    /// Chooses which events to publish for money that was recorded through the `settlements` API route.
    /// Feature level 5 publishes the same events as for the `transfers` route. Later levels publish the
    /// events that are documented for `settlements`.
    pub(super) fn of_settlements(draft: &Draft<'_>) -> Self {
        if draft.has(Feature::CheckedTransfers) { Self::Settlements } else { Self::Transfers }
    }
}

/// Builds a received transfer dated `at`, or now if `at` is missing or in the future.
pub(super) fn arrived(
    draft: &Draft<'_>,
    amount: i64,
    at: Option<Millis>,
    reference: Option<BuyerText>,
) -> Transfer {
    let received_at = at.map_or(draft.now(), |at| at.min(draft.now()));
    Transfer { amount, received_at, reference, status: TransferStatus::Received }
}

/// Records a bank transfer for an order in any status. If the order is unpaid, the money counts towards
/// its total, and the order becomes paid once that total is final and covered. Otherwise the money first
/// covers any part of the total that staff had waived, and the rest must be refunded. Notifies the
/// buyer, unless all the money went to the waived part.
pub(super) fn receive(
    draft: &mut Draft<'_>,
    mut order: Order,
    transfer: Transfer,
    route: Route,
) -> Arc<Order> {
    let amount = transfer.amount;
    order.payment.balance_mut().transfers.push(transfer);
    allocate(draft, order, amount, route)
}

/// Applies `amount` of an already recorded bank transfer to the order. If the order is unpaid, the money
/// is added to its partial payments, and the order becomes paid once they cover its total and it does
/// not lack an address. Otherwise the money first covers any part of the total that staff had waived,
/// and the rest must be refunded. Stores the order and notifies the buyer, unless all the money went to
/// the waived part.
pub(super) fn allocate(
    draft: &mut Draft<'_>,
    mut order: Order,
    amount: i64,
    route: Route,
) -> Arc<Order> {
    if order.status == Status::PaymentPending {
        let balance = order.payment.balance_mut();
        balance.deposit = balance.deposit.saturating_add(amount);
        if is_covered(&order) {
            // The transfers now cover the total. Any surplus becomes a refund.
            return pay_when_covered(draft, order, route);
        }
        note_binding(draft, &mut order);
        short_hold::end(draft, &mut order);
        // This is a partial payment, or the total is not final yet. The order stays unpaid.
        publish_difference(draft, &order);
        notify_of_change(draft, &order, OrderNotice::BalanceChanged);
        return draft.put(order);
    }
    // The order is already paid or has ended. If staff had waived part of its total, the shop keeps up
    // to that much of this money. The rest must be refunded.
    let was_underpaid = order.payment.underpaid() > 0;
    let kept = pay_waived_part(&mut order, amount);
    if was_underpaid && kept == amount {
        notify_of_change(draft, &order, OrderNotice::BalanceChanged);
    }
    if kept < amount {
        // The rest of the transferred amount is not needed to pay for the order, so it must be refunded
        // to the buyer.
        let position = captures::owe(
            draft,
            &mut order,
            amount.saturating_sub(kept),
            route == Route::Settlements,
        );
        notify_of_change(draft, &order, OrderNotice::LateTransfer(position));
    }
    publish_difference(draft, &order);
    draft.put(order)
}

/// Credits `order` with the bank transfers that were taken out of `ended`, the order that it replaces.
/// Publishes `Event::CarriedOver`, and an event for each refund of `ended` that has changed.
pub(crate) fn credit_from(
    draft: &mut Draft<'_>,
    ended: &Order,
    order: &mut Order,
    transfer: Transfer,
) {
    note_binding(draft, order);
    draft.publish(Event::CarriedOver { from: ended.id, to: order.id, amount: transfer.amount });
    publish_difference(draft, ended);
    credit(order, transfer);
}

/// Adds a bank transfer to an unpaid order's partial payments (its deposit).
pub(super) fn credit(order: &mut Order, transfer: Transfer) {
    let balance = order.payment.balance_mut();
    balance.deposit = balance.deposit.saturating_add(transfer.amount);
    balance.transfers.push(transfer);
}

/// Marks an order as paid, given that its bank transfers cover its total. The payment is dated when
/// enough money had arrived, and any surplus must be refunded. Sells the held units, publishes the
/// events and notifies the buyer.
pub(crate) fn pay_in_full(draft: &mut Draft<'_>, order: Order) -> Arc<Order> {
    pay_when_covered(draft, order, Route::Transfers)
}

/// Marks an order as paid after its bank transfers have covered its total, as [`pay_in_full`] describes.
/// `route`, the API route that recorded the money, determines which events are published.
fn pay_when_covered(draft: &mut Draft<'_>, mut order: Order, route: Route) -> Arc<Order> {
    let paid_at = order.payment.balance_mut().reached_at(order.total);
    pay(draft, order, paid_at.unwrap_or(draft.now()), route)
}

/// Marks an unpaid order as paid with the bank transfers received so far, and waives the rest of the
/// total. Sells the held units, publishes the events and notifies the buyer.
pub(super) fn waive(draft: &mut Draft<'_>, mut order: Order, paid_at: Millis) -> Arc<Order> {
    let rest = order.amount_missing();
    order.payment.balance_mut().waived = rest;
    order.payment.extra.difference = rest.saturating_neg();
    pay(draft, order, paid_at, Route::Transfers)
}

/// Marks the order as paid if its bank transfers now cover its total, as they may after a change of
/// address. The payment is dated now, not when the money arrived. This sells the held units and
/// notifies the buyer, and any surplus is owed back. Returns the order unchanged if the transfers
/// fall short, or if it still lacks an address.
pub(crate) fn pay_if_covered(draft: &mut Draft<'_>, order: Arc<Order>) -> Arc<Order> {
    if is_covered(&order) {
        pay(draft, Arc::unwrap_or_clone(order), draft.now(), Route::Transfers)
    } else {
        order
    }
}

/// Counts an address change that moves an unpaid order's partial payments to the country `new` for tax
/// purposes. Does nothing if the country stays the same. After [`DEPOSIT_MOVES_MAX`] moves, the payments
/// stay in their current country until the order is paid or ends.
pub(crate) fn note_new_country(draft: &Draft<'_>, order: &mut Order, new: Option<CountryCode>) {
    let moves = order.payment.deposit() > 0 && order.extra.tax_country != new;
    if !moves || !draft.has(Feature::CheckedTransfers) {
        return;
    }
    if order.extra.deposit_moves < DEPOSIT_MOVES_MAX {
        order.extra.deposit_moves = order.extra.deposit_moves.saturating_add(1);
    } else {
        order.extra.deposit_country.get_or_insert(order.extra.tax_country);
    }
}

/// Returns the part of the order's total that staff waived, and that a later bank transfer can still
/// pay. Returns 0 unless the order counts as sold and its payment is not being refunded in full.
pub(super) fn open_waiver(order: &Order) -> i64 {
    let is_kept = order.payment.capture(0).is_some_and(|it| it.refund == RefundState::None);
    let open = order.payment.waived().saturating_sub(order.payment.extra.set_off);
    if order.status.is_sold() && is_kept { open } else { 0 }
}

/// Returns whether the bank transfers so far (the deposit) cover the total of an unpaid order. Returns
/// `false` if there is no money, even for a total of 0, or if the order lacks an address, because its
/// total is then not final.
fn is_covered(order: &Order) -> bool {
    order.payment.deposit() > 0 && order.amount_missing() == 0 && !order.lacks_address()
}

/// Marks the order as paid at `paid_at`. The amount due moves from the order's partial payments into a
/// `Capture`, the record of a received payment, and any surplus must be refunded. Sells the reserved
/// units, publishes the events and notifies the buyer.
fn pay(draft: &mut Draft<'_>, mut order: Order, paid_at: Millis, route: Route) -> Arc<Order> {
    let amount = order.amount_due();
    let balance = order.payment.balance_mut();
    balance.deposit = balance.deposit.saturating_sub(amount);
    captures::add_from_balance(draft, &mut order, amount, RefundState::None);
    (order.payment.status, order.extra.paid_at) = (PaymentStatus::Paid, Some(paid_at));
    order.payment.extra.is_surplus_known = draft.has(Feature::Level5Remainders);
    let mut announced = amount;
    if route == Route::Settlements && order.payment.deposit() > 0 {
        announced = order.payment.captured();
        // The overpayment is appended to `captures` when the order enters its new status. Remember the
        // position that it will get.
        order.payment.extra.surplus = u32::try_from(order.payment.captures.len()).ok();
    }
    // Earlier partial payments had their own events, so this event reports only the remaining amount.
    let rest = announced.saturating_sub(announced_money(draft, &order)).max(0);
    publish(draft, &order, PaymentEvent::Paid, rest, None);
    lifecycle::pay(draft, order)
}

/// Uses up to `amount` to pay the part of the order's total that staff had waived, and returns how much
/// it used. The money used is added to the order's first `Capture`. Uses nothing unless the order counts
/// as sold and its payment is not being refunded in full.
fn pay_waived_part(order: &mut Order, amount: i64) -> i64 {
    let waived = open_waiver(order);
    let payment = &mut order.payment;
    let part = amount.min(waived);
    // An amount that was waived at feature level 4 is not recorded in the order's `Balance` yet, so add
    // it.
    let by_staff = waived.saturating_sub(payment.underpaid());
    let balance = payment.balance_mut();
    balance.waived = balance.waived.max(by_staff);
    payment.extra.difference = payment.extra.difference.saturating_add(part);
    if payment.underpaid() == 0 {
        payment.extra.review.take_if(|it| *it == Review::Underpaid);
    }
    if let Some(paid) = payment.captures.first_mut() {
        paid.amount = paid.amount.saturating_add(part);
    }
    part
}
