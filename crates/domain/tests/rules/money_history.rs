//! What a random history of orders must keep true of their money and their tax.

use std::collections::{BTreeMap, BTreeSet};

use firstcome_domain::order::{Order, Status};
use firstcome_domain::payment::facts::{RefundStatus, Review};
use firstcome_domain::registry::Declared as _;
use firstcome_domain::revenue::Transaction;
use firstcome_domain::value::CountryCode;
use firstcome_domain::{Action, OrderId, Outcome};
use firstcome_testing::memory::Step;

#[derive(Default)]
pub(crate) struct Books {
    /// The tax that the transactions have booked for each order, by country.
    tax: BTreeMap<OrderId, BTreeMap<Option<CountryCode>, i64>>,
    /// The orders of which staff have waived a part.
    waived: BTreeSet<OrderId>,
    /// The cases that the checks have met.
    met: BTreeSet<&'static str>,
}

impl Books {
    pub(crate) fn begin(&mut self) {
        self.tax.clear();
        self.waived.clear();
    }

    pub(crate) fn check(&mut self, action: &Action, step: &Step, context: &str) {
        match action {
            _ if !matches!(step.outcome, Outcome::Done(_)) => {}
            Action::TransferWaive(it) => _ = self.waived.insert(it.order),
            Action::TransferRecord(it) if it.accept_difference => _ = self.waived.insert(it.order),
            Action::PaymentReview(it) => _ = self.waived.insert(it.order),
            _ => {}
        }
        for booked in step.changes.iter().filter_map(|it| Transaction::from_any(it.after.as_ref()?))
        {
            *self.tax.entry(booked.order).or_default().entry(booked.tax_country).or_default() +=
                booked.tax;
        }
        for change in &step.changes {
            let Some(order) = change.after.as_ref().and_then(Order::from_any) else { continue };
            let before = change.before.as_ref().and_then(Order::from_any);
            let was_paid = before.map(|it| &**it).filter(|it| it.status.is_sold());
            if !order.is_external() {
                self.check_payment(order, was_paid, context);
                self.check_tax(order, was_paid, context);
            }
        }
    }

    pub(crate) fn assert_all_met(&self) {
        assert_eq!(self.met, ["moved tax", "underpaid", "unpaid again"].into());
    }

    /// Checks that an order which can ship is paid in full, or that staff have waived the rest.
    fn check_payment(&mut self, order: &Order, was_paid: Option<&Order>, context: &str) {
        let is_underpaid = order.payment.extra.review == Some(Review::Underpaid);
        let received = order.payment.captures.first().map_or(0, |it| it.amount);
        let is_settled = received >= order.total || self.waived.contains(&order.id);
        assert!(
            !order.status.is_sold() || is_underpaid || is_settled,
            "{order:?} is short {context}"
        );
        self.met.extend(is_underpaid.then_some("underpaid"));
        let is_unpaid_again = was_paid.is_some() && order.status == Status::PaymentPending;
        self.met.extend(is_unpaid_again.then_some("unpaid again"));
    }

    /// Checks that the tax in the export of orders is what the books have, and in the same country.
    fn check_tax(&mut self, order: &Order, was_paid: Option<&Order>, context: &str) {
        let refunds = &order.payment.extra.refunds;
        // A failed refund stays booked, and a dispute is booked without its tax.
        if refunds.iter().any(|it| it.status == RefundStatus::Failed)
            || !order.payment.disputes().is_empty()
        {
            return;
        }
        let mut booked = self.tax.get(&order.id).cloned().unwrap_or_default();
        let here = booked.remove(&order.extra.tax_country).unwrap_or(0);
        assert_eq!(here, order.booked_tax(), "{order:?} {context}");
        assert!(booked.values().all(|it| *it == 0), "{order:?} has {booked:?} {context}");
        self.met.extend(was_paid.filter(|it| it.tax() != order.tax()).map(|_| "moved tax"));
    }
}
