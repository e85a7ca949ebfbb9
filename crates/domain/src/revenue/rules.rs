//! Updates the revenue sums after each command.

use std::sync::Arc;

use super::booking::Booking;
use super::booking::has_moved;
use super::movements::outgoing_total;
use super::row::{Revenue, Sums, quarter_of};
use super::tax_sums::{TaxLine, TaxSums};
use super::transaction::{Transaction, TransactionKind};
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::value::{Currency, Millis};
use crate::order::row::{Order, Status};

/// A currency, and whether the sums are from sandbox payments.
type Account = (Currency, bool);

/// Updates the revenue records with the payments and refunds of the orders that the current command has
/// changed.
pub(crate) fn follow(draft: &mut Draft<'_>) {
    let may_have_money =
        |it: &Order| it.status != Status::PaymentPending || it.payment.extra.balance.is_some();
    let moved = draft.written::<Order>().filter(|(_, now)| may_have_money(now));
    let mut sums = Vec::new();
    let mut bookings = Vec::new();
    let mut unpaid = Vec::new();
    let now = draft.now();
    for (before, order) in moved {
        let Sums { orders, paid, refunded } = difference(before, order);
        // Do not skip an order with bank transfers even if its sums are unchanged: correcting a
        // transfer's date moves its money to another day.
        let is_unchanged = (orders, paid, refunded) == (0, 0, 0)
            && order.payment.extra.balance.is_none()
            && !before.is_some_and(|it| has_moved(it, order));
        if is_unchanged || !draft.has(Feature::Revenue) {
            continue;
        }
        let account = (order.currency, order.is_test());
        // After a reversed transfer, the order may count as paid on another day, or not at all.
        let was_paid_at = before
            .and_then(Order::paid_at)
            .filter(|at| order.payment.extra.balance.is_some() && order.paid_at() != Some(*at));
        unpaid.extend(was_paid_at.map(|at| (at, account)));
        let orders = if was_paid_at.is_some() { order.paid_at().is_some().into() } else { orders };
        sums.push((order.paid_at().unwrap_or(now), account, Sums { orders, ..Sums::default() }));
        if !draft.has(Feature::Records) {
            sums.push((now, account, Sums { orders: 0, paid, refunded }));
            continue;
        }
        // Count money on the day of its transaction, which for a bank transfer may be before the day it
        // was recorded.
        for booking in Booking::between(before, order, now, draft.level()) {
            let Transaction { kind, at, amount, .. } = booking.transaction;
            let is_income = matches!(kind, TransactionKind::Payment | TransactionKind::Correction);
            let (paid, refunded) =
                if is_income { (amount, 0) } else { (0, amount.saturating_neg()) };
            sums.push((at, account, Sums { orders: 0, paid, refunded }));
            bookings.push(booking);
        }
    }
    for (at, account, new) in sums.into_iter().filter(|it| it.2 != Sums::default()) {
        change(draft, at, account, |sums| sums.add(new));
    }
    for (at, account) in unpaid {
        change(draft, at, account, |sums| sums.orders = sums.orders.saturating_sub(1));
    }
    for (position, booking) in (0..).zip(bookings) {
        if draft.has(Feature::TaxSums) {
            add_to_tax_sums(draft, &booking);
        }
        draft.put(Transaction { stamp: draft.stamp(), position, ..booking.transaction });
    }
}

/// Calls `apply` to update the revenue sums for the 15-minute interval that contains `at`, creating them
/// if needed. `account` selects the currency, and either sandbox or real payments.
fn change(draft: &mut Draft<'_>, at: Millis, account: Account, apply: impl FnOnce(&mut Sums)) {
    let from = quarter_of(at);
    let mut sums = draft.get::<Revenue>(from).map_or_default(|row| row.sums.clone());
    if sums.iter().all(|it| (it.0, it.1) != account) {
        sums.push((account.0, account.1, Sums::default()));
    }
    if let Some((.., known)) = sums.iter_mut().find(|it| (it.0, it.1) == account) {
        apply(known);
    }
    draft.put(Revenue { from, sums });
}

/// Adds a transaction's amounts to the sums by country and tax rate for its 15-minute interval.
fn add_to_tax_sums(draft: &mut Draft<'_>, booking: &Booking) {
    let from = quarter_of(booking.transaction.at);
    let since = draft.stamp().revision;
    let mut row = draft
        .get::<TaxSums>(from)
        .map_or(TaxSums { from, since, lines: Vec::new() }, Arc::unwrap_or_clone);
    TaxLine::all_of(booking).for_each(|line| line.add_to(&mut row.lines));
    draft.put(row);
}

fn difference(before: Option<&Order>, now: &Order) -> Sums {
    let is_paid_now =
        now.status.is_sold() && before.is_none_or(|it| it.status == Status::PaymentPending);
    Sums {
        orders: is_paid_now.into(),
        paid: now.payment.captured().saturating_sub(before.map_or(0, |it| it.payment.captured())),
        refunded: outgoing_total(now).saturating_sub(before.map_or(0, outgoing_total)),
    }
}
