//! Tests rules D1 to D14 of docs/internals/rules.md for products, stock, sales and orders.

use std::collections::BTreeMap;

use firstcome_domain::command::*;
use firstcome_domain::kernel::row::Row as _;
use firstcome_domain::order::{Order, PaymentStatus, RefundState, Status};
use firstcome_domain::settings::Settings;
use firstcome_domain::stock::{Balances, Pool, PoolId, Usage};
use firstcome_domain::sweep::{
    AHEAD_ROWS_MAX, BACKGROUND_CHANGES_MAX, HOUSEKEEPING_ROWS_MAX, STEP_CHANGES_MAX, TICK_ROWS_MAX,
};
use firstcome_domain::user::User;
use firstcome_domain::value::Revision;
use firstcome_domain::{
    Millis, ProductId, Refusal, SaleId, Stamp, UserId, View as _, decide, early_refusal,
    outcome::Kind,
};
use firstcome_testing::memory::Lookups as _;

use crate::shop::*;

/// Rule D1.
#[test]
fn placing_an_order_writes_all_of_its_rows_atomically() {
    let mut shop = Shop::with_sale(1);
    let decision = shop.ask_with_key(customer(1), key(1, 1), order_of(1, &[(S, 1)]));
    let changes = &decision.changes;
    let fresh = changes.iter().filter(|change| change.before.is_none());
    assert_eq!(fresh.clone().filter(|change| change.table == Order::TABLE).count(), 1);
    assert_eq!(writes::<Pool>(changes), 1);
    assert_eq!(writes::<Usage>(changes), 1);
    let entry = entry(changes).unwrap();
    assert_eq!((entry.movements.len(), entry.receipt.is_some()), (1, true));
    assert_eq!(changes.len(), 4, "the order, its pool, its usage, one entry of the journal");
    assert_eq!(facts(&decision), ["order.created", "stock.changed", "sale.sold_out"]);
    assert_eq!(shop.row(1).ticket, decision.decided);
}

/// Rule D2.
#[test]
fn lines_for_the_same_item_are_summed_before_limits_and_stock_are_checked() {
    let mut shop = Shop::with_sale(3);
    let twice = order_of(1, &[(S, 1), (S, 1)]);
    let limit = shop.refused(customer(1), twice);
    assert_eq!(limit, Refusal::LimitReached { limit: 1, used: 0 });
    let refusal = shop.refused(customer(1), order_of(1, &[(P, 60), (S, 1), (P, 41)]));
    let expected =
        Refusal::InvalidField { pointer: "/lines/2/quantity".into(), code: "out_of_range".into() };
    assert_eq!(refusal, expected);
    let refusal = shop.refused(customer(1), order_of(1, &[(P, 4), (P, 4)]));
    assert_eq!(refusal, Refusal::SoldOut { pool: P, available: Some(7), waitlist: false });
    let order = order_in(shop.done(customer(1), order_of(1, &[(P, 3), (S, 1), (P, 4)])));
    let lines: Vec<_> = order.lines.iter().map(|line| (line.pool, line.quantity)).collect();
    assert_eq!(lines, [(P, 7), (S, 1)]);
}

/// Rule D3.
#[test]
fn repeated_order_requests_from_one_buyer_take_no_additional_stock() {
    let mut shop = Shop::with_sale(1);
    let first = shop.ask_with_key(customer(1), key(1, 1), order_of(1, &[(S, 1)]));
    let again = shop.ask_with_key(customer(1), key(1, 1), order_of(2, &[(S, 1)]));
    assert_eq!((again.outcome, again.changes.len()), (first.outcome, 0));
    assert_eq!(shop.code(customer(1), order_of(3, &[(S, 1)])), "already_holding");
    shop.pay(1);
    assert_eq!(shop.code(customer(1), order_of(3, &[(S, 1)])), "limit_reached");
    assert_eq!(shop.code(customer(2), order_of(3, &[(S, 1)])), "sold_out");
    assert_eq!(shop.units(S), [0, 0, 1]);
}

