//! The `data` of each type of event: its JSON, and its schema.

mod shapes;

use firstcome_domain::BuyerText;
use firstcome_domain::event::{self, EVENT_NAMES, Event, OrderEvent};
use firstcome_domain::id::OrderId;
use firstcome_domain::order::Order;
use firstcome_domain::value::{Currency, Stamp};
use serde_json::{Value, json};

pub use self::shapes::*;
use crate::operation::{SchemaOf, schema_of};
use crate::rfc3339;
use crate::stock::Numbers;
use crate::words::{phase_word, pool_text, source_word};

/// Returns the name of every event type with the schema of its data. This includes `webhook.test` and
/// `webhook.events_missed`, which are only sent to webhooks.
pub fn schemas() -> impl Iterator<Item = (&'static str, SchemaOf)> {
    let names = EVENT_NAMES.iter().copied().chain(["webhook.test", "webhook.events_missed"]);
    names.map(|name| (name, schema(name)))
}

/// Returns the schema of `data` for the event type with this name. An unknown name is no error: it
/// gets a fallback for its prefix, such as `order`, or else `NoData`.
fn schema(name: &str) -> SchemaOf {
    match name.split_once('.').unwrap_or_default() {
        ("order", "created") => schema_of::<OrderCreatedData>(),
        ("order", "extended") => schema_of::<OrderExtendedData>(),
        ("order", "tracking_changed") => schema_of::<TrackingChangedData>(),
        ("order", "units_refunded") => schema_of::<UnitsRefundedData>(),
        ("order", "reinstated") => schema_of::<ReinstatedData>(),
        ("order", "exchanged") => schema_of::<ExchangedData>(),
        ("order", "withdrawn") => schema_of::<WithdrawnData>(),
        ("order", "withdrawal_decided") => schema_of::<WithdrawalDecidedData>(),
        ("order", "total_changed") => schema_of::<TotalChangedData>(),
        ("order", status) if crate::words::OrderStatus::WORDS.contains(&status) => {
            schema_of::<OrderStatusData>()
        }
        ("order", _) => schema_of::<OrderChangedData>(),
        ("payment", what) if what.starts_with("refund") || what == "duplicate_capture" => {
            schema_of::<RefundData>()
        }
        ("payment", "carried_over") => schema_of::<CarriedOverData>(),
        ("payment", _) => schema_of::<PaymentData>(),
        ("stock", _) => schema_of::<StockData>(),
        ("sale", _) => schema_of::<SaleData>(),
        ("product", _) => schema_of::<ProductData>(),
        ("user", _) => schema_of::<UserData>(),
        ("session", _) => schema_of::<SessionData>(),
        ("waitlist", "lowered") => schema_of::<WaitlistLoweredData>(),
        ("waitlist", _) => schema_of::<WaitlistData>(),
        ("webhook", "test") => schema_of::<WebhookTestData>(),
        ("webhook", _) => schema_of::<EventsMissedData>(),
        _ => schema_of::<NoData>(),
    }
}

