//! Clients that misuse the API. They run alongside the clients whose history is judged.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use serde_json::{Value, json};

use super::context::FaultContext;
use super::plan::Misuse;
use super::{FaultInjector, Outcome};

/// The number of hostile clients per node.
const CLIENTS_PER_NODE: usize = 24;
/// How long a client waits for anything before it checks whether to stop.
const PATIENCE: Duration = Duration::from_millis(200);
/// The fault counts as effective only if the clients sent at least this many requests.
const REQUESTS_MIN: u64 = 100;

/// The state that all hostile clients share.
struct Shared {
    is_over: AtomicBool,
    sent: AtomicU64,
}

/// The fault in which hostile clients misuse the API of the target nodes.
pub(super) struct HostileClients {
    nodes: Vec<usize>,
    mode: Misuse,
    shared: Arc<Shared>,
    clients: Vec<JoinHandle<()>>,
}

impl HostileClients {
    pub(super) fn new(nodes: Vec<usize>, mode: Misuse) -> Self {
        let shared = Shared { is_over: AtomicBool::new(false), sent: AtomicU64::new(0) };
        Self { nodes, mode, shared: Arc::new(shared), clients: Vec::new() }
    }
}

impl FaultInjector for HostileClients {
    fn begin(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Value> {
        if context.cluster.is_silent() {
            return Ok(Value::Null);
        }
        for &at in &self.nodes {
            let address = context.cluster.node(at)?.api;
            let request = request(self.mode, address, &context.live.staff);
            for _ in 0..CLIENTS_PER_NODE {
                let mode = self.mode;
                let shared = Arc::clone(&self.shared);
                let request = request.clone();
                self.clients.push(std::thread::spawn(move || {
                    while !shared.is_over.load(Ordering::Relaxed) {
                        // If the node is down or closes the connection, connect again.
                        if misuse(mode, address, &request, &shared).is_err() {
                            std::thread::sleep(PATIENCE / 10);
                        }
                    }
                }));
            }
        }
        Ok(json!({"clients": self.clients.len()}))
    }

    fn end(&mut self, _: &mut FaultContext<'_>) -> anyhow::Result<Outcome> {
        self.shared.is_over.store(true, Ordering::Relaxed);
        for client in self.clients.drain(..) {
            if client.join().is_err() {
                anyhow::bail!("a hostile client panicked");
            }
        }
        let sent = self.shared.sent.load(Ordering::Relaxed);
        Ok(Outcome { took_effect: sent >= REQUESTS_MIN, seen: json!({"requests": sent}) })
    }
}

fn request(mode: Misuse, address: SocketAddr, token: &str) -> Vec<u8> {
    let get =
        |path: &str, more: &str| format!("GET {path} HTTP/1.1\r\nhost: {address}\r\n{more}\r\n");
    let text = match mode {
        Misuse::Scans => get("/v1/products?q=zzzz&limit=100", ""),
        Misuse::Waits => get("/v1/products", "min-revision: 9000000000000\r\n"),
        Misuse::Mute => get("/v1/products?limit=100", ""),
        Misuse::Reconnects => get("/v1/time", "connection: close\r\n"),
        Misuse::Junk => {
            let body = r#"{"lines":[{"product_id":"prd_0000000000000000000000000","quantity":1}]}"#;
            format!(
                "POST /v1/orders HTTP/1.1\r\nhost: {address}\r\nauthorization: Bearer {token}\r\n\
                 idempotency-key: junk\r\ncontent-type: application/json\r\n\
                 content-length: {}\r\n\r\n{body}",
                body.len()
            )
        }
    };
    text.into_bytes()
}

/// Misuses one connection until it ends.
fn misuse(mode: Misuse, to: SocketAddr, request: &[u8], shared: &Shared) -> std::io::Result<()> {
    let mut stream = TcpStream::connect_timeout(&to, PATIENCE)?;
    stream.set_read_timeout(Some(PATIENCE))?;
    stream.set_write_timeout(Some(PATIENCE))?;
    let mut part = [0; 16 << 10];
    while !shared.is_over.load(Ordering::Relaxed) {
        stream.write_all(request)?;
        shared.sent.fetch_add(1, Ordering::Relaxed);
        // Any received bytes count as the response; it is not parsed.
        if mode != Misuse::Mute && stream.read(&mut part)? == 0 {
            break;
        }
    }
    Ok(())
}