/// Rule D4.
#[test]
fn a_refused_command_stores_only_its_idempotency_receipt() {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    let asked = [
        (customer(2), order_of(2, &[(S, 1)]), "sold_out"),
        (customer(1), order_of(2, &[(S, 1)]), "already_holding"),
        (customer(2), order_of(2, &[]), "invalid_field"),
        (customer(2), Action::OrderCancel(OrderCancel { id: oid(1) }), "not_found"),
        (customer(1), Action::OrderConfirm(OrderConfirm { id: oid(1) }), "wrong_status"),
        (STAFF, Action::SaleUpdate(no_update(SALE, 77)), "version_mismatch"),
    ];
    for (place, (actor, action, expected)) in asked.into_iter().enumerate() {
        let name = u8::try_from(place).unwrap();
        let decision = shop.ask_with_key(actor, key(name, 0), action);
        assert_eq!(code(&decision), expected);
        assert_eq!(decision.decided, shop.memory.last(), "{expected}: the entry that decided");
        let entry = entry(&decision.changes).unwrap();
        assert_eq!(decision.changes.len(), 1, "{expected}");
        assert!(entry.receipt.is_some() && entry.movements.is_empty(), "{expected}");
        assert!(entry.events.is_empty(), "{expected}");
    }
    let decision = shop.ask_with_key(customer(1), key(99, 0), Action::Tick(Tick));
    assert_eq!((code(&decision), decision.changes.len()), ("permission_denied", 0));
}

/// Rule D6.
#[test]
fn a_sale_opens_and_closes_by_log_time_only() {
    let mut shop = Shop::with_product();
    let ask = SaleCreate {
        opens_at: Millis::new(1_000),
        closes_at: Some(Millis::new(2_000)),
        ..sale_of(SALE, 5)
    };
    shop.done(STAFF, Action::SaleCreate(ask));
    let command = Command::new(customer(1), order_of(1, &[(S, 1)]));
    for (now, expected) in
        [(999, "sale_not_open"), (1_000, "done"), (1_999, "done"), (2_000, "sale_closed")]
    {
        let stamp = Stamp { revision: Revision::new(50), now: Millis::new(now) };
        let decision = decide(&shop.memory, &command, stamp);
        assert_eq!(decided_code(&decision), expected, "at {now}");
    }
    // A leader whose clock is behind cannot reopen a closed sale.
    shop.now = 2_000;
    shop.tick();
    shop.now = 1_500;
    assert_eq!(shop.code(customer(1), order_of(1, &[(S, 1)])), "sale_closed");
}

/// Rule D7.
#[test]
fn a_hold_expires_exactly_once_and_is_not_extended_by_retries() {
    let mut shop = Shop::with_sale(1);
    let pay_by = shop.order(1, S, 1).pay_by;
    for now in [1, MINUTE, PAY_WITHIN - 1] {
        shop.now = now;
        let refusal = shop.refused(customer(1), order_of(2, &[(S, 1)]));
        let expected = Refusal::AlreadyHolding { order: oid(1), pay_by: pay_by.unwrap() };
        assert_eq!(refusal, expected, "touching a hold does not extend it");
    }
    shop.now = PAY_WITHIN;
    shop.tick();
    let ended = shop.row(1);
    assert_eq!((ended.status, shop.units(S)), (Status::Expired, [1, 0, 0]));
    shop.tick();
    assert_eq!(code(&shop.cancel(1)), "not_cancelable");
    shop.done(Actor::Node, declined(1));
    assert_eq!(shop.row(1), ended);
    shop.captured(1, "late", PRICE);
    assert_eq!((shop.row(1).status, shop.units(S)), (Status::Expired, [1, 0, 0]));
}

#[test]
fn an_order_that_staff_place_for_a_customer_is_subject_to_that_customers_limits() {
    let mut shop = Shop::with_sale(2);
    assert_eq!(shop.refused(customer(7), order_for(7, 1, &[(S, 1)])), Refusal::PermissionDenied);
    let order = order_in(shop.done(SUPPORT, order_for(7, 1, &[(S, 1)])));
    assert_eq!(order.customer, UserId::new(7));
    assert_eq!(shop.code(SUPPORT, order_for(7, 2, &[(S, 1)])), "already_holding");
    assert_eq!(shop.code(customer(7), order_of(2, &[(S, 1)])), "already_holding");
    shop.now = PAY_WITHIN;
    // The customer's earlier order is overdue. The new order must expire it first, even though
    // staff send the command and not the customer.
    shop.done(SUPPORT, order_for(7, 3, &[(S, 1)]));
    shop.pay(3);
    assert_eq!(shop.code(SUPPORT, order_for(7, 4, &[(S, 1)])), "limit_reached");
    let block = UserManage { id: UserId::new(8), if_version: 0, role: None, blocked: Some(true) };
    shop.done(ADMIN, Action::UserManage(block));
    assert_eq!(shop.code(SUPPORT, order_for(8, 5, &[(S, 1)])), "invalid_field");
}

