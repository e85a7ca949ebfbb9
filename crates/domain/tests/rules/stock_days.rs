//! The day that general stock gets from a pre-order, and the sale that an exchanged order stays in.

use firstcome_domain::command::*;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::order::Status;
use firstcome_domain::stock::PoolId;
use firstcome_domain::{Millis, ProductId, Refusal, SaleId};
use firstcome_testing::memory::Lookups as _;

use crate::shop::*;
use crate::told::finish_mailings;

const NEXT: SaleId = SaleId::new(2);
const SMALL: ProductId = ProductId::new(41);
const LARGE: ProductId = ProductId::new(42);

#[expect(clippy::unnecessary_wraps, reason = "every field that has a day is optional")]
fn day(number: i64) -> Option<Date> {
    Some(Date::of(Millis::new(number * DAY)))
}

fn pre_order(mut sale: SaleCreate, number: i64) -> SaleCreate {
    sale.extra.ships_from = day(number);
    sale
}

/// Returns a shop whose pre-order for day 200 has returned all 10 units to general stock.
fn after_pre_order() -> Shop {
    let mut shop = Shop::with_product();
    shop.sell_beside_stock(pre_order(sale_of(SALE, 10), 200));
    shop.done(STAFF, close(SALE));
    shop
}

fn promised(shop: &mut Shop, id: u128, pool: PoolId) -> Option<Date> {
    shop.order(id, pool, 1).lines[0].extra.ships_from
}

/// Returns a shop whose paid order 1 has the only size of its sale, and the exchange for the other size.
fn before_exchange(ships_from: Option<Date>) -> (Shop, PoolId, Action) {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 0)));
    shop.done(STAFF, variant_of(41, 5));
    shop.done(STAFF, variant_of(42, 5));
    let mut sale = SaleCreate { variants: vec![(SMALL, 5)], ..sale_of(SALE, 0) };
    sale.extra.ships_from = ships_from;
    shop.done(STAFF, Action::SaleCreate(sale));
    let from = PoolId::Sale(shop.sale().extra.variants[0]);
    shop.order(1, from, 1);
    shop.pay(1);
    let to = PoolId::Product(LARGE);
    let exchange =
        OrderExchange { id: oid(1), from, to, quantity: 1, extra: SupplyExtra::default() };
    (shop, from, Action::OrderExchange(exchange))
}

#[test]
fn the_leftovers_of_a_pre_order_keep_their_day_until_it_passes_or_staff_clear_it() {
    let mut shop = after_pre_order();
    assert_eq!(promised(&mut shop, 1, P), day(200));
    shop.now = 200 * DAY;
    assert_eq!(promised(&mut shop, 2, P), None);

    let mut shop = after_pre_order();
    shop.order(1, P, 1);
    shop.done(STAFF, shop.product_update(PRODUCT, |it| it.extra.ships_from = Some(None)));
    finish_mailings(&mut shop.memory);
    assert_eq!((shop.row(1).lines[0].extra.ships_from, promised(&mut shop, 2, P)), (None, None));
}

#[test]
fn the_next_sale_inherits_the_day_or_is_refused_if_it_promises_an_earlier_one() {
    let mut shop = after_pre_order();
    let refusal = shop.refused(STAFF, Action::SaleCreate(pre_order(sale_of(NEXT, 5), 199)));
    assert_eq!(refusal, Refusal::UnitsNotDue { ships_from: day(200).unwrap() });
    shop.done(STAFF, Action::SaleCreate(sale_of(NEXT, 5)));
    assert_eq!(promised(&mut shop, 1, PoolId::Sale(NEXT)), day(200));
}

#[test]
fn an_open_sale_cannot_take_units_that_are_due_later() {
    let mut shop = after_pre_order();
    shop.done(STAFF, Action::SaleCreate(sale_of(NEXT, 0)));
    let allot =
        |allotment| Action::SaleAllot(SaleAllot { id: NEXT, allotment, quantity: 1, note: None });
    assert_eq!(shop.code(STAFF, allot(Allotment::UpFromGeneral)), "units_not_due");
    assert_eq!(shop.code(STAFF, allot(Allotment::UpFromNew)), "done");
}

#[test]
fn postponing_a_closed_pre_order_postpones_its_leftovers_and_their_orders() {
    let mut shop = after_pre_order();
    shop.order(1, P, 1);
    shop.done(STAFF, shop.sale_update(SALE, |it| it.extra.ships_from = Some(day(300))));
    finish_mailings(&mut shop.memory);
    assert_eq!(
        (shop.row(1).lines[0].extra.ships_from, promised(&mut shop, 2, P)),
        (day(300), day(300))
    );
}

