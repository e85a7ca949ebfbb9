//! Values of feature level 1; new ones go into a module for the level that adds them.
//!
//! One value of every kind that is stored or proposed, each field different from its neighbours.

pub(super) mod level2;
pub(super) mod level3;
pub(super) mod level4;
pub(super) mod level5;
pub(super) mod level6;
pub(super) mod level7;
pub(super) mod level8;

use std::sync::Arc;

use firstcome_domain::address::Address;
use firstcome_domain::api_key::ApiKey;
use firstcome_domain::audit::{AuditEntry, AuditHead};
use firstcome_domain::cluster::FeatureLevel;
use firstcome_domain::command::{Action, NewCustomer, Tick};
use firstcome_domain::effect::{Effect, Mail, Notice, PaymentCall, Work};
use firstcome_domain::email_code::row::Proof;
use firstcome_domain::email_code::{CodePurpose, EmailCode};
use firstcome_domain::event::{
    Event, EventLine, PaymentEvent, ProductEvent, SaleEvent, SessionEvent, UserEvent,
};
use firstcome_domain::extension::{Extension, ExtensionLength};
use firstcome_domain::id::{OrderId, SaleId, UserId};
use firstcome_domain::journal::row::Retention;
use firstcome_domain::journal::{Journal, LedgerEntry};
use firstcome_domain::kernel::version::{Level, Versioned};
use firstcome_domain::keyring::{KeyState, Keyring, KeyringEntry, MasterState, MasterVersion};
use firstcome_domain::order::{
    Capture, EndReason, Line, LineExtra, Order, OrderExtra, Payment, PaymentStatus, RefundState,
    Source, Status,
};
use firstcome_domain::order_archive::{ArchiveFile, ArchivedOrder, CarryForward, FileId};
use firstcome_domain::outcome::{Done, Kind, Outcome, Refusal};
use firstcome_domain::payment::{Call, Method, PaymentExtra, Provider};
use firstcome_domain::product::{Product, ProductExtra};
use firstcome_domain::receipt::{OutcomeBytes, Receipt, ReceiptKey, ReceiptScope};
use firstcome_domain::reconciliation::Reconciliation;
use firstcome_domain::registry::Declared;
use firstcome_domain::restore::Restored;
use firstcome_domain::sale::{Disclosure, Phase, Sale};
use firstcome_domain::session::Session;
use firstcome_domain::session::row::SessionKind;
use firstcome_domain::settings::Settings;
use firstcome_domain::stock::{Balances, Movement, Pool, PoolId, Reason, UnitState, Usage};
use firstcome_domain::test_clock::TestClock;
use firstcome_domain::throttle::LoginFailures;
use firstcome_domain::user::{self, User, UserStatus};
use firstcome_domain::value::{Currency, Millis, Revision, RowStamp, Sealed, Stamp};
use firstcome_domain::waitlist::{EntryEnd, EntryStatus, WaitlistEntry};
use firstcome_domain::webhook::{DisabledBy, Missed, Webhook, WebhookProgress};
use firstcome_domain::wishlist::{Wish, WishlistItem};
use firstcome_domain::{Actor, Command, Role};
use firstcome_storage::codec;
use firstcome_testing::samples::*;

const fn stamp(n: u64) -> Stamp {
    Stamp { revision: Revision::new(n), now: Millis::new(1_700_000_000_000) }
}

const fn row() -> RowStamp {
    RowStamp { version: 3, created: stamp(5), updated: stamp(70_000) }
}

fn product() -> Product {
    Product {
        id: PRODUCT,
        name: "caf\u{e9}".into(),
        description: Some("two\nlines".into()),
        image_url: None,
        no_shipping: true,
        price: money(1_000_000_000_000),
        discontinued: false,
        waitlist: true,
        due_at: Some(Millis::new(9)),
        row: row(),
        extra: ProductExtra::default(),
    }
}

