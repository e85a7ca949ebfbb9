//! Builds transactions with their breakdown by tax rate, including those for an order's bank transfers.

use super::transaction::{Transaction, TransactionKind};
use crate::kernel::feature::Feature;
use crate::kernel::value::Millis;
use crate::kernel::version::Level;
use crate::order::row::Order;
use crate::order::tax::{ByRate, Taxed, split};
use crate::payment::balance::{Balance, TransferStatus};

/// A transaction, with the breakdown by tax rate of the part that is for goods or shipping.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Booking {
    /// The transaction.
    pub transaction: Transaction,
    /// The gross amount and the tax at each rate, with the sign of the transaction.
    taxed: Taxed,
}

impl Booking {
    /// Splits a transaction's amount and tax across the tax rates of its order. This applies only to the
    /// payment that paid for the order, and to the order's refunds. For other transactions, or if
    /// `order` is `None`, the result has no breakdown by rate.
    pub fn of(transaction: Transaction, order: Option<&Order>) -> Self {
        let weights = order.map(|order| match transaction.refund {
            Some(refund) => order.refund_by_rate(refund),
            None if transaction.kind == TransactionKind::Payment
                && order.paid_at() == Some(transaction.at) =>
            {
                order.paid_by_rate()
            }
            None => Taxed::new(),
        });
        let weights = weights.unwrap_or_default();
        let gross =
            spread(transaction.amount, weights.iter().map(|(rate, it)| (*rate, it.0)).collect());
        let tax = spread(transaction.tax, weights.iter().map(|(rate, it)| (*rate, it.1)).collect());
        let taxed = gross
            .into_iter()
            .map(|(rate, gross)| (rate, (gross, tax.get(&rate).copied().unwrap_or(0))));
        Self { transaction, taxed: taxed.collect() }
    }

    /// Splits the transaction into one (tax rate, gross amount, tax) part per rate. The parts add up to
    /// the transaction. A part without a rate holds money that is not for goods: a partial payment, an
    /// overpayment, a late or duplicate payment, or a chargeback. Parts whose amount and tax are both 0
    /// are left out.
    pub fn parts(&self) -> impl Iterator<Item = (Option<u16>, i64, i64)> {
        let whole = (self.transaction.amount, self.transaction.tax);
        let (gross, tax) = self.taxed.values().fold(whole, |rest, it| less(rest, *it));
        let rated = self.taxed.iter().map(|(rate, it)| (Some(*rate), it.0, it.1));
        rated.chain([(None, gross, tax)]).filter(|it| (it.1, it.2) != (0, 0))
    }

    /// Returns the transactions, each broken down by tax rate, for the money that moved when an order
    /// changed from `before` (`None` if it is new) to `order`. They add up to the change in the order's
    /// revenue. They include corrections that move its tax to a new date of payment, or its bank
    /// transfers to a new tax country.
    pub(super) fn between(
        before: Option<&Order>,
        order: &Order,
        now: Millis,
        level: Level,
    ) -> Vec<Self> {
        if let Some(before) = before.filter(|it| has_moved(it, order)) {
            return [(before, -1), (order, 1)]
                .map(|(it, sign)| Self::of_kept(it, now, sign))
                .into();
        }
        let others = Transaction::between(before, order, now, level).into_iter();
        // If the order was already paid, a new payment is a duplicate, so it must get no breakdown by
        // tax rate. `Self::of` cannot tell that from the payment's timestamp, which may equal that of
        // the first payment.
        let was_paid = before.is_some_and(|it| it.paid_at().is_some());
        let booked = |it: Transaction| match it.kind {
            TransactionKind::Payment if was_paid => Self::of(it, None),
            // Use the earlier state of the order, because the reversed refund may have been removed from
            // it.
            TransactionKind::Reversal if it.provider.is_none() => Self::of(it, before),
            TransactionKind::Payment
            | TransactionKind::Refund
            | TransactionKind::Chargeback
            | TransactionKind::Reversal
            | TransactionKind::Correction => Self::of(it, Some(order)),
        };
        let others: Vec<_> = others.map(booked).collect();
        let mut all: Vec<_> =
            of_transfers(before, order, now).into_iter().map(|it| Self::of(it, None)).collect();
        // Partial payments carry no tax. The tax of the whole order is booked on the day on which it was
        // paid, and moves if staff correct a transfer and so change that day.
        if before.and_then(Order::paid_at) != order.paid_at() {
            for (state, sign) in before.map(|it| (it, -1)).into_iter().chain([(order, 1)]) {
                if let Some(at) = state.paid_at()
                    && state.payment.is_from_balance(0)
                {
                    // A payment never takes tax back.
                    let is_payment = |it: &Transaction| {
                        it.kind == TransactionKind::Payment && level.has(Feature::Shortfalls)
                    };
                    let last = all.last().map(|it| &it.transaction);
                    if last.is_none_or(|it| it.at != at || (sign < 0 && is_payment(it))) {
                        all.push(Self::of(correction(order, at, 0), None));
                    }
                    if let Some(last) = all.last_mut() {
                        last.add(&state.paid_by_rate(), sign);
                    }
                }
            }
        }
        // If the entries so far do not account for the whole change in the order's tax, add the
        // remainder to the first bank transfer entry. This happens, for example, when the buyer later
        // pays an amount that staff had waived.
        let booked: Vec<_> = all.iter().chain(&others).map(|it| it.taxed.clone()).collect();
        if let Some(transfer) = all.first_mut() {
            transfer.add(&order.kept_by_rate(), 1);
            for part in booked.into_iter().chain(before.map(Order::kept_by_rate)) {
                transfer.add(&part, -1);
            }
        }
        all.extend(others);
        let moves = before.map(|it| tax_country_corrections(it, order));
        all.extend(moves.into_iter().flatten().map(|it| Self::of(it, None)));
        // Before its tax moved, the order stands in the books at other rates, or in another country.
        if let Some(moved_at) = order.extra.tax_moved_at {
            for it in &mut all {
                it.transaction.at = it.transaction.at.max(moved_at);
            }
        }
        all
    }

