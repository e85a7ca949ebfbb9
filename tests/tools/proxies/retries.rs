//! Tests which requests a proxy retries. Real nodes would deduplicate a retried write, so these
//! tests use mock nodes that report ready, read a request, and close without responding.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::mpsc::{Sender, channel};

use super::client::Client;
use super::proxy::{Kind, Proxy};
use crate::support::cluster::free_ports;

/// Starts a stand-in that reports the body of each request, and returns its address.
fn dying_node(taken: Sender<String>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    std::thread::spawn(move || {
        for socket in listener.incoming().flatten() {
            let taken = taken.clone();
            std::thread::spawn(move || take(&socket, &taken));
        }
    });
    address
}

fn take(mut socket: &TcpStream, taken: &Sender<String>) -> Option<()> {
    let mut reader = BufReader::new(socket);
    let lines = (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
    let head: Vec<_> = lines.map(|line| line.to_lowercase()).collect();
    if matches!(head.first()?.split(' ').nth(1)?, "/readyz" | "/livez") {
        let ready = b"HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";
        return socket.write_all(ready).ok();
    }
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = String::new();
    reader.take(length.unwrap_or(0)).read_to_string(&mut body).ok()?;
    taken.send(body).ok()
}

/// Story: by default nginx repeats PUT and DELETE, which may then undo a later change.
#[test]
fn if_a_node_dies_mid_request_the_proxy_retries_a_read_on_another_node_but_not_a_write() {
    let (taken, seen) = channel();
    let nodes = [(); 3].map(|()| dying_node(taken.clone()));
    for kind in Kind::ALL {
        for (method, body) in
            [("GET", ""), ("POST", "{}"), ("PATCH", "{}"), ("PUT", "{}"), ("DELETE", "")]
        {
            // Starts a new proxy, which has not yet marked any node as down.
            let proxy = Proxy::start(kind, &kind.shipped(nodes.each_ref().map(String::as_str)));
            let client = Client::of(&proxy.address).with("idempotency-key: k");
            let data = if body.is_empty() { &[][..] } else { &["--data", body] };
            let reply = client.send("/v1/orders", &[&["--request", method], data].concat());
            let bodies: Vec<_> = seen.try_iter().collect();
            let times = if method == "GET" { 3 } else { 1 };
            assert_eq!(bodies, vec![body; times], "{kind:?}, {method}: {reply:?}");
        }
    }
}

/// Caddy is left out: version 2.6 closes the request body when the first connection fails, so it
/// cannot retry the write.
#[test]
fn a_write_is_retried_on_another_node_if_the_connection_is_refused() {
    let (taken, seen) = channel();
    let dead: Vec<_> = free_ports(2).iter().map(|port| format!("127.0.0.1:{port}")).collect();
    let alive = dying_node(taken);
    for kind in [Kind::Nginx, Kind::Haproxy] {
        // Disables health checks, to simulate the moment before they detect the dead nodes.
        let config = kind.shipped([&dead[0], &dead[1], &alive]);
        let config = config.replace("default-server check", "default-server");
        let proxy = Proxy::start(kind, &config);
        let reply = Client::of(&proxy.address).post("/v1/orders", "{}");
        assert_eq!(seen.try_iter().collect::<Vec<_>>(), ["{}"], "{kind:?}: {reply:?}");
    }
}
