//! Random histories with few buyers and few units, so that sold-out sales, expired orders and
//! replayed commands are common.

use firstcome_domain::audit::AuditEntry;
use firstcome_domain::command::*;
use firstcome_domain::order::Status;
use firstcome_domain::payment::Provider;
use firstcome_domain::stock::PoolId;
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::{Millis, OrderId, ProductId, SaleId, UserId, View as _, WaitlistEntryId};
use firstcome_testing::memory::{Lookups as _, Memory, Step as Decided};
use proptest::prelude::*;

use crate::corrections::{Correction, correction, terms};
use crate::mixed::{Mixed, mixed};
use crate::people::{Personal, acting, asked, personal};
use crate::plans::{Plan, plan};
use crate::shop::*;

pub(crate) const SECOND_SALE: SaleId = SaleId::new(2);
/// The pool of a sale that opens after a second and closes after an hour.
pub(crate) const T: PoolId = PoolId::Sale(SECOND_SALE);
pub(crate) const SECOND_PRODUCT: ProductId = ProductId::new(2);
/// The pool of a product without sales or a waitlist, for orders whose lines have different terms.
pub(crate) const Q: PoolId = PoolId::Product(SECOND_PRODUCT);
pub(crate) const POOLS: [PoolId; 4] = [P, S, T, Q];
/// The actor that raises the feature level of a new cluster.
pub(crate) const CLUSTER: Actor = Actor::User { id: AuditEntry::CLUSTER, role: Role::Admin };

/// The next action in a history. Its numeric fields are resolved against the rows that exist when
/// it runs.
#[derive(Clone, Debug)]
pub(crate) enum Operation {
    Order {
        lines: Vec<(usize, u32)>,
    },
    Wish {
        pool: usize,
        quantity: u32,
    },
    Unwish {
        pool: usize,
    },
    ClearWishes,
    OrderWishes,
    Join {
        pool: usize,
        quantity: u32,
    },
    /// A buyer who is already waiting joins the same waitlist again.
    JoinAgain,
    /// A buyer leaves the waitlist. One of the newest entries is picked.
    Leave,
    Cancel,
    CancelByStaff,
    Captured {
        name: u8,
        off: i64,
    },
    /// The buyer selects a payment method.
    Choose,
    /// The buyer confirms the payment. `off` is the difference from the correct amount.
    Begin {
        off: i64,
    },
    Declined {
        is_final: bool,
    },
    Unknown,
    /// The provider reports that it refunded a capture.
    GaveBack {
        name: u8,
    },
    Refund {
        restock: bool,
    },
    Outside,
    Ship,
    Deliver,
    Confirm,
    Return,
    Receive {
        restock: bool,
    },
    /// Advances an order to its next status, from payment up to the receipt of its return.
    Onward {
        restock: bool,
    },
    Adjust {
        pool: usize,
        adjustment: Adjustment,
        quantity: u64,
    },
    Allot {
        pool: usize,
        allotment: Allotment,
        quantity: u64,
    },
    Pause {
        pool: usize,
    },
    Resume {
        pool: usize,
    },
    Close {
        pool: usize,
    },
    SetStatus {
        discontinued: bool,
    },
    Tick,
    /// An operation on a user account.
    Account(Personal),
    /// The feature level goes up to 2.
    Raise {
        is_new_cluster: bool,
    },
    /// An operation that was added in feature level 2.
    Correction(Correction),
    /// An operation that was added in feature level 3.
    Plan(Plan),
    /// An operation that was added in feature level 4.
    Mixed(Mixed),
}

#[derive(Clone, Debug)]
pub(crate) struct Step {
    pub(crate) wait_ms: i64,
    pub(crate) customer: u128,
    /// Selects one of the existing orders, counting back from the newest.
    pub(crate) order: u128,
    pub(crate) key: Option<(u8, u8)>,
    pub(crate) operation: Operation,
}

