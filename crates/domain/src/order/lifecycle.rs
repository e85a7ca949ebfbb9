//! The order lifecycle: status transitions, and the units that move with them.

use std::sync::Arc;

use super::period;
use super::row::{EndReason, Line, Order, Status};
use super::statement::Verdict;
use crate::access_code::uses;
use crate::draft::Draft;
use crate::draw::report::{PlaceStatus, places};
use crate::effect::rules::notify_of_order;
use crate::journal::event::{Event, OrderEvent, PaymentEvent};
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::id::{OrderId, UserId};
use crate::label::rules as label;
use crate::order::row::Source;
use crate::order_archive::row::ArchivedOrder;
use crate::outcome::{Done, Kind, Refusal};
use crate::payment::row::PaymentStatus;
use crate::payment::{captures, events, mismatch, state};
use crate::permission::{may, user};
use crate::person::limit as person;
use crate::restore::ShopMode;
use crate::seeded::orders as seeded;
use crate::stock::movements::{Cause, shift};
use crate::stock::row::PoolId;
use crate::stock::row::{Reason, Usage};
use crate::waitlist::queue as waitlist;
use crate::waitlist::{reentry, turns};

/// An order that was paid in the seller's external shop counts as confirmed after 30 days.
const ELSEWHERE_MS: i64 = 30 * 24 * 3_600_000;

/// Returns how long the order stays in its status before a timer advances it, or `None` if no timer
/// applies. An order without a parcel has no shipping timer, but gets the later timers once staff
/// have marked it as shipped.
pub(super) fn stay_ms(draft: &mut Draft<'_>, order: &Order) -> Option<i64> {
    if order.is_paid_elsewhere() {
        return if order.status == Status::Paid { Some(ELSEWHERE_MS) } else { None };
    }
    let is_parcel_step = order.status == Status::Paid
        || (order.status == Status::Shipping && !draft.has(Feature::TimersWithoutParcel));
    // Orders placed at feature level 1 have no `no_shipping` flag, so they count as having a parcel and
    // keep their shipping timers.
    let has_no_parcel = order.lines_left().all(|line| line.extra.no_shipping);
    let promised =
        if order.status == Status::Delivered { order.extra.return_window_ms } else { None };
    if is_parcel_step && has_no_parcel {
        return None;
    }
    draft.settings().stay_ms(order.status).max(promised)
}

pub(crate) fn expire(draft: &mut Draft<'_>, mut order: Order) -> Arc<Order> {
    order.reason = Some(EndReason::Unpaid);
    release_units(draft, &mut order, Reason::Release);
    state::cancel(draft, &mut order);
    transition(draft, order, Status::Expired)
}

/// Moves an unpaid order to `PaymentFailed` because its payment was refused, and releases its
/// units.
pub(crate) fn fail(draft: &mut Draft<'_>, mut order: Order) -> Arc<Order> {
    order.reason = Some(EndReason::PaymentRefused);
    release_units(draft, &mut order, Reason::Release);
    transition(draft, order, Status::PaymentFailed)
}

/// Cancels an order that was marked as paid although the money never arrived. Releases its units,
/// clears its payment time, records staff as the cause, publishes the event and notifies the buyer.
pub(crate) fn cancel_as_unpaid(draft: &mut Draft<'_>, mut order: Order) -> Arc<Order> {
    order.reason = Some(EndReason::ByStaff);
    release_units(draft, &mut order, Reason::Cancel);
    let mut order = Arc::unwrap_or_clone(transition(draft, order, Status::Canceled));
    order.extra.paid_at = None;
    order.lines.iter_mut().for_each(|line| line.extra.refunded_quantity = 0);
    draft.put(order)
}

