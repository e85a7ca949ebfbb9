//! Clients that send too slowly, send too much, or flood a node.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::TcpStream;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use crate::support::cluster::{Cluster, PATIENCE, assert_keeps_its_leader};
use crate::support::http::{Reader, Request};
use crate::support::serve::development_node;

/// Sends a request head, then one byte every half second until the node closes the connection.
/// Returns the node's response and the elapsed time.
fn trickle(address: &str, head: &str) -> (String, Duration) {
    let mut stream = TcpStream::connect(address).expect("a connection");
    stream.set_read_timeout(Some(Duration::from_millis(500))).expect("a timeout");
    stream.write_all(head.as_bytes()).expect("the head is sent");
    let start = Instant::now();
    let mut said = Vec::new();
    let mut part = [0; 1024];
    loop {
        assert!(start.elapsed() < PATIENCE, "the connection is still open");
        match stream.read(&mut part) {
            Ok(count @ 1..) => said.extend_from_slice(&part[..count]),
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {
                // A write error will surface in the next read.
                drop(stream.write_all(b"x"));
            }
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Ok(0) | Err(_) => {
                return (String::from_utf8_lossy(&said).into_owned(), start.elapsed());
            }
        }
    }
}

/// Announces a 1 GiB body, and sends it until the node closes the connection. Returns the number of
/// bytes sent.
fn pour(address: &str) -> usize {
    let mut stream = TcpStream::connect(address).expect("a connection");
    stream.set_write_timeout(Some(PATIENCE)).expect("a timeout");
    let head = "POST /v1/auth/login HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\n\
                content-length: 1073741824\r\n\r\n";
    stream.write_all(head.as_bytes()).expect("the head is sent");
    let chunk = vec![b' '; 64 << 10];
    let sent = (0..16_384).take_while(|_| stream.write_all(&chunk).is_ok());
    sent.count() * chunk.len()
}

#[test]
fn slow_headers_slow_bodies_and_oversized_bodies_are_cut_off() {
    let here = tempfile::tempdir().expect("a directory");
    let (_node, address) = development_node(here.path());
    let address = address.as_str();
    let slow_head = "GET /livez HTTP/1.1\r\nhost: x\r\nx-slow: ";
    let slow_body = "POST /v1/auth/login HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\n\
                     content-length: 60000\r\n\r\n{";
    thread::scope(|scope| {
        let head = scope.spawn(|| trickle(address, slow_head));
        let body = scope.spawn(|| trickle(address, slow_body));
        let sent = scope.spawn(|| pour(address)).join().expect("it is cut");
        assert!(sent < 64 << 20, "{sent} bytes of a body were taken");
        let alive = Request::get("/livez").send(address).expect("an answer");
        assert_eq!(alive.status, 200, "others are served meanwhile");
        let (said, after) = head.join().expect("it is cut");
        assert_eq!(said, "");
        assert!(after >= Duration::from_secs(4), "a head has 5 s: {after:?}");
        let (said, after) = body.join().expect("it is cut");
        assert!(said.starts_with("HTTP/1.1 408") && said.contains("request_timeout"), "{said}");
        assert!(after >= Duration::from_secs(9), "a body has 10 s: {after:?}");
    });
}

/// Raft has threads and connections of its own, so clients cannot delay its heartbeats.
#[test]
fn a_request_flood_does_not_cause_a_leader_change() {
    assert_keeps_its_leader(flood_the_leader);
}

/// Floods the leader of a new cluster with reads, and returns whether it is still the leader.
fn flood_the_leader() -> bool {
    /// Six times the maximum election timeout.
    const FLOOD: Duration = Duration::from_secs(5);
    let cluster = Cluster::start(&[]);
    let leader = cluster.leader();
    let before = cluster.terms();
    let served = AtomicU32::new(0);
    let address = cluster.api(leader);
    let end = Instant::now() + FLOOD;
    thread::scope(|scope| {
        for _ in 0..32 {
            scope.spawn(|| {
                let mut reader = Reader::new(address);
                while Instant::now() < end {
                    // A 503 is fine too: the node sheds load that it cannot serve.
                    reader.get("/v1/products?consistency=linearizable").expect("an answer");
                    served.fetch_add(1, Ordering::Relaxed);
                }
            });
        }
    });
    assert!(served.load(Ordering::Relaxed) > 320, "no flood: {served:?} requests");
    cluster.terms() == before
}
