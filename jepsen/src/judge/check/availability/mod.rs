//! Availability: while a healthy majority of the nodes can talk, the shop sells.
//!
//! `majority` judges every run by its steady buyers. The workload `clicks` on distant hosts has its
//! own buyers and a single fault, so `distant` applies stricter rules to it.

mod distant;
mod majority;

use std::time::Duration;

use super::{Evidence, Finding};
use crate::record::history::{Event, History};
use crate::record::probe::{PROBE, Probe};
use crate::record::run_event::{NOT_RECOVERED, RECOVERED};

/// The time limit of a purchase. The product promises 3 s; the rest is for a busy machine.
pub const BOUND: Duration = Duration::from_secs(5);

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("availability");
    if evidence.metadata.steady_product.is_some() {
        majority::check(&evidence.history, &mut finding);
    } else {
        distant::check(evidence, &mut finding);
    }
    finding
}

/// Returns when the clients stopped buying, counted from the start of the run.
fn end_of_load(history: &History) -> Duration {
    let events = &history.faults;
    let done = events.iter().find(|it| [RECOVERED, NOT_RECOVERED].contains(&it.f.as_str()));
    done.or(events.last()).map_or_default(time)
}

/// Returns each change of a node's state that a probe saw, with its time.
fn probes(history: &History) -> Vec<(Duration, Probe)> {
    let probe = |it: &Event| Some((time(it), serde_json::from_value(it.value.clone()).ok()?));
    history.faults.iter().filter(|it| it.f == PROBE).filter_map(probe).collect()
}

const fn time(event: &Event) -> Duration {
    Duration::from_nanos(event.t)
}

fn nanoseconds(at: Duration) -> Option<u64> {
    at.as_nanos().try_into().ok()
}

/// Formats a duration in seconds with one decimal, such as `1.3 s`.
fn seconds(time: Duration) -> String {
    format!("{:.1} s", time.as_secs_f64())
}
