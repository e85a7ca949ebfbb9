//! Tests the order archive: which rows are archived, which stay, and when an archive file is
//! refused. `Shop` checks every invariant after each command.

use firstcome_domain::command::*;
use firstcome_domain::invariant::{Rule, check};
use firstcome_domain::order::OrderNumber;
use firstcome_domain::order_archive::select::{LINES_MAX, MOVEMENTS_MAX, Search};
use firstcome_domain::order_archive::{ArchiveFile, CarryForward, FileId};
use firstcome_domain::payment::Provider;
use firstcome_domain::settings::Settings;
use firstcome_domain::stock::PoolId;
use firstcome_domain::{Millis, ProductId, Refusal, View as _};

use crate::mailings::quickly;
use crate::shop::*;

const MONTH: Option<i64> = Some(30 * DAY);

pub(crate) fn retain(
    shop: &mut Shop,
    order_retention_ms: Option<i64>,
    ledger_retention_ms: Option<i64>,
) {
    let settings = Settings { order_retention_ms, ledger_retention_ms, ..shop.memory.settings() };
    let if_version = settings.row.version;
    shop.done(ADMIN, Action::SettingsUpdate(SettingsUpdate { if_version, settings }));
}

pub(crate) fn wait(shop: &mut Shop, days: i64) {
    shop.now += days * DAY;
    while shop.tick().0 {}
}

fn next_file(shop: &Shop, search: &mut Search) -> Option<ArchiveCommit> {
    let contents = search.step(&shop.memory, Millis::new(shop.now));
    let number = shop.memory.all::<ArchiveFile>().count() as u64 + 1;
    (!contents.is_empty()).then(|| contents.commit(FileId::of(number, b"")))
}

/// Archives as the leader does, until nothing is left.
pub(crate) fn archive(shop: &mut Shop) {
    let mut search = Search::default();
    loop {
        match next_file(shop, &mut search) {
            Some(commit) => drop(shop.done(Actor::Node, Action::ArchiveCommit(commit))),
            None if search.is_done() => return,
            None => {}
        }
    }
}

fn live(shop: &Shop) -> Vec<u128> {
    shop.memory.orders().map(|order| order.id.get()).collect()
}

/// Returns a shop whose order 1 was delivered and confirmed, and whose order 2 was canceled.
fn with_finished_orders() -> Shop {
    let mut shop = Shop::with_sale(8);
    shop.order(1, S, 1);
    shop.deliver(1);
    shop.done(customer(1), Action::OrderConfirm(OrderConfirm { id: oid(1) }));
    shop.order(2, S, 1);
    shop.cancel(2);
    shop
}

fn with_old_orders() -> Shop {
    let mut shop = with_finished_orders();
    retain(&mut shop, MONTH, MONTH);
    wait(&mut shop, 31);
    shop
}

#[test]
fn orders_and_ledger_are_kept_by_default_and_are_archived_independently() {
    for (orders, ledger) in [(None, None), (MONTH, None), (None, MONTH), (MONTH, MONTH)] {
        let mut shop = with_finished_orders();
        assert_eq!(shop.memory.settings().order_retention_ms, None);
        retain(&mut shop, orders, ledger);
        wait(&mut shop, 30);
        assert_eq!(next_file(&shop, &mut Search::default()), None);
        wait(&mut shop, 1);
        archive(&mut shop);
        assert_eq!(live(&shop).is_empty(), orders.is_some());
        assert_eq!(shop.memory.ledger().count() == 0, ledger.is_some());
        assert_eq!(shop.units(S), [7, 0, 1]);
    }
}

#[test]
fn orders_are_not_archived_before_their_events_expire() {
    let mut shop = with_finished_orders();
    retain(&mut shop, Some(DAY), Some(DAY));
    wait(&mut shop, 6);
    assert_eq!(next_file(&shop, &mut Search::default()), None);
}

#[test]
fn an_order_is_not_archived_while_a_delivery_refund_or_payment_lookup_is_outstanding() {
    let mut shop = with_finished_orders();
    for id in 3..=5 {
        shop.order(id, S, 1);
    }
    shop.pay(3);
    shop.done(STAFF, paid_outside(4));
    shop.cancel(4);
    shop.done(customer(5), pay_with(5, Provider::Sandbox));
    shop.cancel(5);
    shop.done(Actor::Node, Action::PaymentLook(PaymentLook { order: oid(5), reason: None }));
    retain(&mut shop, MONTH, MONTH);
    wait(&mut shop, 31);
    archive(&mut shop);
    assert_eq!(live(&shop), [3, 4, 5]);
    // The earlier stock movements of order 3 are already archived.
    shop.done(STAFF, Action::OrderDeliver(OrderDeliver { id: oid(3) }));
    shop.done(ADMIN, refund(3, true));
}

#[test]
fn archived_orders_count_towards_the_purchase_limit_until_the_sale_closes() {
    let mut shop = with_old_orders();
    archive(&mut shop);
    assert_eq!(shop.code(customer(1), order_of(11, &[(S, 1)])), "limit_reached");
    assert_eq!(shop.code(customer(2), order_of(12, &[(S, 1)])), "done");

    let mut shop = with_old_orders();
    shop.done(STAFF, close(SALE));
    archive(&mut shop);
    assert_eq!(shop.memory.usages().count(), 0);
}

