//! `payments`: order several units, choose the provider, and pay. Staff refund some orders in part,
//! and some buyers cancel: before they pay, after it, or after a refund. The provider fails too.
//! Some orders are first paid by a transfer that staff take back, so that they await payment again.

use std::time::Duration;

use super::customers::OwnedOrder;
use super::in_flight::RetryPolicy;
use super::sale_workload::{SaleState, SaleWorkload};
use super::{IDLE, Keys, Route, Sale, Step, draw};
use crate::record::invocation::{self, Customer, Invocation, Reply};
use crate::record::payment::{self, Checkout, Provider, UNIT_PRICE};
use crate::record::refund::{self, Terms};
use crate::record::transfer::{self, Entry};
use crate::seed::Seed;

/// The test tokens that tell the sandbox provider what to do. Most make the payment succeed.
const TOKENS: [&str; 6] = ["ok", "ok", "ok", "declined", "timeout_then_ok", "duplicate_webhook"];

/// The workload.
#[derive(Debug)]
pub(super) struct Payments;

/// An order that has steps left.
#[derive(Clone, Debug)]
pub(super) struct Purchase {
    owned: OwnedOrder,
    units: u64,
    stage: Stage,
}

#[derive(Clone, Debug)]
enum Stage {
    /// Staff record a transfer by mistake, or take it back.
    Mistaken(Entry),
    Ordered,
    Chosen(Checkout),
    /// Staff refund the order. With `repeats` they send the request again after its response, as if
    /// it had timed out.
    Refunding {
        key: String,
        terms: Terms,
        repeats: bool,
    },
    /// The buyer cancels the order.
    Unwanted,
}

/// What a buyer is waiting for.
#[derive(Clone, Debug)]
pub(super) enum Pending {
    Order { customer: Customer, sale: Sale, units: u64 },
    Step(Purchase),
}

fn begin(state: &mut SaleState<Payments>, client: usize) -> Option<(Invocation, Pending)> {
    let key = state.keys.next();
    let buyer = state.buyers.get_mut(client)?;
    let Some(purchase) = buyer.memory.take() else {
        let current = state.sales.current()?.clone();
        let customer = buyer.customers.take(&mut buyer.seed)?;
        let units = buyer.seed.between(1, current.limit);
        let invocation = invocation::order(&customer, &key, &current.id, units);
        return Some((invocation, Pending::Order { customer, sale: current, units }));
    };
    let OwnedOrder { sale, order, customer } = &purchase.owned;
    let invocation = match &purchase.stage {
        Stage::Mistaken(entry) => {
            transfer::enter(&state.config.staff, &key, (order, purchase.units * UNIT_PRICE), *entry)
        }
        Stage::Ordered => {
            let token = match state.config.provider {
                Provider::Toss => None,
                Provider::Sandbox => draw(&mut buyer.seed, &TOKENS).map(|place| TOKENS[place]),
            };
            payment::choose(customer, &key, order, token)
        }
        Stage::Chosen(checkout) => payment::pay(customer, &key, checkout, purchase.units),
        Stage::Refunding { key, terms, .. } => {
            refund::refund(&state.config.staff, key, sale, (order, purchase.units), *terms)
        }
        Stage::Unwanted => invocation::cancel(customer, &key, sale, order),
    };
    Some((invocation, Pending::Step(purchase)))
}

/// Generates a random refund request for an order of `ordered` units. Some requests ask for the
/// whole remaining amount, or for more.
fn draw_refund(seed: &mut Seed, keys: &mut Keys, ordered: u64) -> Stage {
    let some_money = Some(seed.between(1, 9) * UNIT_PRICE / 10);
    let (amount, units) = match seed.below(12) {
        0..3 => (some_money, None),
        3..8 => (None, Some(1)),
        8 => (None, Some(seed.between(1, ordered))),
        9 => (some_money, Some(1)),
        10 => (Some(ordered * UNIT_PRICE), None),
        _ => (None, None),
    };
    let restock = match seed.below(4) {
        0 | 1 => Some(false),
        // Restocking is valid only if the refund names units.
        2 if units.is_some() => Some(true),
        _ => None,
    };
    let terms = Terms { amount, units, restock };
    Stage::Refunding { key: keys.next(), terms, repeats: seed.below(4) == 0 }
}

