//! A stand-in for S3 that follows its API reference: one bucket, `shop`, with Object Lock.
//!
//! It does not check signatures; `tests/tools/bucket.rs` uses a server that does.

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Write as _;
use std::io;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::request::Parts;
use http::{Request, Response};
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use md5::{Digest as _, Md5};
use parking_lot::Mutex;
use tokio::net::TcpListener;

const PART_BYTES_MIN: usize = 5 << 20;
/// S3 may return fewer keys than were asked for.
const PAGE_KEYS: usize = 2;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Operation {
    Create,
    UploadPart,
    Complete,
    Abort,
    List,
    Delete,
}

/// What happens to one request.
#[derive(Clone, Copy, Debug)]
pub(super) enum Fault {
    /// An error document with this status and code.
    Error(u16, &'static str),
    /// Status 200 and only the white space that keeps a slow request alive.
    Blank,
    /// The connection is closed before the request takes effect.
    Dropped,
    /// The connection is closed after the request takes effect.
    ResponseLost,
    /// A bit of the body flips on its way.
    Damaged,
}

#[derive(Default)]
pub(super) struct State {
    pub(super) objects: BTreeMap<String, Vec<u8>>,
    /// The parts of unfinished uploads, by upload id and part number.
    pub(super) uploads: BTreeMap<String, BTreeMap<u16, Vec<u8>>>,
    /// Each is used up by the next request of its operation.
    pub(super) faults: VecDeque<(Operation, Fault)>,
    pub(super) requests: Vec<Operation>,
}

type Reply = Response<Full<Bytes>>;
type Query = BTreeMap<String, String>;

/// Starts a fake S3 server on a free loopback port, and returns the URL of its bucket.
pub(super) async fn start(state: Arc<Mutex<State>>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/shop", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let state = Arc::clone(&state);
            let service = service_fn(move |request| serve(Arc::clone(&state), request));
            tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
        }
    });
    url
}

/// Handles one request to the fake S3 server, with any planned fault. An error closes the
/// connection without a response.
async fn serve(state: Arc<Mutex<State>>, request: Request<Incoming>) -> io::Result<Reply> {
    let (head, body) = request.into_parts();
    let mut body = body.collect().await.map_err(io::Error::other)?.to_bytes().to_vec();
    let query = head.uri.query().unwrap_or_default().as_bytes();
    let query: Query = form_urlencoded::parse(query).into_owned().collect();
    let operation = match (head.method.as_str(), query.contains_key("uploadId")) {
        ("POST", false) => Operation::Create,
        ("PUT", true) => Operation::UploadPart,
        ("POST", true) => Operation::Complete,
        ("DELETE", true) => Operation::Abort,
        ("GET", false) => Operation::List,
        ("DELETE", false) => Operation::Delete,
        _ => return Ok(error(501, "NotImplemented")),
    };
    let mut state = state.lock();
    state.requests.push(operation);
    let fault = state.faults.pop_front_if(|(wanted, _)| *wanted == operation);
    match fault.map(|(_, fault)| fault) {
        Some(Fault::Error(status, code)) => return Ok(error(status, code)),
        Some(Fault::Blank) => return Ok(reply(200, "  \n")),
        Some(Fault::Dropped) => return Err(io::ErrorKind::ConnectionReset.into()),
        Some(Fault::Damaged) => body[0] ^= 1,
        Some(Fault::ResponseLost) => {
            state.run(operation, &head, &query, body);
            return Err(io::ErrorKind::ConnectionReset.into());
        }
        None => {}
    }
    Ok(state.run(operation, &head, &query, body))
}

impl State {
    fn run(&mut self, operation: Operation, head: &Parts, query: &Query, body: Vec<u8>) -> Reply {
        let Some(key) = head.uri.path().strip_prefix("/shop/") else {
            return error(404, "NoSuchBucket");
        };
        let id = query.get("uploadId");
        if id.is_some_and(|id| !self.uploads.contains_key(id)) {
            return error(404, "NoSuchUpload");
        }
        let id = id.cloned().unwrap_or_else(|| self.requests.len().to_string());
        match operation {
            Operation::Create => {
                let fields = format!("<Key>{key}</Key><UploadId>{id}</UploadId>");
                self.uploads.insert(id, BTreeMap::new());
                document("InitiateMultipartUploadResult", &fields)
            }
            Operation::UploadPart => self.upload(&id, head, query, body),
            Operation::Complete => self.complete(&id, key, &String::from_utf8(body).unwrap()),
            Operation::Abort => {
                self.uploads.remove(&id);
                reply(204, "")
            }
            Operation::List => self.list(query),
            Operation::Delete => {
                self.objects.remove(key);
                reply(204, "")
            }
        }
    }

    fn upload(&mut self, id: &str, head: &Parts, query: &Query, part: Vec<u8>) -> Reply {
        let digest = Md5::digest(&part);
        match head.headers.get("content-md5") {
            // Object Lock requires a checksum.
            None => return error(400, "InvalidRequest"),
            Some(sent) if *sent != STANDARD.encode(digest) => return error(400, "BadDigest"),
            Some(_) => {}
        }
        self.uploads.get_mut(id).unwrap().insert(query["partNumber"].parse().unwrap(), part);
        let tag = format!("\"{}\"", hex::encode(digest));
        Response::builder().header("etag", tag).body(Full::default()).unwrap()
    }

    fn complete(&mut self, id: &str, key: &str, listed: &str) -> Reply {
        let mut parts: Vec<&[u8]> = Vec::new();
        for entry in listed.split("<Part>").skip(1) {
            let number = entry.split_once("<PartNumber>").unwrap().1.split_once('<').unwrap().0;
            match self.uploads[id].get(&number.parse().unwrap()) {
                Some(part) if entry.contains(&hex::encode(Md5::digest(part))) => parts.push(part),
                _ => return error(400, "InvalidPart"),
            }
        }
        if parts.iter().rev().skip(1).any(|part| part.len() < PART_BYTES_MIN) {
            return error(400, "EntityTooSmall");
        }
        let fields = format!("<Key>{key}</Key><ETag>\"0-{}\"</ETag>", parts.len());
        self.objects.insert(key.to_owned(), parts.concat());
        self.uploads.remove(id);
        document("CompleteMultipartUploadResult", &fields)
    }

    fn list(&self, query: &Query) -> Reply {
        let after = query.get("continuation-token");
        let mut keys = self.objects.keys().filter(|key| key.starts_with(&query["prefix"]));
        let page = keys.by_ref().filter(|key| Some(*key) > after).take(PAGE_KEYS);
        let page: Vec<_> = page.collect();
        let next = keys.next().and(page.last());
        let mut fields = format!("<IsTruncated>{}</IsTruncated>", next.is_some());
        if let Some(next) = next {
            write!(fields, "<NextContinuationToken>{next}</NextContinuationToken>").unwrap();
        }
        for key in page {
            write!(fields, "<Contents><Key>{key}</Key></Contents>").unwrap();
        }
        document("ListBucketResult", &fields)
    }
}

fn document(root: &str, fields: &str) -> Reply {
    let namespace = "http://s3.amazonaws.com/doc/2006-03-01/";
    reply(200, &format!("<{root} xmlns=\"{namespace}\">{fields}</{root}>"))
}

fn error(status: u16, code: &str) -> Reply {
    reply(status, &format!("<Error><Code>{code}</Code><Message>X-Amz-Signature</Message></Error>"))
}

fn reply(status: u16, text: &str) -> Reply {
    Response::builder().status(status).body(Full::from(text.to_owned())).unwrap()
}
