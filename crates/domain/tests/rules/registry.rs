//! The registry: the assumptions that storage makes about tables, indexes and their keys.

use std::collections::BTreeSet;
use std::sync::Arc;

use firstcome_domain::ImageId;
use firstcome_domain::ProductId;
use firstcome_domain::WaitlistEntryId;
use firstcome_domain::access_code::row::KeptUse;
use firstcome_domain::command::ProductCreate;
use firstcome_domain::command::ShipTo;
use firstcome_domain::command::WaitlistJoin;
use firstcome_domain::command::*;
use firstcome_domain::effect::row::{Effect, Mail, Notice, OrderNotice, Work};
use firstcome_domain::email_code::CodePurpose;
use firstcome_domain::extension::ExtensionLength;
use firstcome_domain::journal::row::Retention;
use firstcome_domain::kernel::identity::LimitBy;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::kernel::key::Key;
use firstcome_domain::kernel::row::{IndexDef, IndexKind, LiveRows, TableId};
use firstcome_domain::mailing::Audience;
use firstcome_domain::mailing::row::{MailingQuota, Recipient};
use firstcome_domain::order::{Order, Status};
use firstcome_domain::order_archive::{ArchiveFile, ArchivedOrder, CarryForward, FileId};
use firstcome_domain::payment::facts::DisputeStatus;
use firstcome_domain::payment::row::Payment;
use firstcome_domain::person::row::PersonCharge;
use firstcome_domain::product::ProductExtra;
use firstcome_domain::product::ProductImage;
use firstcome_domain::registry::{
    AnyRow, Declared, INDEXES, KindVisitor, TABLES, TableDef, index_rows, visit_kind,
};
use firstcome_domain::sale::Admission;
use firstcome_domain::settings::{Settings, SettingsExtra};
use firstcome_domain::shop::{FormerSeller, Pages, Profile};
use firstcome_domain::stock::PoolId;
use firstcome_domain::test_clock::TestClock;
use firstcome_domain::throttle::Device;
use firstcome_domain::user::row::{User, UserExtra, UserStatus};
use firstcome_domain::value::{Revision, RowStamp, Sealed, Stamp};
use firstcome_domain::waitlist::pace::Pace;
use firstcome_domain::waitlist::row::ReservingEntry;
use firstcome_domain::waitlist::row::UnitsWait;
use firstcome_domain::{
    ApiKeyId, EffectId, MessageId, Millis, SaleId, SessionId, UserId, WebhookId,
};
use firstcome_testing::fixture;
use firstcome_testing::memory::Memory;

use crate::payment_facts::{disputed, report};
use crate::shop::*;

/// The lowest table id that an index may have.
const FIRST_INDEX: TableId = TableId(1000);

