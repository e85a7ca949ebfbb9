//! Fulfillment: shipping, delivering and confirming an order.

use super::command::{OrderConfirm, OrderDeliver, OrderDeliverAt, OrderShip};
use super::lifecycle::{amend, done, load, load_own, require_status, stay_ms, transition};
use super::row::{Order, Status};
use super::{backdating, late_delivery, period};
use crate::draft::Draft;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::field::{self, Errors};
use crate::journal::event::OrderEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::text::BuyerText;
use crate::kernel::value::{CARRIER_CHARS_MAX, Millis, TRACKING_CHARS_MAX};
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::{Needs, user};
use crate::rule::{Rule, Touch};

impl OrderShip {
    /// Validates the command's fields, and returns an error for each invalid one.
    pub fn check(&self) -> Errors {
        let plain = self.tracking_no.as_ref().and_then(BuyerText::readable);
        let sealed = self.tracking_no.as_ref().filter(|_| plain.is_none());
        field::check()
            .line("/tracking_no", plain, TRACKING_CHARS_MAX)
            .buyer_text("/tracking_no", sealed)
            .line("/carrier", self.carrier.as_deref(), CARRIER_CHARS_MAX)
    }
}

/// Records that an order's parcel has left, or corrects its recorded shipment. At feature level 1, a
/// correction can only add a missing tracking number.
impl Rule for OrderShip {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn since(&self) -> Level {
        Level::second_if(self.carrier.is_some())
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        self.check().refuse()?;
        let mut order = load(draft, self.id)?;
        if order.status == Status::Paid && order.has_open_withdrawal() {
            return Err(Refusal::WithdrawalOpen);
        }
        if order.status != Status::Paid && draft.has(Feature::OrderDetails) {
            return correct_shipment(draft, order, self);
        }
        if !(order.lacks_tracking_no() && self.tracking_no.is_some()) {
            require_status(&order, Status::Paid)?;
        }
        if let (Status::Paid, Some(review)) = (order.status, order.payment.extra.review) {
            return Err(Refusal::PaymentUnderReview { review });
        }
        order.tracking_no.clone_from(&self.tracking_no);
        order.extra.carrier.clone_from(&self.carrier);
        Ok(done(transition(draft, order, Status::Shipping)))
    }
}

/// Records that the parcel arrived, or that an order without one was handed over.
impl Rule for OrderDeliver {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let order = load(draft, self.id)?;
        deliver(draft, order, draft.now())
    }
}

impl Rule for OrderDeliverAt {
    const SINCE: Level = Feature::OrderTimes.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let order = load(draft, self.id)?;
        let at = backdating::within_life(draft, &order, "/delivered_at", self.at)?;
        deliver(draft, order, at)
    }
}

/// Records that an order arrived or was handed over at `at`. Its return and withdrawal periods count
/// from then.
pub(super) fn deliver(
    draft: &mut Draft<'_>,
    mut order: Order,
    at: Millis,
) -> Result<Done, Refusal> {
    if late_delivery::is_possible(draft, &order) {
        return Ok(done(late_delivery::report(draft, order, at)));
    }
    let is_handover =
        order.status == Status::Paid && !order.needs_shipping() && draft.has(Feature::OrderDetails);
    if is_handover {
        require_cleared(&order)?;
        if order.has_open_cancellation() && draft.has(Feature::Handovers) {
            notify_of_change(draft, &order, OrderNotice::CancellationRejected);
        }
    } else {
        require_status(&order, Status::Shipping)?;
    }
    order.extra.delivered_at = if draft.has(Feature::OrderTimes) { Some(at) } else { None };
    Ok(done(transition(draft, order, Status::Delivered)))
}

/// Refuses a handover while staff have yet to review the payment, or to decide on a withdrawal.
pub(super) fn require_cleared(order: &Order) -> Result<(), Refusal> {
    if let Some(review) = order.payment.extra.review {
        return Err(Refusal::PaymentUnderReview { review });
    }
    if order.has_open_withdrawal() { Err(Refusal::WithdrawalOpen) } else { Ok(()) }
}

/// Confirms that the buyer keeps the goods, after which they can no longer return them. If the shop
/// offers the legal right of withdrawal, this only records the arrival, and the return window stays
/// open.
impl Rule for OrderConfirm {
    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let mut order = load_own(draft, user(actor)?, self.id)?;
        require_status(&order, Status::Delivered)?;
        if order.delivered_at().is_none() && draft.has(Feature::OrderTimes) {
            order.extra.delivered_at = Some(draft.now());
        }
        if period::is_offered(draft, &order) {
            order.extra.is_assumed = false;
            return Ok(done(draft.put(order)));
        }
        Ok(done(transition(draft, order, Status::Confirmed)))
    }
}

/// Replaces an order's tracking number, carrier or both, and mails the buyer if the parcel is in
/// transit. If only a timer had marked it as shipped, restarts the delivery timer. Repeating the
/// same values changes nothing.
fn correct_shipment(
    draft: &mut Draft<'_>,
    mut order: Order,
    command: &OrderShip,
) -> Result<Done, Refusal> {
    // A canceled order that had a shipping label may have been shipped anyway. Accept its tracking
    // details, and list the order for the attention of staff again.
    let has_slipped = order.status == Status::Canceled && order.extra.had_label;
    if !(order.status.is_sold() || has_slipped)
        || (command.tracking_no.is_none() && command.carrier.is_none())
    {
        return Err(Refusal::WrongStatus { status: order.status });
    }
    let tracking_no = command.tracking_no.as_ref().or(order.tracking_no.as_ref()).cloned();
    let carrier = command.carrier.as_ref().or(order.extra.carrier.as_ref()).cloned();
    if tracking_no == order.tracking_no && carrier == order.extra.carrier {
        return Ok(done(order));
    }
    order.tracking_no.clone_from(&tracking_no);
    order.extra.carrier.clone_from(&carrier);
    order.extra.is_label_outdated |= has_slipped;
    if order.status == Status::Shipping {
        if order.extra.is_assumed {
            // This is the first actual report of the shipment, so the delivery timer starts here.
            order.extra.is_assumed = false;
            order.extra.shipped_at =
                if draft.has(Feature::OrderTimes) { Some(draft.now()) } else { None };
            order.due_at = stay_ms(draft, &order).map(|span_ms| draft.now().plus(span_ms));
        }
        if order.needs_shipping() {
            notify_of_change(draft, &order, OrderNotice::TrackingChanged);
        }
    } else if order.stage().status == Status::Shipping
        && order.needs_shipping()
        && draft.has(Feature::MailFacts)
    {
        // The buyer has asked to return a parcel that is still on its way, so they still need the new
        // tracking details.
        notify_of_change(draft, &order, OrderNotice::TrackingChanged);
    }
    Ok(done(amend(draft, order, OrderEvent::TrackingChanged { tracking_no, carrier })))
}
