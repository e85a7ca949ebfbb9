//! Retention: which journal data is deleted when it expires, which stays, and in what batches.

use firstcome_domain::command::*;
use firstcome_domain::invariant::check;
use firstcome_domain::journal::{Journal, LedgerRow, retention};
use firstcome_domain::kernel::row::Row as _;
use firstcome_domain::receipt::{ReceiptKey, ReceiptScope};
use firstcome_domain::settings::Settings;
use firstcome_domain::sweep::HOUSEKEEPING_ROWS_MAX;
use firstcome_domain::{Millis, Revision, Stamp, decide};
use firstcome_testing::memory::Memory;

use crate::shop::*;

/// More rows than one tick processes.
const ORDERS: u128 = 300;
const HOUR: i64 = 60 * MINUTE;
const WEEK: i64 = 7 * DAY;

/// Returns a shop with `ORDERS` expired orders, each placed with an idempotency key.
fn with_many_orders() -> Shop {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 2_000)));
    for number in 1..=ORDERS {
        let mut scope = [0; 32];
        scope[..16].copy_from_slice(&number.to_be_bytes());
        let receipt = Some(ReceiptKey { scope: ReceiptScope(scope), fingerprint: [0; 32] });
        let action = order_of(number, &[(P, 1)]);
        let command =
            Command { actor: customer(number), receipt, newcomer: None, if_version: None, action };
        assert_eq!(code(&shop.memory.step(&command, Millis::new(0))), "done");
    }
    shop.now = PAY_WITHIN;
    while shop.tick().0 {}
    shop
}

fn receipts(memory: &Memory) -> usize {
    memory.journal().filter(|entry| entry.receipt.is_some()).count()
}

fn with_facts(memory: &Memory) -> usize {
    memory.journal().filter(|entry| !entry.events.is_empty()).count()
}

fn is_due(shop: &Shop) -> bool {
    retention::is_due(&shop.memory, Millis::new(shop.now))
}

fn find(memory: &Memory, revision: Revision) -> Option<&Journal> {
    memory.journal().find(|entry| entry.stamp.revision == revision)
}

/// Ticks until nothing is due, checks each tick's batch size, and returns the number of ticks.
fn tick_until_done(shop: &mut Shop) -> usize {
    let mut ticks = 0;
    while ticks == 0 || is_due(shop) {
        let step = shop.ask(Actor::Node, Action::Tick(Tick));
        let journal = step.changes.iter().filter(|change| change.table == Journal::TABLE).count();
        assert!(journal <= HOUSEKEEPING_ROWS_MAX, "{journal} rows in one step");
        ticks += 1;
        assert!(ticks < 10, "it never ends");
    }
    ticks
}

#[test]
fn expired_idempotency_records_and_events_are_deleted_in_batches_but_the_ledger_is_kept() {
    let mut shop = with_many_orders();
    let orders = usize::try_from(ORDERS).unwrap();
    let ledger: Vec<LedgerRow> = shop.memory.ledger().collect();
    assert_eq!(ledger.len(), 1 + 2 * orders, "in, and each unit held and released");
    shop.now = DAY - 1;
    assert!(!is_due(&shop));
    let facts = with_facts(&shop.memory);

    shop.now = DAY;
    assert!(is_due(&shop));
    assert_eq!(tick_until_done(&mut shop), 2);
    assert_eq!((receipts(&shop.memory), with_facts(&shop.memory)), (0, facts));

    shop.now = WEEK - 1;
    // The journal entries of the ticks that expired the orders have no receipt, but cleanup still
    // has to pass over them.
    tick_until_done(&mut shop);
    assert_eq!(with_facts(&shop.memory), facts);

    shop.now = WEEK + PAY_WITHIN;
    assert!(is_due(&shop));
    assert_eq!(tick_until_done(&mut shop), 2);
    assert_eq!(with_facts(&shop.memory), 0);

    assert!(shop.memory.ledger().eq(ledger), "every movement is still there");
    assert!(shop.memory.journal().all(|entry| !entry.movements.is_empty()));
    assert_eq!(check(&shop.memory), Ok(Vec::new()), "and explains every account");
    let before = shop.memory.clone();
    assert_eq!(shop.ask(Actor::Node, Action::Tick(Tick)).changes, []);
    assert!(shop.memory.journal().eq(before.journal()));
}

