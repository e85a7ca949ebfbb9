//! Invariants: what must hold between the rows of any state, checked offline.
//!
//! `inspect check`, the simulation and the property tests run [`check`] over all rows. Pools and
//! usages are held in memory while it runs. The journal and the orders are each streamed once, and
//! only each order's held and sold units are kept between the two passes. `docs/internals/rules.md`
//! has all rules.
//!
//! | Rule | What holds |
//! |---|---|
//! | S1 | a pool's available, held, sold and scrapped units add up to the units added to it, less those removed |
//! | S2 | every balance equals the ledger's sum |
//! | S3 | held = units in lines of unpaid orders |
//! | S4 | sold = units in lines of paid orders that were not refunded |
//! | S5 | a customer's usage of a sale counts exactly their held and sold units, and refers to their unpaid order |
//! | S6 | held + sold never exceed stocked |
//! | S8 | no waitlist entry waits while enough units are available for it, unless promotion from the waitlist is due or rate-limited, a draw is pending or holds the units back, or the shop is closed after a restore |
//! | S9 | an order's units moved as its status says: taken once, released at most once |
//! | S10 | an order's units are sold exactly when its payment is paid, unless all of the money is going back, or the order ended with a partial refund |
//! | S11 | per currency, the captured payments that the shop keeps, ignoring partial refunds, add up to the totals of the paid orders, or to the amounts that staff accepted instead |
//! | S12 | a closed sale has nothing available, and nobody waits for it unless closing its waitlist is due |
//! | S13 | the refunds of a capture that have not failed add up to no more than the capture, and to all of it if it is fully refunded |
//! | S14 | a product or sale with variants has no units of its own |
//! | S15 | an order's total is the price of its lines and its shipping fee |
//! | W1 | a pool counts its waiting entries; a customer has at most one per waitlist, and 20 in all; an entry is passed over only while its customer has an unpaid order of the sale |
//! | W2 | a draw has one Merkle leaf for each entrant, numbered without gaps, and counts the entrants whose turn has not come |
//! | W3 | a draw's report matches the statuses of its places; until the sale closes, its free units are the sale's available units |
//! | E1 | a payment has an outbox entry exactly when it needs a call to its provider, and the entry is for that call |
//! | A1 | a customer with saved addresses has exactly one default |
//! | U1 | no two users have the same e-mail address |
//! | U2 | a user has at most 10 logins, and 100 sessions that a shop's server opened |
//! | U3 | the audit log has no gap, each entry carries the hash of the one before, and its head is the last one |
//!
//! S7 (no buyer is wrongly refused as sold out) concerns a decision, not a state, so it is not
//! checked here.
//!
//! Archived rows count through their carried-forward sums. S9 compares an order with its movements
//! only while none of them is archived.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::address::row::Address;
use crate::audit::row::{AuditEntry, AuditHead};
use crate::draw::report::row::{DrawPlace, DrawReport, PlaceStatus, ReportState};
use crate::draw::row::{Draw, DrawLeaf};
use crate::effect::row::{Effect, Work};
use crate::journal::row::{Journal, LedgerEntry};
use crate::kernel::id::{OrderId, PaymentId, ProductId, SaleId, UserId};
use crate::kernel::value::{Currency, EmailIndex, Millis, Revision, WAITLIST_ENTRIES_MAX};
use crate::order::row::{Order, Status};
use crate::order_archive::row::{ArchiveFile, ArchivedOrder, CarryForward};
use crate::payment::row::{Call, PaymentStatus, RefundState};
use crate::product::row::Product;
use crate::registry::Declared;
use crate::restore::{Restored, StaleData};
use crate::sale::row::Sale;
use crate::session::row::{Session, SessionKind};
use crate::stock::row::{Pool, PoolId, UnitState, Usage};
use crate::user::row::User;
use crate::waitlist::row::UnitsWait;
use crate::waitlist::row::WaitlistEntry;

/// Read access to all rows of the state, one kind of row at a time. Storage implements it by reading its
/// tables in key order.
pub trait Rows {
    /// Why rows could not be read.
    type Error;

    /// Visits every row of a kind, in key order.
    fn each<R: Declared>(&self, visit: &mut dyn FnMut(&R)) -> Result<(), Self::Error>;
}