/// Marks an unpaid order as paid, and turns its held units into sold units.
pub(crate) fn pay(draft: &mut Draft<'_>, mut order: Order) -> Arc<Order> {
    note_binding(draft, &mut order);
    for line in &order.lines {
        shift(draft, line.pool, Reason::Pay, u64::from(line.quantity), Cause::order(order.id));
        change_usage(draft, &order, line, 0);
        places::settle(draft, line, PlaceStatus::Paid);
    }
    // If staff re-entered this order after a restore from backup, its buyer's waitlist entry may still
    // exist. End that entry now that the order is paid.
    if ShopMode::after(draft).sells() {
        reentry::end_served(draft, Some(order.id));
    }
    transition(draft, order, Status::Paid)
}

/// Stores the current log index and time in `order` as the moment when it became binding. Does nothing
/// unless the stored version of the order is still a non-binding reservation. The caller writes the
/// order.
pub(crate) fn note_binding(draft: &mut Draft<'_>, order: &mut Order) {
    let was_reserved = draft.get::<Order>(order.id).is_some_and(|it| it.is_uncommitted());
    if was_reserved && draft.has(Feature::OrderTimes) {
        order.extra.bound = Some(draft.stamp());
    }
}

/// Marks an order with a total of 0 as paid, once its buyer has committed and given any required
/// address. Returns any other order unchanged.
pub(super) fn pay_if_free(draft: &mut Draft<'_>, order: Arc<Order>) -> Arc<Order> {
    let external = order.payment.extra.external.as_ref();
    let needs_link =
        external.is_some_and(|it| !it.links.is_empty() || !draft.has(Feature::ComparedStates));
    let is_free = order.total == 0 && !needs_link && !order.awaits_commitment();
    if !is_free || order.status != Status::PaymentPending || order.lacks_address() {
        return order;
    }
    let mut order = Arc::unwrap_or_clone(order);
    // The seller's external shop, which would normally take the payment and ship, has no payment page
    // for a free order. So this shop fulfils the order itself.
    order.payment.extra.external = None;
    order.payment.status = PaymentStatus::Paid;
    events::publish(draft, &order, PaymentEvent::Paid, 0, None);
    pay(draft, order)
}

/// Releases all of the order's remaining held or sold units. `reason` determines whether they
/// return to stock or are scrapped.
pub(super) fn release_units(draft: &mut Draft<'_>, order: &mut Order, reason: Reason) {
    let units: Vec<u32> = order.lines.iter().map(Line::units_left).collect();
    release(draft, order, &units, reason);
}

/// Releases `units[i]` reserved or sold units of each order line `i`, so that they no longer count
/// towards the customer's purchase limit. `reason` decides whether they return to stock or are scrapped.
///
/// Also updates the refunded quantities and, for units won in a draw, the draw's report. Marks the
/// shipping label as outdated if the parcel changes. The caller writes the order.
pub(super) fn release(draft: &mut Draft<'_>, order: &mut Order, units: &[u32], reason: Reason) {
    if label::concerns(draft, order, units) {
        label::outdate(draft, order);
    }
    for (line, quantity) in order.lines.iter().zip(units).filter(|(_, quantity)| **quantity > 0) {
        let quantity = u64::from(*quantity);
        // Canceling does not bring back units that the buyer has collected.
        let is_gone = reason == Reason::Cancel && line.extra.is_handed_over;
        let reason = if is_gone { Reason::ReturnScrap } else { reason };
        if !seeded::loses_units(order) && !seeded::leaves_sold(line, quantity) {
            shift(draft, line.pool, reason, quantity, Cause::line(order.id, line));
        }
        places::release(draft, order, line, reason);
        change_usage(draft, order, line, quantity);
    }
    if order.status.is_sold() && draft.has(Feature::OrderDetails) {
        for (line, quantity) in order.lines.iter_mut().zip(units) {
            line.extra.refunded_quantity = line.extra.refunded_quantity.saturating_add(*quantity);
            line.extra.withdrawn_quantity = line.extra.withdrawn_quantity.saturating_sub(*quantity);
        }
    }
}

