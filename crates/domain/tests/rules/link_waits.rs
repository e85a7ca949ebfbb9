//! A buyer gets back the time that they waited for a payment link.

use firstcome_domain::Actor;
use firstcome_domain::command::*;
use firstcome_domain::order::Status;
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::link::{ExternalOrderState, LinkCall, LinkState};
use firstcome_domain::settings::row::SettingsExtra;
use firstcome_domain::value::Sealed;

use crate::shop::*;

/// Returns a shop with one order, whose buyer asks for a link after some minutes, and the order's deadline.
fn asked_after(minutes: i64, outage_grace_max_ms: i64) -> (Shop, i64) {
    let mut shop = Shop::with_sale(1);
    let mut settings = shop.memory.settings();
    (settings.outage_grace_max_ms, settings.pay_within_ms) = (outage_grace_max_ms, 30 * MINUTE);
    let update = SettingsUpdate { if_version: settings.row.version, settings };
    let extra = SettingsExtra { is_checkout_external: true, ..SettingsExtra::default() };
    shop.done(ADMIN, Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }));
    let pay_by = shop.order(1, S, 1).pay_by.unwrap().get();
    wait(&mut shop, minutes);
    let select = PaymentSelect {
        order: oid(1),
        provider: Provider::External,
        two_phase: false,
        reference: None,
        extra: PaymentSelectExtra::default(),
    };
    shop.done(customer(1), Action::PaymentSelect(select));
    (shop, pay_by)
}

fn wait(shop: &mut Shop, minutes: i64) {
    for _ in 0..minutes {
        shop.now += MINUTE;
        shop.tick();
    }
}

#[test]
fn the_payment_deadline_is_extended_by_the_time_spent_waiting_for_a_payment_link_up_to_a_limit() {
    // Each case is when the buyer asks, how long they wait, the limit, and how far the deadline moves.
    for (asks, waits, limit, moves) in
        [(0, 0, 120, 0), (0, 5, 120, 5), (10, 75, 120, 75), (0, 20, 8, 8), (0, 5, 0, 0)]
    {
        let (mut shop, pay_by) = asked_after(asks, limit * MINUTE);
        wait(&mut shop, waits);
        let reference = "1".to_owned();
        let total = Some(shop.row(1).total);
        let seen = ExternalOrderState {
            state: LinkState::Open,
            reference,
            number: None,
            total,
            shop: None,
        };
        let url = Some(Sealed(vec![1; 40]));
        let report = LinkReport { order: oid(1), link: 1, call: LinkCall::Open, seen, url };
        shop.done(Actor::Node, Action::LinkReport(report));
        assert_eq!(
            (shop.row(1).pay_by.unwrap().get() - pay_by) / MINUTE,
            moves,
            "{asks} {waits} {limit}"
        );
    }
}

#[test]
fn waiting_for_a_payment_link_delays_an_orders_expiry_only_for_a_bounded_time() {
    for (asks, limit, ends) in [(0, 120, 150), (29, 120, 150), (29, 0, 44), (0, 0, 30)] {
        let (mut shop, _) = asked_after(asks, limit * MINUTE);
        wait(&mut shop, ends - asks - 1);
        assert_eq!(shop.row(1).status, Status::PaymentPending, "{asks} {limit}");
        wait(&mut shop, 2);
        assert_eq!(shop.row(1).status, Status::Expired, "{asks} {limit}");
    }
}
