//! Holds that wait for a provider's response, and the refunds and disputes that providers report.

use firstcome_domain::command::*;
use firstcome_domain::order::{Order, PaymentStatus, RefundState, Status};
use firstcome_domain::payment::facts::RefundStatus::{Failed, Pending, Succeeded};
use firstcome_domain::payment::facts::{
    Charge, ChargeRefund, Dispute, DisputeStatus, RefundStatus, Review, Unpayable,
};
use firstcome_domain::payment::{Call, Provider, refunds};
use firstcome_domain::value::Sealed;
use firstcome_domain::{Millis, Refusal};
use proptest::prelude::*;

use crate::shop::*;

const HOUR: i64 = 60 * MINUTE;

/// Returns a shop whose buyer of order 1 has selected `provider`. With Stripe, the order has the
/// intent `pi_1`.
fn chosen(provider: Provider) -> Shop {
    let mut shop = Shop::with_sale(2);
    shop.order(1, S, 1);
    shop.done(customer(1), pay_with(1, provider));
    let created = Settlement::Created { reference: "pi_1".into(), client_secret: None };
    shop.done(Actor::Node, said(1, created));
    shop
}

fn paid() -> Shop {
    let mut shop = chosen(Provider::Stripe);
    hear(&mut shop, &[]);
    shop
}

pub(crate) const fn report(order: u128, report: ProviderReport) -> Action {
    Action::PaymentReport(PaymentReport { order: oid(order), provider: Provider::Stripe, report })
}

pub(crate) fn charge(refunds: &[(&str, i64, RefundStatus)]) -> Charge {
    let refund = |(name, amount, status): &(&str, i64, RefundStatus)| ChargeRefund {
        provider_ref: (*name).into(),
        id: None,
        amount: *amount,
        status: *status,
        failure_code: None,
    };
    let refunds = refunds.iter().map(refund).collect();
    Charge { provider_ref: "pi_1".into(), amount: PRICE, refunds, dispute: None }
}

pub(crate) fn disputed(status: DisputeStatus) -> ProviderReport {
    let dispute = Some(Dispute { provider_ref: "dp_1".into(), status, amount: PRICE });
    ProviderReport::Charges(vec![Charge { dispute, ..charge(&[]) }])
}

/// Reports a successful Stripe charge with these refunds, and returns the order.
fn hear(shop: &mut Shop, refunds: &[(&str, i64, RefundStatus)]) -> Order {
    order_in(shop.done(Actor::Node, report(1, ProviderReport::Charges(vec![charge(refunds)]))))
}

/// Builds the response to the payment's pending check or poll, saying that there are no charges.
fn found_nothing(shop: &Shop, is_open: bool) -> Action {
    let (provider, news) = match next_call(shop) {
        Some(Call::Check { provider, news }) => (provider, Some(news)),
        Some(Call::Poll { provider }) => (provider, None),
        other => panic!("no check: {other:?}"),
    };
    let report = ProviderReport::Checked { news, charges: Vec::new(), is_open };
    Action::PaymentReport(PaymentReport { order: oid(1), provider, report })
}

fn next_call(shop: &Shop) -> Option<Call> {
    shop.row(1).payment.next_call()
}

fn refunds_of(order: &Order) -> Vec<(i64, RefundStatus)> {
    refunds::listed(order).iter().map(|refund| (refund.amount, refund.status)).collect()
}

fn reason() -> Sealed {
    Sealed(vec![7; 3])
}

pub(crate) fn retry() -> Action {
    Action::RefundRetry(RefundRetry { order: oid(1), reason: reason() })
}

pub(crate) fn review() -> Action {
    Action::PaymentReview(PaymentReview { order: oid(1), reason: reason() })
}

fn resolve(resolution: Resolution) -> Action {
    Action::PaymentResolve(PaymentResolve { order: oid(1), resolution, reason: reason() })
}

const fn ship() -> Action {
    Action::OrderShip(OrderShip { id: oid(1), tracking_no: None, carrier: None })
}

fn at(shop: &mut Shop, now: i64) -> Order {
    shop.now = now;
    shop.tick();
    shop.row(1)
}

