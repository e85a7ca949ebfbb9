//! When an order counts as shipped and delivered, and deliveries that are reported late.
//!
//! With the default settings, the timers for shipping, delivery and confirmation take one day each.

use firstcome_domain::command::*;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::settings::Settings;
use firstcome_domain::shop::Profile;
use firstcome_domain::{Millis, Refusal, View as _};

use crate::shop::*;

const HOUR: i64 = 60 * MINUTE;

fn ship() -> Action {
    Action::OrderShip(OrderShip { id: oid(1), tracking_no: None, carrier: None })
}

fn report_arrival(shop: &mut Shop, at: i64) -> Order {
    let report = OrderDeliverAt { id: oid(1), at: Millis::new(at) };
    order_in(shop.done(STAFF, Action::OrderDeliverAt(report)))
}

/// Returns a shop whose order was paid at time 0, and then left to its timers for the given number of days.
fn left_to_timers(days: i64) -> Shop {
    let mut shop = Shop::with_product();
    shop.order(1, P, 1);
    shop.pay(1);
    for day in 1..=days {
        shop.now = day * DAY;
        shop.tick();
    }
    shop
}

#[test]
fn the_times_of_a_reported_shipment_and_delivery_are_known_at_feature_level_5_and_later() {
    for level in [Level(5), Level::NEWEST] {
        let mut shop = Shop::at(level).and_product();
        shop.order(1, P, 1);
        shop.pay(1);
        shop.now = HOUR;
        let shipped = order_in(shop.done(STAFF, ship()));
        assert_eq!(shipped.shipped_at(), Some(Millis::new(HOUR)));
        assert_eq!(shipped.delivered_at(), None);
        shop.now = 2 * HOUR;
        shop.done(STAFF, Action::OrderDeliver(OrderDeliver { id: oid(1) }));
        assert_eq!(shop.row(1).delivered_at(), Some(Millis::new(2 * HOUR)));
    }
}

#[test]
fn an_order_marked_shipped_and_delivered_automatically_has_no_shipping_or_delivery_timestamp() {
    let order = left_to_timers(2).row(1);
    assert_eq!(order.status, Status::Delivered);
    assert_eq!(order.shipped_at(), None);
    assert_eq!(order.delivered_at(), None);
}

#[test]
fn an_order_without_a_parcel_has_no_timer_until_staff_mark_it_as_shipped() {
    let mut shop = Shop::empty();
    let ticket = ProductCreate { no_shipping: true, ..product_of(PRODUCT, 10) };
    shop.done(STAFF, Action::ProductCreate(ticket));
    shop.order(1, P, 1);
    assert_eq!(shop.pay(1).due_at, None);
    shop.now = HOUR;
    assert_eq!(order_in(shop.done(STAFF, ship())).due_at, Some(Millis::new(HOUR + DAY)));
}

#[test]
fn the_return_window_of_a_backdated_delivery_counts_from_the_arrival() {
    let mut shop = left_to_timers(0);
    shop.done(STAFF, ship());
    shop.now = 5 * HOUR;
    let order = report_arrival(&mut shop, 2 * HOUR);
    assert_eq!(order.status, Status::Delivered);
    assert_eq!(order.due_at, Some(Millis::new(2 * HOUR + DAY)));
}

#[test]
fn reporting_the_actual_delivery_time_can_extend_the_return_window_but_never_shortens_it() {
    // The timer marks the order as delivered on day 2, so the return window was due to end on day
    // 3. Each case is the reported delivery time and the expected end of the window.
    for (arrival, end) in [(2 * DAY - HOUR, 3 * DAY), (2 * DAY + HOUR, 3 * DAY + HOUR)] {
        let mut shop = left_to_timers(2);
        shop.now += 2 * HOUR;
        let order = report_arrival(&mut shop, arrival);
        assert_eq!(order.status, Status::Delivered);
        assert_eq!(order.delivered_at(), Some(Millis::new(arrival)));
        assert_eq!(order.due_at, Some(Millis::new(end)));
        assert!(!order.extra.is_reopened);
    }
}

#[test]
fn reporting_a_late_delivery_reopens_the_return_window_of_an_automatically_finalized_order() {
    let mut shop = left_to_timers(3);
    assert_eq!(shop.row(1).status, Status::Confirmed);
    shop.now = 4 * DAY;
    let order = report_arrival(&mut shop, 4 * DAY);
    assert_eq!(order.status, Status::Delivered);
    assert_eq!(order.due_at, Some(Millis::new(5 * DAY)));
    assert!(order.extra.is_reopened);
}

