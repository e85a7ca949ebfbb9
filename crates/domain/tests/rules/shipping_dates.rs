//! What a new first day of shipping does to paid orders, and how staff acknowledge the result.

use firstcome_domain::command::*;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::mailing::walk::STEP_MAX;
use firstcome_domain::order::row::OrdersByConcern;
use firstcome_domain::order::{Concern, Status};
use firstcome_domain::{Millis, ProductId, Revision, View as _};
use firstcome_testing::memory::Lookups as _;

use crate::mailings::{quickly, ship_first_order, shop_with_parcel_and_ticket};
use crate::shop::*;
use crate::told::finish_mailings;

fn date(day: i64) -> Date {
    Date::of(Millis::new(day * DAY))
}

/// Changes the product's first day of shipping. The command itself updates only the first
/// `STEP_MAX` orders; later steps update the rest.
fn set_day(shop: &mut Shop, day: i64) {
    let mut update = no_product_update(PRODUCT, shop.memory.product(PRODUCT).unwrap().row.version);
    update.extra.ships_from = Some(Some(date(day)));
    shop.done(STAFF, Action::ProductUpdate(update));
}

fn move_orders_to(shop: &mut Shop, day: i64) {
    set_day(shop, day);
    finish_mailings(&mut shop.memory);
}

/// Returns a shop with the paid orders 1 and 2, of two units each. Only order 1 is being packed.
fn shop_with_orders() -> Shop {
    let mut shop = Shop::with_product();
    for id in [1, 2] {
        shop.order(id, P, 2);
        shop.pay(id);
    }
    shop.done(STAFF, Action::OrdersPack(OrdersPack { ids: vec![oid(1)] }));
    shop
}

fn refund_one_unit(shop: &mut Shop) {
    let lines = vec![RequestedLine { target: P, quantity: 1 }];
    shop.done(ADMIN, Action::OrderRefund(OrderRefund { lines, ..OrderRefund::whole(oid(1)) }));
}

fn concerns(shop: &Shop, id: u128) -> Vec<&'static str> {
    shop.row(id).concerns().map(Concern::as_str).collect()
}

/// Returns the orders that staff find when they filter by this concern.
fn listed_under(shop: &Shop, concern: Concern) -> Vec<u128> {
    let first = (concern.number(), Revision::new(0), oid(0));
    let last = (concern.number(), Revision::new(u64::MAX), oid(u128::MAX));
    let keys = shop.memory.scan::<OrdersByConcern>(first, last, 10);
    keys.into_iter().map(|(.., id)| id.get()).collect()
}

#[test]
fn postponing_the_shipping_date_updates_every_paid_order_but_flags_only_those_being_packed() {
    let mut shop = shop_with_orders();
    move_orders_to(&mut shop, 5);
    assert_eq!([1, 2].map(|id| shop.row(id).ships_from()), [Some(date(5)); 2]);
    assert_eq!(concerns(&shop, 1), ["postponed"]);
    assert!(concerns(&shop, 2).is_empty());
    assert_eq!(listed_under(&shop, Concern::Postponed), [1]);
    assert!(listed_under(&shop, Concern::LabelOutdated).is_empty());
}

#[test]
fn a_new_shipping_date_skips_a_parcel_that_has_shipped_even_if_its_order_also_has_a_ticket() {
    let mut shop = shop_with_parcel_and_ticket(Level::NEWEST);
    ship_first_order(&mut shop);
    let shipped = shop.row(1);
    move_orders_to(&mut shop, 5);
    assert_eq!(shop.row(1), shipped);
}

#[test]
fn a_new_date_for_a_ticket_reaches_an_order_whose_parcel_has_shipped() {
    let mut shop = shop_with_parcel_and_ticket(Level::NEWEST);
    ship_first_order(&mut shop);
    let ticket = shop.sale().product;
    let mut update = no_product_update(ticket, shop.memory.product(ticket).unwrap().row.version);
    update.extra.ships_from = Some(Some(date(5)));
    shop.done(STAFF, Action::ProductUpdate(update));
    assert_eq!(shop.row(1).lines[1].extra.ships_from, Some(date(5)));
}

#[test]
fn moving_the_shipping_date_back_to_today_clears_the_flag_of_a_postponed_order() {
    let mut shop = shop_with_orders();
    move_orders_to(&mut shop, 5);
    move_orders_to(&mut shop, 0);
    assert_eq!(shop.row(1).ships_from(), Some(date(0)));
    assert!(concerns(&shop, 1).is_empty());
}

#[test]
fn acknowledging_an_order_clears_its_flags_for_postponed_shipping_and_an_outdated_label() {
    for flags in [&["postponed"][..], &["label_outdated"], &["label_outdated", "postponed"]] {
        let mut shop = shop_with_orders();
        if flags.contains(&"label_outdated") {
            refund_one_unit(&mut shop);
        }
        if flags.contains(&"postponed") {
            move_orders_to(&mut shop, 5);
        }
        assert_eq!(concerns(&shop, 1), flags);
        let unflagged = shop.row(2);
        let ids = vec![oid(1), oid(2)];
        shop.done(STAFF, Action::OrdersAcknowledge(OrdersAcknowledge { ids }));
        assert!(concerns(&shop, 1).is_empty(), "{flags:?}");
        assert_eq!(shop.row(2), unflagged);
    }
}

