//! Tests the invariant checker: each test breaks one invariant directly, and expects a report. Rule
//! numbers refer to docs/internals/rules.md.

use firstcome_domain::address::Address;
use firstcome_domain::command::{Action, SaleCreate};
use firstcome_domain::effect::{Effect, PaymentCall, Work};
use firstcome_domain::invariant::{Rule, check};
use firstcome_domain::journal::{Journal, LedgerEntry};
use firstcome_domain::order::{Order, PaymentStatus, RefundState, Status};
use firstcome_domain::payment::{Call, Method, Provider};
use firstcome_domain::session::Session;
use firstcome_domain::stock::{Balances, Movement, Pool, PoolId, Reason, UnitState, Usage};
use firstcome_domain::user::User;
use firstcome_domain::value::{Revision, RowStamp};
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::{
    Actor, EffectId, Millis, ProductId, SaleId, SessionId, Stamp, UserId, View as _,
    WaitlistEntryId,
};
use firstcome_testing::memory::{Lookups as _, Memory};

use crate::shop::*;

/// Returns a state with an unpaid order (1), a paid one (2), an expired one (3), and units left.
fn busy() -> Memory {
    let mut shop = Shop::with_sale(5);
    shop.order(3, S, 1);
    shop.now = PAY_WITHIN;
    shop.tick();
    shop.order(1, S, 1);
    shop.order(2, S, 1);
    shop.pay(2);
    shop.memory
}

fn rules(memory: &Memory) -> Vec<Rule> {
    let Ok(violations) = check(memory);
    let mut rules: Vec<_> = violations.iter().map(|violation| violation.rule).collect();
    rules.dedup();
    rules
}

fn order(memory: &Memory, id: u128) -> Order {
    (*memory.order(oid(id)).unwrap()).clone()
}

fn movements(memory: &Memory) -> impl Iterator<Item = LedgerEntry> {
    memory.journal().flat_map(|row| row.movements.clone())
}

/// Appends a movement to the stock ledger, bypassing the rules.
fn enter(memory: &mut Memory, entry: LedgerEntry) {
    memory.put(Journal {
        stamp: Stamp { revision: Revision::new(999), now: Millis::new(0) },
        actor: Actor::Node,
        receipt: None,
        movements: vec![entry],
        events: Vec::new(),
        node_events: Vec::new(),
    });
}

fn with_pool(change: impl FnOnce(&mut Pool)) -> Memory {
    let mut memory = busy();
    let mut pool = *memory.pool(S).unwrap();
    change(&mut pool);
    memory.put(pool);
    memory
}

#[test]
fn a_consistent_state_has_no_invariant_violations() {
    assert_eq!(rules(&busy()), []);
}

/// Rule S1.
#[test]
fn a_stock_balance_raised_without_a_ledger_entry_is_detected() {
    let memory = with_pool(|pool| pool.balances.scrapped += 1);
    assert_eq!(rules(&memory), [Rule::S1, Rule::S2]);
}

/// Rule S1.
#[test]
fn a_movement_that_would_underflow_or_overflow_a_balance_is_rejected() {
    let movement = |from, to| Movement { from, to, quantity: 2, reason: Reason::Hold };
    let some = Balances { available: 1, held: u64::MAX, ..Balances::default() };
    assert_eq!(some.after(movement(UnitState::Available, UnitState::Sold)), None);
    assert_eq!(some.after(movement(UnitState::Outside, UnitState::Held)), None);
    assert!(some.after(movement(UnitState::Held, UnitState::Outside)).is_some());
}

/// Rule S1.
#[test]
fn a_ledger_entry_for_a_nonexistent_stock_pool_is_detected() {
    let mut memory = busy();
    let first = movements(&memory).next().unwrap();
    enter(&mut memory, LedgerEntry { pool: PoolId::Product(ProductId::new(404)), ..first });
    assert_eq!(rules(&memory), [Rule::S1]);
}

