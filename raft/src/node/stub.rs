//! A stub peer for tests: it accepts every request and does nothing.
//!
//! It takes part in bootstrap, grants every vote, acknowledges every append, reports that it is
//! healthy, and accepts a leadership transfer without starting an election.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};
use std::time::Duration;

use firstcome_domain::kernel::version::Level;
use firstcome_storage::Identity;
use firstcome_storage::dir::IdentityState;
use tempfile::TempDir;
use tokio::sync::Notify;

use crate::core::clock::Clock;
use crate::core::options::Options;
use crate::format::stored;
use crate::format::type_config::AppendRequest;
use crate::interface::status::NodeReport;
use crate::interface::vitals::Vitals;
use crate::network::handshake::Handshake;
use crate::network::listener::Listener;
use crate::network::protocol::{
    self, AppendReply, BootstrapReply, BootstrapRequest, Channel, Hello, Request, Response,
    VoteReply, Welcome,
};
use crate::network::stream::{Connection, FrameReader, FrameWriter};
use crate::network::tls::PeerKeys;

/// The timeout for any wait in this crate's tests. A healthy run needs only a fraction of it.
pub(crate) const DEADLINE: Duration = Duration::from_secs(30);

/// Returns a new loopback address and port on each call, made from the process id and a counter, so
/// that neither other tests nor outgoing connections take it.
pub(crate) fn own_address() -> String {
    static NEXT: AtomicU8 = AtomicU8::new(1);
    let pid = std::process::id();
    let n = NEXT.fetch_add(1, Ordering::Relaxed);
    format!("127.{}.{}.{n}:7000", 1 + (pid >> 8) % 250, pid & 0xff)
}

/// The keys of all nodes in tests of this crate.
pub(crate) fn keys() -> PeerKeys {
    PeerKeys::new(&[(1, [7; 32])].into())
}

/// Returns a fixed identity for tests: the active node 1, named `n1`.
pub(crate) fn identity() -> Identity {
    Identity {
        format: firstcome_storage::dir::FORMAT,
        cluster_uuid: "u".to_owned(),
        incarnation: 0,
        node_id: 1,
        name: "n1".to_owned(),
        state: IdentityState::Active,
        first_level: None,
    }
}

/// Binds a peer listener to a free loopback port, for tests.
pub(crate) async fn listener() -> Listener {
    Listener::bind("127.0.0.1:0".parse().unwrap(), keys()).await.unwrap()
}

/// The options of the node `n1`. The applications of these tests never raise the feature level.
pub(crate) fn lone_options(data_dir: PathBuf) -> Options {
    Options { levels: Level::FIRST..=Level::KNOWN, ..Options::new("n1", data_dir) }
}

/// The options of the first node of a new cluster, `n1`, whose peer port is at this address.
pub(crate) fn options(folder: &TempDir, address: &str) -> Options {
    let mut options = lone_options(folder.path().join("n1"));
    options.peer_listen = Some(address.parse().unwrap());
    options.peer_keys = keys();
    options.bootstrap = true;
    options
}

/// Serves connections as a stub peer called `name`, until the task is aborted.
pub(crate) async fn run(name: &'static str, listener: Listener) {
    run_and_notify(name, listener, Arc::default()).await;
}

/// Serves connections as a stub peer, and notifies `transfer_requested` when it is asked to take
/// over leadership.
pub(crate) async fn run_and_notify(
    name: &'static str,
    mut listener: Listener,
    transfer_requested: Arc<Notify>,
) {
    loop {
        let connection = listener.accept().await;
        let transfer_requested = Arc::clone(&transfer_requested);
        // Errors are ignored: they only mean that the other side closed the connection.
        tokio::spawn(async move { drop(serve(name, connection, &transfer_requested).await) });
    }
}

async fn serve(name: &str, connection: Connection, transfer_requested: &Notify) -> io::Result<()> {
    let (mut reader, writer) = connection;
    let hello = read_hello(&mut reader).await?;
    let is_silent = AtomicBool::new(false);
    serve_and_notify(name, &hello, (reader, writer), transfer_requested, &is_silent).await
}

