//! The values that feature level 2 added. They are released, and stay as they are.

mod openings;

use firstcome_domain::effect::row::OrderNotice;
use firstcome_domain::event::OrderEvent;
use firstcome_domain::image::{Image, ImageFormat, ImageUpload};
use firstcome_domain::order::price::ShippingFee;
use firstcome_domain::order::row::BeforeReturn;
use firstcome_domain::payment::facts::{
    RefundEntry, RefundReason, RefundStatus, Review, Unpayable,
};
use firstcome_domain::product::Variant;
use firstcome_domain::sale::{Admission, SaleExtra};
use firstcome_domain::shop::{Shop, Terms};
use firstcome_testing::fixture;

use super::*;

const OTHER_SALE: SaleId = SaleId::new(88);

fn shop() -> Shop {
    Shop { profile: profile(), last_terms: 86, row: row() }
}

fn parent_sale() -> Sale {
    Sale {
        extra: SaleExtra {
            variants: vec![OTHER_SALE],
            parent: Some(OTHER_SALE),
            ..SaleExtra::default()
        },
        ..sale()
    }
}

fn image() -> Image {
    let format = ImageFormat::Webp;
    let created = row().created;
    Image { id: IMAGE, format, bytes: 70_000, width: 1600, height: 900, created }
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
        ..LineExtra::default()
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
        refunded_units: Vec::new(),
        is_unconfirmed: true,
        refunds: vec![refund, granted],
        dispute: Some((1, dispute())),
        review: Some(Review::RefundedAtProvider),
        checks: vec![(Provider::Toss, Revision::new(59))],
        open_at: vec![Provider::Toss],
        refusals: vec![(Provider::Stripe, Unpayable::AmountTooLarge)],
        granted: 72,
        ..PaymentExtra::default()
    };
    order
}

fn second_factors(all: &mut Values) {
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
    add_actions(all, "second_factor.", second_factor_actions());
}

/// Every value with its name, encoded.
pub(crate) fn all(level: Level) -> Values {
    let mut values = super::all(level);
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
    let counted = Vec::new();
    let number = Some((Revision::new(73), 300));
    let archived = ArchivedOrder { id: ORDER, customer: USER, file: 3, counted, number };
    add(all, "archived_orders.number", &archived);
    for (position, change) in order_notices().into_iter().enumerate() {
        let notice = Notice::OrderChanged { order: ORDER, change };
        let mail = effect(Work::Mail(Mail::Notice { user: USER, notice }));
        add(all, format!("effects.order_changed.{position}"), &mail);
    }
    let payment = ORDER.payment();
    let provider = Provider::Toss;
    for (name, call) in [
        ("effects.check", Call::Check { provider, news: Revision::new(60) }),
        ("effects.poll", Call::Poll { provider }),
    ] {
        let not_after = None;
        let begun_at = None;
        let provider = Some(provider);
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
    add_actions(all, "level2.", level_2_actions());
    add_outcomes(all, "level2.", done(), refusals());
    second_factors(all);
    openings::add_all(all);
    values
}