fn shop_operation() -> impl Strategy<Value = Operation> {
    let lines = prop::collection::vec((0..3usize, 0..=2u32), 1..=2)
        .prop_map(|lines| Operation::Order { lines });
    let one_unit = (0..3usize).prop_map(|pool| Operation::Order { lines: vec![(pool, 1)] });
    let adjustment = prop_oneof![
        Just(Adjustment::In),
        Just(Adjustment::Out),
        Just(Adjustment::Scrap),
        Just(Adjustment::Unscrap),
    ];
    let adjust = (0..3usize, adjustment, 1..=2u64)
        .prop_map(|(pool, adjustment, quantity)| Operation::Adjust { pool, adjustment, quantity });
    let allotment = prop_oneof![
        Just(Allotment::UpFromGeneral),
        Just(Allotment::UpFromNew),
        Just(Allotment::Down),
    ];
    let allot = (1..3usize, allotment, 1..=2u64)
        .prop_map(|(pool, allotment, quantity)| Operation::Allot { pool, allotment, quantity });
    let off = prop_oneof![8 => Just(0i64), 1 => Just(1), 1 => Just(-1)];
    prop_oneof![
        38 => one_unit,
        6 => lines,
        12 => (0..3usize, 0..=2u32).prop_map(|(pool, quantity)| Operation::Wish { pool, quantity }),
        1 => (0..3usize).prop_map(|pool| Operation::Unwish { pool }),
        1 => Just(Operation::ClearWishes),
        8 => Just(Operation::OrderWishes),
        22 => (0..3usize, 0..=2u32).prop_map(|(pool, quantity)| Operation::Join { pool, quantity }),
        3 => Just(Operation::JoinAgain),
        2 => Just(Operation::Leave),
        5 => Just(Operation::Cancel),
        1 => Just(Operation::CancelByStaff),
        10 => (0..2u8, off).prop_map(|(name, off)| Operation::Captured { name, off }),
        6 => Just(Operation::Choose),
        6 => prop_oneof![6 => Just(0i64), 1 => Just(1)].prop_map(|off| Operation::Begin { off }),
        4 => any::<bool>().prop_map(|is_final| Operation::Declined { is_final }),
        1 => Just(Operation::Unknown),
        2 => (0..2u8).prop_map(|name| Operation::GaveBack { name }),
        2 => any::<bool>().prop_map(|restock| Operation::Refund { restock }),
        2 => Just(Operation::Outside),
        2 => Just(Operation::Ship),
        2 => Just(Operation::Deliver),
        1 => Just(Operation::Confirm),
        2 => Just(Operation::Return),
        2 => any::<bool>().prop_map(|restock| Operation::Receive { restock }),
        26 => any::<bool>().prop_map(|restock| Operation::Onward { restock }),
        3 => adjust,
        2 => allot,
        1 => (1..3usize).prop_map(|pool| Operation::Pause { pool }),
        3 => (1..3usize).prop_map(|pool| Operation::Resume { pool }),
        1 => (1..3usize).prop_map(|pool| Operation::Close { pool }),
        1 => Just(Operation::SetStatus { discontinued: true }),
        3 => Just(Operation::SetStatus { discontinued: false }),
        3 => Just(Operation::Tick),
    ]
}

fn step(operation: impl Strategy<Value = Operation>) -> impl Strategy<Value = Step> {
    let wait_ms = prop_oneof![
        24 => Just(0i64),
        6 => Just(1_000),
        2 => Just(MINUTE - 1),
        2 => Just(MINUTE),
        1 => Just(PAY_WITHIN),
        1 => Just(DAY),
    ];
    let key = prop_oneof![2 => Just(None), 1 => (0..4u8, 0..8u8).prop_map(|(name, body)| {
        Some((name, u8::from(body == 0)))
    })];
    (wait_ms, 1..=4u128, 0..4u128, key, operation).prop_map(
        |(wait_ms, customer, order, key, operation)| Step {
            wait_ms,
            customer,
            order,
            key,
            operation,
        },
    )
}

