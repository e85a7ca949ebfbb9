//! `variants`: each customer orders every variant of a product in a sale at once, through different
//! nodes. The variants are called sizes here, as for clothes. Customers settle, cancel or abandon
//! their orders, and join the waitlists of sizes that are sold out.
//!
//! Unlike in other workloads, clients share their customers, so that one customer's orders race.

mod staff;

use std::collections::VecDeque;
use std::time::Duration;

use self::staff::Catalogue;
use super::clock::{CLOCK, Clock};
use super::customers::OwnedOrder;
use super::in_flight::RetryPolicy;
use super::sale_workload::{Buyer, SaleState, SaleWorkload};
use super::{IDLE, Route, Sale, Step, draw};
use crate::record::invocation::{self, Customer, Invocation, Reply};
use crate::record::waitlist;
use crate::seed::Seed;

/// A client that has this many claims to follow up on starts no new set of concurrent orders.
const CLAIMS_MAX: usize = 8;
/// Staff open the next sale after about this many orders were refused as sold out.
const REFUSALS_PER_SALE: u64 = 40;

/// The workload.
#[derive(Debug)]
pub(super) struct Variants {
    catalogue: Catalogue,
    clock: Clock,
    /// The orders of the current race that no client has sent yet.
    race: VecDeque<(Customer, Sale)>,
}

/// An order, waitlist entry or refusal that a client follows up on later.
#[derive(Clone, Debug)]
pub(super) enum Claim {
    SoldOut { customer: Customer, sale: String },
    Place { customer: Customer, sale: String, entry: String },
    Unpaid(OwnedOrder),
    Paid(OwnedOrder),
}

/// What a buyer is waiting for.
#[derive(Clone, Debug)]
pub(super) enum Pending {
    Order { customer: Customer, sale: Sale },
    Place { customer: Customer, sale: String },
    Settle(OwnedOrder),
    End,
}

impl Variants {
    pub(super) fn new() -> Self {
        Self { catalogue: Catalogue::new(), clock: Clock::default(), race: VecDeque::new() }
    }

    fn begin(
        &mut self,
        state: &mut SaleState<Self>,
        client: usize,
    ) -> Option<(Invocation, Pending)> {
        let buyer = state.buyers.get_mut(client)?;
        let claims = buyer.memory.len();
        let starts_race = claims == 0 || (claims < CLAIMS_MAX && buyer.seed.below(4) == 0);
        if self.race.is_empty() && starts_race {
            self.start_race(buyer)?;
        }
        if let Some((customer, sale)) = self.race.pop_front() {
            let most = if buyer.seed.below(4) == 0 { sale.limit } else { 1 };
            let quantity = buyer.seed.between(1, most);
            let invocation = invocation::order(&customer, &state.keys.next(), &sale.id, quantity);
            return Some((invocation, Pending::Order { customer, sale }));
        }
        let place = draw(&mut buyer.seed, &buyer.memory)?;
        let claim = buyer.memory.swap_remove(place);
        claim.follow_up(&mut buyer.seed, &state.config.staff, &state.keys.next())
    }

    /// Queues an order of each size for one customer. The clients that are free next send them.
    fn start_race(&mut self, buyer: &mut Buyer<Vec<Claim>>) -> Option<()> {
        let first = draw(&mut buyer.seed, &self.catalogue.current)?;
        let customer = buyer.customers.take(&mut buyer.seed)?;
        let orders = self.catalogue.current.iter().map(|sale| (customer.clone(), sale.clone()));
        self.race = orders.collect();
        self.race.rotate_left(first);
        buyer.customers.put_back(&mut buyer.seed, customer);
        Some(())
    }
}

impl Claim {
    /// Returns the next request about this claim, or `None` if the customer abandons it.
    fn follow_up(self, seed: &mut Seed, staff: &str, key: &str) -> Option<(Invocation, Pending)> {
        Some(match (self, seed.below(10)) {
            // Wait for only one unit, so that a sale never has both free units and a waitlist. The
            // `undersell` checker assumes this.
            (Self::SoldOut { customer, sale }, 0..4) => {
                (waitlist::join(&customer, key, &sale, 1), Pending::Place { customer, sale })
            }
            (Self::Place { customer, entry, .. }, 0..2) => {
                (waitlist::leave(&customer, &entry), Pending::End)
            }
            (Self::Place { customer, sale, entry }, 2..9) => {
                (waitlist::place(&customer, &entry), Pending::Place { customer, sale })
            }
            (Self::Unpaid(owned), 0..4) => {
                (invocation::settle(staff, key, &owned.sale, &owned.order), Pending::Settle(owned))
            }
            (Self::Unpaid(owned), 4..8) | (Self::Paid(owned), 0..5) => {
                (invocation::cancel(&owned.customer, key, &owned.sale, &owned.order), Pending::End)
            }
            _ => return None,
        })
    }
}

impl SaleWorkload for Variants {
    type Memory = Vec<Claim>;
    type Pending = Pending;

    /// Returns the maximum units per variant, and the limit per customer across all variants.
    fn size(seed: &mut Seed) -> (u64, u64) {
        (seed.between(3, 10), seed.between(1, 3))
    }

    fn next(&mut self, state: &mut SaleState<Self>, client: usize, _: Duration) -> Step {
        let Some(begun) = self.begin(state, client) else { return Step::Wait(IDLE) };
        state.in_flight.begin(client, begun, RetryPolicy::Limited, Route::Home)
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
        let claim = match (pending, text("order"), reply.text("status")) {
            (
                Pending::Order { customer, sale: Sale { id: sale, .. } }
                | Pending::Place { customer, sale },
                Some(order),
                _,
            ) => Some(Claim::Unpaid(OwnedOrder { sale, order, customer })),
            (Pending::Order { customer, sale }, ..) if reply.has_nothing_left() => {
                let current = &mut self.catalogue.current;
                if current.contains(&sale) && buyer.seed.below(REFUSALS_PER_SALE) == 0 {
                    current.clear();
                }
                Some(Claim::SoldOut { customer, sale: sale.id })
            }
            (Pending::Place { customer, sale }, _, Some("waiting")) => {
                text("entry").map(|entry| Claim::Place { customer, sale, entry })
            }
            (Pending::Settle(owned), _, Some("paid")) => Some(Claim::Paid(owned)),
            _ => None,
        };
        buyer.memory.extend(claim);
    }

    fn helpers(&self) -> usize {
        1
    }

    fn next_staff(&mut self, state: &mut SaleState<Self>, client: usize, now: Duration) -> Step {
        if client == CLOCK {
            self.clock.next(state, now)
        } else {
            self.catalogue.next(state, self.clock.is_available)
        }
    }

    fn on_staff_reply(&mut self, state: &mut SaleState<Self>, client: usize, reply: &Reply) {
        if client == CLOCK {
            self.clock.on_reply(reply);
        } else {
            self.catalogue.on_reply(state, reply);
        }
    }
}