/// Rule D8.
#[test]
fn a_buyer_with_an_unpaid_order_in_a_sale_cannot_place_a_second_one_until_it_expires() {
    let mut shop = Shop::with_sale(1);
    let order = shop.order(1, S, 1);
    let refusal = shop.refused(customer(1), order_of(2, &[(P, 1), (S, 1)]));
    let pay_by = order.pay_by.unwrap();
    assert_eq!(refusal, Refusal::AlreadyHolding { order: oid(1), pay_by });
    // The limit of one unpaid order does not apply to the product's general stock.
    shop.order(3, P, 1);
    assert_eq!(shop.code(customer(3), order_of(4, &[(P, 1)])), "done");
    // An overdue order no longer blocks a new one, however long the backlog of timers is.
    shop.now = PAY_WITHIN;
    assert_eq!(shop.code(customer(1), order_of(5, &[(S, 1)])), "done");
}

/// Returns a shop in which an overdue order holds the sale's only unit, and 40 overdue orders for
/// other products are due to expire before it.
fn with_other_backlog() -> Shop {
    let mut shop = Shop::with_sale(1);
    for id in (100..140).map(ProductId::new) {
        shop.done(STAFF, Action::ProductCreate(product_of(id, 1)));
        shop.order(id.get(), PoolId::Product(id), 1);
    }
    shop.now = 1;
    shop.order(1, S, 1);
    shop.now = PAY_WITHIN + 1;
    shop
}

#[test]
fn a_buyers_overdue_hold_expires_before_their_next_order_despite_an_expiry_backlog() {
    let mut shop = with_other_backlog();
    assert_eq!(shop.code(customer(1), order_of(2, &[(S, 1)])), "done");
    assert_eq!(shop.row(1).status, Status::Expired);
    let overdue = shop.memory.orders().filter(|order| order.status == Status::PaymentPending);
    assert_eq!(overdue.count(), 1 + 40 - AHEAD_ROWS_MAX, "the rest of the backlog is still due");
}

#[test]
fn a_new_order_gets_the_stock_of_an_overdue_unpaid_order_despite_an_expiry_backlog() {
    let mut shop = with_other_backlog();
    assert_eq!(shop.code(customer(2), order_of(2, &[(S, 1)])), "done");
    assert_eq!(shop.row(1).status, Status::Expired);
}

#[test]
fn a_new_order_that_needs_stock_expires_only_as_many_overdue_orders_as_necessary() {
    let mut shop = with_other_backlog();
    let allot = SaleAllot { id: SALE, allotment: Allotment::UpFromNew, quantity: 1, note: None };
    shop.now = 1;
    shop.done(STAFF, Action::SaleAllot(allot));
    shop.now = 2;
    shop.order(2, S, 1);
    shop.now = PAY_WITHIN + 2;
    assert_eq!(shop.code(customer(3), order_of(3, &[(S, 1)])), "done");
    assert_eq!(shop.row(1).status, Status::Expired, "the oldest");
    assert_eq!(shop.row(2).status, Status::PaymentPending, "due, but not in the way");
}

/// Returns a shop whose products, with ids from 100 on, each have all 60 units in overdue orders.
/// Also returns their pools.
fn with_overdue(products: u128) -> (Shop, Vec<PoolId>) {
    let mut shop = Shop::empty();
    let products: Vec<_> = (100..100 + products).map(ProductId::new).collect();
    for (product, id) in products.iter().zip((1_000..).step_by(60)) {
        shop.done(STAFF, Action::ProductCreate(product_of(*product, 60)));
        for id in id..id + 60 {
            shop.order(id, PoolId::Product(*product), 1);
        }
    }
    shop.now = PAY_WITHIN;
    (shop, products.into_iter().map(PoolId::Product).collect())
}

/// Regression test: all lines of an order shared one limit on the overdue holds that a log entry
/// may end. After an outage, an order for several products was refused as sold out, although all of
/// its units were free.
#[test]
fn an_order_for_several_products_frees_the_stock_of_overdue_orders_for_each_of_them() {
    let (mut shop, pools) = with_overdue(3);
    let lines: Vec<_> = pools.into_iter().map(|pool| (pool, 60)).collect();
    assert_eq!(shop.code(customer(1), order_of(1, &lines)), "done");
}

#[test]
fn an_order_that_must_first_expire_many_overdue_orders_is_refused_but_succeeds_on_retry() {
    let (mut shop, pools) = with_overdue(20);
    let lines: Vec<_> = pools.into_iter().map(|pool| (pool, 60)).collect();
    let mut ask = || code(&shop.ask_with_key(customer(1), key(1, 1), order_of(1, &lines)));
    assert_eq!(ask(), "overloaded");
    let asked = (1..10).map(|_| ask()).find(|code| *code != "overloaded");
    assert_eq!(asked, Some("done"), "each repeat gets further");
    assert_eq!(shop.row(1).lines.len(), 20);
}

