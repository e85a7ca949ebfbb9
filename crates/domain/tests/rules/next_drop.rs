//! Tests subscriptions to a product's next sale: which sale is announced, and who gets a mail.

use firstcome_domain::command::*;
use firstcome_domain::reminder::request::{NextDropList, NextDropRequest};
use firstcome_domain::reminder::{LEAD_MS, SaleReminder};
use firstcome_domain::{Millis, ProductId, SaleId, UserId, View as _};

use crate::draw_reports::block;
use crate::mailings::quickly;
use crate::reminders::{serve_requests, with_requests};
use crate::shop::*;

const NEXT: SaleId = SaleId::new(2);

const fn ask(product: u128) -> Action {
    Action::NextDropAsk(NextDropAsk { product: ProductId::new(product) })
}

/// Returns the sales whose announcement to subscribers is still pending.
fn announced(shop: &Shop) -> Vec<SaleId> {
    let lists = NextDropList::announced(&shop.memory);
    lists.iter().flat_map(|list| &list.announced).map(|(sale, _)| *sale).collect()
}

/// Returns the products whose next sale a buyer has asked to be notified of.
fn requested(shop: &Shop, buyer: u128) -> Vec<u128> {
    let requests = NextDropRequest::of_buyer(&shop.memory, UserId::new(buyer));
    requests.iter().map(|request| request.product.get()).collect()
}

#[test]
fn a_sale_is_announced_when_it_is_published_but_not_as_a_draft_or_after_an_edit() {
    let mut shop = with_requests(1);
    let mut draft = sale_of(NEXT, 1);
    draft.extra.is_draft = true;
    shop.done(STAFF, Action::SaleCreate(draft));
    assert_eq!(announced(&shop), []);

    let mut publish = no_update(NEXT, 1);
    publish.extra.is_draft = Some(false);
    shop.done(STAFF, Action::SaleUpdate(publish));
    assert_eq!(announced(&shop), [NEXT]);
    assert_eq!(serve_requests(&mut shop, None), [1]);

    shop.done(customer(1), ask(1));
    let rename = SaleUpdate { title: Some("New".into()), ..no_update(NEXT, 2) };
    shop.done(STAFF, Action::SaleUpdate(rename));
    assert_eq!(announced(&shop), []);
}

#[test]
fn if_the_first_of_two_new_sales_is_closed_before_it_opens_buyers_hear_of_the_second() {
    let mut shop = with_requests(1);
    let mistake = SaleCreate { opens_at: Millis::new(DAY), ..sale_of(NEXT, 1) };
    let second = SaleId::new(3);
    shop.done(STAFF, Action::SaleCreate(mistake));
    shop.done(STAFF, Action::SaleCreate(sale_of(second, 1)));
    assert_eq!(announced(&shop), [NEXT, second]);
    shop.done(STAFF, close(NEXT));
    assert_eq!(serve_requests(&mut shop, None), [1]);
}

#[test]
fn buyers_hear_of_a_sale_that_opens_without_units_once_it_has_some() {
    let mut shop = with_requests(1);
    shop.done(STAFF, Action::SaleCreate(sale_of(NEXT, 0)));
    assert!(serve_requests(&mut shop, None).is_empty());
    let units = SaleAllot { id: NEXT, allotment: Allotment::UpFromNew, quantity: 1, note: None };
    shop.done(STAFF, Action::SaleAllot(units));
    assert_eq!(serve_requests(&mut shop, None), [1]);
}

#[test]
fn a_blocked_buyer_is_not_mailed_about_the_next_sale() {
    let mut shop = with_requests(2);
    shop.done(ADMIN, block(&shop.memory, 1, true));
    shop.done(STAFF, Action::SaleCreate(sale_of(NEXT, 1)));
    assert_eq!(serve_requests(&mut shop, None), [2]);
}

#[test]
fn a_subscriber_who_booked_a_reminder_in_time_does_not_also_get_the_next_sale_announcement() {
    let mut shop = with_requests(2);
    let sale = SaleCreate { opens_at: Millis::new(LEAD_MS), ..sale_of(NEXT, 1) };
    shop.done(STAFF, Action::SaleCreate(sale));
    let booking = ReminderBook { sale: NEXT, session: None };
    shop.done(customer(1), Action::ReminderBook(booking));
    shop.now = 1;
    shop.done(customer(2), Action::ReminderBook(booking));
    assert_eq!(serve_requests(&mut shop, None), [2]);
}

#[test]
fn a_next_sale_subscription_becomes_a_reminder_for_the_last_chosen_size_if_the_sale_stocks_it() {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 0)));
    for size in [41, 42, 43, 44] {
        shop.done(STAFF, variant_of(size, 5));
    }
    // Buyer 1 changes their mind, and then asks again without a size.
    for (buyer, product) in [(1, 41), (1, 42), (1, 1), (2, 43), (3, 44)] {
        shop.done(customer(buyer), ask(product));
    }
    let variants = [(41, 1), (42, 1), (43, 0)].map(|(size, units)| (ProductId::new(size), units));
    let sale =
        SaleCreate { opens_at: Millis::new(DAY), variants: variants.into(), ..sale_of(SALE, 0) };
    shop.done(STAFF, Action::SaleCreate(sale));
    serve_requests(&mut shop, None);

    let size_42 = shop.sale().extra.variants[1];
    for (buyer, expected) in [(1, Some(size_42)), (2, None), (3, None)] {
        let reminder = shop.memory.get::<SaleReminder>((SALE, UserId::new(buyer))).unwrap();
        assert_eq!(reminder.variant, expected, "buyer {buyer}");
    }
}

#[test]
fn a_buyers_101st_next_sale_subscription_replaces_their_oldest_and_affects_no_other_buyer() {
    let mut shop = Shop::empty();
    for product in 1..=101 {
        let create = Action::ProductCreate(product_of(ProductId::new(product), 0));
        quickly(&mut shop, STAFF, create);
    }
    shop.done(customer(2), ask(101));
    for product in (1..=101).rev() {
        quickly(&mut shop, customer(1), ask(product));
    }
    assert_eq!(requested(&shop, 1), (1..=100).collect::<Vec<_>>());
    assert_eq!(requested(&shop, 2), [101]);
}
