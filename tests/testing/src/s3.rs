//! A stand-in for S3 on loopback that follows its API reference: one bucket, `shop`, with Object Lock.
//!
//! It does not check signatures; `tests/tools/bucket.rs` uses a server that does.

use std::collections::{BTreeMap, VecDeque};
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::ops::Bound;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use md5::{Digest as _, Md5};

const PART_BYTES_MIN: usize = 5 << 20;

/// What a request asks for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Operation {
    /// `CreateMultipartUpload`
    Create,
    /// `UploadPart`
    UploadPart,
    /// `CompleteMultipartUpload`
    Complete,
    /// `AbortMultipartUpload`
    Abort,
    /// `ListObjectsV2`
    List,
    /// `DeleteObject`
    Delete,
    /// `PutObject`
    Put,
    /// `GetObject`
    Get,
}

impl Operation {
    /// Returns whether it changes the bucket.
    pub const fn writes(self) -> bool {
        !matches!(self, Self::List | Self::Get)
    }
}

/// What happens to one request.
#[derive(Clone, Copy, Debug)]
pub enum Fault {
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
    /// The request is executed after this time.
    Late(Duration),
    /// The request is executed when the test clears [`State::is_holding`].
    Held,
}

/// The bucket's contents and behaviour.
#[derive(Debug)]
pub struct State {
    /// The objects by their keys.
    pub objects: BTreeMap<String, Vec<u8>>,
    /// The parts of unfinished uploads, by upload id and part number.
    pub uploads: BTreeMap<String, BTreeMap<u16, Vec<u8>>>,
    /// Each is used up by the next request of its operation.
    pub faults: VecDeque<(Operation, Fault)>,
    /// Chooses the fault of every request that uses up none of `faults`.
    pub lasting_fault: fn(Operation) -> Option<Fault>,
    /// Whether a request is waiting because of [`Fault::Held`].
    pub is_holding: bool,
    /// All requests so far.
    pub requests: Vec<Operation>,
    /// The most keys on a page of a list. S3 may return fewer than the 1000 that it allows.
    pub page_keys: usize,
}

/// The running stand-in.
#[derive(Clone, Debug)]
pub struct S3 {
    /// The address of the bucket.
    pub url: String,
    state: Arc<Mutex<State>>,
}

struct Request {
    operation: Operation,
    path: String,
    query: BTreeMap<String, String>,
    /// By their names in lower case.
    headers: BTreeMap<String, String>,
    body: Vec<u8>,
}

/// A status, an entity tag or nothing, and a body.
type Reply = (u16, String, Vec<u8>);

impl S3 {
    /// Starts a server with an empty bucket. It runs until the process ends.
    pub fn start() -> std::io::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let state = State {
            objects: BTreeMap::new(),
            uploads: BTreeMap::new(),
            faults: VecDeque::new(),
            lasting_fault: |_| None,
            is_holding: false,
            requests: Vec::new(),
            page_keys: 1000,
        };
        let url = format!("http://{}/shop", listener.local_addr()?);
        let server = Self { url, state: Arc::new(state.into()) };
        let shared = server.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let server = shared.clone();
                std::thread::spawn(move || {
                    let mut reader = BufReader::new(&stream);
                    while server.serve(&mut reader).is_some() {}
                });
            }
        });
        Ok(server)
    }

    /// Locks and returns the bucket, so that a test can read or change it.
    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Serves one request, with any planned fault. Returns `None` if the connection must be closed.
    fn serve(&self, reader: &mut BufReader<&TcpStream>) -> Option<()> {
        let mut request = Request::read(reader)?;
        let fault = self.state().next_fault(request.operation);
        match fault {
            Some(Fault::Late(delay)) => std::thread::sleep(delay),
            Some(Fault::Held) => {
                self.state().is_holding = true;
                while self.state().is_holding {
                    std::thread::sleep(Duration::from_millis(10));
                }
            }
            Some(Fault::Damaged) => request.body[0] ^= 1,
            Some(Fault::ResponseLost) => drop(self.state().run(&request)),
            _ => {}
        }
        let (status, tag, body) = match fault {
            Some(Fault::Dropped | Fault::ResponseLost) => return None,
            Some(Fault::Error(status, code)) => error(status, code),
            Some(Fault::Blank) => reply(200, "  \n"),
            _ => self.state().run(&request),
        };
        let tag = if tag.is_empty() { tag } else { format!("etag: \"{tag}\"\r\n") };
        let head = format!("HTTP/1.1 {status} -\r\n{tag}content-length: {}\r\n\r\n", body.len());
        reader.get_mut().write_all(&[head.as_bytes(), &body].concat()).ok()
    }
}

impl Request {
    fn read(reader: &mut BufReader<&TcpStream>) -> Option<Self> {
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
        Some(Self { operation, path: path.to_owned(), query, headers, body })
    }

    /// Returns the entity tag of the body. Fails unless the request has its checksum, which Object
    /// Lock requires.
    fn checked_tag(&self) -> Result<String, Reply> {
        let digest = Md5::digest(&self.body);
        match self.headers.get("content-md5") {
            None => Err(error(400, "InvalidRequest")),
            Some(sent) if *sent != STANDARD.encode(digest) => Err(error(400, "BadDigest")),
            Some(_) => Ok(hex::encode(digest)),
        }
    }
}

