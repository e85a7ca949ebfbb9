//! Tests how an admin reenters orders that were lost in a restore from backup.

use std::collections::BTreeSet;

use firstcome_domain::audit::AuditEntry;
use firstcome_domain::command::*;
use firstcome_domain::effect::row::Effect;
use firstcome_domain::order::{OrderNumber, Status};
use firstcome_domain::product::Product;
use firstcome_domain::restore::RestorePoint;
use firstcome_domain::settings::{Settings, SettingsExtra};
use firstcome_domain::shop::Profile;
use firstcome_domain::waitlist::{EntryEnd, WaitlistEntry};
use firstcome_domain::{Actor, Revision, View as _};
use firstcome_testing::memory::Lookups as _;

use crate::draw_reports::Drop;
use crate::shop::*;
use crate::waitlist::sold_out;

const RESTORE: Actor = Actor::User { id: AuditEntry::CLUSTER, role: Role::Admin };
const RELEASE: Action = Action::EffectsRelease(EffectsRelease { is_forced: true });

/// Puts a shop on hold as a restore does: holds its outgoing effects, pauses its sale and
/// discontinues its product.
fn restore(shop: &mut Shop) {
    shop.done(RESTORE, Action::EffectsHold(EffectsHold { source: RestoreSource::Backup }));
    shop.done(Actor::Node, Action::RestorePointSet(RestorePointSet(RestorePoint::default())));
    shop.done(RESTORE, pause(SALE));
    let if_version = shop.memory.get::<Product>(PRODUCT).unwrap().row.version;
    let withdraw = ProductSetStatus { id: PRODUCT, if_version, discontinued: true };
    shop.done(RESTORE, Action::ProductSetStatus(withdraw));
}

/// Builds the command that reenters a lost order for one unit under `number`. `id` is used for both
/// the order and its buyer.
fn numbered(id: u128, number: OrderNumber) -> Action {
    let Action::OrderReenter(lost) = lost_order(id, id, &[(S, 1)]) else { panic!("an order") };
    Action::OrderReenter(OrderReenter { number: Some(number), ..lost })
}

/// Returns a restored shop whose customers 2 and 3 have accounts, and the number of a lost order.
fn shop_with_lost_number() -> (Shop, OrderNumber) {
    let mut shop = Shop::with_sale(5);
    shop.sign_up(2);
    shop.sign_up(3);
    let present = shop.order(1, S, 1).number().unwrap();
    restore(&mut shop);
    (shop, OrderNumber { position: 1, ..present })
}

fn transfer(shop: &Shop, id: u128) -> Action {
    let order = oid(id);
    let amount = shop.row(id).total;
    let reinstate_as = None;
    Action::TransferAdd(TransferAdd {
        order,
        amount,
        received_at: None,
        reference: None,
        reinstate_as,
        extra: SupplyExtra::default(),
    })
}

fn reversal(id: u128) -> Action {
    let reverse = TransferReverse { order: oid(id), number: 1, amount: None, received_at: None };
    Action::TransferReverse(reverse)
}

fn cancellation(id: u128) -> Action {
    Action::OrderCancel(OrderCancel { id: oid(id) })
}

fn mails_about(shop: &Shop, id: u128) -> usize {
    shop.memory.all::<Effect>().filter(|it| it.order() == Some(oid(id))).count()
}

#[test]
fn reentering_a_lost_order_after_a_restore_respects_stock_and_the_purchase_limit() {
    let mut shop = Shop::with_sale(2);
    restore(&mut shop);
    assert_eq!(shop.code(ADMIN, lost_order(1, 1, &[(S, 2)])), "limit_reached");
    shop.done(ADMIN, lost_order(1, 1, &[(S, 1)]));
    assert_eq!(shop.code(ADMIN, lost_order(1, 2, &[(S, 1)])), "already_holding");
    assert_eq!(shop.code(ADMIN, lost_order(2, 1, &[(S, 1)])), "id_in_use");
    shop.done(ADMIN, lost_order(2, 2, &[(S, 1)]));
    assert_eq!(shop.code(ADMIN, lost_order(3, 3, &[(S, 1)])), "sold_out");
    assert_eq!(order_in(shop.done(ADMIN, paid_outside(1))).status, Status::Paid);
    assert_eq!(shop.units(S), [0, 1, 1]);
}

