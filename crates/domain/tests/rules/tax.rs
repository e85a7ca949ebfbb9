//! The tax of one order, over random changes of country, exchanges and refunds.

use std::cell::RefCell;
use std::collections::BTreeMap;

use firstcome_domain::command::*;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::facts::RefundStatus;
use firstcome_domain::revenue::Revenue;
use firstcome_domain::shop::{Profile, ShippingRule};
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::{CountryCode, Sealed};
use firstcome_domain::{ProductId, UserId, View as _};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::TestRunner;

use crate::payment_facts::{charge, report, retry};
use crate::properties::{Verdict, config, enough};
use crate::shop::*;

/// Each country with its shipping fee, and its own tax rate if it has one.
const COUNTRIES: [(&str, i64, Option<u16>); 4] =
    [("DE", 490, None), ("FR", 991, None), ("CH", 1_490, Some(0)), ("DK", 0, Some(2_500))];
const SHOP_RATE: u16 = 1_900;
/// A shoe with two sizes, a book, a ticket.
const BOUGHT: [u128; 3] = [41, 2, 3];

/// The price, tax rate and quantity of each product in `BOUGHT`.
type Goods = [(i64, u16, u32); 3];

#[derive(Clone, Copy, Debug)]
enum Act {
    Move(usize),
    Exchange(u32),
    RefundUnit(usize),
    /// Refunds this many thousandths of the total.
    RefundAmount(i64),
    /// Changes the tax rates of the shop, the products and the countries.
    NewRates,
}

fn pool(id: u128) -> PoolId {
    PoolId::Product(ProductId::new(id))
}

fn ship_to(country: usize) -> ShipTo {
    let sealed = Sealed(vec![u8::try_from(country).unwrap(); 40]);
    ShipTo::sent(sealed, CountryCode::new(COUNTRIES[country].0))
}

fn set_rules(shop: &mut Shop, rate: impl Fn(Option<u16>) -> Option<u16>) {
    let rule = |(code, fee, _)| ShippingRule {
        countries: vec![CountryCode::new(code)],
        fee: won(fee),
        free_from: None,
    };
    let profile = Profile {
        shipping: COUNTRIES.map(rule).into(),
        shipping_tax: COUNTRIES.map(|it| rate(it.2)).into(),
        tax_basis_points: rate(Some(SHOP_RATE)),
        ..Profile::default()
    };
    let if_version = shop.memory.shop().row.version;
    shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version, profile }));
}

fn ordered(goods: Goods, country: usize) -> Shop {
    let mut shop = Shop::empty();
    set_rules(&mut shop, |rate| rate);
    for (id, (price, rate, _)) in (1..).zip(goods) {
        let mut product = product_of(ProductId::new(id), if id == 1 { 0 } else { 10 });
        (product.price, product.no_shipping, product.extra.tax_basis_points) =
            (won(price), id == 3, Some(rate));
        shop.done(STAFF, Action::ProductCreate(product));
    }
    shop.done(STAFF, variant_of(41, 10));
    shop.done(STAFF, variant_of(42, 10));
    let lines: Vec<_> = BOUGHT
        .into_iter()
        .zip(goods)
        .map(|(id, it)| (pool(id), it.2))
        .filter(|it| it.1 > 0)
        .collect();
    let Action::OrderCreate(order) = order_of(1, &lines) else { panic!("an order") };
    shop.done(
        customer(1),
        Action::OrderCreate(OrderCreate { address: Some(ship_to(country)), ..order }),
    );
    shop
}