/// Regression test: overdue orders with many lines used up a log entry's limit on changes, so an
/// overdue order queued behind them was treated as still open, and was paid.
#[test]
fn staff_cannot_mark_an_overdue_order_as_paid_even_if_its_expiry_is_still_queued() {
    let mut shop = with_backlog(30);
    assert_eq!(shop.code(STAFF, paid_outside(30)), "order_not_payable");
    assert_eq!(shop.row(30).status, Status::Expired);
}

#[test]
fn a_sale_past_its_closing_time_is_closed_despite_a_timer_backlog() {
    let mut shop = with_other_backlog();
    let mut sale = shop.sale();
    (sale.closes_at, sale.due_at) = (Some(Millis::new(shop.now)), Some(Millis::new(shop.now)));
    shop.memory.put(sale);
    assert_eq!(shop.code(STAFF, pause(SALE)), "sale_closed");
    assert!(shop.sale().closed, "although the refusal changes nothing else");
}

#[test]
fn a_return_after_the_return_window_is_refused_despite_a_timer_backlog() {
    let mut shop = with_backlog(60);
    shop.now = 0;
    shop.order(1_000, P, 1);
    shop.deliver(1_000);
    shop.now = shop.row(1_000).due_at.unwrap().get();
    let back = Action::OrderReturn(OrderReturn { id: oid(1_000) });
    assert_eq!(shop.code(customer(1_000), back), "not_returnable");
    assert_eq!(shop.row(1_000).status, Status::Confirmed);
}

#[test]
fn a_tick_clears_a_stray_timer_on_a_product() {
    let mut shop = Shop::with_product();
    let mut product = (*shop.memory.product(PRODUCT).unwrap()).clone();
    product.due_at = Some(Millis::new(0));
    shop.memory.put(product);
    assert_eq!(shop.tick(), (false, None));
    assert_eq!(shop.memory.product(PRODUCT).unwrap().due_at, None);
}

#[test]
fn a_late_capture_does_not_pay_an_overdue_order_even_if_its_expiry_is_still_queued() {
    let mut shop = with_other_backlog();
    let order = shop.captured(1, "late", PRICE);
    assert_eq!((order.status, shop.units(S)), (Status::Expired, [1, 0, 0]));
}

/// Rule D9.
#[test]
fn replaying_the_stock_ledger_reproduces_every_stock_balance() {
    let mut shop = Shop::with_sale(4);
    for id in 1..=4 {
        shop.order(id, S, 1);
    }
    shop.deliver(1);
    shop.done(customer(1), Action::OrderReturn(OrderReturn { id: oid(1) }));
    shop.done(
        STAFF,
        Action::ReturnReceive(ReturnReceive {
            id: oid(1),
            restock: false,
            extra: ReturnReceiveExtra::default(),
        }),
    );
    shop.pay(2);
    shop.cancel(2);
    shop.pay(3);
    shop.done(STAFF, close(SALE));
    shop.now = PAY_WITHIN;
    shop.tick();
    let mut rebuilt: BTreeMap<PoolId, Balances> = BTreeMap::new();
    for row in shop.memory.ledger() {
        let balances = rebuilt.entry(row.key.pool).or_default();
        *balances = balances.after(row.movement).unwrap();
    }
    let rows: BTreeMap<_, _> = shop.memory.pools().map(|pool| (pool.id, pool.balances)).collect();
    assert_eq!(rebuilt, rows);
    assert_eq!(rows[&S], Balances { available: 0, held: 0, sold: 1, scrapped: 1 });
    assert_eq!(rows[&P].available, 8);
}

/// Rule D11.
#[test]
fn a_payment_has_the_same_effect_whether_staff_or_a_provider_report_it() {
    let mut outside = Shop::with_sale(1);
    let mut provider = Shop::with_sale(1);
    outside.order(1, S, 1);
    provider.order(1, S, 1);
    outside.done(SUPPORT, paid_outside(1));
    provider.captured(1, "outside", PRICE);
    let by_staff = outside.row(1);
    let mut by_provider = provider.row(1);
    by_provider.payment.captures[0].provider = None;
    // A payment recorded by staff also has a transfer entry and a payment time. Copy those over so
    // that the rest of the two orders can be compared.
    by_provider.payment.extra.balance.clone_from(&by_staff.payment.extra.balance);
    by_provider.payment.extra.is_surplus_known = true;
    by_provider.extra.paid_at = by_provider.paid_at();
    assert_eq!(by_staff, by_provider, "who reports does not matter");
    assert_eq!(outside.stock(S), provider.stock(S));
    assert_eq!(provider.code(STAFF, paid_outside(1)), "order_not_payable");
}