#[test]
fn reentering_a_lost_order_removes_its_buyer_from_the_waitlist_unless_the_order_is_canceled() {
    for (is_undone, waiting) in [(false, 1), (true, 2)] {
        let mut shop = sold_out(1);
        shop.done(customer(10), join(10, S, 1));
        shop.done(customer(11), join(11, S, 1));
        restore(&mut shop);
        shop.cancel(1);
        shop.done(ADMIN, lost_order(11, 2, &[(S, 1)]));
        assert_eq!(shop.units(S), [0, 1, 0]);
        if is_undone {
            shop.done(ADMIN, cancellation(2));
        }
        shop.done(ADMIN, RELEASE);
        assert_eq!(shop.memory.pool(S).unwrap().waiting, waiting, "undone: {is_undone}");
    }
}

#[test]
fn a_reentered_order_of_a_closed_sale_uses_general_stock_even_after_the_shop_reopens() {
    let mut shop = Shop::with_sale(3);
    restore(&mut shop);
    shop.done(STAFF, Action::SaleClose(SaleClose { id: SALE, if_version: None }));
    shop.done(ADMIN, RELEASE);
    let before = shop.stock(P).available;
    let order = order_in(shop.done(ADMIN, lost_order(1, 1, &[(S, 1)])));
    assert_eq!((order.lines[0].pool, shop.stock(P).available), (S, before - 1));
    shop.cancel(1);
    assert_eq!(shop.stock(P).available, before);
}

#[test]
fn reentering_a_lost_order_sends_no_payment_instructions_and_uses_no_external_checkout() {
    let mut shop = Shop::with_sale(3);
    shop.sign_up(1);
    let profile = Profile { payment_instructions: Some("IBAN".into()), ..Profile::default() };
    shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
    restore(&mut shop);
    shop.done(ADMIN, lost_order(1, 1, &[(S, 1)]));
    assert_eq!(shop.memory.all::<Effect>().filter_map(Effect::order).count(), 0);

    let update = SettingsUpdate { if_version: 0, settings: Settings::default() };
    let extra = SettingsExtra { is_checkout_external: true, ..SettingsExtra::default() };
    shop.done(ADMIN, Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }));
    assert!(!order_in(shop.done(ADMIN, lost_order(2, 2, &[(S, 1)]))).is_external());
    assert_eq!(order_in(shop.done(ADMIN, paid_outside(2))).status, Status::Paid);
}

#[test]
fn a_lost_order_keeps_its_number_and_cannot_be_entered_twice() {
    let mut shop = Shop::with_sale(5);
    let present = shop.order(1, S, 1).number().unwrap();
    restore(&mut shop);
    let lost = OrderNumber { position: 1, ..present };
    assert_eq!(order_in(shop.done(ADMIN, numbered(2, lost))).number(), Some(lost));
    assert_eq!(lost.find(&shop.memory), Some(oid(2)));
    let future = OrderNumber { ticket: Revision::new(1 << 40), position: 0 };
    for (number, why) in [(lost, "not_lost"), (present, "not_lost"), (future, "never_issued")] {
        let refusal = shop.refused(ADMIN, numbered(3, number));
        assert!(format!("{refusal:?}").contains(why), "{refusal:?}");
    }

    // A wrongly reentered order frees its number when it is canceled, unless it was paid.
    shop.cancel(2);
    shop.done(ADMIN, numbered(3, lost));
    assert_eq!(lost.find(&shop.memory), Some(oid(3)));
    assert_eq!(shop.row(2).number().unwrap().find(&shop.memory), Some(oid(2)));
    shop.done(ADMIN, paid_outside(3));
    shop.cancel(3);
    shop.cancel(1);
    for number in [lost, present] {
        assert_eq!(shop.code(ADMIN, numbered(4, number)), "invalid_field");
    }
}