#[test]
fn an_order_stays_reserved_for_up_to_15_minutes_while_its_confirmed_payment_is_pending() {
    for answers in [true, false] {
        let mut shop = chosen(Provider::Stripe);
        let confirmed = PAY_WITHIN - 1;
        shop.now = confirmed;
        shop.done(customer(1), begin(1, PRICE));
        for minutes in 2..15 {
            let order = at(&mut shop, confirmed + minutes * MINUTE);
            assert_eq!(order.pay_by, Some(Millis::new(shop.now + MINUTE)), "{minutes}");
        }
        if answers {
            assert_eq!(hear(&mut shop, &[]).status, Status::Paid);
            continue;
        }
        let not_attempted = || report(1, ProviderReport::NotAttempted { attempt: 1 });
        let order = order_in(shop.done(Actor::Node, not_attempted()));
        assert_eq!(order.payment.status, PaymentStatus::Confirming, "not while it holds its units");
        assert_eq!(at(&mut shop, confirmed + 15 * MINUTE).status, Status::Expired);
        let payment = order_in(shop.done(Actor::Node, not_attempted())).payment;
        assert_eq!((payment.status, &payment.last_code), (PaymentStatus::Canceled, &None));
        assert_eq!(payment.next_call(), Some(Call::Void));
    }
}

#[test]
fn a_late_report_that_an_earlier_attempt_was_never_made_does_not_cancel_the_current_attempt() {
    let mut shop = chosen(Provider::Stripe);
    shop.done(customer(1), begin(1, PRICE));
    let code = "card_declined".into();
    shop.done(Actor::Node, said(1, Settlement::Declined { attempt: 1, code, is_final: false }));
    shop.done(customer(1), begin(1, PRICE));
    assert_eq!(at(&mut shop, HOUR).status, Status::Expired);
    shop.done(Actor::Node, report(1, ProviderReport::NotAttempted { attempt: 1 }));
    assert_eq!(shop.row(1).payment.status, PaymentStatus::Confirming);
}

#[test]
fn a_charge_that_is_already_fully_refunded_when_first_reported_does_not_pay_for_the_order() {
    let order = hear(&mut chosen(Provider::Stripe), &[("re_1", PRICE, Succeeded)]);
    assert_eq!((order.status, order.payment.captures.len()), (Status::PaymentPending, 0));
}

#[test]
fn a_provider_authorisation_and_the_buyers_later_confirmation_count_as_one_payment_attempt() {
    let authorized = |name: &str| report(1, ProviderReport::Authorized { reference: name.into() });
    for is_paid_first in [true, false] {
        let mut shop = chosen(Provider::Stripe);
        shop.done(Actor::Node, authorized("pi_other"));
        assert_eq!(next_call(&shop), None);
        for _ in 0..2 {
            shop.done(Actor::Node, authorized("pi_1"));
        }
        assert_eq!(next_call(&shop), Some(Call::Confirm { attempt: 1 }));
        if is_paid_first {
            hear(&mut shop, &[]);
        }
        assert_ne!(shop.code(customer(1), begin(1, PRICE + 1)), "done");
        assert_eq!(order_in(shop.done(customer(1), begin(1, PRICE))).payment.attempt, 1);
        assert_ne!(shop.code(customer(1), begin(1, PRICE)), "done", "only once");
    }
}

#[test]
fn an_order_with_a_stripe_payment_intent_gets_a_final_lookup_before_it_expires() {
    let mut shop = chosen(Provider::Stripe);
    assert_eq!(at(&mut shop, PAY_WITHIN).status, Status::PaymentPending);
    let nothing = found_nothing(&shop, false);
    assert_eq!(order_in(shop.done(Actor::Node, nothing)).status, Status::Expired);

    // If the provider does not respond, the order holds its units for one more minute.
    let mut shop = chosen(Provider::Stripe);
    at(&mut shop, PAY_WITHIN);
    assert_eq!(at(&mut shop, PAY_WITHIN + MINUTE).status, Status::Expired);

    assert_eq!(at(&mut chosen(Provider::Toss), PAY_WITHIN).status, Status::Expired);
}

