//! Composes the text of each mail about an order.
//!
//! Each function writes a mail's body and returns the translation id of its subject, or `None` if the
//! mail is out of date.

use firstcome_domain::Millis;
use firstcome_domain::effect::row::OrderNotice;
use firstcome_domain::order::{Delivery, EndReason, Evidence, Line, Order, Status};
use firstcome_domain::payment::balance::TransferStatus;
use firstcome_domain::payment::facts::RefundStatus;

use super::writer::Writer;
use super::{OrderFacts, Topic, refunds, withdrawal};

type Subject = &'static str;

/// Writes the body of the order mail for `topic`. Returns the message id of its subject, or `None`
/// if no mail should be sent, for example because it is out of date.
pub(super) fn write(w: &mut Writer<'_>, facts: &OrderFacts, topic: Topic) -> Option<Subject> {
    let order = &facts.order;
    let subject = match topic {
        Topic::Promoted => return promoted(w, order),
        Topic::Changed(OrderNotice::Extended) => return extended(w, order),
        Topic::Changed(OrderNotice::Reinstated) => return reinstated(w, facts),
        Topic::Entered(Status::Paid) => confirmation(w, facts),
        Topic::Entered(Status::Shipping) => shipping(w, order)?,
        Topic::Entered(Status::Delivered) => delivered(w, order)?,
        Topic::Entered(Status::PaymentFailed) => payment_failed(w, order),
        Topic::Entered(Status::Expired) => expired(w, order),
        Topic::Entered(Status::Canceled) => canceled(w, order),
        Topic::Entered(Status::Returned) => returned(w, order),
        Topic::Entered(Status::PaymentPending) | Topic::Changed(OrderNotice::AddressWanted) => {
            return placed(w, facts);
        }
        Topic::Changed(OrderNotice::AddressChanged) => address_changed(w, facts)?,
        Topic::Changed(OrderNotice::TrackingChanged) => tracking_changed(w, order)?,
        Topic::Changed(OrderNotice::Refund(id)) => {
            refunds::write_partial(w, order, id)?;
            "mail-order-refund-subject"
        }
        Topic::Changed(OrderNotice::ReturnRequested(at)) => return_requested(w, order, at),
        Topic::Changed(OrderNotice::Exchanged) => {
            new_items(w, order, "mail-order-exchanged")?;
            if order.is_unshipped() {
                w.earlier_label();
            }
            "mail-order-exchanged-subject"
        }
        Topic::Changed(OrderNotice::UnitsRemoved) if order.payment.extra.set_off > 0 => {
            w.say_amount("mail-order-set-off", order.payment.extra.set_off);
            if order.payment.underpaid() > 0 {
                w.transfer();
            } else {
                w.say("mail-order-nothing-missing");
            }
            "mail-order-units-removed-subject"
        }
        Topic::Changed(OrderNotice::UnitsRemoved) => {
            new_items(w, order, "mail-order-units-removed")?;
            "mail-order-units-removed-subject"
        }
        Topic::Changed(OrderNotice::ReturnRejected) => return_rejected(w, order)?,
        Topic::Changed(OrderNotice::CancellationRequested) => {
            let is_packed = order.extra.packed_at.is_some();
            let key = if is_packed {
                "mail-cancellation-requested"
            } else {
                "mail-cancellation-passed-on"
            };
            w.say_exact_time(key, order.extra.cancellation.as_ref()?.at);
            "mail-cancellation-requested-subject"
        }
        Topic::Changed(OrderNotice::CancellationRejected) => {
            let verdict = order.extra.cancellation.as_ref()?.verdict.as_ref()?;
            w.say("mail-cancellation-rejected");
            if let Some(reason) = &verdict.reason {
                w.say_with("mail-order-reason", "reason", reason.readable()?);
            }
            w.say("mail-order-questions");
            "mail-cancellation-rejected-subject"
        }
        // Send no status mail for `ReturnRequested`, which a separate mail acknowledges, or for
        // `Confirmed`, which needs none.
        Topic::Entered(Status::ReturnRequested | Status::Confirmed) => return None,
        Topic::Changed(OrderNotice::TotalChanged) => {
            say_balance(w, order);
            w.say("mail-order-total-changed");
            ask_for_payment(w, order, "mail-order-reinstated-pay-by")?;
            return Some("mail-order-total-changed-subject");
        }
        Topic::Changed(OrderNotice::BalanceChanged) if order.payment.underpaid() > 0 => {
            w.say_amount("mail-order-received-so-far", order.payment.captured());
            w.transfer();
            "mail-order-balance-subject"
        }
        Topic::Changed(OrderNotice::BalanceChanged) if order.shipped_at().is_some() => {
            w.say("mail-order-paid");
            "mail-order-paid-subject"
        }
        Topic::Changed(OrderNotice::BalanceChanged) => return part_received(w, facts),
        Topic::Changed(OrderNotice::TransferReversed) if order.status == Status::PaymentPending => {
            w.say("mail-order-transfer-reversed");
            say_balance(w, order);
            ask_for_payment(w, order, "mail-order-reinstated-pay-by")?;
            return Some("mail-order-correction-subject");
        }
        Topic::Changed(OrderNotice::TransferReversed) if order.payment.underpaid() > 0 => {
            w.say("mail-order-transfer-reversed");
            w.say_amount("mail-order-still-missing", order.payment.underpaid());
            w.transfer();
            "mail-order-correction-subject"
        }
        Topic::Changed(OrderNotice::TransferReversed) => {
            w.say("mail-order-transfer-reversed");
            refunds::write_owed(w, order, "mail-order-nothing-owed");
            "mail-order-correction-subject"
        }
        Topic::Changed(OrderNotice::PaidLate) => {
            let is_called_off = order.lines.iter().any(|line| line.extra.is_called_off);
            w.say(if is_called_off {
                "elsewhere-paid-late-called-off"
            } else {
                "elsewhere-paid-late"
            });
            "elsewhere-paid-late-subject"
        }
        Topic::Changed(OrderNotice::AuthorizationFailed) => {
            w.say("elsewhere-authorization-failed");
            w.prices();
            w.say_time("mail-order-reinstated-pay-by", order.pay_by?);
            w.link("mail-order-link-pay");
            return Some("elsewhere-authorization-failed-subject");
        }
        Topic::Changed(OrderNotice::Reminder) => {
            match order.payment.deposit() {
                0 if order.awaits_commitment() => w.say("mail-order-reserved"),
                0 => w.say("mail-order-reminder"),
                deposit => w.say_amount("mail-order-received-so-far", deposit),
            }
            ask_for_payment(w, order, "mail-order-reinstated-pay-by")?;
            return Some(unless_reserved(order, "mail-order-reminder-subject"));
        }
        Topic::Changed(OrderNotice::LateTransfer(capture)) => {
            let why = if order.status.is_sold() {
                "mail-order-surplus"
            } else {
                "mail-order-late-transfer"
            };
            w.say_amount(why, order.payment.capture(capture)?.amount);
            refunds::write_way_back(w, order, capture);
            "mail-order-refund-subject"
        }
        Topic::Changed(OrderNotice::RefundFailed(id)) => {
            let refund = order.payment.extra.refunds.iter().find(|it| it.id == id);
            w.say_amount(
                "mail-order-refund-failed",
                refund.filter(|_| order.payment.owed() > 0)?.amount,
            );
            w.say("mail-order-refund-again");
            "mail-order-refund-failed-subject"
        }
        Topic::Changed(OrderNotice::Withdrawn(position)) => {
            let statement = order.extra.withdrawals.get(usize::from(position))?;
            withdrawal::acknowledge(
                w,
                order,
                statement,
                facts.signature.as_deref().unwrap_or_default(),
            );
            "mail-withdrawal-subject"
        }
        Topic::Changed(OrderNotice::WithdrawalRejected(at)) => {
            withdrawal::reject(w, order, at)?;
            "mail-withdrawal-rejected-subject"
        }
    };
    w.items_if_none();
    w.link("mail-order-link");
    Some(subject)
}

