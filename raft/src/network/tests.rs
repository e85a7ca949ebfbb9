//! Tests of peer connections: under load, after they are abandoned, and with other releases.

use std::sync::Arc;
use std::sync::Weak;

use bytes::Bytes;
use firstcome_storage::codec;
use futures_util::StreamExt as _;
use futures_util::future::join_all;
use openraft::entry::RaftEntry as _;
use openraft::network::{RPCOption, RaftNetworkFactory as _, RaftNetworkV2 as _};
use openraft::raft::AppendEntriesRequest;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::listener::Listener;
use super::pool::ConnectionPool;
use super::rpc::RpcClient;
use super::*;
use crate::Node;
use crate::format::entry::Entry;
use crate::format::stored;
use crate::format::type_config::{AppendRequest, TypeConfig};
use crate::format::types::{Address, LogId, Payload, Proposal, Vote};
use crate::interface::application::Idle;
use crate::network::protocol::{
    AdminRequest, AppendReply, PeerError, Request, Response, SnapshotHeader,
};
use crate::node::stub::{self, DEADLINE};

/// 24 MiB in total. Loopback buffers about 10 MiB each way before a writer blocks.
const MESSAGES: u64 = 1024;
const MESSAGE_BYTES: usize = 24 << 10;

pub(super) fn dialer(cluster_uuid: String) -> Dialer {
    Dialer {
        cluster_uuid,
        incarnation: 0,
        node_id: 2,
        dial: BTreeMap::new(),
        addresses: Addresses::default(),
        connect_timeout: DEADLINE,
        silence_max: DEADLINE,
        fatal: FatalErrorSlot::default(),
        keys: stub::keys(),
        memory: Weak::new(),
        incompatible_peers: IncompatiblePeers::default(),
        runtime: Handle::current(),
    }
}

pub(super) async fn network_to(peer: String) -> client::PeerNetwork {
    network_within(DEADLINE, peer).await
}

async fn network_within(rpc_timeout: Duration, peer: String) -> client::PeerNetwork {
    let dialer = dialer(String::new());
    let mut factory = client::NetworkFactory {
        pool: Arc::new(ConnectionPool::new(dialer.clone())),
        dialer,
        transfers: Arc::default(),
        rpc_timeout,
        chunk_timeout: DEADLINE,
    };
    factory.new_client(9, &Address { name: "n9".to_owned(), api: String::new(), peer }).await
}

fn heartbeat() -> AppendEntriesRequest<TypeConfig> {
    let vote = Vote::new(1, 2);
    AppendEntriesRequest { vote, prev_log_id: None, entries: Vec::new(), leader_commit: None }
}

/// Accepts one connection, and sends all its messages before it reads anything.
async fn talk_first(mut listener: Listener) -> io::Result<()> {
    let (mut reader, mut writer) = listener.accept().await;
    stub::read_hello(&mut reader).await?;
    writer.write_within(&Handshake::own(Welcome::Yes), DEADLINE).await?;
    // A response to no request, which the other end drops.
    let long = Response::Failed(PeerError::Rejected("x".repeat(MESSAGE_BYTES)));
    for _ in 0..MESSAGES {
        writer.write_within(&vec![(0_u64, long.clone())], DEADLINE).await?;
    }
    while let Some(questions) = reader.read::<Vec<(u64, Request)>>().await? {
        let answers: Vec<_> =
            questions.into_iter().map(|(id, _)| (id, Response::ReadIndex(id))).collect();
        writer.write_within(&answers, DEADLINE).await?;
    }
    Ok(())
}

/// Story: the client read no responses while a frame of requests waited for the socket, and the
/// server read no requests while responses waited: a busy forward link deadlocked.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_client_reads_responses_while_its_requests_are_blocked_on_the_socket() {
    let listener = stub::listener().await;
    let address = listener.address();
    let peer = tokio::spawn(talk_first(listener));
    let rpc = RpcClient::new(dialer(String::new()), 9, "n9".to_owned(), address, Channel::Forward);
    let question = Request::Propose(Bytes::from(vec![7; MESSAGE_BYTES]));
    let answers = join_all((0..MESSAGES).map(|_| rpc.call(question.clone(), DEADLINE))).await;
    for answer in answers {
        assert!(matches!(answer, Ok(Response::ReadIndex(_))), "{answer:?}");
    }
    drop(rpc);
    peer.await.unwrap().unwrap();
}

