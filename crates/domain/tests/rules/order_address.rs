//! Changing the address of an unpaid order, when the shipping fee depends on the country.

use firstcome_domain::UserId;
use firstcome_domain::command::*;
use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::order::Status;
use firstcome_domain::payment::Provider;
use firstcome_domain::settings::SettingsExtra;
use firstcome_domain::shop::{Profile, ShippingRule};
use firstcome_domain::value::{CountryCode, Sealed};

use crate::shop::*;

const FEES: [(&str, i64); 5] = [("DE", 0), ("LU", 0), ("AT", 500), ("FR", 500), ("CH", 900)];

/// Returns a shop that charges `FEES`, and whose product is free.
fn shop_at(level: Level) -> Shop {
    let mut shop = Shop::at(level);
    let rule = |(country, fee)| ShippingRule {
        countries: vec![CountryCode::new(country)],
        fee: won(fee),
        free_from: None,
    };
    let profile = Profile { shipping: FEES.map(rule).into(), ..Profile::default() };
    shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
    let product = ProductCreate { price: won(0), ..product_of(PRODUCT, 10) };
    shop.done(STAFF, Action::ProductCreate(product));
    shop
}

fn address(country: &str) -> ShipTo {
    ShipTo::sent(Sealed(country.repeat(20).into_bytes()), CountryCode::new(country))
}

/// Returns order 1, whose total is the fee of 500.
fn order_to_austria() -> OrderCreate {
    let Action::OrderCreate(order) = order_of(1, &[(P, 1)]) else { panic!("an order") };
    OrderCreate { address: Some(address("AT")), ..order }
}

fn send_to(country: &str) -> Action {
    Action::OrderAddressSet(OrderAddressSet {
        id: oid(1),
        customer: UserId::new(1),
        address: address(country),
        previous: None,
    })
}

/// Returns a shop whose order to Austria has a payment link in the seller's other shop.
fn shop_with_payment_link(level: Level) -> Shop {
    let mut shop = shop_at(level);
    let settings = shop.memory.settings();
    let update = SettingsUpdate { if_version: settings.row.version, settings };
    let extra = SettingsExtra { is_checkout_external: true, ..SettingsExtra::default() };
    shop.done(ADMIN, Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }));
    shop.done(customer(1), Action::OrderCreate(order_to_austria()));
    let provider = Provider::External;
    let select = PaymentSelect {
        order: oid(1),
        provider,
        two_phase: false,
        reference: None,
        extra: PaymentSelectExtra::default(),
    };
    shop.done(customer(1), Action::PaymentSelect(select));
    shop
}

#[test]
fn an_unpaid_order_becomes_paid_when_an_address_change_reduces_its_total_to_zero() {
    let mut shop = shop_at(Level::NEWEST);
    shop.done(customer(1), Action::OrderCreate(order_to_austria()));
    let order = order_in(shop.done(customer(1), send_to("DE")));
    assert_eq!((order.total, order.status), (0, Status::Paid));
}

#[test]
fn a_new_address_may_change_the_total_of_an_order_with_a_payment_link_but_not_to_zero() {
    let mut shop = shop_with_payment_link(Level::NEWEST);
    assert_eq!(shop.code(customer(1), send_to("DE")), "payment_in_progress");
    assert_eq!(order_in(shop.done(customer(1), send_to("CH"))).total, 900);
}

#[test]
fn a_payment_link_order_whose_total_fell_to_zero_before_an_upgrade_accepts_a_new_address() {
    let mut shop = shop_with_payment_link(Feature::OtherShop.level());
    assert_eq!(order_in(shop.done(customer(1), send_to("DE"))).total, 0);
    shop.done(ADMIN, raise_to(Feature::ComparedStates.level().0));
    let order = order_in(shop.done(customer(1), send_to("LU")));
    assert_eq!(order.address, Some(Sealed(b"LU".repeat(20))));
}

#[test]
fn a_new_address_may_change_the_total_of_a_partly_paid_order_but_not_to_zero() {
    let mut shop = shop_at(Level::NEWEST);
    shop.done(customer(1), Action::OrderCreate(order_to_austria()));
    let transfer = TransferAdd {
        order: oid(1),
        amount: 200,
        received_at: None,
        reference: None,
        reinstate_as: None,
        extra: SupplyExtra::default(),
    };
    shop.done(ADMIN, Action::TransferAdd(transfer));
    assert_eq!(shop.code(customer(1), send_to("DE")), "payment_in_progress");
    assert_eq!(order_in(shop.done(customer(1), send_to("CH"))).amount_missing(), 900 - 200);
}

#[test]
fn a_buyer_must_confirm_a_reservation_again_only_if_their_own_new_address_changes_the_total() {
    for (actor, country, must_confirm) in
        [(customer(1), "CH", true), (customer(1), "FR", false), (STAFF, "CH", false)]
    {
        let mut shop = shop_at(Level::NEWEST);
        shop.done(customer(1), Action::OrderReserve(Reserve::new(order_to_austria(), false)));
        let commit = OrderCommit { id: oid(1), expected_total: None };
        shop.done(customer(1), Action::OrderCommit(commit));
        let order = order_in(shop.done(actor, send_to(country)));
        assert_eq!(order.awaits_commitment(), must_confirm, "{actor:?} sends it to {country}");
    }
}