#[test]
fn a_lost_order_entered_by_mistake_and_undone_before_the_shop_reopens_sends_no_mail() {
    for undoing in [[reversal(2), cancellation(2)], [cancellation(2), reversal(2)]] {
        let (mut shop, number) = shop_with_lost_number();
        shop.done(ADMIN, numbered(2, number));
        shop.done(ADMIN, transfer(&shop, 2));
        for step in undoing {
            assert!(mails_about(&shop, 2) > 0);
            shop.done(ADMIN, step);
        }
        shop.done(ADMIN, numbered(3, number));
        shop.done(ADMIN, transfer(&shop, 3));
        assert_eq!([2, 3].map(|id| mails_about(&shop, id)), [0, 1]);
    }
}

#[test]
fn the_buyer_of_a_canceled_reentered_order_is_mailed_if_a_refund_is_due_or_the_shop_is_open() {
    let (mut shop, number) = shop_with_lost_number();
    shop.done(ADMIN, numbered(2, number));
    shop.done(ADMIN, cancellation(2));
    assert_eq!(mails_about(&shop, 2), 0);
    shop.done(ADMIN, transfer(&shop, 2));
    assert_eq!(mails_about(&shop, 2), 1, "the late transfer goes back");

    shop.done(ADMIN, numbered(3, OrderNumber { position: 2, ..number }));
    shop.done(ADMIN, RELEASE);
    shop.done(ADMIN, cancellation(3));
    assert_eq!(mails_about(&shop, 3), 1);
}

#[test]
fn the_number_of_a_canceled_reentered_order_is_reusable_only_after_its_transfers_are_reversed() {
    let (mut shop, number) = shop_with_lost_number();
    shop.done(ADMIN, numbered(2, number));
    let Action::TransferAdd(whole) = transfer(&shop, 2) else { panic!("a transfer") };
    shop.done(ADMIN, Action::TransferAdd(TransferAdd { amount: 1, ..whole }));
    shop.done(ADMIN, cancellation(2));
    assert_eq!(shop.code(ADMIN, numbered(3, number)), "invalid_field");
    shop.done(ADMIN, reversal(2));
    shop.done(ADMIN, numbered(3, number));
    assert_eq!((shop.row(2).payment.owed(), mails_about(&shop, 2)), (0, 0));
}

#[test]
fn a_wrongly_reentered_order_can_be_replaced_or_reinstated_but_not_both() {
    let reinstate = || {
        Action::OrderReinstate(OrderReinstate {
            expired: oid(2),
            id: oid(4),
            extra: SupplyExtra::default(),
        })
    };
    for is_replaced_first in [true, false] {
        let (mut shop, number) = shop_with_lost_number();
        shop.done(ADMIN, numbered(2, number));
        let if_version = shop.memory.get::<Product>(PRODUCT).unwrap().row.version;
        let offer = ProductSetStatus { id: PRODUCT, if_version, discontinued: false };
        let undoing = [transfer(&shop, 2), reversal(2), cancellation(2)];
        for step in
            undoing.into_iter().chain([Action::ProductSetStatus(offer), resume(SALE), RELEASE])
        {
            shop.done(ADMIN, step);
        }
        if is_replaced_first {
            shop.done(ADMIN, numbered(3, number));
            assert_eq!(shop.code(ADMIN, reinstate()), "already_reinstated");
        } else {
            shop.done(ADMIN, reinstate());
            assert_eq!(shop.code(ADMIN, numbered(3, number)), "invalid_field");
        }
    }
}