/// A link opened by a request handler must not live on the runtime of the handlers, where it would
/// wait behind them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_peer_connection_still_works_after_the_tokio_runtime_that_opened_it_is_dropped() {
    let listener = stub::listener().await;
    let address = listener.address();
    let peer = tokio::spawn(stub::run("n9", listener));
    let members = ConnectionPool::new(dialer(String::new()));
    let address = Address { name: "n9".to_owned(), api: String::new(), peer: address };
    let handlers = tokio::runtime::Builder::new_multi_thread().enable_all().build().unwrap();
    let (link, answer) = handlers
        .spawn(async move {
            let link = members.control(9, &address);
            let answer = link.call(Request::ReadIndex, DEADLINE).await;
            (link, answer)
        })
        .await
        .unwrap();
    // Wait until the handlers' runtime has shut down.
    tokio::task::spawn_blocking(move || drop(handlers)).await.unwrap();
    for answer in [answer, link.call(Request::ReadIndex, DEADLINE).await] {
        assert_eq!(answer, Ok(Response::Failed(PeerError::NotLeader)));
    }
    peer.abort();
}

/// Story: openraft backs off from a dead peer by delaying the first request of a stream, but the
/// connection was dialled before that request. A leader therefore dialled a dead peer hundreds of
/// times a second, and logged each attempt (found by SIGKILL test runs).
#[tokio::test]
async fn a_peer_is_not_dialled_before_there_is_a_request() {
    let listener = socket::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let peer = listener.local_addr().unwrap().to_string();
    let mut network = network_to(peer).await;
    let (go, gone) = tokio::sync::oneshot::channel();
    let requests = futures_util::stream::once(async {
        gone.await.expect("told to go");
        heartbeat()
    });
    let mut sending = network.stream_append(Box::pin(requests), RPCOption::new(DEADLINE));
    tokio::select! {
        biased;
        _ = &mut sending => panic!("nobody has answered yet"),
        // Both futures were polled, so a dial would be in the listener's backlog by now.
        () = tokio::task::yield_now() => {}
    }
    assert!(futures_util::poll!(Box::pin(listener.accept())).is_pending(), "it was dialled");
    go.send(()).unwrap();
    tokio::select! {
        _ = sending => panic!("nobody has answered yet"),
        accepted = listener.accept() => drop(accepted.unwrap()),
    }
}

/// Runs a follower behind a slow network that takes 1 ms per KiB.
async fn far_away(mut listener: Listener) -> io::Result<()> {
    loop {
        let (mut reader, mut writer) = listener.accept().await;
        stub::read_hello(&mut reader).await?;
        writer.write_within(&Handshake::own(Welcome::Yes), DEADLINE).await?;
        while let Ok(Some(append)) = reader.read::<AppendRequest>().await {
            let bytes: usize = append.entries.iter().map(|entry| entry.bytes().len()).sum();
            tokio::time::sleep(Duration::from_millis(bytes as u64 >> 10)).await;
            let last = append.entries.last().map(|entry| entry.log_id);
            let answer = AppendReply::Matches(stored::log_id(last.as_ref()));
            if writer.write_within(&answer, DEADLINE).await.is_err() {
                break;
            }
        }
    }
}

/// Story: an append that did not fit through a slow network in a second was sent again and again,
/// and the follower never caught up.
#[tokio::test]
async fn many_small_log_entries_are_replicated_over_a_low_bandwidth_link() {
    send_through_narrow_link(600, 1 << 10).await;
}

#[tokio::test]
async fn an_append_that_outlasts_the_rpc_timeout_on_a_slow_link_still_completes() {
    send_through_narrow_link(1, 600 << 10).await;
}

