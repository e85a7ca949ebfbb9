//! Random histories of one sale with three variants (product sizes). `Shop` checks every invariant
//! after each command. The purchase limit is checked here, by recounting the lines of all orders.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use firstcome_domain::command::*;
use firstcome_domain::extension::ExtensionLength;
use firstcome_domain::order::{Order, Source, Status};
use firstcome_domain::stock::PoolId;
use firstcome_domain::{OrderId, ProductId, UserId};
use firstcome_testing::memory::Lookups as _;
use proptest::prelude::*;
use proptest::test_runner::{Config, TestRunner};

use crate::order_archive::{archive, retain, wait};
use crate::properties::{Verdict, config};
use crate::shop::*;

/// Each size, with its units in the sale.
const SIZES: [(u128, u64); 3] = [(41, 1), (42, 2), (43, 5)];
/// Units of each size, in and outside the sale.
const STOCK: u64 = 6;

#[derive(Clone, Debug)]
enum Operation {
    /// Sizes and quantities.
    Order(Vec<(usize, u32)>),
    Join(usize, u32),
    Cancel,
    Pay,
    /// Ships, delivers and confirms a paid order, so that it can be archived.
    Keep,
    RefundOne,
    RefundAll,
    Reinstate,
    Extend,
    Pause,
    Resume,
    SetLimit(u32),
    Close,
    /// Lets a month pass, and archives what is finished.
    Archive,
}

/// The time to wait first, a number that picks the customer or the order, and the operation.
type Step = (i64, u8, Operation);

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let line = || (0..SIZES.len(), prop_oneof![4 => Just(1), 1 => Just(2_u32)]);
    let operation = prop_oneof![
        16 => line().prop_map(|line| Operation::Order(vec![line])),
        10 => prop::collection::vec(line(), 2..=3).prop_map(Operation::Order),
        16 => (0..2_usize, 1..=2_u32).prop_map(|(size, quantity)| Operation::Join(size, quantity)),
        6 => Just(Operation::Cancel),
        12 => Just(Operation::Pay),
        4 => Just(Operation::Keep),
        4 => Just(Operation::RefundOne),
        2 => Just(Operation::RefundAll),
        6 => Just(Operation::Reinstate),
        3 => Just(Operation::Extend),
        1 => Just(Operation::Pause),
        4 => Just(Operation::Resume),
        3 => (1..=3_u32).prop_map(Operation::SetLimit),
        1 => Just(Operation::Close),
        2 => Just(Operation::Archive),
    ];
    let wait_ms = prop_oneof![8 => Just(0), 2 => Just(MINUTE / 2), 1 => Just(MINUTE)];
    prop::collection::vec((wait_ms, 0..12_u8, operation), 10..50)
}

/// The shop, and the sale's expected limit and status according to the accepted commands.
struct Run {
    shop: Shop,
    sizes: Vec<PoolId>,
    limit: u32,
    is_paused: bool,
    is_closed: bool,
    /// Every order as it was last seen, archived ones included.
    orders: BTreeMap<OrderId, Order>,
    next_id: u128,
}

