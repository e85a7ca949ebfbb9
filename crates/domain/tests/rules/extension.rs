//! Tests payment deadline extensions, both by staff and automatically after an outage.

use std::collections::BTreeSet;

use firstcome_domain::command::*;
use firstcome_domain::effect::row::Effect;
use firstcome_domain::extension::{Extension, ExtensionLength, ExtensionWalk, lazy};
use firstcome_domain::order::Status;
use firstcome_domain::outcome::Done;
use firstcome_domain::restore::next_timer;
use firstcome_domain::stock::PoolId;
use firstcome_domain::user::{Account, User};
use firstcome_domain::value::EmailIndex;
use firstcome_domain::{Actor, Millis, ProductId, Refusal, UserId};

use crate::shop::*;

const SECOND: i64 = 1_000;

fn extend(target: ExtensionTarget, more: ExtensionLength) -> Action {
    Action::OrderExtend(OrderExtend { target, more })
}

fn end_outage(shop: &mut Shop, since: i64) {
    let ask = OutageEnd { since: Millis::new(since) };
    assert_eq!(shop.done(Actor::Node, Action::OutageEnd(ask)), Done::Accepted);
}

/// Returns an order's payment deadline, including all extensions.
fn pay_by(shop: &Shop, id: u128) -> i64 {
    let order = shop.row(id);
    let order = lazy::extended(&shop.memory, &order).unwrap_or(order);
    order.pay_by.unwrap().get()
}

#[test]
fn staff_can_extend_a_payment_deadline_to_at_most_fourteen_days_from_now() {
    let mut shop = Shop::with_sale(2);
    shop.order(1, S, 1);
    let target = ExtensionTarget::Order(oid(1));
    let order = order_in(shop.done(SUPPORT, extend(target, ExtensionLength::Add(5 * MINUTE))));
    assert_eq!(order.pay_by, Some(Millis::new(PAY_WITHIN + 5 * MINUTE)));
    assert_eq!(order.due_at, order.pay_by);
    for wrong in [PAY_WITHIN, 14 * DAY + 1] {
        let ask = extend(target, ExtensionLength::Until(Millis::new(wrong)));
        assert_eq!(shop.code(SUPPORT, ask), "invalid_field", "{wrong}");
    }
    let step = shop.ask(SUPPORT, extend(target, ExtensionLength::Until(Millis::new(DAY))));
    assert_eq!(facts(&step), ["order.extended"]);
    shop.now = DAY - 1;
    shop.tick();
    assert_eq!(shop.row(1).status, Status::PaymentPending);
    shop.now = DAY;
    let ask = extend(target, ExtensionLength::Add(1));
    let status = Status::Expired;
    assert_eq!(
        shop.refused(SUPPORT, ask),
        Refusal::WrongStatus { status },
        "what is over stays over"
    );
    assert_eq!(shop.code(customer(1), ask_of(1)), "permission_denied");
}

fn ask_of(id: u128) -> Action {
    extend(ExtensionTarget::Order(oid(id)), ExtensionLength::Add(1))
}

#[test]
fn extending_a_sales_payment_deadlines_covers_all_unpaid_orders_across_several_log_entries() {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 300)));
    shop.sell_beside_stock(sale_of(SALE, 290));
    for id in 1..=290 {
        shop.order(id, S, 1);
    }
    shop.order(900, P, 1);
    shop.now = MINUTE;
    let lazy = ExtensionLength::Add(10 * MINUTE);
    let step = shop.ask(STAFF, extend(ExtensionTarget::Sale(SALE), lazy));
    assert_eq!(facts(&step).len(), 256);
    // Orders after the first 256 get the new deadline even before their rows are updated.
    for id in [1, 256, 257, 290] {
        assert_eq!(pay_by(&shop, id), PAY_WITHIN + 10 * MINUTE, "{id}");
    }
    assert_eq!(pay_by(&shop, 900), PAY_WITHIN, "not of this sale");
    shop.now = PAY_WITHIN;
    while shop.tick().0 {}
    assert_eq!(shop.units(S), [0, 290, 0]);
    assert_eq!(shop.row(900).status, Status::Expired);
    assert_eq!(shop.row(290).pay_by, Some(Millis::new(PAY_WITHIN + 10 * MINUTE)));
    shop.now = PAY_WITHIN + 10 * MINUTE;
    while shop.tick().0 {}
    assert_eq!(shop.units(S), [290, 0, 0]);
    shop.tick();
    assert_eq!(shop.memory.all::<Extension>().count(), 0, "nobody needs it any more");
}