/// A state with rows of every kind, and in every index.
fn one_of_each() -> Memory {
    let mut shop = Shop::with_sale(5);
    let later = SaleCreate { opens_at: Millis::new(MINUTE), ..sale_of(SaleId::new(2), 1) };
    shop.sell_beside_stock(later);
    shop.ask_with_key(customer(71), key(1, 1), order_of(81, &[(S, 1), (P, 1)]));
    shop.order(82, S, 1);
    shop.pay(82);
    shop.order(83, S, 1);
    shop.cancel(83);
    shop.done(customer(83), wish(S, 1));
    shop.done(customer(83), wish(P, 2));
    shop.done(customer(83), save(1, 3));
    shop.done(customer(83), save(2, 3));
    let line = SaleCreate { waitlist: true, ..sale_of(SaleId::new(3), 0) };
    shop.sell_beside_stock(line);
    shop.done(customer(84), join(1, PoolId::Sale(SaleId::new(3)), 1));
    shop.done(customer(85), join(2, PoolId::Sale(SaleId::new(3)), 1));
    shop.done(customer(85), leave(2));
    let id = WaitlistEntryId::new(7);
    let target = PoolId::Sale(SaleId::new(3));
    let address = Some(ShipTo::Sent(Sealed(vec![1])));
    shop.done(
        customer(87),
        Action::WaitlistJoin(WaitlistJoin {
            id,
            target,
            quantity: 1,
            address,
            pass: Pass::default(),
            salt: None,
        }),
    );
    let more = ExtensionLength::Add(1_000);
    let longer = OrderExtend { target: ExtensionTarget::Sale(SALE), more };
    shop.done(STAFF, Action::OrderExtend(longer));
    let settings = Settings::default();
    shop.done(ADMIN, Action::SettingsUpdate(SettingsUpdate { if_version: 0, settings }));
    let row = RowStamp::first(Stamp { revision: Revision::new(50), now: Millis::new(0) });
    let pages = Pages { terms: Some("Terms".into()), ..Pages::default() };
    let profile = Profile { pages, ..Profile::default() };
    shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
    let id = ImageId::new(1);
    shop.done(ADMIN, Action::ImageChunkPut(fixture::image_chunk(id)));
    shop.done(ADMIN, Action::ImageAdd(fixture::image(id)));
    shop.done(ADMIN, Action::ImageChunkPut(fixture::image_chunk(ImageId::new(2))));
    let images = vec![ProductImage { id, alt: None }];
    let extra = ProductExtra { sku: Some("RUN".into()), images, ..ProductExtra::default() };
    let named = ProductCreate { extra, ..fixture::product(ProductId::new(77), 0) };
    shop.done(ADMIN, Action::ProductCreate(named));
    let drawn = SaleId::new(4);
    let limit_by = Some(LimitBy { mailbox: false, claim: true });
    let admission = Admission { limit_by, ..fixture::local_draw() };
    let sale = SaleCreate { admission, opens_at: Millis::new(1), ..sale_of(drawn, 1) };
    shop.sell_beside_stock(sale);
    shop.done(STAFF, Action::AccessCodesAdd(fixture::access_code(drawn, 1)));
    let pass = Pass { access_code: None, claim: Some([1; 16]) };
    shop.done(customer(88), enter(8, PoolId::Sale(drawn), 1, pass));
    shop.now = 1;
    shop.tick();
    shop.memory.put(PersonCharge { sale: drawn, order: oid(1), identities: vec![[1; 16]] });
    shop.memory.put(Pace { sale: drawn, next_us: 1, line: drawn });
    shop.order(86, S, 1);
    shop.done(Actor::Node, report(86, disputed(DisputeStatus::Open)));
    shop.cancel(86);
    shop.done(Actor::Node, first_keyring(1, &[1, 2]));
    shop.memory.put(Retention { row, ..Retention::default() });
    shop.memory.put(TestClock { ahead_ms: 1, row });
    shop.done(
        ADMIN,
        Action::AdminBootstrap(AdminBootstrap {
            id: UserId::new(1),
            data_key: data_key(1),
            account: account(1),
            mailbox: None,
        }),
    );
    shop.done(Actor::Anyone, open_session(1, 1, 1));
    shop.done(ADMIN, Action::ClockAdvance(ClockAdvance { by_ms: 1 }));
    shop.done(ADMIN, reconcile(0));
    shop.done(ADMIN, Action::EffectsHold(EffectsHold { source: RestoreSource::Backup }));
    let issue = SessionIssue { id: SessionId::new(9), user: UserId::new(83), life_ms: 1 };
    shop.done(ADMIN, Action::SessionIssue(issue));
    shop.done(
        ADMIN,
        Action::ApiKeyCreate(ApiKeyCreate {
            id: ApiKeyId::new(1),
            owner: UserId::new(1),
            name: "web shop".into(),
            secret: [5; 32],
            scopes: Scopes::default().with(Permission::OrdersRead),
            networks: Vec::new(),
            life_ms: DAY,
        }),
    );
    shop.done(
        ADMIN,
        Action::WebhookCreate(WebhookCreate {
            id: WebhookId::new(1),
            url: "https://shop.example/hook".into(),
            events: Vec::new(),
            secret: Sealed(vec![1; 60]),
        }),
    );
    for address in [2, 3] {
        shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, address, address));
    }
    shop.done(
        Actor::Anyone,
        Action::LoginFail(LoginFail { email: email(4), device: Device::Unknown }),
    );
    let attempt = Attempt::Failed { code: "smtp_refused".into() };
    let report = EffectReport { id: EffectId::new(2), attempts: 0, attempt };
    shop.done(Actor::Node, Action::EffectReport(report));
    add_rows_of_level_3(&mut shop);
    shop.memory.put(ArchiveFile {
        id: FileId::of(1, b"rows"),
        orders: 1,
        placed: None,
        movements: 0,
        ledger_until: Revision::new(0),
        stamp: row.created,
    });
    shop.memory.put(ArchivedOrder {
        id: oid(1),
        customer: UserId::new(1),
        file: 1,
        counted: Vec::new(),
        number: Some((Revision::new(2), 0)),
    });
    shop.memory.put(CarryForward { pool: P, opening: shop.stock(P), sold: 0 });
    shop.memory
}

