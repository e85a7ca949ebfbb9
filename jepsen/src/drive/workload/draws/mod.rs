//! `draw`: sales with a local draw open one after another, so that some collect entries while
//! others serve winners. Customers enter, leave and enter again, join late, and try to order ahead
//! of the line. Winners pay, cancel or let the order expire, and staff remove some entries and
//! cancel some winners. All clients read the draws and their outcomes, and at the end every draw is
//! read from every node.

mod staff;

use std::collections::VecDeque;
use std::time::Duration;

use self::staff::Staff;
use super::in_flight::RetryPolicy;
use super::sale_workload::{SaleState, SaleWorkload};
use super::{IDLE, Route, Step, draw as pick};
use crate::record::invocation::{self, Customer, Invocation, Reply};
use crate::record::{draw, outcome, waitlist};
use crate::seed::Seed;

/// How many of the newest sales customers choose from.
const RECENT: usize = 4;
/// The maximum number of entry attempts per sale before it opens. `LATE_MAX` is the maximum
/// afterwards. Together they keep a sale's entry list within one page of results.
const EARLY_MAX: u64 = 24;
const LATE_MAX: u64 = 6;
/// The pause between entries into the sale that collects throughout the run grows by this much with
/// each entry, so that its entry list stays within one page of results.
const LASTING_PAUSE: Duration = Duration::from_millis(25);
/// The maximum number of claims per client. The oldest is dropped to make room for a new one.
const CLAIMS_MAX: usize = 16;
/// The pause between two final reads of a draw that has not been drawn yet.
const PAUSE: Duration = Duration::from_millis(100);

/// The workload.
#[derive(Debug, Default)]
pub(super) struct Draws {
    staff: Staff,
    sales: Vec<DrawnSale>,
    lasting: Option<LastingSale>,
    /// The reads that remain to be done at the end of the run.
    unread: VecDeque<FinalRead>,
    must_pause: bool,
    /// The draw outcomes whose list of places has yet to be read, as sale id and revision.
    unlisted: Vec<(String, u64)>,
}

#[derive(Debug)]
struct DrawnSale {
    id: String,
    /// Roughly when the sale opens, counted from the start of the run.
    opens: Duration,
    early: u64,
    late: u64,
}

/// The sale that collects entries throughout the run.
#[derive(Debug)]
struct LastingSale {
    id: String,
    tried: u32,
    next: Duration,
}

impl LastingSale {
    /// Returns the sale's id if it is time for another customer to enter.
    fn take_turn(&mut self, now: Duration) -> Option<String> {
        (self.next <= now && u64::from(self.tried) < draw::LEAVES_MAX).then(|| {
            self.tried += 1;
            self.next = now + LASTING_PAUSE * self.tried;
            self.id.clone()
        })
    }
}

/// A read at the end of the run, at one node: first of a draw, and then of its entry list.
#[derive(Clone, Debug)]
pub(super) struct FinalRead {
    sale: String,
    node: usize,
    is_drawn: bool,
}

/// A customer's entry or order in a sale.
#[derive(Clone, Debug)]
pub(super) struct Claim {
    customer: Customer,
    sale: String,
    has: Has,
    plan: Plan,
}

/// How an entry ends, unless it wins first. This is chosen once per entry, because a random choice
/// at every request would empty the entry lists of a fast run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Plan {
    Stay,
    Leave,
    BeRemoved,
}

#[derive(Clone, Debug)]
enum Has {
    Nothing,
    Entry(String),
    Order(String),
    Paid(String),
}

/// What a buyer is waiting for.
#[derive(Clone, Debug)]
pub(super) enum Pending {
    /// An entry or an order.
    Get(Claim),
    Look(Claim),
    /// The removal of an entry, by its owner or by staff.
    Leave(Claim),
    /// A payment, after which the order is canceled.
    Pay(Claim),
    End(Customer),
    Read,
    /// The outcome of this sale.
    Outcome(String),
    FinalRead(FinalRead),
}

