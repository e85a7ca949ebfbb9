//! A mock node whose responses are chosen by the test.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde_json::{Value, json};

const SILENCE_MAX: Duration = Duration::from_secs(20);

/// A request that the mock node received.
#[derive(Clone, Debug)]
pub(crate) struct Asked {
    /// Method and path.
    pub(crate) line: String,
    pub(crate) token: Option<String>,
    pub(crate) if_match: Option<String>,
    pub(crate) body: Value,
}

/// An HTTP server that records each request, and answers it with the test's function.
pub(crate) struct StandIn {
    pub(crate) url: String,
    asked: Arc<Mutex<Vec<Asked>>>,
}

impl StandIn {
    pub(crate) fn start(answer: impl Fn(&Asked) -> (u16, Value) + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("its address"));
        let asked = Arc::new(Mutex::new(Vec::new()));
        let answer = Arc::new(answer);
        let seen = Arc::clone(&asked);
        // This thread runs until the test process exits.
        std::thread::spawn(move || {
            for stream in listener.incoming().map_while(Result::ok) {
                let answer = Arc::clone(&answer);
                let seen = Arc::clone(&seen);
                std::thread::spawn(move || serve(stream, &*answer, &seen));
            }
        });
        Self { url, asked }
    }

    /// Returns the requests that have arrived since the last call, and forgets them.
    pub(crate) fn requests(&self) -> Vec<Asked> {
        std::mem::take(&mut *self.asked.lock().expect("no panic before"))
    }

    /// Like [`Self::requests`], but returns only the request line and the token of each.
    pub(crate) fn asked(&self) -> Vec<(String, Option<String>)> {
        self.requests().into_iter().map(|asked| (asked.line, asked.token)).collect()
    }
}

fn serve(mut stream: TcpStream, answer: &dyn Fn(&Asked) -> (u16, Value), seen: &Mutex<Vec<Asked>>) {
    stream.set_read_timeout(Some(SILENCE_MAX)).expect("a socket");
    let mut reader = BufReader::new(&stream);
    let mut lines = reader.by_ref().lines().map_while(Result::ok);
    let Some(first) = lines.next() else { return };
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let header = |name: &str| {
        let found = head.iter().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
        found.map(ToOwned::to_owned)
    };
    let length = header("content-length").and_then(|bytes| bytes.parse().ok()).unwrap_or(0);
    let mut body = vec![0; length];
    reader.read_exact(&mut body).expect("the body");
    let token = header("authorization").map(|value| value.replacen("Bearer ", "", 1));
    let asked = Asked {
        line: first.replace(" HTTP/1.1", ""),
        token,
        if_match: header("if-match"),
        body: serde_json::from_slice(&body).unwrap_or_default(),
    };
    seen.lock().expect("no panic before").push(asked.clone());
    let (status, body) = answer(&asked);
    let body = if body.is_null() { String::new() } else { body.to_string() };
    let response = format!(
        "HTTP/1.1 {status} X\r\netag: \"7\"\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{body}",
        body.len()
    );
    stream.write_all(response.as_bytes()).expect("a client that waits");
}

/// Builds an error response with this status and error code.
pub(crate) fn problem(status: u16, code: &str) -> (u16, Value) {
    (status, json!({"code": code, "title": "No", "status": status, "executed": "no"}))
}
