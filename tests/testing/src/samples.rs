//! Sample commands of every kind, and sample values. Adjacent fields have different values, so that
//! swapping two fields changes the encoded bytes.
//!
//! Storage's golden files record each sample's bytes by its position in a list, so the lists of
//! released feature levels must not change. Add a new command to the list for its level, which
//! [`all_actions`] includes.

#![allow(missing_docs, reason = "a sample is named after its type")]
#![allow(clippy::wildcard_imports, reason = "every command is used")]

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use firstcome_domain::BuyerText;
use firstcome_domain::acme::{Acme, AcmeAccount, AcmeCertificate};
use firstcome_domain::alarm::{AlarmMails, AlarmText, MailedAlarm};
use firstcome_domain::api_key::Network;
use firstcome_domain::command::*;
use firstcome_domain::command::{OrdersExport, SignInExtra, SlipPrint, StaffNoteSet};
use firstcome_domain::connection::{Connection, Service};
use firstcome_domain::digest::{Digest, Waiting};
use firstcome_domain::draw::report::act::{Act, ActKind, DrawActs};
use firstcome_domain::draw::report::row::{
    ClosedPlaces, DrawPlace, DrawReport, DrawTerms, EarlyStatus, PlaceStatus, RemovedAhead,
    ReportState, Term, TermsChange, Units,
};
use firstcome_domain::effect::row::BuyerMails;
use firstcome_domain::effect::row::MailedOrder;
use firstcome_domain::email_code::CodePurpose;
use firstcome_domain::email_code::issued::{IssuedCode, IssuedCodes};
use firstcome_domain::email_code::row::Sends;
use firstcome_domain::event::EventPosition;
use firstcome_domain::extension::{ExtensionLength, ExtensionWalk};
use firstcome_domain::id::{
    AddressId, ApiKeyId, EffectId, EventId, ImageId, MessageId, OrderId, ProductId, RefundId,
    SaleId, SessionId, UserId, WaitlistEntryId, WebhookId,
};
use firstcome_domain::image::row::{ChunkBytes, ImageChunk, ImageFormat, SmallImage};
use firstcome_domain::image::sizes::{ImageSizes, Size, SizeFile};
use firstcome_domain::invitation::{Invitation, Invitations, JoiningHost};
use firstcome_domain::kernel::date::Date;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::keyring::row::KeyCopy;
use firstcome_domain::keyring::{ClusterKey, Purpose};
use firstcome_domain::label::{LabelScope, Labels};
use firstcome_domain::mailing::Audience;
use firstcome_domain::order::number::{KeptNumber, OrderNumber};
use firstcome_domain::order::statement::{CancellationRequest, Verdict};
use firstcome_domain::order::{Order, OrderExtra};
use firstcome_domain::order_archive::FileId;
use firstcome_domain::payment::facts::{
    Charge, ChargeRefund, Dispute, DisputeStatus, RefundStatus, Review, Unpayable,
};
use firstcome_domain::payment::incident::Incidents;
use firstcome_domain::payment::link::{ExternalOrderState, LinkAttempt, LinkCall, LinkState};
use firstcome_domain::payment::reminder::Reminder;
use firstcome_domain::payment::row::Grace;
use firstcome_domain::payment::statement::{self, StatementRecord};
use firstcome_domain::payment::statement_line::StatementLine;
use firstcome_domain::payment::{Call, Provider};
use firstcome_domain::product::command::PriceScope;
use firstcome_domain::product::{Options, ProductExtra, ProductImage};
use firstcome_domain::reconciliation::{Difference, Finding, Report};
use firstcome_domain::reminder::request::{NextDropList, NextDropRequest};
use firstcome_domain::reminder::{ReminderList, SaleReminder};
use firstcome_domain::restore::{
    LostPayment, Reopening, ReopeningStage, RestorePoint, RestorePurpose, StaleData,
};
use firstcome_domain::revenue::tax_sums::{TaxGroup, TaxLine, TaxSums};
use firstcome_domain::revenue::transaction::{Transaction, TransactionKind};
use firstcome_domain::revenue::{Revenue, Sums};
use firstcome_domain::sale::{Admission, AdmissionChanges, Disclosure};
use firstcome_domain::second_factor::Credentials;
use firstcome_domain::settings::{Settings, SettingsExtra};
use firstcome_domain::shop::former_pick_up::FormerPickUp;
use firstcome_domain::shop::terms::FormerPromises;
use firstcome_domain::shop::zone::ZoneOffsets;
use firstcome_domain::shop::{Pages, Profile, Seller, ShippingRule};
use firstcome_domain::shop_name::{
    ChangeKind, ListedName, NameFault, ReachedAddress, RecordedChange, ShopNames,
};
use firstcome_domain::stock::PoolId;
use firstcome_domain::throttle::Device;
use firstcome_domain::user;
use firstcome_domain::value::{
    CountryCode, Currency, EmailIndex, Language, Millis, Money, Revision, RowStamp, Sealed, Stamp,
};
use firstcome_domain::waitlist::row::EntryRemoval;
use firstcome_domain::waitlist::row::ShortHoldEntry;
use firstcome_domain::waitlist::row::{ServedEntry, UnpaidTurns};
use firstcome_domain::webhook::Delivery;

use crate::fixture;

pub const PRODUCT: ProductId = ProductId::new(0x0192_f0c1_2345_7abc_8def_0123_4567_89ab);
pub const SALE: SaleId = SaleId::new(0x0192_f0c1_2345_7abc_8def_0123_4567_89ac);
pub const ENTRY: WaitlistEntryId = WaitlistEntryId::new(0x0192_f0c1_2345_7abc_8def_0123_4567_89b9);
pub const ORDER: OrderId = OrderId::new(0x0192_f0c1_2345_7abc_8def_0123_4567_89ad);
pub const ADDRESS: AddressId = AddressId::new(0x0192_f0c1_2345_7abc_8def_0123_4567_89af);
pub const USER: UserId = UserId::new(0x0192_f0c1_2345_7abc_8def_0123_4567_89ae);
pub const SESSION: SessionId = SessionId::new(0x0192_f0c1_2345_7abc_8def_0123_4567_89b0);
pub const EFFECT: EffectId = EffectId::new(0x0192_f0c1_2345_7abc_8def_0123_4567_89b1);
pub const API_KEY: ApiKeyId = ApiKeyId::new(0x0192_f0c1_2345_7abc_8def_0123_4567_89b2);
pub const WEBHOOK: WebhookId = WebhookId::new(0x0192_f0c1_2345_7abc_8def_0123_4567_89ba);
pub const EMAIL: EmailIndex = EmailIndex([9; 32]);

pub fn money(amount: i64) -> Money {
    Money { amount, currency: Currency::new("KRW").expect("three capitals") }
}

pub const fn place(revision: u64) -> EventPosition {
    EventPosition { revision: Revision::new(revision), offset: 2 }
}

pub fn delivery() -> Delivery {
    Delivery {
        event: EventId::new(0x0192_f0c1_2345_7abc_8def_0123_4567_89bb),
        place: place(301),
        at: Millis::new(48),
        took_ms: 49,
        status: Some(503),
        code: Some("status".into()),
    }
}

pub fn books() -> Report {
    let finding = Finding {
        difference: Difference::RefundedThere,
        provider_ref: "pi_1".into(),
        payment: ORDER.payment(),
        there: Some(Money { amount: 0, currency: Currency::new("EUR").expect("three capitals") }),
    };
    Report { begun_at: Millis::new(53), compared: 300, findings: vec![finding], more: 2 }
}

pub fn account() -> user::Account {
    user::Account {
        email_index: EMAIL,
        email_key: 300,
        email: Sealed(vec![11; 40]),
        profile: Sealed(vec![12; 50]),
        password: Sealed(vec![13; 100]),
        password_version: 300,
        language: Language::Korean,
    }
}

/// Each permission keeps its bit forever, because scopes are stored as a bit set.
pub fn scopes() -> Scopes {
    Scopes::default().with(Permission::OrdersCreate).with(Permission::OrdersRead)
}

pub fn networks() -> Vec<Network> {
    let v4 = Network { address: IpAddr::V4(Ipv4Addr::new(203, 0, 113, 0)), prefix: 24 };
    vec![v4, Network { address: IpAddr::V6(Ipv6Addr::LOCALHOST), prefix: 128 }]
}

pub fn cluster_keys(master: u32) -> Vec<ClusterKey> {
    let key = |purpose| ClusterKey { purpose, number: 5, wrapped: Sealed(vec![6; 66]), master };
    Purpose::ALL.map(key).to_vec()
}

