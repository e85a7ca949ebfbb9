//! The list of commands: their tags, their versions, and that each survives being encoded.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv6Addr};

use firstcome_domain::ImageId;
use firstcome_domain::ProductId;
use firstcome_domain::api_key::Network;
use firstcome_domain::command::*;
use firstcome_domain::command::{CountriesFill, VariantCreate};
use firstcome_domain::email_code::CodePurpose;
use firstcome_domain::event::EventPosition;
use firstcome_domain::extension::ExtensionLength;
use firstcome_domain::id::EventId;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::kernel::identity::LimitBy;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::kernel::version::{Decoder, Encoder, Level};
use firstcome_domain::keyring::Purpose;
use firstcome_domain::order_archive::FileId;
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::facts::DisputeStatus;
use firstcome_domain::product::ProductExtra;
use firstcome_domain::sale::AdmissionChanges;
use firstcome_domain::second_factor::Credentials;
use firstcome_domain::settings::Settings;
use firstcome_domain::shop::Profile;
use firstcome_domain::testing::fixture;
use firstcome_domain::throttle::Device;
use firstcome_domain::value::CountryCode;
use firstcome_domain::value::{Revision, Sealed};
use firstcome_domain::webhook::Delivery;
use firstcome_domain::{
    AddressId, ApiKeyId, EffectId, Millis, Refusal, SessionId, UserId, WaitlistEntryId, WebhookId,
    unavailable,
};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::payment_facts;
use crate::shop::*;

/// Stands in for storage's codec.
pub(crate) struct Json;

impl Encoder for Json {
    type Output = Vec<u8>;

    fn value<T: Serialize>(self, value: &T) -> Vec<u8> {
        serde_json::to_vec(value).unwrap()
    }
}

struct FromJson<'a>(&'a [u8]);

impl Decoder for FromJson<'_> {
    type Error = serde_json::Error;

    fn value<T: DeserializeOwned>(self) -> Result<T, serde_json::Error> {
        serde_json::from_slice(self.0)
    }
}

/// Must never be asked for a value.
struct Untouched;

impl Decoder for Untouched {
    type Error = ();

    fn value<T: DeserializeOwned>(self) -> Result<T, ()> {
        panic!("a value was decoded")
    }
}

