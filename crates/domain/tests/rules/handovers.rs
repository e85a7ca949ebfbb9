//! Items that are not shipped, and units that have left the shop.

use firstcome_domain::Millis;
use firstcome_domain::command::*;
use firstcome_domain::order::{Concern, Status};
use firstcome_domain::value::Sealed;

use crate::mailings::{ship_first_order, shop_with_parcel_and_ticket};
use crate::shop::*;
use crate::told::finish_mailings;

const HOUR: i64 = 60 * MINUTE;

/// Returns a shop whose order 1 has paid for a ticket.
fn with_ticket(level: Level, price: i64, cancel_until: Option<i64>) -> Shop {
    let mut shop = Shop::at(level);
    let mut ticket =
        ProductCreate { no_shipping: true, price: won(price), ..product_of(PRODUCT, 1) };
    ticket.extra.cancel_until = cancel_until.map(Millis::new);
    shop.done(STAFF, Action::ProductCreate(ticket));
    if shop.order(1, P, 1).status != Status::Paid {
        shop.pay(1);
    }
    shop
}

const fn hand_over() -> Action {
    Action::OrderHandOver(OrderHandOver { id: oid(1) })
}

#[test]
fn a_buyer_cancels_a_ticket_alone_only_for_an_hour_after_paying() {
    for (level, price, cancel_until, now, asks_staff) in [
        (Level::NEWEST, PRICE, None, HOUR - 1, false),
        (Level::NEWEST, PRICE, None, HOUR, true),
        (Level::NEWEST, PRICE, Some(DAY), DAY - 1, false),
        (Level::NEWEST, 0, None, 60 * DAY, false),
        (Level::SEVENTH, PRICE, None, 60 * DAY, false),
    ] {
        let mut shop = with_ticket(level, price, cancel_until);
        if level < Level::EIGHTH {
            shop.done(ADMIN, raise_to(8));
        }
        shop.now = now;
        shop.cancel(1);
        let expected = if asks_staff { Status::Paid } else { Status::Canceled };
        let order = shop.row(1);
        assert_eq!((order.status, order.has_open_cancellation()), (expected, asks_staff), "{now}");
    }
}

#[test]
fn a_cancellation_after_the_products_deadline_stays_refused() {
    let mut shop = with_ticket(Level::NEWEST, PRICE, Some(DAY));
    shop.now = DAY;
    assert_ne!(code(&shop.cancel(1)), "done");
    assert!(!shop.row(1).has_open_cancellation());
}

#[test]
fn staff_decide_a_late_withdrawal_from_a_ticket() {
    for (now, asks_staff) in [(HOUR - 1, false), (HOUR, true)] {
        let mut shop = with_ticket(Level::NEWEST, PRICE, None);
        let profile = firstcome_domain::shop::Profile { withdrawal: true, ..Default::default() };
        shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
        shop.now = now;
        let withdraw = OrderWithdraw { id: oid(1), name: Sealed(vec![9; 40]), lines: Vec::new() };
        let order = order_in(shop.done(customer(1), Action::OrderWithdraw(withdraw)));
        assert_eq!(
            (order.has_open_withdrawal(), order.status == Status::Paid),
            (asks_staff, asks_staff)
        );
    }
}

#[test]
fn a_pick_up_beside_a_parcel_waits_until_it_is_handed_over() {
    let mut shop = shop_with_parcel_and_ticket(Level::NEWEST);
    ship_first_order(&mut shop);
    assert!(shop.row(1).awaits_handover());
    let order = order_in(shop.done(STAFF, hand_over()));
    assert_eq!((order.status, order.awaits_handover()), (Status::Shipping, false));
    assert_eq!(shop.code(STAFF, hand_over()), "wrong_status");
}

#[test]
fn calling_off_lists_an_order_whose_ticket_was_handed_over_beside_a_parcel() {
    let mut shop = shop_with_parcel_and_ticket(Level::NEWEST);
    ship_first_order(&mut shop);
    shop.done(STAFF, hand_over());
    shop.done(ADMIN, call_off(SALE));
    finish_mailings(&mut shop.memory);
    assert_eq!(Vec::from_iter(shop.row(1).concerns()), [Concern::CalledOff]);
}

#[test]
fn canceling_an_order_does_not_restock_what_was_handed_over() {
    let mut shop = shop_with_parcel_and_ticket(Level::NEWEST);
    shop.done(STAFF, hand_over());
    shop.done(ADMIN, Action::OrderCancel(OrderCancel { id: oid(1) }));
    assert_eq!((shop.units(P), shop.units(S), shop.stock(S).scrapped), ([10, 0, 0], [0; 3], 1));
}

#[test]
fn refunding_a_delivered_order_restocks_only_if_staff_ask() {
    for (level, restock, available) in
        [(Level::SEVENTH, None, 10), (Level::NEWEST, None, 9), (Level::NEWEST, Some(true), 10)]
    {
        let mut shop = Shop::at(level).and_product();
        shop.order(1, P, 1);
        shop.deliver(1);
        shop.done(
            ADMIN,
            Action::OrderRefund(OrderRefund { restock, ..OrderRefund::whole(oid(1)) }),
        );
        assert_eq!(shop.units(P), [available, 0, 0]);
    }
}

#[test]
fn new_pick_up_instructions_reach_the_open_orders_of_a_closed_sale() {
    let mut shop = shop_with_parcel_and_ticket(Level::NEWEST);
    shop.done(STAFF, close(SALE));
    let moved = Some("At the gate.".to_owned());
    shop.done(
        STAFF,
        shop.sale_update(SALE, |it| it.extra.pickup_instructions = Some(moved.clone())),
    );
    finish_mailings(&mut shop.memory);
    let places: Vec<_> =
        shop.row(1).lines.into_iter().map(|it| it.extra.pickup_instructions).collect();
    assert_eq!(places, [None, moved]);
}
