//! Writes the parts of order mails that describe refunds. A mail says "refunded" only if the refund has
//! succeeded.

use firstcome_domain::BuyerText;
use firstcome_domain::id::RefundId;
use firstcome_domain::order::{Order, PaymentStatus, Status};
use firstcome_domain::payment::facts::{RefundEntry, RefundReason, RefundStatus};
use firstcome_domain::payment::refunds::listed;

use super::writer::Writer;

/// Appends the amount, status, reason and items of the refund `id`, for a refund that did not end the
/// order. Returns `None` and writes nothing if there is no such refund, or if it failed and the shop no
/// longer owes the buyer money.
pub(super) fn write_partial(w: &mut Writer<'_>, order: &Order, id: RefundId) -> Option<()> {
    let refund = order.payment.extra.refunds.iter().find(|refund| refund.id == id)?;
    let state = match refund.status {
        RefundStatus::Pending => "mail-order-refund-pending",
        RefundStatus::Succeeded => "mail-order-refund-succeeded",
        RefundStatus::Failed if order.payment.owed() > 0 => "mail-order-refund-failed",
        RefundStatus::Failed => return None,
    };
    let is_return = refund.reason == RefundReason::Returned;
    w.say(if is_return { "mail-order-returned-in-part" } else { "mail-order-refund" });
    w.say_amount(state, refund.amount);
    write_way_back(w, order, refund.capture);
    write_tax(w, order, &[refund]);
    if let Some(note) = refund.note.as_ref().and_then(BuyerText::readable) {
        w.say_with("mail-order-reason", "reason", note);
    }
    w.items("mail-order-refunded-items", |line| line.extra.refunded_quantity);
    Some(())
}

/// Appends the payment summary to the mail about an ended order: the amounts that are refunded,
/// pending or still owed, or else that no payment was recorded.
pub(super) fn write_final(w: &mut Writer<'_>, order: &Order) {
    if order.payment.captures.is_empty() {
        w.say(match (order.payment.status, order.status) {
            _ if order.total == 0 => "mail-order-was-free",
            (PaymentStatus::Confirming, _) => "mail-order-payment-unknown",
            _ if order.payment.may_be_paid_elsewhere() => "elsewhere-may-be-charged",
            (_, Status::PaymentFailed) => "mail-order-not-charged",
            _ if w.may_have_transferred() => "mail-order-nothing-recorded",
            _ => "mail-order-not-paid",
        });
        if w.may_have_transferred() {
            w.say(if order.status == Status::Expired {
                "order-transfer-expired"
            } else {
                "order-transfer-ended"
            });
        }
        return;
    }
    let all = listed(order);
    let (last, earlier): (Vec<_>, Vec<_>) = all.iter().partition(|refund| {
        refund.created_at >= order.entered_at && refund.reason != RefundReason::Granted
    });
    if let Some(note) = last.iter().find_map(|refund| refund.note.as_ref()?.readable()) {
        w.say_with("mail-order-reason", "reason", note);
    }
    let pending = sum(&last, RefundStatus::Pending);
    let earlier_pending = sum(&earlier, RefundStatus::Pending);
    let amounts = [
        ("mail-order-refund-succeeded", sum(&last, RefundStatus::Succeeded)),
        ("mail-order-refund-pending", pending),
        // The amount that is still owed to the buyer, and for which no refund is in progress.
        ("mail-order-refund-failed", order.payment.owed() - pending - earlier_pending),
    ];
    if amounts.iter().all(|(_, amount)| *amount <= 0) {
        write_owed(w, order, "mail-order-refund-none");
    }
    let before = earlier_pending + sum(&earlier, RefundStatus::Succeeded);
    for (id, amount) in amounts.into_iter().chain([("mail-order-refunds-earlier", before)]) {
        if amount > 0 {
            w.say_amount(id, amount);
        }
    }
    if pending > 0 {
        write_way_back(w, order, 0);
    }
    write_tax(w, order, &last);
    let back: i64 = amounts.iter().map(|(_, amount)| (*amount).max(0)).sum();
    let fee = order.extra.shipping.amount;
    if fee > 0 && back + before >= order.total {
        let id =
            if before > 0 { "mail-order-refunds-shipping" } else { "mail-order-refund-shipping" };
        w.say_amount(id, fee);
    }
}

/// Says how much the shop still has to pay back for the order. If that is nothing, adds the message
/// `otherwise`.
pub(super) fn write_owed(w: &mut Writer<'_>, order: &Order, otherwise: &str) {
    match order.payment.owed() {
        0 => w.say(otherwise),
        owed => w.say_amount("mail-order-still-owed", owed),
    }
}

/// Adds a sentence that the refund will come by bank transfer, if the refunded payment was itself a bank
/// transfer. `capture` identifies that payment among those received for the order.
pub(super) fn write_way_back(w: &mut Writer<'_>, order: &Order, capture: u32) {
    if order.payment.capture(capture).is_some_and(|it| it.provider.is_none()) {
        w.say("order-refund-by-transfer");
    }
}

fn write_tax(w: &mut Writer<'_>, order: &Order, refunds: &[&RefundEntry]) {
    let going_back = refunds.iter().filter(|refund| refund.status != RefundStatus::Failed);
    let tax: i64 = going_back.map(|refund| order.refund_tax(refund.id)).sum();
    if tax > 0 {
        w.say_amount("mail-order-refund-tax", tax);
    }
}

fn sum(refunds: &[&RefundEntry], status: RefundStatus) -> i64 {
    refunds.iter().filter(|refund| refund.status == status).map(|refund| refund.amount).sum()
}
