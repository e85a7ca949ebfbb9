//! Tests the limits on command fields, with values just inside and just outside each limit.
//! `decide` must enforce them itself, because it trusts no sender.

use firstcome_domain::BuyerText;
use firstcome_domain::command::*;
use firstcome_domain::field::Invalid;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::payment::Provider;
use firstcome_domain::settings::Settings;
use firstcome_domain::shop::Profile;
use firstcome_domain::shop::row::URL_CHARS_MAX;
use firstcome_domain::value::{
    CARRIER_CHARS_MAX, Currency, DESCRIPTION_CHARS_MAX, IMAGE_URL_CHARS_MAX, LINE_QUANTITY_MAX,
    LINES_MAX, Money, NAME_CHARS_MAX, NOTE_CHARS_MAX, SEALED_BYTES_MAX, STOCK_QUANTITY_MAX, Sealed,
    TITLE_CHARS_MAX, TRACKING_CHARS_MAX,
};
use firstcome_domain::{Millis, ProductId, Refusal, SaleId, UserId};
use serde::Deserialize;
use serde::de::value::{Error, SeqDeserializer};

use crate::shop::*;

/// Returns invalid texts, each with its error code. The long ones use two-byte letters, because the
/// limit counts characters, not bytes.
fn bad_texts(chars_max: usize) -> [(&'static str, String); 6] {
    [
        ("required", String::new()),
        ("too_long", "\u{e9}".repeat(chars_max + 1)),
        ("invalid", "a\u{0}b".into()),
        ("invalid", " a".into()),
        ("invalid", "a ".into()),
        // Exactly the maximum length, but with a control character.
        ("invalid", format!("\u{0}{}", "\u{e9}".repeat(chars_max - 1))),
    ]
}

/// Returns a text of the maximum length.
fn longest(chars_max: usize) -> String {
    "\u{e9}".repeat(chars_max)
}

/// Returns an invalid currency, which only deserialization can produce.
fn no_currency() -> Currency {
    let bytes = SeqDeserializer::<_, Error>::new(std::iter::once(b"krw".to_vec()));
    Currency::deserialize(bytes).unwrap()
}

fn bad_prices() -> [Money; 3] {
    let strange = Money { amount: 1, currency: no_currency() };
    [won(-1), won(Money::UNIT_PRICE_MAX + 1), strange]
}

const BAD_INSTANTS: [Millis; 2] = [Millis::new(-1), Millis::new(Millis::MAX.get() + 1)];

#[track_caller]
fn invalid(shop: &mut Shop, action: Action, pointer: &str, code: &str) {
    let asked = format!("{action:?}");
    let expected = Refusal::InvalidField { pointer: pointer.into(), code: code.into() };
    assert_eq!(shop.refused(STAFF, action), expected, "{asked}");
}

#[track_caller]
fn done(shop: &mut Shop, action: Action) {
    let asked = format!("{action:?}");
    assert_eq!(shop.code(STAFF, action), "done", "{asked}");
}

/// Builds an update of the product's first version, with `change` applied.
fn product_update(change: impl FnOnce(&mut ProductUpdate)) -> Action {
    let mut update = no_product_update(PRODUCT, 1);
    change(&mut update);
    Action::ProductUpdate(update)
}

fn product(change: impl FnOnce(&mut ProductCreate)) -> Action {
    let mut create = product_of(ProductId::new(2), 1);
    change(&mut create);
    Action::ProductCreate(create)
}

fn sale(change: impl FnOnce(&mut SaleCreate)) -> Action {
    let mut create = sale_of(SaleId::new(2), 1);
    change(&mut create);
    Action::SaleCreate(create)
}

/// Builds an update, with `change` applied, of a sale that opens in a minute.
fn sale_update(change: impl FnOnce(&mut SaleUpdate)) -> Action {
    let mut update = no_update(SALE, 1);
    change(&mut update);
    Action::SaleUpdate(update)
}

fn with_scheduled_sale() -> Shop {
    let mut shop = Shop::with_product();
    let opens_at = Millis::new(MINUTE);
    done(&mut shop, Action::SaleCreate(SaleCreate { opens_at, ..sale_of(SALE, 1) }));
    shop
}

#[test]
fn overlong_or_invalid_text_fields_of_a_product_are_refused() {
    let mut shop = Shop::with_product();
    for (code, text) in bad_texts(NAME_CHARS_MAX) {
        invalid(&mut shop, product(|p| p.name = text.clone()), "/name", code);
        invalid(&mut shop, product_update(|p| p.name = Some(text)), "/name", code);
    }
    for (code, text) in bad_texts(DESCRIPTION_CHARS_MAX) {
        let place = "/description";
        invalid(&mut shop, product(|p| p.description = Some(text.clone())), place, code);
        invalid(&mut shop, product_update(|p| p.description = Some(Some(text))), place, code);
    }
    for (code, text) in bad_texts(IMAGE_URL_CHARS_MAX) {
        let place = "/image_url";
        invalid(&mut shop, product(|p| p.image_url = Some(text.clone())), place, code);
        invalid(&mut shop, product_update(|p| p.image_url = Some(Some(text))), place, code);
    }
    let lines = format!("a\n\tb{}", longest(DESCRIPTION_CHARS_MAX - 4));
    invalid(&mut shop, product(|p| p.name = "a\nb".into()), "/name", "invalid");
    invalid(&mut shop, product(|p| p.name = "a\tb".into()), "/name", "invalid");
    invalid(&mut shop, product(|p| p.description = Some("a\rb".into())), "/description", "invalid");
    done(
        &mut shop,
        product(|p| {
            p.name = longest(NAME_CHARS_MAX);
            p.description = Some(lines);
            p.image_url = Some(longest(IMAGE_URL_CHARS_MAX));
        }),
    );
}

#[test]
fn a_product_whose_price_or_stock_or_shipping_date_is_out_of_range_is_refused() {
    let mut shop = Shop::with_product();
    let never = Some(Date::of(Millis::new(Millis::MAX.get() + DAY)));
    invalid(&mut shop, product(|p| p.extra.ships_from = never), "/ships_from", "out_of_range");
    let update = product_update(|p| p.extra.ships_from = Some(never));
    invalid(&mut shop, update, "/ships_from", "out_of_range");
    for price in bad_prices() {
        invalid(&mut shop, product(|p| p.price = price), "/price", "out_of_range");
        invalid(&mut shop, product_update(|p| p.price = Some(price)), "/price", "out_of_range");
    }
    let too_many = product(|p| p.stock = STOCK_QUANTITY_MAX + 1);
    invalid(&mut shop, too_many, "/stock", "out_of_range");
    done(&mut shop, product_update(|p| p.price = Some(won(0))));
    done(
        &mut shop,
        product(|p| {
            p.price = won(Money::UNIT_PRICE_MAX);
            p.stock = STOCK_QUANTITY_MAX;
        }),
    );
    assert_eq!(shop.stock(P).stocked(), 10);
}

#[test]
fn a_product_or_sale_with_zero_units_writes_no_ledger_movement() {
    let mut shop = Shop::with_product();
    let before = shop.memory.ledger().count();
    done(&mut shop, product(|p| p.stock = 0));
    done(&mut shop, Action::SaleCreate(sale_of(SALE, 0)));
    done(&mut shop, close(SALE));
    assert_eq!(shop.memory.ledger().count(), before);
}

#[test]
fn a_sale_with_an_invalid_title_or_an_out_of_range_price_time_or_quantity_is_refused() {
    let mut shop = with_scheduled_sale();
    for (code, text) in bad_texts(TITLE_CHARS_MAX) {
        invalid(&mut shop, sale(|s| s.title = text.clone()), "/title", code);
        invalid(&mut shop, sale_update(|s| s.title = Some(text)), "/title", code);
    }
    for price in bad_prices() {
        invalid(&mut shop, sale(|s| s.price = Some(price)), "/price", "out_of_range");
        invalid(&mut shop, sale_update(|s| s.price = Some(price)), "/price", "out_of_range");
    }
    let euro = Money { amount: 1, currency: Currency::new("EUR").unwrap() };
    invalid(&mut shop, sale(|s| s.price = Some(euro)), "/price/currency", "invalid");
    invalid(&mut shop, sale_update(|s| s.price = Some(euro)), "/price/currency", "invalid");
    for at in BAD_INSTANTS {
        invalid(&mut shop, sale(|s| s.opens_at = at), "/opens_at", "out_of_range");
        invalid(&mut shop, sale_update(|s| s.opens_at = Some(at)), "/opens_at", "out_of_range");
        invalid(&mut shop, sale(|s| s.closes_at = Some(at)), "/closes_at", "out_of_range");
        let closes = sale_update(|s| s.closes_at = Some(Some(at)));
        invalid(&mut shop, closes, "/closes_at", "out_of_range");
    }
    for limit in [0, LINE_QUANTITY_MAX + 1] {
        let place = "/per_customer_limit";
        invalid(&mut shop, sale(|s| s.per_customer_limit = limit), place, "out_of_range");
        let update = sale_update(|s| s.per_customer_limit = Some(limit));
        invalid(&mut shop, update, place, "out_of_range");
    }
    for ms in [MINUTE - 1, 14 * DAY + 1] {
        let place = "/pay_within_seconds";
        invalid(&mut shop, sale(|s| s.pay_within_ms = Some(ms)), place, "out_of_range");
        let update = sale_update(|s| s.pay_within_ms = Some(Some(ms)));
        invalid(&mut shop, update, place, "out_of_range");
    }
    let too_many = sale(|s| s.units = STOCK_QUANTITY_MAX + 1);
    invalid(&mut shop, too_many, "/units", "out_of_range");
    done(
        &mut shop,
        sale(|s| {
            s.title = longest(TITLE_CHARS_MAX);
            s.price = Some(won(Money::UNIT_PRICE_MAX));
            s.opens_at = Millis::new(Millis::MAX.get() - 1);
            s.closes_at = Some(Millis::MAX);
            s.per_customer_limit = LINE_QUANTITY_MAX;
            s.pay_within_ms = Some(14 * DAY);
        }),
    );
    done(&mut shop, sale_update(|s| s.pay_within_ms = Some(Some(MINUTE))));
}

#[test]
fn the_price_and_opening_time_of_an_open_sale_cannot_be_changed() {
    let mut shop = Shop::with_sale(1);
    for update in [
        sale_update(|s| s.price = Some(won(1))),
        sale_update(|s| s.opens_at = Some(Millis::new(MINUTE))),
    ] {
        assert_eq!(shop.code(STAFF, update.clone()), "sale_open", "{update:?}");
    }
    shop.now = MINUTE;
    let now = sale_update(|s| s.closes_at = Some(Some(Millis::new(MINUTE))));
    invalid(&mut shop, now, "/closes_at", "out_of_range");
    done(&mut shop, sale_update(|s| s.closes_at = Some(Some(Millis::new(MINUTE + 1)))));
}

#[test]
fn overlong_or_invalid_text_in_stock_or_payment_or_shipment_commands_is_refused() {
    let mut shop = Shop::with_sale(2);
    shop.order(1, S, 1);
    shop.order(2, S, 1);
    let settle = |settlement| Action::PaymentSettle(PaymentSettle { order: oid(1), settlement });
    for (code, note) in bad_texts(NOTE_CHARS_MAX) {
        let reference = Some(note.clone().into());
        invalid(&mut shop, settle(Settlement::PaidOutside { reference }), "/reference", code);
        let adjust = StockAdjust {
            pool: P,
            adjustment: Adjustment::In,
            quantity: 1,
            note: Some(note.clone()),
        };
        invalid(&mut shop, Action::StockAdjust(adjust), "/reason", code);
        let allot =
            SaleAllot { id: SALE, allotment: Allotment::UpFromNew, quantity: 1, note: Some(note) };
        invalid(&mut shop, Action::SaleAllot(allot), "/note", code);
    }
    let reference = Some(longest(NOTE_CHARS_MAX).into());
    done(&mut shop, settle(Settlement::PaidOutside { reference }));
    for (code, text) in bad_texts(TRACKING_CHARS_MAX) {
        let parcel = OrderShip { id: oid(1), tracking_no: Some(text.into()), carrier: None };
        invalid(&mut shop, Action::OrderShip(parcel), "/tracking_no", code);
    }
    let tracking_no = Some(longest(TRACKING_CHARS_MAX).into());
    done(&mut shop, Action::OrderShip(OrderShip { id: oid(1), tracking_no, carrier: None }));
}

#[test]
fn invalid_refund_or_shipping_details_of_an_order_are_refused() {
    let mut shop = Shop::with_sale(2);
    shop.order(1, S, 1);
    shop.pay(1);
    let id = oid(1);
    let whole = OrderRefund::whole(oid(1));
    let of_amount = |amount, reason| {
        Action::OrderRefund(OrderRefund { amount: Some(amount), reason, ..whole.clone() })
    };
    let of_lines = |quantity, count| {
        let lines = vec![RequestedLine { target: S, quantity }; count];
        Action::OrderRefund(OrderRefund { lines, ..whole.clone() })
    };
    for amount in [0, -1, i64::MIN] {
        invalid(&mut shop, of_amount(amount, None), "/amount", "out_of_range");
    }
    assert_eq!(shop.code(STAFF, of_amount(i64::MAX, None)), "refund_exceeds_payment");
    for quantity in [0, LINE_QUANTITY_MAX + 1, u32::MAX] {
        invalid(&mut shop, of_lines(quantity, 1), "/lines/0/quantity", "out_of_range");
    }
    invalid(&mut shop, of_lines(1, LINES_MAX + 1), "/lines", "too_long");
    assert_eq!(shop.code(STAFF, of_lines(LINE_QUANTITY_MAX, LINES_MAX)), "refund_exceeds_payment");
    for (code, reason) in bad_texts(NOTE_CHARS_MAX) {
        let reason = BuyerText::from(reason);
        invalid(&mut shop, of_amount(1, Some(reason.clone())), "/reason", code);
        invalid(&mut shop, Action::ReturnReject(ReturnReject { id, reason }), "/reason", code);
    }
    done(&mut shop, of_amount(1, Some(longest(NOTE_CHARS_MAX).into())));

    let customer = UserId::new(1);
    let to = |address| {
        Action::OrderAddressSet(OrderAddressSet { id, customer, address, previous: None })
    };
    let sent = |bytes| to(ShipTo::Sent(Sealed(vec![7; bytes])));
    invalid(&mut shop, to(ShipTo::Later), "/address", "required");
    invalid(&mut shop, sent(SEALED_BYTES_MAX + 1), "/address", "too_long");
    done(&mut shop, sent(SEALED_BYTES_MAX));

    let by = |name| Action::OrderShip(OrderShip { id, tracking_no: None, carrier: Some(name) });
    for (code, text) in bad_texts(CARRIER_CHARS_MAX) {
        invalid(&mut shop, by(text), "/carrier", code);
    }
    done(&mut shop, by(longest(CARRIER_CHARS_MAX)));
}

#[test]
fn a_shop_profile_update_with_an_invalid_url_or_a_stale_version_is_refused() {
    let mut shop = Shop::empty();
    let at = |url| {
        Action::ShopUpdate(ShopUpdate {
            if_version: 0,
            profile: Profile { url: Some(url), ..Profile::default() },
        })
    };
    for (code, text) in bad_texts(URL_CHARS_MAX) {
        let expected = Refusal::InvalidField { pointer: "/url".into(), code: code.into() };
        assert_eq!(shop.refused(ADMIN, at(text)), expected);
    }
    let update = at(longest(URL_CHARS_MAX));
    assert_eq!(shop.code(STAFF, update.clone()), "permission_denied");
    assert_eq!(facts(&shop.ask(ADMIN, update.clone())), ["shop.changed"]);
    assert_eq!(shop.refused(ADMIN, update), Refusal::VersionMismatch { current: 1 });
}

#[test]
fn a_payment_provider_report_with_an_invalid_reference_code_or_amount_is_refused() {
    let mut shop = Shop::with_sale(2);
    shop.order(1, S, 1);
    let settle = |settlement| Action::PaymentSettle(PaymentSettle { order: oid(1), settlement });
    let mut refused = |settlement, pointer: &str, code: &str| {
        let refusal = shop.refused(Actor::Node, settle(settlement));
        let expected = Refusal::InvalidField { pointer: pointer.into(), code: code.into() };
        assert_eq!(refusal, expected);
    };
    let provider = Provider::Toss;
    let capture = |provider_ref, amount| Settlement::Captured { provider, provider_ref, amount };
    for (code, text) in bad_texts(200) {
        refused(capture(text, PRICE), "/provider_ref", code);
    }
    for (code, text) in bad_texts(64) {
        let declined = Settlement::Declined { attempt: 0, code: text, is_final: true };
        refused(declined, "/code", code);
    }
    refused(capture("cap".into(), 0), "/amount", "out_of_range");
    refused(capture("cap".into(), -1), "/amount", "out_of_range");
    // The amount is too low, but the buyer was charged, so the capture is recorded and refunded.
    let order = order_in(shop.done(Actor::Node, settle(capture(longest(200), 1))));
    assert_eq!(order.payment.captures.len(), 1);
}

#[test]
fn an_order_line_accepts_the_maximum_quantity_and_refuses_more() {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 1_000)));
    assert_eq!(shop.code(customer(1), order_of(1, &[(P, LINE_QUANTITY_MAX)])), "done");
    let more = order_of(2, &[(P, LINE_QUANTITY_MAX + 1)]);
    assert_eq!(shop.code(customer(2), more), "invalid_field");
}

