//! A restored shop: it sells nothing until it is released, and repeats what was taken away since.

use firstcome_domain::audit::AuditEntry;
use firstcome_domain::command::*;
use firstcome_domain::{Actor, UserId};

use crate::shop::*;
use crate::waitlist::sold_out;

const RESTORE: Actor = Actor::User { id: AuditEntry::CLUSTER, role: Role::Admin };
const HOLD: Action = Action::EffectsHold(EffectsHold { source: RestoreSource::Backup });
const RELEASE: Action = Action::EffectsRelease(EffectsRelease { is_forced: true });

#[test]
fn units_of_a_sale_that_closes_are_not_sold_before_the_release() {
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
fn holds_that_expire_go_to_the_line_only_at_the_release() {
    let mut shop = sold_out(2);
    shop.done(customer(10), join(10, S, 1));
    // They are due already when the shop is restored.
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
fn at_level_1_the_hold_does_not_close_the_shop() {
    let mut shop = Shop::at(Level::FIRST).and_sale(10);
    shop.done(RESTORE, HOLD);
    shop.order(1, S, 1);
}

#[test]
fn only_a_restore_erases_or_blocks_without_waiting() {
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
