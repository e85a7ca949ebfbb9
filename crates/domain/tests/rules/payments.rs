//! Payments: the checks before money moves, the effects of provider reports, and provider calls.

use firstcome_domain::command::*;
use firstcome_domain::effect::{Effect, PaymentCall, Work};
use firstcome_domain::order::{PaymentStatus, RefundState, Status};
use firstcome_domain::payment::facts::ACTION_REQUIRED;
use firstcome_domain::payment::{Call, Provider};
use firstcome_domain::settings::Settings;
use firstcome_domain::value::{Currency, Sealed};
use firstcome_domain::{EffectId, Millis, Refusal};

use crate::shop::*;

/// Returns a shop with an unpaid order for one unit, whose buyer has selected `provider`.
fn shop_with(provider: Provider) -> Shop {
    shop_at(Level::NEWEST, provider)
}

/// Like `shop_with`, but at the given feature level. The tests here that use level 1 have
/// counterparts for later levels in `payment_facts`.
fn shop_at(level: Level, provider: Provider) -> Shop {
    let mut shop = Shop::at(level).and_sale(2);
    shop.order(1, S, 1);
    shop.done(customer(1), pay_with(1, provider));
    shop
}

/// Returns the payment provider calls in the outbox.
fn calls(shop: &Shop) -> Vec<PaymentCall> {
    let work = shop.memory.all::<Effect>().map(|effect| effect.work.clone());
    let calls = work.filter_map(|work| match work {
        Work::Payment(call) => Some(call),
        Work::Mail(_) => None,
    });
    calls.collect()
}

fn declined_once(attempt: u32, is_final: bool) -> Action {
    said(1, Settlement::Declined { attempt, code: "card_declined".into(), is_final })
}

#[test]
fn a_payment_must_match_the_stored_order_total() {
    let mut shop = shop_with(Provider::Sandbox);
    for amount in [PRICE - 1, PRICE + 1, 0, -PRICE] {
        let refusal = shop.refused(customer(1), begin(1, amount));
        assert_eq!(refusal, Refusal::AmountMismatch { total: won(PRICE) });
    }
    assert_eq!(calls(&shop), [], "no money was asked for");
    shop.done(customer(1), begin(1, PRICE));
    let [PaymentCall { call, .. }] = calls(&shop)[..] else { panic!("one call") };
    assert_eq!(call, Call::Confirm { attempt: 1 });
}

#[test]
fn another_customers_payment_is_not_found() {
    let mut shop = shop_with(Provider::Sandbox);
    for action in [pay_with(1, Provider::Sandbox), begin(1, PRICE)] {
        assert_eq!(shop.code(customer(2), action), "not_found");
    }
}

#[test]
fn a_payment_cannot_begin_after_the_payment_deadline() {
    let mut shop = shop_with(Provider::Sandbox);
    shop.now = PAY_WITHIN;
    let refusal = shop.refused(customer(1), begin(1, PRICE));
    assert_eq!(refusal, Refusal::OrderNotPayable { status: Status::Expired });
    assert_eq!(calls(&shop), []);
}

#[test]
fn beginning_a_payment_extends_the_payment_deadline_by_at_most_120_seconds() {
    let mut shop = shop_at(Level::FIRST, Provider::Sandbox);
    shop.done(customer(1), begin(1, PRICE));
    assert_eq!(shop.row(1).pay_by, Some(Millis::new(PAY_WITHIN)), "there is time enough");
    for (attempt, at) in [(1, PAY_WITHIN - 1), (2, PAY_WITHIN + MINUTE)] {
        shop.now = at;
        shop.done(Actor::Node, declined_once(attempt, false));
        shop.done(customer(1), begin(1, PRICE));
        let latest = PAY_WITHIN + 2 * MINUTE;
        assert_eq!(shop.row(1).pay_by, Some(Millis::new(latest.min(at + 2 * MINUTE))));
    }
    shop.now = PAY_WITHIN + 2 * MINUTE;
    shop.tick();
    assert_eq!(shop.row(1).status, Status::Expired);
}