/// One of each command, with every field of level 1 that may be absent present.
fn one_of_each() -> Vec<Action> {
    let id = oid(1);
    let note = Some("by hand".to_owned());
    let (hook, after) = (WebhookId::new(1), EventPosition::end_of(Revision::new(7)));
    vec![
        Action::ProductCreate(ProductCreate {
            description: Some("Red.".into()),
            image_url: Some("https://example.com/thing.png".into()),
            ..product_of(PRODUCT, 7)
        }),
        Action::ProductUpdate(ProductUpdate {
            id: PRODUCT,
            if_version: 1,
            name: Some("New".into()),
            description: Some(Some("Blue.".into())),
            image_url: None,
            no_shipping: Some(true),
            price: Some(won(5)),
            waitlist: Some(true),
            extra: ProductChanges::default(),
        }),
        Action::ProductSetStatus(ProductSetStatus {
            id: PRODUCT,
            if_version: 2,
            discontinued: true,
        }),
        Action::StockAdjust(StockAdjust {
            pool: S,
            adjustment: Adjustment::Unscrap,
            quantity: 3,
            note: note.clone(),
        }),
        Action::SaleCreate(SaleCreate {
            price: Some(won(9)),
            closes_at: Some(Millis::new(DAY)),
            pay_within_ms: Some(MINUTE),
            ..sale_of(SALE, 4)
        }),
        Action::SaleUpdate(SaleUpdate {
            title: Some("Drop 2".into()),
            pay_within_ms: Some(Some(MINUTE)),
            ..no_update(SALE, 3)
        }),
        Action::SaleAllot(SaleAllot { id: SALE, allotment: Allotment::Down, quantity: 2, note }),
        pause(SALE),
        resume(SALE),
        close(SALE),
        order_of(1, &[(S, 1), (P, 2)]),
        Action::OrderCancel(OrderCancel { id }),
        Action::OrderShip(OrderShip { id, tracking_no: Some("T-1".into()), carrier: None }),
        Action::OrderDeliver(OrderDeliver { id }),
        Action::OrderConfirm(OrderConfirm { id }),
        Action::OrderReturn(OrderReturn { id }),
        Action::ReturnReceive(ReturnReceive { id, restock: true }),
        captured(1, "cap", PRICE),
        Action::SettingsUpdate(SettingsUpdate { if_version: 0, settings: Settings::default() }),
        Action::Tick(Tick),
        Action::FeatureLevelRaise(FeatureLevelRaise { to: 2, release: "0.2.0".into() }),
        Action::OrderExtend(OrderExtend {
            target: ExtensionTarget::Sale(SALE),
            more: ExtensionLength::Add(60_000),
        }),
        Action::OutageEnd(OutageEnd { since: Millis::new(7) }),
        wish(S, 2),
        Action::WishlistRemove(WishlistRemove { target: P }),
        Action::WishlistClear(WishlistClear),
        order_wishes(1),
        save(1, 3),
        change(1, 1, 4, true),
        Action::AddressRemove(AddressRemove { id: AddressId::new(1), if_version: Some(2) }),
        first_keyring(1, &[1, 2]),
        Action::MasterVersionAdd(MasterVersionAdd { node: 2, versions: vec![version(1)] }),
        Action::MasterVersionActivate(MasterVersionActivate {
            number: 2,
            members: vec![1, 2],
            keys: wrapped_by(2),
        }),
        Action::MasterVersionRetire(MasterVersionRetire { number: 1 }),
        rotate(Purpose::AccessToken, 2, MINUTE),
        Action::ClusterKeysStep(ClusterKeysStep),
        rekey(1, 1, 2, 2),
        Action::ClusterChange(ClusterChange {
            request: ClusterRequest::AddMember { name: "n4".into() },
        }),
        send_code(CodePurpose::PasswordReset, 1, 2),
        confirm_code(1, 2, 3),
        Action::UserSignUp(UserSignUp {
            terms_version: None,
            id: UserId::new(1),
            data_key: data_key(1),
            account: account(1),
            proof: [3; 32],
            address: Some(AddressAdd {
                id: AddressId::new(1),
                body: Sealed(vec![7; 3]),
                country: None,
            }),
            mailbox: None,
        }),
        Action::AdminBootstrap(AdminBootstrap {
            id: UserId::new(1),
            data_key: data_key(1),
            account: account(1),
            mailbox: None,
        }),
        Action::UserUpdate(UserUpdate { if_version: 1, profile: Sealed(vec![7; 3]) }),
        Action::PasswordChange(PasswordChange {
            password_version: 1,
            password: Sealed(vec![7; 3]),
            session: Some(SessionId::new(1)),
        }),
        Action::PasswordReset(PasswordReset {
            user: UserId::new(1),
            secret: [4; 32],
            password: Sealed(vec![7; 3]),
        }),
        Action::UserManage(UserManage {
            id: UserId::new(1),
            if_version: 2,
            role: Some(Role::Support),
            blocked: Some(true),
        }),
        Action::UserErase(UserErase { id: UserId::new(1), if_version: Some(2) }),
        open_session(1, 1, 2),
        Action::LoginFail(LoginFail { email: email(1), device: Device::Unknown }),
        Action::SessionRotate(SessionRotate { id: SessionId::new(1), generation: 7 }),
        Action::SessionClose(SessionClose { id: SessionId::new(1), user: UserId::new(1) }),
        Action::SessionIssue(SessionIssue {
            id: SessionId::new(1),
            user: UserId::new(1),
            life_ms: 1_000,
        }),
        Action::ApiKeyCreate(ApiKeyCreate {
            id: ApiKeyId::new(1),
            owner: UserId::new(1),
            name: "web shop".into(),
            secret: [5; 32],
            scopes: Scopes::default().with(Permission::OrdersRead),
            networks: vec![Network { address: IpAddr::V6(Ipv6Addr::LOCALHOST), prefix: 64 }],
            life_ms: DAY,
        }),
        Action::ApiKeyRevoke(ApiKeyRevoke { id: ApiKeyId::new(1) }),
        order_for(7, 1, &[(S, 1), (P, 2)]),
        Action::EffectReport(EffectReport {
            id: EffectId::new(1),
            attempts: 2,
            attempt: Attempt::Retry { wait_ms: 5, code: "smtp_timeout".into() },
        }),
        Action::EffectsHold(EffectsHold { source: RestoreSource::Backup }),
        Action::EffectsRelease(EffectsRelease { is_forced: true }),
        Action::MailResend(MailResend { id: EffectId::new(1) }),
        Action::OrderReveal(OrderReveal { id, reason: Sealed(vec![7; 3]) }),
        Action::UserReveal(UserReveal { id: UserId::new(1), reason: Sealed(vec![7; 3]) }),
        pay_with(1, Provider::Stripe),
        begin(1, PRICE),
        Action::PaymentLook(PaymentLook { order: id, reason: Some(Sealed(vec![7; 3])) }),
        Action::PaymentResolve(PaymentResolve {
            order: id,
            resolution: Resolution::NotCaptured,
            reason: Sealed(vec![7; 3]),
        }),
        refund(1, true),
        Action::ClockAdvance(ClockAdvance { by_ms: 60_000 }),
        reconcile(0),
        reconciled(0, 1),
        join(1, S, 2),
        leave(1),
        Action::WebhookCreate(WebhookCreate {
            id: hook,
            url: "https://shop.example/hook".into(),
            events: vec!["order.paid".into()],
            secret: Sealed(vec![7; 3]),
        }),
        Action::WebhookUpdate(WebhookUpdate {
            id: hook,
            if_version: 1,
            url: Some("https://shop.example/other".into()),
            events: Some(Vec::new()),
            enabled: Some(false),
        }),
        Action::WebhookRemove(WebhookRemove { id: hook }),
        Action::WebhookRotate(WebhookRotate {
            id: hook,
            secret: Sealed(vec![8; 3]),
            overlap_ms: DAY,
        }),
        Action::WebhookTest(WebhookTest { id: hook }),
        Action::WebhookReplay(WebhookReplay { id: hook, after }),
        Action::WebhookReport(WebhookReport {
            id: hook,
            if_version: 2,
            after,
            missed_until: Some(Revision::new(6)),
            deliveries: vec![Delivery {
                event: EventId::new(1),
                place: after,
                at: Millis::new(8),
                took_ms: 9,
                status: Some(500),
                code: Some("status".into()),
            }],
            end: RoundEnd::Failed { wait_ms: 1_000 },
        }),
        Action::AddressExport(AddressExport {
            orders: "addresses of all orders".into(),
            reason: Sealed(vec![7; 3]),
        }),
        Action::ArchiveCommit(ArchiveCommit {
            file: FileId::of(1, b"rows"),
            orders: vec![(id, 2)],
            journal: vec![Revision::new(3)],
        }),
        payment_facts::report(1, payment_facts::disputed(DisputeStatus::Open)),
        payment_facts::retry(),
        payment_facts::review(),
        Action::OrderAddressSet(OrderAddressSet {
            id,
            customer: UserId::new(1),
            address: ShipTo::Sent(Sealed(vec![7; 3])),
            previous: None,
        }),
        Action::ReturnReject(ReturnReject { id, reason: "worn".into() }),
        Action::ReturnWithdraw(ReturnWithdraw { id }),
        Action::OrderReinstate(OrderReinstate { expired: id, id: oid(2) }),
        Action::ShopUpdate(ShopUpdate {
            if_version: 0,
            profile: Profile { url: Some("https://shop.example".into()), ..Profile::default() },
        }),
        Action::EmailChangeRequest(EmailChangeRequest {
            password_version: 1,
            email: email(2),
            mac: [3; 32],
            effect: EffectId::new(1),
            letter: Sealed(vec![7; 3]),
        }),
        Action::EmailChangeConfirm(EmailChangeConfirm {
            if_version: 1,
            mac: [3; 32],
            email_index: email(2),
            email_key: 1,
            email: Sealed(vec![8; 3]),
            effect: EffectId::new(1),
            letter: Sealed(vec![7; 3]),
            mailbox: [9; 16],
        }),
        Action::VariantCreate(VariantCreate {
            id: ProductId::new(2),
            parent: PRODUCT,
            options: [("Size".into(), "42".into())].into(),
            sku: None,
            price: None,
            stock: 1,
        }),
        Action::CountriesFill(CountriesFill::default()),
        Action::ImageChunkPut(fixture::image_chunk(ImageId::new(1))),
        Action::ImageAdd(fixture::image(ImageId::new(1))),
        Action::ImageRemove(ImageRemove { id: ImageId::new(1) }),
        Action::SecondFactorBegin(SecondFactorBegin {
            user: UserId::new(1),
            password_version: 2,
            secret: Sealed(vec![7; 54]),
        }),
        Action::SecondFactorConfirm(SecondFactorConfirm {
            user: UserId::new(1),
            code: CheckedCode::App { secret: Revision::new(300), step: 70_000 },
            recovery_codes: vec![[8; 32]],
            session: Some(SessionId::new(3)),
        }),
        Action::SecondFactorRenew(SecondFactorRenew {
            user: UserId::new(1),
            password_version: 2,
            code: CheckedCode::Recovery([8; 32]),
            recovery_codes: vec![[9; 32]],
        }),
        Action::SecondFactorRemove(SecondFactorRemove {
            user: UserId::new(1),
            password_version: 2,
            code: CheckedCode::Wrong,
        }),
        Action::SecondFactorReset(SecondFactorReset { user: UserId::new(1) }),
        Action::SecondFactorRestore(SecondFactorRestore {
            user: UserId::new(1),
            credentials: Some(Credentials {
                secret: Sealed(vec![7; 54]),
                recovery_codes: vec![[9; 32]],
            }),
        }),
        Action::SessionOpenWithCode(SessionOpenWithCode {
            open: SessionOpen {
                id: SessionId::new(3),
                user: UserId::new(1),
                password_version: 2,
                refresh_key: 300,
                rehashed: None,
                device: Device::Known,
            },
            code: CheckedCode::Recovery([9; 32]),
        }),
        Action::DrawThrow(fixture::throw(SALE)),
        Action::MailboxesFill(MailboxesFill { users: vec![(UserId::new(1), [2; 16])] }),
        Action::AccessCodesAdd(fixture::access_code(SALE, 1)),
    ]
}