/// The name of an invariant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[expect(missing_docs, reason = "the table at the head of the file says what each one is")]
pub enum Rule {
    S1,
    S2,
    S3,
    S4,
    S5,
    S6,
    S8,
    S9,
    S10,
    S11,
    S12,
    S13,
    S14,
    S15,
    E1,
    W1,
    W2,
    W3,
    A1,
    U1,
    U2,
    U3,
}

/// One invariant that does not hold.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Violation {
    /// The invariant that is violated.
    pub rule: Rule,
    /// A description of which row violates the invariant, and by how much.
    pub detail: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}: {}", self.rule, self.detail)
    }
}

/// Checks all rows; an empty list means that every invariant holds. Fails only when rows cannot
/// be read.
pub fn check<R: Rows>(rows: &R) -> Result<Vec<Violation>, R::Error> {
    let mut check = Check::default();
    rows.each::<Pool>(&mut |pool| {
        check.now = check.now.max(pool.row.updated.now);
        check.pools.insert(pool.id, *pool);
    })?;
    rows.each::<ArchiveFile>(&mut |file| {
        check.now = check.now.max(file.stamp.now);
        check.archived_until = Some(file.ledger_until);
    })?;
    rows.each::<CarryForward>(&mut |carried| check.carry_forward(carried))?;
    rows.each::<Journal>(&mut |row| {
        check.now = check.now.max(row.stamp.now);
        row.movements.iter().for_each(|entry| check.entry(entry));
    })?;
    rows.each::<Restored>(&mut |_| check.is_on_hold = true)?;
    rows.each::<StaleData>(&mut |_| check.is_on_hold = true)?;
    rows.each::<WaitlistEntry>(&mut |entry| check.waiting(entry))?;
    rows.each::<DrawLeaf>(&mut |leaf| check.leaf(leaf))?;
    rows.each::<Draw>(&mut |draw| check.draw(draw))?;
    rows.each::<DrawPlace>(&mut |place| check.place(place))?;
    rows.each::<DrawReport>(&mut |outcome| check.outcome(outcome))?;
    rows.each::<UnitsWait>(&mut |wait| {
        check.undrawn.extend((check.now < wait.until).then_some(wait.sale));
    })?;
    rows.each::<Product>(&mut |product| check.product(product))?;
    rows.each::<Order>(&mut |order| check.order(order))?;
    rows.each::<ArchivedOrder>(&mut |order| check.archived_order(order))?;
    rows.each::<Effect>(&mut |effect| check.effect(effect))?;
    rows.each::<Usage>(&mut |usage| check.usage(usage))?;
    rows.each::<Sale>(&mut |sale| check.sale(sale))?;
    rows.each::<Address>(&mut |address| check.address(address))?;
    rows.each::<User>(&mut |user| check.user(user))?;
    rows.each::<Session>(&mut |session| check.session(session))?;
    rows.each::<AuditEntry>(&mut |entry| check.audit(entry))?;
    rows.each::<AuditHead>(&mut |head| check.audit_head(head))?;
    Ok(check.finish())
}

/// The stock sums of one product or sale. They are signed and wide, so that even a corrupt state cannot
/// overflow them.
#[derive(Clone, Copy, Default)]
struct PoolSums {
    /// This field and the next three hold the net number of units that entered each state, according to
    /// the stock ledger.
    available: i128,
    held: i128,
    sold: i128,
    scrapped: i128,
    /// The net number of units that were added to this product's or sale's stock, according to the stock
    /// ledger.
    stocked: i128,
    /// The units that are held according to the order lines.
    held_by_orders: i128,
    sold_by_orders: i128,
}

/// The units that one order holds or has bought of one product or sale, according to the stock ledger.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct OrderUnits {
    held: i128,
    sold: i128,
    /// The total number of units that were ever reserved for the order.
    ever_held: i128,
}

#[derive(Clone, Copy, Default)]
struct UsageSums {
    used: i128,
    holding: Option<OrderId>,
    holds: u32,
}

/// The waitlist of one product or sale.
#[derive(Default)]
struct Waiters {
    customers: BTreeSet<UserId>,
    entries: u32,
    /// The smallest quantity that any entry on the waitlist asks for.
    smallest: Option<u32>,
    /// How many waiting entries have not had their turn in the draw yet, by requested quantity.
    unreached: BTreeMap<u32, u32>,
}