#[test]
fn a_tick_that_reaches_its_cleanup_limit_reports_that_more_work_may_remain() {
    let mut shop = with_many_orders();
    shop.now = DAY;
    assert!(shop.tick().0);
    assert_eq!(
        receipts(&shop.memory),
        1 + usize::try_from(ORDERS).unwrap() - HOUSEKEEPING_ROWS_MAX
    );
    assert!(!shop.tick().0);
    assert_eq!(receipts(&shop.memory), 0);
}

/// Returns a shop with two journal entries, and their revisions. The first paused the sale, and has
/// an event and a receipt. The second refused an order, and has only a receipt.
fn with_two_entries(settings: Settings) -> (Shop, [Revision; 2]) {
    let mut shop = Shop::with_sale(1);
    shop.done(ADMIN, Action::SettingsUpdate(SettingsUpdate { if_version: 0, settings }));
    let paused = shop.ask_with_key(STAFF, key(1, 1), pause(SALE));
    let refused = shop.ask_with_key(customer(1), key(2, 1), order_of(1, &[(S, 1)]));
    assert_eq!((code(&paused), code(&refused)), ("done", "sale_paused"));
    (shop, [paused.decided.revision, refused.decided.revision])
}

#[test]
fn a_journal_entry_is_deleted_once_its_receipt_and_events_have_expired() {
    let (mut shop, [paused, refused]) = with_two_entries(Settings::default());
    shop.now = DAY;
    tick_until_done(&mut shop);
    let entry = find(&shop.memory, paused).unwrap();
    assert!(entry.receipt.is_none() && entry.events.len() == 1);
    assert_eq!(find(&shop.memory, refused), None);
    shop.now = WEEK;
    tick_until_done(&mut shop);
    assert_eq!(find(&shop.memory, paused), None);
}

#[test]
fn the_events_of_a_journal_entry_can_expire_before_its_idempotency_receipt() {
    let settings = Settings { event_retention_ms: HOUR, ..Settings::default() };
    let (mut shop, [paused, refused]) = with_two_entries(settings);
    shop.now = HOUR;
    tick_until_done(&mut shop);
    let entry = find(&shop.memory, paused).unwrap();
    assert!(entry.receipt.is_some() && entry.events.is_empty());
    assert!(find(&shop.memory, refused).unwrap().receipt.is_some());
    let again = shop.ask_with_key(STAFF, key(1, 1), pause(SALE));
    assert!(again.replayed);
    shop.now = DAY;
    tick_until_done(&mut shop);
    assert_eq!((find(&shop.memory, paused), find(&shop.memory, refused)), (None, None));
}

#[test]
fn one_tick_deletes_both_the_receipt_and_the_events_of_a_journal_entry() {
    let (mut shop, [paused, refused]) = with_two_entries(Settings::default());
    shop.now = WEEK;
    assert_eq!(tick_until_done(&mut shop), 1);
    assert_eq!((find(&shop.memory, paused), find(&shop.memory, refused)), (None, None));
    assert_eq!((receipts(&shop.memory), with_facts(&shop.memory)), (0, 0));
}

#[test]
fn a_receipt_keeps_its_original_expiry_when_the_retention_is_shortened() {
    let (mut shop, _) = with_two_entries(Settings::default());
    let shorter = Settings { receipt_retention_ms: HOUR, ..Settings::default() };
    shop.done(ADMIN, Action::SettingsUpdate(SettingsUpdate { if_version: 1, settings: shorter }));
    shop.now = DAY - 1;
    tick_until_done(&mut shop);
    assert_eq!(receipts(&shop.memory), 2);
    assert!(shop.ask_with_key(STAFF, key(1, 1), pause(SALE)).replayed);
    shop.now = DAY;
    tick_until_done(&mut shop);
    assert_eq!(receipts(&shop.memory), 0);
}

