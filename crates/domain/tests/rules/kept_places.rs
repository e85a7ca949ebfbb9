//! Tests which waitlist and draw entries are served, and which keep their position while they
//! cannot be served, from feature level 3 on.

use firstcome_domain::command::*;
use firstcome_domain::draw::Draw;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::sale::Admission;
use firstcome_domain::settings::Settings;
use firstcome_domain::stock::PoolId;
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::waitlist::position::{Ahead, ahead_in_draw};
use firstcome_domain::{Millis, ProductId, View as _, WaitlistEntryId};
use firstcome_testing::fixture;

use crate::shop::*;

const CODE: Pass = Pass { access_code: Some([8; 16]), claim: None };

/// A draw that opens after a minute, with a limit of 3.
fn draw_of(units: u64, needs_code: bool) -> Shop {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 10)));
    let sale = SaleCreate {
        admission: Admission { needs_code, ..fixture::local_draw() },
        opens_at: Millis::new(MINUTE),
        per_customer_limit: 3,
        pay_within_ms: Some(PAY_WITHIN),
        ..sale_of(SALE, units)
    };
    shop.sell_beside_stock(sale);
    shop
}

fn enters(shop: &mut Shop, id: u128, quantity: u32) {
    shop.done(customer(id), enter(id, S, quantity, Pass::default()));
}

fn throw(shop: &mut Shop) {
    shop.now = shop.sale().opens_at.get();
    shop.done(Actor::Node, Action::DrawThrow(fixture::throw(SALE)));
}

fn add_unit(shop: &mut Shop, id: firstcome_domain::SaleId) {
    let allotment = Allotment::UpFromGeneral;
    shop.done(STAFF, Action::SaleAllot(SaleAllot { id, allotment, quantity: 1, note: None }));
}

fn waits(shop: &Shop, id: u128) -> bool {
    shop.memory.get::<WaitlistEntry>(WaitlistEntryId::new(id)).unwrap().is_waiting()
}

/// Returns the order that was created for waitlist entry `id`.
fn turn(shop: &Shop, id: u128) -> Order {
    let entry = shop.memory.get::<WaitlistEntry>(WaitlistEntryId::new(id)).unwrap();
    shop.row(entry.order.unwrap().get())
}

fn update(shop: &mut Shop, change: impl FnOnce(&mut SaleUpdate)) -> &'static str {
    let mut update = no_update(SALE, shop.sale().row.version);
    change(&mut update);
    shop.code(STAFF, Action::SaleUpdate(update))
}

#[test]
fn after_the_purchase_limit_is_lowered_draw_winners_get_only_as_many_units_as_it_allows() {
    let mut shop = draw_of(4, false);
    (1..=8).for_each(|id| enters(&mut shop, id, 2));
    assert_eq!(update(&mut shop, |it| it.per_customer_limit = Some(1)), "done");
    throw(&mut shop);
    let quantities: Vec<_> = shop.memory.orders().map(|it| it.lines[0].quantity).collect();
    assert_eq!(quantities, [1; 4]);
    assert_eq!((1..=8).filter(|id| waits(&shop, *id)).count(), 4);
    assert_eq!(shop.code(customer(9), order_of(9, &[(S, 1)])), "sold_out");
}

#[test]
fn the_last_unit_is_held_for_an_entrant_who_wants_two_until_one_payment_period_has_passed() {
    let mut shop = draw_of(1, false);
    enters(&mut shop, 1, 2);
    throw(&mut shop);
    assert_eq!(shop.code(customer(2), order_of(2, &[(S, 1)])), "sold_out");
    enters(&mut shop, 2, 1);
    enters(&mut shop, 3, 1);
    shop.now += PAY_WITHIN - 1;
    assert_eq!(shop.tick().1, Some(Millis::new(shop.now + 1)));
    assert!(waits(&shop, 2));
    shop.now += 1;
    shop.tick();
    assert_eq!(turn(&shop, 2).status, Status::PaymentPending);

    shop.now += PAY_WITHIN;
    shop.tick();
    assert_eq!(turn(&shop, 3).status, Status::PaymentPending, "the unit has waited before");
    assert!(waits(&shop, 1));
}