/// Rule S2.
#[test]
fn a_balance_that_differs_from_its_ledger_is_detected() {
    let memory = with_pool(|pool| {
        pool.balances.available -= 1;
        pool.balances.scrapped += 1;
    });
    assert_eq!(rules(&memory), [Rule::S2], "the sum still fits");
}

/// Rule S3.
#[test]
fn held_units_without_an_unpaid_order_are_detected() {
    let memory = with_pool(|pool| {
        pool.balances.available -= 1;
        pool.balances.held += 1;
    });
    assert_eq!(rules(&memory), [Rule::S2, Rule::S3]);
}

/// Rule S4.
#[test]
fn sold_units_without_a_paid_order_are_detected() {
    let memory = with_pool(|pool| {
        pool.balances.available -= 1;
        pool.balances.sold += 1;
    });
    assert_eq!(rules(&memory), [Rule::S2, Rule::S4]);
}

/// Rule S5.
#[test]
fn a_wrong_record_of_a_customers_purchase_limit_usage_is_detected() {
    let wrong = |change: fn(&mut Usage)| {
        let mut memory = busy();
        let mut usage = *memory.usage(SALE, UserId::new(1)).unwrap();
        change(&mut usage);
        memory.put(usage);
        rules(&memory)
    };
    assert_eq!(wrong(|usage| usage.used = 0), [Rule::S5]);
    assert_eq!(wrong(|usage| usage.holding = None), [Rule::S5]);
    assert_eq!(wrong(|usage| usage.customer = UserId::new(55)), [Rule::S5]);
}

/// Rule S5.
#[test]
fn ordered_units_that_are_not_counted_towards_the_purchase_limit_are_detected() {
    let mut memory = busy();
    let mut order = order(&memory, 1);
    order.customer = UserId::new(55);
    memory.put(order);
    let Ok(violations) = check(&memory);
    let details: Vec<_> = violations.iter().map(|violation| violation.detail.as_str()).collect();
    assert!(details.iter().any(|detail| detail.contains("but no usage")), "{details:?}");
}

/// Rule S6.
#[test]
fn oversold_units_are_detected() {
    let memory = with_pool(|pool| {
        pool.balances.available = 0;
        pool.balances.held = 9;
    });
    assert!(rules(&memory).contains(&Rule::S6));
}

/// Rule S9.
#[test]
fn an_order_that_awaits_payment_after_its_units_were_released_is_detected() {
    let mut memory = busy();
    let mut order = order(&memory, 3);
    order.status = Status::PaymentPending;
    order.due_at = order.pay_by;
    memory.put(order);
    assert!(rules(&memory).contains(&Rule::S9));
}

/// Rule S9.
#[test]
fn units_released_twice_are_detected() {
    let mut memory = busy();
    let release = movements(&memory).find(|entry| entry.movement.reason == Reason::Release);
    enter(&mut memory, release.unwrap());
    assert!(rules(&memory).contains(&Rule::S9));
}

/// Rule S9.
#[test]
fn an_order_with_a_missing_needless_or_mistimed_timer_is_detected() {
    let with_timer = |id, due_at| {
        let mut memory = busy();
        let mut order = order(&memory, id);
        order.due_at = due_at;
        memory.put(order);
        rules(&memory)
    };
    assert_eq!(with_timer(1, None), [Rule::S9], "an unpaid order waits for its pay_by");
    assert_eq!(with_timer(3, Some(Millis::new(5))), [Rule::S9], "a terminal one for nothing");
    assert_eq!(with_timer(2, None), [], "shipping may wait for staff alone");
    let mut memory = busy();
    let mut order = order(&memory, 1);
    order.pay_by = order.pay_by.map(|at| at.plus(1));
    memory.put(order);
    assert_eq!(rules(&memory), [Rule::S9], "an unpaid order has another timer than its pay_by");
}