/// Generates histories without account operations.
pub(crate) fn shop_steps() -> impl Strategy<Value = Vec<Step>> {
    prop::collection::vec(step(shop_operation()), 1..60)
}

pub(crate) fn steps() -> impl Strategy<Value = Vec<Step>> {
    let operation = prop_oneof![shop_operation(), personal().prop_map(Operation::Account)];
    prop::collection::vec(step(operation), 1..60)
}

/// Generates histories in which a few orders reach late statuses and are corrected. The feature
/// level is raised to 2 at the start, or after some steps.
pub(crate) fn level_2_steps() -> impl Strategy<Value = Vec<Step>> {
    let operation = || {
        let lines = prop::collection::vec((0..POOLS.len(), 1..=2u32), 1..=3);
        prop_oneof![
            1 => lines.prop_map(|lines| Operation::Order { lines }),
            2 => Just(Operation::Order { lines: vec![(0, 1), (3, 1)] }),
            3 => shop_operation(),
            6 => any::<bool>().prop_map(|restock| Operation::Onward { restock }),
            9 => correction().prop_map(Operation::Correction),
        ]
    };
    let some = |count| prop::collection::vec(step(operation()), count);
    let raise = step(any::<bool>().prop_map(|is_new_cluster| Operation::Raise { is_new_cluster }));
    let terms = prop::collection::vec(step(terms().prop_map(Operation::Correction)), 0..4);
    (prop_oneof![some(0..1), some(1..20)], raise, terms, some(10..50)).prop_map(
        |(before, raise, terms, after)| {
            // With idempotency keys, most of these commands would only be replays.
            let without_key = |step| Step { key: None, ..step };
            before.into_iter().chain([raise]).chain(terms).chain(after).map(without_key).collect()
        },
    )
}

/// Generates histories in which staff change the terms of waitlists and orders. The feature level
/// is raised to 3 at the start, or after some steps at level 2. All customers but the last have
/// accounts.
pub(crate) fn level_3_steps() -> impl Strategy<Value = Vec<Step>> {
    let operation = || {
        let lines = prop::collection::vec((0..POOLS.len(), 1..=2u32), 1..=2);
        prop_oneof![
            3 => lines.prop_map(|lines| Operation::Order { lines }),
            4 => (1..3usize, 1..=2u32).prop_map(|(pool, quantity)| Operation::Join { pool, quantity }),
            3 => shop_operation(),
            5 => any::<bool>().prop_map(|restock| Operation::Onward { restock }),
            4 => correction().prop_map(Operation::Correction),
            8 => plan().prop_map(Operation::Plan),
        ]
    };
    let some = |count| prop::collection::vec(step(operation()), count);
    let terms = prop::collection::vec(step(terms().prop_map(Operation::Correction)), 0..3);
    (terms, prop_oneof![some(0..1), some(1..20)], some(10..50)).prop_map(
        |(terms, before, after)| {
            let at_once =
                |operation| Step { wait_ms: 0, customer: 1, order: 0, key: None, operation };
            let accounts =
                (1..=3).flat_map(|user| [Personal::next(user); Personal::STEPS_TO_SIGN_UP]);
            let start = accounts
                .map(Operation::Account)
                .chain([Operation::Raise { is_new_cluster: false }]);
            let steps = start.map(at_once).chain(terms).chain(before);
            // The last customer takes the units of the first sale, and the others wait for them.
            let crowd = (1..=4).rev().map(|customer| {
                let order = Operation::Order { lines: vec![(1, 2)] };
                let join = Operation::Join { pool: 1, quantity: 2 };
                Step { customer, ..at_once(if customer == 4 { order } else { join }) }
            });
            let steps =
                steps.chain([at_once(Operation::Plan(Plan::Raise))]).chain(crowd).chain(after);
            steps.map(|step| Step { key: None, ..step }).collect()
        },
    )
}

