//! Partial refunds by staff: surpluses, free units, precision and failed earlier refunds.

use firstcome_domain::command::*;
use firstcome_domain::effect::row::{Effect, Mail, Notice, OrderNotice, Work};
use firstcome_domain::order::Status;
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::facts::Review;
use firstcome_domain::settings::Settings;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::{Currency, Money};
use firstcome_domain::{ProductId, Refusal};

use crate::payment_facts::report;
use crate::shop::*;

const GIFT: ProductId = ProductId::new(2);

fn refund_of(amount: i64) -> Action {
    Action::OrderRefund(OrderRefund { amount: Some(amount), ..OrderRefund::whole(oid(1)) })
}

fn refund_unit(target: PoolId, amount: Option<i64>) -> Action {
    let lines = vec![RequestedLine { target, quantity: 1 }];
    Action::OrderRefund(OrderRefund { lines, amount, ..OrderRefund::whole(oid(1)) })
}

fn paid_by_stripe(amount: i64) -> Action {
    let provider_ref = "pi_1".into();
    said(1, Settlement::Captured { provider: Provider::Stripe, provider_ref, amount })
}

/// Order 1 costs 2000 for two units, and staff have settled it with a transfer of 2300.
fn overpaid(level: Level) -> Shop {
    let mut shop = Shop::at(level).and_product();
    shop.order(1, P, 2);
    let record = TransferRecord {
        order: oid(1),
        reference: None,
        amount: Some(2_300),
        received_at: None,
        accept_difference: true,
        late: false,
    };
    shop.done(ADMIN, Action::TransferRecord(record));
    shop
}

/// Order 1 is paid and includes a free gift. An admin has refunded 300 of it.
fn partly_refunded_with_gift() -> Shop {
    let mut shop = Shop::with_product();
    shop.sign_up(1);
    shop.done(STAFF, Action::ProductCreate(ProductCreate { price: won(0), ..product_of(GIFT, 1) }));
    shop.done(customer(1), order_of(1, &[(P, 1), (PoolId::Product(GIFT), 1)]));
    shop.pay(1);
    shop.done(ADMIN, refund_of(300));
    shop
}

#[test]
fn the_first_request_to_refund_exactly_an_overpayment_does_not_increase_the_amount_owed() {
    for level in [Level::FIFTH, Level::SIXTH, Level::SEVENTH] {
        let mut shop = overpaid(level);
        for next in level.0 + 1..=Level::SEVENTH.0 {
            shop.done(ADMIN, raise_to(next));
        }
        shop.done(ADMIN, refund_of(300));
        assert_eq!(shop.row(1).payment.owed(), 300, "overpaid at {level:?}");
        shop.done(ADMIN, refund_of(300));
        assert_eq!(shop.row(1).payment.owed(), 600, "overpaid at {level:?}");
    }
}

#[test]
fn refunding_a_unit_increases_the_amount_owed_even_if_the_refund_equals_an_overpayment() {
    let mut shop = overpaid(Level::NEWEST);
    let order = order_in(shop.done(ADMIN, refund_unit(P, Some(300))));
    assert_eq!(order.payment.owed(), 600);
    assert_eq!(order.lines[0].units_left(), 1);
}

#[test]
fn removing_a_free_unit_does_not_repeat_the_mail_about_an_earlier_refund() {
    let mut shop = partly_refunded_with_gift();
    shop.now += MINUTE;
    let order = order_in(shop.done(ADMIN, refund_unit(PoolId::Product(GIFT), None)));

    let change_of = |effect: &Effect| match effect.work {
        Work::Mail(Mail::Notice { notice: Notice::OrderChanged { change, .. }, .. }) => {
            Some(change)
        }
        _ => None,
    };
    let mailed: Vec<_> = shop.memory.all::<Effect>().filter_map(change_of).collect();
    let earlier = order.payment.extra.refunds[0].id;
    assert_eq!(mailed, [OrderNotice::Refund(earlier), OrderNotice::UnitsRemoved]);
}