#[test]
fn committing_a_stale_or_invalid_archive_file_removes_nothing() {
    let spoilers: [fn(&mut Shop, &mut ArchiveCommit); 8] = [
        |shop, _| drop(shop.captured(2, "late", PRICE)),
        |shop, _| {
            shop.captured(2, "late", PRICE);
            shop.done(Actor::Node, said(2, Settlement::Refunded { provider_ref: "late".into() }));
            wait(shop, 31);
        },
        |shop, _| retain(shop, None, MONTH),
        |shop, _| retain(shop, MONTH, None),
        |shop, _| archive(shop),
        |_, commit| commit.file.number = 2,
        |_, commit| commit.orders[1] = commit.orders[0],
        |_, commit| commit.journal = commit.journal.split_off(1),
    ];
    for (case, spoil) in spoilers.iter().enumerate() {
        let mut shop = with_old_orders();
        let mut commit = next_file(&shop, &mut Search::default()).unwrap();
        spoil(&mut shop, &mut commit);
        let step = shop.ask(Actor::Node, Action::ArchiveCommit(commit));
        assert_eq!((code(&step), step.changes.len()), ("invalid_field", 0), "case {case}");
    }
}

#[test]
fn an_archived_order_is_reported_as_archived_to_its_buyer_and_staff_but_not_found_to_others() {
    let mut shop = with_old_orders();
    archive(&mut shop);
    let id = oid(1);
    for action in [
        Action::OrderCancel(OrderCancel { id }),
        Action::OrderReturn(OrderReturn { id }),
        begin(1, PRICE),
    ] {
        assert_eq!(shop.code(customer(1), action.clone()), "archived");
        assert_eq!(shop.code(customer(2), action), "not_found");
    }
    assert_eq!(shop.code(ADMIN, refund(1, true)), "archived");
}

#[test]
fn archive_files_have_a_size_limit_and_unarchivable_orders_do_not_block_the_rest() {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 2_000)));
    let mut step = |actor, action| shop.memory.step(&Command::new(actor, action), Millis::new(0));
    for id in 1..=1_300 {
        step(customer(id), order_of(id, &[(P, 1)]));
        step(customer(id), Action::OrderCancel(OrderCancel { id: oid(id) }));
        if id <= 1_010 {
            step(Actor::Node, captured(id, "late", PRICE));
        }
    }
    retain(&mut shop, MONTH, MONTH);
    wait(&mut shop, 31);
    archive(&mut shop);
    assert_eq!((live(&shop).len(), shop.memory.ledger().count()), (1_010, 0));
    let files = || shop.memory.all::<ArchiveFile>();
    assert_eq!(files().map(|file| file.orders).max(), Some(LINES_MAX as u64));
    assert_eq!(files().map(|file| file.movements).max(), Some(MOVEMENTS_MAX as u64));
}

#[test]
fn an_archive_file_is_filled_with_orders_up_to_exactly_its_limit_of_lines() {
    let mut shop = Shop::empty();
    let products: Vec<_> = (1..=10).map(ProductId::new).collect();
    for id in &products {
        quickly(&mut shop, STAFF, Action::ProductCreate(product_of(*id, 1)));
    }
    let lines: Vec<_> = products.iter().map(|id| (PoolId::Product(*id), 1)).collect();
    let fitting = LINES_MAX / lines.len();
    for id in (1..).take(fitting + 1) {
        quickly(&mut shop, customer(id), order_of(id, &lines));
        quickly(&mut shop, customer(id), Action::OrderCancel(OrderCancel { id: oid(id) }));
    }
    retain(&mut shop, MONTH, None);
    shop.now += 31 * DAY;
    let mut search = Search::default();
    assert_eq!(next_file(&shop, &mut search).unwrap().orders.len(), fitting);
    assert_eq!(next_file(&shop, &mut search).unwrap().orders.len(), 1);
}

#[test]
fn a_wrong_carried_forward_balance_is_detected() {
    let mut shop = with_old_orders();
    archive(&mut shop);
    let mut carried = *shop.memory.get::<CarryForward>(S).unwrap();
    carried.opening.available += 1;
    carried.sold += 1;
    shop.memory.put(carried);
    let rules: Vec<_> = check(&shop.memory).unwrap().iter().map(|found| found.rule).collect();
    assert_eq!(rules, [Rule::S1, Rule::S2, Rule::S4]);
}

#[test]
fn only_the_unrefunded_units_of_an_archived_order_count_towards_the_purchase_limit() {
    let mut shop = Shop::with_product();
    shop.done(STAFF, Action::SaleCreate(SaleCreate { per_customer_limit: 3, ..sale_of(SALE, 8) }));
    let number = shop.order(1, S, 3).number().unwrap();
    shop.deliver(1);
    shop.done(customer(1), Action::OrderConfirm(OrderConfirm { id: oid(1) }));
    let lines = vec![RequestedLine { target: S, quantity: 1 }];
    let one_unit = Action::OrderRefund(OrderRefund { lines, ..OrderRefund::whole(oid(1)) });
    shop.done(STAFF, one_unit.clone());
    retain(&mut shop, MONTH, MONTH);
    wait(&mut shop, 31);
    archive(&mut shop);
    assert_eq!(live(&shop), [1], "the shop still owes the refund");

    shop.done(Actor::Node, said(1, Settlement::Refunded { provider_ref: "cap".into() }));
    wait(&mut shop, 31);
    archive(&mut shop);
    assert!(live(&shop).is_empty());
    assert_eq!(number.find(&shop.memory), Some(oid(1)));
    assert_eq!(OrderNumber { position: 1, ..number }.find(&shop.memory), None);
    assert_eq!(shop.refused(STAFF, one_unit), Refusal::Archived);
    assert_eq!(shop.code(customer(1), order_of(2, &[(S, 2)])), "limit_reached");
    assert_eq!(shop.code(customer(1), order_of(2, &[(S, 1)])), "done");
}
