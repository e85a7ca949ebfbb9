//! Tests how an order changes when the external shop reports the state of its payment link.

use firstcome_domain::command::*;
use firstcome_domain::order::{Concern, Order, Status};
use firstcome_domain::payment::facts::Review;
use firstcome_domain::payment::link::LinkState::{Closed, Fulfilled, OnHold, Open, Paid};
use firstcome_domain::payment::link::{ExternalOrderState, LinkAttempt, LinkCall, LinkState};
use firstcome_domain::payment::{Call, Provider};
use firstcome_domain::settings::row::SettingsExtra;
use firstcome_domain::user::User;
use firstcome_domain::value::Sealed;
use firstcome_domain::{ApiKeyId, Millis, Refusal, UserId};

use crate::payment_facts::review;
use crate::shop::*;

/// Returns a shop with an external checkout, whose only unit is held by the unpaid order 1.
fn ordered(level: Level, transfer_within_ms: Option<i64>) -> Shop {
    let mut shop = Shop::at(level).and_sale(1);
    let settings = shop.memory.settings();
    let update = SettingsUpdate { if_version: settings.row.version, settings };
    let extra = SettingsExtra {
        is_checkout_external: true,
        transfer_within_ms,
        ..SettingsExtra::default()
    };
    shop.done(ADMIN, Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }));
    shop.order(1, S, 1);
    shop
}

/// The buyer of order 1 asks for a payment link, and gets one.
fn offer_link(shop: &mut Shop) {
    let provider = Provider::External;
    let select = PaymentSelect {
        order: oid(1),
        provider,
        two_phase: false,
        reference: None,
        extra: PaymentSelectExtra::default(),
    };
    shop.done(customer(1), Action::PaymentSelect(select));
    answer(shop, 1, Open);
}

/// Returns a shop whose order 1 has an open payment link.
fn offered(level: Level) -> Shop {
    let mut shop = ordered(level, None);
    offer_link(&mut shop);
    shop
}

/// Returns a shop whose order 1 expired because the other shop did not close its link in time, and
/// whose link was then reported in this state.
fn expired_then(state: LinkState) -> Shop {
    let mut shop = offered(Level::SIXTH);
    wait_until(&mut shop, PAY_WITHIN);
    wait_until(&mut shop, PAY_WITHIN + 15 * MINUTE);
    assert_eq!(shop.row(1).status, Status::Expired);
    answer(&mut shop, 1, state);
    shop
}

fn next_call(order: &Order) -> Option<LinkCall> {
    match order.payment.next_call()? {
        Call::Link { call, .. } => Some(call),
        other => panic!("not about a link: {other:?}"),
    }
}

/// Builds the response to the pending request about one of an order's links.
fn response(shop: &Shop, id: u128, state: LinkState) -> LinkReport {
    let Some(Call::Link { link, call }) = shop.row(id).payment.next_call() else {
        panic!("a request")
    };
    let number = Some("1001".into());
    let total = Some(PRICE);
    let seen = ExternalOrderState { state, reference: "1".into(), number, total, shop: None };
    let url = (call == LinkCall::Open).then(|| Sealed(vec![1; 40]));
    LinkReport { order: oid(id), link, call, seen, url }
}

fn answer(shop: &mut Shop, id: u128, state: LinkState) -> Order {
    let report = response(shop, id, state);
    order_in(shop.done(Actor::Node, Action::LinkReport(report)))
}

fn wait_until(shop: &mut Shop, now: i64) {
    shop.now = now;
    shop.tick();
}

fn reinstate(shop: &mut Shop, ended: u128, id: u128) -> Order {
    let extra = SupplyExtra::default();
    let reinstate = OrderReinstate { expired: oid(ended), id: oid(id), extra };
    order_in(shop.done(ADMIN, Action::OrderReinstate(reinstate)))
}

#[test]
fn an_order_is_paid_and_then_confirmed_when_the_external_shop_reports_payment_and_shipment() {
    for level in [Level::FOURTH, Level::NEWEST] {
        let mut shop = offered(level);
        assert_eq!(answer(&mut shop, 1, Paid).status, Status::Paid, "{level:?}");
        assert_eq!(answer(&mut shop, 1, Fulfilled).status, Status::Confirmed, "{level:?}");
    }
}