fn add_rows_of_level_3(shop: &mut Shop) {
    shop.done(STAFF, message(1, S, Audience::All));
    let mut order = shop.row(82);
    order.lines[0].extra.is_from_exchange = true;
    (order.extra.is_reopened, order.extra.is_label_outdated) = (true, true);
    let memory = &mut shop.memory;
    let until = Millis::new(1);
    memory.put(order);
    let mailing = MessageId::new(1);
    let user = UserId::new(1);
    let since = Revision::new(1);
    memory.put(Recipient { mailing, user, since });
    memory.put(MailingQuota::default());
    memory.put(SettingsExtra::default());
    memory.put(FormerSeller { until, seller: Profile::default().seller });
    memory.put(UnitsWait { sale: SALE, until });
    memory.put(KeptUse { sale: SALE, holder: [1; 16], uses: 1 });
    let (outcome, place, early, removed, removal) = firstcome_testing::samples::report_rows();
    memory.put(outcome);
    memory.put(place);
    memory.put(early);
    memory.put(removed);
    memory.put(ReservingEntry { entry: removal.entry });
    memory.put(removal);
    let (revenue, small) = firstcome_testing::samples::shop_rows();
    memory.put(revenue);
    memory.put(small);
    memory.put(firstcome_testing::samples::incidents());
    let (connection, invitations, acme) = firstcome_testing::samples::host_rows();
    memory.put(connection);
    memory.put(invitations);
    memory.put(acme);
    let (alarm_mails, restore_purpose) = firstcome_testing::samples::level_5_rows();
    memory.put(alarm_mails);
    memory.put(restore_purpose);
    let (image_sizes, buyer_mails) = firstcome_testing::samples::crowd_rows();
    memory.put(image_sizes);
    memory.put(buyer_mails);
    memory.put(firstcome_testing::samples::shop_names());
    memory.put(firstcome_testing::samples::closed_places());
    let (zone, tax_sums, digest) = firstcome_testing::samples::order_desk_rows();
    memory.put(zone);
    memory.put(tax_sums);
    memory.put(digest);
    let (booked, list) = firstcome_testing::samples::reminder_rows();
    memory.put(booked);
    memory.put(list);
    memory.put(firstcome_testing::samples::issued_codes());
    let (labels, reminder, transaction) = firstcome_testing::samples::order_rows();
    memory.put(labels);
    memory.put(reminder);
    memory.put(transaction);
    memory.put(firstcome_testing::samples::draw_acts());
    let (point, stale, key_copy) = firstcome_testing::samples::level_6_rows();
    memory.put(point);
    memory.put(stale);
    memory.put(key_copy);
    let order = memory.orders().next().unwrap().clone();
    let mut awaited = Order { id: oid(83), status: Status::PaymentPending, ..order.clone() };
    (awaited.pay_by, awaited.extra.is_transfer_asked) = (Some(until), true);
    awaited.payment = Payment::default();
    memory.put(awaited);
    let mut waiting = Order { id: oid(84), status: Status::Shipping, ..order.clone() };
    (waiting.lines[0].extra.no_shipping, waiting.lines[0].extra.needs_handover) = (true, true);
    memory.put(waiting);
    let notice =
        Notice::OrderChanged { order: order.id, change: OrderNotice::CancellationRequested };
    let mail = memory.all::<Effect>().next().unwrap().clone();
    let work = Work::Mail(Mail::Notice { user, notice });
    memory.put(Effect { id: EffectId::new(83), work, failed: false, ..mail });
    let (mailed, entry, promises) = firstcome_testing::samples::level_6_order_rows(order);
    memory.put(mailed);
    memory.put(entry);
    memory.put(promises);
    memory.put(firstcome_testing::samples::extension_walk());
    memory.put(firstcome_testing::samples::kept_number());
    let (reopening, lost_payment) = firstcome_testing::samples::level_7_rows();
    memory.put(reopening);
    memory.put(lost_payment);
    let (turns, ended_place) = firstcome_testing::samples::level_7_line_rows();
    memory.put(turns);
    memory.put(firstcome_testing::samples::statement_line());
    let (request, list, pick_up) = firstcome_testing::samples::next_drop_rows();
    memory.put(request);
    memory.put(list);
    memory.put(pick_up);
    memory.put(firstcome_domain::payment::ways::PaymentWays::default());
    let extra = UserExtra { mailbox: Some([1; 16]), ..UserExtra::default() };
    memory.put(User { status: UserStatus::Blocked, extra, ..User::unknown(UserId::new(77)) });
    memory.put(ended_place);
}

