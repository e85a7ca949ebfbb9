//! The rows of a webhook: its configuration, and its delivery progress.
//!
//! They are separate because progress changes all the time. In a single row, that would keep changing
//! the row's version, and edits by staff would fail their version check.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::journal::event::EventPosition;
use crate::kernel::id::{EventId, WebhookId};
use crate::kernel::row::{Row, TableId, stamped};
use crate::kernel::value::{Millis, Revision, RowStamp, Sealed};

/// How many successful delivery attempts are kept for each webhook, and also how many failed ones.
pub const DELIVERIES_MAX: usize = 20;

/// An endpoint that receives events.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Webhook {
    /// The webhook's id.
    pub id: WebhookId,
    /// Where events are sent.
    pub url: String,
    /// The names of the events that are sent; empty for all.
    pub events: Vec<String>,
    /// Who disabled the webhook, or `None` while it is enabled.
    pub disabled: Option<DisabledBy>,
    /// The secret that signs each delivery, encrypted and bound to this webhook.
    pub secret: Sealed,
    /// The previous secret, and the time until which deliveries are signed with it as well as with the
    /// current secret.
    pub old_secret: Option<(Sealed, Millis)>,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
}

/// Who or what disabled a webhook.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum DisabledBy {
    /// Staff disabled the webhook.
    Staff,
    /// The webhook was disabled because no delivery attempt had succeeded for days.
    Failures,
    /// The endpoint responded that it is gone for good (HTTP 410).
    Gone,
}

impl DisabledBy {
    /// Returns the string that stands for this variant in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

impl Webhook {
    /// Returns whether the webhook subscribes to events with this name.
    pub fn wants(&self, event: &str) -> bool {
        self.events.is_empty() || self.events.iter().any(|wanted| wanted == event)
    }
}

impl Row for Webhook {
    const TABLE: TableId = TableId(75);
    const NAME: &'static str = "webhooks";
    type Key = WebhookId;

    fn key(&self) -> WebhookId {
        self.id
    }

    stamped!(row);
}

/// The delivery progress of a webhook.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WebhookProgress {
    /// The webhook that this progress belongs to.
    pub id: WebhookId,
    /// Every event up to this position in the event stream was either delivered, or is of a type that
    /// the webhook does not subscribe to.
    pub after: EventPosition,
    /// Rounds of deliveries that failed since the last success.
    pub failures: u32,
    /// When the current series of failed deliveries began.
    pub failing_since: Option<Millis>,
    /// The earliest time for the next delivery.
    pub next_at: Millis,
    /// The latest range of events that were deleted before they could be sent to the webhook.
    pub missed: Option<Missed>,
    /// The latest successful delivery attempts and the latest failed ones, oldest first.
    pub deliveries: Vec<Delivery>,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
}

/// A range of events that expired and were deleted before they could be sent to the webhook. Only the
/// latest such range is kept.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Missed {
    /// The missed events start after this position in the event stream.
    pub after: EventPosition,
    /// The missed events end at this log index.
    pub until: Revision,
}

/// An attempt to deliver an event.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Delivery {
    /// The id of the event that this attempt tried to deliver.
    pub event: EventId,
    /// The event's position in the event stream.
    pub place: EventPosition,
    /// When the delivery attempt began, by the cluster's clock.
    pub at: Millis,
    /// How long the delivery attempt took.
    pub took_ms: u32,
    /// The HTTP status, if there was a response.
    pub status: Option<u16>,
    /// Why the delivery attempt failed, or `None` if it succeeded.
    pub code: Option<String>,
}

impl Row for WebhookProgress {
    const TABLE: TableId = TableId(76);
    const NAME: &'static str = "webhook_progress";
    type Key = WebhookId;

    fn key(&self) -> WebhookId {
        self.id
    }

    stamped!(row);
}
