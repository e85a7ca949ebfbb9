//! Generates a random sequence of commands (a history) for a small shop, using every command that
//! touches an order.
//!
//! There is no reference model to compare with. A test runs the history step by step, and checks
//! its invariants after each command. The same seed gives the same history.
//!
//! - `setup`: the shop, with free goods, tickets, a pre-order, variants in two sales, and waitlists
//! - `drops`: further sales that come and go, as drafts and pre-orders, and new prices
//! - `buyers`, `staff`, `node`: the commands of each kind of actor
//! - `coverage`: which commands a history issues, and which it leaves out

#![cfg_attr(
    not(test),
    expect(clippy::wildcard_imports, reason = "the generators use most of the commands")
)]

mod buyers;
pub mod coverage;
mod drops;
mod node;
mod setup;
mod staff;

use firstcome_domain::command::{RequestedLine, ShipTo};
use firstcome_domain::kernel::version::Level;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::value::{CountryCode, Sealed};
use firstcome_domain::{Actor, Command, Feature, Millis, OrderId, Role, UserId, View as _};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use crate::memory::{Memory, Step};

const MINUTE: i64 = 60_000;
const DAY: i64 = 24 * 60 * MINUTE;
/// 2027-01-04 09:00 UTC.
const START: i64 = 1_799_053_200_000;

/// A member of staff without a refund limit.
pub const ADMIN: Actor = Actor::User { id: UserId::new(902), role: Role::Admin };
/// A member of staff to whom the refund limit applies.
pub const SUPPORT: Actor = Actor::User { id: UserId::new(901), role: Role::Support };

/// Returns a customer as the actor of a command.
pub const fn buyer(id: UserId) -> Actor {
    Actor::User { id, role: Role::Customer }
}

/// A shop's state, and the random generator of its next commands.
#[derive(Debug)]
pub struct History {
    /// The shop's rows.
    pub memory: Memory,
    /// The time of the next log entry.
    pub now: Millis,
    rng: StdRng,
    /// How many ids and distinct values were handed out.
    counter: u32,
}

/// A command, and the order that it was chosen for.
#[derive(Clone, Debug)]
pub struct Move {
    /// The actor and the action.
    pub command: Command,
    /// The order that it names, if it names one that exists.
    pub order: Option<OrderId>,
}

impl History {
    /// Sets up a shop at a feature level from 5 on, with a profile and settings that depend on the seed.
    pub fn new(seed: u64, level: Level) -> Self {
        let rng = StdRng::seed_from_u64(seed);
        let mut history = Self { memory: Memory::new(), now: Millis::new(START), rng, counter: 0 };
        history.set_up(level);
        history
    }

    /// Chooses the next command, and may let time pass before it. The rules refuse many of these commands.
    pub fn choose(&mut self) -> Move {
        let order = self.some_order().filter(|_| self.chance(80));
        if self.memory.level().has(Feature::StockDays) && self.chance(10) {
            return Move { command: Command::new(ADMIN, self.change_of_drops()), order: None };
        }
        let (actor, action) = match (&order, self.below(100)) {
            (None, ..55) => self.purchase(),
            (None, 55..70) => (ADMIN, self.change_of_shop()),
            (None, _) => self.background(),
            (Some(order), ..30) => self.act_of_buyer(order),
            (Some(order), 30..85) => {
                (if self.chance(85) { ADMIN } else { SUPPORT }, self.act_of_staff(order))
            }
            (Some(order), _) => (Actor::Node, self.report(order)),
        };
        Move { command: Command::new(actor, action), order: order.map(|it| it.id) }
    }

    /// Decides a command at the current time, and applies it.
    pub fn apply(&mut self, command: &Command) -> Step {
        self.memory.step(command, self.now)
    }

    /// Returns `true` with a probability of `percent`.
    pub fn chance(&mut self, percent: usize) -> bool {
        self.below(100) < percent
    }

    fn below(&mut self, end: usize) -> usize {
        self.rng.random_range(0..end)
    }

    fn pick<T: Clone>(&mut self, all: &[T]) -> T {
        all[self.below(all.len())].clone()
    }

    /// Returns a number that was not returned before.
    const fn fresh(&mut self) -> u32 {
        self.counter += 1;
        self.counter
    }

    fn fresh_order(&mut self) -> OrderId {
        OrderId::new(self.fresh().into())
    }

    /// Picks one of the latest orders, usually an open one, so that orders reach late statuses.
    fn some_order(&mut self) -> Option<Order> {
        let is_any = self.chance(25);
        let wanted = |it: &&Order| is_any || !it.status.is_terminal();
        let mut orders: Vec<_> = self.memory.orders().filter(wanted).cloned().collect();
        orders.sort_by_key(|it| it.ticket.revision);
        let latest = orders.split_off(orders.len().saturating_sub(4));
        (!latest.is_empty()).then(|| self.pick(&latest))
    }

    /// Returns a new address. The shop may not deliver to its country.
    fn address(&mut self) -> ShipTo {
        let country = self.pick(&["DE", "DE", "DE", "AT", "AT", "US"]);
        ShipTo::sent(Sealed(self.fresh().to_le_bytes().repeat(10)), CountryCode::new(country))
    }

    /// Returns either one unit of a random order line, or an empty list, which means the whole
    /// order.
    fn some_units(&mut self, order: &Order) -> Vec<RequestedLine> {
        let target = self.pick(&order.lines).pool;
        if self.chance(50) { vec![RequestedLine { target, quantity: 1 }] } else { Vec::new() }
    }

    /// Picks an amount that is likely to be an edge case for this order, such as the amount due.
    fn some_amount(&mut self, order: &Order) -> i64 {
        let due = if order.status == Status::PaymentPending {
            order.amount_missing()
        } else {
            order.total
        };
        let surplus = order.payment.open_surplus().unwrap_or(510);
        self.pick(&[due, due, due + 510, due - 100, 100, surplus]).max(1)
    }

    /// Returns a time in the past, or `None` for now.
    fn some_time(&mut self) -> Option<Millis> {
        let ago = self.pick(&[0, 0, 0, MINUTE, DAY, 20 * DAY]);
        (ago > 0).then(|| self.now.plus(-ago))
    }
}
