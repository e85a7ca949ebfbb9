//! The mails about a buyer's legal withdrawal from a purchase.

use firstcome_domain::Millis;
use firstcome_domain::order::statement::{Withdrawal, WithdrawalEffect};
use firstcome_domain::order::{Line, Order, Status};

use super::refunds;
use super::writer::Writer;

/// Writes the mail that acknowledges a buyer's legal withdrawal from a purchase: what they declared,
/// when, and its effect on the order. `name` is the name with which they signed the declaration.
pub(super) fn acknowledge(w: &mut Writer<'_>, order: &Order, statement: &Withdrawal, name: &str) {
    w.say_exact_time("mail-withdrawal-received", statement.at);
    w.say_with("mail-withdrawal-statement", "name", name);
    w.items("mail-order-items", |line| units_in(statement, line));
    let waits = |it: &&Withdrawal| {
        matches!(it.effect, WithdrawalEffect::WithStaff | WithdrawalEffect::ReturnRequested)
    };
    let is_stated_twice = |line: &Line| {
        let about_line = order.extra.withdrawals.iter().filter(|it| units_in(it, line) > 0);
        units_in(statement, line) > 0 && about_line.filter(waits).count() > 1
    };
    if order.lines.iter().any(is_stated_twice) {
        w.say("withdrawal-not-added");
    }
    match statement.effect {
        WithdrawalEffect::Canceled => {
            if statement.units.iter().map(|it| u64::from(it.1)).sum::<u64>() > 1 {
                w.say("mail-withdrawal-whole");
            }
            w.say("mail-order-canceled-by-customer");
            refunds::write_final(w, order);
        }
        WithdrawalEffect::Refunded if statement.refund > 0 => {
            w.say_amount("mail-order-refund-pending", statement.refund);
            refunds::write_way_back(w, order, 0);
        }
        WithdrawalEffect::Refunded => refunds::write_owed(w, order, "mail-order-refund-none"),
        WithdrawalEffect::ReturnRequested if order.status == Status::ReturnRequested => {
            if order.needs_shipping() {
                w.return_address();
            }
            w.say("mail-order-return-next");
        }
        WithdrawalEffect::ReturnRequested => {}
        WithdrawalEffect::WithStaff => w.say("withdrawal-with-staff"),
    }
}

/// Writes the mail that tells a buyer why staff rejected their withdrawal from the purchase. `at` is the
/// time of the rejection. Returns `None` if a later withdrawal has replaced the rejected one, or staff
/// gave no reason.
pub(super) fn reject(w: &mut Writer<'_>, order: &Order, at: Millis) -> Option<()> {
    let mut statements = order.extra.withdrawals.iter();
    let statement = statements.rfind(|it| it.verdict.as_ref().is_some_and(|it| it.at == at))?;
    w.say("mail-withdrawal-rejected");
    w.items("mail-order-items", |line| units_in(statement, line));
    w.say_with(
        "mail-order-reason",
        "reason",
        statement.verdict.as_ref()?.reason.as_ref()?.readable()?,
    );
    w.say("mail-order-questions");
    Some(())
}

/// Returns how many units of an order line the buyer's withdrawal from the purchase covers.
fn units_in(statement: &Withdrawal, line: &Line) -> u32 {
    statement.units.iter().find(|it| it.0 == line.pool).map_or(0, |it| it.1)
}
