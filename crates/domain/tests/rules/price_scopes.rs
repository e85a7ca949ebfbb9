//! What a product's new price applies to.

use firstcome_domain::command::*;
use firstcome_domain::product::command::PriceScope;
use firstcome_domain::{Millis, ProductId};
use firstcome_testing::memory::Lookups as _;

use crate::shop::*;

const ONLY_PRODUCT: Option<PriceScope> = Some(PriceScope { variants: false, sales: false });
const ALL: Option<PriceScope> = Some(PriceScope { variants: true, sales: true });

fn reprice(shop: &Shop, id: u128, amount: i64, scope: Option<PriceScope>) -> Action {
    shop.product_update(ProductId::new(id), |it| {
        (it.price, it.extra.price_scope) = (Some(won(amount)), scope);
    })
}

fn price(shop: &Shop, id: u128) -> i64 {
    shop.memory.product(ProductId::new(id)).unwrap().price.amount
}

/// Returns a shop whose sizes 41 and 42 were both given the price 99.
fn with_own_prices() -> Shop {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 0)));
    for size in [41, 42] {
        shop.done(STAFF, variant_of(size, 1));
    }
    for size in [41, 42] {
        shop.done(STAFF, reprice(&shop, size, 99, None));
    }
    shop
}

#[test]
fn a_price_that_no_variant_would_get_is_refused_until_staff_choose() {
    let mut shop = with_own_prices();
    assert_eq!(shop.invalid(reprice(&shop, 1, 69, None)), "/price_applies_to variants_keep_prices");
    shop.done(STAFF, reprice(&shop, 1, 69, ALL));
    assert_eq!([1, 41, 42].map(|id| price(&shop, id)), [69; 3]);
}

#[test]
fn a_size_that_is_added_later_gets_a_price_that_buyers_pay() {
    let mut shop = with_own_prices();
    shop.done(STAFF, variant_of(43, 1));
    assert_eq!(price(&shop, 43), 99);
}

#[test]
fn a_price_that_an_open_sale_would_not_get_is_refused_until_staff_choose() {
    for (scope, expected) in [(ONLY_PRODUCT, PRICE), (ALL, 129)] {
        let mut shop = Shop::with_sale(2);
        assert_eq!(
            shop.invalid(reprice(&shop, 1, 129, None)),
            "/price_applies_to sale_keeps_price"
        );
        shop.done(STAFF, reprice(&shop, 1, 129, scope));
        assert_eq!(shop.order(1, S, 1).total, expected);
    }
}

#[test]
fn a_price_that_the_only_sale_of_a_sale_only_product_would_not_get_is_refused() {
    for (own, expected) in [(None, "done"), (Some(won(5)), "invalid_field")] {
        let mut shop = Shop::with_product();
        let sale = SaleCreate { opens_at: Millis::new(DAY), price: own, ..sale_of(SALE, 2) };
        shop.done(STAFF, Action::SaleCreate(sale));
        assert_eq!(shop.code(STAFF, reprice(&shop, 1, 129, None)), expected);
    }
}