/// The commands of level 1.
pub fn actions() -> Vec<Action> {
    let id = SALE;
    let if_version = Some(4);
    let settle = |settlement| Action::PaymentSettle(PaymentSettle { order: ORDER, settlement });
    let resolve = |resolution| {
        let reason = Sealed(vec![4; 40]);
        Action::PaymentResolve(PaymentResolve { order: ORDER, resolution, reason })
    };
    let mut actions = vec![
        Action::ProductCreate(ProductCreate {
            id: PRODUCT,
            name: "thing".into(),
            description: None,
            image_url: Some("https://example.org/a.png".into()),
            no_shipping: false,
            price: money(5),
            stock: 300,
            waitlist: true,
            extra: ProductExtra::default(),
        }),
        Action::ProductUpdate(ProductUpdate {
            id: PRODUCT,
            if_version: 2,
            name: Some("other".into()),
            description: Some(None),
            image_url: None,
            no_shipping: Some(true),
            price: Some(money(6)),
            waitlist: Some(false),
            extra: ProductChanges::default(),
        }),
        Action::ProductSetStatus(ProductSetStatus {
            id: PRODUCT,
            if_version: 2,
            discontinued: true,
        }),
        Action::StockAdjust(StockAdjust {
            pool: PoolId::Product(PRODUCT),
            adjustment: Adjustment::Unscrap,
            quantity: 1_000_000_000,
            note: Some("found".into()),
        }),
        Action::SaleCreate(SaleCreate {
            id: SALE,
            product: PRODUCT,
            title: "drop".into(),
            units: 10,
            price: Some(money(4)),
            opens_at: Millis::new(100),
            closes_at: Some(Millis::new(200)),
            per_customer_limit: 1,
            pay_within_ms: None,
            disclosure: Disclosure::Bucketed,
            waitlist: true,
            allow_past: true,
            variants: Vec::new(),
            admission: Admission::default(),
            extra: SaleCreateExtra::default(),
        }),
        Action::SaleUpdate(SaleUpdate {
            id: SALE,
            if_version: 3,
            title: None,
            price: Some(money(3)),
            opens_at: Some(Millis::new(101)),
            closes_at: Some(None),
            per_customer_limit: Some(2),
            pay_within_ms: Some(Some(60_000)),
            disclosure: Some(Disclosure::Exact),
            waitlist: None,
            admission: AdmissionChanges::default(),
            extra: SaleUpdateExtra::default(),
        }),
        Action::SaleAllot(SaleAllot {
            id: SALE,
            allotment: Allotment::Down,
            quantity: 8,
            note: None,
        }),
        Action::SalePause(SalePause { id, if_version }),
        Action::SaleResume(SaleResume { id, if_version }),
        Action::SaleClose(SaleClose { id, if_version }),
        Action::OrderCreate(OrderCreate {
            id: ORDER,
            lines: vec![RequestedLine { target: PoolId::Sale(SALE), quantity: 100 }],
            address: Some(ShipTo::Sent(Sealed(vec![3; 40]))),
            expected_total: Some(money(700)),
            pass: Pass::default(),
        }),
        Action::OrderCancel(OrderCancel { id: ORDER }),
        Action::OrderShip(OrderShip { id: ORDER, tracking_no: Some("TR-1".into()), carrier: None }),
        Action::OrderDeliver(OrderDeliver { id: ORDER }),
        Action::OrderConfirm(OrderConfirm { id: ORDER }),
        Action::OrderReturn(OrderReturn { id: ORDER }),
        Action::ReturnReceive(ReturnReceive {
            id: ORDER,
            restock: true,
            extra: ReturnReceiveExtra::default(),
        }),
        settle(Settlement::PaidOutside { reference: Some("bank".into()) }),
        settle(Settlement::Captured {
            provider: Provider::Sandbox,
            provider_ref: "p-2".into(),
            amount: 9,
        }),
        settle(Settlement::Declined { attempt: 2, code: "no".into(), is_final: true }),
        settle(Settlement::Unknown { attempt: 2 }),
        settle(Settlement::Created {
            reference: "pi_1".into(),
            client_secret: Some(Sealed(vec![6; 40])),
        }),
        settle(Settlement::NoNews),
        settle(Settlement::Voided),
        settle(Settlement::Refunded { provider_ref: "p-2".into() }),
        Action::PaymentSelect(PaymentSelect {
            order: ORDER,
            provider: Provider::Toss,
            two_phase: false,
            reference: Some("key-1".into()),
            extra: PaymentSelectExtra::default(),
        }),
        Action::PaymentBegin(PaymentBegin { order: ORDER, amount: 36, reference: None }),
        Action::PaymentLook(PaymentLook { order: ORDER, reason: Some(Sealed(vec![4; 40])) }),
        resolve(Resolution::Captured { provider_ref: "p-2".into(), amount: 9 }),
        resolve(Resolution::NotCaptured),
        resolve(Resolution::Refunded),
        Action::OrderRefund(OrderRefund::whole(ORDER)),
        Action::SettingsUpdate(SettingsUpdate { if_version: 0, settings: Settings::default() }),
        Action::Tick(Tick),
        Action::FeatureLevelRaise(FeatureLevelRaise {
            to: 2,
            release: "0.2.0".into(),
            extra: RaiseExtra::default(),
        }),
        Action::WishlistSet(WishlistSet { target: PoolId::Product(PRODUCT), quantity: 99 }),
        Action::WishlistRemove(WishlistRemove { target: PoolId::Sale(SALE) }),
        Action::WishlistClear(WishlistClear),
        Action::WishlistOrder(WishlistOrder {
            id: ORDER,
            address: Some(ShipTo::Saved(ADDRESS)),
            expected_total: Some(money(800)),
            pass: Pass::default(),
        }),
        Action::AddressAdd(AddressAdd { id: ADDRESS, body: Sealed(vec![6; 20]), country: None }),
        Action::AddressUpdate(AddressUpdate {
            id: ADDRESS,
            if_version: 7,
            body: Sealed(vec![8; 10]),
            make_default: true,
            country: None,
        }),
        Action::AddressRemove(AddressRemove { id: ADDRESS, if_version: Some(9) }),
        Action::KeyringCreate(KeyringCreate {
            node: 2,
            versions: vec![MasterCheck { number: 3, check: [2; 32] }],
            keys: cluster_keys(3),
        }),
        Action::MasterVersionAdd(MasterVersionAdd {
            node: 300,
            versions: vec![MasterCheck { number: 70_000, check: [3; 32] }],
        }),
        Action::MasterVersionActivate(MasterVersionActivate {
            number: 4,
            members: vec![1, 300],
            keys: cluster_keys(4),
        }),
        Action::MasterVersionRetire(MasterVersionRetire { number: 70_000 }),
        Action::ClusterKeyAdd(ClusterKeyAdd { key: cluster_keys(3).remove(1), after_ms: 600_000 }),
        Action::ClusterKeysStep(ClusterKeysStep),
        Action::UsersRekey(UsersRekey {
            users: vec![RekeyedUser {
                user: USER,
                if_version: 7,
                data_key: Sealed(vec![11; 66]),
                email: Some((300, EMAIL)),
            }],
        }),
        Action::ClusterChange(ClusterChange { request: ClusterRequest::TransferLeader(Some(300)) }),
    ];
    actions.extend(people());
    actions
}

