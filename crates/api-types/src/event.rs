//! Published events. They contain only ids, fixed keywords and numbers, and no personal data.

use std::borrow::Cow;

use firstcome_domain::event::{Event, EventPosition};
use firstcome_domain::id::{EventId, OrderId};
use firstcome_domain::journal::Journal;
use firstcome_domain::order::Order;
use firstcome_domain::value::Stamp;
use firstcome_domain::{Actor, Revision, RowSource, View as _};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::words::actor_text;
use crate::{event_data, rfc3339};

/// A published event.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Event)]
pub struct EventBody {
    /// Always `event`.
    #[schema(example = "event")]
    pub object: Cow<'static, str>,
    /// `evt_...`; use it to detect duplicates, or as `after` to resume after this event.
    pub id: String,
    /// `order.created`, `stock.changed`, ...
    pub r#type: Cow<'static, str>,
    /// The index of the log entry that caused the event. `REVISION:OFFSET` is the event's position.
    pub revision: u64,
    /// The event's position among the events of its log entry, from 0.
    pub offset: u32,
    /// When the event happened, by the cluster's clock (log time).
    #[schema(format = DateTime)]
    pub at: String,
    /// Who caused the event: `usr_...`, `key_...`, `anyone` for a request without a token, or `node` for
    /// what the shop does by itself, such as timers and orders made from a waitlist.
    pub actor: String,
    /// The event's details, such as IDs, amounts and quantities. The fields depend on the event's type.
    #[schema(value_type = Object)]
    pub data: Value,
}

impl EventBody {
    /// Returns whether the event is about the order with this id, or about its payment.
    pub fn is_about(&self, order: &str) -> bool {
        self.data["order_id"] == order
    }

    /// Converts the event at `offset` in a log entry to its API representation. `fact` is that event,
    /// with its tracking number decrypted.
    pub fn of(entry: &Journal, offset: u16, fact: &Event, rows: &dyn RowSource) -> Self {
        let order = order_of(fact).and_then(|id| rows.get::<Order>(id));
        let data = event_data::of(fact, entry.stamp, order.as_deref());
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

    /// Builds an event that is only sent to a webhook, and is not in the event log.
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

/// Returns the id of the order that an event is about. This covers events that report a change to an
/// order, a payment or a refund; all other events give `None`. If bank transfers were moved to another
/// order (`CarriedOver`), returns the order that they came from.
fn order_of(fact: &Event) -> Option<OrderId> {
    match fact {
        Event::OrderStatus { order, .. } | Event::OrderChanged { order, .. } => Some(*order),
        Event::CarriedOver { from, .. } => Some(*from),
        Event::Payment { payment, .. } | Event::Refund { payment, .. } => Some(payment.order()),
        _ => None,
    }
}

/// The error message for an event position that cannot be parsed.
pub const POSITION_FORMAT: &str =
    "must be the id of an event, or REVISION:OFFSET, such as 918273:0";

/// Parses a position in the event log: an event's id, `REVISION:OFFSET`, or a bare revision, which
/// means after all of its events. Returns `None` for any other text.
pub fn event_position(text: &str) -> Option<EventPosition> {
    if let Ok(id) = text.parse() {
        return EventPosition::of_id(id);
    }
    let (revision, offset) = text.split_once(':').map_or((text, None), |(r, o)| (r, Some(o)));
    let revision = Revision::new(revision.parse().ok()?);
    offset.map_or(Some(EventPosition::end_of(revision)), |offset| {
        Some(EventPosition { revision, offset: offset.parse().ok()? })
    })
}

/// Formats an event position as `REVISION:OFFSET`, or as `REVISION` if it is after all events of
/// that revision. [`event_position`] parses both.
pub fn position_text(place: EventPosition) -> String {
    let EventPosition { revision, offset } = place;
    if place == EventPosition::end_of(revision) {
        revision.to_string()
    } else {
        format!("{revision}:{offset}")
    }
}