/// A setting's name, its setter, and its minimum and maximum in the setter's unit.
type Limits = (&'static str, fn(&mut Settings, i64), i64, i64);

#[test]
fn a_setting_accepts_its_minimum_and_maximum_and_refuses_values_outside_them() {
    const HOUR: i64 = 60 * MINUTE;
    let limits: [Limits; 11] = [
        ("pay_within_seconds", |s, ms| s.pay_within_ms = ms, MINUTE, 14 * DAY),
        ("confirm_grace_seconds", |s, ms| s.confirm_grace_ms = ms, MINUTE, 10 * MINUTE),
        ("pay_attempts", |s, n| s.pay_attempts = u32::try_from(n).unwrap(), 1, 10),
        ("refund_limit", |s, n| s.refund_limit = Some(n), 0, 2_000_000_000_000_000),
        ("max_pending_orders", |s, n| s.max_pending_orders = u32::try_from(n).unwrap(), 1, 100),
        ("ship_after_seconds", |s, ms| s.ship_after_ms = Some(ms), MINUTE, 30 * DAY),
        ("deliver_after_seconds", |s, ms| s.deliver_after_ms = Some(ms), MINUTE, 30 * DAY),
        ("return_window_seconds", |s, ms| s.return_window_ms = ms, MINUTE, 90 * DAY),
        ("return_after_seconds", |s, ms| s.return_after_ms = Some(ms), MINUTE, 30 * DAY),
        ("receipt_retention_seconds", |s, ms| s.receipt_retention_ms = ms, HOUR, 7 * DAY),
        ("event_retention_seconds", |s, ms| s.event_retention_ms = ms, HOUR, 90 * DAY),
    ];
    for (name, set, least, most) in limits {
        let with = |value| {
            let mut settings = Settings::default();
            set(&mut settings, value);
            settings
        };
        for value in [least, most] {
            assert_eq!(with(value).check().0, [], "{name} may be {value}");
        }
        for value in [least - 1, most + 1] {
            let settings = with(value);
            let unit = if name.ends_with("_seconds") { 1_000 } else { 1 };
            let wrong = Invalid::new(format!("/{name}"), "out_of_range");
            let wrong = wrong.within(least / unit..=most / unit);
            assert_eq!(settings.check().0, [wrong], "{name} may not be {value}");
            let update = Action::SettingsUpdate(SettingsUpdate { if_version: 0, settings });
            let mut shop = Shop::empty();
            let refusal = shop.refused(ADMIN, update);
            let pointer = format!("/{name}");
            assert_eq!(refusal, Refusal::InvalidField { pointer, code: "out_of_range".into() });
        }
    }
}