/// Regression test: only the first 256 buyers were mailed at once, and the others only at their old
/// deadline.
#[test]
fn extending_a_sales_payment_deadlines_mails_each_of_its_320_buyers_once_without_delay() {
    for (level, told) in [(Level::FIFTH, 256), (Level::SIXTH, 320)] {
        let mut shop = Shop::at(level);
        shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 0)));
        for size in [41, 42] {
            shop.done(STAFF, variant_of(size, 200));
        }
        let variants = [41, 42].map(|size| (ProductId::new(size), 200)).to_vec();
        shop.done(STAFF, Action::SaleCreate(SaleCreate { variants, ..sale_of(SALE, 0) }));
        let sizes = shop.sale().extra.variants;
        for id in 1..=320 {
            let account = Some(Account { email_index: index_of(id), ..account(1) });
            shop.memory.put(User { account, ..User::unknown(UserId::new(id)) });
            shop.order(id, PoolId::Sale(sizes[usize::from(id % 2 == 0)]), 1);
        }
        shop.now = MINUTE;
        let longer = extend(ExtensionTarget::Sale(SALE), ExtensionLength::Add(DAY));
        let mut events = facts(&shop.ask(STAFF, longer));
        while next_timer(&shop.memory).is_some_and(|at| at.get() <= shop.now) {
            events.extend(facts(&shop.ask(Actor::Node, Action::Tick(Tick))));
        }
        assert_eq!(events, vec!["order.extended"; told]);
        let mailed: Vec<_> = shop.memory.all::<Effect>().filter_map(Effect::order).collect();
        assert_eq!((mailed.len(), BTreeSet::from_iter(&mailed).len()), (told, told));
        assert_eq!(shop.memory.all::<ExtensionWalk>().count(), 0);
    }
}

fn index_of(id: u128) -> EmailIndex {
    let mut index = [0; 32];
    index[..16].copy_from_slice(&id.to_be_bytes());
    EmailIndex(index)
}

#[test]
fn an_outage_extends_payment_deadlines_by_its_length() {
    let mut shop = Shop::with_sale(5);
    shop.order(1, S, 1);
    shop.now = 5 * MINUTE;
    shop.order(2, S, 1);
    // The cluster had no quorum from minute 10 until after both holds had expired.
    shop.now = 40 * MINUTE;
    end_outage(&mut shop, 10 * MINUTE);
    assert_eq!(pay_by(&shop, 1), PAY_WITHIN + 30 * MINUTE);
    assert_eq!(pay_by(&shop, 2), PAY_WITHIN + 35 * MINUTE);
    shop.tick();
    assert_eq!(shop.units(S), [3, 2, 0]);
    // Another node reports the same outage again. It must count only once.
    end_outage(&mut shop, 10 * MINUTE);
    assert_eq!(pay_by(&shop, 1), PAY_WITHIN + 30 * MINUTE);
    shop.pay(1);
    shop.now = PAY_WITHIN + 35 * MINUTE;
    shop.tick();
    assert_eq!(shop.units(S), [4, 0, 1]);
}

#[test]
fn short_outages_and_outages_without_unpaid_orders_extend_no_deadline() {
    let mut shop = Shop::with_sale(5);
    shop.now = MINUTE;
    end_outage(&mut shop, 0);
    assert_eq!(shop.memory.all::<Extension>().count(), 0, "nobody has to pay");
    shop.order(1, S, 1);
    shop.now += 10 * SECOND;
    end_outage(&mut shop, MINUTE);
    assert_eq!(pay_by(&shop, 1), MINUTE + PAY_WITHIN, "ten seconds are not enough");
    // A long outage extends deadlines by at most two hours, and does not revive an order that was
    // already due before it.
    shop.now = MINUTE + PAY_WITHIN - 1;
    shop.order(2, S, 1);
    let since = MINUTE + PAY_WITHIN;
    shop.now = since + DAY;
    end_outage(&mut shop, since);
    assert_eq!(shop.row(1).status, Status::Expired);
    assert_eq!(pay_by(&shop, 2), since - 1 + PAY_WITHIN + 2 * 60 * MINUTE);
}

#[test]
fn reopening_a_restored_shop_records_a_deadline_extension_only_if_an_unpaid_order_lost_time() {
    for (is_paid, closed_ms, extensions) in [(false, MINUTE, 1), (false, 0, 0), (true, MINUTE, 0)] {
        let mut shop = Shop::with_sale(5);
        shop.order(1, S, 1);
        if is_paid {
            shop.pay(1);
        }
        shop.done(ADMIN, Action::EffectsHold(EffectsHold { source: RestoreSource::Backup }));
        shop.now += closed_ms;
        shop.done(ADMIN, Action::EffectsRelease(EffectsRelease { is_forced: true }));
        let recorded = shop.memory.all::<Extension>().count();
        assert_eq!(recorded, extensions, "paid: {is_paid}, closed for {closed_ms} ms");
    }
}
