//! The faults of a run as they were carried out: when each lasted, and what it broke.

use std::time::Duration;

use serde_json::Value;

use crate::judge::check::availability::time;
use crate::record::history::{Event, History};

/// Kinds of faults that only end processes. Their peers notice that at once, by the closed port.
const CRASHES: [&str; 4] = ["kill", "stop", "cold", "power"];

/// One fault, with times since the start of the run.
pub(super) struct Fault {
    pub(super) from: Duration,
    pub(super) to: Duration,
    /// Whether it only ended processes. Peers may need a timeout to detect any other fault.
    pub(super) is_crash: bool,
    /// The nodes that are not healthy while it lasts.
    nodes: Vec<String>,
    /// The links that it cut, such as `n1->n2`.
    links: Vec<String>,
}

impl Fault {
    /// Returns the faults of a history in the order in which they began. One that never ended lasts
    /// until `end`.
    pub(super) fn all(history: &History, end: Duration) -> Vec<Self> {
        let has_begun = |event: &&Event| {
            event.value["phase"] == "begin"
                && event.is_of_fault()
                && event.value.get("left_out").is_none()
        };
        history.faults.iter().filter(has_begun).map(|it| Self::of(it, history, end)).collect()
    }

    fn of(begin: &Event, history: &History, end: Duration) -> Self {
        let kind = begin.f.as_str();
        let own_events =
            || history.faults.iter().filter(|it| it.value["number"] == begin.value["number"]);
        let ended = own_events().find(|it| it.f == kind && it.value["phase"] == "end");
        let mut fault = Self {
            from: time(begin),
            to: ended.map_or(end, time),
            is_crash: CRASHES.contains(&kind),
            nodes: texts(&begin.value["nodes"]),
            links: Vec::new(),
        };
        if let Some(partition) = own_events().find(|it| it.f == "partition_begun") {
            fault.nodes.clear();
            fault.links = texts(&partition.value["done"]["cut"]);
        }
        // Upgrades and leadership transfers list every node, but must leave the shop open. The
        // probes show which node is down.
        if kind == "upgrade" || begin.value["mode"] == "transfer" {
            fault.nodes.clear();
        }
        fault
    }

    /// Returns whether the fault, at the time `at`, hits one of these nodes or a link between two of
    /// them.
    pub(super) fn hits(&self, nodes: &[&str], at: Duration) -> bool {
        let is_inside = |link: &String| link.split("->").all(|end| nodes.contains(&end));
        (self.from..self.to).contains(&at)
            && (self.nodes.iter().any(|node| nodes.contains(&node.as_str()))
                || self.links.iter().any(is_inside))
    }
}

fn texts(list: &Value) -> Vec<String> {
    serde_json::from_value(list.clone()).unwrap_or_default()
}