#[test]
fn a_payment_confirmation_call_must_start_at_least_25_seconds_before_the_order_expires() {
    let mut shop = shop_at(Level::FIRST, Provider::Sandbox);
    shop.now = PAY_WITHIN - 1;
    shop.done(customer(1), begin(1, PRICE));
    let [PaymentCall { not_after: Some(not_after), .. }] = calls(&shop)[..] else { panic!() };
    let pay_by = shop.row(1).pay_by.unwrap();
    assert_eq!(pay_by.get() - not_after.get(), 25_000);
}

#[test]
fn a_confirmation_call_has_no_start_deadline_above_feature_level_1() {
    let mut shop = shop_with(Provider::Sandbox);
    shop.done(customer(1), begin(1, PRICE));
    let [confirm] = calls(&shop)[..] else { panic!("one call") };
    assert_eq!(confirm.not_after, None);
}

#[test]
fn the_lookup_of_an_unknown_payment_outcome_keeps_the_start_time_of_the_confirmation_call() {
    let mut shop = shop_with(Provider::Sandbox);
    shop.done(customer(1), begin(1, PRICE));
    shop.now = MINUTE;
    let id = EffectId::new(shop.row(1).payment_id().get());
    let begun = EffectReport { id, attempts: 0, attempt: Attempt::Begun };
    shop.done(Actor::Node, Action::EffectReport(begun));
    shop.now = 2 * MINUTE;
    shop.done(Actor::Node, said(1, Settlement::Unknown { attempt: 1 }));
    let [lookup] = calls(&shop)[..] else { panic!("one call") };
    assert_eq!(lookup.call, Call::Lookup);
    assert_eq!(lookup.begun_at, Some(Millis::new(MINUTE)));
}

#[test]
fn the_first_20_abandoned_wallet_dialogs_do_not_count_towards_the_3_payment_attempts() {
    let mut shop = shop_with(Provider::Sandbox);
    for attempt in 1..=23 {
        assert_eq!(shop.row(1).status, Status::PaymentPending, "before attempt {attempt}");
        shop.done(customer(1), begin(1, PRICE));
        let code = ACTION_REQUIRED.into();
        shop.done(Actor::Node, said(1, Settlement::Declined { attempt, code, is_final: false }));
    }
    assert_eq!(shop.row(1).status, Status::PaymentFailed);
}

#[test]
fn the_third_declined_payment_attempt_fails_the_order_and_releases_its_units() {
    let mut shop = shop_with(Provider::Sandbox);
    for attempt in 1..=3 {
        assert_eq!(shop.row(1).status, Status::PaymentPending);
        shop.done(customer(1), begin(1, PRICE));
        assert_eq!(shop.code(customer(1), begin(1, PRICE)), "payment_in_progress");
        shop.done(Actor::Node, declined_once(attempt - 1, true));
        assert_eq!(shop.row(1).payment.status, PaymentStatus::Confirming, "an old report");
        shop.done(Actor::Node, declined_once(attempt, false));
        shop.done(Actor::Node, declined_once(attempt, false));
    }
    let order = shop.row(1);
    assert_eq!(
        (order.status, order.payment.status),
        (Status::PaymentFailed, PaymentStatus::Failed)
    );
    assert_eq!(shop.units(S), [2, 0, 0]);
}

#[test]
fn an_order_cannot_be_canceled_while_its_payment_is_in_progress() {
    let mut shop = shop_with(Provider::Sandbox);
    shop.done(customer(1), begin(1, PRICE));
    for actor in [customer(1), SUPPORT] {
        let cancel = Action::OrderCancel(OrderCancel { id: oid(1) });
        assert_eq!(shop.code(actor, cancel), "payment_in_progress");
    }
    assert_eq!(shop.code(customer(1), pay_with(1, Provider::Toss)), "payment_in_progress");
}

