//! A proxy waits for nodes that are overloaded, and keeps using them.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

use super::client::Client;
use super::proxy::{Kind, Proxy};
use super::with_each;
use crate::support::cluster::{Cluster, until};

/// Longer than a proxy waits for the response to a read.
const QUEUE_TIME: Duration = Duration::from_secs(30);

/// Starts a stand-in for an overloaded node, and returns its address.
fn overloaded_node() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    std::thread::spawn(move || {
        for socket in listener.incoming().flatten() {
            std::thread::spawn(move || respond(&socket));
        }
    });
    address
}

/// Answers a health check at once, and a `POST` without a body after `QUEUE_TIME`.
fn respond(mut socket: &TcpStream) -> std::io::Result<()> {
    let lines = BufReader::new(socket).lines().map_while(Result::ok);
    let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
    if head.first().is_some_and(|line| line.starts_with("POST ")) {
        std::thread::sleep(QUEUE_TIME);
    }
    socket.write_all(b"HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 0\r\n\r\n")
}

/// Story: nginx and Caddy gave up after 25 s, so the buyer lost their place in the queue, and the
/// proxy stopped using a node that was only slow.
#[test]
fn a_purchase_that_waits_half_a_minute_at_its_node_gets_that_nodes_response() {
    let node = overloaded_node();
    let proxies = Kind::ALL.map(|kind| Proxy::start(kind, &kind.shipped([node.as_str(); 3])));
    with_each(&proxies, |_, proxy| {
        let reply = Client::of(&proxy.address).form("/orders", "");
        assert_eq!(reply.status, 200, "{:?}: {reply:?}", proxy.kind);
    });
}

/// Story: when all nodes were slow at once, nginx returned 502 for ten more seconds, and Caddy and
/// HAProxy returned 503 instead of waiting.
#[test]
fn each_proxy_keeps_using_nodes_that_have_all_stalled_for_a_while() {
    let cluster = Cluster::start(&[(0, &[]), (1, &[]), (2, &[])]);
    let nodes = [0, 1, 2].map(|at| cluster.api(at));
    let proxies = Kind::ALL.map(|kind| Proxy::start(kind, &kind.shipped(nodes)));
    let status = |proxy: &Proxy| Client::of(&proxy.address).get("/livez").status;
    for proxy in &proxies {
        until("the proxy reaches a node", || (status(proxy) == 200).then_some(()));
    }
    // Until a node has passed its first health check, HAProxy gives up on it after a single timeout.
    until("HAProxy has checked every node", || {
        let log = proxies[2].log();
        (1..=3).all(|number| log.contains(&format!("unready/n{number} succeeded"))).then_some(())
    });

    cluster.signal("STOP", &[0, 1, 2]);
    std::thread::scope(|threads| {
        // These reads make nginx, the first proxy, time out at every node.
        for _ in 0..3 {
            threads.spawn(|| status(&proxies[0]));
        }
        std::thread::sleep(QUEUE_TIME.saturating_sub(Duration::from_secs(2)));
        let late = threads.spawn(|| with_each(&proxies, |_, proxy| status(proxy)));
        std::thread::sleep(Duration::from_secs(2));
        cluster.signal("CONT", &[0, 1, 2]);
        assert_eq!(late.join().expect("the reads end"), [200; 3]);
    });
}
