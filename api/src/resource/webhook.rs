//! Webhooks and their deliveries.

use firstcome_domain::webhook::{Delivery, DisabledBy, Webhook, WebhookProgress};
use serde::Serialize;
use utoipa::ToSchema;

use crate::paging::position_text;
use crate::rfc3339;
use crate::words;

/// A webhook, without its secret.
#[derive(Serialize, ToSchema)]
#[schema(as = Webhook)]
pub(crate) struct WebhookBody {
    /// Always `webhook`.
    #[schema(example = "webhook")]
    object: &'static str,
    /// `whk_...`
    id: String,
    /// Where events are sent.
    #[schema(example = "https://shop.example/events")]
    url: String,
    /// The types of the events that are sent; empty for all.
    #[schema(example = json!(["order.paid", "order.canceled"]))]
    events: Vec<String>,
    /// Whether events are sent.
    enabled: bool,
    /// Who disabled it; `failures`: there was no success for 3 days; `gone`: the server answered
    /// 410.
    #[schema(value_type = Option<words::WebhookDisabler>)]
    disabled_by: Option<&'static str>,
    /// Until when the last secret signs as well.
    #[schema(format = DateTime)]
    old_secret_until: Option<String>,
    /// `REVISION:OFFSET`: everything up to this event was delivered, or is not wanted.
    after: String,
    /// Attempts that failed since the last success.
    failures: u32,
    #[schema(format = DateTime)]
    failing_since: Option<String>,
    /// When the next attempt is due after a failure.
    retry_at: Option<String>,
    /// Events that it never got, because they were removed first.
    missed: Option<MissedBody>,
    created_at: String,
    /// The log entry that created it.
    revision: u64,
}

/// A gap in what a webhook was told.
#[derive(Serialize, ToSchema)]
#[schema(as = MissedEvents)]
struct MissedBody {
    /// `REVISION:OFFSET` of the last event before the gap.
    after: String,
    /// The last revision in the gap.
    until_revision: u64,
}

/// A webhook with a new secret.
#[derive(Serialize, ToSchema)]
#[schema(as = WebhookWithSecret)]
pub(crate) struct WebhookWithSecret<'s> {
    #[serde(flatten)]
    pub(crate) webhook: WebhookBody,
    /// Signs what is sent. Only this response has it.
    #[schema(example = "whsec_...")]
    pub(crate) secret: &'s str,
}

impl WebhookBody {
    pub(crate) fn of(webhook: &Webhook, progress: &WebhookProgress) -> Self {
        let missed = progress.missed.map(|missed| MissedBody {
            after: position_text(missed.after),
            until_revision: missed.until.get(),
        });
        Self {
            object: "webhook",
            id: webhook.id.to_string(),
            url: webhook.url.clone(),
            events: webhook.events.clone(),
            enabled: webhook.disabled.is_none(),
            disabled_by: webhook.disabled.map(DisabledBy::as_str),
            old_secret_until: webhook.old_secret.as_ref().map(|(_, until)| rfc3339::format(*until)),
            after: position_text(progress.after),
            failures: progress.failures,
            failing_since: progress.failing_since.map(rfc3339::format),
            retry_at: (progress.failures > 0 && webhook.disabled.is_none())
                .then(|| rfc3339::format(progress.next_at)),
            missed,
            created_at: rfc3339::format(webhook.row.created.now),
            revision: webhook.row.created.revision.get(),
        }
    }
}

/// An attempt to deliver an event.
#[derive(Serialize, ToSchema)]
#[schema(as = WebhookDelivery)]
pub(crate) struct DeliveryBody {
    /// Always `webhook_delivery`.
    #[schema(example = "webhook_delivery")]
    object: &'static str,
    /// `evt_...`: the `webhook-id`.
    event_id: String,
    /// `REVISION:OFFSET` of the event; `null` for a test.
    event: Option<String>,
    /// When it began.
    #[schema(format = DateTime)]
    at: String,
    took_ms: u32,
    /// The HTTP status of the response, if there was one.
    status: Option<u16>,
    /// Why it failed; `null` for a success.
    #[schema(value_type = Option<words::DeliveryFailure>)]
    code: Option<String>,
}

impl DeliveryBody {
    pub(crate) fn of(delivery: &Delivery) -> Self {
        Self {
            object: "webhook_delivery",
            event_id: delivery.event.to_string(),
            event: Some(position_text(delivery.place)),
            at: rfc3339::format(delivery.at),
            took_ms: delivery.took_ms,
            status: delivery.status,
            code: delivery.code.clone(),
        }
    }

    /// An attempt that was a test.
    pub(crate) fn of_test(delivery: &Delivery) -> Self {
        Self { event: None, ..Self::of(delivery) }
    }
}

/// The last deliveries of a webhook.
#[derive(Serialize, ToSchema)]
#[schema(as = WebhookDeliveries)]
pub(crate) struct DeliveriesBody {
    /// Always `list`.
    #[schema(example = "list")]
    object: &'static str,
    /// The last 20 that succeeded and the last 20 that failed, newest first.
    data: Vec<DeliveryBody>,
    /// Always `null`.
    next_cursor: Option<String>,
}

impl DeliveriesBody {
    pub(crate) fn of(progress: &WebhookProgress) -> Self {
        let data = progress.deliveries.iter().rev().map(DeliveryBody::of).collect();
        Self { object: "list", data, next_cursor: None }
    }
}