impl Draws {
    fn begin(
        &mut self,
        state: &mut SaleState<Self>,
        client: usize,
        now: Duration,
    ) -> Option<(Invocation, Pending)> {
        let key = state.keys.next();
        let buyer = state.buyers.get_mut(client)?;
        let claims = &mut buyer.memory;
        let seed = &mut buyer.seed;
        let staff = &state.config.staff;
        let has_outcomes = self.staff.has_outcomes();
        if let Some((sale, revision)) = self.unlisted.pop() {
            return Some((outcome::places(&sale, revision), Pending::Read));
        }
        if let Some(sale) = self.lasting.as_mut().and_then(|it| it.take_turn(now)) {
            let customer = buyer.customers.take(seed)?;
            let claim = Claim::new(customer, sale, seed);
            return Some(claim.follow_up(seed, (staff, has_outcomes), &key));
        }
        let oldest = self.sales.len().saturating_sub(RECENT);
        let recent = self.sales.get_mut(oldest..)?;
        let at = pick(seed, recent)?;
        let sale = recent.get_mut(at)?;
        let (tried, most) = if now < sale.opens {
            (&mut sale.early, EARLY_MAX)
        } else {
            (&mut sale.late, LATE_MAX)
        };
        let enters = match seed.below(16) {
            0 => return Some((draw::read(&sale.id), Pending::Read)),
            1 => return Some((draw::leaves(&sale.id), Pending::Read)),
            2 => false,
            3..7 if *tried < most => true,
            7 if has_outcomes && now >= sale.opens => {
                return Some((outcome::read(&sale.id), Pending::Outcome(sale.id.clone())));
            }
            _ => {
                // Prefer a claim that needs an action: anything but an entry that just waits for
                // the draw. Otherwise favour older entries, which may have won.
                let is_busy =
                    |it: &Claim| it.plan == Plan::Leave || !matches!(it.has, Has::Entry(_));
                let busy = claims.iter().position(is_busy);
                let claim = claims.remove(busy.or(pick(seed, claims).min(pick(seed, claims)))?);
                return Some(claim.follow_up(seed, (staff, has_outcomes), &key));
            }
        };
        *tried += u64::from(enters);
        while claims.len() >= CLAIMS_MAX {
            buyer.customers.put_back(seed, claims.remove(0).customer);
        }
        let customer = buyer.customers.take(seed)?;
        let sale = sale.id.clone();
        let ask = if enters { draw::enter } else { invocation::order };
        let invocation = ask(&customer, &key, &sale, quantity(seed));
        Some((invocation, Pending::Get(Claim::new(customer, sale, seed))))
    }
}

/// Returns a random quantity. A third of entries want two units, so that the draw sometimes has to
/// skip an entry that wants more units than remain.
fn quantity(seed: &mut Seed) -> u64 {
    if seed.below(3) == 0 { 2 } else { 1 }
}

impl Claim {
    fn new(customer: Customer, sale: String, seed: &mut Seed) -> Self {
        let plan = match seed.below(8) {
            0 | 1 => Plan::Leave,
            2 => Plan::BeRemoved,
            _ => Plan::Stay,
        };
        Self { customer, sale, has: Has::Nothing, plan }
    }

    fn follow_up(
        self,
        seed: &mut Seed,
        (staff, has_outcomes): (&str, bool),
        key: &str,
    ) -> (Invocation, Pending) {
        let Self { customer, sale, has, plan } = &self;
        match (has, seed.below(8)) {
            (Has::Nothing, _) => {
                (draw::enter(customer, key, sale, quantity(seed)), Pending::Get(self))
            }
            (Has::Entry(entry), 0..6) if *plan == Plan::Leave => {
                (waitlist::leave(customer, entry), Pending::Leave(self))
            }
            (Has::Entry(entry), 0..3) if *plan == Plan::BeRemoved && has_outcomes => {
                (outcome::remove(staff, key, sale, entry), Pending::Leave(self))
            }
            (Has::Entry(entry), _) => (draw::entry(customer, sale, entry), Pending::Look(self)),
            (Has::Order(order), 0) => {
                (invocation::settle(staff, key, sale, order), Pending::End(self.customer))
            }
            (Has::Order(order), 1 | 2) => {
                let settle = invocation::settle(staff, key, sale, order);
                (settle, Pending::Pay(Self { has: Has::Paid(order.clone()), ..self }))
            }
            // The winner reads the draw, and never pays.
            (Has::Order(_), 3) => (draw::read(sale), Pending::End(self.customer)),
            (Has::Order(order), 4) | (Has::Paid(order), 0..4) => {
                let scrap = has_outcomes && matches!(has, Has::Paid(_)) && seed.below(3) == 0;
                (outcome::cancel(staff, key, sale, order, scrap), Pending::End(self.customer))
            }
            (Has::Order(order) | Has::Paid(order), _) => {
                (invocation::cancel(customer, key, sale, order), Pending::End(self.customer))
            }
        }
    }
}