/// Subtracts `given_back` from the units that count towards the customer's purchase limit in the order
/// line's sale. Also clears the record that this is the customer's unpaid order in that sale. Does
/// nothing if the line was not bought in a sale.
pub(super) fn change_usage(draft: &mut Draft<'_>, order: &Order, line: &Line, given_back: u64) {
    let Some(sale) = line.whole_sale() else { return };
    let usage = draft.get::<Usage>((sale, order.customer));
    let mut usage = *usage.expect("S5: an order on a sale wrote its customer's usage");
    usage.used = usage.used.checked_sub(given_back).expect("S5: used counts this order's units");
    if given_back > 0 {
        person::give_back(draft, sale, order.id, given_back);
    }
    if usage.holding == Some(order.id) {
        usage.holding = None;
        waitlist::follow_hold(draft, order.customer, line, false);
    }
    draft.put(usage);
}

/// Moves the order to the status `to` and writes it. Also sets its next timer, publishes the event and
/// notifies the buyer. The status is recorded as a fact, so do not use this when a timer only assumes a
/// shipment or delivery.
pub(crate) fn transition(draft: &mut Draft<'_>, order: Order, to: Status) -> Arc<Order> {
    enter(draft, order, to, false)
}

/// Moves the order to the status `to`, sets its next timer, publishes the event and notifies the buyer.
/// `is_assumed` means that a timer set the status, and nobody reported it.
///
/// If the order is canceled or ends unpaid, it no longer counts as a use of its access code. Money from
/// bank transfers that was not used to pay for the order becomes owed to the buyer.
pub(super) fn enter(
    draft: &mut Draft<'_>,
    mut order: Order,
    to: Status,
    is_assumed: bool,
) -> Arc<Order> {
    if draft.has(Feature::OrderTimes) {
        // Record the time only for a reported shipment or delivery, not for one that a timer assumes.
        let reported = |status| if to == status && !is_assumed { Some(draft.now()) } else { None };
        order.extra.shipped_at = order.shipped_at().or_else(|| reported(Status::Shipping));
        order.extra.delivered_at = order.delivered_at().or_else(|| reported(Status::Delivered));
    }
    order.extra.full_pay_by = None;
    if let Some(request) = &mut order.extra.cancellation {
        let is_accepted = to == Status::Canceled;
        request.verdict.get_or_insert(Verdict { at: draft.now(), is_accepted, reason: None });
    }
    if draft.has(Feature::OrderDetails) {
        order.extra.paid_at = order.paid_at();
        order.extra.is_assumed = is_assumed;
        order.extra.before_return.take_if(|_| to != Status::ReturnRequested);
    }
    let from = order.status;
    if from == Status::Paid && to.is_sold() && draft.has(Feature::LinesApart) {
        order.extra.left_without_parcel = !order.needs_shipping();
    }
    let is_undone = to == Status::Canceled && draft.has(Feature::KeptCodeUses);
    if is_undone || (from == Status::PaymentPending && to.is_terminal()) {
        uses::count(draft, order.extra.access_code, -1);
    }
    if to != Status::ReturnRequested {
        order.forget_return_request();
    }
    if to.is_terminal()
        && let Some(external) = order.payment.extra.external.as_mut()
    {
        (external.ending, external.is_asked, external.is_final) = (None, false, true);
        external.close();
    }
    order.status = to;
    // Refund any transferred money that is left: it is an overpayment, or a partial payment for an order
    // that ended unpaid.
    captures::owe_deposit(draft, &mut order);
    if to.is_terminal() && !to.is_sold() && draft.has(Feature::ComparedStates) {
        mismatch::after_end(&mut order);
    }
    // A delivery may have been reported for an earlier time. The return and withdrawal periods count
    // from that time.
    let arrived_at = if to == Status::Delivered { order.extra.delivered_at } else { None };
    order.entered_at = arrived_at.unwrap_or(draft.now());
    let start = seeded::timer_start(order.entered_at, &order);
    order.due_at = stay_ms(draft, &order).map(|span_ms| start.plus(span_ms));
    period::apply(draft, &mut order);
    if arrived_at.is_some() {
        // If the return and withdrawal periods are already over, make the timer due just after now, so
        // that a later log entry moves the order to `Confirmed`.
        order.due_at = order.due_at.map(|at| at.max(draft.now().plus(1)));
    }
    seeded::keep_timer(&mut order);
    let order = draft.put(order);
    draft.publish(Event::OrderStatus {
        order: order.id,
        from,
        to,
        due_at: order.due_at,
        tracking_no: order.tracking_no.clone(),
    });
    let mut is_silent = false;
    if let Some(line) = unpaid_turn(&order, from) {
        // A buyer who has left too many orders from this waitlist unpaid gets no mail about a new one.
        // So do not mail them that the order has ended either, unless they had made it binding.
        is_silent = order.is_uncommitted() && turns::are_used_up(draft, line, order.customer);
        turns::note_unpaid(draft, line, order.customer);
    }
    if !is_silent {
        notify_of_order(draft, &order);
    }
    order
}