fn sale() -> Sale {
    Sale {
        id: SALE,
        product: PRODUCT,
        title: "drop".into(),
        opens_at: Millis::new(1),
        closes_at: Some(Millis::MAX),
        per_customer_limit: 100,
        pay_within_ms: Some(60_000),
        price: money(7),
        disclosure: Disclosure::Hidden,
        paused: true,
        waitlist: false,
        closed: false,
        opened: true,
        due_at: None,
        row: row(),
        extra: firstcome_domain::sale::SaleExtra::default(),
    }
}

fn balances() -> Balances {
    Balances { available: 250, held: 251, sold: 70_000, scrapped: 5_000_000_000 }
}

fn pool() -> Pool {
    Pool { id: PoolId::Sale(SALE), balances: balances(), waiting: 300, row: row() }
}

pub(super) fn order() -> Order {
    Order {
        id: ORDER,
        customer: USER,
        lines: vec![Line {
            pool: PoolId::Product(PRODUCT),
            product: PRODUCT,
            name: "thing".into(),
            unit_price: money(12),
            quantity: 3,
            extra: LineExtra::default(),
        }],
        total: 36,
        currency: Currency::new("KRW").unwrap(),
        address: Some(Sealed(vec![1, 2, 255])),
        source: Source::Direct,
        status: Status::ReturnRequested,
        entered_at: Millis::new(11),
        pay_by: Some(Millis::new(12)),
        pay_by_max: Some(Millis::new(13)),
        extended: Some(Revision::new(300)),
        due_at: Some(Millis::new(-14)),
        payment: Payment {
            status: PaymentStatus::Refunded,
            method: Some(Method {
                provider: Provider::Toss,
                two_phase: false,
                reference: Some("key-1".into()),
                client_secret: None,
            }),
            attempt: 2,
            is_unknown: true,
            has_news: true,
            to_void: Some(Box::new(Method {
                provider: Provider::Stripe,
                two_phase: true,
                reference: Some("pi_1".into()),
                client_secret: Some(Sealed(vec![6; 40])),
            })),
            captures: vec![Capture {
                provider: Some(Provider::Sandbox),
                provider_ref: "p-1".into(),
                amount: 36,
                refund: RefundState::Done,
            }],
            last_code: Some("insufficient_funds".into()),
            extra: PaymentExtra::default(),
        },
        tracking_no: Some("TR-9".into()),
        reason: Some(EndReason::PaymentRefused),
        ticket: stamp(6),
        row: row(),
        extra: OrderExtra::default(),
    }
}

fn extension() -> Extension {
    Extension {
        stamp: stamp(8),
        sale: Some(SALE),
        since: Millis::new(45),
        more: ExtensionLength::Add(60_000),
        latest: Millis::new(46),
    }
}

fn waitlist_entry() -> WaitlistEntry {
    WaitlistEntry {
        id: ENTRY,
        pool: PoolId::Sale(SALE),
        customer: USER,
        quantity: 4,
        address: Some(Sealed(vec![30; 30])),
        status: EntryStatus::Promoted,
        order: Some(ORDER),
        reason: Some(EntryEnd::Bought),
        row: row(),
        saved_address: None,
        country: None,
        lot: None,
        access_code: None,
    }
}

fn webhook() -> Webhook {
    Webhook {
        id: WEBHOOK,
        url: "https://shop.example/events".into(),
        events: vec!["order.paid".into()],
        disabled: Some(DisabledBy::Failures),
        secret: Sealed(vec![31; 60]),
        old_secret: Some((Sealed(vec![32; 60]), Millis::new(47))),
        row: row(),
    }
}

fn webhook_progress() -> WebhookProgress {
    WebhookProgress {
        id: WEBHOOK,
        after: place(300),
        failures: 3,
        failing_since: Some(Millis::new(50)),
        next_at: Millis::new(51),
        missed: Some(Missed { after: place(302), until: Revision::new(303) }),
        deliveries: vec![delivery()],
        row: row(),
    }
}

fn reconciliation() -> Reconciliation {
    Reconciliation {
        day: 20_808,
        provider: Provider::Stripe,
        wanted_at: Some(Millis::new(52)),
        report: Some(books()),
        row: row(),
    }
}

fn wishlist_item() -> WishlistItem {
    WishlistItem { customer: USER, target: PoolId::Sale(SALE), quantity: 4, row: row() }
}

