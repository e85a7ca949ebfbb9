//! Rule P9: after any sequence of transfers, reversals, refunds and withdrawals, the books add up.

use std::cell::RefCell;
use std::collections::BTreeMap;

use firstcome_domain::command::*;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::payment::balance::TransferStatus;
use firstcome_domain::payment::refunds::{refundable, refunded};
use firstcome_domain::product::ProductExtra;
use firstcome_domain::revenue::tax_sums::TaxSums;
use firstcome_domain::revenue::{Revenue, Transaction};
use firstcome_domain::shop::{Profile, ShippingRule};
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::{CountryCode, Sealed};
use firstcome_domain::{Actor, Millis, ProductId};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::TestRunner;

use crate::properties::{config, enough};
use crate::shop::*;

const BOOK: PoolId = PoolId::Product(ProductId::new(2));
/// Two lamps at 1000, a book at 333, and shipping to Germany.
const TOTAL: i64 = 2_823;

#[derive(Clone, Copy, Debug)]
enum Move {
    Order,
    Transfer(i64),
    Reinstate(i64),
    Settle(i64),
    MarkAsPaid,
    PayByCard,
    /// Reverses the transfer with this number. With an amount, corrects it to that amount instead.
    Reverse(u32, Option<i64>),
    PlaceAgain,
    Waive,
    RefundAmount(i64),
    RefundUnit(PoolId),
    Withdraw(Option<PoolId>),
    Cancel,
    SendTo(&'static str),
    Ship,
    ReceiveReturn,
    PayBack,
    Wait(i64),
}

fn moves() -> impl Strategy<Value = Move> {
    let amount = || prop_oneof![select(vec![TOTAL, TOTAL - 100, 100, 2 * TOTAL]), 1..3_500_i64];
    prop_oneof![
        4 => Just(Move::Order),
        8 => amount().prop_map(Move::Transfer),
        3 => amount().prop_map(Move::Reinstate),
        2 => amount().prop_map(Move::Settle),
        5 => (1..4_u32).prop_map(|number| Move::Reverse(number, None)),
        3 => (1..4_u32, amount()).prop_map(|(number, right)| Move::Reverse(number, Some(right))),
        1 => Just(Move::PlaceAgain),
        2 => (1..900_i64).prop_map(Move::RefundAmount),
        2 => select(vec![P, BOOK]).prop_map(Move::RefundUnit),
        2 => select(vec![None, Some(P), Some(BOOK)]).prop_map(Move::Withdraw),
        2 => select(vec!["DE", "AT"]).prop_map(Move::SendTo),
        2 => select(vec![1, 16]).prop_map(Move::Wait),
        3 => select(vec![Move::Waive, Move::PayBack]),
        4 => select(vec![Move::MarkAsPaid, Move::PayByCard, Move::Cancel, Move::Ship, Move::ReceiveReturn]),
    ]
}

/// Returns a shipping address in this country. The encrypted bytes differ by country, because the
/// rules ignore a new address with the same bytes.
fn address(country: &str) -> ShipTo {
    ShipTo::sent(Sealed(country.repeat(20).into_bytes()), CountryCode::new(country))
}

/// A shop, and a bank account that is kept from the accepted commands alone.
struct BankModel {
    shop: Shop,
    orders: u128,
    bank: i64,
}

impl BankModel {
    fn new() -> Self {
        let mut shop = Shop::empty();
        for (id, price, rate) in [(1, 1_000, 1_900), (2, 333, 700)] {
            let extra = ProductExtra { tax_basis_points: Some(rate), ..ProductExtra::default() };
            let product =
                ProductCreate { price: won(price), extra, ..product_of(ProductId::new(id), 500) };
            shop.done(STAFF, Action::ProductCreate(product));
        }
        let rule = |country, fee| ShippingRule {
            countries: vec![CountryCode::new(country)],
            fee: won(fee),
            free_from: None,
        };
        let profile = Profile {
            shipping: vec![rule("DE", 490), rule("AT", 390)],
            withdrawal: true,
            ..Profile::default()
        };
        shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
        let mut model = Self { shop, orders: 0, bank: 0 };
        model.place();
        model
    }

    /// Places the standard order for a new customer.
    fn place(&mut self) {
        self.orders += 1;
        let Action::OrderCreate(order) = order_of(self.orders, &[(P, 2), (BOOK, 1)]) else {
            panic!("an order")
        };
        let order = OrderCreate { address: Some(address("DE")), ..order };
        assert_eq!(
            order_in(self.shop.done(customer(self.orders), Action::OrderCreate(order))).total,
            TOTAL
        );
    }

