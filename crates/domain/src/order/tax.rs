//! The tax that an order's total includes, and the part of it that each refund gives back.
//!
//! Both are computed from the order's current state. A refund's tax is what it adds to the tax of
//! all refunds so far, rate by rate. So rounding never refunds more tax than was charged, and
//! refunding everything refunds all of the tax.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::mem;

use super::row::{Line, Order};
use crate::kernel::id::RefundId;
use crate::payment::facts::RefundStatus;

/// A tax rate of 100 %, in basis points.
const WHOLE: i128 = 10_000;

/// Gross amounts by their tax rate, in basis points.
pub type ByRate = BTreeMap<u16, i64>;

/// The part of an order that has one tax rate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TaxShare {
    /// The tax rate, in basis points.
    pub basis_points: u16,
    /// The amount that the buyer pays at this tax rate, including the tax.
    pub gross: i64,
    /// The tax included in `gross`, rounded half up.
    pub tax: i64,
}

/// Gross amounts and the tax that they include, by tax rate.
pub(crate) type Taxed = BTreeMap<u16, (i64, i64)>;

/// One refund, with the running totals of all refunds by tax rate, before and after it.
struct RefundPart {
    id: RefundId,
    status: RefundStatus,
    before: ByRate,
    after: ByRate,
}

impl RefundPart {
    /// Returns this refund's share of a total over all the order's refunds, such as the refunded tax.
    /// `measure` computes that total from the refunded amounts by tax rate, and the share is the
    /// difference between its results after and before this refund.
    fn of(&self, measure: fn(&ByRate) -> i64) -> i64 {
        measure(&self.after).saturating_sub(measure(&self.before))
    }
}

impl Line {
    /// Sets the order line's tax rate to `rate`, in basis points, which is the rate that the shop has
    /// configured for the destination country. Restores the line's original rate if `rate` is `None`, or
    /// the line needs no shipping.
    pub(super) fn follow_shipping_tax(&mut self, rate: Option<u16>) {
        let extra = &mut self.extra;
        let own = extra.own_tax_basis_points.unwrap_or(extra.tax_basis_points);
        let rate = if extra.no_shipping { None } else { rate };
        (extra.tax_basis_points, extra.own_tax_basis_points) =
            (rate.unwrap_or(own), rate.map(|_| own));
    }
}

impl Order {
    /// Returns the order's total split by tax rate, lowest rate first, without the tax-free part.
    pub fn tax_shares(&self) -> Vec<TaxShare> {
        let taxed = self.gross().into_iter().filter(|(rate, gross)| *rate > 0 && *gross > 0);
        let share = |(basis_points, gross)| TaxShare {
            basis_points,
            gross,
            tax: included_tax(gross, basis_points),
        };
        taxed.map(share).collect()
    }

    /// Returns the paid amount and its tax for each tax rate above 0. That is less than
    /// [`Self::tax_shares`] if staff waived a part, and empty if the order was never paid.
    pub fn paid_tax_shares(&self) -> Vec<TaxShare> {
        let taxed = self.paid_by_rate().into_iter().filter(|(rate, part)| *rate > 0 && part.0 > 0);
        taxed.map(|(basis_points, (gross, tax))| TaxShare { basis_points, gross, tax }).collect()
    }

    /// Returns the tax included in the order's total, in minor units.
    pub fn tax(&self) -> i64 {
        tax_of(&self.gross())
    }

    /// Returns the tax included in one of the order's refunds, in minor units. It is 0 for an
    /// unknown refund, and for that of a late or duplicate payment.
    pub fn refund_tax(&self, refund: RefundId) -> i64 {
        self.refund_parts().iter().find(|it| it.id == refund).map_or(0, |it| it.of(tax_of))
    }

    /// Returns the part of the order's total that is not taxed, in minor units.
    pub fn tax_free(&self) -> i64 {
        tax_free(&self.gross())
    }

    /// Returns the tax-free part of one of the order's refunds; `None` for the refund of a late or
    /// duplicate payment.
    pub fn refund_tax_free(&self, refund: RefundId) -> Option<i64> {
        self.refund_parts().iter().find(|it| it.id == refund).map(|it| it.of(tax_free))
    }

