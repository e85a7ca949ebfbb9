//! Creating and editing a sale: where its units come from, and what can change once it is closed.

use firstcome_domain::command::*;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::{Millis, Refusal};
use firstcome_testing::memory::Lookups as _;

use crate::shop::*;

#[test]
fn creating_a_sale_with_more_units_than_are_in_stock_requires_the_restock_option() {
    let mut shop = Shop::with_product();
    let mut sale = sale_of(SALE, 11);
    let refusal = shop.refused(STAFF, Action::SaleCreate(sale.clone()));
    assert_eq!(refusal, Refusal::NotEnoughUnits { available: 10 });
    sale.extra.restocks = true;
    shop.done(STAFF, Action::SaleCreate(sale));
    assert_eq!([P, S].map(|pool| shop.stock(pool).available), [0, 11]);
}

#[test]
fn units_added_to_a_sale_go_to_the_products_stock_on_closing_unless_the_sale_is_a_draft() {
    // The sale gets 4 units from the product and 5 new ones, of which staff remove 2.
    for (is_draft, expected) in [(true, 10), (false, 13)] {
        let mut shop = Shop::with_product();
        let mut sale = sale_of(SALE, 0);
        sale.extra.is_draft = is_draft;
        shop.done(STAFF, Action::SaleCreate(sale));
        let allotment = Allotment::UpFromGeneral;
        shop.done(
            STAFF,
            Action::SaleAllot(SaleAllot { id: SALE, allotment, quantity: 4, note: None }),
        );
        for (adjustment, quantity) in [(Adjustment::In, 5), (Adjustment::Out, 2)] {
            let adjust = StockAdjust { pool: S, adjustment, quantity, note: None };
            shop.done(STAFF, Action::StockAdjust(adjust));
        }
        shop.done(STAFF, close(SALE));
        assert_eq!(shop.stock(P).available, expected, "draft: {is_draft}");
    }
}

#[test]
fn the_time_to_pay_of_an_open_sale_can_be_changed_from_feature_level_3_on() {
    for (level, expected) in [(Level::SECOND, "sale_open"), (Level::THIRD, "done")] {
        let mut shop = Shop::at(level).and_sale(1);
        let pay_within_ms = Some(Some(30 * MINUTE));
        let update = SaleUpdate { pay_within_ms, ..no_update(SALE, shop.sale().row.version) };
        assert_eq!(shop.code(STAFF, Action::SaleUpdate(update)), expected, "{level:?}");
    }
}

#[test]
fn an_upcoming_sale_follows_the_products_price_until_staff_set_a_price_for_the_sale() {
    for (price, expected) in [(None, 1_200), (Some(won(800)), 800)] {
        let mut shop = Shop::with_product();
        let sale = SaleCreate { opens_at: Millis::new(DAY), price: None, ..sale_of(SALE, 1) };
        shop.sell_beside_stock(sale);
        let title = Some("New".into());
        let update = SaleUpdate { title, price, ..no_update(SALE, shop.sale().row.version) };
        shop.done(STAFF, Action::SaleUpdate(update));

        let unchanged =
            no_product_update(PRODUCT, shop.memory.product(PRODUCT).unwrap().row.version);
        shop.done(
            STAFF,
            Action::ProductUpdate(ProductUpdate { price: Some(won(1_200)), ..unchanged }),
        );
        assert_eq!(shop.sale().price, won(expected));
    }
}

#[test]
fn the_waitlist_of_a_sale_without_a_draw_can_be_turned_on_and_off() {
    let mut shop = Shop::with_sale(1);
    for is_on in [true, false] {
        let update =
            SaleUpdate { waitlist: Some(is_on), ..no_update(SALE, shop.sale().row.version) };
        shop.done(STAFF, Action::SaleUpdate(update));
        assert_eq!(shop.sale().waitlist, is_on);
    }
}

#[test]
fn only_what_matters_to_its_orders_can_be_changed_after_a_sale_has_closed() {
    let mut shop = Shop::with_sale(1);
    shop.done(STAFF, close(SALE));
    let day = Date::of(Millis::new(30 * DAY));
    let mut delay = no_update(SALE, shop.sale().row.version);
    delay.extra.ships_from = Some(Some(day));

    let with_price = SaleUpdate { price: Some(won(1)), ..delay.clone() };
    let with_title = SaleUpdate { title: Some("New".into()), ..delay.clone() };
    for update in [with_price, with_title] {
        assert_eq!(shop.code(STAFF, Action::SaleUpdate(update)), "sale_closed");
    }
    shop.done(STAFF, Action::SaleUpdate(delay));
    assert_eq!(shop.sale().extra.ships_from, Some(day));
}
