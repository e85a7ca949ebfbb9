//! The time that a buyer gets for a bank transfer.

use firstcome_domain::command::*;
use firstcome_domain::order::Order;
use firstcome_domain::settings::row::SettingsExtra;
use firstcome_domain::shop::row::Profile;
use firstcome_domain::{Actor, Millis};

use crate::shop::*;

/// Returns a shop that takes transfers, and whose sale has this time to pay of its own.
fn with_transfers(pay_within_ms: Option<i64>, has_provider: bool) -> Shop {
    let mut shop = Shop::with_product();
    let profile = Profile { payment_instructions: Some("IBAN".into()), ..Profile::default() };
    shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
    shop.done(Actor::Node, Action::ProvidersReport(ProvidersReport { has_provider }));
    shop.done(STAFF, Action::SaleCreate(SaleCreate { pay_within_ms, ..sale_of(SALE, 2) }));
    shop
}

/// Reserves a unit, and chooses a transfer a minute later.
fn choose_transfer(shop: &mut Shop) -> Order {
    let Action::OrderCreate(order) = order_of(2, &[(S, 1)]) else { panic!("an order") };
    shop.done(customer(2), Action::OrderReserve(OrderReserve::new(order, false)));
    shop.now += MINUTE;
    let commit = Action::OrderCommit(OrderCommit { id: oid(2), expected_total: None });
    order_in(shop.done(customer(2), commit))
}

#[test]
fn a_transfer_gets_five_days_unless_the_sale_has_a_time_of_its_own() {
    for (own, has_provider, pay_by, is_asked) in [
        (None, true, 5 * DAY, true),
        (Some(DAY), true, DAY, true),
        (Some(7 * DAY), true, 7 * DAY, true),
        (Some(10 * MINUTE), true, 10 * MINUTE, false),
        (Some(10 * MINUTE), false, 5 * DAY, true),
    ] {
        let mut shop = with_transfers(own, has_provider);
        for order in [shop.order(1, S, 1), choose_transfer(&mut shop)] {
            let actual = (order.pay_by, order.extra.is_transfer_asked);
            assert_eq!(actual, (Some(Millis::new(pay_by)), is_asked), "{own:?} {has_provider}");
        }
    }
}

#[test]
fn the_setting_never_shortens_a_deadline_and_can_be_turned_off() {
    for (transfer_within_ms, is_transfer_time_off) in [(Some(2 * MINUTE), false), (None, true)] {
        let mut shop = with_transfers(None, true);
        let settings = shop.memory.settings();
        let update = SettingsUpdate { if_version: settings.row.version, settings };
        let extra =
            SettingsExtra { transfer_within_ms, is_transfer_time_off, ..SettingsExtra::default() };
        shop.done(ADMIN, Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }));
        assert_eq!(choose_transfer(&mut shop).pay_by, Some(Millis::new(settings.pay_within_ms)));
    }
}