/// Commands of level 1, each with one field or value that came with level 2.
fn with_values_of_level_2() -> Vec<Action> {
    let (id, ships_from) = (oid(1), Some(Date::of(Millis::new(DAY))));
    let (free, two_days) = (Some(won(0)), Some(2 * DAY));
    let product = |extra| Action::ProductCreate(ProductCreate { extra, ..product_of(PRODUCT, 1) });
    let update = |price, is_final_sale, ships_from| {
        let extra = ProductChanges { is_final_sale, ships_from, ..ProductChanges::default() };
        Action::ProductUpdate(ProductUpdate { price, extra, ..no_product_update(PRODUCT, 1) })
    };
    let settings = |settings| Action::SettingsUpdate(SettingsUpdate { if_version: 0, settings });
    let lines = vec![RequestedLine { target: S, quantity: 1 }];
    let (address, expected_total) = (Some(ShipTo::Later), None);
    let order = OrderCreate {
        id,
        lines: lines.clone(),
        address: address.clone(),
        expected_total,
        pass: Pass::default(),
    };
    let (entry, country) = (WaitlistEntryId::new(1), CountryCode::new("DE"));
    vec![
        product(ProductExtra { is_final_sale: true, ships_from: None, ..ProductExtra::default() }),
        product(ProductExtra { is_final_sale: false, ships_from, ..ProductExtra::default() }),
        Action::ProductCreate(ProductCreate { price: won(0), ..product_of(PRODUCT, 1) }),
        update(free, None, None),
        update(None, Some(true), None),
        update(None, None, Some(ships_from)),
        Action::SaleCreate(SaleCreate { price: free, ..sale_of(SALE, 1) }),
        Action::SaleCreate(SaleCreate { pay_within_ms: two_days, ..sale_of(SALE, 1) }),
        Action::SaleUpdate(SaleUpdate { price: free, ..no_update(SALE, 1) }),
        Action::SaleUpdate(SaleUpdate { pay_within_ms: Some(two_days), ..no_update(SALE, 1) }),
        settings(Settings { return_after_ms: None, ..Settings::default() }),
        settings(Settings { require_second_factor: true, ..Settings::default() }),
        Action::UserSignUp(UserSignUp {
            id: UserId::new(1),
            data_key: data_key(1),
            account: account(1),
            proof: [3; 32],
            address: None,
            terms_version: Some(1),
            mailbox: None,
        }),
        settings(Settings { pay_within_ms: DAY + 1_000, ..Settings::default() }),
        Action::SaleCreate(SaleCreate { variants: vec![(PRODUCT, 1)], ..sale_of(SALE, 1) }),
        Action::AddressAdd(AddressAdd { id: AddressId::new(1), body: Sealed(vec![1]), country }),
        Action::OrderCreate(OrderCreate {
            address: Some(ShipTo::sent(Sealed(vec![1]), country)),
            ..order.clone()
        }),
        Action::OrderCreate(order.clone()),
        Action::OrderCreateFor(OrderCreateFor { customer: UserId::new(1), order }),
        Action::WishlistOrder(WishlistOrder {
            id,
            address: address.clone(),
            expected_total,
            pass: Pass::default(),
        }),
        Action::WaitlistJoin(WaitlistJoin {
            id: entry,
            target: S,
            quantity: 1,
            address,
            pass: Pass::default(),
            salt: None,
        }),
        Action::OrderShip(OrderShip { id, tracking_no: None, carrier: Some("DHL".into()) }),
        Action::OrderRefund(OrderRefund { amount: Some(1), ..OrderRefund::whole(id) }),
        Action::OrderRefund(OrderRefund { lines, ..OrderRefund::whole(id) }),
        Action::OrderRefund(OrderRefund { reason: Some("late".into()), ..OrderRefund::whole(id) }),
        send_code(CodePurpose::EmailChange, 1, 2),
        Action::SaleCreate(SaleCreate { admission: fixture::local_draw(), ..sale_of(SALE, 1) }),
        Action::SaleUpdate(SaleUpdate {
            admission: AdmissionChanges {
                per_second: Some(Some(1)),
                ..AdmissionChanges::default()
            },
            ..no_update(SALE, 1)
        }),
        settings(Settings { waitlist_cap: 1_000_001, ..Settings::default() }),
        settings(Settings {
            limit_by: LimitBy { mailbox: true, claim: false },
            ..Settings::default()
        }),
        enter(1, S, 1, Pass::default()),
        order_with(1, Pass { access_code: Some([1; 16]), claim: None }),
    ]
}

