//! What a benchmark measures.

use std::path::PathBuf;
use std::time::Duration;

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

/// What the clients beside the purchases do.
#[derive(Clone, Debug)]
pub(crate) enum Beside {
    /// Read a path, in which `{sale}` stands for the first sale.
    Read(String),
    /// Misuse the API.
    Abuse(Abuse),
}

impl Beside {
    /// For reports.
    pub(super) fn name(&self) -> &str {
        match self {
            Self::Read(path) => path,
            Self::Abuse(abuse) => abuse.name(),
        }
    }
}

/// A way to misuse the API. Each client does one of them, over and over.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Abuse {
    /// Searches the whole catalogue for something that is not there.
    Scan,
    /// Asks for a revision that is far away.
    Wait,
    /// Asks for long lists, and reads none of them.
    Mute,
    /// Sends a byte of a body now and then.
    SlowBody,
    /// Orders what there is not, with a valid token.
    Junk,
    /// Connects for every request.
    Reconnect,
}

impl Abuse {
    pub(crate) const ALL: [Self; 6] =
        [Self::Scan, Self::Wait, Self::Mute, Self::SlowBody, Self::Junk, Self::Reconnect];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Scan => "scans",
            Self::Wait => "waits for a far revision",
            Self::Mute => "responses that are not read",
            Self::SlowBody => "slow bodies",
            Self::Junk => "orders for nothing",
            Self::Reconnect => "a connection per request",
        }
    }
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
    /// Variants of each sale; 0 for plain sales.
    pub(crate) variants: usize,
    pub(crate) random_buyers: bool,
    /// Buy with this many accounts, instead of tokens of the master key.
    pub(crate) real_buyers: Option<u64>,
    /// Pay for each order in the sandbox.
    pub(crate) pays: bool,
    /// Measure a draw with this many entrants, and compare it with the purchases.
    pub(crate) entrants: Option<u64>,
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
