//! Unpaid orders: the limit for each customer, and the list and the count that staff see.

use firstcome_domain::command::*;
use firstcome_domain::order::Order;
use firstcome_domain::order::unpaid::{
    awaiting_transfer, count_later_than, page_awaiting_transfer,
};
use firstcome_domain::shop::Profile;
use firstcome_domain::{Millis, View as _};

use crate::shop::*;

fn ids(orders: &[Order]) -> Vec<u128> {
    orders.iter().map(|order| order.id.get()).collect()
}

/// Returns a shop in which the orders 4, 3, 2 and 1 were placed a minute apart, from time 0 on. Order 2
/// is paid, and the others await a bank transfer.
fn shop_awaiting_transfers() -> Shop {
    let mut shop = Shop::with_sale(5);
    let profile = Profile { payment_instructions: Some("IBAN".into()), ..Profile::default() };
    let if_version = shop.memory.shop().row.version;
    shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version, profile }));
    for id in [4, 3, 2, 1] {
        shop.order(id, S, 1);
        shop.now += MINUTE;
    }
    shop.pay(2);
    shop
}

#[test]
fn orders_that_await_a_transfer_are_listed_with_the_earliest_deadline_first() {
    let shop = shop_awaiting_transfers();
    assert_eq!(ids(&awaiting_transfer(&shop.memory, 10)), [4, 3, 1]);
    assert_eq!(ids(&awaiting_transfer(&shop.memory, 2)), [4, 3]);
}

#[test]
fn paging_through_awaited_transfers_shows_each_order_once_and_the_last_page_has_no_cursor() {
    let shop = shop_awaiting_transfers();
    let mut after = None;
    for (id, has_more) in [(4, true), (3, true), (1, false)] {
        let (orders, next) = page_awaiting_transfer(&shop.memory, after, 1);
        assert_eq!(ids(&orders), [id]);
        assert_eq!(next.is_some(), has_more);
        after = next;
    }
}

#[test]
fn counting_the_unpaid_orders_due_after_a_time_leaves_out_those_due_exactly_then() {
    let shop = shop_awaiting_transfers();
    for (at, count) in [(5 * DAY - 1, 3), (5 * DAY, 2), (5 * DAY + 3 * MINUTE, 0)] {
        assert_eq!(count_later_than(&shop.memory, SALE, Millis::new(at), 10), count, "at {at}");
    }
}

#[test]
fn a_buyer_at_the_limit_of_unpaid_orders_can_order_again_the_moment_one_expires() {
    for level in [Level(2), Level::NEWEST] {
        let mut shop = Shop::at(level).and_product();
        let mut settings = shop.memory.settings();
        settings.max_pending_orders = 1;
        let update = SettingsUpdate { if_version: settings.row.version, settings };
        shop.done(ADMIN, Action::SettingsUpdate(update));
        shop.order(1, P, 1);
        shop.now = PAY_WITHIN - 1;
        assert_eq!(shop.code(customer(1), order_of(2, &[(P, 1)])), "too_many_pending_orders");
        shop.now = PAY_WITHIN;
        assert_eq!(shop.code(customer(1), order_of(2, &[(P, 1)])), "done");
    }
}