#[test]
fn an_unpaid_order_is_confirmed_at_once_if_the_external_shop_has_already_shipped_it() {
    let mut shop = offered(Level::NEWEST);
    assert_eq!(answer(&mut shop, 1, Fulfilled).status, Status::Confirmed);
}

#[test]
fn an_order_that_the_external_shop_has_shipped_is_not_put_on_hold_there_or_flagged_for_review() {
    let mut shop = offered(Level::NEWEST);
    answer(&mut shop, 1, Paid);
    let order = answer(&mut shop, 1, Fulfilled);
    assert_eq!((next_call(&order), order.payment.extra.review), (None, None));
}

#[test]
fn canceling_a_sale_flags_an_order_paid_in_the_external_shop_only_if_it_has_not_shipped() {
    for (state, concerns) in [(Paid, &[Concern::CalledOff][..]), (Fulfilled, &[])] {
        let mut shop = offered(Level::NEWEST);
        answer(&mut shop, 1, state);
        shop.done(ADMIN, call_off(SALE));
        assert_eq!(shop.row(1).concerns().collect::<Vec<_>>(), concerns, "{state:?}");
    }
}

#[test]
fn a_higher_total_in_the_external_shop_pays_for_an_order_only_if_that_shop_is_set_to_add_tax() {
    for (adds_external_tax, status) in [(true, Status::Paid), (false, Status::PaymentPending)] {
        let mut shop = Shop::with_sale(1);
        let settings = shop.memory.settings();
        let update = SettingsUpdate { if_version: settings.row.version, settings };
        let extra = SettingsExtra {
            is_checkout_external: true,
            adds_external_tax,
            ..SettingsExtra::default()
        };
        shop.done(ADMIN, Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }));
        shop.order(1, S, 1);
        let provider = Provider::External;
        let select = PaymentSelect {
            order: oid(1),
            provider,
            two_phase: false,
            reference: None,
            extra: PaymentSelectExtra::default(),
        };
        shop.done(customer(1), Action::PaymentSelect(select));
        for state in [Open, Paid] {
            let mut report = response(&shop, 1, state);
            report.seen.total = Some(PRICE + 190);
            shop.done(Actor::Node, Action::LinkReport(report));
        }
        assert_eq!(shop.row(1).status, status);
    }
}

#[test]
fn an_external_shop_notification_triggers_one_payment_status_check_and_then_polling_resumes() {
    for level in [Level::FOURTH, Level::NEWEST] {
        let mut shop = offered(level);
        shop.done(Actor::Node, Action::PaymentLook(PaymentLook { order: oid(1), reason: None }));
        assert!(matches!(next_call(&shop.row(1)), Some(LinkCall::Read(_))), "{level:?}");
        assert_eq!(next_call(&answer(&mut shop, 1, Open)), Some(LinkCall::Poll), "{level:?}");
    }
}

#[test]
fn an_open_payment_link_is_closed_if_its_total_was_edited_in_the_external_shop() {
    for (total, call) in [(PRICE, LinkCall::Poll), (PRICE / 2, LinkCall::Close)] {
        let mut shop = offered(Level::NEWEST);
        let mut report = response(&shop, 1, Open);
        report.seen.total = Some(total);
        shop.done(Actor::Node, Action::LinkReport(report));
        assert_eq!(next_call(&shop.row(1)), Some(call), "{total}");
    }
}

#[test]
fn a_payment_link_that_was_offered_shortly_before_the_deadline_is_still_closed_on_time() {
    let mut shop = ordered(Level::NEWEST, None);
    shop.now = PAY_WITHIN - MINUTE;
    offer_link(&mut shop);
    wait_until(&mut shop, PAY_WITHIN);
    assert_eq!(next_call(&shop.row(1)), Some(LinkCall::Close));
}

#[test]
fn an_expiring_orders_deadline_is_extended_if_its_buyer_chose_bank_transfer_in_the_external_shop() {
    let mut shop = ordered(Level::NEWEST, Some(3 * DAY));
    offer_link(&mut shop);
    wait_until(&mut shop, PAY_WITHIN);
    let order = answer(&mut shop, 1, OnHold);
    assert_eq!(order.pay_by, Some(Millis::new(3 * DAY)));
    assert_eq!(next_call(&order), Some(LinkCall::Poll));
}