/// Rule D12.
#[test]
fn a_payment_captured_after_its_order_expired_is_refunded() {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    shop.now = PAY_WITHIN;
    shop.order(2, S, 1);
    let order = shop.captured(1, "late", PRICE);
    assert_eq!(order.status, Status::Expired);
    assert_eq!(order.payment.status, PaymentStatus::RefundPending);
    assert_eq!(order.payment.captures[0].refund, RefundState::Pending);
    assert_eq!(shop.captured(1, "late", PRICE), order, "the same report again changes nothing");
    assert_eq!(shop.units(S), [0, 1, 0], "the unit belongs to somebody else");
    assert_eq!(shop.code(SUPPORT, paid_outside(1)), "order_not_payable");
}

#[test]
fn a_declined_payment_ends_the_order() {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    let order = order_in(shop.done(Actor::Node, declined(1)));
    assert_eq!((order.status, shop.units(S)), (Status::PaymentFailed, [1, 0, 0]));
    assert_eq!(order.payment.status, PaymentStatus::Failed);
    assert_eq!(order.payment.last_code.as_deref(), Some("card_declined"));
    let again = order_in(shop.done(Actor::Node, declined(1)));
    assert_eq!(again, order, "the same report again changes nothing");
}

/// Rule D13.
#[test]
fn a_capture_after_expiry_is_shown_as_refund_pending() {
    let mut shop = Shop::with_sale(2);
    for id in 1..=2 {
        shop.order(id, S, 1);
    }
    shop.now = PAY_WITHIN;
    shop.tick();
    assert_eq!(shop.row(1).payment.status, PaymentStatus::Canceled);
    shop.captured(1, "late", PRICE);
    assert_eq!(shop.row(1).payment.status, PaymentStatus::RefundPending);
    let order = order_in(shop.done(Actor::Node, declined(2)));
    assert_eq!(order.payment.status, PaymentStatus::Canceled, "the order is over");
}

/// Returns a shop with `orders` overdue unpaid orders, each with a line from 20 closed sales.
fn with_backlog(orders: u128) -> Shop {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 100_000)));
    let sales: Vec<SaleId> = (1..=20).map(SaleId::new).collect();
    for sale in &sales {
        shop.sell_beside_stock(sale_of(*sale, 1_000));
    }
    let lines: Vec<_> = sales.iter().map(|sale| (PoolId::Sale(*sale), 1)).collect();
    for id in 1..=orders {
        shop.done(customer(id), order_of(id, &lines));
    }
    for id in sales {
        shop.done(STAFF, close(id));
    }
    shop.now = PAY_WITHIN;
    shop
}

/// Rule D14.
#[test]
fn a_backlog_of_expiries_is_split_over_ticks_with_a_bounded_number_of_changes() {
    let mut shop = with_backlog(60);
    let tick = Command::by_node(Action::Tick(Tick));
    let mut ticks = 0;
    loop {
        let decision = shop.propose(&tick);
        // A stock movement counts as one row change. The journal entry itself is the extra one.
        let movements = entry(&decision.changes).map_or(0, |entry| entry.movements.len());
        assert!(decision.changes.len() + movements <= BACKGROUND_CHANGES_MAX + 1);
        ticks += 1;
        let next = shop.memory.next_due();
        if next.is_none() {
            break;
        }
    }
    assert!(ticks > 1, "60 orders of 20 lines do not fit one entry");
    assert!(shop.memory.orders().all(|order| order.status == Status::Expired));
}

/// Rule D14.
///
/// The steps with the most row changes at feature level 2 complete a return of 19 or 20 lines from
/// closed sales, and also queue a mail and a refund.
#[test]
fn completing_a_20_line_return_by_timer_stays_within_the_limit_on_row_changes_per_step() {
    for final_lines in [0, 1] {
        let mut shop = Shop::at(Level::SECOND);
        let user = UserId::new(1);
        shop.memory.put(User { account: Some(account(1)), ..User::unknown(user) });
        let mut lines = Vec::new();
        for number in 1..=20 {
            let product = ProductId::new(number);
            let id = SaleId::new(number);
            let mut create = product_of(product, 1);
            create.extra.is_final_sale = number <= final_lines;
            shop.done(STAFF, Action::ProductCreate(create));
            shop.done(STAFF, Action::SaleCreate(SaleCreate { product, ..sale_of(id, 1) }));
            lines.push((PoolId::Sale(id), 1));
        }
        shop.done(customer(1), order_of(1, &lines));
        shop.deliver(1);
        shop.done(customer(1), Action::OrderReturn(OrderReturn { id: oid(1) }));
        (1..=20).for_each(|id| drop(shop.done(STAFF, close(SaleId::new(id)))));
        shop.now = DAY;
        // Trigger the timer with an unrelated command, because a tick would also do housekeeping.
        let step = shop.ask(Actor::Node, captured(2, "cap", PRICE));
        assert!(shop.row(1).status.is_terminal());
        // Count the stock movements, but not the journal entry that contains them.
        let changes = step.changes.len() - 1 + entry(&step.changes).unwrap().movements.len();
        assert_eq!(changes, STEP_CHANGES_MAX - 6 * usize::try_from(final_lines).unwrap());
    }
}