/// Writes the mail that asks a buyer to pay after winning a draw or being promoted from the
/// waitlist. Returns `None` if the order no longer waits for payment.
fn promoted(w: &mut Writer<'_>, order: &Order) -> Option<Subject> {
    let (subject, intro) = if is_won(order) {
        ("mail-order-won-subject", "mail-order-won")
    } else {
        ("mail-order-promoted-subject", "mail-order-promoted")
    };
    w.banner(if is_won(order) { "room-won" } else { "room-turn" });
    w.say(intro);
    ask_for_payment(w, order, "mail-order-promoted-pay-by")?;
    Some(subject)
}

/// Returns whether the buyer won this order in a sale's random draw, rather than getting it by joining
/// the waitlist after the draw.
fn is_won(order: &Order) -> bool {
    order.lines.iter().any(|line| line.extra.draw_place.is_some())
}

/// Writes the mail about a new unpaid order, and returns its subject. Shops that accept bank transfers
/// send this mail. If the order is only a non-binding reservation, it just asks the buyer to complete
/// the order. Otherwise it confirms the order, requests payment and includes the legal texts. Returns
/// `None` if the order no longer waits for payment.
fn placed(w: &mut Writer<'_>, facts: &OrderFacts) -> Option<Subject> {
    let order = &facts.order;
    if order.awaits_commitment() {
        w.say("mail-order-reserved");
        ask_for_payment(w, order, "mail-order-held-pay-by")?;
        return Some("mail-order-reserved-subject");
    }
    say_balance(w, order);
    w.say("mail-order-held");
    confirm_unpaid(w, facts, "mail-order-held-pay-by")?;
    Some("mail-order-free-subject")
}

