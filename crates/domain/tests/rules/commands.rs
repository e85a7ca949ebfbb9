//! Tests the tags and versions of all commands, and that each survives an encoding round trip.

use std::collections::BTreeSet;

use firstcome_domain::command::*;
use firstcome_domain::email_code::CodePurpose;
use firstcome_domain::extension::ExtensionLength;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::kernel::identity::LimitBy;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::kernel::version::{Decoder, Encoder, Level};
use firstcome_domain::product::ProductExtra;
use firstcome_domain::sale::AdmissionChanges;
use firstcome_domain::settings::Settings;
use firstcome_domain::throttle::Device;
use firstcome_domain::value::CountryCode;
use firstcome_domain::value::Sealed;
use firstcome_domain::{
    AddressId, Millis, Refusal, UserId, WaitlistEntryId, WebhookId, unavailable,
};
use firstcome_testing::{fixture, samples};
use serde::Serialize;
use serde::de::DeserializeOwned;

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

/// A decoder that panics if it is asked to decode a value.
struct Untouched;

impl Decoder for Untouched {
    type Error = ();

    fn value<T: DeserializeOwned>(self) -> Result<T, ()> {
        panic!("a value was decoded")
    }
}

fn is_of_level_2(action: &Action) -> bool {
    action.tag() >= 150 || action.name() == "MailResend"
}

/// Returns at least one sample of each command up to feature level 2. The samples of level 1
/// commands use no field or value that was added in level 2.
fn of_each_kind() -> Vec<Action> {
    let mut old = samples::actions();
    // These two clear a field with `Some(None)`, which JSON reads back as `None`.
    old.retain(|action| !matches!(action, Action::ProductUpdate(_) | Action::SaleUpdate(_)));
    let new =
        [samples::level_2_actions(), samples::second_factor_actions(), samples::opening_actions()];
    let new = new.into_iter().flatten().filter(is_of_level_2);
    old.into_iter().chain(with_other_values_of_level_1()).chain(new).collect()
}

/// Returns commands with the level 1 fields and enum variants that the shared samples do not cover.
fn with_other_values_of_level_1() -> Vec<Action> {
    let note = Some("by hand".to_owned());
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
        order_of(1, &[(S, 1), (P, 2)]),
        Action::OrderExtend(OrderExtend {
            target: ExtensionTarget::Sale(SALE),
            more: ExtensionLength::Add(60_000),
        }),
        Action::ClusterChange(ClusterChange {
            request: ClusterRequest::AddMember { name: "n4".into() },
        }),
        Action::LoginFail(LoginFail { email: email(1), device: Device::Unknown }),
        refund(1, true),
        Action::WebhookUpdate(WebhookUpdate {
            id: WebhookId::new(1),
            if_version: 1,
            url: Some("https://shop.example/other".into()),
            events: Some(Vec::new()),
            enabled: Some(false),
        }),
    ]
}

