//! Polls the status and metrics of each node.

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::process::Cluster;
use crate::drive::http_client::HttpClient;
use crate::record::http::Request;
use crate::record::timestamp;

/// The response timeout. It is short because a node serves these requests from memory.
const ANSWER_LIMIT: Duration = Duration::from_millis(400);

/// The status of one node.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct NodeStatus {
    /// Its id.
    pub id: u64,
    /// The node it believes to be the leader.
    pub leader: Option<String>,
    /// Raft's term.
    pub term: u64,
    /// The last revision it applied.
    pub revision: u64,
    /// The names of the voters.
    pub voters: Vec<String>,
}

/// A member as a node lists it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Member {
    /// Its id, which is never reused.
    pub id: u64,
    /// Its name.
    pub name: String,
    /// Whether it is a voter.
    pub is_voter: bool,
}

/// The status of every node that answers, by name.
pub fn statuses(cluster: &Cluster, token: &str) -> BTreeMap<String, NodeStatus> {
    let running = cluster.nodes.iter().filter(|node| node.is_started());
    running.filter_map(|node| Some((node.name.clone(), status(node.api, token)?))).collect()
}

/// Requests a node's own view of the cluster. Returns `None` if it gives no valid response.
pub fn status(api: SocketAddr, token: &str) -> Option<NodeStatus> {
    let request = Request::get("/v1/cluster?consistency=local", token);
    let body = HttpClient::new(ANSWER_LIMIT).send(api, &request).ok()?.body?;
    let number = |name: &str| body.get(name).and_then(Value::as_u64);
    let voters = members_in(&body)?.into_iter().filter(|member| member.is_voter);
    Some(NodeStatus {
        id: number("node_id")?,
        leader: body.get("leader").and_then(Value::as_str).map(str::to_owned),
        term: number("term")?,
        revision: number("revision")?,
        voters: voters.map(|member| member.name).collect(),
    })
}

/// The index of the leader of the highest term that any node reports.
pub fn leader(cluster: &Cluster, token: &str) -> Option<usize> {
    let statuses = statuses(cluster, token);
    let newest = statuses
        .values()
        .filter(|status| status.leader.is_some())
        .max_by_key(|status| status.term)?;
    cluster.nodes.iter().position(|node| Some(&node.name) == newest.leader.as_ref())
}

/// The members as one node lists them.
pub fn members(api: SocketAddr, token: &str) -> Option<Vec<Member>> {
    let request = Request::get("/v1/cluster?consistency=local", token);
    members_in(&HttpClient::new(ANSWER_LIMIT).send(api, &request).ok()?.body?)
}

/// Reads the members from the body of `GET /v1/cluster`.
fn members_in(body: &Value) -> Option<Vec<Member>> {
    let member = |row: &Value| {
        Some(Member {
            id: row.get("id")?.as_u64()?,
            name: row.get("name")?.as_str()?.to_owned(),
            is_voter: row.get("role")? == "voter",
        })
    };
    body.get("members")?.as_array()?.iter().map(member).collect()
}

/// The node's log time, in ms since 1970.
pub fn log_time_ms(api: SocketAddr, token: &str) -> Option<i64> {
    let body =
        HttpClient::new(ANSWER_LIMIT).send(api, &Request::get("/v1/time", token)).ok()?.body?;
    timestamp::unix_ms(body.get("now")?.as_str()?)
}

/// Reads a gauge or counter from `GET /metrics`. `name` omits the product's prefix, for example
/// `clock_offset_seconds`.
pub fn metric(api: SocketAddr, name: &str) -> Option<f64> {
    let mut stream = TcpStream::connect_timeout(&api, ANSWER_LIMIT).ok()?;
    stream.set_read_timeout(Some(ANSWER_LIMIT)).ok()?;
    write!(stream, "GET /metrics HTTP/1.1\r\nhost: {api}\r\nconnection: close\r\n\r\n").ok()?;
    let mut text = String::new();
    stream.read_to_string(&mut text).ok()?;
    value_of(&text, name)
}

fn value_of(text: &str, name: &str) -> Option<f64> {
    let mut lines =
        text.lines().filter_map(|line| line.strip_prefix("firstcome_")?.split_once(' '));
    lines.find(|(known, _)| *known == name)?.1.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gauge_lookup_matches_the_full_metric_name_and_not_a_prefix() {
        let text = "# HELP firstcome_clock_offset_seconds x\n\
            firstcome_clock_offset_seconds -61.5\nfirstcome_clock_fit 0\n";
        assert_eq!(value_of(text, "clock_offset_seconds"), Some(-61.5));
        assert_eq!(value_of(text, "clock"), None);
    }
}
