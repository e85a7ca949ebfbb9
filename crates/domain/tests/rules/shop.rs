//! The test fixture: a shop with one product and one sale, and short builders for commands.

use std::cell::RefCell;
use std::ops::RangeInclusive;
use std::sync::Arc;

use firstcome_domain::command::*;
use firstcome_domain::email_code::CodePurpose;
use firstcome_domain::event::Event;
use firstcome_domain::journal::Journal;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::kernel::key::Key;
use firstcome_domain::kernel::row::{Row, TableId};
pub(crate) use firstcome_domain::kernel::version::Level;
use firstcome_domain::keyring::{ClusterKey, Purpose};
use firstcome_domain::mailing::Audience;
use firstcome_domain::order::Order;
use firstcome_domain::outcome::Done;
use firstcome_domain::payment::Provider;
use firstcome_domain::receipt::{ReceiptKey, ReceiptScope};
use firstcome_domain::reconciliation::Report;
use firstcome_domain::registry::{AnyRow, Declared, INDEXES, TABLES};
use firstcome_domain::sale::Sale;
use firstcome_domain::stock::{Balances, PoolId};
use firstcome_domain::throttle::Device;
use firstcome_domain::user::Account;
use firstcome_domain::value::{Currency, EmailIndex, Language, Money, Sealed};
use firstcome_domain::view::{KeySink, RowSource};
use firstcome_domain::{
    AddressId, Answer, Change, Decision, EffectId, Feature, MessageId, Millis, OrderId, Outcome,
    ProductId, Refusal, SaleId, SessionId, UserId, View as _, WaitlistEntryId, invariant,
};
use firstcome_testing::fixture;
pub(crate) use firstcome_testing::fixture::{no_product_update, no_sale_update as no_update};
use firstcome_testing::memory::{Lookups as _, Memory, Step};

use crate::people::{Personal, asked};

pub(crate) const MINUTE: i64 = 60_000;
pub(crate) const DAY: i64 = 24 * 60 * MINUTE;
pub(crate) const PAY_WITHIN: i64 = 15 * MINUTE;
/// The time to pay in a draw that has none of its own.
pub(crate) const DRAW_PAY_WITHIN: i64 = DAY / 2;
pub(crate) const PRICE: i64 = 1_000;

pub(crate) const PRODUCT: ProductId = ProductId::new(1);
pub(crate) const SALE: SaleId = SaleId::new(1);
/// The product's pool.
pub(crate) const P: PoolId = PoolId::Product(PRODUCT);
/// The sale's pool.
pub(crate) const S: PoolId = PoolId::Sale(SALE);

pub(crate) const STAFF: Actor = Actor::User { id: UserId::new(900), role: Role::Operator };
pub(crate) const SUPPORT: Actor = Actor::User { id: UserId::new(901), role: Role::Support };
pub(crate) const ADMIN: Actor = Actor::User { id: UserId::new(902), role: Role::Admin };

pub(crate) const fn customer(number: u128) -> Actor {
    Actor::User { id: UserId::new(number), role: Role::Customer }
}

pub(crate) const fn oid(number: u128) -> OrderId {
    OrderId::new(number)
}

pub(crate) fn won(amount: i64) -> Money {
    Money { amount, currency: Currency::new("KRW").unwrap() }
}

pub(crate) fn key(name: u8, body: u8) -> ReceiptKey {
    ReceiptKey { scope: ReceiptScope([name; 32]), fingerprint: [body; 32] }
}

pub(crate) fn order_of(id: u128, lines: &[(PoolId, u32)]) -> Action {
    let lines = lines
        .iter()
        .map(|(target, quantity)| RequestedLine { target: *target, quantity: *quantity });
    Action::OrderCreate(OrderCreate {
        id: oid(id),
        lines: lines.collect(),
        address: Some(ShipTo::Sent(Sealed(vec![7; 40]))),
        expected_total: None,
        pass: Pass::default(),
    })
}

/// Builds an order that staff place for a customer.
pub(crate) fn order_for(customer: u128, id: u128, lines: &[(PoolId, u32)]) -> Action {
    let Action::OrderCreate(order) = order_of(id, lines) else { panic!("an order") };
    Action::OrderCreateFor(OrderCreateFor { customer: UserId::new(customer), order })
}