/// Generates histories with orders for tickets and parcels, bank transfers and withdrawals. The
/// feature level is raised to 4 at the start, or after some steps at level 3. All customers but the
/// last have accounts.
pub(crate) fn level_4_steps() -> impl Strategy<Value = Vec<Step>> {
    let operation = || {
        let lines = (0..3usize, 1..=2u32, 0..=2u32).prop_map(|(pool, tickets, shirts)| {
            let lines = [(pool, tickets), (3, shirts)].into_iter().filter(|line| line.1 > 0);
            Operation::Order { lines: lines.collect() }
        });
        prop_oneof![
            5 => lines,
            2 => shop_operation(),
            7 => any::<bool>().prop_map(|restock| Operation::Onward { restock }),
            4 => correction().prop_map(Operation::Correction),
            2 => plan().prop_map(Operation::Plan),
            10 => mixed().prop_map(Operation::Mixed),
        ]
    };
    let some = |count| prop::collection::vec(step(operation()), count);
    let terms = [0.7, 0.3, 0.8].map(prop::bool::weighted);
    (terms, prop_oneof![some(0..1), some(1..20)], some(10..50)).prop_map(
        |([no_shipping, is_final, withdrawal], before, after)| {
            let step = |operation| Step { wait_ms: 1, customer: 1, order: 0, key: None, operation };
            let accounts =
                (1..=3).flat_map(|user| [Personal::next(user); Personal::STEPS_TO_SIGN_UP]);
            let is_second = false;
            let is_free = false;
            let wait_days = None;
            let start = accounts.map(Operation::Account).chain([
                Operation::Raise { is_new_cluster: false },
                Operation::Plan(Plan::Raise),
                Operation::Correction(Correction::Terms {
                    is_second,
                    is_free,
                    no_shipping,
                    is_final,
                    wait_days,
                }),
                Operation::Allot { pool: 1, allotment: Allotment::UpFromNew, quantity: 4 },
                // The time to pay is long enough for a reminder to be sent.
                Operation::Plan(Plan::Settings {
                    pay_within: 2_000,
                    return_days: 1,
                    line_mails: true,
                }),
            ]);
            let raise = [Mixed::Raise, Mixed::Offer { withdrawal }].map(Operation::Mixed).map(step);
            let steps = start.map(step).chain(before).chain(raise).chain(after);
            steps.map(|step| Step { key: None, ..step }).collect()
        },
    )
}

/// A command of a history, when it was proposed, and what was decided.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Entry {
    pub(crate) command: Command,
    pub(crate) now: Millis,
    pub(crate) decision: Decided,
}

/// The state of a history while it runs.
pub(crate) struct Run {
    pub(crate) memory: Memory,
    pub(crate) entries: Vec<Entry>,
    pub(crate) now: i64,
    pub(crate) orders: u128,
    pub(crate) places: u128,
    mails: u128,
}

impl Run {
    pub(crate) fn new() -> Self {
        let memory = Memory::new();
        let entries = Vec::new();
        let mut run = Self { memory, entries, now: 0, orders: 0, places: 0, mails: 0 };
        run.staff(Action::ProductCreate(ProductCreate {
            waitlist: true,
            ..product_of(PRODUCT, 5)
        }));
        run.staff(Action::SaleCreate(SaleCreate {
            per_customer_limit: 2,
            pay_within_ms: Some(MINUTE),
            waitlist: true,
            ..sale_of(SALE, 2)
        }));
        run.staff(Action::SaleCreate(SaleCreate {
            opens_at: Millis::new(1_000),
            closes_at: Some(Millis::new(60 * MINUTE)),
            pay_within_ms: Some(2 * MINUTE),
            waitlist: true,
            price: Some(won(PRICE - 100)),
            ..sale_of(SECOND_SALE, 1)
        }));
        let price = won(PRICE / 2);
        run.staff(Action::ProductCreate(ProductCreate { price, ..product_of(SECOND_PRODUCT, 8) }));
        run
    }

    pub(crate) fn of(steps: &[Step]) -> Self {
        let mut run = Self::new();
        for step in steps {
            run.step(step);
        }
        run
    }