/// Reads the `Hello` with which a caller opens its connection.
pub(crate) async fn read_hello(reader: &mut FrameReader) -> io::Result<Hello> {
    let handshake: Handshake<Hello> = reader.expect(DEADLINE).await?;
    handshake.into_payload().map_err(io::Error::other)
}

/// Sends the handshake reply that accepts a caller.
pub(crate) async fn welcome(writer: &mut FrameWriter) -> io::Result<()> {
    writer.write_within(&Handshake::own(Welcome::Yes), DEADLINE).await
}

/// Serves one connection as a stub peer, with canned responses. Its [`Hello`] has already been
/// read. While `is_silent` is set, heartbeats get no response.
pub(crate) async fn serve_connection(
    name: &str,
    hello: &Hello,
    connection: Connection,
    is_silent: &AtomicBool,
) -> io::Result<()> {
    serve_and_notify(name, hello, connection, &Notify::new(), is_silent).await
}

async fn serve_and_notify(
    name: &str,
    hello: &Hello,
    (mut reader, mut writer): Connection,
    transfer_requested: &Notify,
    is_silent: &AtomicBool,
) -> io::Result<()> {
    welcome(&mut writer).await?;
    if hello.channel == Channel::Bootstrap {
        let reply = match reader.expect(DEADLINE).await? {
            BootstrapRequest::Probe | BootstrapRequest::Announce { .. } => {
                BootstrapReply::Vacant { name: name.to_owned(), bootstrap: true }
            }
            BootstrapRequest::Repair(_) => BootstrapReply::Later,
            BootstrapRequest::Adopt { .. } | BootstrapRequest::Join { .. } => {
                BootstrapReply::Adopted
            }
        };
        return writer.write_within(&reply, DEADLINE).await;
    }
    if hello.channel == Channel::Append {
        while let Some(append) = reader.read::<AppendRequest>().await? {
            acknowledge(&mut writer, &append).await?;
        }
    }
    while let Some(mut requests) = reader.read::<Vec<(u64, Request)>>().await? {
        if is_silent.load(Ordering::SeqCst) {
            requests.retain(|(_, request)| !matches!(request, Request::Heartbeat(_)));
        }
        if requests.iter().any(|(_, request)| matches!(request, Request::Transfer(_))) {
            transfer_requested.notify_one();
        }
        let responses: Vec<(u64, Response)> =
            requests.into_iter().map(|(id, request)| (id, respond(name, request))).collect();
        writer.write_within(&responses, DEADLINE).await?;
    }
    Ok(())
}

/// Sends the reply that reports all entries of `append` as stored, without storing them.
pub(crate) async fn acknowledge(
    writer: &mut FrameWriter,
    append: &AppendRequest,
) -> io::Result<()> {
    let last = append.entries.last().map(|entry| entry.log_id).or(append.prev_log_id);
    writer.write_within(&AppendReply::Matches(stored::log_id(last.as_ref())), DEADLINE).await
}

/// Returns the stub peer's fixed response to a request. Only a peer whose name begins with `odd` reports
/// a state hash, which is deliberately wrong.
fn respond(name: &str, request: Request) -> Response {
    match request {
        Request::Vote(vote) => {
            Response::Vote(VoteReply { vote: vote.vote, granted: true, last: vote.last })
        }
        Request::Transfer(_) => Response::Transfer(None),
        Request::Clock => {
            Response::Clock { now: Clock::new(0, 500).now().get(), is_disk_low: false }
        }
        Request::Status => {
            Response::Status(Box::new(NodeReport { is_clock_fit: true, ..NodeReport::default() }))
        }
        Request::Hash { .. } => Response::Hash(name.starts_with("odd").then_some(1)),
        Request::Heartbeat(header) => Response::Heartbeat(AppendReply::Matches(header.prev)),
        Request::Ping { vitals, .. } => {
            Response::Pong(Vitals { is_ready: true, may_lead: true, ..vitals })
        }
        Request::ReadIndex
        | Request::Propose(_)
        | Request::Admin(_)
        | Request::Drain(_)
        | Request::ReloadCertificates
        | Request::Settings
        | Request::Conditions
        | Request::Position(_)
        | Request::Disk
        | Request::StoreFile(..)
        | Request::FetchFile(_)
        | Request::CheckFiles(_) => Response::Failed(protocol::PeerError::NotLeader),
    }
}
