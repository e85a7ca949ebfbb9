//! Tests waitlists: who is served and when, and that they add no overhead to other purchases.

use firstcome_domain::command::*;
use firstcome_domain::effect::{Effect, Mail, Notice, Work};
use firstcome_domain::event::Event;
use firstcome_domain::order::{Source, Status};
use firstcome_domain::outcome::Done;
use firstcome_domain::settings::Settings;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::{Revision, Sealed, WAITLIST_ENTRIES_MAX};
use firstcome_domain::waitlist::position::position;
use firstcome_domain::waitlist::{EntryEnd, EntryStatus, WaitlistEntry};
use firstcome_domain::{
    Actor, Millis, OrderId, Refusal, SaleId, Stamp, UserId, View as _, WaitlistEntryId, decide,
    early_refusal,
};
use firstcome_testing::memory::Lookups as _;

use crate::shop::*;

/// A sale with a waitlist and this many units, all in unpaid orders of customers 1, 2, ...
pub(crate) fn sold_out(units: u32) -> Shop {
    sell_out(Shop::empty(), units)
}

/// Returns the shop of [`sold_out`] at an earlier feature level.
pub(crate) fn sold_out_at(level: Level, units: u32) -> Shop {
    sell_out(Shop::at(level), units)
}

fn sell_out(mut shop: Shop, units: u32) -> Shop {
    let product = ProductCreate { waitlist: true, ..product_of(PRODUCT, units.into()) };
    shop.done(STAFF, Action::ProductCreate(product));
    let sale = SaleCreate { waitlist: true, per_customer_limit: 2, ..sale_of(SALE, units.into()) };
    shop.sell_beside_stock(sale);
    for id in 1..=u128::from(units) {
        shop.order(id, S, 1);
    }
    shop
}

fn entry(shop: &Shop, id: u128) -> WaitlistEntry {
    (*shop.memory.get::<WaitlistEntry>(WaitlistEntryId::new(id)).unwrap()).clone()
}

fn ended(shop: &Shop, id: u128) -> (EntryStatus, Option<EntryEnd>) {
    let entry = entry(shop, id);
    (entry.status, entry.reason)
}

fn order_from(shop: &Shop, id: u128) -> firstcome_domain::order::Order {
    (*shop.memory.order(entry(shop, id).order.expect("it was promoted")).unwrap()).clone()
}

fn add(shop: &mut Shop, pool: PoolId, quantity: u64) {
    let ask = StockAdjust { pool, adjustment: Adjustment::In, quantity, note: None };
    shop.done(STAFF, Action::StockAdjust(ask));
}

/// Rule D10.
#[test]
fn a_waitlisted_buyers_eligibility_is_checked_again_when_their_turn_comes() {
    let mut shop = sold_out(1);
    for id in 10..=16 {
        shop.done(customer(id), join(id, S, if id == 12 { 2 } else { 1 }));
    }
    // Before their turn comes, one buyer is blocked, and the limit drops below another's quantity.
    let blocked =
        UserManage { id: UserId::new(10), if_version: 0, role: None, blocked: Some(true) };
    shop.done(ADMIN, Action::UserManage(blocked));
    let version = shop.sale().row.version;
    let limit = SaleUpdate { per_customer_limit: Some(1), ..no_update(SALE, version) };
    shop.done(STAFF, Action::SaleUpdate(limit));
    shop.now = 5_000;
    add(&mut shop, S, 2);
    assert_eq!(ended(&shop, 10), (EntryStatus::Closed, Some(EntryEnd::UserBlocked)));
    assert_eq!(ended(&shop, 11), (EntryStatus::Promoted, None));
    assert_eq!(order_from(&shop, 12).lines[0].quantity, 1, "as many as the limit allows");
    assert_eq!(ended(&shop, 13), (EntryStatus::Waiting, None));
    let order = order_from(&shop, 11);
    assert_eq!((order.status, order.source), (Status::PaymentPending, Source::Waitlist));
    assert_eq!(order.pay_by, Some(Millis::new(5_000 + PAY_WITHIN)), "a whole hold from now on");
    assert!(order.ticket.revision > entry(&shop, 11).row.created.revision);
    add(&mut shop, S, 3);
    assert_eq!(
        (ended(&shop, 14).0, ended(&shop, 15).0),
        (EntryStatus::Promoted, EntryStatus::Promoted)
    );
    // Nobody is served while a sale is closed or paused, or its product is discontinued.
    shop.done(STAFF, pause(SALE));
    add(&mut shop, S, 1);
    assert_eq!(ended(&shop, 16).0, EntryStatus::Waiting);
    shop.done(STAFF, close(SALE));
    assert_eq!(ended(&shop, 16), (EntryStatus::Closed, Some(EntryEnd::SaleClosed)));
}