#[test]
fn a_draw_entrant_who_wants_two_units_is_served_once_a_second_is_free_or_they_ask_for_one() {
    for is_lowered in [false, true] {
        let mut shop = draw_of(1, false);
        enters(&mut shop, 1, 2);
        throw(&mut shop);
        enters(&mut shop, 2, 1);
        if is_lowered {
            let lower = WaitlistLower { id: WaitlistEntryId::new(1), quantity: 1 };
            shop.done(customer(1), Action::WaitlistLower(lower));
        } else {
            add_unit(&mut shop, SALE);
        }
        assert_eq!(turn(&shop, 1).lines[0].quantity, if is_lowered { 1 } else { 2 });
        assert!(waits(&shop, 2));
    }
}

#[test]
fn a_unit_is_held_for_draw_entrants_only_while_they_wait_and_all_want_more_than_is_available() {
    let mut shop = draw_of(1, false);
    (1..=5).for_each(|id| enters(&mut shop, id, if id == 5 { 1 } else { 2 }));
    throw(&mut shop);
    assert_eq!(turn(&shop, 5).status, Status::PaymentPending);
    enters(&mut shop, 6, 1);
    add_unit(&mut shop, SALE);
    for id in 1..=4 {
        assert!(waits(&shop, 6));
        shop.done(customer(id), leave(id));
    }
    assert!(!waits(&shop, 6));
}

#[test]
fn a_waitlisted_buyer_with_an_unpaid_order_in_the_sale_is_skipped_but_keeps_their_position() {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 0)));
    shop.done(STAFF, variant_of(41, 5));
    shop.done(STAFF, variant_of(42, 5));
    let variants = vec![(ProductId::new(41), 0), (ProductId::new(42), 1)];
    let sale = SaleCreate { variants, waitlist: true, per_customer_limit: 2, ..sale_of(SALE, 0) };
    shop.done(STAFF, Action::SaleCreate(sale));
    let [small, large] = shop.sale().extra.variants[..] else { panic!("two sizes") };
    for id in 1..=3 {
        shop.done(customer(id), join(id, PoolId::Sale(small), 1));
    }
    shop.order(1, PoolId::Sale(large), 1);
    add_unit(&mut shop, small);
    assert_eq!([1, 2, 3].map(|id| waits(&shop, id)), [true, false, true]);
    shop.pay(1);
    add_unit(&mut shop, small);
    assert_eq!([1, 3].map(|id| waits(&shop, id)), [false, true]);
}

#[test]
fn orders_promoted_from_a_waitlist_do_not_count_towards_the_pending_order_limit() {
    let mut shop = Shop::empty();
    let settings = Settings { max_pending_orders: 1, ..Settings::default() };
    shop.done(ADMIN, Action::SettingsUpdate(SettingsUpdate { if_version: 0, settings }));
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 10)));
    shop.sell_beside_stock(SaleCreate { waitlist: true, ..sale_of(SALE, 0) });
    shop.done(customer(1), join(1, S, 1));
    shop.order(1, P, 1);
    add_unit(&mut shop, SALE);
    assert_eq!(turn(&shop, 1).status, Status::PaymentPending);
    assert_eq!(shop.code(customer(1), order_of(2, &[(P, 1)])), "too_many_pending_orders");
    shop.cancel(1);
    assert_eq!(shop.code(customer(1), order_of(2, &[(P, 1)])), "done");
}

#[test]
fn the_opening_of_a_draw_with_entries_can_only_be_postponed() {
    let mut shop = draw_of(1, false);
    enters(&mut shop, 1, 1);
    let opens = |at| move |it: &mut SaleUpdate| it.opens_at = Some(Millis::new(at));
    assert_eq!(update(&mut shop, opens(MINUTE - 1)), "sale_open");
    assert_eq!(update(&mut shop, opens(2 * MINUTE)), "done");
    assert_eq!(shop.sale().extra.earlier_openings, [Millis::new(MINUTE)]);
    shop.now = MINUTE;
    enters(&mut shop, 2, 1);
    throw(&mut shop);
    assert_eq!(shop.memory.get::<Draw>(SALE).unwrap().entries, 2);
    assert_eq!(update(&mut shop, opens(3 * MINUTE)), "sale_open");
}