#[test]
fn the_payment_link_of_a_canceled_order_is_closed_even_if_its_buyer_chose_a_bank_transfer() {
    let mut shop = ordered(Level::NEWEST, Some(3 * DAY));
    offer_link(&mut shop);
    shop.cancel(1);
    assert_eq!(next_call(&answer(&mut shop, 1, OnHold)), Some(LinkCall::Close));
}

#[test]
fn an_authorised_payment_in_the_external_shop_extends_the_deadline_to_seven_days_only_once() {
    let mut shop = offered(Level::NEWEST);
    for now in [MINUTE, DAY] {
        wait_until(&mut shop, now);
        let report = response(&shop, 1, OnHold);
        let authorized = LinkAttemptReport { report, attempt: LinkAttempt::Authorized };
        let order = order_in(shop.done(Actor::Node, Action::LinkAttemptReport(authorized)));
        assert_eq!(order.pay_by, Some(Millis::new(MINUTE + 7 * DAY)));
        assert_eq!(order.payment.extra.review, Some(Review::AwaitingCapture));
    }
}

#[test]
fn canceling_an_order_with_an_authorised_payment_ends_the_review_that_asks_for_its_capture() {
    let mut shop = offered(Level::NEWEST);
    let report = response(&shop, 1, OnHold);
    let authorized = LinkAttemptReport { report, attempt: LinkAttempt::Authorized };
    shop.done(Actor::Node, Action::LinkAttemptReport(authorized));
    assert_eq!(order_in(shop.done(ADMIN, cancellation())).payment.extra.review, None);
}

#[test]
fn an_external_shop_payment_after_the_order_expired_is_flagged_for_review_until_it_is_refunded() {
    let mut shop = expired_then(Paid);
    assert_eq!(next_call(&shop.row(1)), Some(LinkCall::Flag));
    answer(&mut shop, 1, OnHold);
    shop.done(ADMIN, review());
    assert_eq!(answer(&mut shop, 1, OnHold).payment.extra.review, Some(Review::PaidLate));
    shop.done(ADMIN, review());
    assert_eq!(answer(&mut shop, 1, Closed).payment.extra.review, None);
    assert_eq!(shop.units(S), [1, 0, 0]);
}

#[test]
fn a_second_payment_through_an_old_payment_link_of_a_paid_order_is_flagged_for_review() {
    let mut shop = offered(Level::NEWEST);
    // A new address closes the first link, and the buyer pays at a second one.
    let address = ShipTo::Sent(Sealed(vec![8; 40]));
    let set =
        OrderAddressSet { id: oid(1), customer: shop.row(1).customer, address, previous: None };
    shop.done(customer(1), Action::OrderAddressSet(set));
    answer(&mut shop, 1, Closed);
    wait_until(&mut shop, 2 * MINUTE);
    answer(&mut shop, 1, Closed);
    offer_link(&mut shop);
    assert_eq!(answer(&mut shop, 1, Paid).status, Status::Paid);

    let first_link = LinkReport { link: 1, ..response(&shop, 1, Paid) };
    let order = order_in(shop.done(Actor::Node, Action::LinkReport(first_link)));
    assert_eq!(order.payment.next_call(), Some(Call::Link { link: 1, call: LinkCall::Flag }));
    assert_eq!(order.payment.extra.review, Some(Review::PaidLate));
}

#[test]
fn accepting_a_late_payment_writes_off_the_unit_if_the_external_shop_has_already_shipped_it() {
    let mut shop = expired_then(Fulfilled);
    shop.done(ADMIN, review());
    assert_eq!(shop.units(S), [0, 0, 0]);
    assert_eq!(answer(&mut shop, 1, Fulfilled).payment.extra.review, None);
}

#[test]
fn reinstating_an_order_that_was_paid_late_pays_the_new_order_and_lifts_the_shipping_hold() {
    let mut shop = expired_then(Paid);
    let order = reinstate(&mut shop, 1, 2);
    assert_eq!(order.status, Status::Paid);
    assert_eq!(next_call(&order), Some(LinkCall::Release));
    assert_eq!(shop.row(1).payment.extra.review, None);
    assert_eq!(shop.units(S), [0, 0, 1]);
}

