//! Clients of HTTP/2 that are slow, greedy or silent, in virtual time.

use std::future::pending;

use axum::Router;
use axum::routing::get;
use hyper::client::conn::http2::{Builder, SendRequest};
use hyper_util::rt::TokioTimer;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream};
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use super::*;
use crate::ApiOptions;
use crate::app::options::IDLE_TIME;
use crate::limit::connections::Slots;

const LONG_BYTES: usize = 200_000;

struct Server {
    serving: JoinHandle<()>,
    stop: watch::Sender<bool>,
    /// A single slot, which the connection holds.
    slots: Slots,
}

impl Server {
    /// Returns a connection to a node that has one more free slot.
    fn start() -> (Self, DuplexStream) {
        let silence =
            || Body::from_stream(futures_util::stream::pending::<std::io::Result<Bytes>>());
        let echo = async |it: Request<Body>| format!("{:?} {}", it.headers()[HOST], it.uri());
        let routes = Router::new()
            .route("/echo", get(echo))
            .route("/long", get(async || "x".repeat(LONG_BYTES)))
            .route("/slow", get(async || sleep(Duration::from_secs(3)).await))
            .route("/never", get(pending::<()>))
            .route("/drained", get(async || [(CONNECTION, "close")]))
            .route("/events", get(move || async move { ([(CONTENT_TYPE, MEDIA)], silence()) }));
        let (client, server) = tokio::io::duplex(1 << 20);
        let (stop, stopping) = watch::channel(false);
        let places = Arc::new(Semaphore::new(1));
        let another = move || Arc::clone(&places).try_acquire_owned().ok();
        let peer = IpAddr::from([192, 0, 2, 1]);
        let slots = ApiOptions { max_connections: 1, ..ApiOptions::default() }.slots();
        let serving =
            serve(server, peer, slots.take(peer).unwrap(), routes.into(), stopping, another);
        (Self { serving: tokio::spawn(serving), stop, slots }, client)
    }

    /// Waits for the connection to end, and returns how many seconds that took.
    async fn ends(self) -> u64 {
        let began = Instant::now();
        timeout(Duration::from_mins(5), self.serving).await.expect("it ends").unwrap();
        began.elapsed().as_secs()
    }
}

/// A client that pings every second.
async fn connect() -> (Server, SendRequest<Body>) {
    let (server, stream) = Server::start();
    let (client, connection) = Builder::new(TokioExecutor::new())
        .timer(TokioTimer::new())
        .keep_alive_interval(Duration::from_secs(1))
        .keep_alive_while_idle(true)
        .initial_stream_window_size(16 << 10)
        .handshake(TokioIo::new(stream))
        .await
        .unwrap();
    tokio::spawn(connection);
    (server, client)
}

fn ask(path: &str) -> Request<Body> {
    Request::get(format!("https://shop.example{path}")).body(Body::empty()).unwrap()
}

