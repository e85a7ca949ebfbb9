//! Which notices an edit of a sale or product sends to the waitlist, and to buyers with a reminder.

use firstcome_domain::command::*;
use firstcome_domain::effect::{Effect, Mail, Notice, Work};
use firstcome_domain::kernel::date::Date;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::mailing::row::Detail;
use firstcome_domain::mailing::{Content, Mailing};
use firstcome_domain::product::Product;
use firstcome_domain::stock::PoolId;
use firstcome_domain::{Millis, ProductId, View as _};
use firstcome_testing::fixture;

use crate::mailings::{finish_and_deliver, shop_of};
use crate::shop::*;
use crate::told::finish_mailings;

/// Returns a sold-out sale that customer 1 waits for.
fn with_waitlist() -> Shop {
    let mut shop = shop_of(1, sale_of(SALE, 0));
    shop.done(customer(1), join(1, S, 1));
    shop
}

/// Returns a sale that opens in ten days. Of its two customers, the first has booked a reminder.
fn with_reminder() -> Shop {
    let mut shop = shop_of(2, SaleCreate { opens_at: Millis::new(10 * DAY), ..sale_of(SALE, 5) });
    book(&mut shop, 1);
    shop
}

fn book(shop: &mut Shop, buyer: u128) {
    shop.done(customer(buyer), Action::ReminderBook(ReminderBook { sale: SALE, session: None }));
}

/// Changes the sale's first day of shipping, its purchase limit, or both in one command.
fn edit(shop: &mut Shop, shipping_day: Option<i64>, limit: Option<u32>) {
    let mut update = no_update(SALE, shop.sale().row.version);
    update.extra.ships_from = shipping_day.map(|day| Some(Date::of(Millis::new(day * DAY))));
    update.per_customer_limit = limit;
    shop.done(STAFF, Action::SaleUpdate(update));
}

fn discontinue(shop: &mut Shop) {
    let if_version = shop.memory.get::<Product>(PRODUCT).unwrap().row.version;
    let status = ProductSetStatus { id: PRODUCT, if_version, discontinued: true };
    shop.done(STAFF, Action::ProductSetStatus(status));
}

/// Finishes all mailings and empties the outbox. Returns what each mail said, sorted by kind.
fn notices(shop: &mut Shop) -> Vec<Content> {
    finish_mailings(&mut shop.memory);
    let mut contents = Vec::new();
    for effect in shop.memory.all::<Effect>() {
        if let Work::Mail(Mail::Notice { notice: Notice::Mailing(mail), .. }) = effect.work {
            contents.push(shop.memory.get::<Mailing>(mail.mailing).unwrap().content.clone());
        }
    }
    finish_and_deliver(shop);
    contents.sort_by_key(Content::as_str);
    contents
}

fn changed(details: &[Detail]) -> Content {
    Content::Changed(details.iter().copied().collect())
}

#[test]
fn each_edit_of_the_shipping_day_or_purchase_limit_sends_one_mail_to_the_waitlist() {
    let mut shop = with_waitlist();
    edit(&mut shop, Some(20), None);
    assert_eq!(notices(&mut shop), [Content::ShipsFrom]);
    edit(&mut shop, None, Some(2));
    assert_eq!(notices(&mut shop), [changed(&[Detail::Limit])]);
    edit(&mut shop, Some(21), Some(3));
    assert_eq!(notices(&mut shop), [changed(&[Detail::Limit, Detail::ShipsFrom])]);
    edit(&mut shop, Some(22), None);
    assert_eq!(notices(&mut shop), [Content::ShipsFrom], "the last mail named another day");
}

#[test]
fn a_new_shipping_day_is_still_mailed_if_the_limit_changes_before_that_mail_is_queued() {
    let mut shop = with_waitlist();
    edit(&mut shop, Some(20), None);
    edit(&mut shop, None, Some(2));
    assert_eq!(notices(&mut shop), [Content::ShipsFrom, changed(&[Detail::Limit])]);
}

#[test]
fn the_waitlist_is_mailed_when_its_product_is_taken_off_sale() {
    let mut shop = with_waitlist();
    discontinue(&mut shop);
    assert_eq!(notices(&mut shop), [Content::Offer]);
}

#[test]
fn the_waitlist_is_mailed_either_that_its_sale_has_closed_or_that_it_was_canceled() {
    for (end, expected) in
        [(close(SALE), Content::Closed), (call_off(SALE), Content::CalledOff("no stock".into()))]
    {
        let mut shop = with_waitlist();
        shop.done(ADMIN, end);
        assert_eq!(notices(&mut shop), [expected]);
    }
}

