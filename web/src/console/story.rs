//! What happened to an order, from its events.
//!
//! Events have no index by order. They are searched from the entry that placed the order to the
//! one that last changed it, a bounded stretch at a time.

use firstcome_api_types::event::EventBody;
use firstcome_api_types::order::OrderBody;
use maud::{Markup, html};

use super::link;
use crate::look;
use crate::look::exact_time;
use crate::model::List;
use crate::visit::{PageError, Visit};
use crate::words::word;

/// Well below the 20 requests a second that staff may make by default.
const READS_MAX: usize = 10;

/// The story; nothing for roles that may not read events.
pub(super) async fn of(v: &Visit, order: &OrderBody) -> Result<Markup, PageError> {
    let story = match search(v, order).await {
        Err(PageError::Refused(problem)) if problem.status == 403 => return Ok(html! {}),
        Err(PageError::Refused(problem)) if problem.code == "cursor_expired" => {
            html! { p.empty { (v.say("Events this old are no longer kept.", "보관 기간이 지난 이벤트입니다.")) } }
        }
        story => story?,
    };
    Ok(html! { h2 { (v.say("History", "진행 내역")) } (story) })
}

async fn search(v: &Visit, order: &OrderBody) -> Result<Markup, PageError> {
    let from = |revision: u64| {
        format!(
            "/v1/admin/events?limit=100&order_id={}&after={}",
            order.id,
            revision.saturating_sub(1)
        )
    };
    let (mut events, mut cursor) = (Vec::new(), v.cursor());
    for _ in 0..READS_MAX {
        let page: List<EventBody> = v.own(&(from(order.ticket) + &cursor)).await?;
        events.extend(page.data);
        let is_whole = events.last().is_some_and(|event| event.revision >= order.revision);
        match page.next_cursor.filter(|_| !is_whole) {
            Some(next) => cursor = format!("&cursor={}", look::escaped(&next)),
            None => return Ok(html! { ol.story { (items(v, &events)) } }),
        }
    }
    let latest: List<EventBody> = v.own(&from(order.revision)).await?;
    Ok(html! {
        ol.story {
            (items(v, &events))
            li { a href={ "/console/orders/" (order.id) "?" (cursor) } {
                (v.say("There may be more in between: keep searching", "사이에 내역이 더 있을 수 있습니다: 계속 찾기"))
            } }
            (items(v, &latest.data))
        }
    })
}

fn items(v: &Visit, events: &[EventBody]) -> Markup {
    html! {
        @for event in events {
            li {
                strong { (word(v, &event.r#type)) }
                @let detail = if event.r#type == "order.shipping" { "tracking_no" } else { "code" };
                @if let Some(detail) = event.data[detail].as_str() { " " code { (detail) } }
                div.hint { (exact_time(&event.at)) @if event.actor != "node" { " · " (link(&event.actor)) } }
            }
        }
    }
}