#[test]
fn only_an_admin_can_reenter_a_lost_order_and_only_after_a_restore() {
    let mut shop = Shop::with_sale(3);
    let lost = || lost_order(1, 1, &[(S, 1)]);
    assert_eq!(shop.code(ADMIN, lost()), "invalid_field");
    restore(&mut shop);
    for actor in [customer(1), STAFF, SUPPORT] {
        assert_eq!(shop.code(actor, lost()), "permission_denied");
    }
    let report = StaleDataReport { reason: "the bucket is ahead".into(), shared_until: None };
    shop.done(Actor::Node, Action::StaleDataReport(report));
    assert_eq!(shop.code(ADMIN, lost()), "shop_closed");
}

#[test]
fn a_draw_repeated_after_a_restore_allocates_only_units_not_taken_by_reentered_orders() {
    let mut drop = Drop::collecting(Shop::empty(), 2, 4);
    restore(&mut drop.shop);
    assert_eq!(drop.shop.code(ADMIN, lost_order(1, 91, &[(S, 1)])), "sale_not_open");
    drop.shop.now = MINUTE;
    let if_version = drop.shop.memory.get::<Product>(PRODUCT).unwrap().row.version;
    let offer = ProductSetStatus { id: PRODUCT, if_version, discontinued: false };
    drop.shop.done(ADMIN, lost_order(1, 91, &[(S, 1)]));
    for action in [Action::ProductSetStatus(offer), resume(SALE), RELEASE] {
        drop.shop.done(ADMIN, action);
    }

    let mut drop = drop.throw();
    while drop.shop.tick().0 {}
    let buyers: BTreeSet<_> = drop.shop.memory.orders().map(|it| it.customer).collect();
    assert_eq!((buyers.len(), drop.shop.units(S)), (2, [0, 2, 0]));
    let units = drop.outcome().units;
    assert_eq!(
        [units.at_freeze, units.to_the_draw, units.to_others, units.past_entrants],
        [2, 1, 1, 1]
    );

    drop.shop.done(ADMIN, call_off(SALE));
    assert_eq!(drop.shop.code(ADMIN, lost_order(9, 92, &[(S, 1)])), "sale_closed");
}

#[test]
fn paying_a_reentered_order_after_the_shop_reopens_ends_only_its_own_buyers_waitlist_entry() {
    let mut shop = sold_out(2);
    shop.done(customer(10), join(10, S, 1));
    shop.done(customer(11), join(11, S, 1));
    restore(&mut shop);
    shop.cancel(1);
    shop.cancel(2);
    shop.done(ADMIN, RELEASE);
    let present = shop.row(1).number().unwrap();
    shop.done(ADMIN, numbered(10, OrderNumber { position: 1, ..present }));
    shop.done(ADMIN, numbered(11, OrderNumber { position: 2, ..present }));

    shop.done(ADMIN, paid_outside(11));
    let ends: Vec<_> = shop.memory.all::<WaitlistEntry>().map(|it| it.reason).collect();
    assert_eq!(ends, [None, Some(EntryEnd::Bought)]);
}

#[test]
fn paying_an_order_reentered_without_its_original_number_removes_its_buyer_from_the_waitlist() {
    let mut shop = sold_out(1);
    shop.done(customer(10), join(10, S, 1));
    restore(&mut shop);
    shop.cancel(1);
    shop.done(ADMIN, RELEASE);
    shop.done(ADMIN, lost_order(10, 10, &[(S, 1)]));

    shop.done(ADMIN, paid_outside(10));
    let ends: Vec<_> = shop.memory.all::<WaitlistEntry>().map(|it| it.reason).collect();
    assert_eq!(ends, [Some(EntryEnd::Bought)]);
}

#[test]
fn the_buyer_of_a_paid_reentered_order_stays_on_the_waitlist_until_the_restored_shop_reopens() {
    let mut shop = sold_out(1);
    shop.done(customer(10), join(10, S, 1));
    restore(&mut shop);
    shop.cancel(1);
    shop.done(ADMIN, lost_order(10, 10, &[(S, 1)]));

    shop.done(ADMIN, paid_outside(10));
    assert_eq!(shop.memory.pool(S).unwrap().waiting, 1);
    shop.done(ADMIN, RELEASE);
    assert_eq!(shop.memory.pool(S).unwrap().waiting, 0);
}
