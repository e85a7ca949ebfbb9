//! Shipping fees, tax and refunds of random carts in random shops, checked against an independent
//! calculation.

use std::collections::BTreeMap;

use firstcome_domain::ProductId;
use firstcome_domain::command::*;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::payment::refunds;
use firstcome_domain::product::ProductExtra;
use firstcome_domain::shop::{Profile, ShippingRule};
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::{CountryCode, Sealed};
use proptest::option::{of, weighted};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::TestRunner;

use crate::properties::{Verdict, config};
use crate::shop::*;

/// The countries that a shipping rule can name. Buyers live in the first three; `*` is the rest of
/// the world.
const COUNTRIES: [&str; 4] = ["DE", "AT", "KR", "*"];
const WORLD: usize = 3;

#[derive(Clone, Copy, Debug)]
struct Item {
    price: i64,
    quantity: u32,
    rate: Option<u16>,
    no_shipping: bool,
}

#[derive(Clone, Copy, Debug)]
struct Rule {
    fee: i64,
    /// The free-shipping threshold `free_from`, as an offset from the cart's subtotal, so that
    /// cases land on and around the threshold.
    free_gap: Option<i64>,
}

#[derive(Clone, Debug)]
struct Case {
    items: Vec<Item>,
    rules: [Rule; 3],
    /// For each country, the rule that names it.
    named_by: [Option<usize>; 4],
    rate: Option<u16>,
    country: usize,
}

fn case() -> impl Strategy<Value = Case> {
    // At 20 % and 100 %, the tax of many amounts ends in exactly a half.
    let rate = || prop_oneof![4 => select(vec![0, 700, 1_900, 2_000, 10_000]), 1 => 1..=10_000_u16];
    let price = prop_oneof![2..50_i64, 50..5_000_000_i64];
    let item = (price, 1..=3_u32, weighted(0.4, rate()), prop::bool::weighted(0.2)).prop_map(
        |(price, quantity, rate, no_shipping)| Item { price, quantity, rate, no_shipping },
    );
    let rule = (prop_oneof![1 => Just(0), 9 => 1..5_000_i64], of(select(vec![-1, 0, 1, 1, 900])))
        .prop_map(|(fee, free_gap)| Rule { fee, free_gap });
    let named_by = prop_oneof![
        1 => Just([None; 4]),
        9 => prop::array::uniform4(weighted(0.6, 0..3_usize)),
    ];
    let items = prop::collection::vec(item, 1..=4);
    let rules = prop::array::uniform3(rule);
    (items, rules, named_by, weighted(0.8, rate()), 0..WORLD).prop_map(
        |(items, rules, named_by, rate, country)| Case { items, rules, named_by, rate, country },
    )
}

fn country(at: usize) -> Option<CountryCode> {
    CountryCode::new(COUNTRIES[at])
}

fn address_in(at: usize) -> ShipTo {
    ShipTo::sent(Sealed(COUNTRIES[at].repeat(20).into_bytes()), country(at))
}

fn product_id(at: usize) -> ProductId {
    ProductId::new(at as u128 + 1)
}

/// Returns the tax included in a gross amount, rounded half up.
fn tax_in(gross: i64, rate: u16) -> i64 {
    let scaled = gross * i64::from(rate);
    let divisor = 10_000 + i64::from(rate);
    scaled / divisor + i64::from(2 * (scaled % divisor) >= divisor)
}

impl Case {
    fn subtotal(&self) -> i64 {
        self.items.iter().map(|item| item.price * i64::from(item.quantity)).sum()
    }

    /// The fee to a country; `None` if it is not served.
    fn fee(&self, country: usize) -> Option<i64> {
        if self.named_by == [None; 4] || self.items.iter().all(|item| item.no_shipping) {
            return Some(0);
        }
        let rule = self.rules[self.named_by[country].or(self.named_by[WORLD])?];
        Some(if rule.free_gap.is_some_and(|gap| gap <= 0) { 0 } else { rule.fee })
    }

    fn tax(&self, fee: i64) -> i64 {
        let of_shop = self.rate.unwrap_or(0);
        let mut by_rate = BTreeMap::from([(of_shop, fee)]);
        for item in &self.items {
            *by_rate.entry(item.rate.unwrap_or(of_shop)).or_default() +=
                item.price * i64::from(item.quantity);
        }
        by_rate.into_iter().map(|(rate, gross)| tax_in(gross, rate)).sum()
    }

    fn shop(&self) -> Shop {
        // At feature level 2, the shipping fee is taxed at the shop's rate. The `tax` module tests
        // how level 3 splits it across the items' rates.
        let mut shop = Shop::at(Level::SECOND);
        let rules = self.rules.iter().enumerate().map(|(at, rule)| ShippingRule {
            countries: (0..=WORLD)
                .filter(|it| self.named_by[*it] == Some(at))
                .map(country)
                .collect(),
            fee: won(rule.fee),
            free_from: rule.free_gap.map(|gap| self.subtotal() + gap),
        });
        let shipping = rules.filter(|rule| !rule.countries.is_empty()).collect();
        let profile = Profile { shipping, tax_basis_points: self.rate, ..Profile::default() };
        shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
        for (at, item) in self.items.iter().enumerate() {
            let product = ProductCreate {
                price: won(item.price),
                no_shipping: item.no_shipping,
                extra: ProductExtra { tax_basis_points: item.rate, ..ProductExtra::default() },
                ..product_of(product_id(at), 10)
            };
            shop.done(STAFF, Action::ProductCreate(product));
        }
        shop
    }

