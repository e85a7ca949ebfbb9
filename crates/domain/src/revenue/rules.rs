//! Adding to the revenue.

use super::movements::going_back;
use super::row::{Revenue, Sums};
use super::transaction::{Transaction, TransactionKind};
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::value::{Currency, Millis};
use crate::order::row::{Order, Status};
use crate::view::View;

const QUARTER_MS: i64 = 15 * 60 * 1_000;

/// Adds the money that this decision has moved.
pub(crate) fn follow<V: View>(draft: &mut Draft<'_, V>) {
    let moved = draft.written::<Order>().filter(|(_, now)| now.status != Status::PaymentPending);
    let (mut sums, mut transactions) = (Vec::new(), Vec::new());
    for (before, order) in moved {
        let Sums { orders, paid, refunded } = difference(before, order);
        if (orders, paid, refunded) == (0, 0, 0) || !draft.has(Feature::Revenue) {
            continue;
        }
        let own = if draft.has(Feature::Records) {
            Transaction::between(before, order, draft.now())
        } else {
            Vec::new()
        };
        // Staff may say when a transfer came. It is then the only payment of the decision.
        let paid_at = own
            .iter()
            .find(|it| it.kind == TransactionKind::Payment)
            .map_or(draft.now(), |it| it.at);
        let of = (order.currency, order.is_test());
        sums.push((paid_at, of, Sums { orders, paid, refunded: 0 }));
        sums.push((draft.now(), of, Sums { refunded, ..Sums::default() }));
        transactions.extend(own);
    }
    for (at, of, sums) in sums.into_iter().filter(|it| it.2 != Sums::default()) {
        add(draft, at, of, sums);
    }
    for (position, transaction) in (0..).zip(transactions) {
        draft.put(Transaction { stamp: draft.stamp(), position, ..transaction });
    }
}

fn add<V: View>(
    draft: &mut Draft<'_, V>,
    at: Millis,
    (currency, is_test): (Currency, bool),
    new: Sums,
) {
    let from = Millis::new(at.get().saturating_sub(at.get().rem_euclid(QUARTER_MS)));
    let mut sums = draft.get::<Revenue>(from).map(|row| row.sums.clone()).unwrap_or_default();
    match sums.iter_mut().find(|it| (it.0, it.1) == (currency, is_test)) {
        Some((.., known)) => known.add(new),
        None => sums.push((currency, is_test, new)),
    }
    draft.put(Revenue { from, sums });
}

fn difference(before: Option<&Order>, now: &Order) -> Sums {
    let is_paid_now =
        now.status.is_sold() && before.is_none_or(|it| it.status == Status::PaymentPending);
    Sums {
        orders: is_paid_now.into(),
        paid: now.payment.captured().saturating_sub(before.map_or(0, |it| it.payment.captured())),
        refunded: going_back(now).saturating_sub(before.map_or(0, going_back)),
    }
}