/// Commands of level 1, each with one field or value that came with level 2.
fn with_values_of_level_2() -> Vec<Action> {
    let id = oid(1);
    let ships_from = Some(Date::of(Millis::new(DAY)));
    let free = Some(won(0));
    let two_days = Some(2 * DAY);
    let product = |extra| Action::ProductCreate(ProductCreate { extra, ..product_of(PRODUCT, 1) });
    let update = |price, is_final_sale, ships_from| {
        let extra = ProductChanges { is_final_sale, ships_from, ..ProductChanges::default() };
        Action::ProductUpdate(ProductUpdate { price, extra, ..no_product_update(PRODUCT, 1) })
    };
    let settings = |settings| Action::SettingsUpdate(SettingsUpdate { if_version: 0, settings });
    let lines = vec![RequestedLine { target: S, quantity: 1 }];
    let address = Some(ShipTo::Later);
    let expected_total = None;
    let order = OrderCreate {
        id,
        lines: lines.clone(),
        address: address.clone(),
        expected_total,
        pass: Pass::default(),
    };
    let entry = WaitlistEntryId::new(1);
    let country = CountryCode::new("DE");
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
fn every_command_round_trips_through_encoding_and_decoding() {
    let actions = of_each_kind();
    let of_level_3 = samples::level_3_actions();
    let of_level_4 = samples::level_4_actions();
    let of_level_5 = samples::level_5_actions();
    let known: BTreeSet<_> = actions
        .iter()
        .chain(&of_level_3)
        .chain(&of_level_4)
        .chain(&of_level_5)
        .chain(&samples::level_6_actions())
        .chain(&samples::level_7_actions())
        .chain(&samples::level_8_actions())
        .map(|action| (action.tag(), action.name()))
        .collect();
    assert_eq!(known, Action::ALL.iter().copied().collect(), "a command has no sample");
    for action in actions {
        assert_eq!(encoded_and_decoded(&action, Level::FIRST), action);
        assert_eq!(encoded_and_decoded(&action, Level::SECOND), action);
    }
    for action in with_values_of_level_2() {
        assert_eq!(encoded_and_decoded(&action, Level::SECOND), action);
    }
    for action in of_level_3 {
        assert_eq!(encoded_and_decoded(&action, Level::THIRD), action);
    }
    for action in of_level_4 {
        assert_eq!(encoded_and_decoded(&action, Level::FOURTH), action);
    }
    for action in of_level_5 {
        assert_eq!(encoded_and_decoded(&action, Level::FIFTH), action);
    }
}

/// Nodes still running release 0.7.0 could not decode level 8 commands.
#[test]
fn feature_level_7_refuses_the_commands_and_values_of_level_8() {
    for action in samples::level_8_actions() {
        let refusal = Refusal::FeatureUnavailable { level: 8 };
        assert_eq!(unavailable(&action, Level::SEVENTH), Some(refusal), "{action:?}");
        assert_eq!(unavailable(&action, Level::EIGHTH), None, "{action:?}");
        assert_eq!(encoded_and_decoded(&action, Level::EIGHTH), action);
    }
}

/// Nodes still running release 0.6.0 could not decode level 7 commands.
#[test]
fn feature_level_6_refuses_the_commands_and_values_of_level_7() {
    for action in samples::level_7_actions() {
        let refusal = Refusal::FeatureUnavailable { level: 7 };
        assert_eq!(unavailable(&action, Level::SIXTH), Some(refusal), "{action:?}");
        assert_eq!(unavailable(&action, Level::SEVENTH), None, "{action:?}");
        assert_eq!(encoded_and_decoded(&action, Level::SEVENTH), action);
    }
}

/// Nodes still running release 0.5.0 could not decode level 6 commands.
#[test]
fn feature_level_5_refuses_the_commands_and_values_of_level_6() {
    for action in samples::level_6_actions() {
        let refusal = Refusal::FeatureUnavailable { level: 6 };
        assert_eq!(unavailable(&action, Level::FIFTH), Some(refusal), "{action:?}");
        assert_eq!(unavailable(&action, Level::SIXTH), None, "{action:?}");
        assert_eq!(encoded_and_decoded(&action, Level::SIXTH), action);
    }
}

/// Nodes still running release 0.4.0 could not decode level 5 commands.
#[test]
fn feature_level_4_refuses_the_commands_and_values_of_level_5() {
    for action in samples::level_5_actions() {
        let refusal = Refusal::FeatureUnavailable { level: 5 };
        assert_eq!(unavailable(&action, Level::FOURTH), Some(refusal), "{action:?}");
        assert_eq!(unavailable(&action, Level::FIFTH), None, "{action:?}");
    }
}

/// Nodes still running release 0.2.0 could not decode level 3 commands.
#[test]
fn feature_level_2_refuses_the_commands_and_values_of_level_3() {
    let refusal = Refusal::FeatureUnavailable { level: 3 };
    let mut shop = Shop::at(Level::SECOND);
    for action in samples::level_3_actions() {
        assert_eq!(unavailable(&action, Level::SECOND).as_ref(), Some(&refusal), "{action:?}");
        assert_eq!(unavailable(&action, Level::THIRD), None, "{action:?}");
        let step = shop.ask(ADMIN, action);
        assert_eq!((code(&step), step.changes), (refusal.code(), Vec::new()));
    }
}

/// Nodes still running release 0.1.0 could not decode level 2 commands, or would decide them
/// differently.
#[test]
fn feature_level_1_refuses_the_commands_and_values_of_level_2() {
    let (new, old): (Vec<_>, Vec<_>) = of_each_kind().into_iter().partition(is_of_level_2);
    for action in old {
        assert_eq!(unavailable(&action, Level::FIRST), None, "{action:?}");
    }
    let refusal = Refusal::FeatureUnavailable { level: 2 };
    let mut shop = Shop::at(Level::FIRST).and_sale(2);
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
fn a_node_proposes_to_raise_the_feature_level_only_up_to_the_newest_that_it_knows() {
    let known = Level::KNOWN.0;
    for (to, expected) in [(known - 1, None), (known, None), (known + 1, Some("invalid_field"))] {
        let refusal = unavailable(&raise_to(to), Level(known - 2));
        assert_eq!(refusal.as_ref().map(Refusal::code), expected, "level {to}");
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
        "AddressAdd",
        "AddressUpdate",
        "UserSignUp",
        "UserUpdate",
        "AdminBootstrap",
        "OrderCreate",
        "OrderCreateFor",
        "WishlistOrder",
        "WaitlistJoin",
        "AddressExport",
        "ReturnReceive",
        "VariantCreate",
        "OrderReserve",
        "WishlistReserve",
        "WaitlistReserve",
        "SignInRequest",
        "SignIn",
        "OrderReinstate",
        "OrderExchange",
        "TransferAdd",
        "FeatureLevelRaise",
        "PasswordReset",
        "PaymentSelect",
        "EmailChangeConfirm",
    ];
    for (tag, name) in Action::ALL {
        let later = match *name {
            "SaleCreate" => 10,
            "SaleUpdate" => 7,
            _ if with_two_versions.contains(name) => 3,
            _ => 2,
        };
        assert_eq!(Action::decode(*tag, later, Untouched), None, "version {later} of {name}");
        assert_eq!(Action::decode(*tag, 0, Untouched), None, "version 0 of {name}");
    }
    let known: BTreeSet<_> = Action::ALL.iter().map(|(tag, _)| *tag).collect();
    for tag in (0..=u16::MAX).filter(|tag| !known.contains(tag)) {
        assert_eq!(Action::decode(tag, 1, Untouched), None, "tag {tag}");
    }
}