#[derive(Default)]
struct Check {
    /// The time of the latest decision, as far as the stored rows show.
    now: Millis,
    /// The last revision whose stock movements are archived.
    archived_until: Option<Revision>,
    is_on_hold: bool,
    lines: BTreeMap<PoolId, Waiters>,
    leaves: BTreeMap<SaleId, u32>,
    fates: BTreeMap<(SaleId, &'static str), u32>,
    /// Sales whose available units are held back from buyers: either their draw has not taken place yet,
    /// or the units are kept for an entrant who wants more than is available.
    undrawn: BTreeSet<SaleId>,
    passed_over: Vec<(PoolId, UserId)>,
    /// The customers with an unpaid order, by sale. An order for a variant is listed under the parent
    /// sale.
    holds: BTreeSet<(SaleId, UserId)>,
    wholes: BTreeMap<PoolId, SaleId>,
    not_offered: BTreeSet<ProductId>,
    places: BTreeMap<UserId, usize>,
    pools: BTreeMap<PoolId, Pool>,
    sums: BTreeMap<PoolId, PoolSums>,
    units: BTreeMap<(OrderId, PoolId), OrderUnits>,
    uses: BTreeMap<(SaleId, UserId), UsageSums>,
    money: BTreeMap<Currency, (i128, i128)>,
    /// The call to a payment provider that each payment needs next.
    calls: BTreeMap<PaymentId, Call>,
    /// For each customer with a saved address, how many of their addresses are marked as the default.
    defaults: BTreeMap<UserId, u32>,
    emails: BTreeSet<EmailIndex>,
    sessions: BTreeMap<(UserId, SessionKind), usize>,
    /// Sequence number and hash of the last audit entry.
    audit: (u64, [u8; 32]),
    found: Vec<Violation>,
}

impl Check {
    fn require(&mut self, ok: bool, rule: Rule, detail: impl FnOnce() -> String) {
        if !ok {
            self.found.push(Violation { rule, detail: detail() });
        }
    }

    /// Initialises the stock sums of a product or sale from the totals of its archived rows. The stock
    /// movements and orders that are not archived are added later.
    fn carry_forward(&mut self, carried: &CarryForward) {
        let sums = PoolSums {
            available: carried.opening.available.into(),
            held: carried.opening.held.into(),
            sold: carried.opening.sold.into(),
            scrapped: carried.opening.scrapped.into(),
            stocked: carried.opening.stocked().into(),
            held_by_orders: 0,
            sold_by_orders: carried.sold.into(),
        };
        self.sums.insert(carried.pool, sums);
    }

    fn archived_order(&mut self, order: &ArchivedOrder) {
        let first = (order.id, PoolId::Product(ProductId::new(0)));
        let last = (order.id, PoolId::Sale(SaleId::new(u128::MAX)));
        self.units.extract_if(first..=last, |_, _| true).for_each(drop);
        for (sale, quantity) in &order.counted {
            let counted = self.uses.entry((*sale, order.customer)).or_default();
            counted.used = counted.used.saturating_add(i128::from(*quantity));
        }
    }

    fn entry(&mut self, row: &LedgerEntry) {
        let quantity = i128::from(row.movement.quantity);
        for (state, change) in
            [(row.movement.from, quantity.saturating_neg()), (row.movement.to, quantity)]
        {
            let sums = self.sums.entry(row.pool).or_default();
            let (sum, change) = match state {
                UnitState::Outside => (&mut sums.stocked, change.saturating_neg()),
                UnitState::Available => (&mut sums.available, change),
                UnitState::Held => (&mut sums.held, change),
                UnitState::Sold => (&mut sums.sold, change),
                UnitState::Scrapped => (&mut sums.scrapped, change),
            };
            *sum = sum.saturating_add(change);
            if let Some(order) = row.order {
                self.order_units((order, row.pool), state, change);
                if (state, row.movement.from) == (UnitState::Held, UnitState::Sold) {
                    // The order has had these units all along.
                    let units = self.units.entry((order, row.pool)).or_default();
                    units.ever_held = units.ever_held.saturating_sub(change);
                }
            }
        }
    }

