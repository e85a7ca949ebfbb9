//! When a call to a payment provider is retried, and when it counts as started.

use firstcome_domain::command::*;
use firstcome_domain::effect::{Effect, Work};
use firstcome_domain::payment::Provider;
use firstcome_domain::{EffectId, Millis, View as _};

use crate::shop::*;

/// Returns a shop whose buyer has begun to pay order 1.
fn paying() -> Shop {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    shop.done(customer(1), pay_with(1, Provider::Sandbox));
    shop.done(customer(1), begin(1, PRICE));
    shop
}

/// Returns the pending call about order 1.
fn call(shop: &Shop) -> Effect {
    (*shop.memory.get::<Effect>(EffectId::new(oid(1).payment().get())).unwrap()).clone()
}

fn report(shop: &mut Shop, attempt: Attempt) {
    let Effect { id, attempts, .. } = call(shop);
    shop.done(Actor::Node, Action::EffectReport(EffectReport { id, attempts, attempt }));
}

fn retry_in_a_minute() -> Attempt {
    Attempt::Retry { wait_ms: MINUTE, code: "timeout".into() }
}

#[test]
fn a_provider_callback_skips_the_retry_delay_of_a_payment_lookup_but_not_of_a_confirmation() {
    for (is_lookup, due) in [(true, 1_000), (false, MINUTE)] {
        let mut shop = paying();
        if is_lookup {
            shop.done(Actor::Node, said(1, Settlement::Unknown { attempt: 1 }));
        }
        report(&mut shop, retry_in_a_minute());
        shop.now = 1_000;
        let provider = Provider::Sandbox;
        let news = PaymentReport { order: oid(1), provider, report: ProviderReport::News };
        shop.done(Actor::Node, Action::PaymentReport(news));
        assert_eq!(call(&shop).next_at, Millis::new(due), "lookup: {is_lookup}");
    }
}

#[test]
fn a_retried_payment_confirmation_records_the_start_of_its_latest_attempt() {
    let mut shop = paying();
    report(&mut shop, Attempt::Begun);
    report(&mut shop, retry_in_a_minute());
    shop.now = MINUTE;
    report(&mut shop, Attempt::Begun);
    let Work::Payment(confirmation) = call(&shop).work else { panic!("a call") };
    assert_eq!(confirmation.begun_at, Some(Millis::new(MINUTE)));
}
