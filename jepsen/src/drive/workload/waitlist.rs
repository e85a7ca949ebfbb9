//! `waitlist`: customers order, and join the waitlist if the sale is sold out. Their orders are
//! settled or canceled, so that some units become free for the waitlist.

use std::time::Duration;

use super::customers::OwnedOrder;
use super::in_flight::RetryPolicy;
use super::sale_workload::{SaleState, SaleWorkload};
use super::{IDLE, Route, Sale, Step, draw};
use crate::record::invocation::{self, Customer, Invocation, Reply};
use crate::record::waitlist;
use crate::seed::Seed;

/// The workload.
#[derive(Debug)]
pub(super) struct Waitlist;

/// What a customer has: a refusal, a waitlist entry or an order.
#[derive(Clone, Debug)]
pub(super) enum Claim {
    /// The sale was sold out.
    Refused {
        customer: Customer,
        sale: Sale,
    },
    Place {
        customer: Customer,
        sale: Sale,
        entry: String,
    },
    Order(OwnedOrder),
}

/// What a buyer is waiting for.
#[derive(Clone, Debug)]
pub(super) enum Pending {
    Order { customer: Customer, sale: Sale },
    Join { customer: Customer, sale: Sale },
    Look(Claim),
    End(Customer),
}

/// The maximum number of claims per client. Most are waitlist entries.
const CLAIMS_MAX: usize = 12;

fn begin(state: &mut SaleState<Waitlist>, client: usize) -> Option<(Invocation, Pending)> {
    let sale = state.sales.current()?.clone();
    let key = state.keys.next();
    let staff = &state.config.staff;
    let buyer = state.buyers.get_mut(client)?;
    let claims = &mut buyer.memory;
    let seed = &mut buyer.seed;
    let is_full = claims.len() >= CLAIMS_MAX;
    if claims.is_empty() || (!is_full && seed.below(3) == 0) {
        let customer = buyer.customers.take(seed)?;
        let invocation = invocation::order(&customer, &key, &sale.id, 1);
        return Some((invocation, Pending::Order { customer, sale }));
    }
    let place = draw(seed, claims)?;
    Some(match claims.swap_remove(place) {
        Claim::Refused { customer, sale } => {
            let invocation = waitlist::join(&customer, &key, &sale.id, seed.between(1, sale.limit));
            (invocation, Pending::Join { customer, sale })
        }
        Claim::Place { customer, entry, .. } if seed.below(12) == 0 => {
            (waitlist::leave(&customer, &entry), Pending::End(customer))
        }
        claim @ Claim::Place { .. } => {
            let Claim::Place { customer, entry, .. } = &claim else { return None };
            (waitlist::place(customer, entry), Pending::Look(claim))
        }
        Claim::Order(OwnedOrder { sale, order, customer }) => {
            let invocation = if seed.below(4) == 0 {
                invocation::settle(staff, &key, &sale, &order)
            } else {
                invocation::cancel(&customer, &key, &sale, &order)
            };
            (invocation, Pending::End(customer))
        }
    })
}

impl SaleWorkload for Waitlist {
    type Memory = Vec<Claim>;
    type Pending = Pending;
    const WAITLIST: bool = true;

    fn size(seed: &mut Seed) -> (u64, u64) {
        (seed.between(2, 10), 2)
    }

    fn next(&mut self, state: &mut SaleState<Self>, client: usize, _: Duration) -> Step {
        let Some(begun) = begin(state, client) else { return Step::Wait(IDLE) };
        let policy = match begun.1 {
            Pending::Look(_) => RetryPolicy::Once,
            _ => RetryPolicy::Limited,
        };
        state.in_flight.begin(client, begun, policy, Route::Home)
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
        match pending {
            Pending::Order { customer, sale } => match text("order") {
                Some(order) => {
                    let sale = sale.id;
                    buyer.memory.push(Claim::Order(OwnedOrder { sale, order, customer }));
                }
                None if reply.has_nothing_left() => {
                    // Rarely move on to a new sale, so that each waitlist is used for a while.
                    if buyer.seed.below(100) == 0 {
                        state.sales.ended(&sale);
                    }
                    buyer.memory.push(Claim::Refused { customer, sale });
                }
                // After a lost response, the customer is not used again.
                None if *reply == Reply::Unknown => {}
                None => buyer.customers.put_back(&mut buyer.seed, customer),
            },
            Pending::Join { customer, sale } => match text("entry") {
                Some(entry) => buyer.memory.push(Claim::Place { customer, sale, entry }),
                None if *reply == Reply::Unknown => {}
                None => buyer.customers.put_back(&mut buyer.seed, customer),
            },
            Pending::Look(claim) => {
                let Claim::Place { customer, sale, .. } = &claim else { return };
                match (text("order"), reply.text("status")) {
                    (Some(order), _) => {
                        let sale = sale.id.clone();
                        let customer = customer.clone();
                        buyer.memory.push(Claim::Order(OwnedOrder { sale, order, customer }));
                    }
                    (None, Some("waiting") | None) => buyer.memory.push(claim),
                    (None, Some(_)) => {
                        buyer.customers.put_back(&mut buyer.seed, customer.clone());
                    }
                }
            }
            Pending::End(_) if !reply.is_known() => {}
            Pending::End(customer) => buyer.customers.put_back(&mut buyer.seed, customer),
        }
    }
}
