//! The effects of payments: one for each payment whose provider has to be asked something.

use crate::draft::Draft;
use crate::effect::row::PaymentCall;
use crate::effect::rules as effect;
use crate::kernel::id::PaymentId;
use crate::kernel::value::Millis;
use crate::order::row::Order;
use crate::payment::row::Call;
use crate::view::View;

/// A confirmation starts at least this long before the hold of its order ends, so that no call is
/// still running then: the time limit of a call, and a little.
const LAST_START_MS: i64 = 25_000;

/// Keeps the effects of all payments that a decision has written in step with them.
pub(crate) fn follow<V: View>(draft: &mut Draft<'_, V>) {
    let mut changed: Vec<(PaymentId, Option<Call>, Option<Millis>)> = Vec::new();
    for (before, now) in draft.written::<Order>() {
        let had = before.and_then(|order| order.payment.next_call());
        let has = now.payment.next_call();
        if had != has {
            changed.push((now.payment_id(), has, now.pay_by));
        }
    }
    for (payment, call, pay_by) in changed {
        let Some(call) = call else {
            effect::forget(draft, payment);
            continue;
        };
        let confirms = matches!(call, Call::Confirm { .. });
        let not_after = pay_by.filter(|_| confirms).map(|end| end.plus(-LAST_START_MS));
        // A look-up has to know since when the call that it is about may have happened.
        let begun_at = if call == Call::Lookup { effect::begun_at(draft, payment) } else { None };
        effect::call(draft, PaymentCall { payment, call, not_after, begun_at, provider: None });
    }
}