/// The hold expires although the payment's outcome is unknown. If the provider later reports a
/// capture, it is refunded.
#[test]
fn an_unknown_payment_outcome_is_still_looked_up_after_the_order_expires() {
    for is_captured in [true, false] {
        let mut shop = shop_with(Provider::Sandbox);
        shop.done(customer(1), begin(1, PRICE));
        shop.done(Actor::Node, said(1, Settlement::Unknown { attempt: 1 }));
        shop.now = PAY_WITHIN + 2 * MINUTE;
        shop.tick();
        let order = shop.row(1);
        assert_eq!(
            (order.status, order.payment.status),
            (Status::Expired, PaymentStatus::Confirming)
        );
        assert_eq!(shop.units(S), [2, 0, 0]);
        assert_eq!(calls(&shop)[0].call, Call::Lookup);
        if is_captured {
            let order = shop.captured(1, "late", PRICE);
            assert_eq!(order.payment.status, PaymentStatus::RefundPending);
            assert_eq!(calls(&shop)[0].call, Call::Refund { capture: 0 });
        } else {
            shop.done(Actor::Node, declined_once(1, false));
            assert_eq!(shop.row(1).payment.status, PaymentStatus::Failed);
            assert_eq!(calls(&shop), []);
        }
    }
}

#[test]
fn a_late_report_of_an_unknown_outcome_does_not_stop_the_confirmation_of_the_next_attempt() {
    let mut shop = shop_with(Provider::Sandbox);
    shop.done(customer(1), begin(1, PRICE));
    shop.done(Actor::Node, declined_once(1, false));
    shop.done(customer(1), begin(1, PRICE));
    shop.done(Actor::Node, said(1, Settlement::Unknown { attempt: 1 }));
    assert_eq!(calls(&shop)[0].call, Call::Confirm { attempt: 2 });
}

#[test]
fn marking_an_order_as_paid_records_a_bank_transfer_only_from_feature_level_5_on() {
    for (level, has_transfer) in [(Level::FOURTH, false), (Level::FIFTH, true)] {
        let mut shop = Shop::at(level).and_sale(1);
        shop.order(1, S, 1);
        let order = order_in(shop.done(STAFF, paid_outside(1)));
        assert_eq!(order.status, Status::Paid);
        assert_eq!(order.payment.extra.balance.is_some(), has_transfer, "{level:?}");
    }
}

#[test]
fn a_refund_report_is_ignored_unless_a_refund_of_that_payment_is_pending() {
    let mut shop = shop_with(Provider::Sandbox);
    shop.captured(1, "first", PRICE);
    shop.captured(1, "second", PRICE);
    let went_back = |name: &str| said(1, Settlement::Refunded { provider_ref: name.into() });
    // A refund report applies only to a capture that awaits a refund, and only once.
    for name in ["first", "unknown", "second", "second"] {
        shop.done(Actor::Node, went_back(name));
    }
    let payment = shop.row(1).payment;
    let refunds: Vec<_> = payment.captures.iter().map(|capture| capture.refund).collect();
    assert_eq!(
        (payment.status, &refunds[..]),
        (PaymentStatus::Paid, &[RefundState::None, RefundState::Done][..])
    );
    shop.cancel(1);
    shop.done(Actor::Node, went_back("first"));
    assert_eq!(shop.row(1).payment.status, PaymentStatus::Refunded);
    assert_eq!(calls(&shop), []);
}