/// Builds the command that reenters an order that was lost in a restore.
pub(crate) fn lost_order(customer: u128, id: u128, lines: &[(PoolId, u32)]) -> Action {
    let Action::OrderCreateFor(create) = order_for(customer, id, lines) else { panic!("an order") };
    Action::OrderReenter(OrderReenter { create, number: None, account: None })
}

pub(crate) const fn wish(target: PoolId, quantity: u32) -> Action {
    Action::WishlistSet(WishlistSet { target, quantity })
}

/// Builds the command with which its sender joins a waitlist as entry `id`.
pub(crate) fn join(id: u128, target: PoolId, quantity: u32) -> Action {
    let address = Some(ShipTo::Sent(Sealed(vec![7; 40])));
    Action::WaitlistJoin(WaitlistJoin {
        id: WaitlistEntryId::new(id),
        target,
        quantity,
        address,
        pass: Pass::default(),
        salt: None,
    })
}

/// Like `join`, with the pass and the salt that a node adds from feature level 2 on.
pub(crate) fn enter(id: u128, target: PoolId, quantity: u32, pass: Pass) -> Action {
    let Action::WaitlistJoin(plain) = join(id, target, quantity) else { panic!("an entry") };
    Action::WaitlistJoin(WaitlistJoin { pass, salt: Some([id.to_le_bytes()[0]; 32]), ..plain })
}

/// Builds an order for one unit of the sale, with `pass`.
pub(crate) fn order_with(id: u128, pass: Pass) -> Action {
    let Action::OrderCreate(plain) = order_of(id, &[(S, 1)]) else { panic!("an order") };
    Action::OrderCreate(OrderCreate { pass, ..plain })
}

pub(crate) const fn leave(id: u128) -> Action {
    Action::WaitlistLeave(WaitlistLeave { id: WaitlistEntryId::new(id) })
}

/// Returns master key version `number` as a node reports it, with a fake check value derived from
/// the number.
pub(crate) const fn version(number: u32) -> MasterCheck {
    MasterCheck { number, check: [number.to_be_bytes()[3]; 32] }
}

/// Returns the cluster's keys, wrapped by master key version `master`.
pub(crate) fn wrapped_by(master: u32) -> Vec<ClusterKey> {
    let key = |purpose| ClusterKey { purpose, number: 1, wrapped: Sealed(vec![5; 66]), master };
    Purpose::ALL.map(key).to_vec()
}

/// Builds the command with which `node` creates the cluster's keyring.
pub(crate) fn first_keyring(node: u64, versions: &[u32]) -> Action {
    let keys = wrapped_by(versions[0]);
    let versions = versions.iter().copied().map(version).collect();
    Action::KeyringCreate(KeyringCreate { node, versions, keys })
}

/// Builds the command that adds the next key for `purpose`, to become active after `after_ms`.
pub(crate) fn rotate(purpose: Purpose, number: u32, after_ms: i64) -> Action {
    let key = ClusterKey { purpose, number, wrapped: Sealed(vec![5; 66]), master: 1 };
    Action::ClusterKeyAdd(ClusterKeyAdd { key, after_ms })
}

/// Builds the command that moves a user's account to master key version `master` and e-mail index
/// key `email_key`.
pub(crate) fn rekey(user: u128, if_version: u64, master: u8, email_key: u8) -> Action {
    let account = RekeyedUser {
        user: UserId::new(user),
        if_version,
        data_key: Sealed([vec![1, 1, 0, 0, 0, master], vec![1; 60]].concat()),
        email: Some((email_key.into(), email(100 + email_key))),
    };
    Action::UsersRekey(UsersRekey { users: vec![account] })
}

/// An order of everything on the wishlist.
pub(crate) fn order_wishes(id: u128) -> Action {
    let address = Some(ShipTo::Sent(Sealed(vec![7; 40])));
    Action::WishlistOrder(WishlistOrder {
        id: oid(id),
        address,
        expected_total: None,
        pass: Pass::default(),
    })
}

