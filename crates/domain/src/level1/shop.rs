//! The stored formats of feature level 1 for settings, keys, webhooks and reconciliations.

use serde::{Deserialize, Serialize};

use super::shape::{absent, frozen, present, shapes, two_versions};
use crate::journal::event::EventPosition;
use crate::kernel::id::WebhookId;
use crate::kernel::identity::LimitBy;
use crate::kernel::value::{Millis, Revision, RowStamp, Sealed};
use crate::keyring::row::{Keyring, KeyringEntry, MasterVersion};
use crate::payment::row::Provider;
use crate::reconciliation::row::{Reconciliation, Report};
use crate::settings::command::SettingsUpdate;
use crate::settings::row::Settings;
use crate::webhook::row::{Delivery, DisabledBy, Missed, Webhook, WebhookProgress};

#[derive(Serialize, Deserialize)]
#[serde(remote = "Settings")]
struct SettingsV1 {
    pay_within_ms: i64,
    confirm_grace_ms: i64,
    pay_attempts: u32,
    refund_limit: Option<i64>,
    max_pending_orders: u32,
    waitlist_cap: u32,
    outage_grace_min_ms: i64,
    outage_grace_max_ms: i64,
    ship_after_ms: Option<i64>,
    deliver_after_ms: Option<i64>,
    return_window_ms: i64,
    #[serde(with = "present")]
    return_after_ms: Option<i64>,
    receipt_retention_ms: i64,
    event_retention_ms: i64,
    access_token_ms: i64,
    refresh_idle_ms: i64,
    refresh_absolute_ms: i64,
    order_retention_ms: Option<i64>,
    ledger_retention_ms: Option<i64>,
    #[serde(with = "absent")]
    require_second_factor: bool,
    #[serde(with = "absent")]
    second_factor_since: Revision,
    #[serde(with = "absent")]
    limit_by: LimitBy,
    row: RowStamp,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "SettingsUpdate")]
struct SettingsUpdateV1 {
    if_version: u64,
    #[serde(with = "frozen")]
    settings: Settings,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Keyring")]
struct KeyringV1 {
    versions: Vec<MasterVersion>,
    keys: Vec<KeyringEntry>,
    row: RowStamp,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Webhook")]
struct WebhookV1 {
    id: WebhookId,
    url: String,
    events: Vec<String>,
    disabled: Option<DisabledBy>,
    secret: Sealed,
    old_secret: Option<(Sealed, Millis)>,
    row: RowStamp,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "WebhookProgress")]
struct WebhookProgressV1 {
    id: WebhookId,
    after: EventPosition,
    failures: u32,
    failing_since: Option<Millis>,
    next_at: Millis,
    missed: Option<Missed>,
    deliveries: Vec<Delivery>,
    row: RowStamp,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Reconciliation")]
struct ReconciliationV1 {
    day: u32,
    provider: Provider,
    wanted_at: Option<Millis>,
    report: Option<Report>,
    row: RowStamp,
}

shapes! {
    Settings as SettingsV1, SettingsUpdate as SettingsUpdateV1, Keyring as KeyringV1,
    Webhook as WebhookV1, WebhookProgress as WebhookProgressV1, Reconciliation as ReconciliationV1
}
two_versions! { Settings, SettingsUpdate, Keyring, Webhook, WebhookProgress, Reconciliation }