/// Writes the mail about a bank transfer that arrived but left the order unpaid, because the amount is
/// too small or the delivery address is missing, and returns its subject. If the transfer turned a
/// reservation into a binding order, the mail also confirms the order. Returns `None` if the order no
/// longer waits for payment, or has no transferred money, as when staff have reversed every transfer.
fn part_received(w: &mut Writer<'_>, facts: &OrderFacts) -> Option<Subject> {
    // If staff have reversed the transfer meanwhile, the mail about the reversal replaces this one.
    let order = Some(&facts.order).filter(|it| it.payment.deposit() > 0)?;
    say_balance(w, order);
    let transfers = order.payment.extra.balance.as_ref().map_or(0, |it| it.transfers.len());
    let is_first = order.extra.bound.map_or(transfers == 1, |it| it == order.row.updated);
    if order.extra.is_reservation && !order.extra.is_transfer_asked && is_first {
        // The buyer's bank transfer has turned their reservation into a binding order, so this mail
        // must also confirm the order.
        confirm_unpaid(w, facts, "mail-order-rest-by")?;
    } else {
        ask_for_payment(w, order, "mail-order-rest-by")?;
    }
    let is_short = order.amount_missing() > 0;
    Some(if is_short { "mail-order-balance-subject" } else { "mail-order-address-subject" })
}

/// If an unpaid order has received money, adds the amount received and the amount still due to the mail.
fn say_balance(w: &mut Writer<'_>, order: &Order) {
    if order.payment.deposit() > 0 {
        w.say_amount("mail-order-received-so-far", order.payment.deposit());
        if order.amount_missing() > 0 {
            w.say_amount("mail-order-still-missing", order.amount_missing());
        }
    }
}

/// Writes the mail about an extended payment deadline. Returns `None` if the order no longer waits
/// for payment.
fn extended(w: &mut Writer<'_>, order: &Order) -> Option<Subject> {
    say_balance(w, order);
    w.say("mail-order-extended");
    ask_for_payment(w, order, "mail-order-extended-pay-by")?;
    Some(unless_reserved(order, "mail-order-extended-subject"))
}

/// Returns `subject` for a binding order. If the order is still a reservation that the buyer has not
/// confirmed, returns the subject for reservations instead.
fn unless_reserved(order: &Order, subject: Subject) -> Subject {
    if order.awaits_commitment() { "mail-order-reserved-subject" } else { subject }
}

/// Writes the mail about a new order that replaces an expired one. Returns `None` if the order no
/// longer waits for payment.
fn reinstated(w: &mut Writer<'_>, facts: &OrderFacts) -> Option<Subject> {
    let order = &facts.order;
    say_carried_over(w, order);
    w.say_with("mail-order-reinstated", "expired", facts.replaces.as_ref()?);
    if order.awaits_commitment() {
        ask_for_payment(w, order, "mail-order-reinstated-pay-by")?;
    } else {
        confirm_unpaid(w, facts, "mail-order-reinstated-pay-by")?;
    }
    Some("mail-order-reinstated-subject")
}