impl State {
    /// Returns how many requests had this operation.
    pub fn count(&self, operation: Operation) -> usize {
        self.requests.iter().filter(|it| **it == operation).count()
    }

    /// Returns the keys that end with `suffix`, in ascending order.
    pub fn keys(&self, suffix: &str) -> Vec<String> {
        self.objects.keys().filter(|it| it.ends_with(suffix)).cloned().collect()
    }

    fn next_fault(&mut self, operation: Operation) -> Option<Fault> {
        self.requests.push(operation);
        let planned = self.faults.pop_front_if(|(wanted, _)| *wanted == operation);
        planned.map(|(_, fault)| fault).or_else(|| (self.lasting_fault)(operation))
    }

    fn run(&mut self, request: &Request) -> Reply {
        let Some(key) = request.path.strip_prefix("/shop/") else {
            return error(404, "NoSuchBucket");
        };
        let id = request.query.get("uploadId");
        if id.is_some_and(|id| !self.uploads.contains_key(id)) {
            return error(404, "NoSuchUpload");
        }
        let id = id
            .cloned()
            .unwrap_or_else(|| format!("{}-{}", self.requests.len(), self.uploads.len()));
        match request.operation {
            Operation::Create => {
                let fields = format!("<Key>{key}</Key><UploadId>{id}</UploadId>");
                self.uploads.insert(id, BTreeMap::new());
                document("InitiateMultipartUploadResult", &fields)
            }
            Operation::UploadPart | Operation::Put => {
                let tag = match request.checked_tag() {
                    Ok(tag) => tag,
                    Err(refusal) => return refusal,
                };
                match request.query.get("partNumber").and_then(|it| it.parse().ok()) {
                    Some(number) => {
                        self.uploads.entry(id).or_default().insert(number, request.body.clone())
                    }
                    None => self.objects.insert(key.to_owned(), request.body.clone()),
                };
                (200, tag, Vec::new())
            }
            Operation::Complete => self.complete(&id, key, &String::from_utf8_lossy(&request.body)),
            Operation::Abort => {
                self.uploads.remove(&id);
                reply(204, "")
            }
            Operation::List => self.list(&request.query),
            Operation::Get => self.get(key, request.headers.get("range")),
            Operation::Delete => {
                self.objects.remove(key);
                reply(204, "")
            }
        }
    }

    fn complete(&mut self, id: &str, key: &str, listed: &str) -> Reply {
        let mut parts: Vec<&[u8]> = Vec::new();
        for entry in listed.split("<Part>").skip(1) {
            let number = entry
                .split_once("<PartNumber>")
                .and_then(|it| it.1.split('<').next()?.parse().ok());
            match number.and_then(|number| self.uploads[id].get(&number)) {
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

    fn get(&self, key: &str, range: Option<&String>) -> Reply {
        let Some(object) = self.objects.get(key) else { return error(404, "NoSuchKey") };
        let bounds = |text: &String| {
            let (first, last) = text.strip_prefix("bytes=")?.split_once('-')?;
            first.parse::<usize>().ok().zip(last.parse::<usize>().ok())
        };
        match range.and_then(bounds) {
            None => (200, String::new(), object.clone()),
            Some((first, _)) if first >= object.len() => error(416, "InvalidRange"),
            Some((first, last)) => {
                (206, String::new(), object[first..object.len().min(last + 1)].to_vec())
            }
        }
    }

    /// Returns one page of keys. With a delimiter, all keys of a folder count as one common prefix.
    fn list(&self, query: &BTreeMap<String, String>) -> Reply {
        let prefix = query.get("prefix").map_or("", String::as_str);
        let after = query.get("continuation-token").or_else(|| query.get("start-after"));
        let mut from = after
            .filter(|it| it.as_str() >= prefix)
            .map_or_else(|| Bound::Included(prefix.to_owned()), |it| Bound::Excluded(it.clone()));
        let next = |from: &Bound<String>| {
            let (key, _) = self.objects.range((from.clone(), Bound::Unbounded)).next()?;
            key.strip_prefix(prefix)
        };
        let mut fields = Vec::new();
        for _ in 0..self.page_keys {
            let Some(rest) = next(&from) else { break };
            let folder = rest.split_once('/').filter(|_| query.contains_key("delimiter"));
            from = Bound::Excluded(if let Some((folder, _)) = folder {
                fields.push(format!(
                    "<CommonPrefixes><Prefix>{prefix}{folder}/</Prefix></CommonPrefixes>"
                ));
                format!("{prefix}{folder}/{}", char::MAX)
            } else {
                fields.push(format!("<Contents><Key>{prefix}{rest}</Key></Contents>"));
                format!("{prefix}{rest}")
            });
        }
        fields.push(format!("<IsTruncated>{}</IsTruncated>", next(&from).is_some()));
        if let (Some(_), Bound::Excluded(token)) = (next(&from), &from) {
            fields.push(format!("<NextContinuationToken>{token}</NextContinuationToken>"));
        }
        document("ListBucketResult", &fields.concat())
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
    (status, String::new(), text.into())
}