#[test]
fn a_payment_intent_is_voided_when_its_order_expires_or_is_canceled() {
    let mut shop = shop_at(Level::FIRST, Provider::Stripe);
    assert_eq!(calls(&shop)[0].call, Call::Create);
    let created =
        Settlement::Created { reference: "pi_1".into(), client_secret: Some(Sealed(vec![7; 3])) };
    shop.done(Actor::Node, said(1, created.clone()));
    assert_eq!(calls(&shop), []);
    shop.now = PAY_WITHIN;
    shop.tick();
    assert_eq!(calls(&shop)[0].call, Call::Void);
    shop.done(Actor::Node, said(1, Settlement::Voided));
    assert_eq!(calls(&shop), []);

    // The order may also be canceled while the provider is still creating the payment intent.
    let mut shop = shop_at(Level::FIRST, Provider::Stripe);
    shop.cancel(1);
    assert_eq!(calls(&shop), []);
    shop.done(Actor::Node, said(1, created));
    assert_eq!(calls(&shop)[0].call, Call::Void);
}

#[test]
fn switching_to_another_provider_voids_the_first_payment() {
    let mut shop = shop_with(Provider::Stripe);
    let created = Settlement::Created { reference: "pi_1".into(), client_secret: None };
    shop.done(Actor::Node, said(1, created));
    shop.done(customer(1), pay_with(1, Provider::Toss));
    let payment = shop.row(1).payment;
    assert_eq!(payment.method.unwrap().provider, Provider::Toss);
    assert_eq!(payment.to_void.unwrap().reference.as_deref(), Some("pi_1"));
    assert_eq!(calls(&shop)[0].call, Call::Void);
}

#[test]
fn repeated_provider_callbacks_queue_one_payment_lookup_and_leave_the_order_status_unchanged() {
    let mut shop = shop_at(Level::FIRST, Provider::Toss);
    let before = shop.row(1);
    for _ in 0..3 {
        shop.done(Actor::Node, Action::PaymentLook(PaymentLook { order: oid(1), reason: None }));
    }
    let order = shop.row(1);
    assert_eq!((order.status, order.payment.status), (before.status, before.payment.status));
    assert_eq!(calls(&shop).len(), 1);
    assert_eq!(calls(&shop)[0].call, Call::Lookup);
    shop.done(Actor::Node, said(1, Settlement::NoNews));
    assert_eq!(calls(&shop), []);
}

/// Regression test: the lookup of a canceled payment was repeated forever, because the provider's
/// response that the payment was canceled did not complete the lookup.
#[test]
fn a_lookup_of_a_canceled_payment_is_not_repeated_after_the_provider_reports_a_decline() {
    for is_final in [true, false] {
        let mut shop = shop_at(Level::FIRST, Provider::Toss);
        shop.cancel(1);
        shop.done(Actor::Node, Action::PaymentLook(PaymentLook { order: oid(1), reason: None }));
        assert_eq!(calls(&shop)[0].call, Call::Lookup);
        shop.done(Actor::Node, declined_once(0, is_final));
        assert_eq!(calls(&shop), []);
        assert_eq!(shop.row(1).payment.status, PaymentStatus::Canceled);
    }
}

/// Stripe also has a `ch_...` id for the same payment. If staff entered that id, Stripe's own
/// report would count as a second payment.
#[test]
fn resolving_a_stripe_payment_requires_a_payment_intent_id_not_a_charge_id() {
    let mut shop = shop_with(Provider::Stripe);
    let resolve = |provider_ref: &str| {
        let resolution = Resolution::Captured { provider_ref: provider_ref.into(), amount: PRICE };
        let reason = Sealed(vec![7; 3]);
        Action::PaymentResolve(PaymentResolve { order: oid(1), resolution, reason })
    };
    assert_eq!(shop.code(ADMIN, resolve("ch_1")), "invalid_field");
    shop.done(ADMIN, resolve("pi_1"));
    assert_eq!(shop.row(1).status, Status::Paid);
}