/// Returns samples of the commands about users, sessions and the mails to users.
fn people() -> Vec<Action> {
    let report = |attempt| Action::EffectReport(EffectReport { id: EFFECT, attempts: 3, attempt });
    vec![
        Action::EmailCodeRequest(EmailCodeRequest {
            purpose: CodePurpose::SignUp,
            email: EMAIL,
            mac: [17; 32],
            effect: EFFECT,
            letter: Sealed(vec![18; 80]),
        }),
        Action::EmailCodeConfirm(EmailCodeConfirm { email: EMAIL, mac: [19; 32], proof: [20; 32] }),
        Action::UserSignUp(UserSignUp {
            terms_version: None,
            id: USER,
            data_key: Sealed(vec![10; 66]),
            account: account(),
            proof: [21; 32],
            address: Some(AddressAdd { id: ADDRESS, body: Sealed(vec![22; 20]), country: None }),
            mailbox: None,
        }),
        Action::AdminBootstrap(AdminBootstrap {
            id: USER,
            data_key: Sealed(vec![10; 66]),
            account: account(),
            mailbox: None,
        }),
        Action::UserUpdate(UserUpdate {
            if_version: 300,
            profile: Sealed(vec![23; 30]),
            extra: UserUpdateExtra::default(),
        }),
        Action::PasswordChange(PasswordChange {
            password_version: 2,
            password: Sealed(vec![24; 100]),
            session: Some(SESSION),
        }),
        Action::PasswordReset(PasswordReset {
            user: USER,
            secret: [25; 32],
            password: Sealed(vec![26; 100]),
            extra: PasswordResetExtra::default(),
        }),
        Action::UserManage(UserManage {
            id: USER,
            if_version: 5,
            role: Some(Role::Operator),
            blocked: Some(false),
        }),
        Action::UserErase(UserErase { id: USER, if_version: Some(300) }),
        Action::SessionOpen(SessionOpen {
            id: SESSION,
            user: USER,
            password_version: 2,
            refresh_key: 300,
            rehashed: Some(Sealed(vec![18; 100])),
            device: Device::Known,
        }),
        Action::LoginFail(LoginFail { email: EMAIL, device: Device::Known }),
        Action::SessionRotate(SessionRotate { id: SESSION, generation: 300 }),
        Action::SessionClose(SessionClose { id: SESSION, user: USER }),
        Action::SessionIssue(SessionIssue { id: SESSION, user: USER, life_ms: 60_000 }),
        Action::ApiKeyCreate(ApiKeyCreate {
            id: API_KEY,
            owner: USER,
            name: "web shop".into(),
            secret: [17; 32],
            scopes: scopes(),
            networks: networks(),
            life_ms: 60_000,
        }),
        Action::ApiKeyRevoke(ApiKeyRevoke { id: API_KEY }),
        Action::OrderCreateFor(OrderCreateFor {
            customer: USER,
            order: OrderCreate {
                id: ORDER,
                lines: vec![RequestedLine { target: PoolId::Sale(SALE), quantity: 2 }],
                address: None,
                expected_total: None,
                pass: Pass::default(),
            },
        }),
        report(Attempt::Done),
        report(Attempt::Retry { wait_ms: 1_000, code: "mail_busy".into() }),
        report(Attempt::Failed { code: "mail_refused".into() }),
        Action::OrderReveal(OrderReveal { id: ORDER, reason: Sealed(vec![27; 30]) }),
        Action::UserReveal(UserReveal { id: USER, reason: Sealed(vec![28; 30]) }),
        Action::ClockAdvance(ClockAdvance { by_ms: 60_000 }),
        Action::ReconciliationRequest(ReconciliationRequest {
            day: 20_808,
            provider: Provider::Stripe,
        }),
        Action::ReconciliationReport(ReconciliationReport {
            day: 20_808,
            provider: Provider::Stripe,
            report: books(),
        }),
        Action::OrderExtend(OrderExtend {
            target: ExtensionTarget::Order(ORDER),
            more: ExtensionLength::Until(Millis::new(42)),
        }),
        Action::OutageEnd(OutageEnd { since: Millis::new(43) }),
        Action::WaitlistJoin(WaitlistJoin {
            id: ENTRY,
            target: PoolId::Sale(SALE),
            quantity: 2,
            address: Some(ShipTo::Saved(ADDRESS)),
            pass: Pass::default(),
            salt: None,
        }),
        Action::WaitlistLeave(WaitlistLeave { id: ENTRY }),
        Action::WebhookCreate(WebhookCreate {
            id: WEBHOOK,
            url: "https://shop.example/events".into(),
            events: vec!["order.paid".into()],
            secret: Sealed(vec![31; 60]),
        }),
        Action::WebhookUpdate(WebhookUpdate {
            id: WEBHOOK,
            if_version: 300,
            url: None,
            events: Some(Vec::new()),
            enabled: Some(true),
        }),
        Action::WebhookRemove(WebhookRemove { id: WEBHOOK }),
        Action::WebhookRotate(WebhookRotate {
            id: WEBHOOK,
            secret: Sealed(vec![33; 60]),
            overlap_ms: 60_000,
        }),
        Action::WebhookTest(WebhookTest { id: WEBHOOK }),
        Action::WebhookReplay(WebhookReplay { id: WEBHOOK, after: place(300) }),
        reported(RoundEnd::Fine),
        reported(RoundEnd::Failed { wait_ms: 1_000 }),
        reported(RoundEnd::Gone),
        Action::AddressExport(AddressExport {
            orders: "addresses of orders status=paid".into(),
            reason: Sealed(vec![30; 30]),
            extra: AddressExportExtra::default(),
        }),
        Action::EffectsHold(EffectsHold { source: RestoreSource::Backup }),
        Action::EffectsRelease(EffectsRelease { is_forced: true }),
        Action::ArchiveCommit(ArchiveCommit {
            file: FileId::of(1, b"rows"),
            orders: vec![(OrderId::new(1), 2)],
            journal: vec![Revision::new(3)],
        }),
    ]
}

fn reported(end: RoundEnd) -> Action {
    Action::WebhookReport(WebhookReport {
        id: WEBHOOK,
        if_version: 300,
        after: place(301),
        missed_until: Some(Revision::new(302)),
        deliveries: vec![delivery()],
        end,
    })
}

pub const REFUND: RefundId = RefundId::new(51);
pub const IMAGE: ImageId = ImageId::new(80);
pub const OTHER_PRODUCT: ProductId = ProductId::new(87);
pub const OTHER_ORDER: OrderId = OrderId::new(62);

pub fn date() -> Date {
    Date::of(Millis::new(1_800_000_000_000))
}

pub fn country() -> CountryCode {
    CountryCode::new("DE").expect("two capitals")
}

pub fn options() -> Options {
    [("Size".into(), "42".into())].into()
}

fn images() -> Vec<ProductImage> {
    vec![ProductImage { id: IMAGE, alt: Some("A shoe".into()) }]
}

pub fn product_extra() -> ProductExtra {
    ProductExtra {
        is_final_sale: true,
        ships_from: Some(date()),
        sku: Some("RUN-42".into()),
        is_draft: true,
        is_sale_only: true,
        images: images(),
        tax_basis_points: Some(700),
        variants: vec![OTHER_PRODUCT],
        parent: Some(OTHER_PRODUCT),
        options: options(),
        has_own_price: true,
        is_discontinued_alone: true,
        ..ProductExtra::default()
    }
}

pub fn dispute() -> Dispute {
    Dispute { provider_ref: "dp_1".into(), status: DisputeStatus::Lost, amount: 52 }
}

fn payment_actions() -> Vec<Action> {
    let refund = ChargeRefund {
        provider_ref: "re_1".into(),
        id: Some(REFUND),
        amount: 53,
        status: RefundStatus::Failed,
        failure_code: Some("declined".into()),
    };
    let refunds = vec![refund];
    let dispute = Some(dispute());
    let charge = Charge { provider_ref: "pi_1".into(), amount: 54, refunds, dispute };
    let news = Some(Revision::new(55));
    let charges = vec![charge];
    let reports = [
        ProviderReport::News,
        ProviderReport::Authorized { reference: "pi_2".into() },
        ProviderReport::NotAttempted { attempt: 2 },
        ProviderReport::Unpayable(Unpayable::CurrencyNotSupported),
        ProviderReport::RefundRefused { refund: REFUND, code: "charge_disputed".into() },
        ProviderReport::Charges(charges.clone()),
        ProviderReport::Checked { news, charges, is_open: true },
    ];
    let order = ORDER;
    let provider = Provider::Stripe;
    let reason = Sealed(vec![5; 3]);
    let reports =
        reports.map(|report| Action::PaymentReport(PaymentReport { order, provider, report }));
    let retry = Action::RefundRetry(RefundRetry { order, reason: reason.clone() });
    [reports.to_vec(), vec![retry, Action::PaymentReview(PaymentReview { order, reason })]].concat()
}

fn order_actions() -> Vec<Action> {
    let id = ORDER;
    let lines = vec![RequestedLine { target: PoolId::Sale(SALE), quantity: 2 }];
    let address = Some(ShipTo::Later);
    let expected_total = None;
    let restock = Some(true);
    let amount = Some(63);
    let reason = Some("scratched".into());
    let tracking_no = Some("TR-2".into());
    let carrier = Some("DHL".into());
    vec![
        Action::OrderCreate(OrderCreate {
            id,
            lines: lines.clone(),
            address,
            expected_total,
            pass: Pass::default(),
        }),
        Action::OrderAddressSet(OrderAddressSet {
            id,
            customer: USER,
            address: ShipTo::SentTo(Sealed(vec![89; 8]), country()),
            previous: Some((Sealed(vec![90; 8]), country())),
        }),
        Action::OrderShip(OrderShip { id, tracking_no, carrier }),
        Action::OrderRefund(OrderRefund { id, restock, amount, lines, reason }),
        Action::ReturnReject(ReturnReject { id, reason: "worn".into() }),
        Action::ReturnWithdraw(ReturnWithdraw { id }),
        Action::OrderReinstate(OrderReinstate {
            expired: id,
            id: OTHER_ORDER,
            extra: SupplyExtra::default(),
        }),
    ]
}

