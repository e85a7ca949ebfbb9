//! An order keeps its units until the external shop has had time to close its payment link.

use firstcome_domain::command::*;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::order::{EndReason, Status};
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::link::{ExternalOrderState, LinkCall, LinkState};
use firstcome_domain::settings::row::SettingsExtra;
use firstcome_domain::value::Sealed;
use firstcome_domain::{Actor, EffectId};

use crate::shop::*;

/// Returns a shop with one order that its buyer has canceled, and whose link is yet to be closed.
fn closing_at(level: Level) -> Shop {
    let mut shop = Shop::at(level).and_sale(1);
    let settings = shop.memory.settings();
    let update = SettingsUpdate { if_version: settings.row.version, settings };
    let extra = SettingsExtra { is_checkout_external: true, ..SettingsExtra::default() };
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
    answer(&mut shop, LinkCall::Open, LinkState::Open);
    shop.cancel(1);
    shop
}

fn answer(shop: &mut Shop, call: LinkCall, state: LinkState) {
    let total = Some(shop.row(1).total);
    let seen = ExternalOrderState { state, reference: "1".into(), number: None, total, shop: None };
    let url = (call == LinkCall::Open).then(|| Sealed(vec![1; 40]));
    shop.done(
        Actor::Node,
        Action::LinkReport(LinkReport { order: oid(1), link: 1, call, seen, url }),
    );
}

fn report(shop: &mut Shop, attempts: u32, attempt: Attempt) {
    let report = EffectReport { id: EffectId::new(oid(1).get()), attempts, attempt };
    shop.done(Actor::Node, Action::EffectReport(report));
}

fn failure() -> Attempt {
    Attempt::Retry { wait_ms: 1_000, code: "timeout".into() }
}

/// Lets some minutes pass, and returns whether the order still holds its unit.
fn holds_after(shop: &mut Shop, minutes: i64) -> bool {
    for _ in 0..minutes {
        shop.now += MINUTE;
        shop.tick();
    }
    shop.row(1).status == Status::PaymentPending
}

#[test]
fn the_timeout_for_closing_a_payment_link_starts_at_the_first_attempt_not_when_queued() {
    let mut shop = closing_at(Level::NEWEST);
    assert!(holds_after(&mut shop, 90));
    report(&mut shop, 0, Attempt::Begun);
    report(&mut shop, 0, failure());
    assert!(holds_after(&mut shop, 10));
    report(&mut shop, 1, Attempt::Begun);
    assert!(holds_after(&mut shop, 4));
    assert!(!holds_after(&mut shop, 1), "the time counts from the first attempt");
}

#[test]
fn a_payment_link_that_is_closed_late_is_still_checked_once_more_for_a_payment() {
    let mut shop = closing_at(Level::NEWEST);
    assert!(holds_after(&mut shop, 20));
    answer(&mut shop, LinkCall::Close, LinkState::Closed);
    assert!(holds_after(&mut shop, 3));
    answer(&mut shop, LinkCall::LastRead, LinkState::Paid);
    assert_eq!(shop.row(1).status, Status::Paid);
}

#[test]
fn reserved_units_are_released_even_if_the_request_to_close_the_payment_link_is_never_sent() {
    let mut shop = closing_at(Level::NEWEST);
    report(&mut shop, 0, failure());
    assert!(!holds_after(&mut shop, 15));
}

#[test]
fn an_order_counts_as_canceled_by_its_buyer_even_if_staff_cancel_it_too_while_its_link_closes() {
    let mut shop = closing_at(Level::NEWEST);
    shop.done(ADMIN, Action::OrderCancel(OrderCancel { id: oid(1) }));
    answer(&mut shop, LinkCall::Close, LinkState::Closed);
    assert!(!holds_after(&mut shop, 15));
    assert_eq!(shop.row(1).reason, Some(EndReason::ByCustomer));
}

#[test]
fn below_feature_level_7_the_timeout_for_closing_a_payment_link_runs_even_before_an_attempt() {
    assert!(!holds_after(&mut closing_at(Level::SIXTH), 15));
}
