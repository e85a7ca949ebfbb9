//! Decides which Stripe payment methods are offered for a pre-order.
//!
//! A method is suitable if its terms allow pre-orders, and the buyer can still get a refund when the
//! goods are due. The terms are those on each method's page at <https://docs.stripe.com/payments>. A method
//! that is not listed here is not offered, because nobody has checked its terms.

use firstcome_domain::Millis;
use firstcome_domain::order::Order;

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

/// The methods that allow pre-orders, each with the days for which it can be refunded, if that is limited.
const REFUND_DAYS: [(&str, Option<i64>); 9] = [
    ("card", None),
    ("link", None),
    ("amazon_pay", Some(90)),
    ("kakao_pay", Some(365)),
    ("klarna", Some(180)),
    ("kr_card", Some(365)),
    ("mobilepay", Some(365)),
    ("paypal", Some(180)),
    ("revolut_pay", Some(180)),
];

/// Returns the methods that may be offered for an order at the time `now`, or `None` if it is no
/// pre-order.
pub(super) fn suited_methods(order: &Order, now: Millis) -> Option<Vec<&'static str>> {
    let last_day = order.lines_left().filter_map(|line| line.extra.ships_from).max();
    let day_after = last_day.filter(|day| now < day.start())?.start().plus(DAY_MS);
    let suits = |days: Option<i64>| days.is_none_or(|days| day_after <= now.plus(days * DAY_MS));
    Some(REFUND_DAYS.into_iter().filter(|(_, days)| suits(*days)).map(|(name, _)| name).collect())
}
