//! Staff route that lists and streams the shop's events.

use std::sync::Arc;
use std::time::Duration;

use firstcome_api_types::event::{EventBody, POSITION_FORMAT, event_position, position_text};
use firstcome_api_types::op;
use firstcome_domain::event::EventPosition;
use firstcome_domain::id::OrderId;
use firstcome_domain::order::OrderNumber;
use firstcome_domain::value::Revision;
use firstcome_secrets::buyer_text::opened_event;
use firstcome_secrets::keys::Keys;
use firstcome_storage::query::{Page, ReadView};
use tokio::time::Instant;

use crate::app::App;
use crate::caller::Caller;
use crate::openapi::spec::{Form, Spec, parameter};
use crate::pipeline::call::{Call, PageRequest};
use crate::pipeline::identity;
use crate::problem::{Code, Problem};
use crate::request::paging::ListName;
use crate::request::query::wrong;
use crate::response::stream;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "staff: records", permission: EventsRead, budget: Admin }

    /// Lists events in log order, without gaps. With `Accept: text/event-stream`, streams them as
    /// they happen, starting after `Last-Event-ID` or `after`, or else from now.
    list_events {
        query: &[
            parameter(
                "after",
                Form::Pattern("^([0-9]{1,19}(:[0-9]{1,9})?|evt_[0-9A-Z]{26})$"),
                "The `id` or `REVISION:OFFSET` of the last event you read, or `REVISION` for all of its events.",
            ),
            parameter(
                "order_id",
                Form::Order,
                "Only events of the order with this ID or number; not for streams. A page may be empty and still have a next one.",
            ),
        ],
        codes: &[CursorExpired],
    } => list;
}

fn place(text: &str) -> Result<EventPosition, Problem> {
    event_position(text).ok_or_else(|| wrong("after", "invalid", POSITION_FORMAT))
}

/// One page of the events that follow a given position.
#[derive(Default)]
struct EventPage {
    items: Vec<(EventPosition, EventBody)>,
    /// The position at which the next page begins, if there may be more events.
    next: Option<EventPosition>,
    /// The newest revision (Raft log index) whose events are no longer kept.
    removed_until: Revision,
}

fn unread(view: &ReadView, keys: &Keys, after: Option<EventPosition>, limit: usize) -> EventPage {
    // Each stored row holds the events of one log entry and is never empty, so `limit` rows are enough
    // for a page. Read two extra rows: one in case the client has already seen every event of the first
    // row, and one to tell whether there is a next page.
    let from = after.map_or(Revision::new(0), |after| after.revision);
    let Page { items: rows, next: unread_from } = view.events(from, limit + 2);
    let all = rows.iter().flat_map(|row| {
        let revision = row.stamp.revision;
        (0_u16..).zip(&row.events).map(move |(offset, fact)| {
            let body = EventBody::of(row, offset, &opened_event(view, keys, fact), view);
            (EventPosition { revision, offset: offset.into() }, body)
        })
    });
    let unread = all.filter(|(place, _)| {
        after.is_none_or(|after| (place.revision, place.offset) > (after.revision, after.offset))
    });
    let mut items: Vec<_> = unread.take(limit + 1).collect();
    let more = items.len() > limit;
    items.truncate(limit);
    // Some log entries yield no events for the client, so a page can be short although the list
    // continues. The next page then starts at the first log entry that was not read.
    let skipped = unread_from.map(|revision| {
        let revision = Revision::new(revision.get().saturating_sub(1));
        EventPosition::end_of(revision)
    });
    let next = if more { items.last().map(|(place, _)| *place) } else { skipped };
    EventPage { items, next, removed_until: view.events_removed_until() }
}

/// The maximum number of events that one request scans when it filters events by order.
const SEARCHED_MAX: usize = 2000;

fn unread_of(
    order: OrderId,
    view: &ReadView,
    keys: &Keys,
    after: Option<EventPosition>,
    limit: usize,
) -> EventPage {
    let mut found = unread(view, keys, after, SEARCHED_MAX);
    let order = order.to_string();
    found.items.retain(|(_, event)| event.is_about(&order));
    if found.items.len() > limit {
        found.items.truncate(limit);
        found.next = found.items.last().map(|(place, _)| *place);
    }
    found
}

/// Fails with `cursor_expired` if events after the position `after` are no longer kept.
fn require_kept(after: Option<EventPosition>, unread: &EventPage) -> Result<(), Problem> {
    let removed_until = unread.removed_until;
    // A cursor that points into the middle of the last removed log entry has expired too, because the
    // client has not seen that entry's remaining events.
    if removed_until.get() > 0
        && after.is_some_and(|after| after < EventPosition::end_of(removed_until))
    {
        return Err(Problem::new(Code::CursorExpired)
            .member("reason", "expired")
            .member("removed_until", removed_until.get()));
    }
    Ok(())
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let PageRequest { list, after: cursor, limit, .. } =
        call.page_of(ListName::new("events"), &["after", "order_id"])?;
    // If the request has both a cursor and the `after` parameter, use the cursor. It came from an
    // earlier page of the same query, so it is already further along.
    let after = match (cursor, call.query.get("after")) {
        (None, Some(text)) => Some(place(text)?),
        (cursor, _) => cursor,
    };
    let order = call.query.get("order_id");
    if order.is_some_and(|it| it.parse::<OrderId>().is_err() && it.parse::<OrderNumber>().is_err())
    {
        return Err(wrong("order_id", "invalid", "must be the ID or the number of an order"));
    }
    if call.wants_stream() {
        if order.is_some() {
            return Err(wrong("order_id", "invalid", "cannot be used with a stream"));
        }
        return follow(&call, after).await;
    }
    if let Some(after) = after {
        call.require_in_history(after.revision).await?;
    }
    let order = match order {
        Some(name) => Some(call.find_order(name).await?),
        None => None,
    };
    let read = call
        .read(|view| match order {
            Some(Some(order)) => unread_of(order, view, &call.app.keys, after, limit),
            Some(None) => EventPage::default(),
            None => unread(view, &call.app.keys, after, limit),
        })
        .await?;
    require_kept(after, &read.value).map_err(|problem| problem.at(read.revision))?;
    let EventPage { items, next, .. } = read.value;
    let items: Vec<_> = items.into_iter().map(|(_, body)| body).collect();
    call.page(&list, &items, next.as_ref(), read.revision)
}