/// Rule S9.
#[test]
fn a_stock_movement_for_a_nonexistent_order_is_detected() {
    let mut memory = busy();
    let pays = |entry: &LedgerEntry| entry.movement.reason == Reason::Pay;
    let row = memory.journal().find(|row| row.movements.iter().any(pays)).unwrap();
    let mut row = row.clone();
    row.movements.iter_mut().find(|entry| pays(entry)).unwrap().order = Some(oid(404));
    memory.put(row);
    assert!(rules(&memory).contains(&Rule::S9));
}

/// Rule S10.
#[test]
fn a_paid_order_with_a_pending_payment_is_detected() {
    let mut memory = busy();
    let mut order = order(&memory, 2);
    order.payment.status = PaymentStatus::Pending;
    memory.put(order);
    assert_eq!(rules(&memory), [Rule::S10]);
}

/// Rule S11.
#[test]
fn refunding_the_only_payment_of_a_paid_order_or_keeping_a_duplicate_payment_is_detected() {
    let mut memory = busy();
    let mut order = order(&memory, 2);
    // A payment made outside any provider needs no refund call in the outbox.
    order.payment.captures[0].provider = None;
    order.payment.captures[0].refund = RefundState::Pending;
    memory.put(order.clone());
    assert_eq!(rules(&memory), [Rule::S11], "sold, but the money goes back");
    order.payment.captures[0].refund = RefundState::None;
    order.payment.captures.push(order.payment.captures[0].clone());
    memory.put(order);
    assert_eq!(rules(&memory), [Rule::S11], "a second capture that stays");
}

/// Customer 9 waits for one unit of a sale that has none.
fn with_a_line() -> Memory {
    let mut shop = Shop::with_product();
    shop.done(STAFF, Action::SaleCreate(SaleCreate { waitlist: true, ..sale_of(SALE, 1) }));
    shop.order(1, S, 1);
    shop.done(customer(9), join(9, S, 1));
    shop.memory
}

/// Rule S8.
#[test]
fn a_unit_left_available_while_a_customer_is_on_its_waitlist_is_detected() {
    let mut memory = with_a_line();
    let mut pool = *memory.pool(S).unwrap();
    pool.balances.available += 1;
    memory.put(pool);
    assert_eq!(rules(&memory), [Rule::S8, Rule::S1, Rule::S2]);
    let mut sale = (*memory.sale(SALE).unwrap()).clone();
    sale.due_at = Some(Millis::new(0));
    memory.put(sale);
    assert_eq!(rules(&memory), [Rule::S1, Rule::S2], "promotion is due");
}

/// Rule S12.
#[test]
fn a_waitlist_left_on_a_closed_sale_is_detected() {
    let mut memory = with_a_line();
    let mut sale = (*memory.sale(SALE).unwrap()).clone();
    sale.closed = true;
    memory.put(sale);
    assert_eq!(rules(&memory), [Rule::S12]);
}

/// Rule S13.
#[test]
fn refunds_that_exceed_the_captured_amount_are_detected() {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    shop.pay(1);
    shop.cancel(1);
    let mut order = shop.row(1);
    order.payment.extra.refunds[0].amount += 1;
    shop.memory.put(order);
    assert_eq!(rules(&shop.memory), [Rule::S13]);
}

/// Rule S14.
#[test]
fn a_parent_of_variants_with_stock_of_its_own_is_detected() {
    let mut memory = busy();
    let mut product = (*memory.product(PRODUCT).unwrap()).clone();
    product.extra.variants.push(ProductId::new(42));
    memory.put(product);
    assert_eq!(rules(&memory), [Rule::S14]);

    let mut memory = busy();
    let mut sale = (*memory.sale(SALE).unwrap()).clone();
    sale.extra.variants.push(SaleId::new(42));
    memory.put(sale);
    assert_eq!(rules(&memory), [Rule::S14]);
}

