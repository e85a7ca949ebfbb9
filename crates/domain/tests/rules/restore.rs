//! A restored shop: it sells nothing until it is released, and reapplies the erasures and blocks
//! made since the backup.

use firstcome_domain::acme::Acme;
use firstcome_domain::audit::AuditEntry;
use firstcome_domain::command::*;
use firstcome_domain::connection::Service;
use firstcome_domain::mailing::row::Mailing;
use firstcome_domain::order::Status;
use firstcome_domain::product::Product;
use firstcome_domain::restore::history::{lost_by_restore, restore_after};
use firstcome_domain::restore::lost_time::{
    Stopped, is_draw_held, is_rehearsal, was_bucket_removed,
};
use firstcome_domain::restore::{RestorePoint, RestorePurpose, Restored, next_timer};
use firstcome_domain::value::Sealed;
use firstcome_domain::{Actor, Millis, Revision, Stamp, UserId, View as _};

use crate::shop::*;
use crate::waitlist::{sold_out, sold_out_at};

const RESTORE: Actor = Actor::User { id: AuditEntry::CLUSTER, role: Role::Admin };
const HOLD: Action = Action::EffectsHold(EffectsHold { source: RestoreSource::Backup });
const RELEASE: Action = Action::EffectsRelease(EffectsRelease { is_forced: true });

#[test]
fn a_restored_shop_sells_nothing_until_it_reopens_even_from_general_stock() {
    let mut shop = Shop::with_sale(10);
    shop.done(RESTORE, HOLD);
    assert_eq!(shop.code(customer(1), order_of(1, &[(S, 1)])), "shop_closed");
    shop.done(STAFF, Action::SaleClose(SaleClose { id: SALE, if_version: None }));
    assert_eq!(shop.stock(P).available, 10);
    assert_eq!(shop.code(customer(1), order_of(1, &[(P, 1)])), "shop_closed");
    assert_eq!(shop.code(ADMIN, order_for(1, 1, &[(P, 1)])), "shop_closed");
    shop.done(customer(1), wish(P, 1));
    assert_eq!(shop.code(customer(1), order_wishes(1)), "shop_closed");
    shop.done(ADMIN, RELEASE);
    shop.order(1, P, 1);
}

#[test]
fn below_feature_level_6_units_freed_by_expiry_reach_the_waitlist_only_when_the_shop_reopens() {
    let mut shop = sold_out_at(Level::FIFTH, 2);
    shop.done(customer(10), join(10, S, 1));
    // The unpaid orders are already overdue when the shop is restored.
    shop.now = PAY_WITHIN;
    shop.done(RESTORE, HOLD);
    shop.tick();
    assert_eq!((shop.stock(S).available, shop.memory.orders().count()), (2, 2));
    assert_eq!(shop.code(customer(11), join(11, S, 1)), "shop_closed");
    assert_eq!(shop.code(customer(11), order_of(11, &[(S, 1)])), "shop_closed");

    shop.done(ADMIN, RELEASE);
    assert_eq!(shop.memory.orders().filter(|it| it.customer == UserId::new(10)).count(), 1);
    shop.tick();
    shop.order(11, S, 1);
    assert_eq!(shop.stock(S).available, 0);
}

#[test]
fn payment_deadlines_are_suspended_until_a_restored_shop_reopens() {
    let mut shop = sold_out(2);
    shop.done(customer(10), join(10, S, 1));
    shop.now = 5 * MINUTE;
    shop.done(RESTORE, HOLD);
    shop.now = 30 * DAY;
    assert!(!shop.tick().0, "the leader must not tick again at once");
    assert_eq!(next_timer(&shop.memory), None);
    // The provider reports a payment that was made between the backup and the restore.
    assert_eq!(shop.pay(1).status, Status::Paid);
    assert_eq!(shop.code(customer(11), order_of(11, &[(S, 1)])), "shop_closed");

    shop.done(ADMIN, RELEASE);
    shop.now = 30 * DAY + 10 * MINUTE - 1;
    shop.tick();
    assert_eq!(shop.row(2).pay_by, Some(Millis::new(shop.now + 1)));
    assert_eq!((shop.row(2).status, shop.memory.orders().count()), (Status::PaymentPending, 2));
    shop.now += 1;
    shop.tick();
    assert_eq!((shop.row(2).status, shop.memory.orders().count()), (Status::Expired, 3));
}

#[test]
fn units_freed_while_the_shop_is_closed_go_to_the_waitlist_only_after_it_reopens() {
    let mut shop = sold_out(2);
    shop.pay(2);
    shop.now = PAY_WITHIN;
    shop.tick();
    shop.order(3, S, 1);
    shop.done(customer(10), join(10, S, 1));
    shop.done(RESTORE, HOLD);
    shop.cancel(3);
    shop.tick();
    let reinstate = Action::OrderReinstate(OrderReinstate {
        expired: oid(1),
        id: oid(4),
        extra: SupplyExtra::default(),
    });
    assert_eq!(shop.code(ADMIN, reinstate), "shop_closed");
    let has_order = |shop: &Shop| shop.memory.orders().any(|it| it.customer == UserId::new(10));
    assert!(!has_order(&shop));
    shop.done(ADMIN, RELEASE);
    assert!(has_order(&shop));
}

