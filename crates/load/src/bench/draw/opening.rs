//! Measures how long a draw takes once its sale opens, both by the timestamps in the Raft log and by
//! this client's clock.
//!
//! All events of one log entry share a timestamp, so the log's timestamps alone could hide an entry that
//! is slow to process.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use firstcome_api_types::op;
use firstcome_terminal::client::Client;
use firstcome_terminal::exit::{Exit, ExitError};
use serde::Serialize;
use tokio::time::timeout;

use crate::{draw, requests};

/// How long to wait for the draw's winners to get their orders.
const SERVE_LIMIT: Duration = Duration::from_mins(1);

/// The result of opening a draw, with its timings.
#[derive(Clone, Copy, Serialize)]
pub(super) struct Opening {
    pub(super) winners: u64,
    /// The number of entries that are still on the waitlist.
    pub(super) waiting: u64,
    /// The time from freezing the draw's list of entrants until its randomness was recorded, measured by
    /// the timestamps in the Raft log.
    freeze_to_randomness_ms: i64,
    randomness_to_first_order_ms: i64,
    randomness_to_last_order_ms: i64,
    /// The wall-clock time from requesting the opening until a read showed all winners.
    observed_ms: u64,
}

impl Opening {
    /// Opens the sale, and waits for its winners.
    pub(super) async fn run(admin: &Client, sale_id: &str) -> anyhow::Result<Self> {
        let before = requests::read(admin, op::get_time()).await?.revision;
        let began = Instant::now();
        draw::open(admin, sale_id).await?;
        let stock = timeout(SERVE_LIMIT, draw::served(admin, sale_id)).await.map_err(|_| {
            ExitError::new(Exit::Refused, "the draw did not serve its winners within a minute")
        })??;
        let observed_ms = began.elapsed().as_millis().try_into()?;
        let times = event_times(admin, before).await?;
        let of = |name| times.get(name).with_context(|| format!("the draw has no event {name}"));
        let (frozen, _) = of("sale.opened")?;
        let (drawn, _) = of("sale.drawn")?;
        let (first, last) = of("order.created")?;
        Ok(Self {
            winners: stock.held,
            waiting: stock.waiting.into(),
            freeze_to_randomness_ms: drawn - frozen,
            randomness_to_first_order_ms: first - drawn,
            randomness_to_last_order_ms: last - drawn,
            observed_ms,
        })
    }

    pub(super) fn to_text(self) -> String {
        format!(
            "first      {:>9} ms from the randomness to the first order, in log time\n\
             last       {:>9} ms to the last of {} orders\n\
             observed   {:>9} ms from the opening until a client saw them all",
            self.randomness_to_first_order_ms,
            self.randomness_to_last_order_ms,
            self.winners,
            self.observed_ms
        )
    }
}

/// Fetches the events after the log index `after`, and returns the timestamps of the first and the last
/// event of each type.
async fn event_times(admin: &Client, after: u64) -> anyhow::Result<BTreeMap<String, (i64, i64)>> {
    let mut times = BTreeMap::new();
    let mut cursor = None;
    loop {
        let events = op::list_events().query("after", after).page(100, cursor);
        let page = requests::read(admin, events).await?;
        for event in page.data {
            let at = draw::milliseconds(&event.at)?;
            times.entry(event.r#type.into_owned()).or_insert((at, at)).1 = at;
        }
        match page.next_cursor {
            Some(next) => cursor = Some(next),
            None => return Ok(times),
        }
    }
}