fn address() -> Address {
    let body = Sealed(vec![5; 30]);
    Address { customer: USER, id: ADDRESS, body, is_default: true, row: row(), country: None }
}

fn user() -> User {
    User {
        id: USER,
        role: Role::Support,
        status: UserStatus::Blocked,
        token_epoch: 70_000,
        epoch_at: Some(Millis::new(25)),
        data_key: Some(Sealed(vec![10; 66])),
        account: Some(account()),
        external: Some(Sealed(vec![18; 60])),
        row: row(),
        extra: user::UserExtra::default(),
    }
}

fn session() -> Session {
    Session {
        id: SESSION,
        user: USER,
        kind: SessionKind::Issued,
        epoch: 70_000,
        refresh_key: 2,
        generation: 300,
        rotated_at: Millis::new(27),
        idle_until: Millis::new(28),
        expires_at: Millis::new(29),
        row: row(),
    }
}

fn api_key() -> ApiKey {
    ApiKey {
        id: API_KEY,
        owner: USER,
        name: "web shop".into(),
        secret: [17; 32],
        scopes: scopes(),
        networks: networks(),
        expires_at: Millis::new(40),
        row: row(),
    }
}

fn email_code() -> EmailCode {
    EmailCode {
        purpose: CodePurpose::PasswordReset,
        email: EMAIL,
        mac: [14; 32],
        attempts: 4,
        sent_at: Millis::new(30),
        expires_at: Millis::new(31),
        counted_from: Millis::new(32),
        sends: 5,
        proof: Some(Proof { hash: [15; 32], expires_at: Millis::new(33) }),
        row: row(),
    }
}

const fn login_failures() -> LoginFailures {
    LoginFailures {
        slot: 70_000,
        email: Some(EMAIL),
        count: 6,
        wait_until: Some(Millis::new(26)),
        ends_at: Millis::new(300),
    }
}

fn effect(work: Work) -> Effect {
    Effect {
        id: EFFECT,
        work,
        attempts: 3,
        next_at: Millis::new(34),
        give_up_at: Millis::new(35),
        last_code: Some("mail_refused".into()),
        failed: true,
        row: row(),
    }
}

fn letter() -> Mail {
    Mail::Letter { sealed: Sealed(vec![16; 80]), expires_at: Millis::new(36) }
}

fn keyring() -> Keyring {
    let version = |number, state| MasterVersion {
        number,
        check: [2; 32],
        state,
        since: Millis::new(23),
        nodes: vec![1, 300],
    };
    let known = MasterState::Known;
    let active = MasterState::Active;
    let versions =
        vec![version(1, MasterState::Retired), version(3, active), version(70_000, known)];
    let kept = |key| KeyringEntry { key, state: KeyState::Next, until: Some(Millis::new(24)) };
    Keyring { versions, keys: cluster_keys(3).into_iter().map(kept).collect(), row: row() }
}

fn key() -> ReceiptKey {
    ReceiptKey { scope: ReceiptScope([7; 32]), fingerprint: [8; 32] }
}

pub(super) fn events() -> Vec<Event> {
    vec![
        Event::OrderCreated {
            order: ORDER,
            lines: vec![EventLine { pool: PoolId::Sale(SALE), quantity: 2, unit_price: 5 }],
            total: 10,
            currency: Currency::new("EUR").unwrap(),
            pay_by: Millis::new(15),
            source: Source::Direct,
        },
        Event::OrderStatus {
            order: ORDER,
            from: Status::Paid,
            to: Status::Shipping,
            due_at: Some(Millis::new(16)),
            tracking_no: Some("TR-9".into()),
        },
        Event::OrderExtended { order: ORDER, pay_by: Millis::new(44) },
        Event::Payment {
            payment: ORDER.payment(),
            what: PaymentEvent::DuplicateCapture,
            amount: -1,
            code: Some("again".into()),
        },
        Event::StockChanged { pool: PoolId::Product(PRODUCT), balances: balances(), waiting: 300 },
        Event::Sale { sale: SALE, what: SaleEvent::AvailableAgain, phase: Phase::Open },
        Event::Product { product: PRODUCT, what: ProductEvent::StatusChanged, discontinued: true },
        Event::SettingsChanged,
        Event::User { user: USER, what: UserEvent::Unblocked },
        Event::User { user: USER, what: UserEvent::Erased },
        Event::Session { session: SESSION, user: USER, what: SessionEvent::ReuseDetected },
        Event::Waitlist {
            entry: ENTRY,
            pool: PoolId::Sale(SALE),
            status: EntryStatus::Closed,
            order: Some(ORDER),
            reason: Some(EntryEnd::NotOrderable),
        },
    ]
}