fn shop_actions() -> Vec<Action> {
    let create = ProductCreate { extra: product_extra(), ..fixture::product(PRODUCT, 64) };
    let update = |ships_from| {
        Action::ProductUpdate(ProductUpdate {
            id: PRODUCT,
            if_version: 2,
            name: None,
            description: None,
            image_url: None,
            no_shipping: None,
            price: None,
            waitlist: None,
            extra: ProductChanges {
                is_final_sale: Some(false),
                ships_from: Some(ships_from),
                sku: Some(Some("RUN-42".into())),
                is_draft: Some(true),
                is_sale_only: Some(false),
                images: Some(images()),
                tax_basis_points: Some(None),
                options: Some(options()),
                ..ProductChanges::default()
            },
        })
    };
    let settings = Settings::for_new_cluster();
    vec![
        Action::ProductCreate(create),
        update(Some(date())),
        update(None),
        Action::SettingsUpdate(SettingsUpdate { if_version: 1, settings }),
        Action::ShopUpdate(ShopUpdate { if_version: 3, profile: profile() }),
        Action::VariantCreate(VariantCreate {
            id: OTHER_PRODUCT,
            parent: PRODUCT,
            options: options(),
            sku: Some("RUN-42".into()),
            price: Some(money(91)),
            stock: 92,
            extra: VariantCreateExtra::default(),
        }),
        Action::SaleCreate(SaleCreate {
            variants: vec![(OTHER_PRODUCT, 93)],
            ..fixture::sale(SALE, PRODUCT, 0)
        }),
        Action::AddressAdd(AddressAdd {
            id: ADDRESS,
            body: Sealed(vec![94; 8]),
            country: Some(country()),
        }),
        Action::CountriesFill(CountriesFill {
            addresses: vec![((USER, ADDRESS), 95, country())],
            entries: vec![(ENTRY, 96, country())],
        }),
    ]
}

fn account_actions() -> Vec<Action> {
    vec![
        Action::EmailChangeRequest(EmailChangeRequest {
            password_version: 2,
            email: EMAIL,
            mac: [70; 32],
            effect: EFFECT,
            letter: Sealed(vec![71; 8]),
        }),
        Action::EmailChangeConfirm(EmailChangeConfirm {
            if_version: 3,
            mac: [72; 32],
            email_index: EMAIL,
            email_key: 4,
            email: Sealed(vec![73; 8]),
            effect: EFFECT,
            letter: Sealed(vec![74; 8]),
            mailbox: [9; 16],
            extra: EmailChangeExtra::default(),
        }),
    ]
}

fn image_actions() -> Vec<Action> {
    vec![
        Action::ImageChunkPut(fixture::image_chunk(IMAGE)),
        Action::ImageAdd(fixture::image(IMAGE)),
        Action::ImageRemove(ImageRemove { id: IMAGE }),
    ]
}

/// Returns at least one sample of each command.
pub fn all_actions() -> Vec<Action> {
    [
        actions(),
        level_2_actions(),
        second_factor_actions(),
        opening_actions(),
        level_3_actions(),
        level_4_actions(),
        level_5_actions(),
        level_6_actions(),
        level_7_actions(),
        level_8_actions(),
    ]
    .concat()
}

pub fn level_2_actions() -> Vec<Action> {
    let resend = vec![Action::MailResend(MailResend { id: EFFECT })];
    [resend, payment_actions(), order_actions(), shop_actions(), account_actions(), image_actions()]
        .concat()
}

pub fn profile() -> Profile {
    let text = |text: &str| Some(text.to_owned());
    Profile {
        url: text("https://shop.example"),
        name: text("Shop"),
        time_zone: text("Europe/Berlin"),
        currency: Some(money(0).currency),
        country: Some(country()),
        logo: Some(IMAGE),
        accent_color: Some([81, 82, 83]),
        seller: Seller {
            legal_name: text("Shop Ltd"),
            address: text("Street 1"),
            email: text("hello@shop.example"),
            phone: text("030 123"),
            registration: text("HRB 1"),
        },
        pages: Pages { terms: text("Terms"), privacy: text("Privacy"), returns: text("Returns") },
        shipping: vec![ShippingRule {
            countries: vec![Some(country()), None],
            fee: money(84),
            free_from: Some(85),
        }],
        tax_basis_points: Some(1900),
        ..Profile::default()
    }
}

pub fn second_factor_actions() -> Vec<Action> {
    vec![
        Action::SecondFactorBegin(SecondFactorBegin {
            user: USER,
            password_version: 2,
            secret: Sealed(vec![7; 54]),
        }),
        Action::SecondFactorConfirm(SecondFactorConfirm {
            user: USER,
            code: CheckedCode::App { secret: Revision::new(300), step: 70_000 },
            recovery_codes: vec![[8; 32]],
            session: Some(SESSION),
        }),
        Action::SecondFactorRenew(SecondFactorRenew {
            user: USER,
            password_version: 2,
            code: CheckedCode::Recovery([8; 32]),
            recovery_codes: vec![[9; 32]],
        }),
        Action::SecondFactorRemove(SecondFactorRemove {
            user: USER,
            password_version: 2,
            code: CheckedCode::Wrong,
        }),
        Action::SecondFactorReset(SecondFactorReset { user: USER }),
        Action::SecondFactorRestore(SecondFactorRestore {
            user: USER,
            credentials: Some(Credentials {
                secret: Sealed(vec![7; 54]),
                recovery_codes: vec![[9; 32]],
            }),
        }),
        Action::SessionOpenWithCode(SessionOpenWithCode {
            open: SessionOpen {
                id: SESSION,
                user: USER,
                password_version: 2,
                refresh_key: 300,
                rehashed: None,
                device: Device::Known,
            },
            code: CheckedCode::Recovery([9; 32]),
        }),
    ]
}

pub fn opening_actions() -> Vec<Action> {
    let sale = SALE;
    let local = SaleCreate { admission: fixture::local_draw(), ..fixture::sale(sale, PRODUCT, 1) };
    let pass = Pass { access_code: Some([8; 16]), claim: Some([9; 16]) };
    let target = PoolId::Sale(sale);
    let join =
        WaitlistJoin { id: ENTRY, target, quantity: 1, address: None, pass, salt: Some([1; 32]) };
    vec![
        Action::SaleCreate(local),
        Action::WaitlistJoin(join),
        Action::DrawThrow(fixture::throw(sale)),
        Action::MailboxesFill(MailboxesFill { users: vec![(USER, [7; 16])] }),
        Action::AccessCodesAdd(fixture::access_code(sale, 8)),
    ]
}

pub const MESSAGE: MessageId = MessageId::new(110);

pub fn level_3_actions() -> Vec<Action> {
    let id = MESSAGE;
    let target = PoolId::Sale(SALE);
    let cancel_until = Some(Millis::new(111));
    let subject = "Late".into();
    let text = "two\nlines".into();
    let to = PoolId::Product(OTHER_PRODUCT);
    let price = Some(money(112));
    let update = SettingsUpdate { if_version: 1, settings: Settings::for_new_cluster() };
    let extra = ProductExtra { cancel_until, ..ProductExtra::default() };
    let lines = vec![RequestedLine { target, quantity: 2 }];
    let code = SignInCode { mailbox: [1; 16], mac: [2; 32] };
    vec![
        Action::AccessCodesRevoke(AccessCodesRevoke { sale: SALE, hashes: vec![[8; 16]] }),
        Action::MessageSend(MessageSend { id, target, to: Audience::All, subject, text }),
        Action::MailingStep(MailingStep { id, per_day: Some(300) }),
        Action::SaleCallOff(SaleCallOff { id: SALE, reason: "no stock".into() }),
        Action::SaleVariantAdd(SaleVariantAdd { id: SALE, product: PRODUCT, units: 113, price }),
        Action::WaitlistLower(WaitlistLower { id: ENTRY, quantity: 3 }),
        Action::OrderCancelWithRestock(OrderCancelWithRestock { id: ORDER, restock: true }),
        Action::OrderReturnLines(OrderReturnLines { id: ORDER, lines }),
        Action::OrderExchange(OrderExchange {
            id: ORDER,
            from: target,
            to,
            quantity: 4,
            extra: SupplyExtra::default(),
        }),
        Action::SettingsExtraUpdate(SettingsExtraUpdate {
            update,
            extra: SettingsExtra {
                line_mails: true,
                code_login: true,
                show_customers: true,
                ..SettingsExtra::default()
            },
        }),
        Action::ProductCreate(ProductCreate { extra, ..fixture::product(PRODUCT, 114) }),
        Action::WaitlistRemove(WaitlistRemove { id: ENTRY, reason: "a bot".into() }),
        Action::SignInRequest(SignInRequest {
            email: EmailIndex([3; 32]),
            code,
            effect: EffectId::new(150),
            letter: Sealed(vec![4; 40]),
            extra: SignInExtra::default(),
        }),
        Action::SignIn(SignIn {
            code,
            session: SessionId::new(151),
            refresh_key: 2,
            user: USER,
            data_key: Sealed(vec![5; 66]),
            account: account(),
            terms_version: Some(3),
            extra: SignInExtra::default(),
        }),
        Action::SignInConfirm(SignInConfirm { code }),
        Action::OrdersReveal(OrdersReveal { ids: vec![ORDER], reason: Some(Sealed(vec![6; 40])) }),
        Action::ImageShrink(ImageShrink {
            id: ImageId::new(152),
            small: ImageAdd {
                id: ImageId::new(153),
                format: ImageFormat::Webp,
                bytes: 154,
                width: 155,
                height: 156,
            },
        }),
        Action::IncidentReport(incidents().0.remove(0).1),
        Action::PaymentReport(PaymentReport {
            order: ORDER,
            provider: Provider::Stripe,
            report: ProviderReport::Canceled { reference: "pi_163".into() },
        }),
    ]
}