#[test]
fn an_order_that_is_reinstated_twice_is_still_known_to_the_external_shop_by_its_first_id() {
    let mut shop = expired_then(Paid);
    reinstate(&mut shop, 1, 2);
    // The link shows as unpaid, so staff cancel the second order. Then it shows as paid again.
    answer(&mut shop, 2, Open);
    shop.done(ADMIN, Action::OrderCancel(OrderCancel { id: oid(2) }));
    answer(&mut shop, 2, Paid);
    let order = reinstate(&mut shop, 2, 3);
    assert_eq!(order.payment.extra.external.unwrap().origin, Some(oid(1)));
}

#[test]
fn at_feature_level_4_a_reinstated_order_is_paid_only_if_the_external_shop_took_a_late_payment() {
    for (state, status) in [(Paid, Status::Paid), (Closed, Status::PaymentPending)] {
        let mut shop = offered(Level::FOURTH);
        wait_until(&mut shop, PAY_WITHIN);
        wait_until(&mut shop, PAY_WITHIN + 15 * MINUTE);
        answer(&mut shop, 1, state);
        assert_eq!(reinstate(&mut shop, 1, 2).status, status, "{state:?}");
    }
}

/// Returns a shop whose order 1 was paid in the external shop at time 0.
fn paid(level: Level) -> Shop {
    let mut shop = offered(level);
    answer(&mut shop, 1, Paid);
    shop
}

const fn cancellation() -> Action {
    Action::OrderCancel(OrderCancel { id: oid(1) })
}

const fn shipment() -> Action {
    Action::OrderShip(OrderShip { id: oid(1), tracking_no: None, carrier: None })
}

#[test]
fn an_order_paid_in_the_external_shop_is_confirmed_after_30_days_without_news() {
    let mut shop = paid(Level::NEWEST);
    wait_until(&mut shop, 30 * DAY - 1);
    assert_eq!(shop.row(1).status, Status::Paid);
    wait_until(&mut shop, 30 * DAY);
    assert_eq!(shop.row(1).status, Status::Confirmed);
}

#[test]
fn staff_cannot_mark_an_order_as_paid_if_its_checkout_is_in_the_external_shop() {
    assert_eq!(offered(Level::NEWEST).code(ADMIN, paid_outside(1)), "handled_elsewhere");
}

#[test]
fn staff_are_referred_to_the_external_shop_to_ship_or_refund_an_order_that_was_paid_there() {
    let mut shop = paid(Level::NEWEST);
    for action in [shipment(), refund(1, true)] {
        let number = Some("1001".into());
        assert_eq!(shop.refused(ADMIN, action), Refusal::HandledElsewhere { number });
    }
}

#[test]
fn an_api_key_without_the_scope_to_read_orders_cannot_ship_an_order_paid_in_the_external_shop() {
    let mut shop = paid(Level::NEWEST);
    let owner = UserId::new(7);
    let key = ApiKeyId::new(1);
    let role = Role::Operator;
    shop.memory.put(User { role, account: Some(account(7)), ..User::unknown(owner) });
    let scopes = Scopes::default().with(Permission::OrdersAct);
    let create = ApiKeyCreate {
        id: key,
        owner,
        name: "warehouse".into(),
        secret: [3; 32],
        scopes,
        networks: Vec::new(),
        life_ms: DAY,
    };
    shop.done(ADMIN, Action::ApiKeyCreate(create));
    let program = Actor::ApiKey { owner, key, role, scopes };
    assert_eq!(shop.code(program, shipment()), "handled_elsewhere");
}

#[test]
fn canceling_an_order_paid_in_the_external_shop_refers_its_buyer_there_and_hides_it_from_others() {
    let mut shop = paid(Level::NEWEST);
    assert_eq!(shop.code(customer(1), cancellation()), "handled_elsewhere");
    assert_eq!(shop.code(customer(2), cancellation()), "not_found");
}

#[test]
fn at_feature_level_4_staff_can_cancel_a_paid_order_only_after_the_external_shop_has_closed_it() {
    let mut shop = paid(Level::FOURTH);
    assert_eq!(shop.code(ADMIN, cancellation()), "handled_elsewhere");
    answer(&mut shop, 1, Closed);
    assert_eq!(order_in(shop.done(ADMIN, cancellation())).status, Status::Canceled);
}
