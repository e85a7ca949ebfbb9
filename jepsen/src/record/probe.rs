//! The state that a node reports when it is polled. The history has an event for each change.

use serde::{Deserialize, Serialize};

/// The name of the event.
pub const PROBE: &str = "probe";

/// The state of a node, as a load balancer and an operator see it.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Probe {
    /// The node.
    pub node: String,
    /// Whether `/readyz` responded with 200.
    pub ready: bool,
    /// The last Raft term that it reported.
    pub term: u64,
    /// The leader that it named then.
    pub leader: Option<String>,
    /// The names of the voters that it lists. Empty while it is down, or has yet to open its data.
    #[serde(default)]
    pub voters: Vec<String>,
}