/// Builds the command that saves an address whose fake ciphertext is `sevens` bytes of value 7.
pub(crate) fn save(id: u128, sevens: usize) -> Action {
    Action::AddressAdd(AddressAdd {
        id: AddressId::new(id),
        body: Sealed(vec![7; sevens]),
        country: None,
    })
}

pub(crate) fn change(id: u128, if_version: u64, sevens: usize, make_default: bool) -> Action {
    let id = AddressId::new(id);
    let body = Sealed(vec![7; sevens]);
    Action::AddressUpdate(AddressUpdate { id, if_version, body, make_default, country: None })
}

pub(crate) const fn discard(id: u128) -> Action {
    Action::AddressRemove(AddressRemove { id: AddressId::new(id), if_version: None })
}

/// Returns a fake keyed hash of an address. Like the fake hashes of codes and tokens, it repeats
/// one byte.
pub(crate) const fn email(number: u8) -> EmailIndex {
    EmailIndex([number; 32])
}

/// Returns a fake wrapped data key of a user.
pub(crate) fn data_key(number: u8) -> Sealed {
    Sealed(vec![number; 66])
}

pub(crate) fn account(number: u8) -> Account {
    Account {
        email_index: email(number),
        email_key: 1,
        email: Sealed(vec![2; 66]),
        profile: Sealed(vec![3; 66]),
        password: Sealed(vec![4; 66]),
        password_version: 1,
        language: Language::Korean,
    }
}

/// Builds a request to mail code `mac` to address `number`. The mail's id is `mac`.
pub(crate) fn send_code(purpose: CodePurpose, number: u8, mac: u8) -> Action {
    Action::EmailCodeRequest(EmailCodeRequest {
        purpose,
        email: email(number),
        mac: [mac; 32],
        effect: EffectId::new(mac.into()),
        letter: Sealed(vec![mac; 40]),
    })
}

pub(crate) fn confirm_code(number: u8, mac: u8, proof: u8) -> Action {
    let email = email(number);
    let mac = [mac; 32];
    let proof = [proof; 32];
    Action::EmailCodeConfirm(EmailCodeConfirm { email, mac, proof })
}

pub(crate) fn open_session(session: u8, number: u8, password_version: u32) -> Action {
    let id = SessionId::new(session.into());
    let user = UserId::new(number.into());
    Action::SessionOpen(SessionOpen {
        id,
        user,
        password_version,
        refresh_key: 1,
        rehashed: None,
        device: Device::Unknown,
    })
}

/// Changes `order` to ship to the saved address `id`.
pub(crate) fn to_saved(order: Action, id: u128) -> Action {
    let address = Some(ShipTo::Saved(AddressId::new(id)));
    match order {
        Action::OrderCreate(ask) => Action::OrderCreate(OrderCreate { address, ..ask }),
        Action::WishlistOrder(ask) => Action::WishlistOrder(WishlistOrder { address, ..ask }),
        other => panic!("not an order: {other:?}"),
    }
}

pub(crate) fn product_of(id: ProductId, stock: u64) -> ProductCreate {
    ProductCreate { price: won(PRICE), ..fixture::product(id, stock) }
}

/// Builds the command that creates a variant of the product. `size` is both its id and the value of
/// its `Size` option.
pub(crate) fn variant_of(size: u128, stock: u64) -> Action {
    let id = ProductId::new(size);
    let options = [("Size".to_owned(), size.to_string())].into();
    let sku = None;
    let price = None;
    let extra = VariantCreateExtra::default();
    Action::VariantCreate(VariantCreate { id, parent: PRODUCT, options, sku, price, stock, extra })
}

pub(crate) fn sale_of(id: SaleId, units: u64) -> SaleCreate {
    fixture::sale(id, PRODUCT, units)
}

pub(crate) const fn pause(id: SaleId) -> Action {
    Action::SalePause(SalePause { id, if_version: None })
}

pub(crate) const fn resume(id: SaleId) -> Action {
    Action::SaleResume(SaleResume { id, if_version: None })
}

pub(crate) const fn close(id: SaleId) -> Action {
    Action::SaleClose(SaleClose { id, if_version: None })
}

