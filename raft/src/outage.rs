//! Time without a majority. Nobody can do anything then, so what has a deadline should get that time
//! back: the application is told how long it was before anything else is decided.
//!
//! Every node remembers when it last knew of a majority, also on disk while that may matter, because
//! all nodes may have been down. When a majority is back, the leader lets no other command into the
//! log until the application's own is decided. While a node runs, its monotonic clock measures the
//! time, so that a machine whose clock is set has no outage.

use std::sync::Arc;
use std::time::{Duration, Instant};

use firstcome_domain::Millis;
use firstcome_storage::quorum::QuorumNote;
use parking_lot::Mutex;

use crate::core::Core;
use crate::{files, propose};

/// How often a node looks whether there is a majority.
const PERIOD: Duration = Duration::from_millis(50);

/// The same while there is one.
const CALM_PERIOD: Duration = Duration::from_millis(200);

/// Shorter interruptions are none: an election takes about as long.
const GAP: Duration = Duration::from_secs(2);

/// How often a node writes down that there is a majority.
const SAVE_PERIOD: Duration = Duration::from_secs(2);

/// How long a follower waits before it takes an outage for over: by then the leader has told the
/// application, or another node will.
const FOLLOWER_PATIENCE: Duration = Duration::from_secs(2);

/// What a node knows about the last majority.
pub(crate) struct Outage {
    note: QuorumNote,
    known: Mutex<Known>,
}

struct Known {
    /// The last instant at which this node knew of a majority.
    at: Instant,
    /// How much earlier than that it was, as a node knows that has just started.
    before: Duration,
    /// When it was last written down.
    saved: Option<Instant>,
    /// When a follower first heard a leader again.
    back: Option<Instant>,
}

impl Outage {
    /// As a node knows that starts: from its note, or from the last entry that it applied.
    pub(crate) fn new(note: QuorumNote, applied: Millis, wall_ms: i64) -> Self {
        let known = note.read().into_iter().chain([applied]).map(Millis::get).max().unwrap_or(0);
        let ago_ms = if known > 0 { wall_ms.saturating_sub(known) } else { 0 };
        let before = Duration::from_millis(u64::try_from(ago_ms).unwrap_or(0));
        let known = Known { at: Instant::now(), before, saved: None, back: None };
        Self { note, known: Mutex::new(known) }
    }

    /// How long ago this node last knew of a majority.
    fn silence(&self) -> Duration {
        let known = self.known.lock();
        known.at.elapsed().saturating_add(known.before)
    }

    /// Whether there was no majority for a while, and nobody has told the application yet.
    pub(crate) fn is_untold(&self) -> bool {
        self.silence() > GAP
    }

    fn know(&self, ago: Duration) {
        let mut known = self.known.lock();
        (known.at, known.before, known.back) = (Instant::now(), ago, None);
    }

    /// Whether a follower has heard a leader for long enough.
    fn is_over_for_follower(&self) -> bool {
        let mut known = self.known.lock();
        known.back.get_or_insert_with(Instant::now).elapsed() >= FOLLOWER_PATIENCE
    }

    /// Whether to write down again that there is a majority.
    fn is_save_due(&self) -> bool {
        let mut known = self.known.lock();
        let is_due = known.saved.is_none_or(|at| at.elapsed() >= SAVE_PERIOD);
        if is_due {
            known.saved = Some(Instant::now());
        }
        is_due
    }
}

/// Follows whether there is a majority, for as long as the node runs.
pub(crate) async fn run(core: Arc<Core>) {
    loop {
        let outage = &core.outage;
        tokio::time::sleep(if outage.silence() < CALM_PERIOD { CALM_PERIOD } else { PERIOD }).await;
        let Some(ago) = core.leadership.majority_ago().filter(|ago| *ago < GAP) else { continue };
        if outage.silence().saturating_sub(ago) <= GAP {
            outage.know(ago);
            if outage.is_save_due() && save(&core).await.is_err() {
                return;
            }
        } else if !core.leadership.is_leader() {
            if outage.is_over_for_follower() {
                outage.know(ago);
            }
        } else if core.leadership.has_quorum() && core.clock.is_fit() {
            let now = core.clock.now();
            let silence_ms = i64::try_from(outage.silence().as_millis()).unwrap_or(i64::MAX);
            let since = Millis::new(now.get().saturating_sub(silence_ms));
            let since = since.max(core.state.applied().now);
            let Ok(command) = core.read(|rows| core.application.after_outage(rows, since, now))
            else {
                return;
            };
            let is_told = match command {
                Some(command) => propose::propose_first(&core, &command).await,
                None => true,
            };
            if is_told {
                outage.know(Duration::ZERO);
            }
        }
    }
}

/// Writes down that there is a majority, if the end of an outage would matter.
async fn save(core: &Arc<Core>) -> Result<(), ()> {
    let (ever, now) = (Millis::new(0), core.clock.now());
    let matters = core.read(|rows| core.application.after_outage(rows, ever, now).is_some());
    if matters.map_err(drop)? {
        let (core, at) = (Arc::clone(core), Millis::new(core.clock.wall()));
        files::apart(move || core.outage.note.write(at)).await.map_err(drop)?;
    }
    Ok(())
}