fn audit_entry() -> AuditEntry {
    let mut entry = AuditEntry {
        seq: 300,
        stamp: stamp(9),
        actor: USER,
        api_key: Some(API_KEY),
        action: "OrderReveal".into(),
        target: ORDER.to_string(),
        reason: Some(Sealed(vec![29; 30])),
        previous: [8; 32],
        hash: [0; 32],
    };
    // How an entry is hashed is part of the stored format too.
    entry.hash = entry.chained();
    entry
}

fn actors() -> [(&'static str, Actor); 5] {
    [
        ("node", Actor::Node),
        ("user", Actor::User { id: USER, role: Role::Admin }),
        ("anyone", Actor::Anyone),
        ("session", Actor::Session { user: USER, session: SESSION, role: Role::Operator }),
        (
            "api_key",
            Actor::ApiKey { owner: USER, key: API_KEY, role: Role::Operator, scopes: scopes() },
        ),
    ]
}

pub(super) fn refusals() -> Vec<Refusal> {
    let status = Status::Canceled;
    vec![
        Refusal::PermissionDenied,
        Refusal::FeatureUnavailable { level: 2 },
        Refusal::IdempotencyKeyReused,
        Refusal::InvalidField { pointer: "/name".into(), code: "too_long".into() },
        Refusal::NotFound(Kind::Order),
        Refusal::VersionMismatch { current: 9 },
        Refusal::IdInUse,
        Refusal::CurrencyFixed,
        Refusal::NotEnoughUnits { available: 3 },
        Refusal::SaleOpen,
        Refusal::ProductDiscontinued { product: PRODUCT },
        Refusal::SalePaused,
        Refusal::SaleNotOpen { opens_at: Millis::new(17) },
        Refusal::SaleClosed { closes_at: Some(Millis::new(18)) },
        Refusal::CurrencyMixed,
        Refusal::AmountOverflow,
        Refusal::PriceChanged { total: money(19) },
        Refusal::AlreadyHolding { order: ORDER, pay_by: Millis::new(20) },
        Refusal::TooManyPendingOrders { limit: 10 },
        Refusal::LimitReached { limit: 1, used: 1 },
        Refusal::SoldOut { pool: PoolId::Sale(SALE), available: Some(0), waitlist: true },
        Refusal::NotCancelable { status },
        Refusal::WrongStatus { status },
        Refusal::NotReturnable { status },
        Refusal::OrderNotPayable { status },
        Refusal::PaymentInProgress,
        Refusal::PaymentMethodMissing,
        Refusal::AmountMismatch { total: money(36) },
        Refusal::NothingToResolve { payment: PaymentStatus::Paid },
        Refusal::RefundLimit { limit: 100 },
        Refusal::WishlistFull,
        Refusal::WishlistEmpty,
        Refusal::AddressLimit,
        Refusal::KeyVersionMissing { nodes: vec![2, 300] },
        Refusal::KeyVersionInUse {
            active: true,
            wrapped_keys: 1,
            not_before: Some(Millis::new(24)),
        },
        Refusal::KeyVersionRetired,
        Refusal::SessionClosed,
        Refusal::UserBlocked,
        Refusal::SessionReuse,
        Refusal::LoginRefused,
        Refusal::LoginThrottled { until: Millis::new(37) },
        Refusal::CodeInvalid,
        Refusal::CodeTooSoon { until: Millis::new(38) },
        Refusal::CodeTooMany { until: Millis::new(39) },
        Refusal::EmailUnverified,
        Refusal::EmailTaken,
        Refusal::AdminExists,
        Refusal::LastAdmin,
        Refusal::OrdersOpen,
        Refusal::DataKeyDiffers,
        Refusal::WaitlistOff,
        Refusal::AlreadyWaiting { entry: ENTRY },
        Refusal::NotSoldOut,
        Refusal::WaitlistFull { limit: 300 },
        Refusal::Backlog,
        Refusal::Archived,
    ]
}

pub(super) fn done() -> Vec<Done> {
    vec![
        Done::Product(Box::new(product()), pool()),
        Done::Sale(Box::new(sale()), pool(), true),
        Done::Stock(pool()),
        Done::Order(Arc::new(order())),
        Done::Settings(Box::default()),
        Done::FeatureLevel(2),
        Done::Ticked { more: true, next_due: Some(Millis::new(21)) },
        Done::Wish(Box::new(Wish::of(wishlist_item(), &product(), Some(&sale()), pool()))),
        Done::WishesRemoved,
        Done::Address(Arc::new(address())),
        Done::AddressRemoved,
        Done::Keyring(Box::new(keyring())),
        Done::Accepted,
        Done::User(USER),
        Done::Session(Arc::new(session())),
        Done::ApiKey(Arc::new(api_key())),
        Done::WaitlistEntry { entry: Arc::new(waitlist_entry()), position: 300 },
        Done::SaleExtended { sale: SALE, more: ExtensionLength::Until(Millis::new(41)) },
        Done::Noted("remove member 300".to_owned()),
        Done::Webhook(Arc::new(webhook()), Arc::new(webhook_progress())),
        Done::Reconciliation(Arc::new(reconciliation())),
    ]
}

/// Encodes, and checks on the way that decoding gives the value back.
fn add<T: Versioned + PartialEq>(values: &mut Values, name: impl Into<String>, value: &T) {
    let bytes = codec::encode_at(value, values.level);
    assert!(codec::decode_versioned::<T>(&bytes, "").is_ok_and(|decoded| decoded == *value));
    values.encoded.push((name.into(), bytes));
}

/// Adds a row, under the name of its table.
fn add_row<R: Declared>(values: &mut Values, row: &R) {
    add(values, R::NAME, row);
}

fn add_command(values: &mut Values, name: String, command: &Command) {
    let bytes = codec::encode_command(command, values.level);
    assert_eq!(codec::decode_command(&bytes).as_ref().ok(), Some(command));
    values.encoded.push((name, bytes.to_vec()));
}

/// Values with their names, as a cluster at one level encodes them.
pub(crate) struct Values {
    level: Level,
    pub(crate) encoded: Vec<(String, Vec<u8>)>,
}

fn journal() -> Journal {
    let outcome = Outcome::Refused(Refusal::SalePaused);
    let outcome = OutcomeBytes(codec::encode_at(&outcome, Level::FIRST));
    let movement = Movement {
        from: UnitState::Available,
        to: UnitState::Held,
        quantity: 4,
        reason: Reason::Hold,
    };
    Journal {
        stamp: stamp(7),
        actor: Actor::User { id: USER, role: Role::Operator },
        receipt: Some(Receipt { key: key(), expires_at: Millis::new(22), outcome }),
        movements: vec![LedgerEntry {
            pool: PoolId::Sale(SALE),
            movement,
            order: Some(ORDER),
            peer: Some(PoolId::Product(PRODUCT)),
            by_node: true,
            note: Some("counted".into()),
        }],
        events: events(),
        node_events: Vec::new(),
    }
}

/// Every value with its name, encoded.
pub(super) fn all(level: Level) -> Values {
    let mut values = Values { level, encoded: Vec::new() };
    let all = &mut values;
    add_row(all, &Settings { row: row(), ..Settings::default() });
    add_row(all, &product());
    add_row(all, &sale());
    add_row(all, &pool());
    add_row(all, &order());
    add_row(all, &Usage { sale: SALE, customer: USER, used: 2, holding: Some(ORDER), row: row() });
    add_row(all, &journal());
    let receipts = Revision::new(300);
    let facts_until = Revision::new(70_001);
    add_row(all, &Retention { receipts, events: facts_until, row: row() });
    add_row(all, &FeatureLevel { level: 2, release: "0.2.0".into(), row: row() });
    add_row(all, &user());
    add_row(all, &session());
    add_row(all, &email_code());
    add_row(all, &effect(Work::Mail(letter())));
    add_row(all, &login_failures());
    add_row(all, &wishlist_item());
    add_row(all, &address());
    add_row(all, &keyring());
    add_row(all, &audit_entry());
    add_row(all, &api_key());
    add_row(all, &AuditHead { seq: 300, hash: [9; 32], row: row() });
    add_row(all, &waitlist_entry());
    add_row(all, &extension());
    add_row(all, &TestClock { ahead_ms: 70_000, row: row() });
    add_row(all, &webhook());
    add_row(all, &webhook_progress());
    add_row(all, &reconciliation());
    add_row(all, &Restored { to: Millis::new(44), row: row() });
    add_row(
        all,
        &ArchiveFile {
            id: FileId::of(1, b"rows"),
            orders: 2,
            placed: Some((Millis::new(3), Millis::new(4))),
            movements: 5,
            ledger_until: Revision::new(6),
            stamp: row().created,
        },
    );
    let sale = SaleId::new(4);
    add_row(
        all,
        &ArchivedOrder {
            id: OrderId::new(1),
            customer: UserId::new(2),
            file: 3,
            counted: vec![(sale, 5)],
            number: None,
        },
    );
    let opening = Balances { available: 1, held: 2, sold: 3, scrapped: 4 };
    add_row(all, &CarryForward { pool: PoolId::Sale(sale), opening, sold: 5 });
    for status in Status::ALL {
        add(all, format!("orders.{}", status.as_str()), &Order { status, ..order() });
    }
    let notice = Mail::Notice { user: USER, notice: Notice::SessionReuse };
    add(all, "effects.notice", &effect(Work::Mail(notice)));
    let call = PaymentCall {
        payment: ORDER.payment(),
        call: Call::Confirm { attempt: 2 },
        not_after: Some(Millis::new(36)),
        begun_at: Some(Millis::new(37)),
        provider: None,
    };
    add(all, "effects.payment", &effect(Work::Payment(call)));
    let notice = Mail::Notice { user: USER, notice: Notice::Promoted { order: ORDER } };
    add(all, "effects.promoted", &effect(Work::Mail(notice)));
    add_facts(all, events());
    add_actions(all, "", actions());
    let newcomer = NewCustomer {
        id: USER,
        data_key: Sealed(vec![10; 66]),
        external: Some(Sealed(vec![18; 60])),
    };
    let command = Command {
        actor: Actor::Anyone,
        receipt: None,
        newcomer: Some(Box::new(newcomer)),
        if_version: None,
        action: Action::Tick(Tick),
    };
    add_command(all, "newcomer".to_owned(), &command);
    for (name, actor) in actors() {
        let command = Command::new(actor, Action::Tick(Tick));
        add_command(all, format!("actor.{name}"), &command);
    }
    add_outcomes(all, "", done(), refusals());
    values
}

fn add_facts(all: &mut Values, events: Vec<Event>) {
    for fact in events {
        let name = format!("journal.{}", fact.name());
        let events = vec![fact];
        add(all, name, &Journal { receipt: None, movements: Vec::new(), events, ..journal() });
    }
}

fn add_actions(all: &mut Values, prefix: &str, actions: Vec<Action>) {
    for (place, action) in actions.into_iter().enumerate() {
        let actor = Actor::User { id: USER, role: Role::Customer };
        let name = format!("command.{prefix}{place}.{}", action.name());
        add_command(
            all,
            name,
            &Command { actor, receipt: Some(key()), newcomer: None, if_version: None, action },
        );
    }
}

fn add_outcomes(all: &mut Values, prefix: &str, done: Vec<Done>, refusals: Vec<Refusal>) {
    for (place, done) in done.into_iter().enumerate() {
        add(all, format!("done.{prefix}{place}"), &Outcome::Done(done));
    }
    for refusal in refusals {
        add(all, format!("refused.{}", refusal.code()), &Outcome::Refused(refusal));
    }
}