fn encoded_and_decoded(action: &Action, level: Level) -> Action {
    let version = action.version_at(level);
    let bytes = action.encode(version, Json);
    Action::decode(action.tag(), version, FromJson(&bytes)).unwrap().unwrap()
}

#[test]
fn tags_and_names_of_commands_are_unique() {
    let tags: BTreeSet<_> = Action::ALL.iter().map(|(tag, _)| tag).collect();
    let names: BTreeSet<_> = Action::ALL.iter().map(|(_, name)| name).collect();
    assert_eq!((tags.len(), names.len()), (Action::ALL.len(), Action::ALL.len()));
}

#[test]
fn every_command_survives_being_encoded() {
    let actions = one_of_each();
    let known: Vec<_> = actions.iter().map(|action| (action.tag(), action.name())).collect();
    assert_eq!(known, Action::ALL, "one of each, in the order of the list");
    for action in actions {
        assert_eq!(encoded_and_decoded(&action, Level::FIRST), action);
        assert_eq!(encoded_and_decoded(&action, Level::SECOND), action);
    }
    for action in with_values_of_level_2() {
        assert_eq!(encoded_and_decoded(&action, Level::SECOND), action);
    }
}

/// Release 0.1.0 could not read them, or would decide them differently.
#[test]
fn level_1_refuses_the_commands_and_values_of_level_2() {
    let is_new = |action: &Action| action.tag() >= 150 || action.name() == "MailResend";
    let (new, old): (Vec<_>, Vec<_>) = one_of_each().into_iter().partition(is_new);
    for action in old {
        assert_eq!(unavailable(&action, Level::FIRST), None, "{action:?}");
    }
    let refusal = Refusal::FeatureUnavailable { level: 2 };
    let mut shop = Shop::with_sale(2);
    shop.order(1, S, 1);
    shop.pay(1);
    for action in new.into_iter().chain(with_values_of_level_2()) {
        assert_eq!(unavailable(&action, Level::FIRST).as_ref(), Some(&refusal), "{action:?}");
        assert_eq!(unavailable(&action, Level::SECOND), None, "{action:?}");
        let step = shop.ask(ADMIN, action);
        assert_eq!((code(&step), step.changes), (refusal.code(), Vec::new()));
    }
}

#[test]
fn commands_of_a_later_release_are_not_decoded() {
    let with_two_versions = [
        "SettingsUpdate",
        "ProductCreate",
        "ProductUpdate",
        "OrderShip",
        "OrderRefund",
        "SaleCreate",
        "AddressAdd",
        "AddressUpdate",
        "UserSignUp",
        "AdminBootstrap",
        "SaleUpdate",
        "OrderCreate",
        "OrderCreateFor",
        "WishlistOrder",
        "WaitlistJoin",
    ];
    for (tag, name) in Action::ALL {
        let later = if with_two_versions.contains(name) { 3 } else { 2 };
        assert_eq!(Action::decode(*tag, later, Untouched), None, "version {later} of {name}");
        assert_eq!(Action::decode(*tag, 0, Untouched), None, "version 0 of {name}");
    }
    let known: BTreeSet<_> = Action::ALL.iter().map(|(tag, _)| *tag).collect();
    for tag in (0..=u16::MAX).filter(|tag| !known.contains(tag)) {
        assert_eq!(Action::decode(tag, 1, Untouched), None, "tag {tag}");
    }
}