#[test]
fn a_locally_closed_payment_attempt_is_still_polled_at_its_original_provider() {
    for is_by_transfer in [true, false] {
        let mut shop = chosen(Provider::Toss);
        let begin = PaymentBegin { order: oid(1), amount: PRICE, reference: Some("key".into()) };
        shop.done(customer(1), Action::PaymentBegin(begin));
        if is_by_transfer {
            shop.done(STAFF, paid_outside(1));
        } else {
            shop.done(ADMIN, resolve(Resolution::NotCaptured));
            shop.done(customer(1), pay_with(1, Provider::Sandbox));
        }
        for (is_open, next) in
            [(true, Some(Call::Poll { provider: Provider::Toss })), (false, None)]
        {
            let nothing = found_nothing(&shop, is_open);
            shop.done(Actor::Node, nothing);
            assert_eq!(next_call(&shop), next);
        }
    }
}

#[test]
fn a_provider_callback_during_a_lookup_triggers_another_lookup() {
    let mut shop = paid();
    shop.done(Actor::Node, report(1, ProviderReport::News));
    let outdated = found_nothing(&shop, false);
    shop.done(Actor::Node, report(1, ProviderReport::News));
    shop.done(Actor::Node, outdated);
    let current = found_nothing(&shop, false);
    shop.done(Actor::Node, current);
    assert_eq!(next_call(&shop), None);
}

#[test]
fn a_provider_that_permanently_refused_an_order_cannot_be_chosen_for_it_again() {
    let mut shop = chosen(Provider::Toss);
    shop.done(customer(1), pay_with(1, Provider::Stripe));
    shop.done(Actor::Node, report(1, ProviderReport::Unpayable(Unpayable::AmountTooSmall)));
    assert_eq!(next_call(&shop), None);
    let wrong =
        Refusal::InvalidField { pointer: "/provider".into(), code: "amount_too_small".into() };
    assert_eq!(shop.refused(customer(1), pay_with(1, Provider::Stripe)), wrong);
    shop.done(customer(1), pay_with(1, Provider::Toss));
}

#[test]
fn a_refund_is_pending_until_the_provider_confirms_it_and_can_still_fail_afterwards() {
    let mut shop = paid();
    shop.cancel(1);
    assert_eq!(next_call(&shop), Some(Call::Refund { capture: 0 }));
    for (theirs, ours, status, owed) in [
        (Pending, Pending, PaymentStatus::RefundPending, PRICE),
        (Succeeded, Succeeded, PaymentStatus::Refunded, 0),
        (Pending, Succeeded, PaymentStatus::Refunded, 0),
        (Failed, Failed, PaymentStatus::RefundPending, PRICE),
        (Succeeded, Failed, PaymentStatus::RefundPending, PRICE),
    ] {
        let order = hear(&mut shop, &[("re_1", PRICE, theirs)]);
        assert_eq!(refunds_of(&order), [(PRICE, ours)]);
        assert_eq!((order.payment.status, order.payment.owed()), (status, owed), "{theirs:?}");
        assert_eq!(refunds::refunded(&order), PRICE - owed);
        assert_eq!(order.payment.next_call().is_some(), ours == Pending, "only that is polled");
    }
    assert_eq!(shop.row(1).payment.extra.review, Some(Review::RefundFailed));
    let order = order_in(shop.done(SUPPORT, retry()));
    assert_eq!(refunds_of(&order), [(PRICE, Failed), (PRICE, Pending)]);
    assert_eq!(order.payment.extra.review, None);
    assert_eq!(shop.code(SUPPORT, retry()), "nothing_to_resolve", "each refund at most once");
}

#[test]
fn an_order_has_at_most_twenty_refunds() {
    let mut shop = paid();
    shop.cancel(1);
    for made in 1..=20 {
        let id = refunds::unsent(&shop.row(1), 0).unwrap().id;
        shop.done(
            Actor::Node,
            report(1, ProviderReport::RefundRefused { refund: id, code: "no".into() }),
        );
        let wanted = if made < 20 { "done" } else { "too_many_refunds" };
        assert_eq!(shop.code(SUPPORT, refund(1, true)), wanted, "{made}");
    }
    let payment = order_in(shop.done(ADMIN, resolve(Resolution::Refunded))).payment;
    assert_eq!((payment.status, payment.extra.review), (PaymentStatus::Refunded, None));
}

