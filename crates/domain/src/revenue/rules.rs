//! Adding to the revenue.

use super::row::{Revenue, Sums};
use crate::draft::Draft;
use crate::kernel::feature::Feature;
use crate::kernel::value::Millis;
use crate::order::row::{Order, Status};
use crate::payment::refunds;
use crate::view::View;

const QUARTER_MS: i64 = 15 * 60 * 1_000;

/// Adds the money that this decision has moved.
pub(crate) fn follow<V: View>(draft: &mut Draft<'_, V>) {
    let moved = draft.written::<Order>().filter(|(_, now)| now.status != Status::PaymentPending);
    let moved = moved.map(|(before, now)| (now.currency, now.is_test(), difference(before, now)));
    let moved: Vec<_> = moved.filter(|it| it.2 != Sums::default()).collect();
    if moved.is_empty() || !draft.has(Feature::Revenue) {
        return;
    }
    let now = draft.now().get();
    let from = Millis::new(now.saturating_sub(now.rem_euclid(QUARTER_MS)));
    let mut sums = draft.get::<Revenue>(from).map(|row| row.sums.clone()).unwrap_or_default();
    for new in moved {
        match sums.iter_mut().find(|it| (it.0, it.1) == (new.0, new.1)) {
            Some((.., known)) => known.add(new.2),
            None => sums.push(new),
        }
    }
    draft.put(Revenue { from, sums });
}

fn difference(before: Option<&Order>, now: &Order) -> Sums {
    let back = |order: &Order| {
        let lost =
            order.payment.extra.dispute.as_ref().map_or(0, |it| order.payment.charged_back(it.0));
        refunds::refunded(order).saturating_add(order.payment.owed()).saturating_add(lost)
    };
    let is_paid_now =
        now.status.is_sold() && before.is_none_or(|it| it.status == Status::PaymentPending);
    Sums {
        orders: is_paid_now.into(),
        paid: now.payment.captured().saturating_sub(before.map_or(0, |it| it.payment.captured())),
        refunded: back(now).saturating_sub(before.map_or(0, back)),
    }
}
