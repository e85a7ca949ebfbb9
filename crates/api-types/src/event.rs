//! Events: ids, words and numbers; no personal data.

use std::borrow::Cow;

use firstcome_domain::event::{Event, EventLine, EventPosition, OrderEvent};
use firstcome_domain::id::{EventId, OrderId};
use firstcome_domain::journal::Journal;
use firstcome_domain::order::Order;
use firstcome_domain::value::{Currency, Stamp};
use firstcome_domain::waitlist::EntryEnd;
use firstcome_domain::{Actor, Revision, View};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::ToSchema;

use crate::rfc3339;
use crate::words::{actor_text, phase_word, pool_text, source_word};

/// A published event.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Event)]
pub struct EventBody {
    /// Always `event`.
    #[schema(example = "event")]
    pub object: Cow<'static, str>,
    /// `evt_...`; use it to detect duplicates.
    pub id: String,
    /// `order.created`, `stock.changed`, ...
    pub r#type: Cow<'static, str>,
    /// Resume after this event with `?after=REVISION:OFFSET`.
    pub revision: u64,
    /// Position within the revision, from 0.
    pub offset: u32,
    /// Log time.
    #[schema(format = DateTime)]
    pub at: String,
    /// `usr_...`, or `node` for timers and for orders made from a waitlist.
    pub actor: String,
    /// IDs, amounts and quantities; depends on the type.
    #[schema(value_type = Object)]
    pub data: Value,
}

impl EventBody {
    /// Whether it is about this order or its payment.
    pub fn is_about(&self, order: &str) -> bool {
        self.data["order_id"] == order
    }

    /// Shows the events of one log entry, each with its offset.
    pub fn all(entry: &Journal, rows: &impl View) -> impl Iterator<Item = (u32, Self)> {
        let offsets = (0_u16..).zip(&entry.events);
        offsets.map(move |(offset, fact)| (offset.into(), Self::of(entry, offset, fact, rows)))
    }

    /// Shows one event of a log entry.
    pub fn of(entry: &Journal, offset: u16, fact: &Event, rows: &impl View) -> Self {
        // Events store neither the currency of their order nor whether it is a test.
        let order = order_of(fact).and_then(|id| rows.get::<Order>(id));
        let mut data = data(fact, entry.stamp, order.as_ref().map(|order| order.currency));
        if order.is_some_and(|order| order.is_test()) {
            data["test"] = true.into();
        }
        Self {
            object: "event".into(),
            id: entry.event_id(offset).to_string(),
            r#type: fact.name().into(),
            revision: entry.stamp.revision.get(),
            offset: offset.into(),
            at: rfc3339::format(entry.stamp.now),
            actor: actor_text(entry.actor_of(offset)),
            data,
        }
    }

    /// Something that only a webhook is told, in the form of an event.
    pub fn notice(id: EventId, name: &'static str, at: Stamp, data: Value) -> Self {
        Self {
            object: "event".into(),
            id: id.to_string(),
            r#type: name.into(),
            revision: at.revision.get(),
            offset: 0,
            at: rfc3339::format(at.now),
            actor: actor_text(Actor::Node),
            data,
        }
    }
}

/// The order of an event that can follow its payment.
fn order_of(fact: &Event) -> Option<OrderId> {
    match fact {
        Event::OrderStatus { order, .. } | Event::OrderChanged { order, .. } => Some(*order),
        Event::Payment { payment, .. } => Some(payment.order()),
        _ => None,
    }
}

fn money(amount: i64, currency: Option<Currency>) -> Value {
    json!({ "amount": amount, "currency": currency.as_ref().map(Currency::as_str) })
}

fn shown_lines(lines: &[EventLine], currency: Option<Currency>) -> Value {
    let shown = |line: &EventLine| {
        json!({
            "pool": pool_text(line.pool),
            "quantity": line.quantity,
            "unit_price": money(line.unit_price, currency),
        })
    };
    lines.iter().map(shown).collect()
}

