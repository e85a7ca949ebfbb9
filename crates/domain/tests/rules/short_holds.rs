//! Short holds: reservations that expire early unless their buyer confirms or starts to pay.

use firstcome_domain::command::*;
use firstcome_domain::draw::report::PlaceStatus;
use firstcome_domain::draw::report::row::DrawPlace;
use firstcome_domain::effect::Effect;
use firstcome_domain::extension::row::ExtensionLength;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::payment::Provider;
use firstcome_domain::settings::row::{Settings, SettingsExtra};
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::{Millis, View as _, WaitlistEntryId};
use firstcome_testing::fixture;

use crate::draw_reports::block;
use crate::shop::*;

const FULL: i64 = 5 * DAY;
const SHORT: i64 = 30 * MINUTE;

/// Returns a shop with ten units that gives five days to pay.
fn shop_with(extra: SettingsExtra) -> Shop {
    let mut shop = Shop::with_product();
    let settings = Settings { pay_within_ms: FULL, ..shop.memory.settings() };
    let update = SettingsUpdate { if_version: settings.row.version, settings };
    shop.done(ADMIN, Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }));
    shop
}

fn hold(shop: &mut Shop, id: u128) -> Order {
    let Action::OrderCreate(order) = order_of(id, &[(P, 1)]) else { panic!("an order") };
    order_in(shop.done(customer(id), Action::OrderReserve(Reserve::new(order, true))))
}

fn pay_by(order: &Order) -> i64 {
    order.pay_by.unwrap().get()
}

fn wait(shop: &mut Shop, span_ms: i64) {
    shop.now += span_ms;
    while shop.tick().0 {}
}

#[test]
fn confirming_or_starting_to_pay_extends_a_short_reservation_to_the_full_payment_deadline() {
    let order = oid(1);
    let transfer = TransferAdd {
        order,
        amount: 1,
        received_at: None,
        reference: None,
        reinstate_as: None,
        extra: SupplyExtra::default(),
    };
    let extend =
        OrderExtend { target: ExtensionTarget::Order(order), more: ExtensionLength::Add(MINUTE) };
    let checkout = PaymentSelect {
        order,
        provider: Provider::External,
        two_phase: false,
        reference: None,
        extra: PaymentSelectExtra::default(),
    };
    for (actor, action) in [
        (customer(1), Action::OrderCommit(OrderCommit { id: order, expected_total: None })),
        (customer(1), Action::PaymentSelect(checkout)),
        (ADMIN, Action::TransferAdd(transfer)),
        (ADMIN, Action::OrderExtend(extend)),
    ] {
        let is_checkout_external = matches!(action, Action::PaymentSelect(_));
        let mut shop =
            shop_with(SettingsExtra { is_checkout_external, ..SettingsExtra::default() });
        assert_eq!(pay_by(&hold(&mut shop, 1)), SHORT);
        shop.now = 10 * MINUTE;
        let events = facts(&shop.ask(actor, action));
        assert_eq!(events.iter().filter(|it| **it == "order.extended").count(), 1, "{events:?}");
        assert_eq!((pay_by(&shop.row(1)), shop.row(1).extra.full_pay_by), (FULL, None));
    }
}

#[test]
fn reinstating_an_expired_unconfirmed_reservation_gives_the_buyer_the_full_time_to_pay() {
    let mut shop =
        shop_with(SettingsExtra { commit_within_ms: Some(5 * MINUTE), ..SettingsExtra::default() });
    hold(&mut shop, 1);
    shop.done(customer(1), pay_with(1, Provider::Sandbox));
    wait(&mut shop, 5 * MINUTE);
    assert_eq!((shop.row(1).status, shop.units(P)), (Status::Expired, [10, 0, 0]));
    let again = shop.done(
        ADMIN,
        Action::OrderReinstate(OrderReinstate {
            expired: oid(1),
            id: oid(2),
            extra: SupplyExtra::default(),
        }),
    );
    assert_eq!(pay_by(&order_in(again)), 5 * MINUTE + FULL);
}

#[test]
fn the_deadline_to_confirm_a_reservation_is_never_later_than_the_payment_deadline() {
    let order = hold(&mut Shop::with_product(), 1);
    assert_eq!((pay_by(&order), order.extra.full_pay_by), (PAY_WITHIN, None));
}