/// Rule S15.
#[test]
fn an_order_total_that_differs_from_its_lines_plus_shipping_is_detected() {
    let mut memory = busy();
    let mut unpaid = order(&memory, 1);
    unpaid.extra.shipping.amount = 300;
    memory.put(unpaid.clone());
    assert_eq!(rules(&memory), [Rule::S15]);
    memory.put(Order { total: PRICE + 300, ..unpaid });
    assert_eq!(rules(&memory), []);
}

/// Rule W1.
#[test]
fn a_wrong_waitlist_count_and_a_duplicate_entry_are_detected() {
    let mut memory = with_a_line();
    let first = memory.all::<WaitlistEntry>().next().unwrap().clone();
    memory.put(WaitlistEntry { id: WaitlistEntryId::new(10), ..first });
    let Ok(violations) = check(&memory);
    assert_eq!(violations.iter().filter(|found| found.rule == Rule::W1).count(), 2);
}

/// Rule E1.
#[test]
fn a_missing_or_needless_payment_provider_call_in_the_outbox_is_detected() {
    let mut memory = busy();
    let mut order = order(&memory, 2);
    order.payment.has_news = true;
    order.payment.method = Some(Method {
        provider: Provider::Toss,
        two_phase: false,
        reference: None,
        client_secret: None,
    });
    let payment = order.payment_id();
    memory.put(order);
    assert_eq!(rules(&memory), [Rule::E1], "nobody would look");
    let call =
        PaymentCall { payment, call: Call::Void, not_after: None, begun_at: None, provider: None };
    memory.put(Effect {
        id: EffectId::new(payment.get()),
        work: Work::Payment(call),
        attempts: 0,
        next_at: Millis::new(0),
        give_up_at: Millis::MAX,
        last_code: None,
        failed: false,
        row: RowStamp::default(),
    });
    assert_eq!(rules(&memory), [Rule::E1], "there is nothing to void");
}

/// Rule S12.
#[test]
fn units_left_in_a_closed_sale_are_detected() {
    let mut memory = busy();
    let mut sale = (*memory.sale(SALE).unwrap()).clone();
    sale.closed = true;
    memory.put(sale);
    assert_eq!(rules(&memory), [Rule::S12]);
}

/// Rule A1.
#[test]
fn zero_or_two_default_addresses_are_detected() {
    let mut shop = Shop::empty();
    shop.done(customer(1), save(1, 3));
    shop.done(customer(1), save(2, 3));
    shop.done(customer(2), save(1, 3));
    assert_eq!(rules(&shop.memory), []);
    let address = |id| {
        let mut own = shop.memory.all::<Address>().filter(|row| row.customer == UserId::new(1));
        own.find(|row| row.id.get() == id).unwrap().clone()
    };
    for (id, is_default) in [(1, false), (2, true)] {
        let mut memory = shop.memory.clone();
        memory.put(Address { is_default, ..address(id) });
        assert_eq!(rules(&memory), [Rule::A1]);
    }
}

/// Rules U1 and U2.
#[test]
fn a_duplicate_email_address_and_more_than_ten_sessions_per_user_are_detected() {
    let user = |id: u128, email: u8| {
        let account = Some(account(email));
        User { account, ..User::unknown(UserId::new(id)) }
    };
    let mut memory = busy();
    memory.put(user(1, 1));
    memory.put(user(2, 2));
    assert_eq!(rules(&memory), []);
    memory.put(user(3, 2));
    assert_eq!(rules(&memory), [Rule::U1]);

    let mut shop = Shop::empty();
    shop.memory.put(user(1, 1));
    for session in 1..=10 {
        shop.done(Actor::Anyone, open_session(session, 1, 1));
    }
    let mut memory = shop.memory;
    let session = memory.get::<Session>(SessionId::new(1)).unwrap();
    memory.put(Session { id: SessionId::new(99), ..(*session).clone() });
    assert_eq!(rules(&memory), [Rule::U2]);
}