/// Returns samples of the level 3 rows for draw outcomes and removed waitlist entries.
pub fn report_rows() -> (DrawReport, DrawPlace, EarlyStatus, RemovedAhead, EntryRemoval) {
    let sale = SALE;
    let opens_at = Millis::new(140);
    let price = money(141);
    let terms = DrawTerms { opens_at, price, per_customer_limit: 2, pay_within_ms: 142 };
    let changes = [Term::Price, Term::Limit, Term::PayWithin, Term::Shipping];
    let outcome = DrawReport {
        sale,
        product: PRODUCT,
        state: ReportState::CalledOff,
        revision: Revision::new(143),
        terms,
        changes: changes.map(|what| TermsChange { at: Millis::new(144), what, terms }).into(),
        earlier_draws: vec![SALE],
        units: Units {
            at_freeze: 9,
            added: 8,
            withdrawn: 4,
            to_the_draw: 3,
            to_others: 2,
            past_entrants: 1,
        },
        fates: [0, 0, 0, 0, 0, 0, 1],
    };
    (
        outcome,
        DrawPlace {
            sale,
            place: 0,
            quantity: 3,
            fate: PlaceStatus::RemovedByShop,
            is_blocked_by_staff: true,
        },
        EarlyStatus { sale, index: 145, quantity: 4, fate: PlaceStatus::Left },
        RemovedAhead { sale, entries: [(1, 146)].into() },
        EntryRemoval { entry: ENTRY, reason: "a bot".into() },
    )
}

/// Returns samples of the level 3 rows for revenue and thumbnails.
pub fn shop_rows() -> (Revenue, SmallImage) {
    let sums = vec![(money(0).currency, true, Sums { orders: 157, paid: 158, refunded: 159 })];
    let small = SmallImage { image: ImageId::new(160), small: ImageId::new(161) };
    (Revenue { from: Millis::new(900_000), sums }, small)
}

/// Returns a sample incident in which a payment provider rejects the shop's key.
pub fn incidents() -> Incidents {
    let report = IncidentReport {
        provider: Provider::Stripe,
        subject: "key".into(),
        code: Some("refused".into()),
    };
    Incidents(vec![(Millis::new(162), report)])
}

/// Returns samples of the level 4 rows for connections, invitations and the certificate.
pub fn host_rows() -> (Connection, Invitations, Acme) {
    let sealed = |byte| Sealed(vec![byte; 60]);
    let at = Millis::new;
    let service = Service::Toss;
    let row = RowStamp::default();
    let host = Some(JoiningHost { id: [172; 32], number: 173 });
    let invitation = Invitation { key: [174; 32], expires_at: at(175), host };
    let directory = "https://acme.example/dir".to_owned();
    let account = AcmeAccount {
        directory: directory.clone(),
        thumbprint: "t176".into(),
        sealed: sealed(177),
    };
    let name = "shop.example".into();
    let begins_at = at(178);
    let expires_at = at(179);
    let acme = Acme {
        account: Some(account),
        certificate: Some(AcmeCertificate {
            name,
            directory,
            begins_at,
            expires_at,
            sealed: sealed(180),
        }),
        next_at: at(181),
        failures: 182,
        unfinished: 183,
        problem: Some("no response".into()),
        is_paused: true,
    };
    (
        Connection { service, sealed: sealed(170), account_since: at(171), row },
        Invitations { all: vec![invitation], last_number: 184 },
        acme,
    )
}

/// Returns samples of the commands that feature level 4 added.
pub fn level_4_actions() -> Vec<Action> {
    let (Connection { service, sealed, .. }, _, Acme { account, certificate, .. }) = host_rows();
    let told = vec![USER];
    let address = "203.0.113.2:7410".into();
    let reports = [
        account.map(AcmeReport::Registered),
        Some(AcmeReport::Waiting("no address".into())),
        Some(AcmeReport::Begun),
        certificate.map(AcmeReport::Issued),
        Some(AcmeReport::Failed { problem: "no response".into(), drops_account: true }),
    ];
    let mut all = vec![
        Action::ConnectionSet(ConnectionSet {
            service,
            if_version: 185,
            sealed,
            is_new_account: true,
            told,
        }),
        Action::ConnectionRemove(ConnectionRemove { service: Service::Smtp, told: vec![USER] }),
        Action::InvitationCreate(InvitationCreate { key: [186; 32] }),
        Action::InvitationRedeem(InvitationRedeem {
            key: [187; 32],
            host: [188; 32],
            address,
            numbers_used: 189,
        }),
        Action::CertificateRenew(CertificateRenew),
        Action::CredentialsDrop(CredentialsDrop { keeps_connections: true }),
    ];
    all.extend(reports.into_iter().flatten().map(Action::AcmeReport));
    let attempt = Attempt::Sent(Millis::new(191));
    all.push(Action::EffectReport(EffectReport { id: EffectId::new(192), attempts: 193, attempt }));
    all.extend(withdrawal_actions());
    all
}

/// Returns samples of the level 4 commands for transfers, labels and withdrawals.
fn withdrawal_actions() -> Vec<Action> {
    let id = ORDER;
    let units = RequestedLine { target: PoolId::Sale(SALE), quantity: 2 };
    let mut receive = ReturnReceive { id, restock: false, extra: ReturnReceiveExtra::default() };
    receive.extra.lines.push(ReceivedLine { units, restock: true });
    let labels = order_rows().0.0.pop().map(|(_, scope)| scope);
    let message = MessageId::new(200);
    let target = units.target;
    let to = Audience::CalledOff;
    vec![
        Action::TransferRecord(TransferRecord {
            order: id,
            reference: Some("bank 201".into()),
            amount: Some(202),
            received_at: Some(Millis::new(203)),
            accept_difference: true,
            late: false,
        }),
        Action::SaleRefundRetry(SaleRefundRetry { id: SALE, reason: Some(Sealed(vec![204; 40])) }),
        Action::UserUpdate(UserUpdate {
            if_version: 215,
            profile: Sealed(vec![216; 30]),
            extra: UserUpdateExtra { language: Some(Language::Korean) },
        }),
        Action::LinkReport(LinkReport {
            order: id,
            link: 2,
            call: LinkCall::Read(Revision::new(210)),
            seen: ExternalOrderState {
                state: LinkState::Fulfilled,
                reference: "211".into(),
                number: Some("W212".into()),
                total: Some(213),
                shop: Some("shop.example".into()),
            },
            url: Some(Sealed(vec![214; 40])),
        }),
        Action::OrderWithdraw(OrderWithdraw {
            id,
            name: Sealed(vec![205; 40]),
            lines: vec![units],
        }),
        Action::WithdrawalDecide(WithdrawalDecide {
            id,
            accept: true,
            reason: Some("agreed".into()),
            shipped: false,
        }),
        Action::OrdersAcknowledge(OrdersAcknowledge { ids: vec![id] }),
        Action::MessageStop(MessageStop { id: message }),
        Action::MessageSend(MessageSend {
            id: message,
            target,
            to,
            subject: "Account".into(),
            text: "Which?".into(),
        }),
        Action::AddressExport(AddressExport {
            orders: "parcels".into(),
            reason: Sealed(vec![206; 30]),
            extra: AddressExportExtra { labels },
        }),
        Action::ReturnReceive(receive),
    ]
}