#[test]
fn an_outage_extends_both_the_reservation_deadline_and_the_full_payment_deadline() {
    let mut shop = shop_with(SettingsExtra::default());
    hold(&mut shop, 1);
    shop.now = 10 * MINUTE;
    shop.done(Actor::Node, Action::OutageEnd(OutageEnd { since: Millis::new(5 * MINUTE) }));
    wait(&mut shop, SHORT - 10 * MINUTE);
    assert_eq!(pay_by(&shop.row(1)), SHORT + 5 * MINUTE);
    shop.done(customer(1), Action::OrderCommit(OrderCommit { id: oid(1), expected_total: None }));
    assert_eq!(pay_by(&shop.row(1)), FULL + 5 * MINUTE);
}

fn join_for_short_hold(shop: &mut Shop, id: u128) {
    let Action::WaitlistJoin(entry) = enter(id, S, 1, Pass::default()) else { panic!("an entry") };
    shop.done(customer(id), Action::WaitlistReserve(Reserve::new(entry, true)));
}

fn unpaid(shop: &Shop) -> Order {
    shop.memory.orders().find(|it| it.status == Status::PaymentPending).unwrap().clone()
}

#[test]
fn an_order_created_from_a_waitlist_entry_is_initially_reserved_for_one_day() {
    let mut shop = shop_with(SettingsExtra::default());
    shop.done(STAFF, Action::SaleCreate(SaleCreate { waitlist: true, ..sale_of(SALE, 1) }));
    shop.order(1, S, 1);
    join_for_short_hold(&mut shop, 2);
    shop.cancel(1);
    let turn = unpaid(&shop);
    assert_eq!((pay_by(&turn), turn.extra.full_pay_by), (DAY, Some(Millis::new(FULL))));
}

#[test]
fn blocking_a_draw_winner_passes_the_unit_to_the_next_entrant_with_the_full_time_to_pay() {
    let mut shop = shop_with(SettingsExtra::default());
    let opens_at = Millis::new(MINUTE);
    let admission = fixture::local_draw();
    shop.done(
        STAFF,
        Action::SaleCreate(SaleCreate { opens_at, admission, waitlist: true, ..sale_of(SALE, 1) }),
    );
    join_for_short_hold(&mut shop, 1);
    join_for_short_hold(&mut shop, 2);
    wait(&mut shop, MINUTE);
    shop.done(Actor::Node, Action::DrawThrow(fixture::throw(SALE)));
    let winner = unpaid(&shop);
    assert_eq!(pay_by(&winner), MINUTE + FULL);

    shop.now = DAY;
    shop.done(ADMIN, block(&shop.memory, winner.customer.get(), true));
    assert_eq!(shop.memory.get::<DrawPlace>((SALE, 0)).unwrap().fate, PlaceStatus::RemovedByShop);
    let next = unpaid(&shop);
    assert_eq!((next.customer != winner.customer, pay_by(&next)), (true, DAY + FULL));
}

#[test]
fn blocking_a_buyer_cancels_their_non_binding_reservations_but_not_their_binding_orders() {
    let mut shop = shop_with(SettingsExtra::default());
    hold(&mut shop, 1);
    shop.done(customer(1), order_of(2, &[(P, 3)]));
    hold(&mut shop, 3);
    shop.done(ADMIN, block(&shop.memory, 1, true));
    let statuses = [1, 2, 3].map(|id| shop.row(id).status);
    assert_eq!(statuses, [Status::Canceled, Status::PaymentPending, Status::PaymentPending]);
    assert_eq!(shop.units(P), [6, 4, 0]);
}

fn commit(id: u128) -> Action {
    Action::OrderCommit(OrderCommit { id: oid(id), expected_total: None })
}

#[test]
fn a_reservation_becomes_binding_only_when_the_buyer_confirms_it() {
    let mut shop = shop_with(SettingsExtra::default());
    assert_eq!(hold(&mut shop, 1).bound(), None);
    shop.now = MINUTE;
    let ordinary = shop.order(2, P, 1);
    assert_eq!(ordinary.bound(), Some(shop.memory.last()));
    shop.now = 2 * MINUTE;
    shop.done(customer(1), commit(1));
    assert_eq!(shop.row(1).bound(), Some(shop.memory.last()));
}