#[test]
fn a_refund_made_directly_at_the_provider_blocks_shipping_until_staff_review_the_order() {
    let mut shop = paid();
    let order = hear(&mut shop, &[("re_1", 300, Succeeded)]);
    assert_eq!((order.payment.status, refunds::refunded(&order)), (PaymentStatus::Paid, 300));
    assert_eq!(order.payment.captures[0].refund, RefundState::None);
    let held = Refusal::PaymentUnderReview { review: Review::RefundedAtProvider };
    assert_eq!(shop.refused(STAFF, ship()), held);
    assert_eq!(at(&mut shop, 2 * DAY).status, Status::Paid, "nor does the timer ship it");
    shop.done(SUPPORT, review());
    assert_eq!(hear(&mut shop, &[("re_1", 300, Succeeded)]).payment.extra.review, None, "old news");
    assert_eq!(shop.code(SUPPORT, review()), "nothing_to_resolve");
    assert_eq!(at(&mut shop, 2 * DAY + HOUR).status, Status::Shipping);
}

#[test]
fn a_pending_refund_that_staff_have_reviewed_needs_no_second_review_when_it_succeeds() {
    let mut shop = paid();
    hear(&mut shop, &[("re_1", 300, Pending)]);
    shop.done(SUPPORT, review());
    assert_eq!(hear(&mut shop, &[("re_1", 300, Succeeded)]).payment.extra.review, None);
}

#[test]
fn a_second_refund_made_at_the_provider_reopens_the_review() {
    let mut shop = paid();
    hear(&mut shop, &[("re_1", 300, Succeeded)]);
    shop.done(SUPPORT, review());
    let order = hear(&mut shop, &[("re_1", 300, Succeeded), ("re_2", 200, Succeeded)]);
    assert_eq!(order.payment.extra.review, Some(Review::RefundedAtProvider));
}

#[test]
fn a_refund_made_at_the_provider_is_not_owed_to_the_buyer_if_it_fails() {
    let mut shop = paid();
    hear(&mut shop, &[("re_1", 300, Pending)]);
    assert_eq!(hear(&mut shop, &[("re_1", 300, Failed)]).payment.owed(), 0);
}

#[test]
fn a_refund_made_at_the_provider_does_not_replace_a_pending_partial_refund_of_equal_amount() {
    let mut shop = paid();
    let partial = OrderRefund { amount: Some(300), ..OrderRefund::whole(oid(1)) };
    shop.done(ADMIN, Action::OrderRefund(partial));
    let order = hear(&mut shop, &[("re_1", 300, Succeeded)]);
    assert_eq!(refunds_of(&order), [(300, Pending), (300, Succeeded)]);
    assert_eq!(order.payment.owed(), 300);
}

#[test]
fn a_cancellation_refunds_only_the_amount_not_yet_refunded() {
    for (there, rest) in [(300, vec![(700, Pending)]), (PRICE, vec![])] {
        for is_heard_first in [true, false] {
            let mut shop = paid();
            if is_heard_first {
                hear(&mut shop, &[("re_1", there, Succeeded)]);
            }
            shop.cancel(1);
            let mut refunds = refunds_of(&hear(&mut shop, &[("re_1", there, Succeeded)]));
            refunds.sort_by_key(|(_, status)| *status);
            assert_eq!(refunds, [rest.clone(), vec![(there, Succeeded)]].concat());
        }
    }
}

#[test]
fn an_open_payment_dispute_blocks_shipping_and_after_a_lost_dispute_no_refund_is_owed() {
    let mut shop = paid();
    shop.done(Actor::Node, report(1, disputed(DisputeStatus::Open)));
    assert_eq!(shop.code(STAFF, ship()), "payment_under_review");
    assert_eq!(next_call(&shop), Some(Call::Poll { provider: Provider::Stripe }));
    shop.done(SUPPORT, review());
    for status in [DisputeStatus::Lost, DisputeStatus::Open] {
        let extra = order_in(shop.done(Actor::Node, report(1, disputed(status)))).payment.extra;
        assert_eq!(extra.dispute.unwrap().1.status, DisputeStatus::Lost);
        assert_eq!(extra.review, Some(Review::Disputed));
    }
    shop.done(STAFF, Action::OrderCancel(OrderCancel { id: oid(1) }));
    let order = shop.row(1);
    assert_eq!((order.payment.owed(), next_call(&shop), refunds_of(&order)), (0, None, vec![]));
}