/// Computes the tax as docs/reference/sale-rules.md describes it. The shipping fee is divided among
/// the rates one cent at a time.
fn expected(goods: Goods, country: usize) -> i64 {
    let (_, fee, own) = COUNTRIES[country];
    let mut gross = BTreeMap::<u16, i64>::new();
    for (price, rate, quantity) in &goods[..2] {
        *gross.entry(own.unwrap_or(*rate)).or_default() += price * i64::from(*quantity);
    }
    let weights = gross.clone();
    let shipped = gross.values().sum::<i64>();
    let mut parts = BTreeMap::<u16, i64>::new();
    for _ in 0..fee {
        let owed =
            |rate: &&u16| (weights[*rate] * fee - parts.get(*rate).unwrap_or(&0) * shipped, **rate);
        let rate = weights.keys().max_by_key(owed).filter(|_| shipped > 0).copied();
        *parts.entry(rate.or(own).unwrap_or(SHOP_RATE)).or_default() += 1;
    }
    for (rate, amount) in
        parts.into_iter().chain([(goods[2].1, goods[2].0 * i64::from(goods[2].2))])
    {
        *gross.entry(rate).or_default() += amount;
    }
    gross.into_iter().map(|(rate, gross)| included(gross, rate)).sum()
}

fn included(gross: i64, rate: u16) -> i64 {
    (2 * gross * i64::from(rate) + 10_000 + i64::from(rate)) / (2 * (10_000 + i64::from(rate)))
}

fn refund_taxes(order: &Order) -> Vec<i64> {
    order.payment.extra.refunds.iter().map(|it| order.refund_tax(it.id)).collect()
}

fn action(order: &Order, act: Act) -> Option<Action> {
    let id = order.id;
    let whole = OrderRefund::whole(order.id);
    Some(match act {
        Act::Move(country) => Action::OrderAddressSet(OrderAddressSet {
            id,
            customer: UserId::new(1),
            address: ship_to(country),
            previous: None,
        }),
        Act::Exchange(quantity) => Action::OrderExchange(OrderExchange {
            id,
            from: pool(41),
            to: pool(42),
            quantity,
            extra: SupplyExtra::default(),
        }),
        Act::RefundUnit(at) => {
            let target = order.lines[at % order.lines.len()].pool;
            Action::OrderRefund(OrderRefund {
                lines: vec![RequestedLine { target, quantity: 1 }],
                ..whole
            })
        }
        Act::RefundAmount(part) => Action::OrderRefund(OrderRefund {
            amount: Some(1 + order.total * part / 1_000),
            ..whole
        }),
        Act::NewRates => return None,
    })
}

fn history(
    goods: Goods,
    countries: &[usize],
    acts: &[Act],
    met: &mut BTreeMap<&str, u32>,
) -> Verdict {
    let mut shop = ordered(goods, countries[0]);
    for country in countries {
        let moved = action(&shop.row(1), Act::Move(*country)).unwrap();
        shop.done(customer(1), moved);
        prop_assert_eq!((shop.row(1).tax(), shop.row(1).net_tax()), (expected(goods, *country), 0));
    }
    let mut paid = shop.pay(1);
    let mut taxes = Vec::new();
    for act in acts {
        let Some(action) = action(&shop.row(1), *act) else {
            set_rules(&mut shop, |_| Some(333));
            continue;
        };
        let name = action.name();
        *met.entry(name).or_default() += u32::from(shop.code(ADMIN, action) == "done");
        let order = shop.row(1);
        if matches!(act, Act::Move(_)) && order.tax_shares() != paid.tax_shares() {
            (paid, taxes) = (order.clone(), Vec::new());
        }
        prop_assert_eq!(order.tax_shares(), paid.tax_shares());
        let now = refund_taxes(&order);
        prop_assert!(now.starts_with(&taxes), "earlier refunds keep their tax: {taxes:?}, {now:?}");
        for (refund, tax) in order.payment.extra.refunds.iter().zip(&now) {
            // Each of up to four tax rates is rounded separately.
            prop_assert!(
                (0..=included(refund.amount, 2_500) + 4).contains(tax),
                "{tax} of {refund:?}"
            );
        }
        prop_assert!(now.iter().sum::<i64>() <= paid.tax());
        taxes = now;
    }
    if shop.row(1).status == Status::Paid {
        shop.done(ADMIN, refund(1, true));
    }
    let taxes = refund_taxes(&shop.row(1));
    prop_assert_eq!(taxes.iter().sum::<i64>(), paid.tax(), "{:?}", taxes);
    *met.entry("three refunds").or_default() += u32::from(taxes.len() >= 3);
    let sums = shop.memory.all::<Revenue>().flat_map(|row| &row.sums).map(|it| it.2);
    let sums =
        sums.fold((0, 0, 0), |all, it| (all.0 + it.orders, all.1 + it.paid, all.2 + it.refunded));
    prop_assert_eq!(sums, (1, paid.total, paid.total));
    Ok(())
}