/// Returns samples of the level 4 rows for shipping labels, payment reminders and transactions.
pub fn order_rows() -> (Labels, Reminder, Transaction) {
    let at = Millis::new;
    let revision = Revision::new;
    let scope = LabelScope {
        pool: Some(PoolId::Sale(SALE)),
        product: Some(PRODUCT),
        customer: Some(USER),
        number: Some((revision(207), 208)),
        ticket_after: Some(revision(209)),
        placed_after: Some(at(210)),
        placed_before: Some(at(211)),
        due_by: Some(date()),
    };
    let transaction = Transaction {
        stamp: Stamp { revision: revision(212), now: at(213) },
        position: 214,
        at: at(215),
        kind: TransactionKind::Refund,
        order: ORDER,
        number: Some((revision(216), 217)),
        amount: -218,
        tax: -35,
        currency: money(0).currency,
        tax_country: Some(country()),
        provider: Some(Provider::Stripe),
        is_test: false,
        refund: Some(RefundId::new(219)),
    };
    (Labels(vec![(at(220), scope)]), Reminder { order: ORDER, due_at: Some(at(221)) }, transaction)
}

/// Returns a sample row with two e-mail codes for one address: one sent and one unsent.
pub fn issued_codes() -> IssuedCodes {
    let mail = Some(EffectId::new(194));
    let unsent = IssuedCode { mac: [195; 32], attempts: 1, expires_at: Millis::new(196), mail };
    IssuedCodes {
        purpose: CodePurpose::SignIn,
        email: EmailIndex([197; 32]),
        codes: vec![IssuedCode { mail: None, ..unsent }, unsent],
        sends: Sends { last_at: Millis::new(198), counted_from: Millis::new(199), count: 2 },
        row: host_rows().0.row,
    }
}

/// Returns a sample row that records an intervention by staff in a draw.
pub fn draw_acts() -> DrawActs {
    let act = Act { at: Millis::new(237), kind: ActKind::UnitsTakenBack, count: 238 };
    DrawActs { sale: SALE, acts: vec![act], was_public: true }
}

/// Returns a sample text for the alarm `name` on `node`, as the leader reports it.
pub fn alarm_text(name: &str, node: &str) -> AlarmText {
    AlarmText {
        name: name.into(),
        node: Some(node.into()),
        cause: "512 MiB are free".into(),
        remedy: "Make room".into(),
        page: "docs/runbook/disk-low.md".into(),
    }
}

/// Returns samples of the level 5 rows for mailed alarms and the purpose of a restore.
pub fn level_5_rows() -> (AlarmMails, RestorePurpose) {
    let text = alarm_text("disk_low", "n2");
    let mailed_at = Millis::new(251);
    let mailed = MailedAlarm { number: 250, text, mailed_at, has_ended: true };
    (AlarmMails { all: vec![mailed], last_number: 252 }, RestorePurpose::Unstated)
}

/// Returns samples of the level 5 rows for resized images and a buyer's daily mail count.
pub fn crowd_rows() -> (ImageSizes, BuyerMails) {
    let file = |size, id| {
        let id = ImageId::new(id);
        let format = ImageFormat::Jpeg;
        SizeFile { size, id, format, bytes: 261, width: 262, height: 263 }
    };
    let files = vec![file(Size::Thumbnail, 264), file(Size::Small, 265), file(Size::Large, 266)];
    let image = ImageId::new(267);
    let retry_at = Some(Millis::new(268));
    let mails = BuyerMails { user: UserId::new(269), counted_until: vec![Millis::new(270)] };
    (ImageSizes { image, attempts: 2, retry_at, files }, mails)
}

/// Returns a sample of the level 5 row that lists the shop's domain names.
pub fn shop_names() -> ShopNames {
    let entry = ListedName {
        name: "shop.example".into(),
        certificate: host_rows().2.certificate,
        next_at: Millis::new(280),
        failures: 281,
        refusals: 282,
        unfinished: 283,
        problem: Some("no response".into()),
        awaits_addresses: true,
    };
    ShopNames {
        all: vec![entry],
        reached: vec![ReachedAddress { node: 284, address: "203.0.113.2".into() }],
        fault: Some(NameFault { problem: "no address".into(), is_confirmed: true }),
        changes: vec![RecordedChange {
            number: 285,
            kind: ChangeKind::Use,
            name: "shop.example".into(),
        }],
    }
}

/// Returns samples of the level 5 commands for domain names and invitations.
fn name_actions() -> Vec<Action> {
    let name = || "shop.example".to_owned();
    let causes = [
        FailureCause::NotConnected,
        FailureCause::Refused,
        FailureCause::RefusedWhileUnreachable,
        FailureCause::RetryAfter(286),
    ];
    let steps = [OrderStep::Waiting("no address".into()), OrderStep::Begun]
        .into_iter()
        .chain(host_rows().2.certificate.map(OrderStep::Issued))
        .chain(causes.map(|cause| OrderStep::Failed { problem: "no response".into(), cause }));
    let reports = steps.map(|step| NameReport::Order { name: name(), step }).chain([
        NameReport::Created { name: name(), has_www: true },
        NameReport::Reached { node: 287, addresses: vec!["203.0.113.2".into()] },
        NameReport::Fault(shop_names().fault),
    ]);
    let changes = [ChangeKind::Add, ChangeKind::Use, ChangeKind::Remove].map(|kind| {
        let default_url = Some("https://shop.example".into());
        Action::NameChange(NameChange { kind, name: name(), default_url })
    });
    let revoke = Action::InvitationRevoke(InvitationRevoke { key: [189; 32] });
    reports.map(Action::NameReport).chain(changes).chain([revoke]).collect()
}

/// Returns samples of the commands, and of the values in commands, that feature level 5 added.
pub fn level_5_actions() -> Vec<Action> {
    let service = Service::Backup;
    let sealed = host_rows().0.sealed;
    let set =
        ConnectionSet { service, if_version: 253, sealed, is_new_account: false, told: vec![] };
    let purposes = [RestorePurpose::RealShop, RestorePurpose::Rehearsal, RestorePurpose::Unstated];
    let mut all = vec![
        Action::AlarmReport(AlarmReport::Raised(alarm_text("disk_low", "n2"))),
        Action::AlarmReport(AlarmReport::Ended(254)),
        Action::ConnectionSet(set),
        Action::ConnectionRemove(ConnectionRemove { service, told: vec![] }),
    ];
    all.extend(purposes.map(|purpose| Action::RestoreDeclare(RestoreDeclare { purpose })));
    let ImageSizes { image: id, files, .. } = crowd_rows().0;
    let chunk = ImageChunk { image: ImageId::new(264), number: 1, bytes: ChunkBytes(vec![2, 3]) };
    let steps = [ResizeStep::Begin, ResizeStep::Chunk(chunk), ResizeStep::Finish(files)];
    all.extend(steps.map(|step| Action::ImageResize(ImageResize { id, step })));
    let update = SettingsUpdate { if_version: 271, settings: Settings::default() };
    let extra = SettingsExtra { buyer_mails_per_day: Some(272), ..SettingsExtra::default() };
    all.push(Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }));
    all.extend(name_actions());
    let attempt = Attempt::RetryCall { call: Call::Void, wait_ms: 296, code: "open".into() };
    all.push(Action::EffectReport(EffectReport { id: EffectId::new(297), attempts: 298, attempt }));
    all.extend(order_desk_actions());
    all.extend([
        Action::ReminderBook(ReminderBook { sale: SALE, session: Some(SessionId::new(340)) }),
        Action::ReminderCancel(ReminderCancel { sale: SALE }),
        Action::ReminderStep(ReminderStep {
            sale: SALE,
            opens_at: Millis::new(341),
            per_day: Some(342),
        }),
    ]);
    all
}

/// Returns sample rows for a buyer's reminder and for the reminder list of its sale.
pub fn reminder_rows() -> (SaleReminder, ReminderList) {
    let reminder = SaleReminder {
        sale: SALE,
        customer: UserId::new(343),
        variant: Some(SaleId::new(344)),
        booked: Some(Stamp { revision: Revision::new(345), now: Millis::new(346) }),
        sessions: vec![SessionId::new(347)],
        mailed_for: vec![Millis::new(348)],
    };
    let list = ReminderList {
        sale: SALE,
        opens_at: Millis::new(349),
        mail_until: Millis::new(350),
        booked: 351,
        pending: 352,
        next_sessions: Some(Revision::new(353)),
        next_mail: Revision::new(354),
        missed: 355,
        is_finished: false,
    };
    (reminder, list)
}

/// Returns a sample row that counts the draw winners whose unpaid orders were closed in the
/// seller's external shop.
pub const fn closed_places() -> ClosedPlaces {
    ClosedPlaces { sale: SALE, count: 289 }
}