#[test]
fn a_tick_expires_up_to_256_orders_and_any_other_command_up_to_32() {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 1_000)));
    for id in 1..=400 {
        shop.order(id, P, 1);
    }
    shop.now = PAY_WITHIN;
    let expired =
        |shop: &Shop| shop.memory.orders().filter(|order| order.status == Status::Expired).count();
    shop.ask(customer(1), Action::OrderConfirm(OrderConfirm { id: oid(9_999) }));
    assert_eq!(expired(&shop), AHEAD_ROWS_MAX, "also ahead of a refusal");
    shop.ask(Actor::Node, captured(9_999, "cap", PRICE));
    assert_eq!(expired(&shop), 2 * AHEAD_ROWS_MAX, "whoever asks");
    let (more, next_due) = shop.tick();
    assert_eq!(expired(&shop), 2 * AHEAD_ROWS_MAX + TICK_ROWS_MAX);
    assert!(more && next_due == Some(Millis::new(PAY_WITHIN)));
    let (more, next_due) = shop.tick();
    assert!(!more && next_due.is_none());
}

#[test]
fn a_tick_deletes_old_receipts_and_events_in_bounded_steps() {
    let receipts =
        |shop: &Shop| shop.memory.journal().filter(|entry| entry.receipt.is_some()).count();
    let events =
        |shop: &Shop| shop.memory.journal().filter(|entry| !entry.events.is_empty()).count();
    let mut shop = Shop::with_product();
    for number in 0..300u128 {
        let mut scope = [0; 32];
        scope[..16].copy_from_slice(&number.to_be_bytes());
        let key = firstcome_domain::receipt::ReceiptKey {
            scope: firstcome_domain::receipt::ReceiptScope(scope),
            fingerprint: [0; 32],
        };
        let command = Command {
            actor: customer(1),
            receipt: Some(key),
            newcomer: None,
            if_version: None,
            action: Action::OrderConfirm(OrderConfirm { id: oid(1) }),
        };
        shop.memory.step(&command, Millis::new(0));
    }
    shop.now = DAY - 1;
    assert!(!shop.tick().0);
    assert_eq!(receipts(&shop), 300);
    shop.now = DAY;
    assert!(shop.tick().0, "more is to be deleted");
    // The journal entry that created the product has no receipt, but counts towards the batch.
    assert_eq!(receipts(&shop), 1 + 300 - HOUSEKEEPING_ROWS_MAX);
    assert!(!shop.tick().0);
    assert_eq!(receipts(&shop), 0);
    assert_eq!(events(&shop), 1, "events are kept longer");
    shop.now = 7 * DAY;
    shop.tick();
    assert_eq!(events(&shop), 0);
}

#[test]
fn the_order_precheck_refuses_a_sold_out_or_closed_sale_but_never_accepts_an_order() {
    let mut shop = Shop::with_sale(1);
    let ask = |id: u128| Command {
        actor: customer(id),
        receipt: Some(key(u8::try_from(id).unwrap(), 0)),
        newcomer: None,
        if_version: None,
        action: order_of(id, &[(S, 1)]),
    };
    let early =
        |shop: &Shop, id| early_refusal(&shop.memory, &ask(id), Millis::new(shop.now), None);
    assert_eq!(early(&shop, 1), None, "success is never answered from a read");
    shop.propose(&ask(1));
    let sold_out = Refusal::SoldOut { pool: S, available: Some(0), waitlist: false };
    assert_eq!(early(&shop, 2), Some(sold_out));
    assert_eq!(early(&shop, 1), None, "a receipt answers instead");
    shop.now = PAY_WITHIN;
    assert_eq!(early(&shop, 2), None, "an overdue order could free a unit");
    shop.tick();
    assert_eq!(early(&shop, 2), None);
    shop.done(STAFF, close(SALE));
    let closed = Refusal::SaleClosed { closes_at: Some(Millis::new(PAY_WITHIN)) };
    assert_eq!(early(&shop, 2), Some(closed));
}

