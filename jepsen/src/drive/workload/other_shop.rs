//! `other_shop`: order a unit, and ask for its link in the other shop. Every second buyer then cancels.

use std::time::Duration;

use super::clock::{CLOCK, Clock};
use super::customers::OwnedOrder;
use super::in_flight::RetryPolicy;
use super::sale_workload::{SaleState, SaleWorkload};
use super::{IDLE, Route, Sale, Step};
use crate::record::invocation::{self, Customer, Reply};
use crate::record::payment;
use crate::seed::Seed;

/// The workload.
#[derive(Debug, Default)]
pub(super) struct OtherShop {
    clock: Clock,
}

/// What a buyer does next, or is waiting for.
#[derive(Clone, Debug)]
pub(super) enum Stage {
    Order(Customer, Sale),
    Link(OwnedOrder),
    Cancel(OwnedOrder),
}

impl SaleWorkload for OtherShop {
    type Memory = Option<Stage>;
    type Pending = Stage;
    // With these clock steps, a hold lasts five real seconds, and its grace period two.
    const PAY_WITHIN_SECONDS: u64 = 300;
    const CLOCK_STEP_SECONDS: u64 = 30;

    fn size(seed: &mut Seed) -> (u64, u64) {
        (seed.between(10, 40), 5)
    }

    fn next(&mut self, state: &mut SaleState<Self>, client: usize, _: Duration) -> Step {
        let (Some(sale), Some(buyer)) = (state.sales.current(), state.buyers.get_mut(client))
        else {
            return Step::Wait(IDLE);
        };
        let new = || buyer.customers.take(&mut buyer.seed).map(|it| Stage::Order(it, sale.clone()));
        let Some(step) = buyer.memory.take().or_else(new) else { return Step::Wait(IDLE) };
        let key = state.keys.next();
        let invocation = match &step {
            Stage::Order(customer, sale) => invocation::order(customer, &key, &sale.id, 1),
            Stage::Link(it) => payment::ask_for_link(&it.customer, &key, &it.order),
            Stage::Cancel(it) => invocation::cancel(&it.customer, &key, &it.sale, &it.order),
        };
        state.in_flight.begin(client, (invocation, step), RetryPolicy::Limited, Route::Home)
    }

    fn helpers(&self) -> usize {
        1
    }

    fn next_staff(&mut self, state: &mut SaleState<Self>, client: usize, now: Duration) -> Step {
        if client == CLOCK {
            return self.clock.next(state, now);
        }
        let product = state.config.product.clone();
        state.open_sale((&product, false))
    }

    fn on_staff_reply(&mut self, state: &mut SaleState<Self>, client: usize, reply: &Reply) {
        if client == CLOCK {
            self.clock.on_reply(reply);
        } else {
            state.sales.on_reply(reply);
        }
    }

    fn on_reply(&mut self, state: &mut SaleState<Self>, client: usize, step: Stage, reply: &Reply) {
        let Some(buyer) = state.buyers.get_mut(client) else { return };
        buyer.memory = match step {
            Stage::Order(customer, sale) => {
                if reply.has_nothing_left() {
                    state.sales.ended(&sale);
                }
                buyer.customers.put_back(&mut buyer.seed, customer.clone());
                reply.text("order").map(|it| {
                    Stage::Link(OwnedOrder { sale: sale.id, order: it.to_owned(), customer })
                })
            }
            Stage::Link(owned) => (buyer.seed.below(2) == 0).then_some(Stage::Cancel(owned)),
            Stage::Cancel(_) => None,
        };
    }
}