/// Returns samples of the level 5 rows for time zone offsets, tax sums and the daily mail.
pub fn order_desk_rows() -> (ZoneOffsets, TaxSums, Digest) {
    let zone = ZoneOffsets { zone: "Europe/Berlin".into(), offsets: vec![(Millis::new(300), 301)] };
    let currency = money(0).currency;
    let country = Some(country());
    let group = TaxGroup { currency, country, rate: Some(302), is_refund: true, is_test: false };
    let lines = vec![TaxLine { group, gross: -303, tax: -304 }];
    let sums = TaxSums { from: Millis::new(305), since: Revision::new(306), lines };
    let waiting =
        Waiting { to_ship: 1, withdrawals: 2, listed: 3, returns: 4, reviews: 5, owed: 6 };
    (zone, sums, Digest { morning: Millis::new(307), waiting })
}

/// Returns samples of the level 5 commands for managing orders, such as transfers and withdrawals.
fn order_desk_actions() -> Vec<Action> {
    let (zone, _, digest) = order_desk_rows();
    let statement = || OrderWithdraw { id: ORDER, name: Sealed(vec![19; 40]), lines: Vec::new() };
    let email = EmailIndex([20; 32]);
    let mac = [21; 32];
    vec![
        Action::TransferAdd(TransferAdd {
            order: ORDER,
            amount: 308,
            received_at: Some(Millis::new(309)),
            reference: Some("Statement 12".into()),
            reinstate_as: Some(OrderId::new(310)),
            extra: SupplyExtra::default(),
        }),
        Action::TransferReverse(TransferReverse {
            order: ORDER,
            number: 311,
            amount: Some(324),
            received_at: Some(Millis::new(325)),
        }),
        Action::TransferWaive(TransferWaive { order: ORDER }),
        Action::WithdrawalRecord(WithdrawalRecord {
            statement: statement(),
            received_at: Some(Millis::new(312)),
        }),
        Action::WithdrawalByCode(WithdrawalByCode { statement: statement(), email, mac }),
        Action::EmailCodeRequest(EmailCodeRequest {
            purpose: CodePurpose::Withdrawal,
            email,
            mac,
            effect: EffectId::new(313),
            letter: Sealed(vec![22; 40]),
        }),
        Action::ZoneOffsetsSet(ZoneOffsetsSet(zone)),
        Action::DigestSend(DigestSend(digest)),
        Action::OrdersSearch(OrdersSearch { found: vec![ORDER] }),
        Action::ResponseStore(ResponseStore { response: Sealed(vec![7; 40]) }),
        Action::OrderReserve(Reserve::new(
            OrderCreate {
                id: ORDER,
                lines: vec![RequestedLine { target: PoolId::Sale(SALE), quantity: 2 }],
                address: Some(ShipTo::Later),
                expected_total: None,
                pass: Pass::default(),
            },
            false,
        )),
        Action::WishlistReserve(Reserve::new(
            WishlistOrder {
                id: ORDER,
                address: Some(ShipTo::Saved(ADDRESS)),
                expected_total: None,
                pass: Pass::default(),
            },
            false,
        )),
        Action::WaitlistReserve(Reserve::new(
            WaitlistJoin {
                id: ENTRY,
                target: PoolId::Sale(SALE),
                quantity: 2,
                address: Some(ShipTo::Later),
                pass: Pass::default(),
                salt: Some([1; 32]),
            },
            false,
        )),
        Action::OrderCommit(OrderCommit { id: ORDER, expected_total: None }),
    ]
}

/// Returns samples of the rows that feature level 6 added for restores and the master key.
pub fn level_6_rows() -> (RestorePoint, StaleData, KeyCopy) {
    let point = RestorePoint {
        base: Some((370, Revision::new(371))),
        lost_until: Millis::new(372),
        given_up_until: Some(Millis::new(373)),
        is_rehearsal: true,
        accepted: vec![OrderId::new(380)],
    };
    let since = Millis::new(374);
    let shared_until = Some(Revision::new(375));
    (point, StaleData { reason: "behind".into(), since, shared_until }, KeyCopy { version: 376 })
}

/// Returns a sample of the row that tracks the extension of a sale.
pub fn extension_walk() -> ExtensionWalk {
    let stamp = Stamp { revision: Revision::new(410), now: Millis::new(411) };
    ExtensionWalk { sale: SALE, stamp, variants_done: 412, next: (Revision::new(413), ORDER) }
}

/// Returns samples of the commands, and of the values in commands, that feature level 6 added.
pub fn level_6_actions() -> Vec<Action> {
    let (point, StaleData { reason, shared_until, .. }, KeyCopy { version }) = level_6_rows();
    let repair = ClusterRequest::Automatic(AutomaticChange::RemoveDamaged(377));
    vec![
        Action::ClusterChange(ClusterChange { request: repair }),
        Action::ClusterChange(ClusterChange { request: ClusterRequest::ReleaseRefunds }),
        Action::RestorePointSet(RestorePointSet(point)),
        Action::StaleDataReport(StaleDataReport { reason, shared_until }),
        Action::UnknownPaymentRefund(UnknownPaymentRefund {
            provider: Provider::Stripe,
            provider_ref: "pi_378".into(),
            letter: Some((EffectId::new(379), Sealed(vec![23; 40]))),
        }),
        Action::KeyCopyConfirm(KeyCopyConfirm { version }),
    ]
    .into_iter()
    .chain(packing_actions())
    .chain(grace_actions())
    .chain(next_drop_actions())
    .chain([lost_order()])
    .collect()
}

/// Returns samples of the rows that feature level 7 added for reopening a shop after a restore.
pub fn level_7_rows() -> (Reopening, LostPayment) {
    let reopening = Reopening {
        attempt: 500,
        stage: ReopeningStage::Uncompared,
        restored_to: Millis::new(501),
        row: RowStamp::default(),
    };
    let letter = Some((EffectId::new(502), Sealed(vec![26; 40])));
    (reopening, LostPayment { provider: Provider::Stripe, provider_ref: "pi_503".into(), letter })
}

/// Returns samples of the rows that feature level 7 added for waitlists.
pub const fn level_7_line_rows() -> (UnpaidTurns, ServedEntry) {
    let turns = UnpaidTurns { pool: PoolId::Sale(SALE), customer: USER, count: 2 };
    (turns, ServedEntry { entry: ENTRY, order: ORDER })
}

/// Returns samples of the commands that feature level 7 added.
pub fn level_7_actions() -> Vec<Action> {
    vec![
        Action::ReopeningReport(ReopeningReport { attempt: 500, step: ReopeningStep::Abort }),
        Action::LostPaymentClose(LostPaymentClose {
            provider: Provider::Stripe,
            provider_ref: "pi_503".into(),
            is_returned: true,
        }),
        Action::OrdersExport(OrdersExport { ids: vec![ORDER] }),
        Action::ReturnReject(ReturnReject { id: ORDER, reason: BuyerText::Sealed("NTA0".into()) }),
        Action::SignInRequest(SignInRequest {
            email: EmailIndex([27; 32]),
            code: SignInCode { mailbox: [28; 16], mac: [29; 32] },
            effect: EffectId::new(505),
            letter: Sealed(vec![30; 40]),
            extra: SignInExtra { is_known_device: true },
        }),
        Action::StatementRecord(StatementRecord {
            line: [31; 16],
            gist: Some([32; 16]),
            order: ORDER,
            money: Money { amount: 506, currency: Currency::NONE },
            received_at: Millis::new(507),
            reference: Some(BuyerText::Sealed("NTA4".into())),
            purpose: statement::Purpose::Reinstate { id: OrderId::new(509), from_other_sale: true },
            is_repeat: true,
        }),
        Action::StaffNoteSet(StaffNoteSet {
            id: ORDER,
            note: Some(BuyerText::Sealed("NTEw".into())),
        }),
        Action::SlipPrint(SlipPrint { id: ORDER, even_if_packed: true }),
        Action::NextDropAsk(NextDropAsk { product: PRODUCT }),
        Action::NextDropCancel(NextDropCancel { product: PRODUCT }),
        Action::NextDropStep(NextDropStep { product: PRODUCT, per_day: Some(511) }),
        Action::OrderReinstate(OrderReinstate {
            expired: ORDER,
            id: OTHER_ORDER,
            extra: SupplyExtra { from_other_sale: true },
        }),
        Action::SaleCreate(SaleCreate {
            extra: SaleCreateExtra {
                pickup_instructions: Some("At the door.".into()),
                variant_prices: vec![(PRODUCT, Money { amount: 512, currency: Currency::NONE })],
                ..SaleCreateExtra::default()
            },
            ..fixture::sale(SALE, PRODUCT, 513)
        }),
    ]
}

