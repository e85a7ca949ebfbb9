//! The address of a waitlist entry: which are accepted, and which one its order gets.

use firstcome_domain::command::*;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::shop::{Profile, ShippingRule};
use firstcome_domain::value::{CountryCode, Sealed};
use firstcome_domain::{AddressId, View as _};

use crate::shop::*;

/// Returns a shop whose product has a waitlist and no units.
fn out_of_stock(level: Level, no_shipping: bool) -> Shop {
    let mut shop = Shop::at(level);
    let product = ProductCreate { waitlist: true, no_shipping, ..product_of(PRODUCT, 0) };
    shop.done(STAFF, Action::ProductCreate(product));
    shop
}

fn ship_only_to(shop: &mut Shop, country: &str) {
    let countries = vec![CountryCode::new(country)];
    let shipping = vec![ShippingRule { countries, fee: won(500), free_from: None }];
    let if_version = shop.memory.shop().row.version;
    let profile = Profile { shipping, ..Profile::default() };
    shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version, profile }));
}

fn address_in(country: &str) -> ShipTo {
    ShipTo::sent(Sealed(vec![7; 40]), CountryCode::new(country))
}

fn join_with(address: ShipTo) -> Action {
    let Action::WaitlistJoin(entry) = join(1, P, 1) else { panic!("an entry") };
    Action::WaitlistJoin(WaitlistJoin { address: Some(address), ..entry })
}

/// Adds a unit, and returns the order that the waitlist entry becomes.
fn serve(shop: &mut Shop) -> Order {
    let adjust = StockAdjust { pool: P, adjustment: Adjustment::In, quantity: 1, note: None };
    shop.done(STAFF, Action::StockAdjust(adjust));
    shop.memory.orders().next().unwrap().clone()
}

#[test]
fn joining_a_waitlist_from_an_unserved_country_is_refused_unless_the_product_is_not_shipped() {
    for (no_shipping, country, expected) in
        [(false, "DE", "done"), (false, "FR", "country_not_served"), (true, "FR", "done")]
    {
        let mut shop = out_of_stock(Level::NEWEST, no_shipping);
        ship_only_to(&mut shop, "DE");
        let code = shop.code(customer(1), join_with(address_in(country)));
        assert_eq!(code, expected, "{country}, no shipping: {no_shipping}");
    }
}

#[test]
fn a_waitlisted_buyer_whose_country_is_unserved_or_unknown_gets_an_order_without_an_address() {
    for address in [address_in("FR"), ShipTo::Sent(Sealed(vec![7; 40]))] {
        let mut shop = out_of_stock(Level::NEWEST, false);
        shop.done(customer(1), join_with(address));
        ship_only_to(&mut shop, "DE");
        let order = serve(&mut shop);
        assert_eq!(order.status, Status::PaymentPending);
        assert_eq!(order.address, None);
    }
}

#[test]
fn from_feature_level_2_an_order_created_from_a_waitlist_uses_the_latest_edit_of_a_saved_address() {
    for (level, length) in [(Level::FIRST, 40), (Level::SECOND, 50)] {
        let mut shop = out_of_stock(level, false);
        shop.done(customer(1), save(1, 40));
        shop.done(customer(1), join_with(ShipTo::Saved(AddressId::new(1))));
        shop.done(customer(1), change(1, 1, 50, false));
        assert_eq!(serve(&mut shop).address, Some(Sealed(vec![7; length])), "{level:?}");
    }
}
