//! Connections to the nodes that many clients share, and the retries of a well-behaved client.
//!
//! Unlike the demo's client, this one keeps to `Retry-After` and has a connection only while it
//! waits for a response, so that thousands of buyers can wait at once.

use std::cell::RefCell;
use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

use crate::connection::{self, Connection, Post};
use crate::retry_client::label;

/// Requests of buyers in flight; more wait their turn. A node takes at least 10 000 connections.
pub(super) const CONNECTIONS_MAX: usize = 6000;
/// Timeout of one attempt: longer than a node waits for anything.
const ATTEMPT_LIMIT: Duration = Duration::from_secs(30);
/// A connection that was idle for longer is not used again, since its node may be closing it.
const IDLE_MAX: Duration = Duration::from_secs(5);
/// Shortest and longest pause between attempts, without `Retry-After`.
const PAUSE: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(1));

pub(super) struct Nodes(Vec<Node>);

struct Node {
    address: String,
    permits: Semaphore,
    idle: RefCell<Vec<(Connection, Instant)>>,
}

pub(super) struct Response {
    pub(super) status: u16,
    pub(super) body: Value,
    retry_after: Option<Duration>,
}

impl Response {
    /// Status and error code: `409 sold_out`.
    pub(super) fn label(&self) -> String {
        label(self.status, &self.body)
    }

    /// The body of a success, or else the label.
    pub(super) fn ok<T: DeserializeOwned>(self) -> Result<T, String> {
        if self.status >= 300 {
            return Err(self.label());
        }
        serde_json::from_value(self.body).map_err(|error| format!("unexpected response ({error})"))
    }

    fn is_definite(&self) -> bool {
        // That one says that an earlier attempt worked.
        self.status < 500 && (self.status != 429 || self.label() == "429 code_too_soon")
    }
}

impl Nodes {
    /// Clients of these nodes, with at most `connections` to all of them together.
    pub(super) fn new(addresses: &[String], connections: usize) -> Self {
        let node = |address: &String| Node {
            address: address.clone(),
            permits: Semaphore::new(connections.div_ceil(addresses.len())),
            idle: RefCell::default(),
        };
        Self(addresses.iter().map(node).collect())
    }

    /// Sends a request to the node of this client until the response is definite, which may be
    /// never. Calls `retried` with the reason of each retry.
    pub(super) async fn post(
        &self,
        client: usize,
        post: &Post,
        retried: impl Fn(&str),
    ) -> Response {
        self.send(client, &post.to_bytes(), retried).await
    }

    /// The same for a read.
    pub(super) async fn get(
        &self,
        client: usize,
        path: &str,
        token: &str,
        retried: impl Fn(&str),
    ) -> Response {
        let request = format!(
            "GET {path} HTTP/1.1\r\nHost: firstcome\r\nAuthorization: Bearer {token}\r\n\r\n"
        );
        self.send(client, request.as_bytes(), retried).await
    }

    async fn send(&self, client: usize, request: &[u8], retried: impl Fn(&str)) -> Response {
        let read = |reply: &connection::Response<'_>| Response {
            status: reply.status,
            body: serde_json::from_slice(reply.body).unwrap_or_default(),
            retry_after: reply.retry_after,
        };
        let mut pause = PAUSE.0;
        loop {
            let (reason, retry_after) = match self.attempt(client, request, read).await {
                Ok(response) if response.is_definite() => return response,
                Ok(response) => (response.label(), response.retry_after),
                Err(why) => (why.to_owned(), None),
            };
            retried(&reason);
            sleep(retry_after.unwrap_or(pause)).await;
            pause = (pause * 2).min(PAUSE.1);
        }
    }

    /// Sends a request once, and has `read` take what it needs from the response.
    pub(super) async fn attempt<T>(
        &self,
        client: usize,
        request: &[u8],
        read: impl FnOnce(&connection::Response<'_>) -> T,
    ) -> Result<T, &'static str> {
        let node = &self.0[client % self.0.len()];
        let _permit = node.permits.acquire().await;
        let idle = node.idle.borrow_mut().pop();
        let mut connection = match idle.filter(|(_, since)| since.elapsed() < IDLE_MAX) {
            Some((connection, _)) => connection,
            None => self.connect(client).await?,
        };
        let exchanged = timeout(ATTEMPT_LIMIT, connection.exchange(request)).await;
        let reply = exchanged.map_err(|_| "no response in time")?.map_err(|_| "connection lost")?;
        let response = read(&reply);
        if connection.is_open() {
            node.idle.borrow_mut().push((connection, Instant::now()));
        }
        Ok(response)
    }

    /// A connection to the node of this client that nobody shares.
    pub(super) async fn connect(&self, client: usize) -> Result<Connection, &'static str> {
        let node = &self.0[client % self.0.len()];
        Connection::open(&node.address, ATTEMPT_LIMIT).await.map_err(|_| "cannot connect")
    }
}