/// Rule D16.
#[test]
fn freeing_a_unit_in_any_way_immediately_serves_the_next_buyer_on_the_waitlist() {
    // Every way of freeing a unit serves the waitlist in the same log entry.
    type Free = fn(&mut Shop);
    let ways: [(&str, Free); 8] = [
        ("cancel", |shop| drop(shop.cancel(1))),
        ("expiry", |shop| {
            shop.now = PAY_WITHIN;
            shop.tick();
        }),
        ("refused payment", |shop| drop(shop.done(Actor::Node, declined(1)))),
        ("cancel when paid", |shop| {
            shop.pay(1);
            shop.cancel(1);
        }),
        ("return", |shop| {
            shop.deliver(1);
            shop.done(customer(1), Action::OrderReturn(OrderReturn { id: oid(1) }));
            let back =
                ReturnReceive { id: oid(1), restock: true, extra: ReturnReceiveExtra::default() };
            shop.done(STAFF, Action::ReturnReceive(back));
        }),
        ("added stock", |shop| add(shop, S, 1)),
        ("allotment", |shop| {
            let allotment = Allotment::UpFromNew;
            let ask = SaleAllot { id: SALE, allotment, quantity: 1, note: None };
            shop.done(STAFF, Action::SaleAllot(ask));
        }),
        ("resumption", |shop| {
            shop.done(STAFF, pause(SALE));
            add(shop, S, 1);
            assert_eq!(ended(shop, 10).0, EntryStatus::Waiting, "not while it is paused");
            shop.done(STAFF, resume(SALE));
        }),
    ];
    for (name, free) in ways {
        let mut shop = sold_out(1);
        shop.done(customer(10), join(10, S, 1));
        shop.done(customer(11), join(11, S, 1));
        free(&mut shop);
        assert_eq!(ended(&shop, 10).0, EntryStatus::Promoted, "{name}");
        assert_eq!(ended(&shop, 11).0, EntryStatus::Waiting, "{name}");
        assert_eq!(
            (shop.stock(S).available, shop.memory.pool(S).unwrap().waiting),
            (0, 1),
            "{name}"
        );
        // Once the remaining buyer leaves, the waitlist is empty and a new unit stays available.
        shop.done(customer(11), leave(11));
        assert_eq!(shop.memory.pool(S).unwrap().waiting, 0, "{name}");
        add(&mut shop, S, 1);
        assert_eq!(shop.stock(S).available, 1, "{name}: nobody is left to be served");
    }
}

#[test]
fn the_customer_who_joined_the_waitlist_first_is_served_first() {
    let mut shop = sold_out(1);
    shop.done(customer(10), join(10, S, 2));
    shop.done(customer(11), join(11, S, 1));
    add(&mut shop, S, 2);
    assert_eq!(ended(&shop, 10).0, EntryStatus::Promoted);
    assert_eq!(ended(&shop, 11).0, EntryStatus::Waiting);
}