pub(crate) fn raise_to(to: u16) -> Action {
    Action::FeatureLevelRaise(FeatureLevelRaise {
        to,
        release: format!("0.{to}.0"),
        extra: RaiseExtra::default(),
    })
}

pub(crate) fn call_off(id: SaleId) -> Action {
    Action::SaleCallOff(SaleCallOff { id, reason: "no stock".into() })
}

pub(crate) fn message(id: u128, target: PoolId, to: Audience) -> Action {
    let id = MessageId::new(id);
    let subject = "Late".into();
    let text = "We are sorry.".into();
    Action::MessageSend(MessageSend { id, target, to, subject, text })
}

pub(crate) struct Shop {
    pub(crate) memory: Memory,
    pub(crate) now: i64,
}

impl Shop {
    /// Creates an empty shop at time 0, at the newest level. The settings are
    /// `Settings::default()`.
    pub(crate) fn empty() -> Self {
        Self::at(Level::NEWEST)
    }

    /// Creates an empty shop at this feature level.
    pub(crate) fn at(level: Level) -> Self {
        let mut shop = Self { memory: Memory::new(), now: 0 };
        for raise in fixture::raises(level) {
            shop.done(ADMIN, raise);
        }
        shop
    }

    /// Gives a customer an account.
    pub(crate) fn sign_up(&mut self, number: u8) {
        for _ in 0..Personal::STEPS_TO_SIGN_UP {
            let (actor, action) = asked(&self.memory, Personal::next(number), number.into());
            self.done(actor, action);
        }
    }

    /// A product with 10 units.
    pub(crate) fn with_product() -> Self {
        Self::empty().and_product()
    }

    /// Returns a shop whose product has 10 units, of which `units` are in an open sale.
    pub(crate) fn with_sale(units: u64) -> Self {
        Self::empty().and_sale(units)
    }