/// If this order replaces an earlier one and has taken over its bank transfers, appends a sentence that
/// this money now counts towards the new order. The buyer had been told by mail that it would be
/// refunded.
fn say_carried_over(w: &mut Writer<'_>, order: &Order) {
    let mut transfers = order.payment.extra.balance.iter().flat_map(|it| &it.transfers);
    if let Some(moved) = transfers.find(|it| it.status == TransferStatus::CarriedOver) {
        w.say_amount("mail-order-carried-over", moved.amount);
    }
}

/// Appends an unpaid order's prices, what the buyer must do by when, and a button to the order.
/// `deadline` is the message id of the sentence with the payment deadline. Returns `None` if the
/// order no longer waits for payment.
fn ask_for_payment(w: &mut Writer<'_>, order: &Order, deadline: &str) -> Option<()> {
    let link = say_next_step(w, order, deadline)?;
    w.pickup();
    w.link(link);
    Some(())
}

/// Ends the mail with a request for payment, the address, the delivery time, the legal texts and
/// the link to the order. This is for the mail that confirms a binding but unpaid order.
/// `deadline` is the message id of the sentence with the payment
/// deadline. Returns `None` if the order no longer waits for payment.
fn confirm_unpaid(w: &mut Writer<'_>, facts: &OrderFacts, deadline: &str) -> Option<()> {
    let order = &facts.order;
    let link = say_next_step(w, order, deadline)?;
    w.pickup();
    if let Some(address) = &facts.address {
        w.address(address);
    }
    if order.needs_shipping() {
        w.delivery_time(&facts.agreed);
    }
    w.legal_texts(&facts.agreed);
    w.link(link);
    Some(())
}