    /// Returns the tax included in the order's confirmed refunds.
    pub fn refunded_tax(&self) -> i64 {
        let confirmed =
            self.refund_parts().into_iter().filter(|it| it.status == RefundStatus::Succeeded);
        confirmed.map(|it| it.of(tax_of)).fold(0, i64::saturating_add)
    }

    /// Returns the tax collected, less the tax refunded; 0 if the order was never paid.
    pub fn net_tax(&self) -> i64 {
        self.paid_tax().saturating_sub(self.refunded_tax())
    }

    /// Returns the tax that stands in the books, where a refund counts as soon as it is owed.
    pub fn booked_tax(&self) -> i64 {
        self.kept_by_rate().values().map(|it| it.1).fold(0, i64::saturating_add)
    }

    /// Returns the tax included in the order's payment, or 0 if the order was never paid.
    pub fn paid_tax(&self) -> i64 {
        self.paid_at().map_or(0, |_| self.tax().saturating_sub(tax_of(&self.waived())))
    }

    /// Returns the paid amount and its tax, by tax rate. Empty if the order was never paid.
    pub(crate) fn paid_by_rate(&self) -> Taxed {
        if self.paid_at().is_some() { taxed(&self.gross(), &self.waived()) } else { Taxed::new() }
    }

    /// Returns the paid amount less the refunds that have not failed, and its tax, by tax rate.
    /// Empty if the order was never paid.
    pub(crate) fn kept_by_rate(&self) -> Taxed {
        let last_refund =
            self.refund_parts().into_iter().rfind(|it| it.status != RefundStatus::Failed);
        last_refund.map_or_else(|| self.paid_by_rate(), |last| taxed(&self.gross(), &last.after))
    }

    /// Returns the gross amount and the tax of a refund, by tax rate. Empty for the refund of a
    /// late or duplicate payment.
    pub(crate) fn refund_by_rate(&self, refund: RefundId) -> Taxed {
        let part = self.refund_parts().into_iter().find(|it| it.id == refund);
        part.map_or_default(|it| taxed(&it.after, &it.before))
    }

    /// Returns the amount that staff waived, split across the order's tax rates in proportion.
    fn waived(&self) -> ByRate {
        let amount = self.payment.extra.difference.saturating_neg();
        if amount > 0 { split(amount, &self.gross()) } else { ByRate::new() }
    }

    /// Sums the gross price of the given units of each line by tax rate, with the shipping fee if
    /// `has_fee`.
    pub(super) fn gross_of(&self, units: impl Iterator<Item = u32>, has_fee: bool) -> ByRate {
        let prices = self.lines.iter().zip(units);
        let prices =
            prices.map(|(line, units)| (line.extra.tax_basis_points, line.price_of(units)));
        added(if has_fee { self.fee() } else { ByRate::new() }, prices)
    }

    fn gross(&self) -> ByRate {
        self.gross_of(self.lines.iter().map(|line| line.quantity), true)
    }

    fn fee(&self) -> ByRate {
        let fee = self.extra.shipping;
        let shipped = |line: &Line| if line.extra.no_shipping { 0 } else { line.quantity };
        let goods = if self.extra.is_fee_split {
            Some(self.gross_of(self.lines.iter().map(shipped), false))
        } else {
            None
        };
        let goods = goods.filter(|goods| sum(goods) > 0);
        goods.map_or_else(
            || [(fee.tax_basis_points, fee.amount)].into(),
            |it| split(fee.amount, &it),
        )
    }