/// Rule D16.
#[test]
fn units_released_from_a_closed_sale_go_to_the_waitlist_of_its_product() {
    let mut shop = sold_out(1);
    shop.done(customer(10), join(10, P, 1));
    shop.done(STAFF, close(SALE));
    assert_eq!(ended(&shop, 10).0, EntryStatus::Waiting);
    shop.cancel(1);
    assert_eq!(ended(&shop, 10).0, EntryStatus::Promoted);
}

/// Rule D17.
#[test]
fn a_buyers_waitlist_position_never_gets_worse() {
    let mut shop = sold_out(3);
    let ids = || 10..=19u128;
    let mut last: Vec<u32> = Vec::new();
    for id in ids() {
        let Done::WaitlistEntry { position, .. } = shop.done(customer(id), join(id, S, 1)) else {
            panic!("not an entry")
        };
        assert_eq!(position, u32::try_from(id - 10).unwrap());
        last.push(position);
    }
    let steps: [fn(&mut Shop); 5] = [
        |shop| drop(shop.cancel(1)),
        |shop| drop(shop.done(customer(15), leave(15))),
        |shop| drop(shop.done(customer(20), join(20, S, 1))),
        |shop| add(shop, S, 2),
        |shop| drop(shop.done(customer(21), join(21, S, 2))),
    ];
    for step in steps {
        step(&mut shop);
        for (id, last) in ids().zip(&mut last) {
            let now = position(&shop.memory, &entry(&shop, id), 1_000);
            assert!(now.is_none_or(|now| now <= *last), "{id} went from {last} to {now:?}");
            *last = now.unwrap_or(0);
        }
    }
    // The last argument caps how many entries ahead are counted. With a cap of 2, any later
    // position is reported as 3.
    assert_eq!(position(&shop.memory, &entry(&shop, 21), 2), Some(3));
}

#[test]
fn waiting_customers_are_served_before_a_new_buyer() {
    let mut shop = sold_out(1);
    // More buyers wait than one log entry can serve.
    for id in 100..=169 {
        shop.done(customer(id), join(id, S, 1));
    }
    add(&mut shop, S, 80);
    let waiting = |shop: &Shop| shop.memory.pool(S).unwrap().waiting;
    assert_eq!((waiting(&shop), shop.stock(S).available), (6, 16));
    assert_eq!(shop.sale().due_at, Some(Millis::new(shop.now)), "the rest is due");
    // A new order first serves the six buyers who are still waiting, and then succeeds because
    // units are left.
    let mut other = Shop { memory: shop.memory.clone(), now: shop.now };
    other.order(900, S, 1);
    assert_eq!((waiting(&other), other.stock(S).available), (0, 9));
    // Without any other command, the leader's tick serves the rest.
    assert!(!shop.tick().0);
    assert_eq!((waiting(&shop), shop.stock(S).available), (0, 10));
    // A product's waitlist works the same way. Serving it is the product's only timer.
    let mut shop = sold_out(1);
    for id in 100..=169 {
        shop.done(customer(id), join(id, P, 1));
    }
    add(&mut shop, P, 80);
    assert_eq!(shop.memory.product(PRODUCT).unwrap().due_at, Some(Millis::new(0)));
    shop.tick();
    assert_eq!((shop.stock(P).available, shop.memory.product(PRODUCT).unwrap().due_at), (10, None));
}

#[test]
fn closing_a_sale_ends_a_long_waitlist_in_batches_of_256_entries() {
    let mut shop = sold_out(1);
    for id in 1_000..1_300 {
        shop.done(customer(id), join(id, S, 1));
    }
    shop.done(STAFF, close(SALE));
    assert_eq!(shop.memory.pool(S).unwrap().waiting, 44, "256 in one log entry");
    assert_eq!(shop.sale().due_at, Some(Millis::new(0)));
    shop.tick();
    assert_eq!((shop.memory.pool(S).unwrap().waiting, shop.sale().due_at), (0, None));
}