    /// Adds `change` to the units that the ledger attributes to an order in a pool. Only held and
    /// sold units belong to an order; units in other states belong to none.
    fn order_units(&mut self, key: (OrderId, PoolId), state: UnitState, change: i128) {
        match state {
            UnitState::Held => {
                let units = self.units.entry(key).or_default();
                units.held = units.held.saturating_add(change);
                units.ever_held = units.ever_held.saturating_add(change.max(0));
            }
            UnitState::Sold => {
                let units = self.units.entry(key).or_default();
                units.sold = units.sold.saturating_add(change);
            }
            UnitState::Outside | UnitState::Available | UnitState::Scrapped => {}
        }
    }

    fn order(&mut self, order: &Order) {
        let id = order.id;
        let status = order.status;
        let unpaid = status == Status::PaymentPending;
        let lacks_movements = Some(order.ticket.revision) <= self.archived_until;
        let taken_back = order.extra.exchanged.iter();
        let exchanged =
            |pool| taken_back.clone().find(|it| it.0 == pool).map_or(0, |it| i128::from(it.1));
        let is_gone = |pool: &&PoolId| order.lines.iter().all(|line| line.pool != **pool);
        for pool in taken_back.clone().map(|it| &it.0).filter(is_gone) {
            let moved = self.units.remove(&(id, *pool)).unwrap_or_default();
            let want = OrderUnits { ever_held: exchanged(*pool), ..OrderUnits::default() };
            self.require(moved == want || lacks_movements, Rule::S9, || {
                format!("{id} has exchanged its units of {pool:?}, but not in the ledger")
            });
        }
        for line in &order.lines {
            let quantity = i128::from(line.quantity);
            let none = 0i128;
            let want = OrderUnits {
                held: if unpaid { quantity } else { none },
                sold: if status.is_sold() { line.units_left().into() } else { none },
                ever_held: quantity.saturating_add(exchanged(line.pool)),
            };
            let moved = self.units.remove(&(id, line.pool)).unwrap_or_default();
            self.require(moved == want || lacks_movements, Rule::S9, || {
                format!(
                    "{id} is {} but the ledger moved {} into held, left {} held and {} sold",
                    status.as_str(),
                    moved.ever_held,
                    moved.held,
                    moved.sold
                )
            });
            let sums = self.sums.entry(line.pool).or_default();
            sums.held_by_orders = sums.held_by_orders.saturating_add(want.held);
            sums.sold_by_orders = sums.sold_by_orders.saturating_add(want.sold);
            if let Some(sale) = line.whole_sale() {
                let counted = self.uses.entry((sale, order.customer)).or_default();
                counted.used = counted.used.saturating_add(want.held.saturating_add(want.sold));
                // An order that is unpaid again does not block its buyer's next one.
                if unpaid && !order.extra.is_unpaid_again && counted.holding != Some(id) {
                    counted.holding = Some(id);
                    counted.holds = counted.holds.saturating_add(1);
                }
            }
        }
        let waits = if status.is_terminal() {
            order.due_at.is_none()
        } else {
            // `Paid`, `Shipping` and `ReturnRequested` orders need no timer, because they may be waiting
            // for staff.
            order.due_at.is_some()
                || matches!(status, Status::Paid | Status::Shipping | Status::ReturnRequested)
        };
        let timed = !unpaid || (order.pay_by.is_some() && order.pay_by == order.due_at);
        self.require(waits && timed, Rule::S9, || {
            format!("{id} is {} but waits for {:?}", status.as_str(), order.due_at)
        });
        let prices = order.lines.iter().map(|line| line.price_of(line.quantity));
        self.require(prices.fold(0, i64::saturating_add) == order.subtotal(), Rule::S15, || {
            format!("{id} has a total of {} that its lines and fee do not explain", order.total)
        });
        self.payment(order);
    }