/// Writes the prices of an unpaid order, and what its buyer has to do by when. Returns the message id
/// for the link that ends the mail, or `None` if the order no longer waits for payment. `deadline` is
/// the message id of the sentence with the payment deadline, which is used only if the order is binding
/// and the buyer still owes money.
fn say_next_step(w: &mut Writer<'_>, order: &Order, deadline: &str) -> Option<&'static str> {
    let pay_by = order.pay_by?;
    if order.status != Status::PaymentPending {
        return None;
    }
    w.prices();
    if order.awaits_commitment() {
        // Do not ask for payment until the buyer has committed to the order.
        w.say_time("mail-order-complete-by", pay_by);
        return Some("mail-order-link-complete");
    }
    if order.amount_missing() == 0 {
        // Nothing is left to pay, so the order only lacks a delivery address. Entering one may still add
        // a shipping fee.
        w.say_time("mail-order-address-by", pay_by);
        return Some("mail-order-link");
    }
    w.say_time(deadline, pay_by);
    if order.lacks_address() {
        w.say("mail-order-address-missing");
    } else {
        w.transfer();
    }
    Some("mail-order-link-pay")
}

/// Writes the confirmation of a paid or free order. It is the customer's receipt, so it is sent
/// whatever the order's status is by now.
fn confirmation(w: &mut Writer<'_>, facts: &OrderFacts) -> Subject {
    let order = &facts.order;
    let (subject, intro) = if order.total == 0 && is_won(order) {
        ("mail-order-won-subject", "mail-order-won-free")
    } else if order.total == 0 {
        ("mail-order-free-subject", "mail-order-free")
    } else {
        ("mail-order-paid-subject", "mail-order-paid")
    };
    w.say(intro);
    if let Some(expired) = &facts.replaces {
        w.say_with("mail-order-replaces", "expired", expired);
    }
    say_carried_over(w, order);
    if order.amount_due() != order.total {
        w.say_amount("mail-order-accepted-amount", order.amount_due());
    }
    // Mention the pending refund of any overpayment here. If the buyer overpaid before or at the moment
    // when the order became paid, no separate mail tells them.
    let beyond = order
        .payment
        .extra
        .refunds
        .iter()
        .find(|it| it.capture == 1 && it.status == RefundStatus::Pending);
    if let Some(surplus) = beyond {
        w.say_amount("mail-order-surplus", surplus.amount);
        refunds::write_way_back(w, order, surplus.capture);
    }
    w.say_time("mail-order-placed", order.ticket.now);
    w.prices();
    if let Some(address) = &facts.address {
        w.address(address);
    }
    if order.status == Status::Paid && order.needs_shipping() {
        let parcel = || order.lines_left().filter(|line| !line.extra.no_shipping);
        if parcel().any(|line| line.extra.ships_from != order.ships_from()) {
            w.say("order-all-waits");
        }
        w.delivery_time(&facts.agreed);
        w.say(if order.has_right_to_cancel(order.row.updated.now) {
            "mail-order-until-shipped"
        } else {
            "mail-order-until-shipped-binding"
        });
    }
    w.pickup();
    let is_final = |line: &Line| line.extra.is_final_sale;
    if order.lines.iter().all(is_final) {
        w.say("mail-order-no-return");
    } else if order.lines.iter().any(is_final) {
        w.say_span("mail-order-return-window-except", facts.return_window_ms);
    } else {
        w.say_span("mail-order-return-window", facts.return_window_ms);
    }
    w.legal_texts(&facts.agreed);
    subject
}

/// Writes the mail about a shipped order. Returns `None` if the order needs no shipping, or has
/// ended.
fn shipping(w: &mut Writer<'_>, order: &Order) -> Option<Subject> {
    if !order.needs_shipping() || order.status.is_terminal() {
        return None;
    }
    // A tracking number or a carrier proves that the order was shipped, because only staff can enter
    // them.
    let has_tracking = order.tracking_no.is_some() || order.extra.carrier.is_some();
    if order
        .extra
        .cancellation
        .as_ref()
        .and_then(|it| it.verdict.as_ref())
        .is_some_and(|it| it.reason.is_none())
    {
        w.say("order-cancellation-too-late");
    }
    let is_reported =
        order.shipped_at().is_some() || order.delivery() == Delivery::Arrived(Evidence::Reported);
    if !is_reported && !has_tracking {
        w.say("mail-order-shipping-assumed");
        return Some("mail-order-shipping-assumed-subject");
    }
    w.say("mail-order-shipping");
    w.tracking();
    w.items("mail-order-items", in_parcel);
    Some("mail-order-shipping-subject")
}

/// Writes the mail about a delivered order, with its return deadline. Returns `None` if the order needs
/// no shipping, has no return deadline, or its status is no longer `Delivered`.
fn delivered(w: &mut Writer<'_>, order: &Order) -> Option<Subject> {
    let stage = order.stage();
    let is_news = order.needs_shipping() && stage.status == Status::Delivered;
    let return_by = stage.due_at?;
    if !is_news {
        return None;
    }
    let subject = if order.delivery() == Delivery::Arrived(Evidence::Reported) {
        w.say("mail-order-delivered");
        "mail-order-delivered-subject"
    } else {
        w.say("mail-order-delivered-assumed");
        w.tracking();
        "mail-order-delivered-assumed-subject"
    };
    w.items("mail-order-items", in_parcel);
    // Check whether the return period is already over, which can happen if the delivery is reported
    // late.
    let is_over = return_by <= order.row.updated.now.plus(1);
    if is_over {
        w.say("mail-order-return-over");
    } else if order.lines.iter().any(|line| line.returnable_units() > 0) {
        // A return period that is counted in whole days ends at midnight. Show the last instant of its
        // final day, so that the buyer does not think that the following day is included.
        let is_whole_days = order.extra.withdrawal_period.is_some();
        w.say_time("mail-order-return-by", return_by.plus(-i64::from(is_whole_days)));
        w.items("mail-order-not-returnable", final_units);
    } else {
        w.say("mail-order-no-return");
    }
    Some(subject)
}

/// Returns how many units of an order line go into the parcel: its remaining units, or 0 if the
/// line needs no shipping.
const fn in_parcel(line: &Line) -> u32 {
    if line.extra.no_shipping { 0 } else { line.units_left() }
}

/// Returns how many units of an order line the customer has but may not return, because the item is a
/// final sale.
const fn final_units(line: &Line) -> u32 {
    line.units_left() - line.returnable_units()
}

/// Writes the mail about an order that ended because its payment failed.
fn payment_failed(w: &mut Writer<'_>, order: &Order) -> Subject {
    w.say("mail-order-payment-failed");
    w.items("mail-order-items", |line| line.quantity);
    refunds::write_final(w, order);
    w.say("mail-order-again");
    "mail-order-payment-failed-subject"
}

/// Writes the mail about an expired order or reservation.
fn expired(w: &mut Writer<'_>, order: &Order) -> Subject {
    w.say(if order.payment.may_be_paid_elsewhere() {
        "elsewhere-expired"
    } else if order.is_uncommitted() {
        "mail-order-reservation-expired"
    } else if order.total == 0 || (order.lacks_address() && order.payment.captured() >= order.total)
    {
        // The order was free or fully paid, so it can only have expired because its shipping address was
        // missing.
        "mail-order-expired-free"
    } else {
        "mail-order-expired"
    });
    w.items("mail-order-items", |line| line.quantity);
    refunds::write_final(w, order);
    if order.is_uncommitted() {
        "mail-order-reservation-expired-subject"
    } else {
        "mail-order-expired-subject"
    }
}

/// Writes the mail about a canceled order and its refund.
fn canceled(w: &mut Writer<'_>, order: &Order) -> Subject {
    let is_own = order.reason == Some(EndReason::ByCustomer);
    if order.is_canceled_after_reversal() {
        w.say("mail-order-transfer-reversed");
    }
    w.say(match (is_own, order.payment.was_closed_there()) {
        (true, _) => "mail-order-canceled-by-customer",
        (false, true) => "elsewhere-closed-mail",
        (false, false) => "mail-order-canceled",
    });
    w.items("mail-order-items", |line| line.quantity);
    w.earlier_label();
    refunds::write_final(w, order);
    "mail-order-canceled-subject"
}

/// Writes the mail about a returned order and its refund. The text does not claim that a parcel
/// came back, because a timer or a refund can also end an order this way.
fn returned(w: &mut Writer<'_>, order: &Order) -> Subject {
    w.say("mail-order-returned");
    w.items("mail-order-items", |line| line.quantity);
    refunds::write_final(w, order);
    "mail-order-returned-subject"
}

/// Writes the mail about a changed delivery address. Returns `None` if the order has ended, or has
/// no address.
fn address_changed(w: &mut Writer<'_>, facts: &OrderFacts) -> Option<Subject> {
    let address = facts.address.as_ref()?;
    if facts.order.status.is_terminal() {
        return None;
    }
    w.say("mail-order-address-changed");
    w.address(address);
    if facts.order.status == Status::PaymentPending {
        // Show the prices again, because the shipping fee depends on the new address's country.
        w.prices();
    }
    if facts.order.is_unshipped() {
        w.earlier_label();
    }
    w.say("mail-order-address-check");
    Some("mail-order-address-changed-subject")
}

/// Writes the message `why` about a change to an order's items, and lists the current items. Returns
/// `None` if the order has ended with nothing sold, for example because it was canceled.
fn new_items(w: &mut Writer<'_>, order: &Order, why: &str) -> Option<()> {
    if !order.is_unshipped() && !order.status.is_sold() {
        return None;
    }
    w.say(why);
    w.items("mail-order-items", Line::units_left);
    Some(())
}

/// Writes the mail about changed tracking details. Returns `None` if the order has ended.
fn tracking_changed(w: &mut Writer<'_>, order: &Order) -> Option<Subject> {
    if order.status.is_terminal() {
        return None;
    }
    w.say("mail-order-tracking-changed");
    w.tracking();
    Some("mail-order-tracking-changed-subject")
}

/// Writes the mail that acknowledges a return request. It is the customer's proof, so it is sent
/// whatever the order's status is by now.
fn return_requested(w: &mut Writer<'_>, order: &Order, at: Millis) -> Subject {
    w.say_time("mail-order-return-requested", at);
    // List the returned items only while the return is still open. If this mail was queued while the
    // cluster was below feature level 6, the return may have ended since then, and its items are no
    // longer known.
    if order.status == Status::ReturnRequested {
        w.items("mail-order-return-items", Line::returning_units);
        w.items("mail-order-not-returnable", final_units);
        if order.needs_shipping() {
            if order.stage().status == Status::Shipping {
                w.say("mail-order-return-in-transit");
            }
            w.return_address();
        }
        w.say("mail-order-return-next");
    }
    "mail-order-return-requested-subject"
}

/// Writes the mail about a rejected return, with the reason. Returns `None` if the mail is out of
/// date.
fn return_rejected(w: &mut Writer<'_>, order: &Order) -> Option<Subject> {
    let reason =
        order.extra.return_rejection.as_ref().filter(|_| order.status.is_sold())?.readable()?;
    w.say("mail-order-return-rejected");
    w.say_with("mail-order-reason", "reason", reason);
    w.say("mail-order-questions");
    Some("mail-order-return-rejected-subject")
}