fn data(fact: &Event, stamp: Stamp, currency: Option<Currency>) -> Value {
    match fact {
        Event::OrderCreated { order, lines, total, currency, pay_by, source } => {
            json!({
                "order_id": order.to_string(),
                "lines": shown_lines(lines, Some(*currency)),
                "total": money(*total, Some(*currency)),
                "pay_by": rfc3339::format(*pay_by),
                "source": source_word(*source),
                "ticket": stamp.revision.get(),
            })
        }
        Event::OrderExtended { order, pay_by } => {
            json!({ "order_id": order.to_string(), "pay_by": rfc3339::format(*pay_by) })
        }
        Event::OrderStatus { order, from, to, due_at, tracking_no } => json!({
            "order_id": order.to_string(),
            "payment_id": order.payment().to_string(),
            "from": from.as_str(),
            "to": to.as_str(),
            "due_at": due_at.map(rfc3339::format),
            "tracking_no": tracking_no,
        }),
        Event::OrderChanged { order, status, what } => {
            let mut data = match what {
                OrderEvent::TrackingChanged { tracking_no, carrier } => {
                    json!({ "tracking_no": tracking_no, "carrier": carrier })
                }
                OrderEvent::UnitsRefunded(lines) => {
                    json!({ "lines": shown_lines(lines, currency) })
                }
                OrderEvent::Reinstated(new) => json!({ "new_order_id": new.to_string() }),
                OrderEvent::Exchanged(from, to) => {
                    json!({ "from": pool_text(from.pool), "to": pool_text(to.pool), "quantity": to.quantity })
                }
                OrderEvent::Withdrawn(lines, effect) => {
                    json!({ "lines": shown_lines(lines, currency), "effect": effect.as_str() })
                }
                OrderEvent::WithdrawalDecided(accepted) => json!({ "accepted": accepted }),
                OrderEvent::AddressChanged
                | OrderEvent::ShipsFromChanged
                | OrderEvent::LabelOutdated
                | OrderEvent::ReturnRejected
                | OrderEvent::ReturnWithdrawn => json!({}),
            };
            data["order_id"] = order.to_string().into();
            data["status"] = status.as_str().into();
            data
        }
        Event::WaitlistLowered { entry, pool, quantity } => {
            json!({ "waitlist_entry_id": entry.to_string(), "pool": pool_text(*pool), "quantity": quantity })
        }
        Event::Payment { payment, what: _, amount, code } => json!({
            "payment_id": payment.to_string(),
            "order_id": payment.order().to_string(),
            "amount": money(*amount, currency),
            "code": code,
        }),
        Event::StockChanged { pool, balances, waiting } => json!({
            "pool": pool_text(*pool),
            "stocked": balances.stocked(),
            "available": balances.available,
            "held": balances.held,
            "sold": balances.sold,
            "scrapped": balances.scrapped,
            "waiting": waiting,
        }),
        Event::Sale { sale, what: _, phase } => {
            json!({ "sale_id": sale.to_string(), "state": phase_word(*phase) })
        }
        Event::Product { product, what: _, discontinued } => {
            let status = if *discontinued { "discontinued" } else { "available" };
            json!({ "product_id": product.to_string(), "status": status })
        }
        Event::SettingsChanged | Event::ShopChanged => Value::Object(Map::new()),
        Event::User { user, what: _ } => json!({ "user_id": user.to_string() }),
        Event::Session { session, user, what: _ } => {
            json!({ "session_id": session.to_string(), "user_id": user.to_string() })
        }
        Event::Waitlist { entry, pool, status: _, order, reason } => json!({
            "waitlist_entry_id": entry.to_string(),
            "pool": pool_text(*pool),
            "order_id": order.map(|id| id.to_string()),
            "reason": reason.map(EntryEnd::as_str),
        }),
    }
}

/// Reads `REVISION:OFFSET`, the place of an event. A bare revision is behind all of its events.
pub fn event_position(text: &str) -> Option<EventPosition> {
    let (revision, offset) = text.split_once(':').map_or((text, None), |(r, o)| (r, Some(o)));
    let revision = Revision::new(revision.parse().ok()?);
    offset.map_or(Some(EventPosition::end_of(revision)), |offset| {
        Some(EventPosition { revision, offset: offset.parse().ok()? })
    })
}

/// Writes what [`event_position`] reads.
pub fn position_text(place: EventPosition) -> String {
    let EventPosition { revision, offset } = place;
    if place == EventPosition::end_of(revision) {
        revision.to_string()
    } else {
        format!("{revision}:{offset}")
    }
}