/// A product's units become available again when holds expire, and when a closed sale returns its
/// unsold units.
#[test]
fn the_order_precheck_stops_reporting_sold_out_once_an_unpaid_order_is_due_to_expire() {
    let mut shop = Shop::with_product();
    shop.order(1, P, 10);
    let ask = Command::new(customer(2), order_of(2, &[(P, 1)]));
    let early = |now| early_refusal(&shop.memory, &ask, Millis::new(now), None);
    let sold_out = Some(Refusal::SoldOut { pool: P, available: Some(0), waitlist: false });
    assert_eq!(early(PAY_WITHIN - 1), sold_out);
    assert_eq!(early(PAY_WITHIN), None, "the hold ends now");
    assert_eq!(early(PAY_WITHIN + 1), None);
}

#[test]
fn the_order_precheck_reports_sale_closed_from_the_closing_time_on() {
    let mut shop = Shop::with_product();
    let closes_at = Some(Millis::new(MINUTE));
    shop.done(STAFF, Action::SaleCreate(SaleCreate { closes_at, ..sale_of(SALE, 5) }));
    let ask = Command::new(customer(1), order_of(1, &[(S, 1)]));
    let early = |now| early_refusal(&shop.memory, &ask, Millis::new(now), None);
    assert_eq!(early(MINUTE - 1), None);
    assert_eq!(early(MINUTE), Some(Refusal::SaleClosed { closes_at }));
}

#[test]
fn the_order_precheck_reports_sold_out_only_if_the_quantity_exceeds_the_available_stock() {
    let shop = Shop::with_product();
    let ask = |quantity| {
        let action = order_of(1, &[(P, quantity)]);
        let command = Command::new(customer(1), action);
        early_refusal(&shop.memory, &command, Millis::new(0), None).map(|refusal| refusal.code())
    };
    assert_eq!([ask(10), ask(11)], [None, Some("sold_out")]);
}

/// Regression test: a returned order restocks its sale when its timer is due, but the precheck only
/// considered the timers of unpaid orders.
#[test]
fn the_order_precheck_stops_reporting_sold_out_once_a_return_is_due_to_restock_the_sale() {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    shop.deliver(1);
    shop.done(customer(1), Action::OrderReturn(OrderReturn { id: oid(1) }));
    let ask = Command::new(customer(2), order_of(2, &[(S, 1)]));
    let early = |now| early_refusal(&shop.memory, &ask, Millis::new(now), None);
    let due = shop.memory.next_due().expect("a return waits for its time");
    assert_eq!(early(due.get() - 1).map(|refusal| refusal.code()), Some("sold_out"));
    assert_eq!(early(due.get()), None);
}

/// Regression test: while timers of earlier orders were due, every order for a sold-out sale had to
/// go through the log to be refused.
#[test]
fn the_order_precheck_still_reports_sold_out_when_a_due_timer_cannot_free_any_stock() {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    shop.done(STAFF, paid_outside(1));
    let ask = Command::new(customer(2), order_of(2, &[(S, 1)]));
    let due = shop.memory.next_due().expect("a paid order is shipped in time");
    let early = early_refusal(&shop.memory, &ask, due, None);
    assert_eq!(early.map(|refusal| refusal.code()), Some("sold_out"));
}

/// A new order would get a later timestamp than the last log entry, so the precheck also considers
/// the wall clock. It reports a sale as closed only by log time, though.
#[test]
fn the_order_precheck_reports_sale_closed_by_log_time_but_never_by_the_wall_clock() {
    let mut shop = Shop::with_product();
    let opens_at = Millis::new(MINUTE);
    let closes_at = Some(Millis::new(2 * MINUTE));
    shop.done(STAFF, Action::SaleCreate(SaleCreate { opens_at, closes_at, ..sale_of(SALE, 1) }));
    let ask = Command::new(customer(2), order_of(2, &[(S, 1)]));
    let code = |shop: &Shop, log_time, clock: Option<i64>| {
        early_refusal(&shop.memory, &ask, Millis::new(log_time), clock.map(Millis::new))
            .map(|refusal| refusal.code())
    };
    assert_eq!(code(&shop, 0, None), Some("sale_not_open"));
    assert_eq!(code(&shop, 0, Some(MINUTE - 1)), Some("sale_not_open"));
    assert_eq!(code(&shop, 0, Some(MINUTE)), None, "by now it may have been opened");
    assert_eq!(code(&shop, MINUTE, Some(0)), None);
    shop.now = MINUTE;
    shop.order(1, S, 1);
    assert_eq!(code(&shop, MINUTE, Some(2 * MINUTE - 1)), Some("sold_out"));
    assert_eq!(code(&shop, MINUTE, Some(2 * MINUTE)), None, "not closed, and no longer open");
    assert_eq!(code(&shop, 2 * MINUTE, None), Some("sale_closed"));
    assert_eq!(code(&shop, 2 * MINUTE, Some(0)), Some("sale_closed"));
    assert_eq!(code(&shop, 2 * MINUTE, Some(5 * MINUTE)), Some("sale_closed"));
}