impl Payments {
    /// What is left to do for an order after a reply; `None` if nothing is.
    fn after(
        purchase: Purchase,
        reply: &Reply,
        seed: &mut Seed,
        keys: &mut Keys,
    ) -> Option<Purchase> {
        let stage = match (&purchase.stage, reply) {
            (Stage::Mistaken(entry), Reply::Done { .. }) => match entry {
                Entry::Record if seed.below(2) == 0 => {
                    Stage::Mistaken(Entry::Correct(seed.between(1, UNIT_PRICE - 1)))
                }
                Entry::Record => Stage::Mistaken(Entry::Reverse(1)),
                Entry::Correct(_) => Stage::Mistaken(Entry::Reverse(2)),
                Entry::Reverse(_) => Stage::Ordered,
            },
            (Stage::Ordered, Reply::Done { .. }) => {
                let text = |name: &str| reply.text(name).map(str::to_owned);
                let payment = text("payment")?;
                let attempt = text("attempt");
                match seed.below(8) {
                    0 => Stage::Unwanted,
                    _ => Stage::Chosen(Checkout { payment, attempt }),
                }
            }
            (Stage::Refunding { key, terms, repeats: true }, _) => {
                Stage::Refunding { key: key.clone(), terms: *terms, repeats: false }
            }
            (Stage::Chosen(_), Reply::Done { .. }) | (Stage::Refunding { .. }, _) => {
                // A refund that is refused leaves the order as it was.
                let is_paid = reply.text("status").is_none_or(|status| status == "paid");
                match seed.below(4) {
                    0 => Stage::Unwanted,
                    1 | 2 if is_paid => draw_refund(seed, keys, purchase.units),
                    _ => return None,
                }
            }
            // The payment's outcome is unknown. Cancel the order, to test a payment that succeeds
            // for an order that is already canceled.
            (Stage::Chosen(_), Reply::Unknown) => Stage::Unwanted,
            // After a decline, choose the provider again to get a new attempt id.
            (Stage::Chosen(_), Reply::Refused { code, .. }) if code == "payment_declined" => {
                Stage::Ordered
            }
            (stage, Reply::Never) => stage.clone(),
            _ => return None,
        };
        Some(Purchase { stage, ..purchase })
    }
}

impl SaleWorkload for Payments {
    type Memory = Option<Purchase>;
    type Pending = Pending;

    fn size(seed: &mut Seed) -> (u64, u64) {
        (seed.between(10, 80), seed.between(2, 5))
    }

    fn next(&mut self, state: &mut SaleState<Self>, client: usize, _: Duration) -> Step {
        let Some(begun) = begin(state, client) else { return Step::Wait(IDLE) };
        // Half of the buyers whose payment response is lost cancel without retrying.
        let is_impatient = state.buyers.get_mut(client).is_some_and(|it| it.seed.below(2) == 0);
        let policy = match &begun.1 {
            Pending::Step(Purchase { stage: Stage::Chosen(_), .. }) if is_impatient => {
                RetryPolicy::Once
            }
            // The checkers must know what became of such a step before they can judge the next one.
            Pending::Step(Purchase {
                stage: Stage::Refunding { .. } | Stage::Mistaken(_), ..
            }) => {
                return state.in_flight.begin(client, begun, RetryPolicy::UntilKnown, Route::Other);
            }
            _ => RetryPolicy::Limited,
        };
        state.in_flight.begin(client, begun, policy, Route::Home)
    }

    /// Takes back the last transfers, so that the provider's list explains all money.
    fn close(&mut self, state: &mut SaleState<Self>, client: usize) -> Step {
        match state.buyers.get(client).and_then(|it| it.memory.as_ref()) {
            Some(Purchase { stage: Stage::Mistaken(_), .. }) => {
                self.next(state, client, Duration::ZERO)
            }
            _ => Step::Done,
        }
    }

    fn on_reply(
        &mut self,
        state: &mut SaleState<Self>,
        client: usize,
        pending: Pending,
        reply: &Reply,
    ) {
        let Some(buyer) = state.buyers.get_mut(client) else { return };
        match pending {
            Pending::Order { customer, sale, units } => {
                if reply.has_nothing_left() {
                    state.sales.ended(&sale);
                }
                match reply.text("order").map(str::to_owned) {
                    Some(order) => {
                        let owned = OwnedOrder { sale: sale.id, order, customer };
                        let is_mistaken = buyer.seed.below(5) == 0;
                        let first = if is_mistaken {
                            Stage::Mistaken(Entry::Record)
                        } else {
                            Stage::Ordered
                        };
                        buyer.memory = Some(Purchase { owned, units, stage: first });
                    }
                    // After a lost response, the customer is not used again.
                    None if *reply == Reply::Unknown => {}
                    None => buyer.customers.put_back(&mut buyer.seed, customer),
                }
            }
            Pending::Step(purchase) => {
                buyer.memory = Self::after(purchase, reply, &mut buyer.seed, &mut state.keys);
            }
        }
    }
}
