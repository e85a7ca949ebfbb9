//! Compares the payments whose orders were lost in a restore with the orders that staff have re-entered.

use firstcome_api_types::money::MoneyBody;
use firstcome_domain::Millis;
use firstcome_i18n::Locale;

use crate::payment::UnknownPayment;
use crate::payment::reentered::{Claimant, ReenteredOrders};

/// The prefixes of Stripe's payment ids. Toss's ids cannot be distinguished from a bank's reference.
const STRIPE_PREFIXES: [&str; 3] = ["pi_", "ch_", "py_"];

/// What staff have done about a payment whose order was lost in a restore.
pub(super) enum PaymentMatch {
    /// Staff have not recorded the payment on any order.
    Unclaimed,
    /// Staff have recorded the payment correctly since the restore.
    Recorded,
    /// Staff had recorded the payment before the restore point.
    RecordedEarlier,
    /// Staff have re-entered the payment's order, but the order and the payment disagree. The text says
    /// how.
    Mismatched(String),
}

/// Matches payments whose orders were lost in a restore against the orders that staff may have
/// re-entered to replace them.
pub(super) struct Comparison<'a> {
    pub(super) payments: &'a [UnknownPayment],
    pub(super) orders: &'a ReenteredOrders,
    pub(super) restored_to: Millis,
}

impl Comparison<'_> {
    pub(super) fn match_payment(&self, payment: &UnknownPayment) -> PaymentMatch {
        let reference = &payment.provider_ref;
        let claimants = self.orders.claimants(reference);
        if !claimants.is_empty() && claimants.iter().all(|it| it.placed_at <= self.restored_to) {
            return PaymentMatch::RecordedEarlier;
        }
        if let Some(number) = self.order_without_its_payment(payment) {
            return PaymentMatch::Mismatched(format!(
                "{reference} paid for the order {number}, which has no transfer with that reference"
            ));
        }
        if claimants.is_empty() {
            return PaymentMatch::Unclaimed;
        }

        let names = names_of(&claimants);
        let held: i64 = claimants.iter().map(|it| it.held).sum();
        let money = |amount| {
            let body = MoneyBody::of(amount, payment.kept.currency);
            Locale::ENGLISH.money(amount, body.exponent(), &body.currency)
        };
        if payment.is_only_authorized {
            PaymentMatch::Mismatched(format!(
                "{reference} is recorded for {names}, but is only authorised"
            ))
        } else if held != payment.kept.amount {
            PaymentMatch::Mismatched(format!(
                "{reference} is recorded with {} for {names}, but {} has {} after refunds and chargebacks",
                money(held),
                payment.provider.as_str(),
                money(payment.kept.amount)
            ))
        } else {
            PaymentMatch::Recorded
        }
    }

    /// Returns the number of the lost order that `payment` was for, if staff have entered that order
    /// again by hand but have not recorded the payment on it.
    fn order_without_its_payment<'p>(&self, payment: &'p UnknownPayment) -> Option<&'p str> {
        let number = payment.order_number.as_deref()?;
        let order = self.orders.live_order(number)?;
        // A buyer may have paid twice. Then only one of the payments belongs to the order.
        let mut of_order = self.payments.iter().filter(|it| it.order == payment.order);
        let has_one = of_order
            .any(|it| self.orders.claimants(&it.provider_ref).iter().any(|by| by.id == order));
        let has_money = payment.kept.amount > 0 && !payment.is_only_authorized;
        if has_money && !has_one { Some(number) } else { None }
    }

    /// Returns a message for each payment reference that staff have entered as a bank transfer, and that
    /// looks like a Stripe id but matches no payment of a lost order. Only orders placed since the
    /// restore point are checked.
    pub(super) fn stray_references(&self) -> Vec<String> {
        let mut strays = Vec::new();
        for word in self.orders.words() {
            let is_id = STRIPE_PREFIXES.iter().any(|prefix| word.starts_with(prefix));
            if !is_id || self.payments.iter().any(|payment| payment.provider_ref == word) {
                continue;
            }
            let mut claimants = self.orders.claimants(word);
            claimants.retain(|it| it.placed_at > self.restored_to && it.held > 0);
            if !claimants.is_empty() {
                strays.push(format!(
                    "{word} is recorded for {}, but is not one of the lost payments",
                    names_of(&claimants)
                ));
            }
        }
        strays
    }
}

fn names_of(claimants: &[&Claimant]) -> String {
    let names: Vec<&str> = claimants.iter().map(|it| it.name.as_str()).collect();
    names.join(" and ")
}