/// Maximum number of events in one batch.
const BATCH: usize = 100;
/// How long a stream collects new events before it sends them as one batch.
const PAUSE: Duration = Duration::from_millis(50);

/// Streams events as they happen, starting after `Last-Event-ID`, or else after `after`, or else
/// from the present.
async fn follow(call: &Call, after: Option<EventPosition>) -> Result<ApiResponse, Problem> {
    if call.query.get("limit").is_some() {
        return Err(wrong("limit", "invalid", "cannot be used with a stream"));
    }
    let after =
        match call.last_event_id() {
            Some(last) => Some(event_position(last).ok_or_else(|| {
                Problem::field("/header/Last-Event-ID", "invalid", POSITION_FORMAT)
            })?),
            None => after,
        };
    if let Some(after) = after {
        call.require_in_history(after.revision).await?;
    }
    let read = call.read(|view| unread(view, &call.app.keys, after, 0)).await?;
    require_kept(after, &read.value).map_err(|problem| problem.at(read.revision))?;
    let now = EventPosition::end_of(read.revision);
    let caller = call.caller()?;
    let place = call.app.streams.enter(Some(caller), call.address)?;
    let app = Arc::clone(&call.app);
    let route = call.route;
    let after = after.unwrap_or(now);
    let follower = Follower { app, route, caller, after, has_begun: false };
    let end = call.app.end_of_streams();
    let body = stream::body(place, end, follower, |mut follower: Follower| async {
        Some((follower.next().await?, follower))
    });
    Ok(ApiResponse::stream(route, stream::MEDIA, body))
}

/// The state of one client's stream of server-sent events.
struct Follower {
    app: Arc<App>,
    route: &'static Spec,
    caller: Caller,
    after: EventPosition,
    has_begun: bool,
}

impl Follower {
    /// Waits for the next events or heartbeat, returns them as event-stream text, and advances the
    /// position. The first call returns only the starting position, at once. Returns `None` if the
    /// caller has lost their session or permission, unread events are no longer kept, or the node
    /// has stopped. That ends the stream, and the client learns why when it reconnects.
    async fn next(&mut self) -> Option<String> {
        if !std::mem::replace(&mut self.has_begun, true) {
            // Send the starting position first, so that a client that disconnects before its first event
            // can resume from that position.
            return Some(self.position());
        }
        let heartbeat_at = Instant::now() + stream::HEARTBEAT;
        while Instant::now() < heartbeat_at {
            // The stream ends when the session ends or the caller loses the permission.
            identity::permitted(self.route, identity::again(&self.app, self.caller).ok()?).ok()?;
            let read = |view: &ReadView| {
                (
                    unread(view, &self.app.keys, Some(self.after), BATCH),
                    view.applied().revision.unwrap_or_default(),
                )
            };
            let (page, applied) = self.app.node.read(read).ok()?;
            require_kept(Some(self.after), &page).ok()?;
            self.after = self.after.max(page.next.unwrap_or(EventPosition::end_of(applied)));
            if !page.items.is_empty() {
                let events = page.items.iter();
                return Some(
                    events
                        .map(|(place, body)| {
                            stream::event(&position_text(*place), &body.r#type, body)
                        })
                        .collect(),
                );
            }
            if page.next.is_none() {
                let next = Revision::new(applied.get().saturating_add(1));
                let wait = heartbeat_at - Instant::now();
                drop(self.app.node.wait_applied(next, wait).await);
                tokio::time::sleep_until(heartbeat_at.min(Instant::now() + PAUSE)).await;
            }
        }
        // Send the current log position with each heartbeat. Otherwise, while there are no events, the
        // client's `Last-Event-ID` would fall so far behind that it could no longer resume from it.
        Some(stream::heartbeat() + &self.position())
    }

    /// Formats the current position as an `id` line without an event, which only sets the client's
    /// `Last-Event-ID`.
    fn position(&self) -> String {
        format!("id: {}\n\n", position_text(self.after))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_position_parses_as_a_revision_with_an_optional_offset() {
        let read = |text| place(text).map(|place| (place.revision.get(), place.offset)).ok();
        assert_eq!(read("7:3"), Some((7, 3)));
        assert_eq!(read("7"), Some((7, u32::MAX)));
        for bad in ["", ":", "7:", "a:1", "-1:0", "7:3:1"] {
            assert_eq!(read(bad), None, "{bad}");
        }
    }
}