#[tokio::test(start_paused = true)]
async fn a_request_is_routed_unless_it_has_a_conflicting_host_header_or_too_many_headers() {
    let (_server, mut client) = connect().await;
    let response = client.send_request(ask("/echo?a=1")).await.unwrap();
    assert_eq!(response.collect().await.unwrap().to_bytes(), r#""shop.example" /echo?a=1"#);
    for (name, count, status) in [("host", 1, 400), ("a", HEADERS_MAX, 431), ("cookie", 150, 200)] {
        let (_server, mut client) = connect().await;
        let mut request = ask("/echo");
        for _ in 0..count {
            request.headers_mut().append(name, HeaderValue::from_static("other.example"));
        }
        assert_eq!(client.send_request(request).await.unwrap().status(), status);
    }
}

#[tokio::test(start_paused = true)]
async fn a_slow_reader_gets_the_whole_response_before_the_idle_timeout_closes_its_connection() {
    let (server, mut client) = connect().await;
    let mut response = client.send_request(ask("/long")).await.unwrap();
    let mut read = 0;
    while let Some(frame) = response.frame().await {
        read += frame.unwrap().into_data().unwrap().len();
        sleep(Duration::from_secs(5)).await;
    }
    assert_eq!(read, LONG_BYTES);
    assert!((45..=62).contains(&server.ends().await));
}

#[tokio::test(start_paused = true)]
async fn a_client_that_never_opens_its_flow_control_window_is_disconnected() {
    let (server, mut client) = connect().await;
    let _unread = client.send_request(ask("/long")).await.unwrap();
    assert_eq!(server.ends().await, 32);
}

#[tokio::test(start_paused = true)]
async fn a_client_that_falls_silent_is_disconnected() {
    let half_a_head = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0\0\0\x10\x01";
    for sent in [&[][..], half_a_head] {
        let (server, mut stream) = Server::start();
        stream.write_all(sent).await.unwrap();
        assert!((60..=66).contains(&server.ends().await));
    }
}

#[tokio::test(start_paused = true)]
async fn each_additional_concurrent_request_needs_a_connection_slot_or_gets_503() {
    let (_server, mut client) = connect().await;
    for _ in 0..2 {
        let asked = [(); 3].map(|()| client.send_request(ask("/slow")));
        let responses = futures_util::future::try_join_all(asked).await.unwrap();
        assert_eq!(responses.iter().map(Response::status).collect::<Vec<_>>(), [200, 200, 503]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_flood_of_canceled_requests_ends_the_connection() {
    let (server, mut client) = connect().await;
    for _ in 0..CANCELED_MAX + 10 {
        drop(timeout(Duration::from_millis(1), client.send_request(ask("/never"))).await);
    }
    assert_eq!(server.ends().await, 0);
}

#[tokio::test(start_paused = true)]
async fn a_shutdown_ends_event_streams_and_lets_in_flight_requests_finish() {
    let (server, mut client) = connect().await;
    let events = client.send_request(ask("/events")).await.unwrap();
    sleep(2 * IDLE_TIME).await;
    let slow = client.send_request(ask("/slow"));
    sleep(Duration::from_secs(1)).await;
    server.stop.send_replace(true);
    assert_eq!(slow.await.unwrap().status(), 200);
    assert_eq!(server.ends().await, 0);
    events.collect().await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_drained_node_closes_the_connection_after_the_response() {
    let (server, mut client) = connect().await;
    assert_eq!(client.send_request(ask("/drained")).await.unwrap().status(), 200);
    assert_eq!(server.ends().await, 0);
}

#[tokio::test(start_paused = true)]
async fn a_connection_can_be_evicted_when_idle_but_not_while_streaming() {
    let (server, mut client) = connect().await;
    let peer = IpAddr::from([192, 0, 2, 2]);
    let events = client.send_request(ask("/events")).await.unwrap();
    sleep(Duration::from_secs(10)).await;
    assert!(server.slots.take(peer).is_none());
    drop(events);
    sleep(Duration::from_secs(1)).await;
    assert!(server.slots.take(peer).is_some());
    assert_eq!(server.ends().await, 0);
}

#[tokio::test(start_paused = true)]
async fn a_connection_can_be_evicted_once_its_client_has_stopped_reading() {
    let (server, mut client) = connect().await;
    let same_client = IpAddr::from([192, 0, 2, 1]);
    let mut response = client.send_request(ask("/long")).await.unwrap();
    for _ in 0..5 {
        sleep(Duration::from_secs(1)).await;
        response.frame().await.unwrap().unwrap();
        assert!(server.slots.take(same_client).is_none(), "a slow reader keeps its slot");
    }
    sleep(STALLED_TIME + 2 * LOOK_PERIOD).await;
    assert!(server.slots.take(same_client).is_some());
    assert_eq!(server.ends().await, 0);
}

/// Story: a full node refused a purchase from a page that had the sale's event stream open.
#[tokio::test(start_paused = true)]
async fn the_first_event_stream_of_a_connection_does_not_use_up_a_request_slot() {
    let (_server, mut client) = connect().await;
    let mut open = Vec::new();
    for _ in 0..4 {
        open.push(client.send_request(ask("/events")).await.unwrap());
    }
    let statuses: Vec<_> = open.iter().map(|it| it.status().as_u16()).collect();
    assert_eq!(statuses, [200, 200, 200, 503], "one more than the two slots");
}

/// If a header were added to the dynamic table, the second response would refer to it with one
/// byte, and so be smaller than the first.
#[tokio::test(start_paused = true)]
async fn response_headers_are_not_added_to_the_hpack_dynamic_table() {
    let (_server, mut stream) = Server::start();
    stream.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0").await.unwrap();
    let mut sizes = Vec::new();
    for id in [1, 3] {
        // A HEADERS frame that ends its stream, for `GET https://x/echo`.
        let head = [0, 0, 12, 1, 5, 0, 0, 0, id];
        stream.write_all(&[&head[..], b"\x82\x87\x04\x05/echo\x01\x01x"].concat()).await.unwrap();
        loop {
            let mut head = [0; 9];
            stream.read_exact(&mut head).await.unwrap();
            let mut payload = vec![0; usize::from(u16::from_be_bytes([head[1], head[2]]))];
            stream.read_exact(&mut payload).await.unwrap();
            if head[3] == 1 {
                sizes.push(payload.len());
                break;
            }
        }
    }
    // The date's digits may take a byte more or less.
    assert!(sizes[0].abs_diff(sizes[1]) <= 2, "{sizes:?}");
}