#[test]
fn an_admin_can_manually_resolve_a_payment_or_refund_with_an_unknown_outcome() {
    let resolve = |resolution| {
        let reason = Sealed(vec![7; 3]);
        Action::PaymentResolve(PaymentResolve { order: oid(1), resolution, reason })
    };
    let mut shop = shop_with(Provider::Sandbox);
    assert_eq!(shop.code(STAFF, resolve(Resolution::NotCaptured)), "permission_denied");
    assert_eq!(shop.code(ADMIN, resolve(Resolution::NotCaptured)), "nothing_to_resolve");
    assert_eq!(shop.code(ADMIN, resolve(Resolution::Refunded)), "nothing_to_resolve");
    shop.done(customer(1), begin(1, PRICE));
    shop.done(ADMIN, resolve(Resolution::NotCaptured));
    assert_eq!(shop.row(1).payment.status, PaymentStatus::Pending, "the buyer may try again");
    shop.done(ADMIN, resolve(Resolution::Captured { provider_ref: "p-1".into(), amount: PRICE }));
    assert_eq!(shop.row(1).status, Status::Paid);
    shop.cancel(1);
    shop.done(ADMIN, resolve(Resolution::Refunded));
    assert_eq!(shop.row(1).payment.status, PaymentStatus::Refunded);
}

#[test]
fn a_full_refund_ends_the_order_as_canceled_or_returned() {
    let mut shop = Shop::with_sale(3);
    for id in 1..=3 {
        shop.order(id, S, 1);
    }
    assert_eq!(shop.code(SUPPORT, refund(1, true)), "wrong_status", "it is not paid");
    shop.pay(1);
    shop.deliver(2);
    shop.deliver(3);
    let limit = Settings { refund_limit: Some(PRICE - 1), ..Settings::default() };
    let update = SettingsUpdate { if_version: 0, settings: limit };
    shop.done(ADMIN, Action::SettingsUpdate(update));
    assert_eq!(shop.refused(SUPPORT, refund(1, true)), Refusal::RefundLimit { limit: PRICE - 1 });
    for (id, restock, end) in
        [(1, true, Status::Canceled), (2, true, Status::Returned), (3, false, Status::Returned)]
    {
        shop.done(ADMIN, refund(id, restock));
        let order = shop.row(id);
        assert_eq!((order.status, order.payment.status), (end, PaymentStatus::RefundPending));
    }
    let balances = shop.stock(S);
    assert_eq!((balances.available, balances.sold, balances.scrapped), (1, 0, 2));
}

/// The call is retried even after a permanent refusal, because an owed refund is never dropped.
#[test]
fn a_failed_refund_call_is_rescheduled_instead_of_abandoned() {
    let mut shop = shop_with(Provider::Sandbox);
    shop.captured(1, "cap", PRICE);
    shop.cancel(1);
    let id = shop.memory.all::<Effect>().next().unwrap().id;
    let report = |attempts, attempt| Action::EffectReport(EffectReport { id, attempts, attempt });
    shop.done(Actor::Node, report(0, Attempt::Begun));
    assert_eq!(calls(&shop)[0].begun_at, Some(Millis::new(shop.now)));
    shop.done(Actor::Node, report(0, Attempt::Failed { code: "refused".into() }));
    let effect = shop.memory.all::<Effect>().next().unwrap();
    assert_eq!((effect.failed, effect.next_at), (false, Millis::new(shop.now + DAY)));
    shop.done(Actor::Node, said(1, Settlement::Refunded { provider_ref: "cap".into() }));
    assert_eq!(shop.code(Actor::Node, report(1, Attempt::Begun)), "not_found", "it is done");
}

#[test]
fn a_provider_accepts_only_currencies_and_amounts_that_it_can_charge_exactly() {
    let takes =
        |provider: Provider, amount, code| provider.takes(amount, Currency::new(code).unwrap());
    for (amount, code, toss, stripe) in [
        (1_000, "KRW", true, true),
        (1_250, "EUR", false, true),
        (1_250, "KWD", false, true),
        (1_251, "KWD", false, false),
        (1_000, "ISK", false, false),
    ] {
        assert_eq!(takes(Provider::Toss, amount, code), toss, "{amount} {code}");
        assert_eq!(takes(Provider::Stripe, amount, code), stripe, "{amount} {code}");
        assert!(takes(Provider::Sandbox, amount, code));
    }
}