#[test]
fn refunded_tax_never_exceeds_the_tax_charged_and_equals_it_after_a_full_refund() {
    let good = |free, least| {
        let price = prop_oneof![free => Just(0), 3 => 1..=30_i64, 6 => 1..=20_000_i64];
        (price, select(vec![0, 550, 700, 1_900]), least..=3_u32)
    };
    // The ticket keeps the order from being free.
    let goods = (good(2, 1), good(2, 0), (1..=5_000_i64, select(vec![0, 700]), 1..=2_u32));
    let act = prop_oneof![
        2 => (0..4_usize).prop_map(Act::Move),
        2 => (1..=2_u32).prop_map(Act::Exchange),
        4 => (0..4_usize).prop_map(Act::RefundUnit),
        4 => (0..400_i64).prop_map(Act::RefundAmount),
        1 => Just(Act::NewRates),
    ];
    let all = (goods, prop::collection::vec(0..4_usize, 1..4), prop::collection::vec(act, 0..12));
    let met = RefCell::default();
    let run = |(goods, countries, acts): ((_, _, _), Vec<_>, Vec<_>)| {
        history(goods.into(), &countries, &acts, &mut met.borrow_mut())
    };
    TestRunner::new(config()).run(&all, run).unwrap();
    enough(
        &met.borrow(),
        &[
            ("OrderExchange", 30),
            ("OrderAddressSet", 30),
            ("OrderRefund", 300),
            ("three refunds", 60),
        ],
    );
}

#[test]
fn refunding_a_unit_uses_its_tax_rate_and_refunding_an_amount_splits_it_across_tax_rates() {
    let mut shop = ordered([(11_900, 1_900, 1), (10_700, 700, 1), (10_000, 0, 1)], 0);
    let order = shop.pay(1);
    // The shipping fee of 490 is split into 258 taxed at 19% and 232 taxed at 7%.
    assert_eq!(order.tax(), 1_941 + 715);
    shop.done(ADMIN, action(&order, Act::RefundUnit(1)).unwrap());
    shop.done(
        ADMIN,
        Action::OrderRefund(OrderRefund { amount: Some(11_195), ..OrderRefund::whole(order.id) }),
    );
    assert_eq!(refund_taxes(&shop.row(1)), [700, 971 + 8]);
    assert_eq!(shop.row(1).refunded_tax(), 0, "the provider has confirmed nothing");
}

#[test]
fn tax_counts_as_refunded_only_once_when_a_refund_fails_and_is_retried() {
    let mut shop = Shop::empty();
    let mut product = product_of(PRODUCT, 1);
    product.extra.tax_basis_points = Some(2_500);
    shop.done(STAFF, Action::ProductCreate(product));
    shop.order(1, P, 1);
    shop.done(customer(1), pay_with(1, Provider::Stripe));
    shop.done(
        Actor::Node,
        said(1, Settlement::Created { reference: "pi_1".into(), client_secret: None }),
    );
    let hear = |shop: &mut Shop, refunds: &[(&str, i64, RefundStatus)]| {
        let order = order_in(
            shop.done(Actor::Node, report(1, ProviderReport::Charges(vec![charge(refunds)]))),
        );
        (order.refunded_tax(), order.net_tax())
    };
    assert_eq!(hear(&mut shop, &[]), (0, 200));
    shop.done(ADMIN, refund(1, true));
    let failed = ("re_1", PRICE, RefundStatus::Failed);
    assert_eq!(hear(&mut shop, &[("re_1", PRICE, RefundStatus::Succeeded)]), (200, 0));
    assert_eq!(hear(&mut shop, &[failed]), (0, 200));
    shop.done(SUPPORT, retry());
    assert_eq!(hear(&mut shop, &[failed, ("re_2", PRICE, RefundStatus::Succeeded)]), (200, 0));
}