    pub(crate) fn and_product(mut self) -> Self {
        self.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 10)));
        self
    }

    pub(crate) fn and_sale(self, units: u64) -> Self {
        let mut shop = self.and_product();
        shop.sell_beside_stock(sale_of(SALE, units));
        shop
    }

    /// Creates a sale that leaves its product's general stock on sale.
    pub(crate) fn sell_beside_stock(&mut self, mut sale: SaleCreate) -> Done {
        sale.extra.sale_only = self.memory.level().has(Feature::DropDefaults).then_some(false);
        self.done(STAFF, Action::SaleCreate(sale))
    }

    /// Runs a command, and checks that every invariant holds afterwards.
    pub(crate) fn ask(&mut self, actor: Actor, action: Action) -> Step {
        self.propose(&Command::new(actor, action))
    }

    pub(crate) fn ask_with_key(&mut self, actor: Actor, key: ReceiptKey, action: Action) -> Step {
        self.propose(&Command {
            actor,
            receipt: Some(key),
            newcomer: None,
            if_version: None,
            action,
        })
    }

    pub(crate) fn propose(&mut self, command: &Command) -> Step {
        let decision = self.memory.step(command, Millis::new(self.now));
        crate::explained::assert_explained(&self.memory, &decision);
        let Ok(violations) = invariant::check(&self.memory);
        assert_eq!(violations, [], "after {command:?}");
        decision
    }

    pub(crate) fn done(&mut self, actor: Actor, action: Action) -> Done {
        match self.ask(actor, action).outcome {
            Outcome::Done(done) => done,
            Outcome::Refused(refusal) => panic!("refused: {refusal:?}"),
        }
    }

    pub(crate) fn refused(&mut self, actor: Actor, action: Action) -> Refusal {
        match self.ask(actor, action).outcome {
            Outcome::Refused(refusal) => refusal,
            Outcome::Done(done) => panic!("not refused: {done:?}"),
        }
    }

    /// The code of the refusal, or `done`.
    pub(crate) fn code(&mut self, actor: Actor, action: Action) -> &'static str {
        code(&self.ask(actor, action))
    }

    /// Customer `id` orders `quantity` units under the order id `id`.
    pub(crate) fn order(&mut self, id: u128, pool: PoolId, quantity: u32) -> Order {
        order_in(self.done(customer(id), order_of(id, &[(pool, quantity)])))
    }

    /// Returns the field and the code of the error that staff get for a command.
    pub(crate) fn invalid(&mut self, action: Action) -> String {
        match self.refused(ADMIN, action) {
            Refusal::InvalidField { pointer, code } => format!("{pointer} {code}"),
            other => panic!("not an invalid field: {other:?}"),
        }
    }

    /// Builds an update of a sale's current version, with `change` applied.
    pub(crate) fn sale_update(&self, id: SaleId, change: impl FnOnce(&mut SaleUpdate)) -> Action {
        let mut update = no_update(id, self.memory.sale(id).unwrap().row.version);
        change(&mut update);
        Action::SaleUpdate(update)
    }

    /// Builds an update of a product's current version, with `change` applied.
    pub(crate) fn product_update(
        &self,
        id: ProductId,
        change: impl FnOnce(&mut ProductUpdate),
    ) -> Action {
        let mut update = no_product_update(id, self.memory.product(id).unwrap().row.version);
        change(&mut update);
        Action::ProductUpdate(update)
    }

    pub(crate) fn cancel(&mut self, id: u128) -> Step {
        self.ask(customer(id), Action::OrderCancel(OrderCancel { id: oid(id) }))
    }

    pub(crate) fn captured(&mut self, id: u128, provider_ref: &str, amount: i64) -> Order {
        order_in(self.done(Actor::Node, captured(id, provider_ref, amount)))
    }

    pub(crate) fn pay(&mut self, id: u128) -> Order {
        let total = self.row(id).total;
        self.captured(id, "cap", total)
    }

    pub(crate) fn tick(&mut self) -> (bool, Option<Millis>) {
        match self.done(Actor::Node, Action::Tick(Tick)) {
            Done::Ticked { more, next_due } => (more, next_due),
            other => panic!("not a tick: {other:?}"),
        }
    }

    pub(crate) fn row(&self, id: u128) -> Order {
        (*self.memory.order(oid(id)).unwrap()).clone()
    }

    pub(crate) fn stock(&self, pool: PoolId) -> Balances {
        self.memory.pool(pool).unwrap().balances
    }

    /// Available, held and sold units of a pool.
    pub(crate) fn units(&self, pool: PoolId) -> [u64; 3] {
        let balances = self.stock(pool);
        [balances.available, balances.held, balances.sold]
    }

    pub(crate) fn sale(&self) -> Sale {
        (*self.memory.sale(SALE).unwrap()).clone()
    }

    /// Brings an order as far as `delivered`.
    pub(crate) fn deliver(&mut self, id: u128) {
        self.pay(id);
        self.done(
            STAFF,
            Action::OrderShip(OrderShip { id: oid(id), tracking_no: None, carrier: None }),
        );
        self.done(STAFF, Action::OrderDeliver(OrderDeliver { id: oid(id) }));
    }
}

pub(crate) fn captured(id: u128, provider_ref: &str, amount: i64) -> Action {
    let provider_ref = provider_ref.into();
    let provider = Provider::Sandbox;
    let settlement = Settlement::Captured { provider, provider_ref, amount };
    Action::PaymentSettle(PaymentSettle { order: oid(id), settlement })
}

pub(crate) fn declined(id: u128) -> Action {
    let code = "card_declined".into();
    let settlement = Settlement::Declined { attempt: 0, code, is_final: true };
    Action::PaymentSettle(PaymentSettle { order: oid(id), settlement })
}

pub(crate) fn pay_with(id: u128, provider: Provider) -> Action {
    let two_phase = provider == Provider::Stripe;
    let reference = (!two_phase).then(|| "ok".into());
    Action::PaymentSelect(PaymentSelect {
        order: oid(id),
        provider,
        two_phase,
        reference,
        extra: PaymentSelectExtra::default(),
    })
}

pub(crate) fn begin(id: u128, amount: i64) -> Action {
    Action::PaymentBegin(PaymentBegin { order: oid(id), amount, reference: None })
}