    fn lines(&self) -> Vec<RequestedLine> {
        let line = |(at, item): (usize, &Item)| RequestedLine {
            target: PoolId::Product(product_id(at)),
            quantity: item.quantity,
        };
        self.items.iter().enumerate().map(line).collect()
    }

    fn order(&self, address: ShipTo) -> Action {
        let lines = self.lines();
        let address = Some(address);
        Action::OrderCreate(OrderCreate {
            id: oid(1),
            lines,
            address,
            expected_total: None,
            pass: Pass::default(),
        })
    }

    fn is_priced(&self, order: &Order, fee: i64) -> Verdict {
        prop_assert_eq!(order.subtotal(), self.subtotal());
        prop_assert_eq!(order.extra.shipping.amount, fee);
        prop_assert_eq!(order.total, self.subtotal() + fee);
        prop_assert_eq!(order.tax(), self.tax(fee));
        Ok(())
    }
}

#[test]
fn an_order_total_is_its_lines_plus_the_shipping_fee_with_tax_rounded_once_per_rate() {
    let property = |case: Case| {
        let mut shop = case.shop();
        let code = shop.code(customer(1), case.order(address_in(case.country)));
        let Some(fee) = case.fee(case.country) else {
            prop_assert_eq!(code, "country_not_served");
            return Ok(());
        };
        prop_assert_eq!(code, "done");
        case.is_priced(&shop.row(1), fee)?;
        // A later change of fees and tax must not affect this order.
        let profile = Profile { tax_basis_points: Some(1), ..Profile::default() };
        shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 1, profile }));
        case.is_priced(&shop.pay(1), fee)
    };
    TestRunner::new(config()).run(&case(), property).unwrap();
}

#[test]
fn changing_the_address_recalculates_the_shipping_fee_until_the_order_is_paid() {
    let property = |(case, moves, last): (Case, Vec<usize>, usize)| {
        let mut shop = case.shop();
        shop.done(customer(1), case.order(ShipTo::Later));
        case.is_priced(&shop.row(1), 0)?;
        let move_to = |shop: &mut Shop, country| {
            let owner = shop.row(1).customer;
            let address = address_in(country);
            let set = OrderAddressSet { id: oid(1), customer: owner, address, previous: None };
            shop.code(customer(1), Action::OrderAddressSet(set))
        };
        let mut charged = None;
        for country in moves {
            let expected = if case.fee(country).is_some() { "done" } else { "country_not_served" };
            prop_assert_eq!(move_to(&mut shop, country), expected);
            charged = case.fee(country).or(charged);
            case.is_priced(&shop.row(1), charged.unwrap_or(0))?;
        }
        let Some(paid) = charged else { return Ok(()) };
        shop.pay(1);
        let expected = match case.fee(last) {
            None => "country_not_served",
            Some(fee) if fee == paid => "done",
            Some(_) => "price_changed",
        };
        prop_assert_eq!(move_to(&mut shop, last), expected);
        case.is_priced(&shop.row(1), paid)
    };
    let moves = prop::collection::vec(0..WORLD, 1..=3);
    TestRunner::new(config()).run(&(case(), moves, 0..WORLD), property).unwrap();
}

/// The ways to refund everything that is left of an order.
#[derive(Clone, Copy, Debug)]
enum Ending {
    WholeRefund,
    LastUnits,
    Cancellation,
    Return,
}

#[test]
fn a_full_refund_includes_the_shipping_fee_and_a_partial_one_does_not() {
    let property = |(case, is_partial_first, ending): (Case, bool, Ending)| {
        let Some(fee) = case.fee(case.country) else { return Ok(()) };
        let mut shop = case.shop();
        let id = oid(1);
        shop.done(customer(1), case.order(address_in(case.country)));
        shop.pay(1);
        let given_back =
            |shop: &Shop| refunds::listed(&shop.row(1)).iter().map(|it| it.amount).sum::<i64>();
        let of_units = |lines| Action::OrderRefund(OrderRefund { lines, ..OrderRefund::whole(id) });
        let mut left = case.lines();
        if is_partial_first && left.len() > 1 {
            shop.done(ADMIN, of_units(vec![left.remove(0)]));
            let Item { price, quantity, .. } = case.items[0];
            prop_assert_eq!(given_back(&shop), price * i64::from(quantity));
            prop_assert_eq!(shop.row(1).status, Status::Paid);
        }
        let (actor, action) = match ending {
            Ending::WholeRefund => (ADMIN, refund(1, true)),
            Ending::LastUnits => (ADMIN, of_units(left)),
            Ending::Cancellation => (customer(1), Action::OrderCancel(OrderCancel { id })),
            Ending::Return => {
                if shop.row(1).needs_shipping() {
                    let parcel = OrderShip { id, tracking_no: None, carrier: None };
                    shop.done(STAFF, Action::OrderShip(parcel));
                }
                shop.done(STAFF, Action::OrderDeliver(OrderDeliver { id }));
                shop.done(customer(1), Action::OrderReturn(OrderReturn { id }));
                (
                    ADMIN,
                    Action::ReturnReceive(ReturnReceive {
                        id,
                        restock: true,
                        extra: ReturnReceiveExtra::default(),
                    }),
                )
            }
        };
        shop.done(actor, action);
        prop_assert_eq!(given_back(&shop), case.subtotal() + fee);
        Ok(())
    };
    let endings =
        vec![Ending::WholeRefund, Ending::LastUnits, Ending::Cancellation, Ending::Return];
    TestRunner::new(config()).run(&(case(), any::<bool>(), select(endings)), property).unwrap();
}