#[test]
fn a_shop_with_stale_data_cannot_reopen_until_it_has_been_restored() {
    let mut shop = sold_out(1);
    shop.now = MINUTE;
    let report = StaleDataReport { reason: "the bucket is ahead".into(), shared_until: None };
    shop.done(Actor::Node, Action::StaleDataReport(report));
    shop.done(ADMIN, RELEASE);
    shop.now = DAY;
    shop.tick();
    assert_eq!(shop.row(1).status, Status::PaymentPending);
    assert_eq!(shop.code(customer(10), join(10, S, 1)), "shop_closed");

    shop.done(RESTORE, HOLD);
    assert_eq!(shop.memory.get::<Restored>(()).unwrap().to, Millis::new(MINUTE));
    shop.done(ADMIN, RELEASE);
    shop.done(customer(10), join(10, S, 1));
    assert_eq!(shop.row(1).status, Status::PaymentPending);
}

#[test]
fn only_sales_paused_by_the_latest_restore_and_untouched_since_are_listed_for_resuming() {
    let mut shop = Shop::with_sale(1);
    let [paused_before, resumed_by_staff] = [2, 3].map(firstcome_domain::SaleId::new);
    for id in [paused_before, resumed_by_staff] {
        shop.done(STAFF, Action::SaleCreate(sale_of(id, 0)));
    }
    // An earlier restore paused this sale, and staff have left it paused.
    shop.done(RESTORE, HOLD);
    shop.done(RESTORE, pause(paused_before));
    shop.done(ADMIN, RELEASE);
    assert_eq!(Stopped::read(&shop.memory), Stopped::default());

    shop.done(RESTORE, HOLD);
    shop.done(RESTORE, pause(SALE));
    shop.done(RESTORE, pause(resumed_by_staff));
    shop.done(STAFF, resume(resumed_by_staff));
    shop.done(STAFF, pause(resumed_by_staff));
    assert_eq!(Stopped::read(&shop.memory).sales, [SALE].into());
}

#[test]
fn a_product_that_a_restore_discontinued_is_listed_as_stopped_until_staff_set_its_status() {
    let mut shop = Shop::with_product();
    shop.done(RESTORE, HOLD);
    for (actor, discontinued, expected) in [(RESTORE, true, vec![PRODUCT]), (ADMIN, false, vec![])]
    {
        let if_version = shop.memory.get::<Product>(PRODUCT).unwrap().row.version;
        let status = ProductSetStatus { id: PRODUCT, if_version, discontinued };
        shop.done(actor, Action::ProductSetStatus(status));
        assert_eq!(Stopped::read(&shop.memory).products, expected.into_iter().collect());
    }
}

#[test]
fn a_draw_that_was_due_during_the_period_lost_in_a_restore_waits_until_its_sale_is_resumed() {
    let mut shop = Shop::with_sale(1);
    shop.done(RESTORE, pause(SALE));
    let mut is_held_if_lost_until = |lost_until| {
        let point = RestorePoint { lost_until, ..RestorePoint::default() };
        shop.done(Actor::Node, Action::RestorePointSet(RestorePointSet(point)));
        is_draw_held(&shop.memory, &shop.sale())
    };
    assert!(!is_held_if_lost_until(Millis::new(-1)));
    assert!(is_held_if_lost_until(Millis::new(0)));
    shop.done(STAFF, resume(SALE));
    assert!(!is_draw_held(&shop.memory, &shop.sale()));
}

#[test]
fn the_waitlist_is_not_mailed_if_staff_relist_a_product_that_a_restore_discontinued() {
    let mut shop = sold_out(1);
    shop.done(customer(10), join(10, S, 1));
    shop.done(RESTORE, HOLD);
    for (actor, discontinued) in [(RESTORE, true), (ADMIN, false)] {
        let if_version = shop.memory.get::<Product>(PRODUCT).unwrap().row.version;
        shop.done(
            actor,
            Action::ProductSetStatus(ProductSetStatus { id: PRODUCT, if_version, discontinued }),
        );
    }
    assert_eq!(shop.memory.all::<Mailing>().count(), 0);
}

#[test]
fn at_feature_level_1_a_restore_does_not_close_the_shop() {
    let mut shop = Shop::at(Level::FIRST).and_sale(10);
    shop.done(RESTORE, HOLD);
    shop.order(1, S, 1);
}

