//! Tests how the progress of reopening a restored shop is recorded, along with the refunds for
//! orders that the restore lost.

use firstcome_domain::command::ReopeningStep::{
    Abort, Begin, Compare, FindLostOrders, Finish, Renew,
};
use firstcome_domain::command::*;
use firstcome_domain::effect::Effect;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::payment::Provider;
use firstcome_domain::restore::{LostPayment, Reopening, ReopeningStage};
use firstcome_domain::value::Sealed;
use firstcome_domain::{Actor, EffectId, Outcome, View as _};

use crate::shop::*;

const HOLD: Action = Action::EffectsHold(EffectsHold { source: RestoreSource::Backup });
const RELEASE: Action = Action::EffectsRelease(EffectsRelease { is_forced: false });
const LETTER: EffectId = EffectId::new(7);

fn on_hold(level: Level) -> Shop {
    let mut shop = Shop::at(level);
    shop.done(ADMIN, HOLD);
    shop
}

/// Returns whether a step is accepted.
fn takes(shop: &mut Shop, attempt: u64, step: ReopeningStep) -> bool {
    let report = Action::ReopeningReport(ReopeningReport { attempt, step });
    matches!(shop.ask(Actor::Node, report).outcome, Outcome::Done(_))
}

fn stage(shop: &Shop) -> Option<ReopeningStage> {
    shop.memory.get::<Reopening>(()).map(|row| row.stage)
}

fn refund() -> Action {
    Action::UnknownPaymentRefund(UnknownPaymentRefund {
        provider: Provider::Stripe,
        provider_ref: "pi_1".into(),
        letter: Some((LETTER, Sealed(vec![1; 40]))),
    })
}

fn close(is_returned: bool) -> Action {
    let provider_ref = "pi_1".into();
    Action::LostPaymentClose(LostPaymentClose {
        provider: Provider::Stripe,
        provider_ref,
        is_returned,
    })
}

#[test]
fn only_one_attempt_to_reopen_a_restored_shop_runs_at_a_time_and_none_once_it_is_open() {
    assert!(!takes(&mut Shop::at(Level::NEWEST), 1, Begin));
    let mut shop = on_hold(Level::NEWEST);
    assert!(takes(&mut shop, 1, Begin) && takes(&mut shop, 1, Renew));
    for step in [Begin, Renew, Compare, Abort, Finish] {
        assert!(!takes(&mut shop, 2, step), "{step:?}");
    }
    assert!(takes(&mut shop, 1, Abort));
    assert!(!takes(&mut shop, 1, Renew) && !takes(&mut shop, 1, Compare));
    assert!(takes(&mut shop, 2, Begin));
    assert!(!takes(&mut shop, 1, Finish));
    assert!(takes(&mut shop, 2, Compare));
    shop.done(ADMIN, RELEASE);
    assert_eq!(stage(&shop), None);
    assert!(!takes(&mut shop, 2, Abort), "an open shop keeps its claim");
}

#[test]
fn a_restored_shop_that_reopens_without_checking_its_payment_providers_records_that_fact() {
    for steps in [&[][..], &[Begin], &[Begin, Compare, Abort]] {
        let mut shop = on_hold(Level::NEWEST);
        assert!(steps.iter().all(|step| takes(&mut shop, 1, *step)));
        shop.done(ADMIN, RELEASE);
        shop.done(ADMIN, RELEASE);
        assert_eq!(stage(&shop), Some(ReopeningStage::Uncompared), "{steps:?}");
        assert!(takes(&mut shop, 0, FindLostOrders));
        shop.done(ADMIN, HOLD);
        assert_eq!(stage(&shop), None, "the next restore starts afresh");
    }
    let mut shop = on_hold(Level::SIXTH);
    shop.done(ADMIN, RELEASE);
    assert_eq!(stage(&shop), None);
}

#[test]
fn a_refund_after_a_restore_is_recorded_once_and_the_buyer_is_mailed_only_if_it_succeeds() {
    let is_told = |shop: &Shop| shop.memory.get::<Effect>(LETTER).is_some();
    let mut shop = on_hold(Level::NEWEST);
    shop.done(ADMIN, refund());
    assert_eq!(shop.code(ADMIN, refund()), "id_in_use");
    shop.done(Actor::Node, close(false));
    shop.done(Actor::Node, close(true));
    assert!(!is_told(&shop));
    shop.done(ADMIN, refund());
    shop.done(Actor::Node, close(true));
    assert!(is_told(&shop));

    let mut shop = on_hold(Level::SIXTH);
    shop.done(ADMIN, refund());
    assert!(is_told(&shop));
}

#[test]
fn reopening_a_restored_shop_cannot_be_marked_finished_while_the_attempt_is_still_running() {
    let mut shop = on_hold(Level::NEWEST);
    assert!(takes(&mut shop, 1, Begin));
    assert!(!takes(&mut shop, 1, Finish));
    assert!(takes(&mut shop, 1, Abort));
    assert!(takes(&mut shop, 1, Finish));
    assert_eq!(stage(&shop), None);

    shop.done(ADMIN, RELEASE);
    assert_eq!(stage(&shop), Some(ReopeningStage::Uncompared));
    assert!(takes(&mut shop, 0, Finish));
    assert_eq!(stage(&shop), None);
}

#[test]
fn refunds_of_different_lost_payments_are_tracked_separately() {
    let mut shop = on_hold(Level::NEWEST);
    shop.done(ADMIN, refund());
    for (provider, reference) in [(Provider::Stripe, "pi_2"), (Provider::Toss, "pi_1")] {
        let other = UnknownPaymentRefund { provider, provider_ref: reference.into(), letter: None };
        shop.done(ADMIN, Action::UnknownPaymentRefund(other));
    }
    shop.done(Actor::Node, close(true));
    let mut open: Vec<_> = shop
        .memory
        .all::<LostPayment>()
        .map(|it| (it.provider_ref.as_str(), it.provider))
        .collect();
    open.sort_by_key(|(reference, _)| *reference);
    assert_eq!(open, [("pi_1", Provider::Toss), ("pi_2", Provider::Stripe)]);
}

#[test]
fn a_refund_whose_mail_is_encrypted_with_a_retired_master_key_version_is_refused() {
    let mut shop = on_hold(Level::NEWEST);
    shop.done(Actor::Node, first_keyring(1, &[1, 2]));
    let activate = MasterVersionActivate { number: 2, members: vec![1], keys: wrapped_by(2) };
    shop.done(ADMIN, Action::MasterVersionActivate(activate));
    shop.now += 10 * MINUTE;
    shop.done(ADMIN, Action::MasterVersionRetire(MasterVersionRetire { number: 1 }));
    for (version, expected) in [(1, "key_version_retired"), (2, "done")] {
        let refund = UnknownPaymentRefund {
            provider: Provider::Stripe,
            provider_ref: "pi_1".into(),
            letter: Some((LETTER, Sealed(vec![1, 1, 0, 0, 0, version, 9, 9]))),
        };
        assert_eq!(shop.code(ADMIN, Action::UnknownPaymentRefund(refund)), expected);
    }
}
