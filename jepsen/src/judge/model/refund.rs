//! The refund model: the money and the units of paid orders that are not shipped.
//!
//! Written from the rules, not from the product. Whether a refund fails is up to the provider, so
//! the model takes that from the answers; the checker `payments` compares it with the provider's
//! transaction list.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use super::Specification;
use crate::record::dump::RefundRow;
use crate::record::payment::UNIT_PRICE;
use crate::record::refund::{REFUND, Terms};

/// The reason of a refund that returns a second charge. That money never paid for the order.
const SECOND_CHARGE: &str = "payment_not_accepted";

/// From this feature level on, a refund with an explicit unit count takes back only those units,
/// even if it returns all the remaining money.
const KEEPS_UNITS: u64 = 3;

/// A refund by staff.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
pub struct Call {
    /// `ord_...`
    pub order: String,
    /// The units that were ordered.
    pub quantity: u64,
    /// The money and units to refund.
    pub terms: Terms,
}

/// The response to a refund.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Answer {
    /// The order after the refund.
    Order {
        /// `paid` or `canceled`.
        status: String,
        /// Units that went back so far.
        refunded_quantity: u64,
        /// Its refunds, oldest first.
        refunds: Vec<Refund>,
    },
    /// Refused, with this error code.
    Refused(String),
}

/// One refund of money, which may have failed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Refund {
    /// In KRW.
    pub amount: u64,
    /// Whether the provider failed it.
    pub has_failed: bool,
}

/// An order that was paid.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Order {
    quantity: u64,
    /// Units that the buyer still owns; without any, the order is canceled.
    pub sold: u64,
    /// Units that were refunded and written off.
    pub scrapped: u64,
    /// The money that the shop may keep, in KRW. A refund still reduces it if the refund later
    /// fails.
    pub earned: u64,
    refunds: Vec<Refund>,
}

impl Order {
    /// A paid order of this many units.
    pub const fn paid(quantity: u64) -> Self {
        let earned = quantity * UNIT_PRICE;
        Self { quantity, sold: quantity, scrapped: 0, earned, refunds: Vec::new() }
    }

    /// How many refunds it lists.
    pub const fn refund_count(&self) -> usize {
        self.refunds.len()
    }

    /// The name of its status in the API.
    pub const fn status(&self) -> &'static str {
        if self.sold == 0 { "canceled" } else { "paid" }
    }

    /// Applies the buyer's cancellation: refunds the remaining money and restocks the units.
    pub const fn cancel(&mut self) {
        if self.sold > 0 {
            (self.sold, self.earned) = (0, 0);
        }
    }

    /// The amount that can still be refunded.
    fn refundable(&self) -> u64 {
        let refunds = self.refunds.iter().filter(|refund| !refund.has_failed);
        (self.quantity * UNIT_PRICE).saturating_sub(refunds.map(|refund| refund.amount).sum())
    }

    fn refund(&mut self, Terms { amount, units, restock }: Terms, level: u64) -> Answer {
        let left = self.refundable();
        let units = units.unwrap_or(if amount.is_some() { 0 } else { self.sold });
        let amount = amount.unwrap_or(if units == self.sold { left } else { units * UNIT_PRICE });
        if amount > left || units > self.sold || (amount, units) == (0, 0) {
            return Answer::Refused("refund_exceeds_payment".into());
        }
        // Refunding all the remaining money also takes back all the remaining units.
        let units =
            if amount == left && (units == 0 || level < KEEPS_UNITS) { self.sold } else { units };
        self.sold -= units;
        self.scrapped += if restock == Some(false) { units } else { 0 };
        self.earned = if units > 0 {
            self.earned.saturating_sub(amount)
        } else {
            // A money-only refund first covers what is still owed from failed refunds.
            self.earned.min(left - amount)
        };
        self.refunds.extend((amount > 0).then_some(Refund { amount, has_failed: false }));
        Answer::Order {
            status: self.status().into(),
            refunded_quantity: self.quantity - self.sold,
            refunds: self.refunds.clone(),
        }
    }
}

/// Every order that staff have tried to refund.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Model {
    orders: BTreeMap<String, Order>,
    /// The feature level whose rules apply to the next refund.
    pub level: u64,
}

impl Model {
    /// The order, if staff have tried to refund it.
    pub fn order(&self, id: &str) -> Option<&Order> {
        self.orders.get(id)
    }
}

impl Specification for Model {
    type Call = Call;
    type Answer = Answer;

    fn call(f: &str, asked: &Value) -> anyhow::Result<Option<Call>> {
        Ok((f == REFUND).then(|| Call::deserialize(asked)).transpose()?)
    }

