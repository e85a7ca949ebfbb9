//! The country whose tax applies to an order, and in which its money is booked.

use std::collections::BTreeMap;

use firstcome_domain::UserId;
use firstcome_domain::command::*;
use firstcome_domain::order::Order;
use firstcome_domain::order::row::ShippingFee;
use firstcome_domain::revenue::Transaction;
use firstcome_domain::shop::{Profile, ShippingRule};
use firstcome_domain::value::{CountryCode, Sealed};

use crate::shop::*;

const FEE: i64 = 500;
const FREE_FROM: i64 = 5_000;

fn country(code: &str) -> CountryCode {
    CountryCode::new(code).unwrap()
}

/// A German shop with a rate of 19%. Of the countries that it ships to, only Denmark has its own rate.
fn profile() -> Profile {
    let rule = |code| ShippingRule {
        countries: vec![Some(country(code))],
        fee: won(FEE),
        free_from: Some(FREE_FROM),
    };
    Profile {
        country: Some(country("DE")),
        tax_basis_points: Some(1_900),
        shipping: ["DE", "FR", "DK"].map(rule).into(),
        shipping_tax: vec![None, None, Some(2_500)],
        ..Profile::default()
    }
}

fn shop_with(profile: Profile) -> Shop {
    let mut shop = Shop::with_product();
    shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
    shop
}

fn address_in(code: &str) -> ShipTo {
    ShipTo::SentTo(Sealed(code.repeat(20).into_bytes()), country(code))
}

fn order_to(shop: &mut Shop, code: &str) -> Order {
    let Action::OrderCreate(order) = order_of(1, &[(P, 1)]) else { panic!("an order") };
    let order = OrderCreate { address: Some(address_in(code)), ..order };
    order_in(shop.done(customer(1), Action::OrderCreate(order)))
}

fn move_to(shop: &mut Shop, code: &str) {
    let address = address_in(code);
    let change = OrderAddressSet { id: oid(1), customer: UserId::new(1), address, previous: None };
    shop.done(customer(1), Action::OrderAddressSet(change));
}

fn transfer(shop: &mut Shop, amount: i64) {
    let transfer = TransferAdd {
        order: oid(1),
        amount,
        received_at: None,
        reference: None,
        reinstate_as: None,
        extra: SupplyExtra::default(),
    };
    shop.done(ADMIN, Action::TransferAdd(transfer));
}

/// Returns the countries whose transactions do not cancel out, each with its sum.
fn booked(shop: &Shop) -> Vec<(CountryCode, i64)> {
    let mut sums = BTreeMap::new();
    for transaction in shop.memory.all::<Transaction>() {
        *sums.entry(transaction.tax_country.unwrap()).or_default() += transaction.amount;
    }
    sums.into_iter().filter(|(_, sum)| *sum != 0).collect()
}

#[test]
fn the_destination_is_the_tax_country_only_if_it_has_a_tax_rate_or_the_shop_has_no_home_country() {
    for (home, destination, taxed) in
        [(Some("DE"), "FR", "DE"), (Some("DE"), "DK", "DK"), (None, "FR", "FR")]
    {
        let mut shop = shop_with(Profile { country: home.map(country), ..profile() });
        assert_eq!(order_to(&mut shop, destination).extra.tax_country, Some(country(taxed)));
        shop.pay(1);
        assert_eq!(booked(&shop), [(country(taxed), PRICE + FEE)]);
    }
}

#[test]
fn a_payment_on_a_partly_paid_order_is_rebooked_to_a_new_tax_country_at_most_three_times() {
    let mut shop = shop_with(profile());
    order_to(&mut shop, "DE");
    transfer(&mut shop, 100);
    for (destination, booked_in) in [("DK", "DK"), ("DE", "DE"), ("DK", "DK"), ("DE", "DK")] {
        move_to(&mut shop, destination);
        assert_eq!(booked(&shop), [(country(booked_in), 100)]);
    }
    transfer(&mut shop, PRICE + FEE - 100);
    assert_eq!(booked(&shop), [(country("DE"), PRICE + FEE)]);
}

#[test]
fn a_shipping_fee_has_the_rate_of_its_tax_country_and_free_shipping_has_no_rate() {
    for (destination, subtotal, amount, tax_basis_points) in [
        ("FR", FREE_FROM - 1, FEE, 1_900),
        ("DK", FREE_FROM - 1, FEE, 2_500),
        ("DK", FREE_FROM, 0, 0),
    ] {
        let fee = ShippingFee::of(&profile(), Some(country(destination)), won(subtotal));
        assert_eq!(fee, Ok(ShippingFee { amount, tax_basis_points }));
    }
}

#[test]
fn from_feature_level_3_a_shipping_fee_is_taxed_at_the_rate_of_the_goods_that_it_ships() {
    for (level, expected) in
        [(Level::SECOND, &[(700, PRICE), (1_900, FEE)][..]), (Level::THIRD, &[(700, PRICE + FEE)])]
    {
        let mut shop = Shop::at(level);
        let profile = Profile { shipping_tax: Vec::new(), ..profile() };
        shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
        let mut book = product_of(PRODUCT, 1);
        book.extra.tax_basis_points = Some(700);
        shop.done(STAFF, Action::ProductCreate(book));
        let shares = order_to(&mut shop, "DE").tax_shares();
        let shares: Vec<_> = shares.iter().map(|it| (it.basis_points, it.gross)).collect();
        assert_eq!(shares, expected, "{level:?}");
    }
}

#[test]
fn only_staff_move_a_paid_order_to_another_tax_and_the_books_follow() {
    let mut shop = shop_with(profile());
    let before = order_to(&mut shop, "DE").tax();
    shop.pay(1);
    move_to(&mut shop, "FR");
    let address = address_in("DK");
    let change = OrderAddressSet { id: oid(1), customer: UserId::new(1), address, previous: None };
    let refusal = shop.refused(customer(1), Action::OrderAddressSet(change.clone()));
    assert!(format!("{refusal:?}").contains("other_tax"), "{refusal:?}");

    let after = order_in(shop.done(STAFF, Action::OrderAddressSet(change))).tax();
    let transactions = shop.memory.all::<Transaction>();
    let booked: Vec<_> =
        transactions.map(|it| (it.tax_country.unwrap(), it.amount, it.tax)).collect();
    let (total, [de, dk]) = (PRICE + FEE, ["DE", "DK"].map(country));
    assert_eq!(booked, [(de, total, before), (de, -total, -before), (dk, total, after)]);
    assert_eq!((before, after), (239, 300));
}
