//! The part of a history that shows availability: the fault, the probes and the requests, until the
//! clients are done. Times count from the start of the run.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::judge::check::Evidence;
use crate::judge::check::availability::{end_of_load, probes, time};
use crate::record::history::{Attempt, End};
use crate::record::probe::Probe;

pub(super) struct Timeline<'e> {
    pub(super) fault: Option<Fault>,
    pub(super) probes: Vec<(Duration, Probe)>,
    pub(super) purchases: Vec<Request<'e>>,
    /// The requests with which buyers read their orders back.
    pub(super) reads: Vec<Request<'e>>,
    grace: Duration,
    end: Duration,
}

/// The one fault of a run.
pub(super) struct Fault {
    pub(super) from: Duration,
    /// When it was fully in place, if that took time.
    pub(super) in_place: Option<Duration>,
    pub(super) to: Duration,
    /// The node that it hit, unless it hit all.
    pub(super) node: Option<String>,
}

/// One attempt of a buyer.
pub(super) struct Request<'e> {
    /// The idempotency key, which is empty for a read.
    pub(super) key: &'e str,
    pub(super) node: &'e str,
    pub(super) from: Duration,
    pub(super) to: Duration,
    pub(super) succeeded: bool,
    /// Whether the last probe before it found the node ready.
    pub(super) at_ready_node: bool,
}

impl<'e> Timeline<'e> {
    /// Extracts the timeline from a run's history. `grace` is the length of the fault's grace
    /// period.
    pub(super) fn of(evidence: &'e Evidence, grace: Duration) -> Self {
        let attempts = &evidence.history.attempts;
        let end = end_of_load(&evidence.history);
        let mut timeline = Self {
            fault: Fault::of(evidence, end),
            probes: probes(&evidence.history),
            purchases: Vec::new(),
            reads: Vec::new(),
            grace,
            end,
        };
        (timeline.purchases, timeline.reads) = ["order", "look"]
            .map(|f| {
                let requests =
                    attempts.iter().filter(|it| it.f == f).map(|it| timeline.request(it));
                requests.filter(|it| it.from < end).collect()
            })
            .into();
        timeline
    }

    /// Converts a client's attempt to a `Request`, noting whether its node was ready when it was
    /// sent.
    fn request(&self, attempt: &'e Attempt) -> Request<'e> {
        let node = attempt.node.as_deref().unwrap_or_default();
        let from = Duration::from_nanos(attempt.called);
        let before = self.probes_of(node).take_while(|(at, _)| *at <= from).last();
        Request {
            key: attempt.key.as_deref().unwrap_or_default(),
            node,
            from,
            to: attempt.ended.map_or(self.end, Duration::from_nanos),
            succeeded: matches!(&attempt.end, End::Ok { value, .. } if value.get("refused").is_none()),
            at_ready_node: before.is_some_and(|(_, probe)| probe.ready),
        }
    }

    pub(super) fn probes_of(&self, node: &str) -> impl Iterator<Item = &(Duration, Probe)> {
        self.probes.iter().filter(move |(_, probe)| probe.node == node)
    }

    pub(super) fn is_faulty(&self, node: &str) -> bool {
        self.fault.as_ref().is_some_and(|fault| fault.node.as_deref() == Some(node))
    }

    /// Checks whether the interval between `from` and `to` overlaps the fault's grace period.
    pub(super) fn is_in_grace(&self, from: Duration, to: Duration) -> bool {
        let overlaps = |fault: &Fault| to >= fault.from && from < fault.from + self.grace;
        !self.grace.is_zero() && self.fault.as_ref().is_some_and(overlaps)
    }

    /// Returns when `node` first reported a different leader than before the fault, or `None` if it
    /// never did.
    pub(super) fn knew_new_leader(&self, node: &str) -> Option<Duration> {
        let began = self.fault.as_ref()?.from;
        let leaders =
            || self.probes_of(node).filter_map(|(at, it)| Some((*at, it.leader.as_ref()?)));
        let (_, old) = leaders().take_while(|(at, _)| *at < began).last()?;
        leaders().find(|(at, leader)| *at >= began && *leader != old).map(|(at, _)| at)
    }

    /// Returns each Raft term after the first, with the time at which a node first reported it.
    pub(super) fn elections(&self) -> Vec<(Duration, u64)> {
        let mut terms: Vec<(Duration, u64)> = Vec::new();
        for (at, probe) in &self.probes {
            if probe.term > terms.last().map_or(0, |(_, term)| *term) {
                terms.push((*at, probe.term));
            }
        }
        terms.into_iter().skip(1).collect()
    }

    /// Returns the start and end of each interval in which no node was ready.
    pub(super) fn outages(&self) -> Vec<(Duration, Duration)> {
        // A node that was not probed yet may be ready.
        let nodes = self.probes.iter().map(|(_, probe)| (&probe.node, true));
        let mut ready: BTreeMap<_, _> = nodes.collect();
        let mut outages = Vec::new();
        let mut since = None;
        for (at, probe) in &self.probes {
            ready.insert(&probe.node, probe.ready);
            if ready.values().any(|ready| *ready) {
                outages.extend(since.take().map(|since| (since, *at)));
            } else {
                since.get_or_insert(*at);
            }
        }
        outages.extend(since.map(|since| (since, self.end)));
        outages
    }
}

impl Fault {
    /// Finds the run's fault in the history, or returns `None` if none began. A fault that never
    /// ended lasts until `end`.
    fn of(evidence: &Evidence, end: Duration) -> Option<Self> {
        let history = &evidence.history;
        let nemesis = &evidence.metadata.nemesis;
        let begin = history.phase(nemesis, "begin")?;
        let in_place = history.faults.iter().find(|it| it.f == format!("{nemesis}_begun"));
        Some(Self {
            from: time(begin),
            in_place: in_place.map(time),
            to: history.phase(nemesis, "end").map_or(end, time),
            node: begin.only_node().map(str::to_owned),
        })
    }
}
