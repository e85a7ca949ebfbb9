//! What a new order records for items that are shipped, and for items that are picked up.

use firstcome_domain::command::*;
use firstcome_domain::shop::{Profile, ShippingRule};
use firstcome_domain::value::{CountryCode, Sealed};

use crate::shop::*;

fn shop_with_product(no_shipping: bool) -> Shop {
    let mut shop = Shop::empty();
    let product = ProductCreate { no_shipping, ..product_of(PRODUCT, 10) };
    shop.done(STAFF, Action::ProductCreate(product));
    shop
}

#[test]
fn an_order_line_keeps_its_sales_pickup_instructions_only_if_the_item_is_not_shipped() {
    for (no_shipping, expected) in [(true, Some("At gate 3")), (false, None)] {
        let mut shop = shop_with_product(no_shipping);
        let mut sale = sale_of(SALE, 1);
        sale.extra.pickup_instructions = Some("At gate 3".into());
        shop.done(STAFF, Action::SaleCreate(sale));
        let order = shop.order(1, S, 1);
        assert_eq!(order.lines[0].extra.pickup_instructions.as_deref(), expected);
    }
}

#[test]
fn an_order_is_taxed_in_the_country_of_its_address_only_if_it_has_something_to_ship() {
    for (no_shipping, expected) in [(false, "DK"), (true, "DE")] {
        let mut shop = shop_with_product(no_shipping);
        let denmark = CountryCode::new("DK");
        let profile = Profile {
            country: CountryCode::new("DE"),
            shipping: vec![ShippingRule { countries: vec![denmark], fee: won(0), free_from: None }],
            shipping_tax: vec![Some(2_500)],
            ..Profile::default()
        };
        shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
        let Action::OrderCreate(mut order) = order_of(1, &[(P, 1)]) else { panic!("an order") };
        order.address = Some(ShipTo::sent(Sealed(vec![7; 40]), denmark));
        let order = order_in(shop.done(customer(1), Action::OrderCreate(order)));
        assert_eq!(order.extra.tax_country, CountryCode::new(expected));
    }
}
