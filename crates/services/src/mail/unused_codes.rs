//! Counts the sign-in codes that each client network has requested and not used.
//!
//! Somebody who requests codes for invented addresses can use up the SMTP relay's quota, which blocks
//! all mail. The alarm about blocked mail therefore names the networks with the highest counts. Each
//! node counts the requests that it receives, and publishes its highest counts in its status, such as
//! `192.0.2.1=40 192.0.2.9=7`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::time::{Duration, Instant};

use firstcome_raft::{ClusterStatus, Node};
use parking_lot::Mutex;

const CONDITION: &str = "unused_codes";
/// The most client networks that a node tracks. When the table is full, the one with the lowest count is
/// evicted.
const NETWORKS_MAX: usize = 1_000;
/// The most networks that the alarm names.
const NAMED_MAX: usize = 3;
/// The alarm about blocked mail names a client network only if it has at least this many unused sign-in
/// codes. An ordinary buyer may leave one or two unused.
const NAMED_FROM: u32 = 3;
/// A client network's count of unused codes is dropped after this long without a request. It is one day,
/// because SMTP relays have daily quotas.
const MEMORY: Duration = Duration::from_hours(24);

/// This node's count of unused sign-in codes for each client network, with the time of the count's
/// latest change.
#[derive(Default)]
pub struct UnusedCodes(Mutex<HashMap<IpAddr, (u32, Instant)>>);

impl UnusedCodes {
    /// Adds `change` to the count of a network: 1 for a mailed code, and -1 for a used one.
    pub fn count(&self, node: &Node, network: IpAddr, change: i32) {
        let now = Instant::now();
        let mut counts = self.0.lock();
        let before = counts.get(&network).map_or(0, |(count, _)| *count);
        counts.insert(network, (before.saturating_add_signed(change), now));
        counts.retain(|_, (count, at)| *count > 0 && now - *at < MEMORY);
        if counts.len() > NETWORKS_MAX
            && let Some((&lowest, _)) = counts.iter().min_by_key(|(_, counted)| **counted)
        {
            counts.remove(&lowest);
        }

        let highest = highest(counts.iter().map(|(network, (count, _))| (*network, *count)));
        let words: Vec<_> =
            highest.iter().map(|(network, count)| format!("{network}={count}")).collect();
        node.set_condition(CONDITION, (!words.is_empty()).then(|| words.join(" ")));
    }
}

fn highest(counts: impl Iterator<Item = (IpAddr, u32)>) -> Vec<(IpAddr, u32)> {
    let mut counts: Vec<_> = counts.filter(|(_, count)| *count >= NAMED_FROM).collect();
    counts.sort_unstable_by_key(|(network, count)| (Reverse(*count), *network));
    counts.truncate(NAMED_MAX);
    counts
}

/// Returns a clause for an alarm text, naming the client networks with the most unused sign-in codes,
/// summed over all cluster members. Returns `None` if there are none to name.
pub(crate) fn describe(cluster: &ClusterStatus) -> Option<String> {
    let mut sums = BTreeMap::<IpAddr, u32>::new();
    let reports = cluster.members.iter().filter_map(|member| member.conditions.get(CONDITION));
    for (network, count) in reports.flat_map(|it| it.split(' ')).filter_map(|it| it.split_once('='))
    {
        if let (Ok(network), Ok(count)) = (network.parse(), count.parse::<u32>()) {
            let sum = sums.entry(network).or_default();
            *sum = sum.saturating_add(count);
        }
    }
    let name = |(network, count): (IpAddr, u32)| match network {
        IpAddr::V4(_) => format!("{network} ({count})"),
        IpAddr::V6(_) => format!("{network}/64 ({count})"),
    };
    let names: Vec<_> = highest(sums.into_iter()).into_iter().map(name).collect();
    if names.is_empty() {
        return None;
    }
    Some(format!("the most unused sign-in codes went to {}", names.join(", ")))
}
