//! The event stream of a sale.

use std::sync::Arc;

use firstcome_api_types::op;
use firstcome_domain::sale::{Phase, Sale};
use firstcome_domain::{SaleId, View as _};
use firstcome_services::sale_feed::{self, SaleState};
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

use super::catalogue::{READ, is_staff, is_visible, missing};
use crate::openapi::spec::{Form, parameter};
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::response::stream;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { ..READ }

    /// Streams a sale's changes as server-sent events: its stock, and when it opens, sells out or
    /// closes. The first event has the current state. After 15 seconds without a change, a `heartbeat`
    /// event is sent, with `{}` as its data.
    watch_sale {
        is_cacheable: false,
        is_direct: true,
        query: &[parameter(
            "view",
            Form::Words(&["full", "brief"]),
            "`brief`: each event is named `brief`, and has a `SaleBrief` as its data. Default `full`.",
        )],
    } => events;
}

/// Streams a sale's current state and then its changes as server-sent events. A client that
/// reconnects and is up to date gets only heartbeats until something changes. Fails with 404 if the
/// sale does not exist or is hidden from the caller. Also fails if a limit on open streams is
/// reached.
async fn events(call: Call) -> Result<ApiResponse, Problem> {
    let id: SaleId = call.id()?;
    let staff = is_staff(&call);
    let is_brief = call.query.word("view", &[("full", false), ("brief", true)])?.unwrap_or(false);
    let read =
        call.read(|view| view.get::<Sale>(id).filter(|sale| is_visible(view, sale, staff))).await?;
    read.value.ok_or_else(|| missing("sale"))?;
    let updates =
        call.app.options.sale_feed.watch(&call.app.node, id).ok_or_else(|| missing("sale"))?;
    let place = call.app.streams.enter(call.caller, call.address)?;
    let last_id = call.last_event_id().and_then(|id| id.parse().ok());
    let watcher = Watcher { updates, is_brief, last_id, seen: None };
    let end = call.app.end_of_streams();
    let body = stream::body(place, end, watcher, async |mut it| Some((it.next().await?, it)));
    Ok(ApiResponse::stream(call.route, stream::MEDIA, body))
}

struct Watcher {
    updates: watch::Receiver<SaleState>,
    is_brief: bool,
    /// The id of the last event that the client had received before it connected. Event ids are
    /// revisions (Raft log indexes).
    last_id: Option<u64>,
    /// The sale phase and the data that the client has last seen.
    seen: Option<(Phase, Arc<str>)>,
}

impl Watcher {
    /// Waits until the sale has a state that the client lacks, and returns it as a server-sent
    /// event. Returns a heartbeat instead if `stream::HEARTBEAT` passes first, and `None` when the
    /// node stops.
    async fn next(&mut self) -> Option<String> {
        let quiet_until = Instant::now() + stream::HEARTBEAT;
        loop {
            if let Some(event) = self.pending_event() {
                return Some(event);
            }
            match timeout_at(quiet_until, self.updates.changed()).await {
                Ok(changed) => changed.ok()?,
                Err(_) => return Some(stream::heartbeat_event()),
            }
        }
    }

    /// Formats the sale's current state as an event, or returns `None` if the client already has
    /// that state. Marks the state as sent, so that it is returned only once.
    fn pending_event(&mut self) -> Option<String> {
        let state = self.updates.borrow_and_update();
        let id = state.revision.get();
        let data = if self.is_brief { &state.brief } else { &state.full };
        let before = self.seen.replace((state.phase, Arc::clone(data)));
        if self.last_id.is_some_and(|last| id <= last)
            || before.as_ref().is_some_and(|it| it.1 == *data)
        {
            return None;
        }
        let name = sale_feed::event_name(before.map(|it| it.0), state.phase);
        debug_assert!(
            sale_feed::EVENT_NAMES.contains(&name),
            "/openapi.json lacks the event {name}"
        );
        Some(stream::event_of_json(
            &id.to_string(),
            if self.is_brief { "brief" } else { name },
            data,
        ))
    }
}