#[test]
fn a_reinstated_order_is_binding_only_if_the_expired_order_was() {
    let mut shop = shop_with(SettingsExtra::default());
    hold(&mut shop, 1);
    hold(&mut shop, 2);
    shop.done(customer(2), commit(2));
    shop.order(3, P, 1);
    wait(&mut shop, FULL);
    let is_binding = [1, 2, 3].map(|id| {
        let extra = SupplyExtra::default();
        let reinstate = OrderReinstate { expired: oid(id), id: oid(10 + id), extra };
        order_in(shop.done(ADMIN, Action::OrderReinstate(reinstate))).bound().is_some()
    });
    assert_eq!(is_binding, [false, true, true]);
}

#[test]
fn confirming_a_reservation_emits_no_extension_event_if_staff_already_set_a_later_deadline() {
    let mut shop = shop_with(SettingsExtra::default());
    shop.done(STAFF, Action::SaleCreate(sale_of(SALE, 1)));
    let Action::OrderCreate(order) = order_of(1, &[(S, 1)]) else { panic!("an order") };
    shop.done(customer(1), Action::OrderReserve(Reserve::new(order, true)));
    let more = ExtensionLength::Until(Millis::new(FULL + DAY));
    shop.done(
        ADMIN,
        Action::OrderExtend(OrderExtend { target: ExtensionTarget::Sale(SALE), more }),
    );
    wait(&mut shop, MINUTE);
    let events = facts(&shop.ask(customer(1), commit(1)));
    assert!(!events.contains(&"order.extended"), "{events:?}");
    assert_eq!(pay_by(&shop.row(1)), FULL + DAY);
}

/// Returns a shop whose sale has one unit and a waitlist, and whose customer 1 has an account.
fn shop_with_waitlist() -> Shop {
    let mut shop = shop_with(SettingsExtra::default());
    shop.done(STAFF, Action::SaleCreate(SaleCreate { waitlist: true, ..sale_of(SALE, 1) }));
    shop.sign_up(1);
    shop
}

/// Gets customer 1 an order through the waitlist, and returns it: customer `id` orders the sale's
/// only unit, customer 1 joins the waitlist as entry `id`, and the first order is canceled.
fn take_turn(shop: &mut Shop, id: u128) -> Order {
    shop.order(id, S, 1);
    let Action::WaitlistJoin(entry) = enter(id, S, 1, Pass::default()) else { panic!("an entry") };
    shop.done(customer(1), Action::WaitlistReserve(Reserve::new(entry, true)));
    shop.cancel(id);
    let entry = shop.memory.get::<WaitlistEntry>(WaitlistEntryId::new(id)).unwrap();
    shop.row(entry.order.unwrap().get())
}

/// Lets an order expire, and returns whether its buyer is mailed about that.
fn is_mailed_at_expiry(shop: &mut Shop, id: u128) -> bool {
    let mails =
        |shop: &Shop| shop.memory.all::<Effect>().filter(|it| it.order() == Some(oid(id))).count();
    let before = mails(shop);
    shop.now = pay_by(&shop.row(id));
    shop.tick();
    assert_eq!(shop.row(id).status, Status::Expired);
    mails(shop) > before
}

#[test]
fn after_three_unpaid_waitlist_orders_the_next_is_a_short_hold_that_expires_without_a_mail() {
    let mut shop = shop_with_waitlist();
    for (id, hold_ms, is_mailed) in
        [(11, DAY, true), (12, DAY, true), (13, DAY, true), (14, SHORT, false)]
    {
        let turn = take_turn(&mut shop, id);
        assert_eq!(pay_by(&turn), shop.now + hold_ms, "entry {id}");
        assert_eq!(is_mailed_at_expiry(&mut shop, turn.id.get()), is_mailed, "entry {id}");
    }
    let turn = take_turn(&mut shop, 15).id.get();
    shop.done(customer(1), commit(turn));
    assert!(is_mailed_at_expiry(&mut shop, turn), "the buyer has committed to this one");
}

#[test]
fn waitlist_orders_that_were_paid_and_then_canceled_do_not_shorten_the_buyers_later_holds() {
    let mut shop = shop_with_waitlist();
    for id in 11..=14 {
        let turn = take_turn(&mut shop, id);
        assert_eq!(pay_by(&turn), DAY, "entry {id}");
        shop.done(ADMIN, paid_outside(turn.id.get()));
        shop.done(customer(1), Action::OrderCancel(OrderCancel { id: turn.id }));
    }
}