#[test]
fn entrants_are_mailed_about_a_delay_only_if_their_draw_is_paused_at_its_opening_time() {
    for (is_paused, expected) in [(false, vec![]), (true, vec![Content::Delayed])] {
        let opens_at = Millis::new(MINUTE);
        let draw = SaleCreate { admission: fixture::local_draw(), opens_at, ..sale_of(SALE, 1) };
        let mut shop = shop_of(1, draw);
        shop.done(customer(1), enter(1, S, 1, Pass::default()));
        if is_paused {
            shop.done(STAFF, pause(SALE));
        }
        assert_eq!(notices(&mut shop), []);
        shop.now = MINUTE;
        shop.tick();
        assert_eq!(notices(&mut shop), expected);
    }
}

#[test]
fn a_buyer_with_an_unpaid_order_is_mailed_when_its_size_is_renamed_even_after_the_sale_closed() {
    let id = ProductId::new(41);
    for is_closed in [false, true] {
        let mut shop = Shop::empty();
        shop.sign_up(1);
        shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 0)));
        shop.done(STAFF, variant_of(41, 1));
        let sale = SaleCreate { variants: vec![(id, 1)], ..sale_of(SALE, 0) };
        shop.done(STAFF, Action::SaleCreate(sale));
        shop.order(1, PoolId::Sale(shop.sale().extra.variants[0]), 1);
        if is_closed {
            shop.done(STAFF, close(SALE));
        }
        let mut update = no_product_update(id, shop.memory.get::<Product>(id).unwrap().row.version);
        update.extra.options = Some([("Size".to_owned(), "42".to_owned())].into());
        shop.done(STAFF, Action::ProductUpdate(update));
        assert_eq!(notices(&mut shop), [changed(&[Detail::Item])], "closed: {is_closed}");
    }
}

#[test]
fn an_edit_of_the_purchase_limit_starts_no_mailing_if_nobody_waits_and_every_order_is_paid() {
    let mut shop = shop_of(1, sale_of(SALE, 5));
    shop.order(1, S, 1);
    shop.pay(1);
    edit(&mut shop, None, Some(2));
    assert_eq!(shop.memory.all::<Mailing>().count(), 0);
}

/// A node running a release that supports only level 2 would not create the mailing, so the
/// replicas would diverge if newer nodes did.
#[test]
fn at_feature_level_2_closing_a_sale_starts_no_mailing_to_its_waitlist() {
    let mut shop = Shop::at(Level::SECOND).and_product();
    shop.done(STAFF, Action::SaleCreate(SaleCreate { waitlist: true, ..sale_of(SALE, 0) }));
    shop.done(customer(1), join(1, S, 1));
    shop.done(STAFF, close(SALE));
    assert_eq!(shop.memory.all::<Mailing>().count(), 0);
}

#[test]
fn a_buyer_with_a_reminder_is_mailed_about_a_new_shipping_day_but_not_a_new_purchase_limit() {
    let mut shop = with_reminder();
    let details = |shop: &mut Shop| match &notices(shop)[..] {
        [Content::Plan { details, .. }] => details.iter().copied().collect::<Vec<_>>(),
        other => panic!("not one notice: {other:?}"),
    };
    edit(&mut shop, None, Some(2));
    assert_eq!(notices(&mut shop), []);
    edit(&mut shop, Some(20), None);
    assert_eq!(details(&mut shop), [Detail::ShipsFrom]);
    discontinue(&mut shop);
    assert_eq!(details(&mut shop), [Detail::Offer]);
}

#[test]
fn a_buyer_with_a_reminder_is_mailed_about_a_new_price() {
    let mut shop = with_reminder();
    let update = no_update(SALE, shop.sale().row.version);
    shop.done(STAFF, Action::SaleUpdate(SaleUpdate { price: Some(won(2 * PRICE)), ..update }));
    let [Content::Plan { details, .. }] = &notices(&mut shop)[..] else { panic!("one notice") };
    assert_eq!(*details, [Detail::Price].into());
}

#[test]
fn a_buyer_with_a_reminder_is_not_mailed_about_changes_after_being_told_that_the_sale_has_closed() {
    let mut shop = with_reminder();
    shop.done(STAFF, close(SALE));
    assert_eq!(finish_and_deliver(&mut shop), [1]);
    edit(&mut shop, Some(20), None);
    assert_eq!(notices(&mut shop), []);
}

#[test]
fn a_buyer_is_mailed_about_every_change_after_they_booked_a_reminder() {
    let mut shop = with_reminder();
    edit(&mut shop, Some(20), None);
    assert_eq!(finish_and_deliver(&mut shop), [1]);
    book(&mut shop, 2);
    for (day, mailed) in [(21, vec![1, 2]), (22, vec![1, 2]), (23, vec![1, 2]), (24, vec![1, 2])] {
        edit(&mut shop, Some(day), None);
        assert_eq!(finish_and_deliver(&mut shop), mailed, "day {day}");
    }
}