    fn payment(&mut self, order: &Order) {
        if let Some(call) = order.payment.next_call() {
            self.calls.insert(order.payment_id(), call);
        }
        let paid = order.payment.status == PaymentStatus::Paid;
        let is_given_up = order.payment.captures.first().is_some_and(|first| {
            first.refund != RefundState::None
                && order.payment.refunded_or_pending(0) == first.amount
        });
        let is_paid_for =
            (order.status.is_sold() || order.payment.extra.granted > 0) && !is_given_up;
        for (position, capture) in (0u32..).zip(&order.payment.captures) {
            let is_back = order.payment.succeeded(position) == capture.amount;
            // A reversal can leave nothing of the money that a shipped order was paid with.
            let is_reversed = capture.amount == 0 && order.payment.waived() > 0;
            let adds_up = order.payment.refunded_or_pending(position) <= capture.amount
                && (order.payment.is_unlisted(position)
                    || is_reversed
                    || is_back == (capture.refund == RefundState::Done));
            self.require(adds_up, Rule::S13, || {
                format!("the refunds of capture {position} of {} do not add up", order.id)
            });
        }
        self.require(is_paid_for == paid, Rule::S10, || {
            let status = order.status.as_str();
            format!("{} is {status} but its payment is {:?}", order.id, order.payment.status)
        });
        let (kept, owed) = self.money.entry(order.currency).or_default();
        let captures = order.payment.captures.iter();
        for capture in captures.filter(|capture| capture.refund == RefundState::None) {
            *kept = kept.saturating_add(i128::from(capture.amount));
        }
        if is_paid_for && !order.is_external() {
            *owed = owed.saturating_add(i128::from(order.amount_due()));
        }
    }

    fn effect(&mut self, effect: &Effect) {
        let Work::Payment(asked) = &effect.work else { return };
        let wanted = self.calls.remove(&asked.payment);
        self.require(wanted == Some(asked.call), Rule::E1, || {
            format!("{} has an effect for {:?}, but needs {wanted:?}", asked.payment, asked.call)
        });
    }

    fn usage(&mut self, usage: &Usage) {
        let want = self.uses.remove(&(usage.sale, usage.customer)).unwrap_or_default();
        self.holds.extend(usage.holding.map(|_| (usage.sale, usage.customer)));
        let equal =
            i128::from(usage.used) == want.used && usage.holding == want.holding && want.holds <= 1;
        self.require(equal, Rule::S5, || {
            format!(
                "{} of {} uses {} and holds {:?}, but orders say {}, {:?}",
                usage.customer, usage.sale, usage.used, usage.holding, want.used, want.holding
            )
        });
    }

    fn waiting(&mut self, entry: &WaitlistEntry) {
        if !entry.is_waiting() {
            return;
        }
        let places = self.places.entry(entry.customer).or_default();
        *places = places.saturating_add(1);
        let line = self.lines.entry(entry.pool).or_default();
        line.entries = line.entries.saturating_add(1);
        if entry.is_ready() {
            line.smallest =
                Some(line.smallest.map_or(entry.quantity, |least| least.min(entry.quantity)));
        } else {
            self.passed_over.push((entry.pool, entry.customer));
        }
        if entry.is_unreached() && entry.is_ready() {
            let count = line.unreached.entry(entry.quantity).or_default();
            *count = count.saturating_add(1);
        }
        let is_new = line.customers.insert(entry.customer);
        self.require(is_new, Rule::W1, || {
            format!("{} waits twice for {:?}", entry.customer, entry.pool)
        });
    }

    fn leaf(&mut self, leaf: &DrawLeaf) {
        let next = self.leaves.insert(leaf.sale, leaf.index.saturating_add(1)).unwrap_or(0);
        self.require(leaf.index == next, Rule::W2, || format!("{} lacks leaf {next}", leaf.sale));
    }

    fn draw(&mut self, draw: &Draw) {
        if draw.randomness.is_none() {
            self.undrawn.insert(draw.sale);
        }
        let leaves = self.leaves.remove(&draw.sale).unwrap_or(0);
        let line = self.lines.get(&PoolId::Sale(draw.sale));
        let unreached = line.map_or_default(|line| line.unreached.clone());
        self.require(leaves == draw.entries && unreached == draw.unreached, Rule::W2, || {
            format!("{draw:?} has {leaves} leaves, and {unreached:?} wait for its cursor")
        });
    }

    fn place(&mut self, place: &DrawPlace) {
        let count = self.fates.entry((place.sale, place.fate.as_str())).or_default();
        *count = count.saturating_add(1);
    }

