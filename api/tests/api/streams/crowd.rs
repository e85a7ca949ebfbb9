//! Watchers and pollers never lock out buyers.

use crate::mail::until;
use std::time::Duration;

use firstcome_api::ApiOptions;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::Listener;
use crate::buying::path;
use crate::site::{Reply, Site, parse};

const CONNECTIONS: usize = 20;
/// How long to wait for the node to close a connection. It is shorter than two heartbeats (30 s)
/// and the idle timeout (60 s), so that neither can be what closes it.
const PATIENCE: Duration = Duration::from_secs(14);

async fn small_site() -> Site {
    Site::start_with(ApiOptions { max_connections: CONNECTIONS, ..ApiOptions::default() }).await
}

async fn send(site: &Site, head: &str) -> TcpStream {
    let mut socket = TcpStream::connect(site.address()).await.unwrap();
    socket.write_all(head.as_bytes()).await.unwrap();
    socket
}

/// Sends a keep-alive request, waits until the node closes the connection, and returns the
/// response.
async fn closed_after(site: &Site, path: &str, headers: &str) -> Reply {
    let request = format!("GET {path} HTTP/1.1\r\nhost: x\r\n{headers}\r\n");
    let exchange = tokio::time::timeout(PATIENCE, site.exchange(request.as_bytes()));
    parse(&exchange.await.expect("the node closes the connection"))
}

#[tokio::test]
async fn public_event_streams_are_limited_to_half_of_the_connections_and_do_not_block_staff_streams()
 {
    let site = small_site().await;
    let sale = site.sale(5, 1).await;
    let events = path(&sale, "/v1/sales", "/events");
    let bearer = |token: String| format!("authorization: Bearer {token}\r\n");
    let kinds = [String::new(), bearer(site.customer(1))];
    let mut watchers = Vec::new();
    for headers in kinds.iter().cycle().take(CONNECTIONS / 2) {
        watchers.push(Listener::open(&site, &events, headers).await);
    }
    for headers in kinds.iter().cycle().take(2 * CONNECTIONS) {
        let refused = closed_after(&site, &events, headers).await;
        let problem = refused.is_problem(503, "overloaded");
        assert!(problem["detail"].as_str().unwrap().contains("Poll GET /v1/sales/"), "{problem}");
        assert!((30..=60).contains(&refused.header("retry-after").unwrap().parse().unwrap()));
    }
    let polled = site.get(&path(&sale, "/v1/sales", "?consistency=local")).send().await;
    assert_eq!(polled.header("cache-control"), Some("public, max-age=1"));
    site.get("/readyz").send().await.is(200);

    let mut staff = Listener::open(&site, "/v1/admin/events", &bearer(site.operator())).await;
    site.order(2, "k", &sale, 1).send().await.is(201);
    while staff.next().await.name != "order.created" {}
    assert_eq!(site.metric("streams{share=\"watchers\"}").await, 10);
    assert_eq!(site.metric("streams{share=\"staff\"}").await, 1);
    assert_eq!(site.metric("streams_refused_total{share=\"watchers\"}").await, 40);
}

/// Story: a closed tab kept its stream until the second heartbeat could not be sent.
#[tokio::test]
async fn a_disconnected_client_frees_its_stream_without_waiting_for_a_heartbeat() {
    let site = small_site().await;
    let events = path(&site.sale(5, 1).await, "/v1/sales", "/events");
    let mut watcher = Listener::open(&site, &events, "").await;
    watcher.next().await;
    assert_eq!(site.metric("event_streams").await, 1);
    drop(watcher);
    until("the stream ends", async || site.metric("event_streams").await == 0).await;
}

#[tokio::test]
async fn idle_connections_are_evicted_to_admit_a_buyer() {
    for head in ["GET /v1/time HTTP/1.1\r\nhost: x\r\n\r\n", ""] {
        let site = small_site().await;
        let sale = site.sale(5, 1).await;
        let mut idle = Vec::new();
        // Open more connections than the limit. A connection that has just ended may still hold a
        // slot, so the exact number of free slots is unknown.
        for _ in 0..CONNECTIONS + 5 {
            idle.push(send(&site, head).await);
        }
        let buy = async || site.order(1, "k", &sale, 1).send().await.status == 201;
        until("a buyer gets in", buy).await;
        assert!(site.metric("connections_evicted_total").await > 0);
        let ends = idle.iter_mut().take(CONNECTIONS);
        let ends = ends.map(|it| Box::pin(async { it.read_to_end(&mut Vec::new()).await }));
        let closed = tokio::time::timeout(PATIENCE, futures_util::future::select_all(ends));
        closed.await.expect("an idle connection is closed").0.unwrap();
    }
}

#[tokio::test]
async fn a_node_at_its_connection_limit_fails_the_readiness_check() {
    let site = small_site().await;
    let unfinished = "POST /v1/auth/login HTTP/1.1\r\nhost: x\r\ncontent-length: 99\r\n\r\n{";
    let mut busy = Vec::new();
    for _ in 0..CONNECTIONS {
        busy.push(send(&site, unfinished).await);
    }
    let refused = closed_after(&site, "/v1/time", "").await;
    assert_eq!(
        (refused.json()["code"].as_str(), refused.header("retry-after")),
        (Some("overloaded"), Some("1"))
    );
    let problem = closed_after(&site, "/readyz", "").await.is_problem(503, "not_ready");
    assert_eq!(problem["failing"][0], "all 20 connections are busy (admission.connections)");
    closed_after(&site, "/livez", "").await.is(200);
    assert!(site.metric("connections_refused_total{limit=\"node\"}").await > 0);
    drop(busy);
    until("it is ready again", async || site.get("/readyz").send().await.status == 200).await;
}