/// Otherwise every command without an idempotency key would cause an extra tick.
#[test]
fn a_command_without_an_idempotency_key_schedules_no_cleanup_tick() {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    shop.pay(1);
    assert!(!is_due(&shop));
    assert_eq!(shop.ask(Actor::Node, Action::Tick(Tick)).changes, []);
}

#[test]
fn an_expired_idempotency_key_is_reusable_whether_or_not_its_receipt_was_deleted_yet() {
    let mut shop = Shop::with_product();
    let ask = |shop: &mut Shop, order| {
        let step = shop.ask_with_key(customer(1), key(1, 1), order_of(order, &[(P, 1)]));
        (code(&step), step.replayed)
    };
    assert_eq!(ask(&mut shop, 1), ("done", false));
    shop.now = DAY;
    assert_eq!(ask(&mut shop, 2), ("done", false), "over, although no Tick has dropped it");
    assert_eq!(receipts(&shop.memory), 2);
    assert_eq!(ask(&mut shop, 3), ("done", true), "the newest receipt answers");
    tick_until_done(&mut shop);
    assert_eq!(receipts(&shop.memory), 1, "only the old one goes");
    assert_eq!(ask(&mut shop, 4), ("done", true));
    shop.now = 2 * DAY;
    tick_until_done(&mut shop);
    assert_eq!(receipts(&shop.memory), 0);
    assert_eq!(ask(&mut shop, 5), ("done", false));
}

/// Ticks delete receipts in log order, so a long-lived receipt delays the deletion of later ones.
#[test]
fn an_idempotency_key_reused_after_each_expiry_still_replays_its_latest_outcome() {
    let longest = Settings { receipt_retention_ms: WEEK, ..Settings::default() };
    let (mut shop, _) = with_two_entries(longest);
    let shortest = Settings { receipt_retention_ms: HOUR, ..Settings::default() };
    shop.done(ADMIN, Action::SettingsUpdate(SettingsUpdate { if_version: 1, settings: shortest }));
    let mut ask = |now| {
        shop.now = now;
        let action = Action::OrderConfirm(OrderConfirm { id: oid(1) });
        let replayed = shop.ask_with_key(customer(1), key(3, 1), action).replayed;
        shop.tick();
        (replayed, receipts(&shop.memory))
    };
    for used in 1..WEEK / HOUR {
        let kept = 2 + usize::try_from(used).unwrap();
        assert_eq!(ask(used * HOUR), (false, kept));
        assert_eq!(ask(used * HOUR + 1), (true, kept));
    }
    assert_eq!(ask(WEEK), (false, 1));
}

#[test]
fn a_tick_reads_expired_journal_rows_only_once_when_deleting_them() {
    let (mut shop, _) = with_two_entries(Settings::default());
    shop.now = WEEK;
    let view = Counting::new(&shop.memory);
    let tick = Command::by_node(Action::Tick(Tick));
    let stamp = Stamp { revision: Revision::new(99), now: Millis::new(WEEK) };
    let changes = decide(&view, &tick, stamp).record(|_| Vec::new()).changes;
    assert!(changes.iter().any(|change| change.table == Journal::TABLE));
    let reads = view.reads.into_inner();
    let journal: Vec<_> = reads.iter().filter(|read| read.starts_with("journal ")).collect();
    // The three reads are: the first row after the cleanup position, the batch of rows, and a check
    // for older events.
    assert_eq!(journal.len(), 3, "{reads:?}");
    assert!(journal.iter().all(|read| read.ends_with("..")), "{reads:?}");
}