/// Every row of one table.
pub(crate) struct RowsOf<'a>(pub(crate) &'a Memory);

impl KindVisitor for RowsOf<'_> {
    type Output = Vec<AnyRow>;

    fn kind<R: Declared>(self) -> Vec<AnyRow> {
        self.0.all::<R>().map(|row| R::into_any(Arc::new(row.clone()))).collect()
    }
}

fn rows_of(memory: &Memory, table: &TableDef) -> Vec<AnyRow> {
    visit_kind(table.table, RowsOf(memory)).unwrap()
}

fn index(table: TableId) -> &'static IndexDef {
    INDEXES.iter().find(|index| index.table == table).expect("each index is in the list")
}

#[test]
fn ids_and_names_of_tables_are_unique_and_indexes_start_at_1000() {
    let tables = || TABLES.iter().map(|table| (table.table, table.name));
    let indexes = || INDEXES.iter().map(|index| (index.table, index.name));
    let ids: BTreeSet<_> = tables().chain(indexes()).map(|(id, _)| id).collect();
    let names: BTreeSet<_> = tables().chain(indexes()).map(|(_, name)| name).collect();
    let count = TABLES.len() + INDEXES.len();
    assert_eq!((ids.len(), names.len()), (count, count));
    assert!(tables().all(|(id, _)| id < FIRST_INDEX) && tables().is_sorted());
    assert!(indexes().all(|(id, _)| id >= FIRST_INDEX) && indexes().is_sorted());
}

#[test]
fn every_table_and_index_key_has_its_declared_length_in_bytes() {
    let memory = one_of_each();
    let mut met = BTreeSet::new();
    for table in TABLES {
        let rows = rows_of(&memory, table);
        assert!(!rows.is_empty(), "no row of {}", table.name);
        for row in rows {
            assert_eq!(row.key().as_slice().len(), table.key_bytes, "{}", table.name);
            for entry in row.index_rows() {
                let index = index(entry.table);
                assert_eq!(entry.key.as_slice().len(), index.key_bytes, "{}", index.name);
                met.insert(index.name);
            }
        }
    }
    let never: Vec<_> =
        INDEXES.iter().map(|index| index.name).filter(|name| !met.contains(name)).collect();
    assert!(never.is_empty(), "no row was in {never:?}");
}