#[test]
fn an_access_code_is_freed_by_canceling_its_order_but_not_by_leaving_a_draw_before_it_opens() {
    let mut shop = draw_of(2, true);
    shop.done(STAFF, Action::AccessCodesAdd(fixture::access_code(SALE, 8)));
    shop.done(customer(1), enter(1, S, 1, CODE));
    shop.done(customer(1), leave(1));
    assert_eq!(shop.code(customer(2), enter(2, S, 1, CODE)), "access_code_invalid");
    shop.done(customer(1), enter(11, S, 1, CODE));
    shop.done(customer(1), leave(1));
    throw(&mut shop);
    shop.done(customer(2), order_with(2, CODE));
    shop.pay(2);
    assert_eq!(shop.code(customer(3), order_with(3, CODE)), "access_code_invalid");
    shop.cancel(2);
    shop.done(customer(3), order_with(3, CODE));

    let revoke = AccessCodesRevoke { sale: SALE, hashes: vec![[8; 16]] };
    shop.done(STAFF, Action::AccessCodesRevoke(revoke));
    shop.cancel(3);
    assert_eq!(shop.code(customer(4), order_with(4, CODE)), "access_code_invalid");
}

/// Returns a draw whose two entrants want two units each. Its only unit was held for them until the
/// hold expired, and has just gone to customer 3. Customer 4 is next.
fn after_an_expired_hold() -> Shop {
    let mut shop = draw_of(1, false);
    enters(&mut shop, 1, 2);
    enters(&mut shop, 2, 2);
    throw(&mut shop);
    enters(&mut shop, 3, 1);
    enters(&mut shop, 4, 1);
    shop.now += PAY_WITHIN - 1;
    // This order of general stock has nothing to do with the draw.
    shop.order(9, P, 1);
    shop.now += 1;
    shop.tick();
    assert_eq!(turn(&shop, 3).status, Status::PaymentPending);
    shop
}

#[test]
fn a_newly_added_unit_is_held_for_one_payment_period_for_draw_entrants_who_want_two() {
    let mut shop = after_an_expired_hold();
    shop.pay(turn(&shop, 3).id.get());
    add_unit(&mut shop, SALE);
    shop.now += PAY_WITHIN - 1;
    shop.tick();
    assert!(waits(&shop, 4));
    shop.now += 1;
    shop.tick();
    assert_eq!(turn(&shop, 4).status, Status::PaymentPending);
}

#[test]
fn a_freed_unit_is_held_for_a_draw_entrant_only_once_even_if_an_unrelated_order_also_expires() {
    let mut shop = after_an_expired_hold();
    shop.now += PAY_WITHIN;
    shop.tick();
    assert_eq!(shop.row(9).status, Status::Expired);
    assert_eq!(turn(&shop, 4).status, Status::PaymentPending);
}

#[test]
fn a_unit_held_once_for_a_draw_entrant_is_not_held_again_after_that_entrant_gets_other_units() {
    let mut shop = after_an_expired_hold();
    let allotment = Allotment::UpFromGeneral;
    shop.done(STAFF, Action::SaleAllot(SaleAllot { id: SALE, allotment, quantity: 2, note: None }));
    assert_eq!(shop.units(S), [0, 3, 0]);
    shop.done(customer(3), Action::OrderCancel(OrderCancel { id: turn(&shop, 3).id }));
    assert_eq!(turn(&shop, 4).status, Status::PaymentPending);
}

#[test]
fn waiting_positions_after_a_draw_follow_the_drawn_order_with_latecomers_last() {
    let mut shop = draw_of(1, false);
    (1..=4).for_each(|id| enters(&mut shop, id, 1));
    throw(&mut shop);
    enters(&mut shop, 5, 1);

    let draw = shop.memory.get::<Draw>(SALE).unwrap();
    let shuffle = draw.shuffle().unwrap();
    let ahead = |id: u32, place| {
        let entry = shop.memory.get::<WaitlistEntry>(WaitlistEntryId::new(id.into())).unwrap();
        ahead_in_draw(&shop.memory, &draw, &entry, place, 100)
    };
    let exactly = |at_most| Some(Ahead { at_most, is_exact: true });
    // The entrant in first place already has an order, so they have no waiting position.
    let drawn = [0, 1, 2, 3].map(|place| ahead(shuffle.index_at(place) + 1, Some(place)));
    assert_eq!(drawn, [None, exactly(0), exactly(1), exactly(2)]);
    assert_eq!(ahead(5, None), exactly(3));
}