#[test]
fn only_a_restore_may_erase_or_block_the_last_admin() {
    let id = UserId::new(1);
    let block = UserManage { id, if_version: 1, role: None, blocked: Some(true) };
    let erase = UserErase { id, if_version: None };
    for action in [Action::UserManage(block), Action::UserErase(erase)] {
        let mut shop = Shop::with_sale(10);
        let first =
            AdminBootstrap { id, data_key: data_key(1), account: account(1), mailbox: None };
        shop.done(ADMIN, Action::AdminBootstrap(first));
        shop.order(1, S, 1);
        assert_eq!(shop.code(RESTORE, action.clone()), "last_admin");
        shop.done(RESTORE, HOLD);
        assert_eq!(shop.code(ADMIN, action.clone()), "last_admin");
        shop.done(RESTORE, action);
    }
}

#[test]
fn the_next_timer_is_the_payment_deadline_unless_the_shop_is_closed_after_a_restore() {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    assert_eq!(next_timer(&shop.memory), Some(Millis::new(PAY_WITHIN)));
    shop.done(RESTORE, HOLD);
    assert_eq!(next_timer(&shop.memory), None);
}

#[test]
fn looking_up_restores_by_revision_returns_the_first_restore_after_that_revision() {
    let mut shop = Shop::with_product();
    let start = shop.memory.last();
    let [first, second] = [MINUTE, DAY].map(|now| {
        shop.now = now;
        let restore = shop.ask(RESTORE, HOLD).decided;
        shop.done(ADMIN, RELEASE);
        restore
    });
    assert_eq!(restore_after(&shop.memory, start.revision), Some(first));
    assert_eq!(restore_after(&shop.memory, first.revision), Some(second));
    assert_eq!(restore_after(&shop.memory, second.revision), None);
}

#[test]
fn the_backup_bucket_counts_as_removed_only_if_staff_disconnected_it_since_the_restore() {
    let connect = |service| {
        Action::ConnectionSet(ConnectionSet {
            service,
            if_version: 0,
            sealed: Sealed(vec![1; 40]),
            is_new_account: false,
            told: Vec::new(),
        })
    };
    let remove = |service| Action::ConnectionRemove(ConnectionRemove { service, told: Vec::new() });
    let mut shop = Shop::empty();
    shop.done(ADMIN, connect(Service::Backup));
    shop.done(ADMIN, remove(Service::Backup));
    shop.done(RESTORE, HOLD);
    shop.done(ADMIN, connect(Service::Backup));
    shop.done(ADMIN, connect(Service::Smtp));
    shop.done(ADMIN, remove(Service::Smtp));
    assert!(!was_bucket_removed(&shop.memory));
    shop.done(ADMIN, remove(Service::Backup));
    assert!(was_bucket_removed(&shop.memory));
}

#[test]
fn a_shop_restored_as_a_rehearsal_is_still_marked_as_a_rehearsal_after_it_reopens() {
    assert!(!is_rehearsal(&Shop::empty().memory));
    for expected in [true, false] {
        let mut shop = Shop::empty();
        shop.done(RESTORE, HOLD);
        let point = RestorePoint { is_rehearsal: expected, ..RestorePoint::default() };
        shop.done(Actor::Node, Action::RestorePointSet(RestorePointSet(point)));
        shop.done(ADMIN, RELEASE);
        assert_eq!(is_rehearsal(&shop.memory), expected);
    }
}

#[test]
fn at_feature_level_5_the_declared_purpose_of_a_restore_decides_whether_it_is_a_rehearsal() {
    for (purpose, keeps_connections, expected) in [
        (RestorePurpose::Rehearsal, false, true),
        (RestorePurpose::Unstated, false, false),
        (RestorePurpose::RealShop, true, false),
    ] {
        let mut shop = Shop::at(Level::FIFTH);
        shop.memory.put(Acme::default());
        shop.done(RESTORE, HOLD);
        shop.done(RESTORE, Action::CredentialsDrop(CredentialsDrop { keeps_connections }));
        shop.done(Actor::Node, Action::RestoreDeclare(RestoreDeclare { purpose }));
        assert_eq!(is_rehearsal(&shop.memory), expected, "{purpose:?}, on hold");
        shop.done(ADMIN, RELEASE);
        assert_eq!(is_rehearsal(&shop.memory), expected, "{purpose:?}, reopened");
    }
}

#[test]
fn only_the_revisions_between_a_backup_and_its_restore_count_as_lost() {
    let mut shop = Shop::with_sale(1);
    shop.now = MINUTE;
    shop.order(1, S, 1);
    let backup = shop.memory.last();
    // A restored shop continues at a revision far above any that it had reached.
    shop.memory.apply(Stamp { revision: Revision::new(1_000), ..backup }, &[]);
    shop.done(RESTORE, HOLD);
    let last_kept = backup.revision.get();
    for (revision, went_back_to) in [
        (0, None),
        (last_kept, None),
        (last_kept + 1, Some(MINUTE)),
        (1_000, Some(MINUTE)),
        (1_001, None),
    ] {
        let lost = lost_by_restore(&shop.memory, Revision::new(revision));
        assert_eq!(lost, went_back_to.map(Millis::new), "revision {revision}");
    }
}