#[test]
fn a_refund_made_at_feature_level_1_keeps_its_id_and_can_still_fail_after_an_upgrade() {
    let mut shop = Shop::at(Level::FIRST).and_sale(2);
    shop.order(1, S, 1);
    shop.captured(1, "pi_1", PRICE);
    shop.cancel(1);
    assert_eq!(shop.code(SUPPORT, retry()), "feature_unavailable");
    shop.done(Actor::Node, said(1, Settlement::Refunded { provider_ref: "pi_1".into() }));
    let before = refunds::listed(&shop.row(1)).into_owned();
    assert_eq!(refunds_of(&shop.row(1)), [(PRICE, Succeeded)]);
    shop.done(ADMIN, raise_to(2));
    let order = hear(&mut shop, &[("re_1", PRICE, Failed)]);
    assert_eq!(refunds_of(&order), [(PRICE, Failed)]);
    assert_eq!((refunds::listed(&order)[0].id, order.payment.owed()), (before[0].id, PRICE));
}

fn any_step() -> impl Strategy<Value = (Actor, Action)> {
    let status = prop::sample::select(vec![Pending, Succeeded, Failed]);
    let name = prop::sample::select(vec!["re_1", "re_2", "re_3"]);
    let amount = prop::sample::select(vec![300, 700, PRICE]);
    let money = prop::sample::select(vec!["pi_1", "pi_1", "pi_2"]);
    let heard =
        (money, prop::collection::vec((name, amount, status), 0..3)).prop_map(|(money, it)| {
            let charge = Charge { provider_ref: money.into(), ..charge(&it) };
            (Actor::Node, report(1, ProviderReport::Charges(vec![charge])))
        });
    let part = |amount, lines| {
        let lines = vec![RequestedLine { target: S, quantity: 1 }; lines];
        Action::OrderRefund(OrderRefund { amount, lines, ..OrderRefund::whole(oid(1)) })
    };
    let others = vec![
        (customer(1), Action::OrderCancel(OrderCancel { id: oid(1) })),
        (customer(1), begin(1, PRICE)),
        (STAFF, ship()),
        (STAFF, paid_outside(1)),
        (STAFF, Action::OrderDeliver(OrderDeliver { id: oid(1) })),
        (SUPPORT, refund(1, true)),
        (SUPPORT, part(Some(300), 0)),
        (SUPPORT, part(Some(700), 0)),
        (SUPPORT, part(Some(300), 1)),
        (SUPPORT, retry()),
        (SUPPORT, review()),
        (ADMIN, resolve(Resolution::Refunded)),
        (Actor::Node, report(1, disputed(DisputeStatus::Open))),
        (Actor::Node, report(1, disputed(DisputeStatus::Lost))),
        (Actor::Node, report(1, disputed(DisputeStatus::Won))),
        (Actor::Node, report(1, ProviderReport::Authorized { reference: "pi_1".into() })),
    ];
    prop_oneof![heard, prop::sample::select(others)]
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: prop::test_runner::RngSeed::Fixed(29),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    /// `Shop` checks every invariant after each step, including that refunds add up.
    #[test]
    fn money_owed_is_always_being_refunded_or_has_been_flagged_for_review(
        steps in prop::collection::vec((0..10 * MINUTE, any_step()), 1..16),
    ) {
        let mut shop = chosen(Provider::Stripe);
        let mut was_under_review = false;
        for (wait_ms, (actor, action)) in steps {
            shop.now += wait_ms;
            shop.ask(actor, action);
            let order = shop.row(1);
            was_under_review |= order.payment.extra.review.is_some();
            let going = refunds_of(&order).into_iter().filter(|(_, status)| *status == Pending);
            let going: i64 = going.map(|(amount, _)| amount).sum();
            prop_assert!(order.payment.owed() <= going || was_under_review, "{order:?}");
            let is_refunded = order.payment.status == PaymentStatus::Refunded;
            let taken: i64 = order.payment.captures.iter().map(|capture| capture.amount).sum();
            prop_assert_eq!(is_refunded, taken > 0 && refunds::refunded(&order) == taken);
        }
    }
}
