//! The table of what was sent to a webhook, and how that went.

use maud::{Markup, html};
use serde::Deserialize;

use super::{or_dash, table};
use crate::look::exact_time;
use crate::visit::Visit;
use crate::words::badge;

#[derive(Deserialize)]
pub(super) struct Delivery {
    at: String,
    event: Option<String>,
    code: Option<String>,
    status: Option<u16>,
    took_ms: u64,
}

pub(super) fn deliveries(v: &Visit, all: impl IntoIterator<Item = Delivery>) -> Markup {
    let rows = all.into_iter().map(|it| {
        [
            exact_time(&it.at),
            or_dash(it.event),
            badge(v, if it.code.is_some() { "failed" } else { "sent" }),
            or_dash(it.status.map(|status| status.to_string()).or(it.code)),
            html! { (it.took_ms) " ms" },
        ]
    });
    table(v, ["time", "event", "status", "response", "duration"], rows)
}
