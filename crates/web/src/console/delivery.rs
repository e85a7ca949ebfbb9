//! The table of a webhook's deliveries.

use firstcome_api_types::webhook::DeliveryBody;
use maud::{Html, html};

use super::parts::{or_dash, table};
use crate::format::exact_time;
use crate::visit::Visit;
use crate::words::badge;

pub(super) fn deliveries(v: &Visit, all: impl IntoIterator<Item = DeliveryBody>) -> Html {
    let rows = all.into_iter().map(|it| {
        [
            exact_time(v, &it.at),
            or_dash(it.event),
            badge(v, if it.code.is_some() { "failed" } else { "sent" }),
            or_dash(it.status.map(|status| status.to_string()).or(it.code)),
            html! { (it.took_ms) " ms" },
        ]
    });
    table(v, ["time", "event", "status", "response", "duration"], rows)
}
