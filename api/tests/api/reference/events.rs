//! `docs/reference/events.md` has an example of every type of event, written by the code that serves
//! events. `UPDATE_GOLDENFILES=1` rewrites the JSON block below each heading.

use std::collections::BTreeMap;

use firstcome_api_types::event::EventBody;
use firstcome_api_types::event_data::{self, EventsMissedData, WebhookTestData};
use firstcome_api_types::rfc3339;
use firstcome_domain::event::{
    Event, EventLine, OrderEvent, PaymentEvent, ProductEvent, SaleEvent, SessionEvent, UserEvent,
};
use firstcome_domain::id::{EventId, OrderId, RefundId, SaleId};
use firstcome_domain::order::statement::WithdrawalEffect;
use firstcome_domain::order::{Order, Source, Status};
use firstcome_domain::sale::Phase;
use firstcome_domain::stock::{Balances, PoolId};
use firstcome_domain::value::{Currency, Millis, Revision, Stamp};
use firstcome_domain::view::View as _;
use firstcome_domain::waitlist::{EntryEnd, EntryStatus};
use firstcome_testing::samples::{ENTRY, ORDER, PRODUCT, SALE, SESSION, USER, WEBHOOK};
use serde_json::{Value, json};

use crate::site::Site;

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/events.md");
const NOW: Millis = Millis::new(1_803_895_200_000);
const STAMP: Stamp = Stamp { revision: Revision::new(918_273), now: NOW };
const POOL: PoolId = PoolId::Sale(SALE);
const PRICE: i64 = 2490;
/// The value for any id that the sample data does not provide, such as the id of a second order.
const OTHER_ID: u128 = 0x0192_f0d7_6543_7cba_9fed_3210_7654_ba98;

fn order_events(currency: Currency) -> Vec<Event> {
    use Status::{
        Canceled, Confirmed, Delivered, Expired, Paid, PaymentFailed, PaymentPending,
        ReturnRequested, Returned, Shipping,
    };
    let line = |pool| EventLine { pool, quantity: 1, unit_price: PRICE };
    let order = ORDER;
    let lines = vec![line(POOL)];
    let pay_by = NOW.plus(900_000);
    let tracking_no = Some("00340434161094042557".into());
    let steps = [
        (PaymentPending, Paid),
        (PaymentPending, PaymentFailed),
        (PaymentPending, Expired),
        (Paid, PaymentPending),
        (Paid, Shipping),
        (Paid, Canceled),
        (Shipping, Delivered),
        (Delivered, Confirmed),
        (Delivered, ReturnRequested),
        (ReturnRequested, Returned),
    ]
    .map(|(from, to)| Event::OrderStatus {
        order,
        from,
        to,
        due_at: matches!(to, Delivered | PaymentPending).then(|| NOW.plus(14 * 86_400_000)),
        tracking_no: tracking_no
            .clone()
            .filter(|_| from != PaymentPending && !matches!(to, Canceled | PaymentPending)),
    });
    let changes = [
        (Paid, OrderEvent::AddressChanged),
        (Shipping, OrderEvent::TrackingChanged { tracking_no, carrier: Some("DHL".into()) }),
        (Delivered, OrderEvent::ReturnRejected),
        (Delivered, OrderEvent::ReturnWithdrawn),
        (Paid, OrderEvent::UnitsRefunded(lines.clone())),
        (Expired, OrderEvent::Reinstated(OrderId::new(OTHER_ID))),
        (Paid, OrderEvent::Exchanged(line(POOL), line(PoolId::Sale(SaleId::new(OTHER_ID))))),
        (Paid, OrderEvent::ShipsFromChanged),
        (Canceled, OrderEvent::Withdrawn(lines.clone(), WithdrawalEffect::Canceled)),
        (Confirmed, OrderEvent::WithdrawalDecided(false)),
        (Paid, OrderEvent::LabelOutdated),
        (PaymentPending, OrderEvent::TotalChanged(PRICE + 490)),
        (ReturnRequested, OrderEvent::DeliveryReported),
        (Paid, OrderEvent::CancellationRequested),
        (Paid, OrderEvent::CancellationRejected),
        (Shipping, OrderEvent::HandedOver),
    ]
    .map(|(status, what)| Event::OrderChanged { order, status, what });
    let others = [
        Event::OrderCreated {
            order,
            lines,
            total: PRICE,
            currency,
            pay_by,
            source: Source::Direct,
        },
        Event::OrderExtended { order, pay_by },
    ];
    [&steps[..], &changes, &others].concat()
}

fn payment_events() -> Vec<Event> {
    use PaymentEvent::{
        Canceled, Confirming, Declined, DisputeClosed, Disputed, DuplicateCapture, Failed, Paid,
        Received, RefundChanged, RefundFailed, RefundRequested, Refunded, Reviewed,
        TransferReversed,
    };
    let payment = ORDER.payment();
    let refund = RefundId::new(OTHER_ID);
    let amount = PRICE;
    let code = |what| match what {
        Declined | Failed => Some("card_declined".into()),
        DisputeClosed => Some("lost".into()),
        Reviewed => Some("disputed".into()),
        RefundFailed => Some("expired_or_canceled_card".into()),
        _ => None,
    };
    let payments = [Confirming, Declined, Paid, Failed, Canceled, Received, TransferReversed]
        .into_iter()
        .chain([Disputed, DisputeClosed, Reviewed])
        .map(|what| Event::Payment { payment, what, amount, code: code(what) });
    let refunds = [RefundRequested, Refunded, RefundFailed, RefundChanged, DuplicateCapture]
        .map(|what| Event::Refund { payment, refund, what, amount, code: code(what) });
    let carried = Event::CarriedOver { from: ORDER, to: OrderId::new(OTHER_ID), amount };
    payments.chain(refunds).chain([carried]).collect()
}