    /// Returns a correction that books what the shop keeps of a paid order, or takes that out if `sign`
    /// is -1.
    fn of_kept(order: &Order, at: Millis, sign: i64) -> Self {
        let kept = order.kept_by_rate();
        let amount = kept.values().map(|it| it.0).fold(0, i64::saturating_add);
        let kind = TransactionKind::Correction;
        let mut booking =
            Self::of(Transaction::new(order, 0, kind, at, amount.saturating_mul(sign)), None);
        booking.add(&kept, sign);
        booking
    }

    /// Adds amounts for goods and their tax to the booking's breakdown by rate, or subtracts them
    /// if `sign` is -1. The transaction's tax changes accordingly, but its amount does not.
    fn add(&mut self, taxed: &Taxed, sign: i64) {
        for (rate, (gross, tax)) in taxed {
            let gross = gross.saturating_mul(sign);
            let tax = tax.saturating_mul(sign);
            let sum = self.taxed.entry(*rate).or_default();
            *sum = (sum.0.saturating_add(gross), sum.1.saturating_add(tax));
            self.transaction.tax = self.transaction.tax.saturating_add(tax);
        }
    }
}

/// Returns whether a new address has given a paid order another tax or tax country.
pub(super) fn has_moved(before: &Order, order: &Order) -> bool {
    before.paid_at().is_some()
        && before.address != order.address
        && (before.booked_country(), before.tax_shares())
            != (order.booked_country(), order.tax_shares())
}

/// Returns a transaction, still without tax, for each bank transfer that was received, reversed or
/// carried over between `before` (`None` for a new order) and `order`. A reversal has the date of
/// its transfer, so that each day agrees with the bank statement.
fn of_transfers(before: Option<&Order>, order: &Order, now: Millis) -> Vec<Transaction> {
    let Some(balance) = &order.payment.extra.balance else { return Vec::new() };
    let none = Balance::default();
    let earlier = before.and_then(|it| it.payment.extra.balance.as_deref()).unwrap_or(&none);
    let changed =
        balance.transfers.iter().enumerate().filter(|(at, it)| {
            earlier.transfers.get(*at).is_none_or(|was| was.status != it.status)
        });
    let changed = changed.map(|(_, it)| {
        let of = |amount| correction(order, it.received_at, amount);
        match it.status {
            // New money arrived at the bank.
            TransferStatus::Received => {
                Transaction { kind: TransactionKind::Payment, ..of(it.amount) }
            }
            // The money was moved here from the ended order that this one replaces, so it is not a new
            // payment.
            TransferStatus::CarriedOver => of(it.amount),
            // Staff recorded the transfer by mistake, so its whole amount is subtracted again.
            TransferStatus::Reversed => of(it.amount.saturating_neg()),
        }
    });
    // When money moves from this order to the new order that replaces it, subtract it here. It is added
    // for the new order.
    let moved = earlier.carried_over.saturating_sub(balance.carried_over);
    let mut all: Vec<_> = changed.collect();
    if moved != 0 {
        all.push(correction(order, balance.last_received_at().unwrap_or(now), moved));
    }
    all
}

/// Returns the corrections that move an unpaid order's bank transfers to another tax country after a
/// change of address.
///
/// Each transfer gets two corrections. One subtracts it in the old country. The other adds it in the new
/// country, where any later sale, refund or reversal is booked. Like a reversal, both have the date of
/// the transfer, so that the entries cancel out within each month.
fn tax_country_corrections(before: &Order, order: &Order) -> Vec<Transaction> {
    if before.booked_country() == order.booked_country() {
        return Vec::new();
    }
    let transfers = before.payment.extra.balance.iter().flat_map(|it| it.unreversed());
    let pairs = transfers.map(|it| {
        let at = it.received_at;
        let amount = it.amount;
        [correction(before, at, amount.saturating_neg()), correction(order, at, amount)]
    });
    pairs.flatten().collect()
}

/// Builds a `Correction` transaction for the order, without tax or provider.
fn correction(order: &Order, at: Millis, amount: i64) -> Transaction {
    Transaction {
        provider: None,
        ..Transaction::new(order, 0, TransactionKind::Correction, at, amount)
    }
}

/// Splits a positive or negative amount across tax rates, in proportion to their `weights`. Rates whose
/// weight is 0 or less are left out of the result.
fn spread(amount: i64, mut weights: ByRate) -> ByRate {
    weights.retain(|_, weight| *weight > 0);
    let parts = split(amount.saturating_abs(), &weights).into_iter();
    parts.map(|(rate, part)| (rate, part.saturating_mul(amount.signum()))).collect()
}

/// Subtracts the (gross, tax) pair `other` from `one`.
const fn less(one: (i64, i64), other: (i64, i64)) -> (i64, i64) {
    (one.0.saturating_sub(other.0), one.1.saturating_sub(other.1))
}