impl Run {
    fn new(limit: u32) -> Self {
        let mut shop = Shop::empty();
        retain(&mut shop, Some(DAY), Some(DAY));
        shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 0)));
        for (size, _) in SIZES {
            shop.done(STAFF, variant_of(size, STOCK));
        }
        let sale = SaleCreate {
            variants: SIZES.map(|(size, units)| (ProductId::new(size), units)).to_vec(),
            per_customer_limit: limit,
            pay_within_ms: Some(MINUTE),
            waitlist: true,
            ..sale_of(SALE, 0)
        };
        shop.done(STAFF, Action::SaleCreate(sale));
        let sizes = shop.sale().extra.variants.into_iter().map(PoolId::Sale).collect();
        let orders = BTreeMap::new();
        Self { shop, sizes, limit, is_paused: false, is_closed: false, orders, next_id: 0 }
    }

    /// The units that a customer holds or owns over all sizes, and their unpaid orders.
    fn usage(&self, customer: UserId) -> (u32, usize) {
        // Once the sale is closed, archived orders no longer count.
        let counts = |order: &&Order| !self.is_closed || self.shop.memory.order(order.id).is_some();
        let own = self.orders.values().filter(|order| order.customer == customer).filter(counts);
        let is_unpaid = |order: &&Order| order.status == Status::PaymentPending;
        let live = own.clone().filter(|order| is_unpaid(order) || order.status.is_sold());
        let lines = live.flat_map(|order| &order.lines);
        let units = lines.map(|line| line.quantity - line.extra.refunded_quantity).sum();
        (units, own.filter(is_unpaid).count())
    }

    /// An order in one of these statuses, if there is one.
    fn pick(&self, number: u8, statuses: &[Status]) -> Option<Order> {
        let orders = self.shop.memory.orders().filter(|order| statuses.contains(&order.status));
        let orders: Vec<&Order> = orders.collect();
        orders.get(usize::from(number) % orders.len().max(1)).copied().cloned()
    }

    /// The command of an operation; `None` if no order suits it.
    fn command(&mut self, number: u8, operation: &Operation) -> Option<(Actor, Action)> {
        use Status::{Confirmed, Expired, Paid, PaymentPending};
        self.next_id += 1;
        let buyer = customer(1 + u128::from(number % 4));
        let new = self.next_id;
        Some(match operation {
            Operation::Order(lines) => {
                let lines: Vec<_> = lines.iter().map(|it| (self.sizes[it.0], it.1)).collect();
                (buyer, order_of(new, &lines))
            }
            Operation::Join(size, quantity) => (buyer, join(new, self.sizes[*size], *quantity)),
            Operation::Cancel => {
                let Order { id, customer: owner, .. } =
                    self.pick(number, &[PaymentPending, Paid])?;
                (customer(owner.get()), Action::OrderCancel(OrderCancel { id }))
            }
            Operation::Pay => {
                let Order { id, total, .. } = self.pick(number, &[PaymentPending])?;
                (Actor::Node, captured(id.get(), &format!("cap_{new}"), total))
            }
            Operation::Keep => {
                let Order { id, customer: owner, .. } = self.pick(number, &[Paid])?;
                let ship = OrderShip { id, tracking_no: None, carrier: None };
                self.shop.done(STAFF, Action::OrderShip(ship));
                self.shop.done(STAFF, Action::OrderDeliver(OrderDeliver { id }));
                (customer(owner.get()), Action::OrderConfirm(OrderConfirm { id }))
            }
            Operation::RefundOne => {
                let Order { id, lines, .. } = self.pick(number, &[Paid, Confirmed])?;
                let lines = vec![RequestedLine { target: lines.last()?.pool, quantity: 1 }];
                (ADMIN, Action::OrderRefund(OrderRefund { lines, ..OrderRefund::whole(id) }))
            }
            Operation::RefundAll => {
                (ADMIN, refund(self.pick(number, &[Paid, Confirmed])?.id.get(), number < 8))
            }
            Operation::Reinstate => {
                let expired = self.pick(number, &[Expired])?.id;
                (
                    SUPPORT,
                    Action::OrderReinstate(OrderReinstate {
                        expired,
                        id: oid(new),
                        extra: SupplyExtra::default(),
                    }),
                )
            }
            Operation::Extend => {
                let target = ExtensionTarget::Sale(SALE);
                let more = ExtensionLength::Add(MINUTE);
                (STAFF, Action::OrderExtend(OrderExtend { target, more }))
            }
            Operation::Pause => (STAFF, pause(SALE)),
            Operation::Resume => (STAFF, resume(SALE)),
            Operation::SetLimit(limit) => {
                let same = no_update(SALE, self.shop.sale().row.version);
                (STAFF, Action::SaleUpdate(SaleUpdate { per_customer_limit: Some(*limit), ..same }))
            }
            Operation::Close => (STAFF, close(SALE)),
            Operation::Archive => {
                wait(&mut self.shop, 31);
                archive(&mut self.shop);
                (Actor::Node, Action::Tick(Tick))
            }
        })
    }

    /// Runs a step and checks it. `seen` collects the cases that the history has reached.
    fn step(
        &mut self,
        (wait_ms, number, operation): &Step,
        seen: &mut BTreeSet<String>,
    ) -> Verdict {
        self.shop.now += wait_ms;
        let Some((actor, action)) = self.command(*number, operation) else { return Ok(()) };
        let name = action.name();
        let limit_before = self.limit;
        let code = self.shop.code(actor, action);
        seen.insert(format!("{name} {code}"));
        let before = self.orders.clone();
        self.orders.extend(self.shop.memory.orders().map(|order| (order.id, order.clone())));
        match (operation, code) {
            (Operation::Pause, "done") => self.is_paused = true,
            (Operation::Resume, "done") => self.is_paused = false,
            (Operation::Close, "done") => self.is_closed = true,
            (Operation::SetLimit(limit), "done") => self.limit = *limit,
            (Operation::Extend, "done") => self.all_holds_were_extended(&before)?,
            (Operation::Order(lines), _) => {
                self.is_right_answer(actor.user().unwrap(), lines, code)?;
            }
            _ => {}
        }
        for order in self.orders.values().filter(|order| !before.contains_key(&order.id)) {
            // Due timers run before a command that lowers the limit, so the old limit may apply.
            let limit = self.limit.max(limit_before);
            let (units, unpaid) = self.usage(order.customer);
            prop_assert!(units <= limit && unpaid <= 1, "{} units, {} unpaid", units, unpaid);
            seen.extend((order.source == Source::Waitlist).then(|| "promotion".to_owned()));
            seen.extend((order.lines.len() > 1).then(|| "several sizes".to_owned()));
        }
        let is_archived = |order: &Order| self.shop.memory.order(order.id).is_none();
        if self.orders.values().any(|order| order.status.is_sold() && is_archived(order)) {
            seen.insert("archived purchase".to_owned());
        }
        self.each_size_keeps_its_units()
    }

    /// Checks that the shop's state justifies an order's outcome `code`. Pausing, closing and the
    /// purchase limit apply to the whole sale; only the stock is per variant.
    fn is_right_answer(&self, customer: UserId, lines: &[(usize, u32)], code: &str) -> Verdict {
        if code == "done" {
            prop_assert!(!self.is_closed && !self.is_paused);
            return Ok(());
        }
        let (units, unpaid) = self.usage(customer);
        let lacks = |size: usize| {
            let wanted: u32 = lines.iter().filter(|it| it.0 == size).map(|it| it.1).sum();
            self.shop.stock(self.sizes[size]).available < wanted.into()
        };
        let has_cause = match code {
            "sale_closed" => self.is_closed,
            "sale_paused" => self.is_paused,
            "already_holding" => unpaid == 1,
            "limit_reached" => units + lines.iter().map(|it| it.1).sum::<u32>() > self.limit,
            "sold_out" => (0..SIZES.len()).any(lacks),
            _ => false,
        };
        prop_assert!(has_cause, "{} with {} units, {} unpaid", code, units, unpaid);
        Ok(())
    }

    fn all_holds_were_extended(&self, before: &BTreeMap<OrderId, Order>) -> Verdict {
        for order in before.values().filter(|order| order.status == Status::PaymentPending) {
            let pay_by = order.pay_by.unwrap();
            if pay_by.get() > self.shop.now {
                prop_assert_eq!(self.orders[&order.id].pay_by, Some(pay_by.plus(MINUTE)));
            }
        }
        Ok(())
    }

    fn each_size_keeps_its_units(&self) -> Verdict {
        for ((size, _), pool) in SIZES.into_iter().zip(&self.sizes) {
            let general = self.shop.stock(PoolId::Product(ProductId::new(size)));
            let on_sale = self.shop.stock(*pool);
            prop_assert_eq!(general.stocked() + on_sale.stocked(), STOCK);
            prop_assert!(!self.is_closed || on_sale.available == 0);
        }
        Ok(())
    }
}

#[test]
fn the_purchase_limit_holds_across_all_variants_of_a_sale_in_random_histories() {
    let seen = RefCell::new(BTreeSet::new());
    let property = |(limit, steps): (u32, Vec<Step>)| {
        let mut run = Run::new(limit);
        steps.iter().try_for_each(|step| run.step(step, &mut seen.borrow_mut()))
    };
    let config = Config { cases: config().cases.max(256), ..config() };
    TestRunner::new(config).run(&(1..=3_u32, steps()), property).unwrap();
    let seen = seen.into_inner();
    for wanted in [
        "OrderCreate already_holding",
        "OrderCreate limit_reached",
        "OrderCreate sale_closed",
        "OrderCreate sale_paused",
        "OrderCreate sold_out",
        "OrderExtend done",
        "OrderRefund done",
        "OrderReinstate done",
        "OrderReinstate limit_reached",
        "SaleUpdate done",
        "WaitlistJoin limit_reached",
        "archived purchase",
        "promotion",
        "several sizes",
    ] {
        assert!(seen.contains(wanted), "no history had {wanted:?}: {seen:?}");
    }
}
