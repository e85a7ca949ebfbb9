//! A client of server-sent events.

use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::net::TcpStream;

use crate::site::Site;

/// An open stream.
pub(crate) struct Listener {
    pub(crate) lines: Lines<BufReader<TcpStream>>,
}

#[derive(Debug)]
pub(crate) struct Heard {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) data: Value,
}

impl Listener {
    pub(crate) async fn open(site: &Site, path: &str, headers: &str) -> Self {
        Self::open_at(site.address(), path, headers).await
    }

    pub(crate) async fn open_at(address: &str, path: &str, headers: &str) -> Self {
        let mut socket = TcpStream::connect(address).await.unwrap();
        let ask =
            format!("GET {path} HTTP/1.1\r\nhost: x\r\naccept: text/event-stream\r\n{headers}\r\n");
        socket.write_all(ask.as_bytes()).await.unwrap();
        let mut lines = BufReader::new(socket).lines();
        let status = lines.next_line().await.unwrap().unwrap();
        assert!(status.contains(" 200 "), "{status}");
        Self { lines }
    }

    pub(crate) async fn next(&mut self) -> Heard {
        let mut heard = Heard { id: String::new(), name: String::new(), data: Value::Null };
        loop {
            let line = self.lines.next_line().await.unwrap().expect("the stream goes on");
            match line.split_once(": ") {
                Some(("id", id)) => id.clone_into(&mut heard.id),
                Some(("event", name)) => name.clone_into(&mut heard.name),
                Some(("data", data)) if heard.name != "heartbeat" => {
                    heard.data = serde_json::from_str(data).unwrap();
                    return heard;
                }
                // Skip HTTP headers, chunk sizes and heartbeats.
                _ => {}
            }
        }
    }
}
