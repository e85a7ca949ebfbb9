//! Remembers the carts for which the other shop has just made an order with a wrong total.
//!
//! Each such order has to be canceled, which mails the seller. The next buyer with the same cart and
//! destination would get the same total, so no order is made for them until some time has passed.

use std::collections::BTreeMap;

use firstcome_domain::Millis;
use firstcome_domain::order::Order;
use parking_lot::Mutex;

use super::driver::Buyer;

const REMEMBERED_MS: i64 = 5 * 60_000;

/// For each kind of cart, when it got a wrong total, and the code of that incident.
#[derive(Default)]
pub(in crate::payment) struct WrongTotals(Mutex<BTreeMap<String, (Millis, String)>>);

impl WrongTotals {
    /// Builds a cache key from the parts of an order and its destination that determine the total
    /// in the other shop.
    pub(in crate::payment) fn key(order: &Order, buyer: &Buyer) -> String {
        let lines: Vec<_> = order
            .lines
            .iter()
            .map(|it| (it.product, it.quantity, it.extra.tax_basis_points))
            .collect();
        let place = buyer.address.as_ref().map(|it| (&it.country, &it.region));
        let adds_tax = order.payment.extra.external.as_ref().map(|it| it.adds_tax);
        format!("{lines:?} {place:?} {adds_tax:?} {}", order.total)
    }

    /// Records that the cart `key` got a wrong total, with the incident's code, and evicts expired
    /// entries.
    pub(in crate::payment) fn remember(&self, key: String, now: Millis, code: String) {
        let mut all = self.0.lock();
        all.retain(|_, (at, _)| now < at.plus(REMEMBERED_MS));
        all.insert(key, (now, code));
    }

    /// Returns the code of the incident, if this kind of cart had a wrong total a short time ago.
    pub(in crate::payment) fn recall(&self, key: &str, now: Millis) -> Option<String> {
        let (at, code) = self.0.lock().get(key).cloned()?;
        (now < at.plus(REMEMBERED_MS)).then_some(code)
    }
}