fn catalogue_events() -> Vec<Event> {
    let sales = [
        (SaleEvent::Created, Phase::Scheduled),
        (SaleEvent::Updated, Phase::Scheduled),
        (SaleEvent::Opened, Phase::Open),
        (SaleEvent::Paused, Phase::Paused),
        (SaleEvent::Resumed, Phase::Open),
        (SaleEvent::Closed, Phase::Closed),
        (SaleEvent::SoldOut, Phase::SoldOut),
        (SaleEvent::AvailableAgain, Phase::Open),
        (SaleEvent::Drawn, Phase::Open),
        (SaleEvent::CalledOff, Phase::Closed),
    ]
    .map(|(what, phase)| Event::Sale { sale: SALE, what, phase });
    let products = [
        (ProductEvent::Created, false),
        (ProductEvent::Updated, false),
        (ProductEvent::StatusChanged, true),
    ]
    .map(|(what, discontinued)| Event::Product { product: PRODUCT, what, discontinued });
    let entries = [
        (EntryStatus::Waiting, None, None),
        (EntryStatus::Promoted, Some(ORDER), None),
        (EntryStatus::Left, None, Some(EntryEnd::ByCustomer)),
        (EntryStatus::Closed, None, Some(EntryEnd::SaleClosed)),
    ]
    .map(|(status, order, reason)| Event::Waitlist {
        entry: ENTRY,
        pool: POOL,
        status,
        order,
        reason,
    });
    let balances = Balances { available: 120, held: 30, sold: 350, scrapped: 0 };
    let others = [
        Event::WaitlistLowered { entry: ENTRY, pool: POOL, quantity: 1 },
        Event::StockChanged { pool: POOL, balances, waiting: 0 },
        Event::SettingsChanged,
        Event::ShopChanged,
    ];
    [&sales[..], &products, &entries, &others].concat()
}

fn account_events() -> Vec<Event> {
    use UserEvent::{Blocked, Erased, PasswordChanged, RoleChanged, SignedUp, Unblocked, Updated};
    let users = [SignedUp, Updated, PasswordChanged, RoleChanged, Blocked, Unblocked, Erased]
        .map(|what| Event::User { user: USER, what });
    let sessions = [SessionEvent::Opened, SessionEvent::Closed, SessionEvent::ReuseDetected]
        .map(|what| Event::Session { session: SESSION, user: USER, what });
    [&users[..], &sessions].concat()
}

/// Returns example data for each type of event. Amounts take their currency from `order`.
fn examples(order: &Order) -> BTreeMap<&'static str, Value> {
    let missed = EventsMissedData {
        after: "917000".into(),
        until_revision: 918_273,
        reason: "restored".into(),
        restored_to: Some(rfc3339::format(NOW)),
    };
    [order_events(order.currency), payment_events(), catalogue_events(), account_events()]
        .iter()
        .flatten()
        .map(|event| (event.name(), event_data::of(event, STAMP, Some(order))))
        .chain([("webhook.test", json!(WebhookTestData { webhook_id: WEBHOOK.to_string() }))])
        .chain([("webhook.events_missed", json!(missed))])
        .collect()
}

/// Replaces the contents of the first JSON block after a heading.
fn replace_block(page: &mut String, heading: &str, json: &str) {
    let section = page.find(heading).unwrap_or_else(|| panic!("the page lacks {heading}"));
    let start = section + page[section..].find("```json\n").unwrap() + "```json\n".len();
    let end = start + page[start..].find("\n```").unwrap();
    page.replace_range(start..end, json);
}

#[tokio::test]
async fn the_manual_has_a_current_example_of_every_type_of_event() {
    let site = Site::start().await;
    let price = json!({ "price": { "amount": PRICE, "currency": "EUR" } });
    let sale = site.sale_of(&site.product_of("Lamp", 1, &price).await, json!({ "units": 1 })).await;
    let placed = site.order(1, "key", &sale, 1).send().await.is(201);
    let id: OrderId = placed["id"].as_str().unwrap().parse().unwrap();
    let examples = examples(&site.node.read(|rows| rows.get::<Order>(id)).unwrap().unwrap());

    let recorded = std::fs::read_to_string(PAGE).unwrap();
    let mut page = recorded.clone();
    for (name, _) in event_data::schemas() {
        let data = examples.get(name).unwrap_or_else(|| panic!("{name} has no example"));
        replace_block(&mut page, &format!("### `{name}`"), &format!("{data:#}"));
    }
    let data = examples["order.expired"].clone();
    let whole = EventBody::notice(EventId::new(OTHER_ID), "order.expired", STAMP, data);
    replace_block(&mut page, "# Event types", &serde_json::to_string_pretty(&whole).unwrap());
    assert_eq!(page.matches("\n### ").count(), examples.len(), "the page has an unknown type");
    if std::env::var_os("UPDATE_GOLDENFILES").is_some() {
        std::fs::write(PAGE, page).unwrap();
    } else {
        assert!(recorded == page, "run this test with UPDATE_GOLDENFILES=1");
    }
}
