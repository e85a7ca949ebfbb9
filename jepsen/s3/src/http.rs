//! Parses HTTP requests, and forwards them to a real S3 server.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};

use crate::Operation;

pub(crate) struct Request {
    pub(crate) operation: Operation,
    /// The request line.
    line: String,
    pub(crate) path: String,
    pub(crate) query: BTreeMap<String, String>,
    /// The headers, by lower-case name.
    pub(crate) headers: BTreeMap<String, String>,
    pub(crate) body: Vec<u8>,
}

impl Request {
    pub(crate) fn read(reader: &mut BufReader<&TcpStream>) -> Option<Self> {
        let mut lines = reader.lines().map_while(Result::ok).take_while(|it| !it.is_empty());
        let first = lines.next()?;
        let header =
            |line: String| line.split_once(": ").map(|(a, b)| (a.to_lowercase(), b.to_owned()));
        let headers: BTreeMap<_, _> = lines.filter_map(header).collect();
        let mut body = vec![0; headers.get("content-length").map_or(Ok(0), |it| it.parse()).ok()?];
        reader.read_exact(&mut body).ok()?;
        let (method, target) = first.rsplit_once(' ')?.0.split_once(' ')?;
        let (path, query) = target.split_once('?')?;
        let query: BTreeMap<_, _> = form_urlencoded::parse(query.as_bytes()).into_owned().collect();
        let operation = match (method, query.contains_key("uploadId")) {
            ("POST", false) => Operation::Create,
            ("PUT", true) => Operation::UploadPart,
            ("POST", true) => Operation::Complete,
            ("DELETE", true) => Operation::Abort,
            ("GET", _) if query.contains_key("list-type") => Operation::List,
            ("GET", false) => Operation::Get,
            ("PUT", false) => Operation::Put,
            ("DELETE", false) => Operation::Delete,
            _ => return None,
        };
        Some(Self { operation, path: path.to_owned(), query, headers, body, line: first.clone() })
    }

    /// Sends the request to a real server, and returns the whole response, which asks to close the
    /// connection. The signature stays valid, because the `Host` header is not changed.
    pub(crate) fn forward(&self, server: SocketAddr) -> Option<Vec<u8>> {
        let headers = self.headers.iter().filter(|(name, _)| *name != "connection");
        let headers: Vec<_> = headers.map(|(name, value)| format!("{name}: {value}\r\n")).collect();
        exchange(server, &format!("{}\r\n{}", self.line, headers.concat()), &self.body)
    }
}

/// Sends a request whose `head` ends with its last header line, and returns the whole response.
pub(crate) fn exchange(server: SocketAddr, head: &str, body: &[u8]) -> Option<Vec<u8>> {
    let mut stream = TcpStream::connect(server).ok()?;
    stream.write_all(&[head.as_bytes(), b"connection: close\r\n\r\n", body].concat()).ok()?;
    let mut response = Vec::new();
    stream.read_to_end(&mut response).ok()?;
    Some(response)
}