#[test]
fn each_invalid_request_to_join_a_waitlist_is_refused_with_its_own_error_code() {
    let mut shop = sold_out(1);
    let off = SaleId::new(5);
    shop.done(STAFF, Action::SaleCreate(sale_of(off, 0)));
    assert_eq!(shop.refused(customer(9), join(9, PoolId::Sale(off), 1)), Refusal::WaitlistOff);
    assert_eq!(shop.code(customer(9), join(9, S, 0)), "invalid_field");
    assert_eq!(shop.code(customer(9), join(9, S, 101)), "invalid_field");
    assert_eq!(shop.code(customer(9), join(9, PoolId::Sale(SaleId::new(404)), 1)), "not_found");
    assert_eq!(shop.code(customer(1), join(9, S, 1)), "already_holding");
    let mut bare = join(9, S, 1);
    if let Action::WaitlistJoin(ask) = &mut bare {
        ask.address = None;
    }
    assert_eq!(shop.code(customer(9), bare), "invalid_field");
    shop.done(customer(9), join(9, S, 1));
    let entry = WaitlistEntryId::new(9);
    assert_eq!(shop.refused(customer(9), join(8, S, 1)), Refusal::AlreadyWaiting { entry });
    assert_eq!(shop.code(customer(8), join(8, S, 3)), "limit_reached");
    assert_eq!(shop.code(customer(8), join(9, S, 1)), "id_in_use");
    let free = SaleCreate { waitlist: true, ..sale_of(SaleId::new(6), 0) };
    shop.done(STAFF, Action::SaleCreate(free));
    add(&mut shop, PoolId::Sale(SaleId::new(6)), 1);
    assert_eq!(shop.code(customer(8), join(8, PoolId::Sale(SaleId::new(6)), 1)), "not_sold_out");
    // Another customer's entry is reported as not found.
    assert_eq!(shop.code(customer(8), leave(9)), "not_found");
    let settings = Settings { waitlist_cap: 1, ..Settings::default() };
    shop.done(ADMIN, Action::SettingsUpdate(SettingsUpdate { if_version: 0, settings }));
    assert_eq!(shop.refused(customer(8), join(8, S, 1)), Refusal::WaitlistFull { limit: 1 });
}

#[test]
fn a_customer_can_be_on_at_most_twenty_waitlists() {
    let mut shop = sold_out(1);
    let places = u128::try_from(WAITLIST_ENTRIES_MAX).unwrap();
    for id in 100..=100 + places {
        let sale = SaleCreate { waitlist: true, ..sale_of(SaleId::new(id), 0) };
        shop.done(STAFF, Action::SaleCreate(sale));
        let code = shop.code(customer(9), join(id, PoolId::Sale(SaleId::new(id)), 1));
        assert_eq!(code, if id < 100 + places { "done" } else { "waitlist_full" });
    }
}

#[test]
fn buying_an_item_removes_the_buyer_from_its_waitlist() {
    let mut shop = sold_out(1);
    shop.done(customer(9), join(9, S, 2));
    shop.done(customer(9), join(10, P, 1));
    add(&mut shop, S, 1);
    shop.order(9, S, 1);
    assert_eq!(ended(&shop, 9), (EntryStatus::Left, Some(EntryEnd::Bought)));
    assert_eq!(ended(&shop, 10), (EntryStatus::Waiting, None), "another line");
}

#[test]
fn a_customer_whose_waitlist_entry_becomes_an_order_is_mailed_if_they_have_an_account() {
    let mut shop = sold_out(1);
    let user = UserId::new(700);
    let admin = AdminBootstrap {
        id: user,
        data_key: Sealed(vec![1; 66]),
        account: account(7),
        mailbox: None,
    };
    shop.done(ADMIN, Action::AdminBootstrap(admin));
    shop.done(customer(700), join(10, S, 1));
    shop.done(customer(701), join(11, S, 1));
    add(&mut shop, S, 2);
    let mails: Vec<_> = shop.memory.all::<Effect>().map(|effect| effect.work.clone()).collect();
    let order = order_from(&shop, 10).id;
    assert_eq!(mails, [Work::Mail(Mail::Notice { user, notice: Notice::Promoted { order } })]);
    assert_eq!(ended(&shop, 11).0, EntryStatus::Promoted);
}

