//! Clients of a proxy: curl, which can choose its own address, and a reader of event streams.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::TcpStream;
use std::process::Command;
use std::time::Instant;

use crate::support::cluster::PATIENCE;
use crate::support::process::{code, stdout};

/// curl's exit code after `--max-time`.
const TIMED_OUT: i32 = 28;

pub(super) struct Client {
    address: String,
    arguments: Vec<String>,
}

#[derive(Debug)]
pub(super) struct Reply {
    /// The HTTP status, or 0 if there was no response.
    pub(super) status: u16,
    /// Whether the request was still unfinished after [`PATIENCE`].
    pub(super) has_timed_out: bool,
    head: String,
    pub(super) body: String,
}

impl Client {
    pub(super) fn of(address: &str) -> Self {
        Self { address: address.to_owned(), arguments: Vec::new() }
    }

    /// Adds a header.
    pub(super) fn with(mut self, line: &str) -> Self {
        self.arguments.extend(["--header", line].map(str::to_owned));
        self
    }

    pub(super) fn by(self, token: &str) -> Self {
        self.with(&format!("authorization: Bearer {token}"))
    }

    /// Connects from another loopback address.
    pub(super) fn from(mut self, address: &str) -> Self {
        self.arguments.extend(["--interface", address].map(str::to_owned));
        self
    }

    pub(super) fn get(&self, path: &str) -> Reply {
        self.send(path, &[])
    }

    pub(super) fn post(&self, path: &str, json: &str) -> Reply {
        self.send(path, &["--header", "content-type: application/json", "--data", json])
    }

    pub(super) fn form(&self, path: &str, fields: &str) -> Reply {
        self.send(path, &["--data", fields])
    }

    /// Posts a CSV file of this size.
    pub(super) fn file(&self, path: &str, bytes: usize) -> Reply {
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(&file, "no such column\n".repeat(bytes / 15)).expect("room");
        let name = format!("@{}", file.path().display());
        self.send(path, &["-H", "content-type: text/csv", "-H", "expect:", "--data-binary", &name])
    }

    pub(super) fn send(&self, path: &str, more: &[&str]) -> Reply {
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--include", "--noproxy", "*", "--max-time"]);
        curl.arg(PATIENCE.as_secs().to_string()).args(&self.arguments).args(more);
        let output = curl.arg(format!("http://{}{path}", self.address)).output();
        let output = output.expect("curl is missing: install it");
        Reply { has_timed_out: code(&output) == TIMED_OUT, ..Reply::parse(&stdout(&output)) }
    }
}

impl Reply {
    fn parse(text: &str) -> Self {
        let (head, body) = text.split_once("\r\n\r\n").unwrap_or_default();
        let status = head.split(' ').nth(1).and_then(|it| it.parse().ok()).unwrap_or(0);
        Self { status, has_timed_out: false, head: head.to_owned(), body: body.to_owned() }
    }

    pub(super) fn headers(&self, name: &str) -> impl Iterator<Item = &str> {
        let all = self.head.lines().filter_map(|line| line.split_once(": "));
        all.filter(move |(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value)
    }

    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.headers(name).next()
    }

    /// Returns whether the response sets cookies, all of them `Secure` and with the `__Host-`
    /// prefix.
    pub(super) fn has_secure_cookies(&self) -> bool {
        let is_secure = |cookie: &str| cookie.starts_with("__Host-") && cookie.contains("; Secure");
        self.header("set-cookie").is_some() && self.headers("set-cookie").all(is_secure)
    }
}

/// An open event stream.
pub(super) struct Stream {
    socket: TcpStream,
    pub(super) head: Reply,
}

impl Stream {
    /// Opens an event stream. Returns `None` if the request is refused.
    pub(super) fn open(address: &str, path: &str, token: Option<&str>) -> Option<Self> {
        let mut socket = TcpStream::connect(address).expect("the proxy listens");
        socket.set_read_timeout(Some(PATIENCE)).expect("a timeout");
        let token = token.map(|token| format!("authorization: Bearer {token}\r\n"));
        let headers = format!("host: x\r\nconnection: close\r\n{}", token.unwrap_or_default());
        let request = format!("GET {path} HTTP/1.1\r\naccept: text/event-stream\r\n{headers}\r\n");
        socket.write_all(request.as_bytes()).expect("it is sent");
        let head = Reply::parse(&read_until(&socket, "\r\n\r\n"));
        (head.status == 200).then_some(Self { socket, head })
    }

    /// Reads until this text has arrived, which it would not if the proxy waited for a full buffer.
    pub(super) fn expect(&mut self, text: &str) {
        read_until(&self.socket, text);
    }

    /// Reads until the proxy closes the stream.
    pub(super) fn expect_end(&self) {
        let ended = (&self.socket).read_to_end(&mut Vec::new()).map_err(|error| error.kind());
        assert!(matches!(ended, Ok(_) | Err(ErrorKind::ConnectionReset)), "it goes on: {ended:?}");
    }
}

fn read_until(mut socket: &TcpStream, end: &str) -> String {
    let mut read = Vec::new();
    let mut byte = [0];
    let deadline = Instant::now() + PATIENCE;
    while !read.ends_with(end.as_bytes()) {
        let goes_on = socket.read_exact(&mut byte).is_ok() && Instant::now() < deadline;
        assert!(goes_on, "no {end:?} in {:?}", String::from_utf8_lossy(&read));
        read.extend(byte);
    }
    String::from_utf8_lossy(&read).into_owned()
}