    fn staff(&mut self, action: Action) {
        self.propose(Command::new(STAFF, action));
    }

    pub(crate) fn propose(&mut self, command: Command) -> &Decided {
        let now = Millis::new(self.now);
        let decision = self.memory.step(&command, now);
        self.entries.push(Entry { command, now, decision });
        &self.entries.last().unwrap().decision
    }

    pub(crate) fn step(&mut self, step: &Step) -> &Decided {
        self.now += step.wait_ms;
        let command = self.command(step);
        self.propose(command)
    }

    pub(crate) fn command(&mut self, step: &Step) -> Command {
        let (id, owner) = self.pick(step.order);
        let sale = |pool: usize| SaleId::new(u128::try_from(pool).unwrap());
        let buyer = acting(&self.memory, step.customer);
        // Customer 4 acts on the picked order even if it belongs to somebody else.
        let owner = if step.customer == 4 { buyer } else { owner };
        let (actor, action) = match &self.onward(&step.operation, id) {
            Operation::Order { lines } => {
                self.orders += 1;
                let lines: Vec<_> =
                    lines.iter().map(|(pool, quantity)| (POOLS[*pool], *quantity)).collect();
                (buyer, order_of(self.orders, &lines))
            }
            Operation::Wish { pool, quantity } => (buyer, wish(POOLS[*pool], *quantity)),
            Operation::Unwish { pool } => {
                (buyer, Action::WishlistRemove(WishlistRemove { target: POOLS[*pool] }))
            }
            Operation::ClearWishes => (buyer, Action::WishlistClear(WishlistClear)),
            Operation::OrderWishes => {
                self.orders += 1;
                (buyer, order_wishes(self.orders))
            }
            Operation::Join { pool, quantity } => {
                self.places += 1;
                (buyer, join(self.places, POOLS[*pool], *quantity))
            }
            Operation::JoinAgain => {
                let waiting = self.memory.all::<WaitlistEntry>().filter(|entry| entry.is_waiting());
                let (owner, pool) = waiting.last().map_or((buyer, S), |entry| {
                    (acting(&self.memory, entry.customer.get()), entry.pool)
                });
                self.places += 1;
                (owner, join(self.places, pool, 1))
            }
            Operation::Leave => {
                let place = self.places.saturating_sub(step.order).max(1);
                let entry = self.memory.get::<WaitlistEntry>(WaitlistEntryId::new(place));
                let owner = entry.map_or(buyer, |row| acting(&self.memory, row.customer.get()));
                (if step.customer == 4 { buyer } else { owner }, leave(place))
            }
            Operation::Cancel => (owner, Action::OrderCancel(OrderCancel { id })),
            Operation::CancelByStaff => (SUPPORT, Action::OrderCancel(OrderCancel { id })),
            Operation::Captured { name, off } => {
                let total = self.memory.order(id).map_or(PRICE, |order| order.total);
                (Actor::Node, captured(id.get(), &format!("cap_{name}"), total + off))
            }
            Operation::Choose => (owner, pay_with(id.get(), Provider::Sandbox)),
            Operation::Begin { off } => {
                let total = self.memory.order(id).map_or(PRICE, |order| order.total);
                (owner, begin(id.get(), total + off))
            }
            Operation::Declined { is_final } => {
                let attempt = self.memory.order(id).map_or(0, |order| order.payment.attempt);
                let code = "card_declined".into();
                let is_final = *is_final;
                (Actor::Node, said(id.get(), Settlement::Declined { attempt, code, is_final }))
            }
            Operation::Unknown => (Actor::Node, said(id.get(), Settlement::Unknown { attempt: 1 })),
            Operation::GaveBack { name } => {
                let provider_ref = format!("cap_{name}");
                (Actor::Node, said(id.get(), Settlement::Refunded { provider_ref }))
            }
            Operation::Refund { restock } => (STAFF, refund(id.get(), *restock)),
            Operation::Outside => (SUPPORT, paid_outside(id.get())),
            Operation::Ship => {
                (STAFF, Action::OrderShip(OrderShip { id, tracking_no: None, carrier: None }))
            }
            Operation::Deliver => (STAFF, Action::OrderDeliver(OrderDeliver { id })),
            Operation::Confirm => (owner, Action::OrderConfirm(OrderConfirm { id })),
            Operation::Return => (owner, Action::OrderReturn(OrderReturn { id })),
            Operation::Receive { restock } => (
                STAFF,
                Action::ReturnReceive(ReturnReceive {
                    id,
                    restock: *restock,
                    extra: ReturnReceiveExtra::default(),
                }),
            ),
            Operation::Adjust { pool, adjustment, quantity } => {
                let pool = POOLS[*pool];
                let adjustment = *adjustment;
                let quantity = *quantity;
                let ask = StockAdjust { pool, adjustment, quantity, note: None };
                (STAFF, Action::StockAdjust(ask))
            }
            Operation::Allot { pool, allotment, quantity } => {
                let allotment = *allotment;
                let quantity = *quantity;
                let ask = SaleAllot { id: sale(*pool), allotment, quantity, note: None };
                (STAFF, Action::SaleAllot(ask))
            }
            Operation::Pause { pool } => (STAFF, pause(sale(*pool))),
            Operation::Resume { pool } => (STAFF, resume(sale(*pool))),
            Operation::Close { pool } => (STAFF, close(sale(*pool))),
            Operation::SetStatus { discontinued } => (STAFF, self.set_status(*discontinued)),
            Operation::Account(operation) => {
                self.mails += 1;
                asked(&self.memory, *operation, self.mails)
            }
            Operation::Raise { is_new_cluster } => {
                (if *is_new_cluster { CLUSTER } else { ADMIN }, raise_to(2))
            }
            Operation::Plan(plan) => self.plan(plan, step),
            Operation::Mixed(mixed) => self.mixed(mixed, step),
            Operation::Correction(correction) => self.correction(correction, step),
            Operation::Tick | Operation::Onward { .. } => (Actor::Node, Action::Tick(Tick)),
        };
        let receipt = match (actor, step.key) {
            (Actor::User { .. } | Actor::Session { .. } | Actor::Anyone, Some((name, body))) => {
                let mut key = key(name, body);
                let id = actor.user().map_or(0, UserId::get);
                key.scope.0[0] = u8::try_from(id % 251).unwrap();
                key.scope.0[1] = u8::try_from(action.name().len()).unwrap();
                Some(key)
            }
            _ => None,
        };
        Command { actor, receipt, newcomer: None, if_version: None, action }
    }