    /// Returns the actor and the action for a step, and how much money it brings to the bank if it
    /// is accepted.
    fn command(&self, step: Move, row: &Order) -> (Actor, Action, i64) {
        let id = row.id;
        let order = row.id;
        let buyer = customer(row.customer.get());
        let transfer = |amount: i64, reinstate_as| {
            // Staff enter their statements in any order.
            let received_at =
                Some(Millis::new((self.shop.now - (amount + self.bank) % 3 * 20 * MINUTE).max(0)));
            let add = TransferAdd {
                order,
                amount,
                received_at,
                reference: None,
                reinstate_as,
                extra: SupplyExtra::default(),
            };
            (ADMIN, Action::TransferAdd(add), amount)
        };
        let one = |target| RequestedLine { target, quantity: 1 };
        let by_staff = |action| (ADMIN, action, 0);
        match step {
            Move::Order | Move::Wait(_) => (Actor::Node, Action::Tick(Tick), 0),
            Move::Transfer(amount) => transfer(amount, None),
            Move::Reinstate(amount) => transfer(amount, Some(oid(self.orders + 1))),
            Move::Settle(amount) => {
                let record = TransferRecord {
                    order,
                    reference: None,
                    amount: Some(amount),
                    received_at: None,
                    accept_difference: true,
                    late: true,
                };
                (ADMIN, Action::TransferRecord(record), amount)
            }
            Move::MarkAsPaid => (ADMIN, paid_outside(id.get()), row.amount_missing()),
            Move::PayByCard => {
                let is_new = row.payment.position_of("card").is_none();
                (
                    Actor::Node,
                    captured(id.get(), "card", row.total),
                    if is_new { row.total } else { 0 },
                )
            }
            Move::PlaceAgain => by_staff(Action::OrderReinstate(OrderReinstate {
                id: oid(self.orders + 1),
                expired: id,
                extra: SupplyExtra::default(),
            })),
            Move::Reverse(number, right) => {
                let mut transfers = row.payment.extra.balance.iter().flat_map(|it| &it.transfers);
                let amount = transfers.nth(number as usize - 1).map_or(0, |it| it.amount);
                let received_at =
                    right.filter(|it| it % 2 == 1).map(|_| Millis::new(self.shop.now));
                let reverse = TransferReverse { order, number, amount: right, received_at };
                (ADMIN, Action::TransferReverse(reverse), right.unwrap_or(0) - amount)
            }
            Move::Waive => by_staff(Action::TransferWaive(TransferWaive { order })),
            Move::RefundAmount(amount) => by_staff(Action::OrderRefund(OrderRefund {
                amount: Some(amount),
                ..OrderRefund::whole(id)
            })),
            Move::RefundUnit(pool) => by_staff(Action::OrderRefund(OrderRefund {
                lines: vec![one(pool)],
                ..OrderRefund::whole(id)
            })),
            Move::Withdraw(pool) => {
                let statement = OrderWithdraw {
                    id,
                    name: Sealed(vec![9; 40]),
                    lines: pool.map(one).into_iter().collect(),
                };
                (buyer, Action::OrderWithdraw(statement), 0)
            }
            Move::Cancel => by_staff(Action::OrderCancel(OrderCancel { id })),
            Move::SendTo(country) => {
                let customer = row.customer;
                (
                    buyer,
                    Action::OrderAddressSet(OrderAddressSet {
                        id,
                        customer,
                        address: address(country),
                        previous: None,
                    }),
                    0,
                )
            }
            Move::Ship => {
                by_staff(Action::OrderShip(OrderShip { id, tracking_no: None, carrier: None }))
            }
            Move::ReceiveReturn => by_staff(Action::ReturnReceive(ReturnReceive {
                id,
                restock: true,
                extra: ReturnReceiveExtra::default(),
            })),
            Move::PayBack => by_staff(Action::PaymentResolve(PaymentResolve {
                order,
                resolution: Resolution::Refunded,
                reason: Sealed(vec![1; 40]),
            })),
        }
    }

    /// Runs one step on the order that is `back` places before the newest.
    fn make(&mut self, step: Move, back: u128) {
        match step {
            Move::Order => self.place(),
            Move::Wait(minutes) => self.shop.now += minutes * MINUTE,
            _ => {}
        }
        let row = self.shop.row(self.orders.saturating_sub(back).max(1));
        let (actor, action, money) = self.command(step, &row);
        if self.shop.code(actor, action) == "done" {
            self.bank += money;
        }
        self.orders = self.shop.memory.orders().count() as u128;
    }

