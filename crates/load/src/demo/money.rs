//! Compares what the buyers paid with what the orders say was captured.
//!
//! The sandbox keeps no books of its own; `rehearse` checks against those of a provider.

use std::collections::BTreeMap;

use crate::orders::Order;

/// The money of a sale, in minor units.
pub(super) struct Money {
    /// What buyers confirmed, and were told is paid.
    pub(super) paid: i64,
    /// What was captured and kept.
    pub(super) captured: i64,
    pub(super) violations: Vec<String>,
}

/// An order in `paid` must have one capture of that amount, and any other order none.
pub(super) fn count(paid: &BTreeMap<String, i64>, orders: &BTreeMap<String, Order>) -> Money {
    let mut violations = Vec::new();
    for (id, Order { status, captures, .. }) in orders {
        match paid.get(id) {
            Some(amount) if status != "paid" || captures != &[*amount] => violations
                .push(format!("{amount} was paid for {id}, which is {status} with {captures:?}")),
            None if status == "paid" || !captures.is_empty() => {
                violations
                    .push(format!("nobody paid for {id}, which is {status} with {captures:?}"));
            }
            _ => {}
        }
    }
    let captured = orders.values().flat_map(|order| &order.captures).sum();
    Money { paid: paid.values().sum(), captured, violations }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_capture_of_what_the_buyer_paid_is_right() {
        let violations = |paid: Option<i64>, status: &str, captures: &[i64]| {
            let order = Order {
                status: status.to_owned(),
                captures: captures.to_vec(),
                ..Order::default()
            };
            let paid = paid.map(|amount| ("ord_1".to_owned(), amount)).into_iter().collect();
            count(&paid, &[("ord_1".to_owned(), order)].into()).violations.len()
        };
        assert_eq!(violations(Some(10), "paid", &[10]), 0);
        assert_eq!(violations(None, "expired", &[]), 0);
        for captures in [&[][..], &[9], &[10, 10], &[5, 5]] {
            assert_eq!(violations(Some(10), "paid", captures), 1, "{captures:?}");
        }
        assert_eq!(violations(Some(10), "expired", &[10]), 1);
        assert_eq!(violations(None, "expired", &[10]), 1);
        assert_eq!(violations(None, "paid", &[]), 1);
    }
}