/// Asserts that `entries` log entries of `bytes` each reach a follower over a slow link within ten
/// attempts.
async fn send_through_narrow_link(entries: u64, bytes: usize) {
    let listener = stub::listener().await;
    let mut network = network_within(Duration::from_millis(200), listener.address()).await;
    let follower = tokio::spawn(far_away(listener));
    let vote = Vote::new_committed(1, 2);
    let entries: Vec<_> = (0..entries)
        .map(|index| {
            let id = LogId { leader_id: vote.leader_id, index };
            let command = Bytes::from(vec![0; bytes]);
            Entry::new(id, Payload::Normal(Proposal { now: 0, command }))
        })
        .collect();
    let mut arrived = 0;
    let mut attempts = 0;
    while arrived < entries.len() {
        assert!(attempts < 10, "{arrived} entries arrived");
        attempts += 1;
        let append = AppendRequest {
            vote,
            prev_log_id: arrived.checked_sub(1).map(|last| entries[last].log_id),
            leader_commit: None,
            entries: entries[arrived..].to_vec(),
        };
        let once = futures_util::stream::iter([append]);
        let mut answers = network.stream_append(once, RPCOption::new(DEADLINE)).await.unwrap();
        while let Some(Ok(Ok(Some(last)))) = answers.next().await {
            arrived = usize::try_from(last.index).unwrap() + 1;
        }
    }
    follower.abort();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_server_reads_requests_while_its_responses_are_blocked_on_the_socket() {
    let folder = tempfile::tempdir().unwrap();
    let address = stub::own_address();
    let options = stub::options(&folder, &address);
    let node = Node::start(options, Idle).await.unwrap();
    let led = async { while node.linearize().await.is_err() {} };
    tokio::time::timeout(DEADLINE, led).await.expect("the node leads");
    let cluster = node.cluster(true).await.unwrap().cluster_uuid;
    let dialer = dialer(cluster);
    let (mut reader, mut writer) = dialer.open(1, "n1", &address, Channel::Forward).await.unwrap();
    // An invalid address: the refusal repeats it, so the response is as long as the request.
    let peer = "x".repeat(MESSAGE_BYTES);
    let question = Request::Admin(AdminRequest::Move { id: 1, api: String::new(), peer });
    for id in 1..=MESSAGES {
        writer.write_within(&vec![(id, question.clone())], DEADLINE).await.unwrap();
    }
    let mut answered = Vec::new();
    while answered.len() < usize::try_from(MESSAGES).unwrap() {
        for (id, answer) in reader.expect::<Vec<(u64, Response)>>(DEADLINE).await.unwrap() {
            let Response::Failed(PeerError::Rejected(why)) = answer else { panic!("{answer:?}") };
            assert!(why.len() > MESSAGE_BYTES);
            answered.push(id);
        }
    }
    answered.sort_unstable();
    assert!(answered.into_iter().eq(1..=MESSAGES));
    node.shutdown().await;
}

/// A peer of a release that has no protocol in common with this one, for one connection.
async fn foreign_peer(mut listener: Listener) -> io::Result<()> {
    let (mut reader, mut writer) = listener.accept().await;
    stub::read_hello(&mut reader).await?;
    writer.write_within(&Handshake::<Welcome>::foreign("7.8.9", 9), DEADLINE).await
}

fn names_both_releases(why: &str) -> bool {
    why.contains("7.8.9") && why.contains(codec::RELEASE)
}

#[tokio::test]
async fn connecting_to_a_peer_with_an_incompatible_protocol_fails_and_names_both_releases() {
    let listener = stub::listener().await;
    let address = listener.address();
    let peer = tokio::spawn(foreign_peer(listener));
    let dialer = dialer(String::new());
    let Err(error) = dialer.open(9, "n9", &address, Channel::Control).await else { panic!() };
    assert!(names_both_releases(&error.to_string()), "{error}");
    let (_, why) = dialer.incompatible_peers.majority(&[9]).expect("it is noted");
    assert!(names_both_releases(&why), "{why}");
    peer.await.unwrap().unwrap();
    // The peer has since switched to a compatible binary.
    let listener = stub::listener().await;
    let address = listener.address();
    let peer = tokio::spawn(stub::run("n9", listener));
    dialer.open(9, "n9", &address, Channel::Control).await.unwrap();
    assert_eq!(dialer.incompatible_peers.majority(&[9]), None);
    peer.abort();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_bootstrap_fails_if_a_peer_has_an_incompatible_protocol() {
    let listener = stub::listener().await;
    let peer = listener.address();
    let foreign = tokio::spawn(foreign_peer(listener));
    let folder = tempfile::tempdir().unwrap();
    let own = stub::own_address();
    let mut options = stub::options(&folder, &own);
    options.peers = [("n1", own), ("n2", peer)]
        .map(|(name, peer)| crate::Peer { name: name.to_owned(), api: String::new(), peer })
        .to_vec();
    let started =
        tokio::time::timeout(DEADLINE, Node::start(options, Idle)).await.expect("in time");
    let Err(crate::StartError::Bootstrap(why)) = started else { panic!("it started") };
    assert!(why.starts_with("n2: ") && names_both_releases(&why), "{why}");
    foreign.await.unwrap().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_incompatible_peer_is_refused_and_an_incompatible_majority_stops_the_node() {
    let folder = tempfile::tempdir().unwrap();
    let address = stub::own_address();
    let options = stub::options(&folder, &address);
    let node = Node::start(options, Idle).await.unwrap();
    let connected = stream::connect(&address, &stub::keys(), DEADLINE).await;
    let (mut reader, mut writer) = connected.unwrap();
    writer.write_within(&Handshake::<Hello>::foreign("7.8.9", 9), DEADLINE).await.unwrap();
    let answer: Handshake<Welcome> = reader.expect(DEADLINE).await.unwrap();
    let Ok(Welcome::No(why)) = answer.into_payload() else { panic!("it was welcome") };
    assert!(names_both_releases(&why), "{why}");

    let incompatibility =
        Incompatibility::Release("as if voter 1 were of another release".to_owned());
    node.core.pool.incompatible_peers().add(1, incompatibility);
    let (code, why) = tokio::time::timeout(DEADLINE, node.failed()).await.expect("it ends");
    assert_eq!(code, exit::IDENTITY);
    assert!(why.contains("voter 1"), "{why}");
    node.shutdown().await;
}

/// Returns peer keys with these version numbers. `other` selects different key bytes.
fn versions(numbers: &[u32], other: bool) -> PeerKeys {
    PeerKeys::new(&numbers.iter().map(|it| (*it, [u8::from(other); 32])).collect())
}

/// Connects a node with the keys `from` to one with the keys `to`, and exchanges a frame.
async fn meet(from: &PeerKeys, to: &PeerKeys) -> io::Result<()> {
    let mut listener = Listener::bind("127.0.0.1:0".parse().unwrap(), to.clone()).await?;
    let address = listener.address();
    let answering = async {
        let (mut reader, mut writer) = listener.accept().await;
        let hello = reader.read_bytes().await?.expect("a frame");
        writer.write_bytes(&hello).await?;
        // Wait until the other end closes the connection.
        reader.read_bytes().await.map(drop)
    };
    let asking = async {
        let (mut reader, mut writer) = stream::connect(&address, from, DEADLINE).await?;
        writer.write_bytes(b"hello").await?;
        assert_eq!(reader.read_bytes().await?.expect("a frame"), "hello");
        Ok(())
    };
    tokio::select! {
        asked = asking => asked,
        answered = answering => panic!("the other end was first to leave: {answered:?}"),
    }
}

#[tokio::test]
async fn nodes_that_share_a_master_key_version_can_connect() {
    for (from, to) in [(&[1][..], &[1][..]), (&[1, 2], &[1]), (&[1], &[1, 2]), (&[1, 2], &[2, 3])] {
        let met = meet(&versions(from, false), &versions(to, false)).await;
        assert!(met.is_ok(), "{from:?} to {to:?}: {met:?}");
    }
}

#[tokio::test]
async fn nodes_with_different_master_keys_cannot_connect_and_the_error_says_why() {
    let why = async |from: PeerKeys, to: PeerKeys| {
        let error = meet(&from, &to).await.unwrap_err();
        let Some(Incompatibility::Key(why)) = Incompatibility::of(&error) else {
            panic!("{error:?}")
        };
        why.clone()
    };
    let why_none = why(versions(&[1, 2], false), versions(&[3], false)).await;
    assert!(why_none.ends_with("that this node has: 1, 2"), "{why_none}");
    let why_other = why(versions(&[2], false), versions(&[2], true)).await;
    assert!(why_other.contains("another key as version 2"), "{why_other}");
}

/// Story: anyone who reached the peer port could vote, append and remove members.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_peer_connection_without_the_master_key_is_closed_without_a_response() {
    let folder = tempfile::tempdir().unwrap();
    let address = stub::own_address();
    let node = Node::start(stub::options(&folder, &address), Idle).await.unwrap();
    let mut contact = Vec::new();
    let hello = Hello {
        cluster_uuid: node.core.identity.cluster_uuid.clone(),
        incarnation: 0,
        from: 2,
        to: 1,
        channel: Channel::Control,
    };
    stream::put_frame(&mut contact, |body| frame::Frame::put(&Handshake::own(hello), body))
        .unwrap();
    let mut socket = socket::TcpStream::connect(&address).await.unwrap();
    socket.write_all(&contact).await.unwrap();
    let mut answer = Vec::new();
    let ended = tokio::time::timeout(DEADLINE, socket.read_to_end(&mut answer)).await;
    drop(ended.expect("the connection is closed"));
    assert!(answer.len() < 16, "an alert of TLS at most: {answer:?}");
    node.shutdown().await;
}

/// Strangers who only hold connections open must not keep members out.
#[tokio::test]
async fn a_flood_of_idle_connections_from_one_ip_address_does_not_block_other_addresses() {
    let mut listener = stub::listener().await;
    let address = listener.address();
    let listening = tokio::spawn(async move { listener.accept().await });
    let mut held = Vec::new();
    let turned_away = async {
        loop {
            let socket = tokio::net::TcpSocket::new_v4().unwrap();
            socket.bind("127.0.0.9:0".parse().unwrap()).unwrap();
            let mut socket = socket.connect(address.parse().unwrap()).await.unwrap();
            // An accepted connection stays silent; a refused one is closed at once.
            let read = tokio::time::timeout(Duration::from_millis(20), socket.read_u8()).await;
            if read.is_ok() {
                break;
            }
            held.push(socket);
        }
    };
    tokio::time::timeout(DEADLINE, turned_away).await.expect("there is a limit");
    let met = stream::connect(&address, &stub::keys(), DEADLINE).await;
    assert!(met.is_ok(), "{:?}", met.err());
    assert!(listening.await.is_ok());
}

/// A snapshot written by the `next` build, which simulates a later release, at a feature level that
/// this release does not know.
const LATER_SNAPSHOT: &str = include_str!("../../../storage/tests/golden/next/raised.hex");

/// The node can never follow this leader, so it must not keep asking for the same snapshot.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_exits_when_it_receives_a_snapshot_from_a_newer_release() {
    let folder = tempfile::tempdir().unwrap();
    let address = stub::own_address();
    let options = stub::options(&folder, &address);
    let node = Node::start(options, Idle).await.unwrap();
    let dialer = dialer(node.core.identity.cluster_uuid.clone());
    let (mut reader, mut writer) = dialer.open(1, "n1", &address, Channel::Snapshot).await.unwrap();
    let head = SnapshotHeader {
        vote: stored::Vote::from(&Vote::new(9, 2)),
        meta: stored::Meta::default(),
    };
    writer.write_within(&head, DEADLINE).await.unwrap();
    let digits: Vec<u8> = LATER_SNAPSHOT.bytes().filter(u8::is_ascii_hexdigit).collect();
    let byte = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap();
    let chunk: Vec<u8> = digits.chunks(2).map(byte).collect();
    writer.write_bytes(&chunk).await.unwrap();
    let (code, why) = tokio::time::timeout(DEADLINE, node.failed()).await.expect("it ends");
    assert_eq!(code, exit::IDENTITY, "{why}");
    assert!(why.contains("-next") && why.contains(codec::RELEASE), "{why}");
    assert!(reader.read_bytes().await.unwrap().is_none(), "the connection is closed");
    node.shutdown().await;
}

/// No chunk fails its own checksum, so only the check of the whole snapshot can refuse it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_snapshot_is_discarded() {
    firstcome_fault::install_for_prove();
    let folder = tempfile::tempdir().unwrap();
    let address = stub::own_address();
    let node = Node::start(stub::options(&folder, &address), Idle).await.unwrap();
    node.core.wait_index(1, DEADLINE).await.unwrap();
    let dialer = dialer(node.core.identity.cluster_uuid.clone());
    let (mut reader, mut writer) = dialer.open(1, "n1", &address, Channel::Snapshot).await.unwrap();
    let vote = Vote::new_committed(9, 2);
    let last = openraft::LogId { leader_id: vote.leader_id, index: 99 };
    let meta = stored::Meta::new(Some(&last), &node.core.membership(), 0);
    writer.write_within(&SnapshotHeader { vote: (&vote).into(), meta }, DEADLINE).await.unwrap();
    writer.write_bytes(&[]).await.unwrap();
    assert!(reader.expect::<stored::Vote>(DEADLINE).await.is_err());
    assert_eq!(node.core.fatal.first(), None);
    node.shutdown().await;
}
