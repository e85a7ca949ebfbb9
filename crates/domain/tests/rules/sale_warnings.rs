//! The warnings about a sale's settings that its seller has probably not intended.

use firstcome_domain::command::*;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::sale::{Warning, advice};
use firstcome_domain::{Millis, ProductId, SaleId};
use firstcome_testing::memory::Lookups as _;

use crate::shop::*;

const NEXT: SaleId = SaleId::new(2);

/// Creates a sale, and returns the codes of the warnings in the response.
fn create(shop: &mut Shop, sale: SaleCreate) -> Vec<&'static str> {
    let id = sale.id;
    shop.done(STAFF, Action::SaleCreate(sale));
    let sale = shop.memory.sale(id).unwrap();
    sale.extra.first_warnings.iter().map(|warning| warning.as_str()).collect()
}

fn warnings(shop: &Shop, id: SaleId) -> Vec<Warning> {
    advice::warnings(&shop.memory, &shop.memory.sale(id).unwrap())
}

/// Returns a sale of all 10 units that ships from this day on.
fn pre_order(id: SaleId, day: i64) -> SaleCreate {
    let mut sale = sale_of(id, 10);
    sale.extra.ships_from = Some(Date::of(Millis::new(day * DAY)));
    sale
}

#[test]
fn a_new_sale_stores_the_warnings_of_its_feature_level() {
    for (level, units, expected) in [
        (Level::NEWEST, 9, vec![]),
        (Level::NEWEST, 0, vec!["no_units"]),
        (Level::SEVENTH, 10, vec![]),
        (Level::SEVENTH, 9, vec!["general_stock"]),
        (Level::SEVENTH, 0, vec!["general_stock", "no_units"]),
    ] {
        assert_eq!(create(&mut Shop::at(level).and_product(), sale_of(SALE, units)), expected);
    }
}

#[test]
fn a_sale_has_a_warning_about_a_size_without_units_until_the_sale_closes() {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 0)));
    shop.done(STAFF, variant_of(41, 2));
    shop.done(STAFF, variant_of(42, 0));
    let variants = vec![(ProductId::new(41), 2), (ProductId::new(42), 0)];
    shop.done(STAFF, Action::SaleCreate(SaleCreate { variants, ..sale_of(SALE, 0) }));
    assert_eq!(warnings(&shop, SALE), [Warning::VariantWithoutUnits]);
    assert_eq!(warnings(&shop, shop.sale().extra.variants[1]), []);
    shop.done(STAFF, close(SALE));
    assert_eq!(warnings(&shop, SALE), []);
}

#[test]
fn at_feature_level_7_a_sale_with_no_ship_date_gets_a_warning_if_the_previous_sale_ships_in_the_future()
 {
    for (now, next, expected) in [
        (30 * DAY - 1, sale_of(NEXT, 10), vec!["last_sale_pre_order"]),
        (30 * DAY - 1, pre_order(NEXT, 60), vec![]),
        (30 * DAY, sale_of(NEXT, 10), vec![]),
        (31 * DAY, sale_of(NEXT, 10), vec![]),
    ] {
        let mut shop = Shop::at(Level::SEVENTH).and_product();
        shop.done(STAFF, Action::SaleCreate(pre_order(SALE, 30)));
        shop.done(STAFF, close(SALE));
        shop.now = now;
        assert_eq!(create(&mut shop, next), expected, "at {now}");
    }
}

#[test]
fn at_feature_level_7_a_discarded_draft_of_a_pre_order_causes_no_warning_on_the_next_sale() {
    let mut shop = Shop::at(Level::SEVENTH).and_product();
    let mut draft = pre_order(SALE, 30);
    draft.extra.is_draft = true;
    shop.done(STAFF, Action::SaleCreate(draft));
    shop.done(STAFF, close(SALE));
    assert!(create(&mut shop, sale_of(NEXT, 10)).is_empty());
}
