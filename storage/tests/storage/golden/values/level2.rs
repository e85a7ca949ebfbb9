//! The values that feature level 2 added. Those of the parent module are released, and stay as they are.

mod openings;

use firstcome_domain::command::ImageRemove;
use firstcome_domain::command::{
    CountriesFill, EmailChangeConfirm, EmailChangeRequest, MailResend, OrderAddressSet,
    OrderReinstate, PaymentReport, PaymentReview, ProviderReport, RefundRetry, ReturnReject,
    ReturnWithdraw, ShopUpdate, VariantCreate,
};
use firstcome_domain::effect::row::OrderNotice;
use firstcome_domain::event::OrderEvent;
use firstcome_domain::id::{ImageId, RefundId};
use firstcome_domain::image::{Image, ImageFormat, ImageUpload};
use firstcome_domain::kernel::date::Date;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::order::price::ShippingFee;
use firstcome_domain::order::row::BeforeReturn;
use firstcome_domain::payment::facts::{
    Charge, ChargeRefund, Dispute, DisputeStatus, RefundEntry, RefundReason, RefundStatus, Review,
    Unpayable,
};
use firstcome_domain::product::{Options, ProductImage, Variant};
use firstcome_domain::sale::Admission;
use firstcome_domain::sale::SaleExtra;
use firstcome_domain::shop::{Pages, Profile, Seller, ShippingRule, Shop, Terms};
use firstcome_domain::testing::fixture;
use firstcome_domain::value::CountryCode;

use super::*;

const REFUND: RefundId = RefundId::new(51);
const IMAGE: ImageId = ImageId::new(80);
const OTHER_PRODUCT: ProductId = ProductId::new(87);
const OTHER_SALE: SaleId = SaleId::new(88);
const OTHER_ORDER: OrderId = OrderId::new(62);

fn date() -> Date {
    Date::of(Millis::new(1_800_000_000_000))
}

fn country() -> CountryCode {
    CountryCode::new("DE").unwrap()
}

fn options() -> Options {
    [("Size".into(), "42".into())].into()
}

fn images() -> Vec<ProductImage> {
    vec![ProductImage { id: IMAGE, alt: Some("A shoe".into()) }]
}

fn shop() -> Shop {
    let text = |text: &str| Some(text.to_owned());
    let profile = Profile {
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
    };
    Shop { profile, last_terms: 86, row: row() }
}

fn product_extra() -> ProductExtra {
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
    }
}

fn parent_sale() -> Sale {
    Sale {
        extra: SaleExtra {
            variants: vec![OTHER_SALE],
            parent: Some(OTHER_SALE),
            admission: Admission::default(),
        },
        ..sale()
    }
}

fn dispute() -> Dispute {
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
    let (refunds, dispute) = (vec![refund], Some(dispute()));
    let charge = Charge { provider_ref: "pi_1".into(), amount: 54, refunds, dispute };
    let (news, charges) = (Some(Revision::new(55)), vec![charge]);
    let reports = [
        ProviderReport::News,
        ProviderReport::Authorized { reference: "pi_2".into() },
        ProviderReport::NotAttempted { attempt: 2 },
        ProviderReport::Unpayable(Unpayable::CurrencyNotSupported),
        ProviderReport::RefundRefused { refund: REFUND, code: "charge_disputed".into() },
        ProviderReport::Charges(charges.clone()),
        ProviderReport::Checked { news, charges, is_open: true },
    ];
    let (order, provider, reason) = (ORDER, Provider::Stripe, Sealed(vec![5; 3]));
    let reports =
        reports.map(|report| Action::PaymentReport(PaymentReport { order, provider, report }));
    let retry = Action::RefundRetry(RefundRetry { order, reason: reason.clone() });
    [reports.to_vec(), vec![retry, Action::PaymentReview(PaymentReview { order, reason })]].concat()
}

fn order_actions() -> Vec<Action> {
    let (id, lines) = (ORDER, vec![RequestedLine { target: PoolId::Sale(SALE), quantity: 2 }]);
    let (address, expected_total) = (Some(ShipTo::Later), None);
    let (restock, amount, reason) = (Some(true), Some(63), Some("scratched".into()));
    let (tracking_no, carrier) = (Some("TR-2".into()), Some("DHL".into()));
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
        Action::OrderReinstate(OrderReinstate { expired: id, id: OTHER_ORDER }),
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
            },
        })
    };
    let settings = Settings::for_new_cluster();
    vec![
        Action::ProductCreate(create),
        update(Some(date())),
        update(None),
        Action::SettingsUpdate(SettingsUpdate { if_version: 1, settings }),
        Action::ShopUpdate(ShopUpdate { if_version: 3, profile: shop().profile }),
        Action::VariantCreate(VariantCreate {
            id: OTHER_PRODUCT,
            parent: PRODUCT,
            options: options(),
            sku: Some("RUN-42".into()),
            price: Some(money(91)),
            stock: 92,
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
            entries: vec![(waitlist_entry().id, 96, country())],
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
        }),
    ]
}