#[test]
fn append_only_index_keys_have_the_creation_revision_directly_after_the_indexed_value() {
    let memory = one_of_each();
    let mut met = BTreeSet::new();
    for row in TABLES.iter().flat_map(|table| rows_of(&memory, table)) {
        let born = match &row {
            AnyRow::Journal(entry) => entry.stamp.revision,
            AnyRow::AuditEntry(entry) => entry.stamp.revision,
            AnyRow::Extension(row) => row.stamp.revision,
            other => other.stamp().unwrap_or_default().created.revision,
        };
        for entry in row.index_rows() {
            let index = index(entry.table);
            if let IndexKind::Appended { term_bytes } = index.kind {
                let revision = entry.key.as_slice().get(term_bytes..term_bytes + 8);
                assert_eq!(revision, Some(&born.get().to_be_bytes()[..]), "{}", index.name);
                met.insert(index.table);
            }
        }
    }
    let appended =
        INDEXES.iter().filter(|index| matches!(index.kind, IndexKind::Appended { .. })).count();
    assert_eq!(met.len(), appended);
}

/// Checks that each typed row agrees with its type-erased form.
struct Compare<'a>(&'a Memory);

impl KindVisitor for Compare<'_> {
    type Output = ();

    fn kind<R: Declared>(self) {
        for row in self.0.all::<R>() {
            let any = R::into_any(Arc::new(row.clone()));
            assert_eq!(any.table(), R::TABLE);
            assert_eq!(any.key(), Key::of(&row.key()));
            assert_eq!(any.key().decode::<R::Key>(), Some(row.key()));
            assert_eq!((any.stamp(), any.due_at()), (row.stamp(), row.due_at()));
            assert_eq!(any.index_rows(), index_rows(row));
            assert_eq!(R::from_any(&any).map(|row| &**row), Some(row));
            let of_others = TABLES.iter().filter(|table| table.table != R::TABLE);
            for other in of_others.flat_map(|table| rows_of(self.0, table)) {
                assert_eq!(R::from_any(&other), None, "{other:?} is no row of {}", R::NAME);
            }
        }
    }
}

#[test]
fn converting_a_row_to_the_anyrow_enum_keeps_its_key_stamp_and_indexes() {
    let memory = one_of_each();
    for table in TABLES {
        assert_eq!(visit_kind(table.table, Compare(&memory)), Some(()));
    }
}

#[test]
fn looking_up_an_unregistered_table_id_returns_none() {
    let memory = Memory::new();
    let known: BTreeSet<_> = TABLES.iter().map(|table| table.table).collect();
    for table in (0..=u16::MAX).map(TableId).filter(|table| !known.contains(table)) {
        assert_eq!(visit_kind(table, RowsOf(&memory)), None);
    }
}

/// Startup reads only the rows that `table.live` selects to build the in-memory indexes.
#[test]
fn startup_reads_every_row_that_belongs_to_an_in_memory_index() {
    let memory = one_of_each();
    for table in TABLES {
        for row in rows_of(&memory, table) {
            let entries = row.index_rows();
            let is_live = entries.iter().any(|entry| index(entry.table).kind == IndexKind::Live);
            let is_read = match table.live {
                LiveRows::None => false,
                LiveRows::All | LiveRows::From(_) => true,
                LiveRows::Listed(indexes) => entries.iter().any(|entry| {
                    indexes.contains(&entry.table)
                        && entry.key.as_slice().ends_with(row.key().as_slice())
                }),
            };
            assert!(is_read || !is_live, "a start does not read {row:?}");
        }
    }
}