    fn answer(_: &str, given: &Value) -> anyhow::Result<Answer> {
        if let Some(code) = given["refused"].as_str() {
            return Ok(Answer::Refused(code.to_owned()));
        }
        let rows = Vec::<RefundRow>::deserialize(&given["refunds"])?;
        let rows = rows.iter().filter(|row| row.reason != SECOND_CHARGE);
        let refund = |row: &RefundRow| Refund { amount: row.amount, has_failed: row.has_failed() };
        Ok(Answer::Order {
            status: String::deserialize(&given["status"])?,
            refunded_quantity: u64::deserialize(&given["refunded_quantity"])?,
            refunds: rows.map(refund).collect(),
        })
    }

    fn is_read(_: &Call) -> bool {
        false
    }

    fn predict(&self, pool: &str, call: &Call, given: &Answer) -> Answer {
        self.clone().step(pool, None, call, given)
    }

    /// Attempts are merged by key before they get here, so no key comes twice.
    fn step(&mut self, _: &str, _: Option<&str>, call: &Call, given: &Answer) -> Answer {
        let order =
            self.orders.entry(call.order.clone()).or_insert_with(|| Order::paid(call.quantity));
        if let Answer::Order { refunds: shown, .. } = given {
            for (refund, shown) in order.refunds.iter_mut().zip(shown) {
                refund.has_failed |= shown.has_failed;
            }
        }
        order.refund(call.terms, self.level)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn money(amount: u64) -> Terms {
        Terms { amount: Some(amount), units: None, restock: None }
    }

    const fn units(units: u64) -> Terms {
        Terms { amount: None, units: Some(units), restock: None }
    }

    const fn scrap(terms: Terms) -> Terms {
        Terms { restock: Some(false), ..terms }
    }

    /// (sold, scrapped, earned) and the amounts of the refunds.
    fn state(order: &Order) -> ((u64, u64, u64), Vec<u64>) {
        let amounts = order.refunds.iter().map(|refund| refund.amount).collect();
        ((order.sold, order.scrapped, order.earned), amounts)
    }

    fn refunded(all: &[Terms]) -> Order {
        let mut order = Order::paid(3);
        for terms in all {
            order.refund(*terms, KEEPS_UNITS);
        }
        order
    }

    #[test]
    fn money_and_units_can_be_refunded_independently() {
        let after = |all: &[Terms]| state(&refunded(all));
        assert_eq!(after(&[scrap(money(300))]), ((3, 0, 2700), vec![300]));
        assert_eq!(after(&[units(1), scrap(units(1))]), ((1, 1, 1000), vec![1000, 1000]));
        assert_eq!(after(&[Terms { units: Some(2), ..money(300) }]), ((1, 0, 2700), vec![300]));
    }

    #[test]
    fn refunding_all_remaining_units_or_money_ends_the_order() {
        let after = |last| state(&refunded(&[money(300), last]));
        assert_eq!(after(units(3)), ((0, 0, 0), vec![300, 2700]));
        assert_eq!(after(scrap(money(2700))), ((0, 3, 0), vec![300, 2700]));
        assert_eq!(after(Terms::default()), ((0, 0, 0), vec![300, 2700]));
        let mut keeps_the_rest = refunded(&[Terms { units: Some(3), ..money(500) }]);
        keeps_the_rest.cancel();
        assert_eq!(state(&keeps_the_rest), ((0, 0, 2500), vec![500]));
    }

    #[test]
    fn from_feature_level_3_refunding_the_whole_balance_takes_back_only_the_specified_units() {
        let mut before = refunded(&[money(2000)]);
        before.refund(units(1), 2);
        assert_eq!(state(&before), ((0, 0, 0), vec![2000, 1000]));
        assert_eq!(state(&refunded(&[money(2000), units(1)])), ((2, 0, 0), vec![2000, 1000]));
        let all = refunded(&[money(2000), units(1), units(2)]);
        assert_eq!(state(&all), ((0, 0, 0), vec![2000, 1000]), "no refund of nothing");
    }

    #[test]
    fn a_refund_of_more_than_the_remaining_money_or_units_is_refused_and_changes_nothing() {
        let before = refunded(&[money(2100)]);
        for terms in [money(901), units(1), Terms { units: Some(4), ..money(1) }] {
            let mut order = before.clone();
            assert_eq!(
                order.refund(terms, KEEPS_UNITS),
                Answer::Refused("refund_exceeds_payment".into())
            );
            assert_eq!(order, before);
        }
    }

    #[test]
    fn the_amount_of_a_failed_refund_is_still_owed_to_the_buyer() {
        let after_failure = |terms| {
            let mut order = refunded(&[money(500)]);
            order.refunds[0].has_failed = true;
            order.refund(terms, KEEPS_UNITS);
            (order.earned, order.refundable())
        };
        assert_eq!(after_failure(money(200)), (2500, 2800));
        assert_eq!(after_failure(money(700)), (2300, 2300));
        assert_eq!(after_failure(units(1)), (1500, 2000));
        assert_eq!(after_failure(money(3000)), (0, 0));
    }
}
