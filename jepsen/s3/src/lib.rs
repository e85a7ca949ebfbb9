//! A stand-in for S3 on loopback that follows its API reference: one bucket, `shop`, with Object
//! Lock. It can be slow, fail any request, lose a response, and return short or empty pages.
//!
//! It does not check signatures. It can also stand in front of a real server that does, and then
//! only adds the faults.

mod http;
mod store;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{BufReader, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use self::http::{Request, exchange};
use self::store::{Reply, document, error, reply};

/// The S3 operation of a request.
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

/// A fault injected into one request.
#[derive(Clone, Copy, Debug)]
pub enum Fault {
    /// An error document with this status and code.
    Error(u16, &'static str),
    /// Status 200 with a body of only white space, which S3 sends to keep a slow request alive.
    Blank,
    /// The connection is closed before the request takes effect.
    Dropped,
    /// The connection is closed after the request takes effect.
    ResponseLost,
    /// One bit of the request body is flipped in transit.
    Damaged,
    /// The request is executed after this time.
    Late(Duration),
    /// The request is executed when the test clears [`State::is_holding`].
    Held,
    /// A list returns no keys, and a token for the rest. S3 may do that at any time.
    EmptyPage,
    /// A list returns no keys and no continuation token, as in an eventually consistent store whose
    /// lists lag behind its writes.
    Unlisted,
}

/// Chooses the fault of a request from its operation and its key. It runs before the request takes
/// effect, and may block.
pub type Chooser = Arc<dyn Fn(Operation, &str) -> Option<Fault> + Send + Sync>;

/// The bucket's contents and behaviour.
pub struct State {
    /// The objects by their keys.
    pub objects: BTreeMap<String, Vec<u8>>,
    /// The parts of unfinished uploads, by upload id and part number.
    pub uploads: BTreeMap<String, BTreeMap<u16, Vec<u8>>>,
    /// Queued faults. The first one is consumed by the next request with its operation.
    pub faults: VecDeque<(Operation, Fault)>,
    /// Chooses the fault of every request that does not consume one of `faults`.
    pub lasting_fault: fn(Operation) -> Option<Fault>,
    /// Chooses the fault of a request if neither `faults` nor `lasting_fault` gives it one.
    pub chooser: Option<Chooser>,
    /// Whether a request is waiting because of [`Fault::Held`].
    pub is_holding: bool,
    /// All requests so far.
    pub requests: Vec<Operation>,
    /// The most keys on a page of a list. S3 may return fewer than the 1000 that it allows.
    pub page_keys: usize,
    /// The keys that were written to a real server.
    forwarded: BTreeSet<String>,
}

/// The running stand-in.
#[derive(Clone)]
pub struct S3 {
    /// The address of the bucket.
    pub url: String,
    state: Arc<Mutex<State>>,
    /// The real server that has the objects, if any.
    upstream: Option<SocketAddr>,
}

impl S3 {
    /// Starts a server with an empty bucket. It runs until the process ends.
    pub fn start() -> std::io::Result<Self> {
        Self::start_before(None)
    }

    /// Starts a server that passes requests on to `upstream`, if that is given. The real server
    /// must speak plain HTTP, and have a bucket `shop`.
    pub fn start_before(upstream: Option<SocketAddr>) -> std::io::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let state = State {
            objects: BTreeMap::new(),
            uploads: BTreeMap::new(),
            faults: VecDeque::new(),
            lasting_fault: |_| None,
            chooser: None,
            forwarded: BTreeSet::new(),
            is_holding: false,
            requests: Vec::new(),
            page_keys: 1000,
        };
        let url = format!("http://{}/shop", listener.local_addr()?);
        let server = Self { url, state: Arc::new(state.into()), upstream };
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

    /// Returns the keys of all objects that were written through this server, and not deleted.
    pub fn stored_keys(&self) -> BTreeSet<String> {
        let state = self.state();
        state.objects.keys().chain(&state.forwarded).cloned().collect()
    }

    /// Deletes an object. A real server must allow that without a signature.
    pub fn delete(&self, key: &str) -> std::io::Result<()> {
        if let Some(server) = self.upstream {
            let head = format!("DELETE /shop/{key} HTTP/1.1\r\nhost: {server}\r\n");
            if !exchange(server, &head, &[]).is_some_and(|response| is_success(&response)) {
                return Err(std::io::Error::other(format!("the server does not delete {key}")));
            }
        }
        let mut state = self.state();
        state.objects.remove(key);
        state.forwarded.remove(key);
        Ok(())
    }

    /// Serves one request, with any planned fault. Returns `None` if the connection must be closed.
    fn serve(&self, reader: &mut BufReader<&TcpStream>) -> Option<()> {
        let mut request = Request::read(reader)?;
        let mut fault = self.state().next_fault(request.operation);
        let chooser = self.state().chooser.clone();
        if let (None, Some(choose)) = (fault, chooser) {
            fault = choose(request.operation, request.path.trim_start_matches("/shop/"));
        }
        let is_list = request.operation == Operation::List;
        let response = match fault {
            Some(Fault::Dropped) => return None,
            Some(Fault::ResponseLost) => {
                self.execute(&request);
                return None;
            }
            Some(Fault::Error(status, code)) => encode(error(status, code)),
            Some(Fault::Blank) => encode(reply(200, "  \n")),
            Some(Fault::Unlisted) if is_list => encode(document("ListBucketResult", "")),
            // An empty page needs a continuation token, which cannot be forged for a real server.
            Some(Fault::EmptyPage) if is_list && self.upstream.is_none() => {
                encode(self.state().list(&request.query, 0))
            }
            Some(Fault::Late(delay)) => {
                std::thread::sleep(delay);
                self.execute(&request)?
            }
            Some(Fault::Held) => {
                self.state().is_holding = true;
                while self.state().is_holding {
                    std::thread::sleep(Duration::from_millis(10));
                }
                self.execute(&request)?
            }
            Some(Fault::Damaged) => {
                *request.body.first_mut()? ^= 1;
                self.execute(&request)?
            }
            Some(Fault::Unlisted | Fault::EmptyPage) | None => self.execute(&request)?,
        };
        reader.get_mut().write_all(&response).ok()
    }

    /// Executes a request here or at the real server, and returns the whole response.
    fn execute(&self, request: &Request) -> Option<Vec<u8>> {
        let Some(server) = self.upstream else { return Some(encode(self.state().run(request))) };
        let response = request.forward(server)?;
        let key = request.path.trim_start_matches("/shop/").to_owned();
        if is_success(&response)
            && matches!(request.operation, Operation::Put | Operation::Complete)
        {
            self.state().forwarded.insert(key);
        } else if is_success(&response) && request.operation == Operation::Delete {
            self.state().forwarded.remove(&key);
        }
        Some(response)
    }
}

impl std::fmt::Debug for S3 {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.url)
    }
}

impl std::fmt::Debug for State {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.objects.keys()).finish()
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
}

fn encode((status, tag, body): Reply) -> Vec<u8> {
    let tag = if tag.is_empty() { tag } else { format!("etag: \"{tag}\"\r\n") };
    let head = format!("HTTP/1.1 {status} -\r\n{tag}content-length: {}\r\n\r\n", body.len());
    [head.as_bytes(), &body].concat()
}

fn is_success(response: &[u8]) -> bool {
    response.starts_with(b"HTTP/1.1 2")
}