#[test]
fn a_delay_reaches_the_leftovers_that_a_later_sale_has_taken() {
    type Delay = fn(&mut Shop);
    fn move_sale(shop: &mut Shop, number: i64) {
        shop.done(STAFF, shop.sale_update(SALE, |it| it.extra.ships_from = Some(day(number))));
    }
    let delays: [Delay; 3] = [
        |shop| move_sale(shop, 300),
        |shop| [150, 300].into_iter().for_each(|number| move_sale(shop, number)),
        |shop| {
            let update = shop.product_update(PRODUCT, |it| it.extra.ships_from = Some(day(300)));
            shop.done(STAFF, update);
        },
    ];
    for (delay, is_closed) in delays.into_iter().flat_map(|it| [(it, false), (it, true)]) {
        let mut shop = after_pre_order();
        shop.sell_beside_stock(sale_of(NEXT, 5));
        shop.order(1, PoolId::Sale(NEXT), 1);
        if is_closed {
            shop.done(STAFF, close(NEXT));
        }
        delay(&mut shop);
        finish_mailings(&mut shop.memory);
        assert_eq!(shop.row(1).lines[0].extra.ships_from, day(300));
        assert_eq!(promised(&mut shop, 2, P), day(300));
    }
}

#[test]
fn a_delay_reaches_a_repeat_with_a_day_from_staff_only_if_that_is_too_early() {
    for (own, expected) in [(200, 300), (250, 300), (350, 350)] {
        let mut shop = after_pre_order();
        shop.done(STAFF, Action::SaleCreate(pre_order(sale_of(NEXT, 5), own)));
        shop.done(STAFF, shop.sale_update(SALE, |it| it.extra.ships_from = Some(day(300))));
        assert_eq!(promised(&mut shop, 1, PoolId::Sale(NEXT)), day(expected));
    }
}

#[test]
fn a_delay_that_is_entered_after_the_day_reaches_what_was_sold_as_in_stock() {
    let mut shop = after_pre_order();
    shop.now = 201 * DAY;
    shop.sell_beside_stock(SaleCreate { opens_at: Millis::new(shop.now), ..sale_of(NEXT, 5) });
    assert_eq!(
        (promised(&mut shop, 1, PoolId::Sale(NEXT)), promised(&mut shop, 2, P)),
        (None, None)
    );
    shop.done(STAFF, shop.sale_update(SALE, |it| it.extra.ships_from = Some(day(300))));
    finish_mailings(&mut shop.memory);
    assert_eq!([1, 2].map(|id| shop.row(id).lines[0].extra.ships_from), [day(300); 2]);
}

#[test]
fn a_repeat_gets_an_earlier_day_only_after_staff_say_that_its_units_have_arrived() {
    let mut shop = after_pre_order();
    shop.done(STAFF, Action::SaleCreate(sale_of(NEXT, 10)));
    for earlier in [day(100), None] {
        let edit = shop.sale_update(NEXT, |it| it.extra.ships_from = Some(earlier));
        assert_eq!(shop.code(STAFF, edit), "units_not_due");
    }
    shop.done(STAFF, shop.product_update(PRODUCT, |it| it.extra.ships_from = Some(None)));
    shop.done(STAFF, shop.sale_update(NEXT, |it| it.extra.ships_from = Some(None)));
    assert_eq!(promised(&mut shop, 1, PoolId::Sale(NEXT)), None);
}

#[test]
fn an_order_that_is_due_now_is_not_exchanged_for_the_leftovers_of_a_pre_order() {
    let (mut shop, _, exchange) = before_exchange(None);
    let sale = SaleCreate { variants: vec![(LARGE, 5)], ..sale_of(NEXT, 0) };
    shop.done(STAFF, Action::SaleCreate(pre_order(sale, 200)));
    shop.done(STAFF, close(NEXT));
    assert_eq!(shop.code(ADMIN, exchange), "units_not_due");
    assert_eq!(shop.memory.product(SMALL).unwrap().extra.stock_ships_from, None);
}

#[test]
fn an_order_stays_in_its_sale_after_an_exchange_for_general_stock() {
    let (mut shop, small, exchange) = before_exchange(day(30));
    shop.done(ADMIN, exchange);
    assert_eq!(shop.code(customer(1), order_of(2, &[(small, 1)])), "limit_reached");

    shop.done(STAFF, shop.sale_update(SALE, |it| it.extra.ships_from = Some(day(60))));
    finish_mailings(&mut shop.memory);
    assert_eq!(shop.row(1).lines[0].extra.ships_from, day(60));

    shop.done(ADMIN, call_off(SALE));
    finish_mailings(&mut shop.memory);
    assert_eq!(shop.row(1).status, Status::Canceled);
}
