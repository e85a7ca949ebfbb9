//! An order's history, from its events.
//!
//! Events are not indexed by order id. So this searches all events from the log entry that placed the
//! order to the one that last changed it, a bounded range at a time.

use firstcome_api_types::code::Code;
use firstcome_api_types::event::EventBody;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_i18n::text;
use maud::{Html, html};
use serde::Deserialize as _;

use super::parts::{Titles, card};
use crate::error::PageError;
use crate::format::{exact_time, money};
use crate::url;
use crate::visit::Visit;
use crate::words::word;

/// The most API requests for events that one page of an order's history makes. It is well below the 20
/// requests per second that staff may make by default.
const READS_MAX: usize = 10;

/// Renders an order's event history under a heading, or nothing if the visitor may not read events.
pub(super) async fn of(v: &Visit, order: &OrderBody) -> Result<Html, PageError> {
    let history = since(v, order, order.ticket.saturating_sub(1)).await?;
    Ok(card(&text!(v, "console-history-history"), &history.unwrap_or_default()))
}

/// Renders the order's events after the log index `revision`. If they have expired, renders a notice,
/// followed by the events of the order's latest change if those still exist. Returns `None` if the
/// visitor may not read events.
pub(super) async fn since(
    v: &Visit,
    order: &OrderBody,
    revision: u64,
) -> Result<Option<Html>, PageError> {
    match search(v, order, revision.saturating_add(1)).await {
        Err(PageError::Refused(problem)) if problem.status == 403 => Ok(None),
        Err(PageError::Refused(problem)) if problem.code == Code::CursorExpired => {
            // The order's older events have expired, but those of its latest change may still exist.
            let latest = search(v, order, order.revision).await.unwrap_or_default();
            Ok(Some(html! { p.empty { (text!(v, "console-history-expired")) } (latest) }))
        }
        history => history.map(Some),
    }
}

/// Loads and renders the order's events from revision `first` on, resuming at the URL's `cursor` if
/// it has one. If `READS_MAX` pages are not enough, adds a link that continues the search, and the
/// events of the latest change.
async fn search(v: &Visit, order: &OrderBody, first: u64) -> Result<Html, PageError> {
    let from = |revision: u64| {
        op::list_events().query("order_id", &order.id).query("after", revision.saturating_sub(1))
    };
    let mut events = Vec::new();
    let mut cursor = v.query_param("cursor");
    for _ in 0..READS_MAX {
        let page = v.send(from(first).page(100, cursor.take())).await?;
        events.extend(page.data);
        let is_whole = events.last().is_some_and(|event| event.revision >= order.revision);
        match page.next_cursor.filter(|_| !is_whole) {
            Some(next) => cursor = Some(next),
            None => return Ok(html! { ol.story { (items(v, order, &events).await) } }),
        }
    }
    let latest = v.send(from(order.revision).query("limit", 100)).await?;
    Ok(html! {
        ol.story {
            (items(v, order, &events).await)
            li { a href={ "/console/orders/" (order.id) "?cursor=" (url::encode(&cursor.unwrap_or_default())) } {
                (text!(v, "console-history-keep-searching"))
            } }
            (items(v, order, &latest.data).await)
        }
    })
}

async fn items(v: &Visit, order: &OrderBody, events: &[EventBody]) -> Html {
    let others = events.iter().filter(|event| event.actor != order.customer_id);
    let ids = others.flat_map(|event| [Some(&*event.actor), event.data["new_order_id"].as_str()]);
    let titles = Titles::of(v, ids.flatten().collect()).await;
    // Hide extensions of the payment deadline that were caused by the buyer completing a reservation or
    // starting a payment: staff did not grant them.
    let is_part_of_checkout =
        |event: &EventBody| event.r#type == "order.extended" && event.actor == order.customer_id;
    html! {
        @for event in events.iter().filter(|event| !is_part_of_checkout(event)) {
            li {
                strong { (word(v, &event.r#type)) }
                (details(v, &titles, event))
                div.hint {
                    (exact_time(v, &event.at))
                    @if event.actor == order.customer_id { " · " (word(v, "customer")) }
                    @else if event.actor != "node" { " · " (titles.link(v, &event.actor)) }
                    @else if matches!(&*event.r#type, "order.shipping" | "order.delivered") {
                        " · " (text!(v, "console-order-assumed"))
                    }
                }
            }
        }
    }
}

/// Renders an event's details for an order's history, such as the tracking number or the amount.
fn details(v: &Visit, titles: &Titles, event: &EventBody) -> Html {
    let data = &event.data;
    let code =
        |name: &str| html! { @if let Some(text) = data[name].as_str() { " " code { (text) } } };
    html! {
        @match &*event.r#type {
            "order.created" => { @if data["source"] == "waitlist" { " · " (word(v, "waitlist.promoted")) } },
            "order.shipping" | "order.tracking_changed" => { (code("carrier")) (code("tracking_no")) },
            "order.reinstated" => { @if let Some(id) = data["new_order_id"].as_str() { " " (titles.link(v, id)) } },
            "order.units_refunded" => {
                @let lines = data["lines"].as_array().into_iter().flatten();
                " × " (lines.filter_map(|line| line["quantity"].as_u64()).sum::<u64>())
            },
            _ => {
                @if let Ok(amount) = MoneyBody::deserialize(&data["amount"]) { " " (money(v, &amount)) }
                (code("code"))
            },
        }
    }
}