    fn onward(&self, operation: &Operation, id: OrderId) -> Operation {
        let Operation::Onward { restock } = operation else { return operation.clone() };
        match self.memory.order(id).map(|order| order.status) {
            Some(Status::PaymentPending) => Operation::Captured { name: 0, off: 0 },
            Some(Status::Paid) => Operation::Ship,
            Some(Status::Shipping) => Operation::Deliver,
            Some(Status::Delivered) => Operation::Return,
            Some(Status::ReturnRequested) => Operation::Receive { restock: *restock },
            _ => Operation::Tick,
        }
    }

    /// Returns one of the newest orders and its owner, or a nonexistent order if there are none.
    fn pick(&self, place: u128) -> (OrderId, Actor) {
        let orders: Vec<_> = self.memory.orders().map(|row| (row.id, row.customer)).collect();
        let place = usize::try_from(place).unwrap() % orders.len().max(1);
        orders
            .iter()
            .rev()
            .nth(place)
            .map_or((oid(1), customer(1)), |(id, owner)| (*id, acting(&self.memory, owner.get())))
    }

    pub(crate) fn set_status(&self, discontinued: bool) -> Action {
        let if_version = self.memory.product(PRODUCT).unwrap().row.version;
        Action::ProductSetStatus(ProductSetStatus { id: PRODUCT, if_version, discontinued })
    }
}