#[test]
fn support_can_remove_a_free_unit_from_an_order_that_is_over_the_refund_limit() {
    let mut shop = partly_refunded_with_gift();
    let settings = Settings { refund_limit: Some(100), ..shop.memory.settings() };
    let if_version = settings.row.version;
    shop.done(ADMIN, Action::SettingsUpdate(SettingsUpdate { if_version, settings }));

    assert_eq!(shop.refused(SUPPORT, refund_of(1)), Refusal::RefundLimit { limit: 100 });
    let order = order_in(shop.done(SUPPORT, refund_unit(PoolId::Product(GIFT), None)));
    assert_eq!(order.lines[1].units_left(), 0);
}

#[test]
fn the_refund_limit_stops_support_from_canceling_a_paid_order_but_not_its_buyer() {
    let mut shop = Shop::with_product();
    let settings = Settings { refund_limit: Some(PRICE - 1), ..shop.memory.settings() };
    let if_version = settings.row.version;
    shop.done(ADMIN, Action::SettingsUpdate(SettingsUpdate { if_version, settings }));
    shop.order(1, P, 1);
    shop.pay(1);

    let cancel = Action::OrderCancel(OrderCancel { id: oid(1) });
    assert_eq!(shop.refused(SUPPORT, cancel.clone()), Refusal::RefundLimit { limit: PRICE - 1 });
    assert_eq!(order_in(shop.done(customer(1), cancel)).status, Status::Canceled);
}

#[test]
fn a_stripe_refund_in_dinars_must_be_a_multiple_of_ten_fils_or_the_whole_remaining_amount() {
    let mut shop = Shop::empty();
    let price = Money { amount: 1_005, currency: Currency::new("KWD").unwrap() };
    shop.done(STAFF, Action::ProductCreate(ProductCreate { price, ..product_of(PRODUCT, 1) }));
    shop.order(1, P, 1);
    shop.done(Actor::Node, paid_by_stripe(1_005));

    assert_eq!(shop.code(ADMIN, refund_of(15)), "invalid_field");
    assert_eq!(shop.code(ADMIN, refund_of(10)), "done");
    assert_eq!(shop.code(ADMIN, refund_of(995)), "done");
}

/// The refund is refused because, at level 2, refunding all the remaining money would cancel the
/// whole order.
#[test]
fn at_feature_level_2_refunding_all_remaining_money_is_refused_while_a_failed_refund_is_owed() {
    let mut shop = Shop::at(Level::SECOND).and_product();
    shop.order(1, P, 2);
    shop.done(Actor::Node, paid_by_stripe(2 * PRICE));
    let refund = order_in(shop.done(ADMIN, refund_of(PRICE))).payment.extra.refunds[0].id;
    let code = "card_expired".into();
    shop.done(Actor::Node, report(1, ProviderReport::RefundRefused { refund, code }));

    let refusal = shop.refused(ADMIN, refund_unit(P, None));
    assert_eq!(refusal, Refusal::PaymentUnderReview { review: Review::RefundFailed });
    assert_eq!(shop.row(1).status, Status::Paid);
}

#[test]
fn a_full_refund_cancels_a_paid_order_even_if_an_earlier_partial_refund_has_failed() {
    let mut shop = Shop::with_product();
    shop.order(1, P, 1);
    shop.done(Actor::Node, paid_by_stripe(PRICE));
    let failed = order_in(shop.done(ADMIN, refund_of(300))).payment.extra.refunds[0].id;
    let code = "card_expired".into();
    shop.done(Actor::Node, report(1, ProviderReport::RefundRefused { refund: failed, code }));

    let order = order_in(shop.done(ADMIN, refund(1, true)));
    assert_eq!((order.status, order.payment.owed()), (Status::Canceled, PRICE));
}
