//! Bodies that come late, or never, or are too large.

use std::time::Duration;

use firstcome_api::ApiOptions;
use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::site::{Reply, Site, parse};

/// Sends only the head of a request, and returns the connection.
async fn begun(site: &Site, path: &str, token: &str, length: usize) -> TcpStream {
    let mut stream = TcpStream::connect(site.address()).await.unwrap();
    let head = format!(
        "POST {path} HTTP/1.1\r\nhost: x\r\nauthorization: Bearer {token}\r\n\
         content-type: application/json\r\nidempotency-key: k\r\ncontent-length: {length}\r\n\r\n"
    );
    stream.write_all(head.as_bytes()).await.unwrap();
    stream
}

/// The response, which must not wait for the rest of the body: that would take 10 s.
async fn answer(mut stream: TcpStream) -> Reply {
    let mut answer = Vec::new();
    let read = tokio::time::timeout(Duration::from_secs(8), stream.read_to_end(&mut answer));
    read.await.expect("it is answered without the body").unwrap();
    parse(&answer)
}

/// Story: an anonymous client could make the node read and buffer ten thousand bodies.
#[tokio::test]
async fn a_refused_request_is_answered_without_waiting_for_its_body() {
    let site = Site::start().await;
    let customer = site.customer(1);
    for (path, token, length, status, code) in [
        ("/v1/orders", "x.y.z", 100, 401, "token_invalid"),
        ("/v1/admin/sales", &*customer, 100, 403, "permission_denied"),
        ("/v1/orders", &*customer, 1 << 30, 413, "body_too_large"),
        ("/v1/nothing", &*customer, 100, 404, "not_found"),
    ] {
        let reply = answer(begun(&site, path, token, length).await).await;
        reply.is_problem(status, code);
        assert_eq!(reply.header("connection"), Some("close"), "{code}");
    }
}

/// Story: the connection was reset while a client was still sending, and it never saw why.
#[tokio::test]
async fn a_client_sending_an_oversized_body_gets_413_instead_of_a_connection_reset() {
    let site = Site::start().await;
    for length in [1 << 17, 1 << 21, 60_000_000] {
        let mut stream = begun(&site, "/v1/orders", &site.customer(1), length).await;
        stream.write_all(&vec![b' '; length]).await.unwrap();
        stream.shutdown().await.unwrap();
        answer(stream).await.is_problem(413, "body_too_large");
    }
}

/// Story: customers who sent their bodies slowly kept everybody else from buying.
#[tokio::test]
async fn clients_that_send_their_request_bodies_slowly_do_not_block_other_buyers() {
    let site = Site::start_with(ApiOptions { purchase_slots: 1, ..ApiOptions::default() }).await;
    let sale = site.sale(100, 1).await;
    let body = json!({ "lines": [{ "sale_id": sale["id"], "quantity": 1 }] }).to_string();
    let mut slow = Vec::new();
    for customer in 1..=8 {
        let token = site.customer(customer);
        let mut stream = begun(&site, "/v1/orders", &token, body.len()).await;
        stream.write_all(&body.as_bytes()[..10]).await.unwrap();
        slow.push(stream);
    }
    for customer in 11..=20 {
        site.order(customer, "k", &sale, 1).send().await.is(201);
    }
    for mut stream in slow {
        stream.write_all(&body.as_bytes()[10..]).await.unwrap();
        stream.shutdown().await.unwrap();
        let order = answer(stream).await.is(201);
        assert_eq!(order["lines"][0]["quantity"], 1);
    }
}
