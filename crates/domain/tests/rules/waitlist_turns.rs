//! A buyer who keeps leaving their orders from a waitlist unpaid gets less time, and no mail.

use firstcome_domain::command::*;
use firstcome_domain::effect::Effect;
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::{View as _, WaitlistEntryId};

use crate::shop::*;

/// What a buyer gets when their turn comes.
#[derive(PartialEq, Debug)]
struct Turn {
    minutes: i64,
    is_mailed: bool,
}

const ORDINARY: Turn = Turn { minutes: 60, is_mailed: true };
const SHORT: Turn = Turn { minutes: 30, is_mailed: false };

/// Returns a sold-out sale with an hour to pay. Customers 1 and 2 have accounts.
fn shop_at(level: Level) -> Shop {
    let mut shop = Shop::at(level).and_product();
    shop.sign_up(1);
    shop.sign_up(2);
    let sale = SaleCreate { waitlist: true, pay_within_ms: Some(60 * MINUTE), ..sale_of(SALE, 0) };
    shop.done(STAFF, Action::SaleCreate(sale));
    shop
}

fn allot(shop: &mut Shop, allotment: Allotment) {
    shop.done(STAFF, Action::SaleAllot(SaleAllot { id: SALE, allotment, quantity: 1, note: None }));
}

/// The buyer joins the waitlist, gets an order and lets it expire. The sale is then sold out again.
fn miss_turn(shop: &mut Shop, buyer: u128, entry: u128) -> Turn {
    shop.done(customer(buyer), join(entry, S, 1));
    allot(shop, Allotment::UpFromGeneral);
    let order = shop.memory.get::<WaitlistEntry>(WaitlistEntryId::new(entry)).unwrap().order;
    let pay_by = shop.row(order.unwrap().get()).pay_by.unwrap().get();
    let minutes = (pay_by - shop.now) / MINUTE;
    shop.now = pay_by;
    shop.tick();
    allot(shop, Allotment::Down);
    let is_mailed = shop.memory.all::<Effect>().any(|it| it.order() == order);
    Turn { minutes, is_mailed }
}

#[test]
fn after_three_unpaid_orders_from_a_waitlist_a_buyer_gets_a_short_deadline_and_no_mail() {
    let mut shop = shop_at(Level::NEWEST);
    let turns = [1, 2, 3, 4, 5].map(|entry| miss_turn(&mut shop, 1, entry));
    assert_eq!(turns, [ORDINARY, ORDINARY, ORDINARY, SHORT, SHORT]);
    assert_eq!(miss_turn(&mut shop, 2, 6), ORDINARY, "each buyer has their own count");
}

#[test]
fn waitlist_orders_left_unpaid_below_feature_level_7_do_not_count_after_the_upgrade() {
    let mut shop = shop_at(Level::SIXTH);
    for entry in 1..=4 {
        assert_eq!(miss_turn(&mut shop, 1, entry), ORDINARY);
    }
    shop.done(ADMIN, raise_to(7));
    let turns = [5, 6, 7, 8].map(|entry| miss_turn(&mut shop, 1, entry));
    assert_eq!(turns, [ORDINARY, ORDINARY, ORDINARY, SHORT]);
}