#[test]
fn an_order_that_arrives_during_a_return_request_becomes_delivered_when_the_request_is_withdrawn() {
    let mut shop = left_to_timers(1);
    shop.done(customer(1), Action::OrderReturn(OrderReturn { id: oid(1) }));
    shop.now = DAY + HOUR;
    assert_eq!(report_arrival(&mut shop, DAY + HOUR).status, Status::ReturnRequested);
    shop.done(customer(1), Action::ReturnWithdraw(ReturnWithdraw { id: oid(1) }));
    assert_eq!(shop.row(1).status, Status::Delivered);
    assert_eq!(shop.row(1).due_at, Some(Millis::new(2 * DAY + HOUR)));
}

#[test]
fn an_order_keeps_the_return_window_that_applied_when_it_was_placed() {
    let mut shop = Shop::with_product();
    let set_window = |shop: &mut Shop, return_window_ms| {
        let settings = Settings { return_window_ms, ..shop.memory.settings() };
        let update = SettingsUpdate { if_version: settings.row.version, settings };
        shop.done(ADMIN, Action::SettingsUpdate(update));
    };
    set_window(&mut shop, 30 * DAY);
    shop.order(1, P, 1);
    set_window(&mut shop, DAY);
    shop.deliver(1);
    assert_eq!(shop.row(1).due_at, Some(Millis::new(30 * DAY)));
}

#[test]
fn a_return_of_some_of_the_delivered_units_refunds_and_restocks_only_those() {
    let mut shop = Shop::with_product();
    shop.order(1, P, 3);
    shop.deliver(1);
    let lines = vec![RequestedLine { target: P, quantity: 1 }];
    shop.done(customer(1), Action::OrderReturnLines(OrderReturnLines { id: oid(1), lines }));
    let receive = ReturnReceive { id: oid(1), restock: true, extra: ReturnReceiveExtra::default() };
    let order = order_in(shop.done(STAFF, Action::ReturnReceive(receive)));
    assert_eq!(order.payment.refunded_or_pending(0), PRICE);
    assert_eq!(shop.units(P), [8, 0, 2]);
}

#[test]
fn switching_off_automatic_shipping_also_stops_the_timer_of_an_order_that_is_already_paid() {
    let mut shop = left_to_timers(0);
    let settings = Settings { ship_after_ms: None, ..shop.memory.settings() };
    let if_version = settings.row.version;
    shop.done(ADMIN, Action::SettingsUpdate(SettingsUpdate { if_version, settings }));
    shop.now = DAY;
    shop.tick();
    assert_eq!((shop.row(1).status, shop.row(1).due_at), (Status::Paid, None));
}

#[test]
fn a_reported_delivery_cannot_be_reported_again_to_reopen_an_automatically_finalized_order() {
    let mut shop = left_to_timers(1);
    report_arrival(&mut shop, DAY);
    shop.now = 2 * DAY;
    shop.tick();
    let again = OrderDeliverAt { id: oid(1), at: Millis::new(shop.now) };
    let refusal = shop.refused(STAFF, Action::OrderDeliverAt(again));
    assert_eq!(refusal, Refusal::WrongStatus { status: Status::Confirmed });
}

#[test]
fn an_order_delivered_before_the_shop_offered_withdrawals_stays_open_for_the_legal_period() {
    let mut shop = left_to_timers(0);
    shop.done(STAFF, ship());
    report_arrival(&mut shop, 0);
    let profile = Profile { withdrawal: true, ..Profile::default() };
    let if_version = shop.memory.shop().row.version;
    shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version, profile }));
    // The statutory withdrawal period runs until midnight at the end of the return window's last
    // day.
    for (now, status) in [(DAY, Status::Delivered), (2 * DAY, Status::Confirmed)] {
        shop.now = now;
        shop.tick();
        assert_eq!(shop.row(1).status, status);
    }
}

#[test]
fn an_automatically_accepted_return_is_scrapped() {
    for is_reported in [true, false] {
        let mut shop = left_to_timers(2);
        if is_reported {
            report_arrival(&mut shop, 2 * DAY);
        }
        shop.done(customer(1), Action::OrderReturn(OrderReturn { id: oid(1) }));
        shop.now += DAY;
        shop.tick();
        assert_eq!(shop.row(1).status, Status::Returned);
        assert_eq!((shop.stock(P).available, shop.stock(P).scrapped), (9, 1));
    }
}