/// Regression test: anyone could get 20 made-up ids per order written to every node's log.
#[test]
fn the_order_precheck_refuses_unknown_products_unknown_sales_and_invalid_orders() {
    let shop = Shop::with_sale(1);
    let mut ask = Command::new(customer(2), order_of(2, &[(S, 1)]));
    let mut early = |change: fn(&mut OrderCreate)| {
        ask.action = order_of(2, &[(S, 1)]);
        let Action::OrderCreate(order) = &mut ask.action else { panic!("an order") };
        change(order);
        early_refusal(&shop.memory, &ask, Millis::new(0), None)
    };
    assert_eq!(early(|_| ()), None);
    let sale = early(|order| order.lines[0].target = PoolId::Sale(SaleId::new(77)));
    assert_eq!(sale, Some(Refusal::NotFound(Kind::Sale)));
    let product = early(|order| order.lines[0].target = PoolId::Product(ProductId::new(77)));
    assert_eq!(product, Some(Refusal::NotFound(Kind::Product)));
    let many = early(|order| order.lines = vec![RequestedLine { target: S, quantity: 60 }; 2]);
    assert_eq!(many.map(|refusal| refusal.code()), Some("invalid_field"));
    let nowhere = early(|order| order.address = None);
    assert_eq!(nowhere.map(|refusal| refusal.code()), Some("invalid_field"));
}

/// Due timers run in the log entry of the next command, but their actor is the node.
#[test]
fn the_ledger_attributes_a_hold_to_its_buyer_and_an_expiry_to_the_node() {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    shop.now = PAY_WITHIN;
    shop.order(2, S, 1);
    let mut named: Vec<_> = shop
        .memory
        .ledger()
        .filter_map(|row| Some((row.order?, row.movement.reason.as_str(), row.actor)))
        .collect();
    named.sort_by_key(|(order, reason, _)| (*order, *reason));
    let expected = [
        (oid(1), "hold", customer(1)),
        (oid(1), "release", Actor::Node),
        (oid(2), "hold", customer(2)),
    ];
    assert_eq!(named, expected);
}

#[test]
fn the_actor_of_an_event_is_the_user_whose_command_succeeded_and_otherwise_the_node() {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    shop.now = PAY_WITHIN;
    shop.order(2, S, 1);
    shop.now = 2 * PAY_WITHIN;
    // The command is refused, but its log entry first expires the overdue order.
    shop.refused(customer(3), order_of(3, &[(S, 2)]));
    let with_facts = shop.memory.journal().filter(|entry| !entry.events.is_empty());
    let actors: Vec<Actor> = with_facts.map(|entry| entry.actor).collect();
    assert!(actors.ends_with(&[customer(1), customer(2), Actor::Node]), "{actors:?}");
}

/// The second case checks that other customers' orders do not count towards the limit either.
#[test]
fn an_order_expired_by_the_same_log_entry_does_not_count_towards_the_pending_order_limit() {
    for (earlier, outcome) in [(1, "too_many_pending_orders"), (2, "done")] {
        let mut shop = Shop::with_product();
        let settings = Settings { max_pending_orders: 1, ..Settings::default() };
        shop.done(ADMIN, Action::SettingsUpdate(SettingsUpdate { settings, if_version: 0 }));
        // This order expires in the same log entry as the test's last command, just before that
        // command is decided.
        shop.order(earlier, P, 1);
        shop.now = 1;
        if earlier == 1 {
            shop.order(2, P, 1);
        }
        shop.now = PAY_WITHIN;
        assert_eq!(code(&shop.ask(customer(2), order_of(3, &[(P, 1)]))), outcome);
    }
}

#[test]
fn placing_an_order_reads_no_row_twice() {
    let mut shop = Shop::with_sale(2);
    shop.order(1, S, 1);
    let command = Command {
        actor: customer(2),
        receipt: Some(key(1, 1)),
        newcomer: None,
        if_version: None,
        action: order_of(2, &[(S, 1)]),
    };
    let view = Counting::new(&shop.memory);
    let stamp = Stamp { revision: Revision::new(50), now: Millis::new(0) };
    assert_eq!(decided_code(&decide(&view, &command, stamp)), "done");
    let mut reads = view.reads.into_inner();
    reads.sort();
    let total = reads.len();
    reads.dedup();
    assert_eq!(reads.len(), total, "{reads:?}");
    assert_eq!(total, 16, "{reads:?}");
}