/// Returns the product or sale whose waitlist this order came from, if the order has just ended unpaid.
/// `from` is the order's previous status.
fn unpaid_turn(order: &Order, from: Status) -> Option<PoolId> {
    let has_lapsed = from == Status::PaymentPending && !order.status.is_sold();
    if order.source != Source::Waitlist || !has_lapsed {
        return None;
    }
    order.lines.first().map(|line| line.pool)
}

/// Writes an order that changed without entering a new status, and publishes the event.
pub(super) fn amend(draft: &mut Draft<'_>, order: Order, what: OrderEvent) -> Arc<Order> {
    draft.publish(Event::OrderChanged { order: order.id, status: order.status, what });
    draft.put(order)
}

/// Loads an order that the actor may act on, and returns it with whether it is their own. Staff may act
/// on any order.
pub(super) fn reachable(
    draft: &mut Draft<'_>,
    actor: Actor,
    id: OrderId,
) -> Result<(Order, bool), Refusal> {
    let order =
        find(draft, id, |owner| user(actor) == Ok(owner) || may(actor, Permission::OrdersAct))?;
    let is_own = user(actor) == Ok(order.customer);
    Ok((order, is_own))
}

/// Refuses with `wrong_status` unless the order has the status `wanted`.
pub(super) fn require_status(order: &Order, wanted: Status) -> Result<(), Refusal> {
    if order.status == wanted { Ok(()) } else { Err(Refusal::WrongStatus { status: order.status }) }
}

/// Loads an order without checking who owns it. Refuses if it is not found.
pub(crate) fn load(draft: &mut Draft<'_>, id: OrderId) -> Result<Order, Refusal> {
    find(draft, id, |_| true)
}

/// Loads an order of this customer. Another customer's order is refused as not found.
pub(crate) fn load_own(
    draft: &mut Draft<'_>,
    customer: UserId,
    id: OrderId,
) -> Result<Order, Refusal> {
    find(draft, id, |owner| owner == customer)
}

/// Loads an order, if `may_see` accepts its owner. Any other order is refused as if it did not
/// exist.
pub(crate) fn find(
    draft: &mut Draft<'_>,
    id: OrderId,
    may_see: impl Fn(UserId) -> bool,
) -> Result<Order, Refusal> {
    if let Some(order) = draft.get::<Order>(id).filter(|order| may_see(order.customer)) {
        return Ok((*order).clone());
    }
    let is_archived = draft.get::<ArchivedOrder>(id).is_some_and(|order| may_see(order.customer));
    Err(if is_archived { Refusal::Archived } else { Refusal::NotFound(Kind::Order) })
}

pub(crate) fn done(order: impl Into<Arc<Order>>) -> Done {
    Done::Order(order.into())
}