#[test]
fn acknowledging_an_order_clears_its_canceled_sale_flag_even_if_its_shipping_was_postponed() {
    let mut shop = Shop::with_product();
    let ticket = ProductId::new(2);
    shop.done(
        STAFF,
        Action::ProductCreate(ProductCreate { no_shipping: true, ..product_of(ticket, 1) }),
    );
    shop.done(STAFF, Action::SaleCreate(SaleCreate { product: ticket, ..sale_of(SALE, 1) }));
    shop.done(customer(1), order_of(1, &[(P, 1), (S, 1)]));
    shop.pay(1);
    shop.done(STAFF, Action::OrdersPack(OrdersPack { ids: vec![oid(1)] }));
    move_orders_to(&mut shop, 5);
    // The buyer does not want to wait for the parcel, and only picks up the ticket.
    shop.done(STAFF, Action::OrderUnpack(OrderUnpack { id: oid(1) }));
    refund_one_unit(&mut shop);
    shop.done(STAFF, Action::OrderDeliver(OrderDeliver { id: oid(1) }));
    shop.done(ADMIN, call_off(SALE));
    assert_eq!(concerns(&shop, 1), ["called_off"]);
    shop.done(STAFF, Action::OrdersAcknowledge(OrdersAcknowledge { ids: vec![oid(1)] }));
    assert!(concerns(&shop, 1).is_empty());
}

#[test]
fn acknowledging_an_order_clears_its_flags_for_a_canceled_sale_and_an_outdated_label_together() {
    let mut shop = Shop::with_product();
    let ticket = ProductCreate { no_shipping: true, ..product_of(ProductId::new(2), 1) };
    let sale = SaleCreate { product: ticket.id, ..sale_of(SALE, 1) };
    shop.done(STAFF, Action::ProductCreate(ticket));
    shop.done(STAFF, Action::SaleCreate(sale));
    shop.done(customer(1), order_of(1, &[(P, 1), (S, 1)]));
    shop.pay(1);
    shop.done(STAFF, Action::OrdersPack(OrdersPack { ids: vec![oid(1)] }));
    refund_one_unit(&mut shop);
    shop.done(STAFF, Action::OrderDeliver(OrderDeliver { id: oid(1) }));
    shop.done(ADMIN, call_off(SALE));
    assert_eq!(concerns(&shop, 1), ["label_outdated", "called_off"]);
    shop.done(STAFF, Action::OrdersAcknowledge(OrdersAcknowledge { ids: vec![oid(1)] }));
    assert!(concerns(&shop, 1).is_empty());
}

#[test]
fn refunding_the_units_of_a_canceled_sale_clears_the_flag_even_if_the_order_has_other_units() {
    let mut shop = Shop::empty();
    let ticket = ProductId::new(2);
    for id in [PRODUCT, ticket] {
        let product = ProductCreate { no_shipping: true, ..product_of(id, 1) };
        shop.done(STAFF, Action::ProductCreate(product));
    }
    shop.done(STAFF, Action::SaleCreate(SaleCreate { product: ticket, ..sale_of(SALE, 1) }));
    shop.done(customer(1), order_of(1, &[(P, 1), (S, 1)]));
    shop.pay(1);
    shop.done(STAFF, Action::OrderDeliver(OrderDeliver { id: oid(1) }));
    shop.done(ADMIN, call_off(SALE));
    assert_eq!(concerns(&shop, 1), ["called_off"]);
    let lines = vec![RequestedLine { target: S, quantity: 1 }];
    shop.done(ADMIN, Action::OrderRefund(OrderRefund { lines, ..OrderRefund::whole(oid(1)) }));
    assert!(concerns(&shop, 1).is_empty());
}

#[test]
fn the_shipping_timer_of_a_preorder_waits_for_the_first_day_of_shipping() {
    let mut shop = Shop::with_product();
    move_orders_to(&mut shop, 5);
    shop.order(1, P, 1);
    shop.pay(1);
    shop.now = DAY;
    shop.tick();
    assert_eq!((shop.row(1).status, shop.row(1).due_at), (Status::Paid, Some(date(5).start())));
    shop.now = 5 * DAY;
    shop.tick();
    assert_eq!(shop.row(1).status, Status::Shipping);
}

#[test]
fn an_order_ships_on_a_date_that_was_moved_earlier_even_if_it_still_stores_the_old_date() {
    let last = u128::from(STEP_MAX) + 1;
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 100)));
    move_orders_to(&mut shop, 10);
    for id in 1..=last {
        quickly(&mut shop, customer(id), order_of(id, &[(P, 1)]));
        quickly(&mut shop, ADMIN, paid_outside(id));
    }
    set_day(&mut shop, 1);
    assert_eq!(shop.row(last).ships_from(), Some(date(10)));
    shop.now = DAY;
    shop.tick();
    assert_eq!(shop.row(last).status, Status::Shipping);
}