    /// Checks that a draw's report is consistent (invariant W3), and records any violation. The
    /// report's number of entrants with each status must match the rows that are stored for the
    /// entrants. While the sale is open, the report's free units must also equal the sale's available
    /// units. Removes the sale's tally of those rows from `self.fates`.
    fn outcome(&mut self, outcome: &DrawReport) {
        let fates =
            PlaceStatus::ALL.map(|it| self.fates.remove(&(outcome.sale, it.as_str())).unwrap_or(0));
        let free = self.pools.get(&PoolId::Sale(outcome.sale)).map(|it| it.balances.available);
        let is_free = outcome.state != ReportState::Serving || free == Some(outcome.units.free());
        self.require(fates == outcome.fates && is_free, Rule::W3, || {
            format!("{outcome:?} has the places {fates:?}, and {free:?} available")
        });
    }

    /// Checks that a product or sale has no available units that somebody on its waitlist could have
    /// (invariant S8). Such units are allowed only if the product or sale is not open for orders, its
    /// timer is due, or sales are paused after a restore.
    fn no_idle_units(&mut self, pool: PoolId, is_open: bool, due_at: Option<Millis>) {
        let available = self.pools.get(&pool).map_or(0, |pool| pool.balances.available);
        let smallest = self.lines.get(&pool).and_then(|line| line.smallest);
        let idles = smallest.is_some_and(|least| u64::from(least) <= available);
        let is_due = due_at.is_some_and(|at| at <= self.now);
        self.require(!is_open || self.is_on_hold || !idles || is_due, Rule::S8, || {
            format!("{pool:?} has {available} available, and somebody waits for {smallest:?}")
        });
    }

    fn no_units_if(&mut self, is_parent: bool, pool: PoolId) {
        let stocked = self.pools.get(&pool).map_or(0, |pool| pool.balances.stocked());
        self.require(!is_parent || stocked == 0, Rule::S14, || {
            format!("{pool:?} has variants, and {stocked} units of its own")
        });
    }

    fn product(&mut self, product: &Product) {
        if !product.is_offered() {
            self.not_offered.insert(product.id);
        }
        let pool = PoolId::Product(product.id);
        self.no_units_if(product.is_parent(), pool);
        self.no_idle_units(
            pool,
            product.is_offered() && !product.extra.is_sale_only,
            product.due_at,
        );
    }

    fn sale(&mut self, sale: &Sale) {
        let pool = PoolId::Sale(sale.id);
        self.wholes.insert(pool, sale.whole());
        self.no_units_if(sale.is_parent(), pool);
        let available = self.pools.get(&pool).map(|pool| pool.balances.available);
        self.require(!sale.closed || available == Some(0), Rule::S12, || {
            format!("{} is closed with {available:?} available", sale.id)
        });
        let is_due = sale.due_at.is_some_and(|at| at <= self.now);
        let has_line = self.lines.contains_key(&pool);
        self.require(!sale.closed || !has_line || is_due, Rule::S12, || {
            format!("{} is closed, and its line is not", sale.id)
        });
        let is_paced = sale.extra.admission.per_second.is_some() && sale.due_at.is_some();
        let is_open = !sale.paused
            && !is_paced
            && !self.undrawn.contains(&sale.id)
            && !self.not_offered.contains(&sale.product)
            && sale.opens_at <= self.now
            && !sale.is_over(self.now);
        self.no_idle_units(pool, is_open, sale.due_at);
    }

    fn address(&mut self, address: &Address) {
        let defaults = self.defaults.entry(address.customer).or_default();
        *defaults = defaults.saturating_add(address.is_default.into());
    }

    fn user(&mut self, user: &User) {
        let Some(account) = &user.account else { return };
        let is_new = self.emails.insert(account.email_index);
        self.require(is_new, Rule::U1, || format!("{} has another user's address", user.id));
    }

    fn audit(&mut self, entry: &AuditEntry) {
        let (seq, hash) = self.audit;
        let follows = entry.seq == seq.saturating_add(1) && entry.previous == hash;
        self.require(follows && entry.hash == entry.chained(), Rule::U3, || {
            format!("entry {} of the audit log does not follow {seq}", entry.seq)
        });
        self.audit = (entry.seq, entry.hash);
    }