fn image() -> Image {
    let (format, created) = (ImageFormat::Webp, row().created);
    Image { id: IMAGE, format, bytes: 70_000, width: 1600, height: 900, created }
}

fn image_actions() -> Vec<Action> {
    vec![
        Action::ImageChunkPut(fixture::image_chunk(IMAGE)),
        Action::ImageAdd(fixture::image(IMAGE)),
        Action::ImageRemove(ImageRemove { id: IMAGE }),
    ]
}

pub(crate) fn actions() -> Vec<Action> {
    let resend = vec![Action::MailResend(MailResend { id: EFFECT })];
    [resend, payment_actions(), order_actions(), shop_actions(), account_actions(), image_actions()]
        .concat()
}

pub(crate) fn done() -> Vec<Done> {
    let variants = vec![Variant {
        product: OTHER_PRODUCT,
        options: options(),
        sku: Some("RUN-42".into()),
        price: money(97),
        discontinued: true,
        pool: pool(),
    }];
    vec![
        Done::Shop(Arc::new(shop())),
        Done::ParentProduct(Box::new(product()), pool(), variants.clone()),
        Done::ParentSale(Box::new(parent_sale()), pool(), true, variants),
        Done::Image(image()),
        Done::AccessCodes { sale: SALE, batch: [5; 16] },
    ]
}

pub(crate) fn refusals() -> Vec<Refusal> {
    let review = Refusal::PaymentUnderReview { review: Review::Disputed };
    vec![
        review,
        Refusal::TooManyRefunds,
        Refusal::MailNotFailed,
        Refusal::MailExpired,
        Refusal::RefundExceedsPayment { left: money(65) },
        Refusal::AddressRequired,
        Refusal::AlreadyReinstated { order: OTHER_ORDER },
        Refusal::MoneyOwed { has_open_orders: true },
        Refusal::ShopClosed,
        Refusal::VariantRequired,
        Refusal::PartOfSale { sale: SALE },
        Refusal::SaleOnly,
        Refusal::SkuTaken { product: PRODUCT },
        Refusal::CountryNotServed { country: country() },
        Refusal::ImageIncomplete,
        Refusal::ImageInUse { product: Some(PRODUCT) },
        Refusal::SecondFactorRequired,
        Refusal::SecondFactorInvalid,
        Refusal::SecondFactorExists,
        Refusal::DrawEntered,
        Refusal::AccessCodeInvalid,
    ]
}

pub(crate) fn order_events() -> Vec<OrderEvent> {
    let line = EventLine { pool: PoolId::Sale(SALE), quantity: 2, unit_price: 66 };
    vec![
        OrderEvent::AddressChanged,
        OrderEvent::TrackingChanged {
            tracking_no: Some("TR-2".into()),
            carrier: Some("DHL".into()),
        },
        OrderEvent::ReturnRejected,
        OrderEvent::ReturnWithdrawn,
        OrderEvent::UnitsRefunded(vec![line]),
        OrderEvent::Reinstated(OTHER_ORDER),
    ]
}

pub(crate) fn events() -> Vec<Event> {
    let changed = |what| Event::OrderChanged { order: ORDER, status: Status::Shipping, what };
    order_events().into_iter().map(changed).chain([Event::ShopChanged]).collect()
}

pub(crate) fn order_notices() -> Vec<OrderNotice> {
    vec![
        OrderNotice::Extended,
        OrderNotice::Reinstated,
        OrderNotice::AddressChanged,
        OrderNotice::TrackingChanged,
        OrderNotice::Refund(REFUND),
        OrderNotice::ReturnRequested(Millis::new(67)),
        OrderNotice::ReturnRejected,
    ]
}