/// Returns samples of the commands that feature level 8 added.
pub fn level_8_actions() -> Vec<Action> {
    let options = [("Colour".to_owned(), "Blue".to_owned())].into();
    let new_variants = vec![NewVariant { id: ProductId::new(601), options, images: Vec::new() }];
    let create =
        SaleCreateExtra { sale_only: Some(false), new_variants, ..SaleCreateExtra::default() };
    let update = SaleUpdateExtra { sale_only: Some(true), ..SaleUpdateExtra::default() };
    let price_scope = Some(PriceScope { variants: true, sales: false });
    let changes = ProductChanges { price_scope, ..ProductChanges::default() };
    vec![
        Action::OrderHandOver(OrderHandOver { id: ORDER }),
        Action::SaleCreate(SaleCreate { extra: create, ..fixture::sale(SALE, PRODUCT, 602) }),
        Action::SaleUpdate(SaleUpdate { extra: update, ..fixture::no_sale_update(SALE, 603) }),
        Action::ProductUpdate(ProductUpdate {
            extra: changes,
            ..fixture::no_product_update(PRODUCT, 604)
        }),
        Action::ProvidersReport(ProvidersReport { has_provider: true }),
        Action::ProviderPause(ProviderPause { provider: Provider::Stripe, stranded: vec![ORDER] }),
        Action::PaymentSelect(PaymentSelect {
            order: ORDER,
            provider: Provider::Stripe,
            two_phase: true,
            reference: None,
            extra: PaymentSelectExtra { is_test: true },
        }),
        Action::PasswordReset(PasswordReset {
            user: USER,
            secret: [6; 32],
            password: Sealed(vec![6; 5]),
            extra: PasswordResetExtra { kept_keys: vec![ApiKeyId::new(610)] },
        }),
    ]
}

/// Returns samples of the rows about a product's next sale, and of a shop's former pick-up instructions.
pub fn next_drop_rows() -> (NextDropRequest, NextDropList, FormerPickUp) {
    let asked = Stamp { revision: Revision::new(514), now: Millis::new(515) };
    (
        NextDropRequest {
            customer: USER,
            product: PRODUCT,
            variant: Some(ProductId::new(516)),
            asked,
        },
        NextDropList { product: PRODUCT, requests: 1, announced: vec![(SALE, Revision::new(517))] },
        FormerPickUp { until: Revision::new(518), instructions: Some("At the gate.".into()) },
    )
}

/// Returns a sample of the row that marks a line of a bank statement as recorded.
pub const fn statement_line() -> StatementLine {
    StatementLine { digest: [31; 16], order: ORDER }
}

/// Returns a sample row that maps the number of an order lost in a restore to its replacement.
pub const fn kept_number() -> KeptNumber {
    KeptNumber { number: OrderNumber { ticket: Revision::new(415), position: 416 }, order: ORDER }
}

fn lost_order() -> Action {
    let lines = vec![RequestedLine { target: PoolId::Sale(SALE), quantity: 2 }];
    let address = Some(ShipTo::Later);
    let pass = Pass::default();
    let order = OrderCreate { id: ORDER, lines, address, expected_total: None, pass };
    let account =
        LostAccount { data_key: Sealed(vec![24; 66]), account: account(), mailbox: [25; 16] };
    Action::OrderReenter(OrderReenter {
        create: OrderCreateFor { customer: UserId::new(414), order },
        number: Some(kept_number().number),
        account: Some(Box::new(account)),
    })
}

/// Returns samples of what feature level 6 added to the commands about orders.
fn packing_actions() -> Vec<Action> {
    let id = ORDER;
    let address = Some(ShipTo::Later);
    let pass = Pass::default();
    let lines = vec![RequestedLine { target: PoolId::Sale(SALE), quantity: 2 }];
    let order = OrderCreate { id, lines, address: address.clone(), expected_total: None, pass };
    let wishes = WishlistOrder { id, address: address.clone(), expected_total: None, pass };
    let join = WaitlistJoin {
        id: ENTRY,
        target: PoolId::Sale(SALE),
        quantity: 2,
        address,
        pass,
        salt: None,
    };
    let redirect = OrderAddressSet {
        id,
        customer: UserId::new(381),
        address: ShipTo::Saved(ADDRESS),
        previous: None,
    };
    let update = SettingsUpdate { if_version: 382, settings: Settings::default() };
    let extra = SettingsExtra { commit_within_ms: Some(383), ..SettingsExtra::default() };
    let profile = Profile { phone_required: true, ..Profile::default() };
    vec![
        Action::OrderReserve(Reserve::new(order, true)),
        Action::WishlistReserve(Reserve::new(wishes, true)),
        Action::WaitlistReserve(Reserve::new(join, true)),
        Action::OrdersPack(OrdersPack { ids: vec![id] }),
        Action::OrderUnpack(OrderUnpack { id }),
        Action::CancellationAsk(CancellationAsk { id }),
        Action::CancellationReject(CancellationReject { id, reason: "It has left.".into() }),
        Action::OrderDeliverAt(OrderDeliverAt { id, at: Millis::new(384) }),
        Action::OrderRedirect(OrderRedirect(redirect)),
        Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }),
        Action::ShopUpdate(ShopUpdate { if_version: 385, profile }),
    ]
}

/// Returns samples of what feature level 6 added to the commands about sales and the shop's profile.
fn next_drop_actions() -> Vec<Action> {
    let ships_from = Some(Date::of(Millis::new(401 * 86_400_000)));
    let extra = SaleCreateExtra {
        ships_from,
        is_draft: true,
        restocks: true,
        ..SaleCreateExtra::default()
    };
    let update = SaleUpdate {
        extra: SaleUpdateExtra {
            ships_from: Some(ships_from),
            is_draft: Some(false),
            ..SaleUpdateExtra::default()
        },
        ..fixture::no_sale_update(SALE, 402)
    };
    let profile =
        Profile { pickup_instructions: Some("At the door.".into()), ..Profile::default() };
    vec![
        Action::SaleCreate(SaleCreate { extra, ..fixture::sale(SALE, PRODUCT, 403) }),
        Action::SaleUpdate(update),
        Action::ShopUpdate(ShopUpdate { if_version: 404, profile }),
    ]
}

/// Returns samples of what feature level 6 added to the reports about payments.
fn grace_actions() -> Vec<Action> {
    let state = LinkState::OnHold;
    let reference = "398".into();
    let seen = ExternalOrderState { state, reference, number: None, total: Some(399), shop: None };
    let report = LinkReport { order: ORDER, link: 1, call: LinkCall::Close, seen, url: None };
    let reported = |report| {
        Action::PaymentReport(PaymentReport { order: ORDER, provider: Provider::Stripe, report })
    };
    vec![
        Action::LinkAttemptReport(LinkAttemptReport { report, attempt: LinkAttempt::Authorized }),
        reported(ProviderReport::UnderWay),
        reported(ProviderReport::Unanswered),
        reported(ProviderReport::Outdated { reference: "pi_400".into() }),
    ]
}

/// Returns samples of the rows that feature level 6 added for orders. The first is a copy of `order` with
/// all the fields of that level.
pub fn level_6_order_rows(mut order: Order) -> (MailedOrder, ShortHoldEntry, FormerPromises) {
    let at = |ms| Some(Millis::new(ms));
    let verdict =
        Verdict { at: Millis::new(386), is_accepted: false, reason: Some("It has left.".into()) };
    order.payment.extra.surplus = Some(1);
    let attempts = [LinkAttempt::UnderWay, LinkAttempt::Offline, LinkAttempt::Interrupted];
    order.payment.extra.review = Some(Review::PaymentInterrupted);
    order.payment.extra.grace = Some(Box::new(Grace {
        was_held_for_lookup: true,
        was_given: true,
        was_held_for_capture: true,
        attempts: (1..).zip(attempts).collect(),
        waiting_since: at(401),
        given_back_ms: 402,
    }));
    order.extra = OrderExtra {
        full_pay_by: at(387),
        bound: Some(Stamp { revision: Revision::new(388), now: Millis::new(389) }),
        shipped_at: at(390),
        delivered_at: at(391),
        readdressed_at: at(392),
        packed_at: at(393),
        unpacked_at: at(394),
        cancellation: Some(CancellationRequest { at: Millis::new(395), verdict: Some(verdict) }),
        deposit_moves: 3,
        deposit_country: Some(Some(country())),
        kept_number: Some(kept_number().number),
        replaced_by: Some(OrderId::new(397)),
        ..order.extra
    };
    let returns = Some("Within 14 days.".into());
    let delivery_time = Some("2 days".into());
    (
        MailedOrder { mail: EffectId::new(396), order, is_resent: true },
        ShortHoldEntry { entry: ENTRY },
        FormerPromises { until: Revision::new(397), has_terms: true, returns, delivery_time },
    )
}