    fn audit_head(&mut self, head: &AuditHead) {
        let is_last = self.audit == (head.seq, head.hash);
        let last = self.audit.0;
        self.require(is_last, Rule::U3, || {
            format!("the head of the audit log is {}, its last entry {last}", head.seq)
        });
    }

    fn session(&mut self, session: &Session) {
        let open = self.sessions.entry((session.user, session.kind)).or_default();
        *open = open.saturating_add(1);
    }

    fn finish(mut self) -> Vec<Violation> {
        for ((user, kind), open) in std::mem::take(&mut self.sessions) {
            self.require(open <= kind.most(), Rule::U2, || {
                format!("{user} has {open} sessions of the kind {kind:?}")
            });
        }
        for (customer, places) in std::mem::take(&mut self.places) {
            self.require(places <= WAITLIST_ENTRIES_MAX, Rule::W1, || {
                format!("{customer} waits in {places} lines")
            });
        }
        for (pool, customer) in std::mem::take(&mut self.passed_over) {
            let holds =
                self.wholes.get(&pool).is_some_and(|it| self.holds.contains(&(*it, customer)));
            self.require(holds, Rule::W1, || {
                format!("{customer} is passed over in {pool:?} for nothing")
            });
        }
        let pools = std::mem::take(&mut self.pools);
        let mut sums = std::mem::take(&mut self.sums);
        for (id, pool) in pools {
            self.pool(&pool, sums.remove(&id).unwrap_or_default());
        }
        for id in sums.into_keys() {
            self.require(false, Rule::S1, || format!("{id:?} has movements but no pool"));
        }
        for (order, pool) in std::mem::take(&mut self.units).into_keys() {
            self.require(false, Rule::S9, || format!("{order} moved units of {pool:?} unasked"));
        }
        for ((sale, customer), counted) in std::mem::take(&mut self.uses) {
            self.require(counted.used == 0, Rule::S5, || {
                format!("{customer} has {} of {sale} but no usage", counted.used)
            });
        }
        for (currency, (kept, owed)) in std::mem::take(&mut self.money) {
            self.require(kept == owed, Rule::S11, || {
                format!("{currency:?} {kept} kept, but orders in sold total {owed}")
            });
        }
        for (payment, call) in std::mem::take(&mut self.calls) {
            self.require(false, Rule::E1, || {
                format!("{payment} needs {call:?}, but has no effect")
            });
        }
        for (customer, defaults) in std::mem::take(&mut self.defaults) {
            self.require(defaults == 1, Rule::A1, || {
                format!("{customer} has {defaults} default addresses")
            });
        }
        self.found
    }

    fn pool(&mut self, pool: &Pool, sums: PoolSums) {
        let id = pool.id;
        let balances = pool.balances;
        let [available, held, sold, scrapped] =
            [balances.available, balances.held, balances.sold, balances.scrapped].map(i128::from);
        let stocked = [available, held, sold, scrapped].into_iter().fold(0, i128::saturating_add);
        self.require(stocked == sums.stocked, Rule::S1, || {
            format!("{id:?} counts {stocked}, but {} came in and stayed", sums.stocked)
        });
        for (state, counted, in_ledger) in [
            ("available", available, sums.available),
            ("held", held, sums.held),
            ("sold", sold, sums.sold),
            ("scrapped", scrapped, sums.scrapped),
        ] {
            self.require(counted == in_ledger, Rule::S2, || {
                format!("{id:?} counts {counted} {state}, the ledger {in_ledger}")
            });
        }
        let waiting = self.lines.remove(&id).map_or(0, |line| line.entries);
        self.require(pool.waiting == waiting, Rule::W1, || {
            format!("{id:?} counts {} waiting, but {waiting} are", pool.waiting)
        });
        self.require(held == sums.held_by_orders, Rule::S3, || {
            format!("{id:?} holds {held}, unpaid orders {}", sums.held_by_orders)
        });
        self.require(sold == sums.sold_by_orders, Rule::S4, || {
            format!("{id:?} sold {sold}, paid orders {}", sums.sold_by_orders)
        });
        self.require(held.saturating_add(sold) <= sums.stocked, Rule::S6, || {
            format!("{id:?} holds {held} and sold {sold} of {}", sums.stocked)
        });
    }
}
