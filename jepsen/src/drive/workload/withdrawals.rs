//! `withdrawal`: every buyer withdraws from their order, while they pay for it or while staff ship it.
//!
//! All clients take their steps from one queue, so the steps that follow from one reply race each
//! other. Each withdrawal is queued twice, with the same idempotency key.

use std::collections::VecDeque;
use std::time::Duration;

use super::customers::OwnedOrder;
use super::in_flight::RetryPolicy;
use super::sale_workload::{SaleState, SaleWorkload};
use super::{IDLE, Route, Sale, Step};
use crate::record::invocation::{self, Customer, Reply};
use crate::record::payment::{self, Checkout};
use crate::record::withdrawal;
use crate::seed::Seed;

/// The workload.
#[derive(Debug, Default)]
pub(super) struct Withdrawals {
    due: VecDeque<(OwnedOrder, Stage)>,
}

#[derive(Clone, Debug)]
pub(super) enum Stage {
    Choose,
    /// Pay for the order. The flag says whether the buyer waits for the result before withdrawing.
    Pay(Checkout, bool),
    Ship,
    /// Withdraw from the order, with this idempotency key.
    Withdraw(String),
}

/// What a client is waiting for.
#[derive(Clone, Debug)]
pub(super) enum Pending {
    Order(Customer, Sale),
    Step(OwnedOrder, Stage),
}

impl SaleWorkload for Withdrawals {
    type Memory = ();
    type Pending = Pending;

    /// Returns a sale's random number of units and its limit per customer, which allows repeat
    /// orders.
    fn size(seed: &mut Seed) -> (u64, u64) {
        (seed.between(10, 80), 5)
    }

    fn next(&mut self, state: &mut SaleState<Self>, client: usize, _: Duration) -> Step {
        if !self.due.is_empty() {
            return self.close(state, client);
        }
        let (Some(sale), Some(buyer)) = (state.sales.current(), state.buyers.get_mut(client))
        else {
            return Step::Wait(IDLE);
        };
        let Some(customer) = buyer.customers.take(&mut buyer.seed) else { return Step::Wait(IDLE) };
        let order = invocation::order(&customer, &state.keys.next(), &sale.id, 1);
        let pending = Pending::Order(customer, sale.clone());
        state.in_flight.begin(client, (order, pending), RetryPolicy::UntilKnown, Route::Home)
    }

    fn close(&mut self, state: &mut SaleState<Self>, client: usize) -> Step {
        let Some((owned, next)) = self.due.pop_front() else { return Step::Done };
        let OwnedOrder { sale, order, customer } = &owned;
        let key = state.keys.next();
        let (invocation, policy) = match &next {
            Stage::Choose => {
                (payment::choose(customer, &key, order, None), RetryPolicy::UntilKnown)
            }
            // Do not retry: the node retries the provider by itself.
            Stage::Pay(checkout, _) => {
                (payment::pay(customer, &key, checkout, 1), RetryPolicy::Once)
            }
            Stage::Ship => {
                (invocation::ship(&state.config.staff, &key, sale, order), RetryPolicy::UntilKnown)
            }
            Stage::Withdraw(key) => {
                (withdrawal::withdraw(customer, key, order), RetryPolicy::UntilKnown)
            }
        };
        state.in_flight.begin(client, (invocation, Pending::Step(owned, next)), policy, Route::Home)
    }

    fn on_reply(
        &mut self,
        state: &mut SaleState<Self>,
        client: usize,
        pending: Pending,
        reply: &Reply,
    ) {
        let Some(buyer) = state.buyers.get_mut(client) else { return };
        let text = |name: &str| reply.text(name).map(str::to_owned);
        let (owned, rival) = match pending {
            Pending::Order(customer, sale) => {
                if reply.has_nothing_left() {
                    state.sales.ended(&sale);
                }
                buyer.customers.put_back(&mut buyer.seed, customer.clone());
                let owned =
                    text("order").map(|order| OwnedOrder { sale: sale.id, order, customer });
                return self.due.extend(owned.map(|owned| (owned, Stage::Choose)));
            }
            Pending::Step(owned, Stage::Choose) => {
                let Some(payment) = text("payment") else { return };
                let checkout = Checkout { payment, attempt: text("attempt") };
                if buyer.seed.below(3) > 0 {
                    return self.due.push_back((owned, Stage::Pay(checkout, true)));
                }
                (owned, Stage::Pay(checkout, false))
            }
            Pending::Step(owned, Stage::Pay(_, true)) => (owned, Stage::Ship),
            Pending::Step(..) => return,
        };
        let withdraw = Stage::Withdraw(state.keys.next());
        let mut race = [rival, withdraw.clone(), withdraw];
        race.rotate_right(usize::from(buyer.seed.below(2) == 0));
        self.due.extend(race.map(|stage| (owned.clone(), stage)));
    }
}
