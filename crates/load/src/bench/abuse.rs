//! Abusive clients that run beside the purchases, to measure their effect on other buyers.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use firstcome_api_types::op;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};
use tokio::time::{sleep, timeout};

use super::phase::{CONNECT_LIMIT, RECONNECT_PAUSE};
use super::plan::Abuse;
use super::reads::Reads;
use crate::connection::{Connection, Post};
use crate::label::{count, label};

impl Abuse {
    /// Repeats this kind of misuse against the node at `address` until the task is dropped. Counts
    /// responses and connection errors in `seen`.
    pub(super) async fn go_on(self, address: String, token: String, seen: Rc<RefCell<Reads>>) {
        let get = |path: &str, more: &str| {
            format!("GET {path} HTTP/1.1\r\nHost: {address}\r\n{more}\r\n").into_bytes()
        };
        let list = op::list_products().query("limit", 100);
        let request = match self {
            Self::Scan => get(&list.query("q", "zzzz").target(), ""),
            Self::Wait => get(op::list_products::OPERATION.path, "Min-Revision: 9000000000000\r\n"),
            Self::Mute => get(&list.target(), ""),
            Self::Reconnect => get(op::get_time::OPERATION.path, "Connection: close\r\n"),
            Self::SlowBody => {
                let head = "Content-Type: application/json\r\nContent-Length: 60000\r\n";
                let login = op::log_in::OPERATION.path;
                format!("POST {login} HTTP/1.1\r\nHost: {address}\r\n{head}\r\n").into_bytes()
            }
            Self::Junk => {
                let mut bytes = Vec::new();
                let nothing =
                    r#"{"lines":[{"product_id":"prd_0000000000000000000000000","quantity":1}]}"#;
                Post::new(&address, op::create_order::OPERATION.path, nothing)
                    .write(&mut bytes, &token, "junk");
                bytes
            }
        };
        loop {
            let done = match self {
                Self::Mute => read_nothing(&address, &request).await,
                Self::SlowBody => trickle(&address, &request).await,
                Self::Scan | Self::Wait | Self::Junk | Self::Reconnect => {
                    ask(&address, &request, &seen).await
                }
            };
            if done.is_err() {
                seen.borrow_mut().lost += 1;
                sleep(RECONNECT_PAUSE).await;
            }
        }
    }
}

/// Repeats `request` on one new connection until that closes, and counts the responses in `seen`.
async fn ask(address: &str, request: &[u8], seen: &RefCell<Reads>) -> std::io::Result<()> {
    let mut connection = Connection::open(address, CONNECT_LIMIT).await?;
    while connection.is_open() {
        let reply = connection.exchange(request).await?;
        count(&mut seen.borrow_mut().answers, &label(reply.status, reply.body));
    }
    Ok(())
}

/// Repeats `request` without reading any response until writing blocks, then waits for the node to
/// close the connection.
async fn read_nothing(address: &str, request: &[u8]) -> std::io::Result<()> {
    let socket = TcpSocket::new_v4()?;
    // Keep the receive buffer small. It takes memory on the machine under test, whereas a real client's
    // buffer would be on another machine.
    socket.set_recv_buffer_size(16 << 10)?;
    let address = address.parse().map_err(std::io::Error::other)?;
    let mut stream = timeout(CONNECT_LIMIT, socket.connect(address)).await??;
    while let Ok(sent) = timeout(Duration::from_secs(1), stream.write_all(request)).await {
        sent?;
    }
    // Writing fails once the node has closed the connection.
    while stream.write_all(b" ").await.is_ok() {
        sleep(Duration::from_secs(1)).await;
    }
    Ok(())
}

/// Sends a request head, then one body byte every 500 ms until the node responds or hangs up.
async fn trickle(address: &str, head: &[u8]) -> std::io::Result<()> {
    let mut stream = timeout(CONNECT_LIMIT, TcpStream::connect(address)).await??;
    stream.write_all(head).await?;
    let mut said = [0; 1024];
    loop {
        stream.write_all(b" ").await?;
        if timeout(Duration::from_millis(500), stream.read(&mut said)).await.is_ok() {
            return Ok(());
        }
    }
}