impl SaleWorkload for Draws {
    type Memory = Vec<Claim>;
    type Pending = Pending;

    fn size(seed: &mut Seed) -> (u64, u64) {
        (seed.between(2, 8), 2)
    }

    fn next(&mut self, state: &mut SaleState<Self>, client: usize, now: Duration) -> Step {
        let Some(begun) = self.begin(state, client, now) else { return Step::Wait(IDLE) };
        let policy = match begun.1 {
            // Retry an entry until its outcome is known: no dump shows its index or quantity.
            _ if begun.0.f == draw::ENTER => RetryPolicy::UntilKnown,
            Pending::Look(_) | Pending::Read | Pending::Outcome(_) => RetryPolicy::Once,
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
        let has = text("order").map(Has::Order).or_else(|| text("id").map(Has::Entry));
        match (pending, has) {
            (Pending::Read, _) => {}
            (Pending::Outcome(sale), _) => {
                self.unlisted.extend(reply.number("revision").map(|revision| (sale, revision)));
            }
            (Pending::Pay(claim), _) if reply.text("status") == Some("paid") => {
                buyer.memory.push(claim);
            }
            (Pending::FinalRead(read), _) => {
                let is_drawn = read.is_drawn || reply.text("state") == Some("drawn");
                self.must_pause = !is_drawn;
                if !read.is_drawn || !matches!(reply, Reply::Done { .. }) {
                    self.unread.push_back(FinalRead { is_drawn, ..read });
                }
            }
            (Pending::Get(claim) | Pending::Look(claim), Some(has)) => {
                buyer.memory.push(Claim { has, ..claim });
            }
            (Pending::Look(claim), _) if matches!(reply.text("status"), Some("waiting") | None) => {
                buyer.memory.push(claim);
            }
            // After a lost response, the customer is not used again.
            _ if *reply == Reply::Unknown => {}
            (Pending::Leave(claim), _) if buyer.seed.below(2) == 0 => {
                buyer.memory.push(Claim { has: Has::Nothing, plan: Plan::Stay, ..claim });
            }
            (
                Pending::Get(Claim { customer, .. })
                | Pending::Look(Claim { customer, .. })
                | Pending::Leave(Claim { customer, .. })
                | Pending::Pay(Claim { customer, .. })
                | Pending::End(customer),
                _,
            ) => buyer.customers.put_back(&mut buyer.seed, customer),
        }
    }

    fn close(&mut self, state: &mut SaleState<Self>, client: usize) -> Step {
        if std::mem::take(&mut self.must_pause) {
            return Step::Wait(PAUSE);
        }
        let Some(read) = self.unread.pop_front() else {
            return if self.staff.is_done() { Step::Done } else { Step::Wait(IDLE) };
        };
        let ask = if read.is_drawn { draw::leaves } else { draw::read };
        let invocation = ask(&read.sale);
        let at = Route::Node(read.node);
        state.in_flight.begin(client, (invocation, Pending::FinalRead(read)), RetryPolicy::Once, at)
    }

    fn next_staff(&mut self, state: &mut SaleState<Self>, _: usize, now: Duration) -> Step {
        let is_all_read = self.unread.is_empty() && state.in_flight.all_done();
        self.staff.next(state, now, is_all_read)
    }

    fn on_staff_reply(&mut self, state: &mut SaleState<Self>, _: usize, reply: &Reply) {
        let Some((sale, opens)) = self.staff.on_reply(reply) else { return };
        let read = |node| FinalRead { sale: sale.id.clone(), node, is_drawn: false };
        self.unread.extend((0..state.config.nodes).map(read));
        let id = sale.id.clone();
        match opens {
            Some(opens) => self.sales.push(DrawnSale { id, opens, early: 0, late: 0 }),
            None => self.lasting = Some(LastingSale { id, tried: 0, next: Duration::ZERO }),
        }
        state.sales.all.push(sale);
    }
}