    /// Splits each refund of the order across the tax rates. Skips refunds of late and duplicate
    /// payments. Failed refunds are listed, but do not reduce what is left for later ones. Empty if
    /// the order was never paid.
    fn refund_parts(&self) -> Vec<RefundPart> {
        let extra = &self.payment.extra;
        let refunds = extra.refunds.iter().filter(|it| it.capture == 0 && self.paid_at().is_some());
        let mut given = self.waived();
        let mut failed = ByRate::new();
        let mut parts = Vec::new();
        for refund in refunds {
            // Find the value, by tax rate, of the units that this refund is for. If the refund names no
            // units, use the units of earlier refunds that failed.
            let named =
                extra.refunded_units.iter().find(|it| it.0 == refund.id).map(|it| it.1.clone());
            let named = named.unwrap_or_else(|| mem::take(&mut failed));
            let mut after = given.clone();
            for is_named in [true, false] {
                let at = |amounts: &ByRate, rate| amounts.get(&rate).copied().unwrap_or(0);
                let left = self.gross().into_iter().map(|(rate, gross)| {
                    let left = gross.saturating_sub(at(&after, rate));
                    (rate, if is_named { left.min(at(&named, rate)) } else { left })
                });
                let left: ByRate = left.collect();
                let rest = refund.amount.saturating_sub(sum(&after).saturating_sub(sum(&given)));
                after = added(after, split(rest.min(sum(&left)), &left));
            }
            parts.push(RefundPart {
                id: refund.id,
                status: refund.status,
                before: given.clone(),
                after: after.clone(),
            });
            if refund.status == RefundStatus::Failed {
                failed = added(failed, named);
            } else {
                given = after;
            }
        }
        parts
    }
}

/// Subtracts `less` from `amounts`, and returns the remaining gross amount and its tax for each tax
/// rate in `amounts`. The tax is rounded separately for `amounts` and for `less` before subtracting, so
/// it can differ from the tax computed directly on the remaining amount.
fn taxed(amounts: &ByRate, less: &ByRate) -> Taxed {
    let of_rate = |(rate, gross): (&u16, &i64)| {
        let less = less.get(rate).copied().unwrap_or(0);
        let tax = included_tax(*gross, *rate).saturating_sub(included_tax(less, *rate));
        (*rate, (gross.saturating_sub(less), tax))
    };
    amounts.iter().map(of_rate).collect()
}

fn added(mut amounts: ByRate, more: impl IntoIterator<Item = (u16, i64)>) -> ByRate {
    for (rate, amount) in more {
        let sum = amounts.entry(rate).or_default();
        *sum = sum.saturating_add(amount);
    }
    amounts
}

fn sum(amounts: &ByRate) -> i64 {
    amounts.values().copied().fold(0, i64::saturating_add)
}

fn tax_free(amounts: &ByRate) -> i64 {
    amounts.get(&0).copied().unwrap_or(0)
}

fn tax_of(amounts: &ByRate) -> i64 {
    amounts.iter().map(|(rate, gross)| included_tax(*gross, *rate)).fold(0, i64::saturating_add)
}

/// Splits `amount` across tax rates in proportion to `weights`. Rounds by the largest remainder method,
/// with ties going to the higher tax rate. The parts may not add up to `amount` if it is negative, or if
/// the weights add up to 0.
pub(crate) fn split(amount: i64, weights: &ByRate) -> ByRate {
    let total = i128::from(sum(weights));
    let mut parts = ByRate::new();
    let mut remainders = Vec::new();
    for (rate, weight) in weights {
        let exact = i128::from(amount).saturating_mul((*weight).into());
        parts
            .insert(*rate, exact.checked_div(total).and_then(|it| it.try_into().ok()).unwrap_or(0));
        remainders.push((exact.checked_rem(total), *rate));
    }
    remainders.sort_unstable_by_key(|it| Reverse(*it));
    let missing = amount.saturating_sub(sum(&parts)).try_into().unwrap_or(0);
    added(parts, remainders.into_iter().take(missing).map(|(_, rate)| (rate, 1)))
}

/// Returns the tax that an amount includes at a rate, rounded half up.
pub fn included_tax(gross: i64, basis_points: u16) -> i64 {
    let rate = i128::from(basis_points);
    let divisor = WHOLE.saturating_add(rate);
    let doubled = i128::from(gross).saturating_mul(rate).saturating_mul(2).saturating_add(divisor);
    let tax = doubled.checked_div(divisor.saturating_mul(2));
    tax.and_then(|tax| i64::try_from(tax).ok()).unwrap_or(0)
}
