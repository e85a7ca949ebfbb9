//! Tests what clients see when a node cannot serve them.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use crate::faults::LONG_AGO;
use crate::support::cluster::{Cluster, PATIENCE};
use crate::support::http::Request;

/// An open stream of server-sent events.
struct Stream(BufReader<TcpStream>);

impl Stream {
    fn open(cluster: &Cluster, at: usize, path: &str) -> Self {
        let mut socket = TcpStream::connect(cluster.api(at)).expect("a connection");
        socket.set_read_timeout(Some(PATIENCE)).expect("a socket");
        let token = &cluster.admin;
        write!(
            socket,
            "GET {path} HTTP/1.1\r\nhost: x\r\naccept: text/event-stream\r\n\
             authorization: Bearer {token}\r\nconnection: close\r\n\r\n"
        )
        .expect("it is sent");
        let mut stream = Self(BufReader::new(socket));
        assert!(stream.reaches("HTTP/1.1 200"), "{path}");
        stream
    }

    /// Reads up to the next line with this text. Returns `false` if the stream ends first.
    fn reaches(&mut self, text: &str) -> bool {
        let mut lines = (&mut self.0).lines();
        lines.any(|line| line.expect("a line in time").contains(text))
    }

    /// Returns whether the stream ends before it has been idle for long enough to get a heartbeat.
    fn ends(&mut self) -> bool {
        !self.reaches("still here")
    }
}

/// Opens each kind of stream at a node: a sale's, the storefront's and that of staff.
fn streams(cluster: &Cluster, at: usize, sale: &str) -> [Stream; 3] {
    let paths = [
        format!("/v1/sales/{sale}/events"),
        format!("/v1/sales/{sale}/events?consistency=local"),
        "/v1/admin/events".to_owned(),
    ];
    paths.map(|path| Stream::open(cluster, at, &path))
}

#[test]
fn event_streams_stay_open_during_a_leader_election_and_close_when_the_quorum_is_lost() {
    let mut cluster = Cluster::start(&[]);
    let sale = cluster.sale(1000, LONG_AGO);
    let leader = cluster.leader();
    let [watched, other] = [1, 2].map(|step| (leader + step) % 3);
    cluster.hashes();
    let [mut full, mut local, mut staff] = streams(&cluster, watched, &sale);

    cluster.kill(&[leader]);
    // If the election closed the streams, it would do so within five seconds, so watch for seven.
    let killed_at = Instant::now();
    let mut sold = 0;
    while killed_at.elapsed() < Duration::from_secs(7) {
        let order = cluster.sell(watched, &sale, 1).remove(0);
        sold += 1;
        let stock = format!(r#""available":{}"#, 1000 - sold);
        assert!(full.reaches(&stock) && local.reaches(&stock));
        assert!(staff.reaches(order["id"].as_str().unwrap()));
    }

    cluster.kill(&[other]);
    assert!(full.ends() && local.ends() && staff.ends());
    let new_stream = Request::get(&format!("/v1/sales/{sale}/events")).send(cluster.api(watched));
    assert_eq!(new_stream.unwrap().status, 503);
}

#[test]
fn draining_a_node_closes_its_event_streams_but_not_those_of_other_nodes() {
    let cluster = Cluster::start(&[]);
    let sale = cluster.sale(10, LONG_AGO);
    cluster.hashes();
    let mut leaving = streams(&cluster, 2, &sale);
    let [mut staying, ..] = streams(&cluster, 1, &sale);
    cluster.insist("node drain n3 --yes");
    assert!(leaving.iter_mut().all(Stream::ends));
    cluster.sell(0, &sale, 1);
    assert!(staying.reaches(r#""available":9"#));
}
