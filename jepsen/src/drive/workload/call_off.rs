//! `call_off`: tests the cancellation of a whole sale. People with accounts buy all its units,
//! about half of them pay, and latecomers join the waitlist. Staff call the sale off while the last
//! people are still buying, and open the next one.
//!
//! The first sale is small and is never called off, to show that call-offs leave other sales alone.

use std::time::Duration;

use super::in_flight::{InFlight, RetryPolicy};
use super::sale_workload::{SaleState, SaleWorkload};
use super::{IDLE, Route, Step, WorkloadConfig};
use crate::record::call_off;
use crate::record::invocation::{self, Customer, Invocation, Reply};
use crate::record::payment::{self, Checkout};
use crate::record::waitlist;
use crate::seed::Seed;

/// The number of people per client. With three nodes, a call-off takes four log entries for its
/// orders and five for its mails.
pub const PEOPLE: usize = 40;
/// How many people per client visit a sale twice, and so may have an order and a waitlist entry.
const RETURNING: usize = 4;
/// How many people per client visit the first sale.
const FEW: usize = 2;
/// Units per customer.
const LIMIT: u64 = 2;
/// Staff call a sale off when at most this many visits are unfinished.
const UNFINISHED: usize = 4;

/// The workload.
#[derive(Debug)]
pub(super) struct CallOff {
    product: String,
    people: Vec<Customer>,
    /// The customers who have yet to visit the current sale. The last one goes next.
    due: Vec<Customer>,
    /// Visits that have begun and are not over.
    open: usize,
    calling: InFlight<()>,
    /// How many sales were opened before the one that staff call off next.
    settled: usize,
}

/// One person at one sale.
#[derive(Clone, Debug)]
pub(super) struct Visit {
    customer: Customer,
    sale: String,
    stage: Stage,
}

#[derive(Clone, Debug)]
enum Stage {
    Order,
    Choose(String),
    Pay(Checkout),
    Join,
}

impl Visit {
    fn request(&self, key: &str) -> Invocation {
        let Self { customer, sale, stage } = self;
        match stage {
            Stage::Order => invocation::order(customer, key, sale, 1),
            Stage::Choose(order) => payment::choose(customer, key, order, None),
            Stage::Pay(checkout) => payment::pay(customer, key, checkout, 1),
            Stage::Join => waitlist::join(customer, key, sale, 1),
        }
    }

    /// Returns the visit at its next stage after a reply, or `None` if it is over.
    fn after(self, reply: &Reply, seed: &mut Seed) -> Option<Self> {
        let text = |name: &str| reply.text(name).map(str::to_owned);
        let stage = match self.stage {
            Stage::Order if reply.has_nothing_left() => Stage::Join,
            Stage::Order => Stage::Choose(text("order").filter(|_| seed.below(2) == 0)?),
            Stage::Choose(_) => {
                Stage::Pay(Checkout { payment: text("payment")?, attempt: text("attempt") })
            }
            Stage::Pay(_) | Stage::Join => return None,
        };
        Some(Self { stage, ..self })
    }
}

impl CallOff {
    /// Takes the customers of the run, who must have accounts.
    pub(super) fn new(config: &mut WorkloadConfig) -> Self {
        let product = config.product.clone();
        let people = std::mem::take(&mut config.customers);
        Self { product, people, due: Vec::new(), open: 0, calling: InFlight::new(1), settled: 1 }
    }

    /// The visits to a sale, in their order.
    fn visits(&self, is_first: bool) -> impl DoubleEndedIterator<Item = &Customer> {
        let share = |part: usize| self.people.iter().take(self.people.len() * part / PEOPLE);
        let (all, again) = if is_first { (FEW, 0) } else { (PEOPLE, RETURNING) };
        share(all).chain(share(again))
    }
}

impl SaleWorkload for CallOff {
    type Memory = Option<Visit>;
    type Pending = Visit;
    const WAITLIST: bool = true;

    /// Returns a sale's units per client, and its limit per customer.
    fn size(_: &mut Seed) -> (u64, u64) {
        (PEOPLE as u64 * 3 / 4, LIMIT)
    }

    fn next(&mut self, state: &mut SaleState<Self>, client: usize, _: Duration) -> Step {
        let going_on = state.buyers.get_mut(client).and_then(|buyer| buyer.memory.take());
        let visit = going_on.or_else(|| {
            let sale = state.sales.current()?.id.clone();
            let customer = self.due.pop()?;
            self.open += 1;
            Some(Visit { customer, sale, stage: Stage::Order })
        });
        let Some(visit) = visit else { return Step::Wait(IDLE) };
        let policy = match visit.stage {
            // Do not retry: the node retries the provider by itself.
            Stage::Pay(_) => RetryPolicy::Once,
            _ => RetryPolicy::UntilKnown,
        };
        let invocation = visit.request(&state.keys.next());
        state.in_flight.begin(client, (invocation, visit), policy, Route::Home)
    }

    fn on_reply(
        &mut self,
        state: &mut SaleState<Self>,
        client: usize,
        visit: Visit,
        reply: &Reply,
    ) {
        let Some(buyer) = state.buyers.get_mut(client) else { return };
        buyer.memory = visit.after(reply, &mut buyer.seed);
        self.open -= usize::from(buyer.memory.is_none());
    }

    /// Keeps buying past the end of the run if no sale has been called off yet, so that even a slow
    /// run has a call-off.
    fn close(&mut self, state: &mut SaleState<Self>, client: usize) -> Step {
        let is_needed = self.settled == 1 && self.due.len() + self.open > 0;
        if is_needed { self.next(state, client, Duration::ZERO) } else { Step::Done }
    }

    fn next_staff(&mut self, state: &mut SaleState<Self>, _: usize, _: Duration) -> Step {
        if let Some(step) = self.calling.open(0) {
            return step;
        }
        if let Some(sale) = state.sales.current().cloned() {
            if self.due.len() + self.open > UNFINISHED && (self.settled == 1 || !state.closing) {
                return Step::Wait(IDLE);
            }
            if self.settled < state.sales.all.len() {
                self.settled += 1;
                let call = call_off::call_off(&state.config.staff, &state.keys.next(), &sale.id);
                return self.calling.begin(0, (call, ()), RetryPolicy::UntilKnown, Route::Home);
            }
            state.sales.ended(&sale);
        }
        let clients = state.buyers.len() as u64;
        state.sales.next(&mut state.keys, state.closing, (&self.product, false), |seed| {
            let (units, limit) = Self::size(seed);
            (units * clients, limit)
        })
    }

    fn on_staff_reply(&mut self, state: &mut SaleState<Self>, _: usize, reply: &Reply) {
        if !self.calling.all_done() {
            self.calling.on_reply(0, reply);
        } else if state.sales.on_reply(reply).is_some_and(|it| it.text("sale").is_some()) {
            self.due = self.visits(state.sales.all.len() == 1).rev().cloned().collect();
        }
    }

    fn products(&self) -> Vec<String> {
        vec![self.product.clone()]
    }
}
