//! Provider reports that discard a payment intent, and the limits on a report's fields.

use firstcome_domain::Refusal;
use firstcome_domain::command::*;
use firstcome_domain::payment::facts::{Charge, Dispute, DisputeStatus, RefundStatus};
use firstcome_domain::payment::{Call, Provider};

use crate::payment_facts::{charge, report};
use crate::shop::*;

/// Returns a shop whose unpaid order 1 has the Stripe payment intent `pi_1`.
fn with_intent() -> Shop {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    shop.done(customer(1), pay_with(1, Provider::Stripe));
    let created = Settlement::Created { reference: "pi_1".into(), client_secret: None };
    shop.done(Actor::Node, said(1, created));
    shop
}

/// Asserts that it changes nothing if `provider` reports `reference` as canceled or outdated.
#[track_caller]
fn assert_ignored(shop: &mut Shop, provider: Provider, reference: &str) {
    let before = shop.row(1);
    for report in [
        ProviderReport::Canceled { reference: reference.into() },
        ProviderReport::Outdated { reference: reference.into() },
    ] {
        let report = PaymentReport { order: oid(1), provider, report };
        shop.done(Actor::Node, Action::PaymentReport(report));
        assert_eq!(shop.row(1), before);
    }
}

#[test]
fn a_payment_intent_that_the_provider_canceled_is_created_again() {
    let mut shop = with_intent();
    shop.done(Actor::Node, report(1, ProviderReport::Canceled { reference: "pi_1".into() }));
    assert_eq!(shop.row(1).payment.next_call(), Some(Call::Create));
}

#[test]
fn a_payment_intent_with_an_outdated_address_is_voided_and_the_buyer_must_choose_again() {
    let mut shop = with_intent();
    shop.done(Actor::Node, report(1, ProviderReport::Outdated { reference: "pi_1".into() }));
    assert_eq!(shop.row(1).payment.next_call(), Some(Call::Void));
    assert_eq!(shop.refused(customer(1), begin(1, PRICE)), Refusal::PaymentMethodMissing);
}

#[test]
fn a_payment_intent_is_not_discarded_by_a_report_about_another_intent_or_provider() {
    let mut shop = with_intent();
    assert_ignored(&mut shop, Provider::Stripe, "pi_other");
    assert_ignored(&mut shop, Provider::Toss, "pi_1");
}

#[test]
fn a_payment_intent_is_not_discarded_once_the_buyer_has_confirmed_the_payment() {
    let mut shop = with_intent();
    shop.done(customer(1), begin(1, PRICE));
    assert_ignored(&mut shop, Provider::Stripe, "pi_1");
}

#[test]
fn a_payment_method_without_a_payment_intent_is_not_discarded_by_a_provider_report() {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    shop.done(customer(1), pay_with(1, Provider::Sandbox));
    assert_ignored(&mut shop, Provider::Sandbox, "ok");
}

#[test]
fn a_provider_report_with_an_invalid_amount_or_too_many_entries_is_refused() {
    let mut shop = with_intent();
    let dispute = Dispute { provider_ref: "dp_1".into(), status: DisputeStatus::Open, amount: 1 };
    let disputes = |count| {
        let cases = vec![dispute.clone().into(); count];
        ProviderReport::Disputes { charge: charge(&[]), cases }
    };
    let refunds = [("re_1", 1, RefundStatus::Pending); 101];
    for (invalid, pointer, code) in [
        (
            ProviderReport::Charges(vec![Charge { amount: 0, ..charge(&[]) }]),
            "/amount",
            "out_of_range",
        ),
        (ProviderReport::Charges(vec![charge(&[]); 21]), "/charges", "too_long"),
        (ProviderReport::Charges(vec![charge(&refunds)]), "/refunds", "too_long"),
        (disputes(101), "/disputes", "too_long"),
    ] {
        let expected = Refusal::InvalidField { pointer: pointer.into(), code: code.into() };
        assert_eq!(shop.refused(Actor::Node, report(1, invalid)), expected);
    }
    assert_eq!(shop.code(Actor::Node, report(1, disputes(100))), "done");
}