#[test]
fn erasing_a_user_deletes_their_waitlist_entries() {
    let mut shop = sold_out(1);
    let blocked =
        UserManage { id: UserId::new(9), if_version: 0, role: None, blocked: Some(false) };
    shop.done(ADMIN, Action::UserManage(blocked));
    shop.done(customer(9), join(9, S, 1));
    shop.done(customer(9), join(10, P, 1));
    shop.done(customer(9), leave(10));
    let erase = UserErase { id: UserId::new(9), if_version: None };
    shop.done(customer(9), Action::UserErase(erase));
    assert_eq!(shop.memory.all::<WaitlistEntry>().count(), 0);
    assert_eq!(shop.memory.pool(S).unwrap().waiting, 0);
}

#[test]
fn an_ended_waitlist_entry_loses_its_address_and_is_deleted_after_thirty_days() {
    let mut shop = sold_out(1);
    shop.done(customer(9), join(9, S, 1));
    assert!(entry(&shop, 9).address.is_some());
    shop.done(customer(9), leave(9));
    assert_eq!(entry(&shop, 9).address, None);
    shop.now = 30 * DAY - 1;
    shop.tick();
    assert_eq!(shop.memory.all::<WaitlistEntry>().count(), 1);
    shop.now += 1;
    shop.tick();
    assert_eq!(shop.memory.all::<WaitlistEntry>().count(), 0);
}

/// Waitlists must add no cost to a purchase when nobody waits.
#[test]
fn a_purchase_reads_and_writes_no_waitlist_rows_when_nobody_waits() {
    let mut shop = sold_out(1);
    add(&mut shop, S, 1);
    let view = Counting::new(&shop.memory);
    let command = Command::new(customer(5), order_of(5, &[(S, 1)]));
    let stamp = Stamp { revision: Revision::new(99), now: Millis::new(0) };
    let decision = decide(&view, &command, stamp);
    assert_eq!(decided_code(&decision), "done");
    let reads = view.reads.into_inner();
    assert!(!reads.iter().any(|read| read.contains("wait")), "{reads:?}");
    let recorded = decision.record(|_| Vec::new());
    assert_eq!(recorded.changes.len(), 4, "order, usage, pool, journal");
}

#[test]
fn the_sold_out_precheck_admits_a_new_buyer_if_units_will_remain_after_serving_the_waitlist() {
    let mut shop = sold_out(1);
    for id in 100..=169 {
        shop.done(customer(id), join(id, S, 1));
    }
    let early = |shop: &Shop| {
        let action = order_of(5, &[(S, 1)]);
        let command = Command::new(customer(5), action);
        early_refusal(&shop.memory, &command, Millis::new(shop.now), None)
    };
    let refused = Some(Refusal::SoldOut { pool: S, available: Some(0), waitlist: true });
    assert_eq!(early(&shop), refused);
    // One log entry cannot serve the whole waitlist, so six buyers are still waiting. There are
    // more units than they need, so the precheck must not refuse a new order.
    add(&mut shop, S, 80);
    assert_eq!(early(&shop), None);
}

#[test]
fn a_promotion_event_identifies_the_waitlist_entry_and_its_order() {
    let mut shop = sold_out(1);
    let joined = shop.ask(customer(9), join(9, S, 1));
    assert_eq!(facts(&joined), ["waitlist.joined", "stock.changed"]);
    let canceled = shop.cancel(1);
    let promoted = canceled.events().into_iter().find_map(|fact| match fact {
        Event::Waitlist { entry, order, .. } => Some((entry, order)),
        _ => None,
    });
    let order: OrderId = order_from(&shop, 9).id;
    assert_eq!(promoted, Some((WaitlistEntryId::new(9), Some(order))));
    assert_eq!(shop.memory.sale(SALE).unwrap().due_at, None);
}
