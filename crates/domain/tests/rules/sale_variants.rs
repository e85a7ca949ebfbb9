//! The price and the units that each variant has in a sale.

use firstcome_domain::command::*;
use firstcome_domain::sale::variant;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::{Currency, Money};
use firstcome_domain::{Millis, ProductId, Refusal};
use firstcome_testing::memory::Lookups as _;

use crate::shop::*;

const SMALL: ProductId = ProductId::new(41);
const LARGE: ProductId = ProductId::new(42);

/// Returns a shop whose product has a small and a large variant, with 5 units each. `large_price`
/// overrides the price of the large one.
fn with_sizes(large_price: Option<i64>) -> Shop {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 0)));
    shop.done(STAFF, variant_of(SMALL.get(), 5));
    let Action::VariantCreate(large) = variant_of(LARGE.get(), 5) else { panic!("a variant") };
    shop.done(STAFF, Action::VariantCreate(VariantCreate { price: large_price.map(won), ..large }));
    shop
}

fn sale_of_small() -> SaleCreate {
    SaleCreate { variants: vec![(SMALL, 2)], ..sale_of(SALE, 0) }
}

/// Returns a sale of both sizes that opens tomorrow, with a separate price for the large one.
fn sale_with_large_at(price: Money) -> SaleCreate {
    let mut sale = sale_of_small();
    sale.opens_at = Millis::new(DAY);
    sale.variants.push((LARGE, 3));
    sale.extra.variant_prices = vec![(LARGE, price)];
    sale
}

/// Returns each size in the sale, with its price and available units.
fn offered(shop: &Shop) -> Vec<(ProductId, i64, u64)> {
    let variants = variant::all_of(&shop.memory, &shop.sale());
    variants.iter().map(|it| (it.product, it.price.amount, it.pool.balances.available)).collect()
}

#[test]
fn a_size_with_a_separate_price_in_a_sale_keeps_it_when_the_products_price_changes() {
    let mut shop = with_sizes(None);
    shop.done(STAFF, Action::SaleCreate(sale_with_large_at(won(1_500))));
    assert_eq!(offered(&shop), [(SMALL, PRICE, 2), (LARGE, 1_500, 3)]);

    let version = shop.memory.product(PRODUCT).unwrap().row.version;
    let update = ProductUpdate { price: Some(won(1_200)), ..no_product_update(PRODUCT, version) };
    shop.done(STAFF, Action::ProductUpdate(update));
    assert_eq!(offered(&shop), [(SMALL, 1_200, 2), (LARGE, 1_500, 3)]);
}

#[test]
fn the_price_is_the_only_term_of_a_sale_that_can_be_changed_for_a_single_size() {
    let mut shop = with_sizes(None);
    shop.done(STAFF, Action::SaleCreate(sale_with_large_at(won(1_500))));
    let small = shop.sale().extra.variants[0];
    let version = shop.memory.sale(small).unwrap().row.version;
    let new_price = SaleUpdate { price: Some(won(900)), ..no_update(small, version) };

    let with_limit = SaleUpdate { per_customer_limit: Some(2), ..new_price.clone() };
    shop.refused(STAFF, Action::SaleUpdate(with_limit));
    shop.done(STAFF, Action::SaleUpdate(new_price));
    assert_eq!(offered(&shop), [(SMALL, 900, 2), (LARGE, 1_500, 3)]);
}

#[test]
fn a_sale_that_prices_one_size_in_another_currency_is_refused() {
    let euros = Money { amount: 15, currency: Currency::new("EUR").unwrap() };
    let refusal = with_sizes(None).refused(STAFF, Action::SaleCreate(sale_with_large_at(euros)));
    let Refusal::InvalidField { pointer, .. } = refusal else { panic!("{refusal:?}") };
    assert_eq!(pointer, "/variants/1/price/currency");
}

#[test]
fn a_size_added_to_an_open_sale_keeps_its_own_price_unless_the_sale_has_a_single_price() {
    for (sale_price, small, large) in [(None, PRICE, 1_500), (Some(won(800)), 800, 800)] {
        let mut shop = with_sizes(Some(1_500));
        shop.done(STAFF, Action::SaleCreate(SaleCreate { price: sale_price, ..sale_of_small() }));
        let add = SaleVariantAdd { id: SALE, product: LARGE, units: 3, price: None };
        shop.done(STAFF, Action::SaleVariantAdd(add));
        assert_eq!(offered(&shop), [(SMALL, small, 2), (LARGE, large, 3)]);
    }
}

#[test]
fn an_exchange_to_a_size_outside_the_sale_adds_the_size_to_the_sale_with_zero_stock() {
    let mut shop = with_sizes(None);
    shop.done(STAFF, Action::SaleCreate(sale_of_small()));
    let from = PoolId::Sale(shop.sale().extra.variants[0]);
    shop.order(1, from, 1);
    shop.pay(1);
    let to = PoolId::Product(LARGE);
    let extra = SupplyExtra { from_other_sale: true };
    shop.done(
        STAFF,
        Action::OrderExchange(OrderExchange { id: oid(1), from, to, quantity: 1, extra }),
    );
    assert_eq!(offered(&shop), [(SMALL, PRICE, 2), (LARGE, PRICE, 0)]);
    assert_eq!(shop.stock(to).available, 4);
}