/// Builds the JSON `data` of an event. `row` is the order that the event is about, and supplies the
/// currency and the `test` and `external` flags. For a new order, the log index in `stamp` is reported
/// as its `ticket`, which decides who was first.
pub fn of(fact: &Event, stamp: Stamp, row: Option<&Order>) -> Value {
    let currency = row.map(|it| it.currency);
    let about = |id: OrderId| EventOrder {
        order_id: id.to_string(),
        test: row.is_some_and(Order::is_test).then_some(true),
    };
    let payment_of = |order: OrderId, amount: i64, code: Option<&String>| PaymentData {
        order: about(order),
        payment_id: order.payment().to_string(),
        amount: money(amount, currency),
        code: code.cloned(),
        external: row.is_some_and(Order::is_external).then_some(true),
    };
    match fact {
        Event::OrderCreated { order, lines, total, currency, pay_by, source } => {
            json!(OrderCreatedData {
                order_id: order.to_string(),
                lines: shown_lines(lines, Some(*currency)),
                total: money(*total, Some(*currency)),
                pay_by: rfc3339::format(*pay_by),
                source: source_word(*source),
                ticket: stamp.revision.get(),
            })
        }
        Event::OrderExtended { order, pay_by } => json!(OrderExtendedData {
            order_id: order.to_string(),
            pay_by: rfc3339::format(*pay_by)
        }),
        Event::OrderStatus { order, from, to, due_at, tracking_no } => json!(OrderStatusData {
            order: about(*order),
            payment_id: order.payment().to_string(),
            from: from.as_str().into(),
            to: to.as_str().into(),
            due_at: due_at.map(rfc3339::format),
            tracking_no: tracking_no.as_ref().and_then(BuyerText::to_plain),
        }),
        Event::OrderChanged { order, status, what } => of_change(
            OrderChangedData { order: about(*order), status: status.as_str().into() },
            what,
            currency,
        ),
        Event::Payment { payment, amount, code, .. } => {
            json!(payment_of(payment.order(), *amount, code.as_ref()))
        }
        Event::Refund { payment, refund, amount, code, .. } => json!(RefundData {
            payment: payment_of(payment.order(), *amount, code.as_ref()),
            refund_id: Some(refund.to_string()),
        }),
        Event::CarriedOver { from, to, amount } => json!(CarriedOverData {
            payment: payment_of(*from, *amount, None),
            new_order_id: to.to_string()
        }),
        Event::StockChanged { pool, balances, waiting } => {
            json!(StockData { pool: pool_text(*pool), numbers: Numbers::of(*balances, *waiting) })
        }
        Event::Sale { sale, phase, .. } => {
            json!(SaleData { sale_id: sale.to_string(), state: phase_word(*phase) })
        }
        Event::Product { product, discontinued, .. } => {
            let status = if *discontinued { "discontinued" } else { "available" };
            json!(ProductData { product_id: product.to_string(), status: status.into() })
        }
        Event::SettingsChanged | Event::ShopChanged => json!(NoData {}),
        Event::User { user, .. } => json!(UserData { user_id: user.to_string() }),
        Event::Session { session, user, .. } => {
            json!(SessionData { session_id: session.to_string(), user_id: user.to_string() })
        }
        Event::Waitlist { entry, pool, order, reason, .. } => json!(WaitlistData {
            waitlist_entry_id: entry.to_string(),
            pool: pool_text(*pool),
            order_id: order.map(|id| id.to_string()),
            reason: reason.map(|it| it.as_str().into()),
        }),
        Event::WaitlistLowered { entry, pool, quantity } => json!(WaitlistLoweredData {
            waitlist_entry_id: entry.to_string(),
            pool: pool_text(*pool),
            quantity: *quantity
        }),
    }
}

/// Returns the JSON `data` of an event that changes an order's details, such as its tracking number,
/// rather than advancing its status.
fn of_change(order: OrderChangedData, what: &OrderEvent, currency: Option<Currency>) -> Value {
    match what.clone() {
        OrderEvent::TrackingChanged { tracking_no, carrier } => {
            let tracking_no = tracking_no.as_ref().and_then(BuyerText::to_plain);
            json!(TrackingChangedData { order, tracking_no, carrier })
        }
        OrderEvent::UnitsRefunded(lines) => {
            json!(UnitsRefundedData { order, lines: shown_lines(&lines, currency) })
        }
        OrderEvent::Reinstated(new) => {
            json!(ReinstatedData { order, new_order_id: new.to_string() })
        }
        OrderEvent::Exchanged(from, to) => json!(ExchangedData {
            order,
            from: pool_text(from.pool),
            to: pool_text(to.pool),
            quantity: to.quantity
        }),
        OrderEvent::Withdrawn(lines, effect) => json!(WithdrawnData {
            order,
            lines: shown_lines(&lines, currency),
            effect: effect.as_str().into()
        }),
        OrderEvent::WithdrawalDecided(accepted) => json!(WithdrawalDecidedData { order, accepted }),
        OrderEvent::TotalChanged(total) => {
            json!(TotalChangedData { order, total: money(total, currency) })
        }
        OrderEvent::AddressChanged
        | OrderEvent::ShipsFromChanged
        | OrderEvent::LabelOutdated
        | OrderEvent::DeliveryReported
        | OrderEvent::CancellationRequested
        | OrderEvent::CancellationRejected
        | OrderEvent::HandedOver
        | OrderEvent::ReturnRejected
        | OrderEvent::ReturnWithdrawn => json!(order),
    }
}

fn money(amount: i64, currency: Option<Currency>) -> EventMoney {
    EventMoney { amount, currency: currency.map(|it| it.as_str().to_owned()) }
}

fn shown_lines(lines: &[event::EventLine], currency: Option<Currency>) -> Vec<EventLine> {
    let shown = |line: &event::EventLine| EventLine {
        pool: pool_text(line.pool),
        quantity: line.quantity,
        unit_price: money(line.unit_price, currency),
    };
    lines.iter().map(shown).collect()
}
