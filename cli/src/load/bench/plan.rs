//! What a benchmark measures.

use std::path::PathBuf;
use std::time::Duration;

use super::readers::Beside;

/// Which nodes receive the requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Through {
    /// Only the leader.
    Leader,
    /// Only the followers.
    Followers,
    /// All nodes.
    All,
}

/// What to measure.
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of its own")]
pub(crate) struct Plan {
    /// Nodes of a running cluster; empty to start a cluster.
    pub(crate) urls: Vec<String>,
    pub(crate) nodes: usize,
    /// Give the nodes that it starts certificates, and buy over https.
    pub(crate) tls: bool,
    /// `KEY=VALUE` for the nodes that it starts.
    pub(crate) settings: Vec<String>,
    pub(crate) key_file: Option<PathBuf>,
    pub(crate) connections: usize,
    pub(crate) measured: Duration,
    pub(crate) warmup: Duration,
    /// Requests per second in an open loop; `None` for a closed loop.
    pub(crate) rate: Option<u64>,
    /// Measure the no-op route first.
    pub(crate) ceiling: bool,
    pub(crate) through: Through,
    pub(crate) sales: usize,
    pub(crate) random_buyers: bool,
    /// Measure a sold-out sale.
    pub(crate) sold_out: bool,
    /// How long an order holds its units.
    pub(crate) pay_within: Duration,
    /// Products to create first.
    pub(crate) products: usize,
    /// Connections per node beside the purchases.
    pub(crate) readers: usize,
    /// What they do; one round of purchases for each.
    pub(crate) beside: Vec<Beside>,
    pub(crate) json: bool,
}