    /// Checks that the orders, the transactions and the tax sums agree with the modelled bank
    /// account.
    fn check(&self) -> Result<(), TestCaseError> {
        let memory = &self.shop.memory;
        let transactions = || memory.all::<Transaction>();
        let mut placed = 0;
        let mut kept = 0;
        for order in memory.orders() {
            let payment = &order.payment;
            let revenue = refundable(order);
            // A part payment is held until its order is paid or ends.
            let stays = revenue + payment.deposit();
            prop_assert_eq!(
                payment.captured(),
                stays + refunded(order) + payment.owed(),
                "{:#?}",
                order
            );
            prop_assert!(
                revenue <= order.total && (revenue == 0 || order.paid_at().is_some()),
                "{order:#?}"
            );
            (placed, kept) = (placed + payment.captured(), kept + stays);

            let own = || transactions().filter(|it| it.order == order.id);
            prop_assert_eq!(own().map(|it| it.amount).sum::<i64>(), stays, "{:#?}", order);
            // If the order's tax country has changed, its transactions under other countries must
            // net to zero at every timestamp.
            let mut abroad = BTreeMap::<Millis, i64>::new();
            for it in own().filter(|it| it.tax_country != order.extra.tax_country) {
                *abroad.entry(it.at).or_default() += it.amount;
            }
            prop_assert!(abroad.values().all(|sum| *sum == 0), "{abroad:?} {order:#?}");
            let tax_back: i64 =
                payment.extra.refunds.iter().map(|it| order.refund_tax(it.id)).sum();
            prop_assert_eq!(
                own().map(|it| it.tax).sum::<i64>(),
                order.paid_tax() - tax_back,
                "{:#?}",
                order
            );
            if order.paid_at().is_some() {
                check_receipt(order)?;
            }
        }
        prop_assert_eq!(placed, self.bank);
        let counted = memory.all::<Revenue>().flat_map(|it| &it.sums).map(|it| it.2.orders);
        prop_assert_eq!(
            counted.sum::<u64>(),
            memory.orders().filter(|it| it.paid_at().is_some()).count() as u64
        );

        let days = memory
            .all::<Revenue>()
            .flat_map(|it| &it.sums)
            .map(|(.., sums)| sums.paid - sums.refunded);
        prop_assert_eq!(days.sum::<i64>(), kept);
        let mut countries = BTreeMap::<_, (i64, i64)>::new();
        let lines = || memory.all::<TaxSums>().flat_map(|it| &it.lines);
        let booked = transactions().map(|it| (it.tax_country, it.amount, it.tax));
        for (country, gross, tax) in
            booked.chain(lines().map(|it| (it.group.country, -it.gross, -it.tax)))
        {
            let sum = countries.entry(country).or_default();
            *sum = (sum.0 + gross, sum.1 + tax);
        }
        prop_assert!(countries.values().all(|it| *it == (0, 0)), "{countries:?}");
        // The only money without a tax rate is the partial payments on unpaid orders.
        let unrated = lines()
            .filter(|it| it.group.rate.is_none())
            .fold((0, 0), |sum, it| (sum.0 + it.gross, sum.1 + it.tax));
        prop_assert_eq!(unrated, (memory.orders().map(|it| it.payment.deposit()).sum::<i64>(), 0));
        Ok(())
    }
}

/// Checks that the items and the shipping, less a waiver, are what was paid, and so are the amounts
/// at each tax rate.
fn check_receipt(order: &Order) -> Result<(), TestCaseError> {
    let paid = order.payment.captures[0].amount;
    let shares = order.paid_tax_shares();
    prop_assert_eq!(
        order.subtotal() + order.extra.shipping.amount - order.payment.waived(),
        paid,
        "{:#?}",
        order
    );
    prop_assert_eq!(shares.iter().map(|it| it.gross).sum::<i64>(), paid, "{:#?}", order);
    prop_assert_eq!(shares.iter().map(|it| it.tax).sum::<i64>(), order.paid_tax(), "{:#?}", order);
    Ok(())
}

#[test]
fn money_received_is_revenue_plus_refunds_plus_what_is_owed() {
    let met = RefCell::new(BTreeMap::new());
    let property = |history: Vec<(Move, u128)>| {
        let mut model = BankModel::new();
        for (step, back) in history {
            model.make(step, back);
            model.check()?;
        }
        for order in model.shop.memory.orders() {
            let transfers = || order.payment.extra.balance.iter().flat_map(|it| &it.transfers);
            let has = |status| transfers().any(|it| it.status == status);
            let is_abroad = |it: &Transaction| {
                it.order == order.id && it.tax_country != order.extra.tax_country
            };
            for (name, is_met) in [
                ("moved", model.shop.memory.all::<Transaction>().any(is_abroad)),
                ("waived", order.payment.waived() > 0),
                ("surplus", order.status.is_sold() && order.payment.captures.len() > 1),
                ("reversed", has(TransferStatus::Reversed) && order.status == Status::Canceled),
                ("carried over", has(TransferStatus::CarriedOver)),
                ("withdrawn", !order.extra.withdrawals.is_empty()),
                ("paid back", refunded(order) > 0),
            ] {
                *met.borrow_mut().entry(name).or_default() += u32::from(is_met);
            }
        }
        Ok(())
    };
    let histories = prop::collection::vec((moves(), select(vec![0, 0, 0, 1, 2])), 10..60);
    TestRunner::new(config()).run(&histories, property).unwrap();
    let wanted =
        ["moved", "waived", "surplus", "reversed", "carried over", "withdrawn", "paid back"];
    enough(&met.into_inner(), &wanted.map(|it| (it, 10)));
}

/// A provider's notification that changes nothing must not invalidate a form that staff have open.
#[test]
fn a_provider_lookup_does_not_change_the_order_version() {
    let BankModel { mut shop, .. } = BankModel::new();
    shop.done(Actor::Node, captured(1, "card", TOTAL));
    let version = shop.row(1).row.version;
    shop.done(Actor::Node, Action::PaymentLook(PaymentLook { order: oid(1), reason: None }));
    let order = shop.row(1);
    assert_eq!((order.payment.extra.checks.len(), order.row.version), (1, version));
}