/// Builds the provider's report on a payment attempt for order `id`.
pub(crate) fn said(id: u128, settlement: Settlement) -> Action {
    Action::PaymentSettle(PaymentSettle { order: oid(id), settlement })
}

pub(crate) fn refund(id: u128, restock: bool) -> Action {
    Action::OrderRefund(OrderRefund {
        restock: (!restock).then_some(false),
        ..OrderRefund::whole(oid(id))
    })
}

/// Builds a request to reconcile one day's Stripe transactions.
pub(crate) const fn reconcile(day: u32) -> Action {
    let provider = Provider::Stripe;
    Action::ReconciliationRequest(ReconciliationRequest { day, provider })
}

/// A report without findings, begun at this time.
pub(crate) const fn reconciled(day: u32, begun_at: i64) -> Action {
    let begun_at = Millis::new(begun_at);
    let report = Report { begun_at, compared: 3, findings: Vec::new(), more: 0 };
    let provider = Provider::Stripe;
    Action::ReconciliationReport(ReconciliationReport { day, provider, report })
}

pub(crate) fn paid_outside(id: u128) -> Action {
    let settlement = Settlement::PaidOutside { reference: None };
    Action::PaymentSettle(PaymentSettle { order: oid(id), settlement })
}

pub(crate) fn order_in(done: Done) -> Order {
    match done {
        Done::Order(order) => Arc::unwrap_or_clone(order),
        other => panic!("not an order: {other:?}"),
    }
}

/// The code of the refusal, or `done`.
pub(crate) fn code(step: &Step) -> &'static str {
    outcome_code(&step.outcome)
}

/// Like `code`, for a decision that was not applied.
pub(crate) fn decided_code(decision: &Decision) -> &'static str {
    match &decision.answer {
        Answer::Decided(outcome) => outcome_code(outcome),
        Answer::Replayed { .. } => "replayed",
    }
}

fn outcome_code(outcome: &Outcome) -> &'static str {
    match outcome {
        Outcome::Done(_) => "done",
        Outcome::Refused(refusal) => refusal.code(),
    }
}

/// Returns the names of a step's events.
pub(crate) fn facts(step: &Step) -> Vec<&'static str> {
    step.events().iter().map(Event::name).collect()
}

/// How many of the changes write a row of this kind.
pub(crate) fn writes<R: Row>(changes: &[Change]) -> usize {
    changes.iter().filter(|change| change.table == R::TABLE && change.after.is_some()).count()
}

/// The entry of the journal that the changes add.
pub(crate) fn entry(changes: &[Change]) -> Option<&Journal> {
    let mut added = changes.iter().filter(|change| change.before.is_none());
    added.find_map(|change| Journal::from_any(change.after.as_ref()?)).map(|row| &**row)
}

/// A view that records every read.
pub(crate) struct Counting<'a> {
    rows: &'a Memory,
    pub(crate) reads: RefCell<Vec<String>>,
}

impl<'a> Counting<'a> {
    pub(crate) fn new(rows: &'a Memory) -> Self {
        Self { rows, reads: RefCell::default() }
    }

    fn note(&self, table: TableId, keys: &str) {
        let tables = TABLES.iter().map(|it| (it.table, it.name));
        let mut names = tables.chain(INDEXES.iter().map(|it| (it.table, it.name)));
        let (_, name) = names.find(|(id, _)| *id == table).unwrap();
        self.reads.borrow_mut().push(format!("{name} {keys}"));
    }
}

impl RowSource for Counting<'_> {
    fn any_row(&self, table: TableId, key: &Key) -> Option<AnyRow> {
        self.note(table, &format!("{key:?}"));
        self.rows.any_row(table, key)
    }

    fn index_keys(
        &self,
        index: TableId,
        range: RangeInclusive<Key>,
        limit: usize,
        sink: KeySink<'_>,
    ) {
        self.note(index, &format!("{range:?}"));
        self.rows.index_keys(index, range, limit, sink);
    }

    fn any_rows(&self, table: TableId, first: Key, limit: usize) -> Vec<AnyRow> {
        self.note(table, &format!("{first:?}.."));
        self.rows.any_rows(table, first, limit)
    }
}