/// An order with its optional fields set.
pub(crate) fn full_order() -> Order {
    let mut order = order();
    order.extra.final_lookup_until = Some(Millis::new(50));
    order.extra.confirmed_at = Some(Millis::new(56));
    order.extra.position = Some(300);
    order.extra.paid_at = Some(Millis::new(68));
    order.extra.carrier = Some("DHL".into());
    order.extra.is_assumed = true;
    order.extra.before_return = Some(BeforeReturn {
        status: Status::Delivered,
        entered_at: Millis::new(69),
        due_at: Some(Millis::new(70)),
        is_assumed: true,
    });
    order.extra.return_rejection = Some("worn".into());
    order.extra.reinstates = Some(OTHER_ORDER);
    order.extra.reinstated_as = Some(OrderId::new(71));
    order.lines[0].extra = LineExtra {
        refunded_quantity: 2,
        no_shipping: true,
        is_final_sale: true,
        ships_from: Some(date()),
        sku: Some("RUN-42".into()),
        tax_basis_points: 700,
        options: options(),
        parent_product: Some(OTHER_PRODUCT),
        parent_sale: Some(OTHER_SALE),
    };
    order.extra.shipping = ShippingFee { amount: 98, tax_basis_points: 1900 };
    let refund = RefundEntry {
        id: REFUND,
        capture: 1,
        amount: 57,
        status: RefundStatus::Failed,
        reason: RefundReason::AtProvider,
        provider_ref: Some("re_1".into()),
        failure_code: Some("declined".into()),
        created_at: Millis::new(58),
        note: None,
    };
    let granted = RefundEntry {
        reason: RefundReason::Granted,
        note: Some("scratched".into()),
        ..refund.clone()
    };
    order.payment.extra = PaymentExtra {
        is_unconfirmed: true,
        refunds: vec![refund, granted],
        dispute: Some((1, dispute())),
        review: Some(Review::RefundedAtProvider),
        checks: vec![(Provider::Toss, Revision::new(59))],
        open_at: vec![Provider::Toss],
        refusals: vec![(Provider::Stripe, Unpayable::AmountTooLarge)],
        granted: 72,
    };
    order
}

fn second_factors(all: &mut Values) {
    use firstcome_domain::command::{
        CheckedCode, SecondFactorBegin, SecondFactorConfirm, SecondFactorRemove, SecondFactorRenew,
        SecondFactorReset, SecondFactorRestore, SessionOpen, SessionOpenWithCode,
    };
    use firstcome_domain::second_factor::{Credentials, SecondFactor};

    let mut user = user();
    user.extra.terms_version = Some(300);
    user.extra.second_factor = Some(Box::new(SecondFactor {
        credentials: Credentials { secret: Sealed(vec![7; 54]), recovery_codes: vec![[8; 32]] },
        begun: stamp(74),
        is_confirmed: true,
        last_step: 70_000,
        failures: 6,
        wait_until: Some(Millis::new(75)),
    }));
    add(all, "users.extra", &user);
    let second_factor_since = Revision::new(76);
    let settings =
        Settings { require_second_factor: true, second_factor_since, ..Settings::default() };
    add(all, "settings.second_factor", &settings);
    let actions = vec![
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
    ];
    add_actions(all, "second_factor.", actions);
}

/// Every value with its name, encoded.
pub(crate) fn all() -> Values {
    let mut values = super::all(Level::SECOND);
    let all = &mut values;
    add(all, "orders.extra", &full_order());
    add_row(all, &shop());
    add_row(all, &image());
    add_row(all, &fixture::image_chunk(IMAGE).chunk);
    add_row(
        all,
        &ImageUpload { image: IMAGE, chunks: vec![(1, 300)], expires_at: Millis::new(74) },
    );
    add_row(all, &Terms { version: 99, text: "Terms".into(), stamp: row().created });
    add(all, "addresses.country", &Address { country: Some(country()), ..address() });
    add(all, "settings.new_cluster", &Settings::for_new_cluster());
    add(all, "products.extra", &Product { extra: product_extra(), ..product() });
    let entry = WaitlistEntry {
        saved_address: Some(ADDRESS),
        country: Some(country()),
        ..waitlist_entry()
    };
    add(all, "waitlist_entries.saved_address", &entry);
    add(all, "journal.node_events", &Journal { node_events: vec![1, 300], ..journal() });
    let (counted, number) = (Vec::new(), Some((Revision::new(73), 300)));
    let archived = ArchivedOrder { id: ORDER, customer: USER, file: 3, counted, number };
    add(all, "archived_orders.number", &archived);
    for (position, change) in order_notices().into_iter().enumerate() {
        let notice = Notice::OrderChanged { order: ORDER, change };
        let mail = effect(Work::Mail(Mail::Notice { user: USER, notice }));
        add(all, format!("effects.order_changed.{position}"), &mail);
    }
    let (payment, provider) = (ORDER.payment(), Provider::Toss);
    for (name, call) in [
        ("effects.check", Call::Check { provider, news: Revision::new(60) }),
        ("effects.poll", Call::Poll { provider }),
    ] {
        let (not_after, begun_at, provider) = (None, None, Some(provider));
        let call = PaymentCall { payment, call, not_after, begun_at, provider };
        add(all, name, &effect(Work::Payment(call)));
    }
    let kinds = [
        PaymentEvent::RefundFailed,
        PaymentEvent::Disputed,
        PaymentEvent::DisputeClosed,
        PaymentEvent::Reviewed,
    ];
    add_facts(
        all,
        kinds.map(|what| Event::Payment { payment, what, amount: 61, code: None }).into(),
    );
    add_facts(all, events());
    add_actions(all, "level2.", actions());
    add_outcomes(all, "level2.", done(), refusals());
    second_factors(all);
    openings::add_all(all);
    values
}
