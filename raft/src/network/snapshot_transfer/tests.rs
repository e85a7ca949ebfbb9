//! Log purging during and after a snapshot transfer.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use firstcome_domain::command::Tick;
use firstcome_domain::{Action, Command};
use tokio::sync::mpsc;

use super::*;
use crate::Node;
use crate::format::stored::{self, LogId};
use crate::format::type_config::AppendRequest;
use crate::interface::application::Idle;
use crate::network::handshake::Handshake;
use crate::network::listener::Listener;
use crate::network::protocol::{AppendReply, Channel, SnapshotHeader, Welcome};
use crate::network::stream::{FrameReader, FrameWriter};
use crate::node::stub::{self, DEADLINE};

const PATIENCE: Duration = Duration::from_mins(2);

/// A new member that accepts every append that continues its log.
#[derive(Default)]
struct Newcomer {
    has: Mutex<Option<LogId>>,
    /// While set, it accepts no entries, and drops connections that bring any.
    deaf: AtomicBool,
    /// How many connections it has dropped.
    broken: AtomicU64,
}

/// Takes connections, and hands snapshots over to the test.
async fn join(
    mut listener: Listener,
    newcomer: Arc<Newcomer>,
    offers: mpsc::UnboundedSender<Offer>,
) {
    loop {
        let (mut reader, mut writer) = listener.accept().await;
        let newcomer = Arc::clone(&newcomer);
        let offers = offers.clone();
        tokio::spawn(async move {
            let hello = stub::read_hello(&mut reader).await?;
            match hello.channel {
                Channel::Append => {
                    writer.write_within(&Handshake::own(Welcome::Yes), DEADLINE).await?;
                    while let Some(append) = reader.read::<AppendRequest>().await? {
                        if newcomer.deaf.load(Ordering::Relaxed) && !append.entries.is_empty() {
                            newcomer.broken.fetch_add(1, Ordering::Relaxed);
                            break;
                        }
                        let appended = append_to(&mut newcomer.has.lock(), &append);
                        writer.write_within(&appended, DEADLINE).await?;
                    }
                }
                Channel::Snapshot => {
                    writer.write_within(&Handshake::own(Welcome::Yes), DEADLINE).await?;
                    let head = reader.expect(DEADLINE).await?;
                    drop(offers.send((head, reader, writer)));
                }
                _ => stub::serve_connection("n2", &hello, (reader, writer), &false.into()).await?,
            }
            std::io::Result::Ok(())
        });
    }
}

type Offer = (SnapshotHeader, FrameReader, FrameWriter);

fn append_to(has: &mut Option<LogId>, append: &AppendRequest) -> AppendReply {
    let prev = stored::log_id(append.prev_log_id.as_ref());
    if let Some(prev) = prev
        && has.is_none_or(|has| has.index() < prev.index())
    {
        return AppendReply::Conflict(prev);
    }
    if let Some(last) = append.entries.last() {
        *has = Some((&last.log_id).into());
        return AppendReply::Matches(*has);
    }
    AppendReply::Matches(prev)
}

/// Commits five entries and takes a snapshot, so that the log can be purged.
async fn go_on(node: &Node) {
    for _ in 0..5 {
        let tick = Command::by_node(Action::Tick(Tick));
        while node.propose(tick.clone()).await.is_err() {}
    }
    node.snapshot().await.unwrap();
}

fn purged(node: &Node) -> u64 {
    node.core.log.purged().map_or(0, |mark| mark.index)
}

/// Story: while a new member was installing a snapshot, the leader purged the log entries that
/// followed it, and so had to send another snapshot. This repeated, and the member never caught up
/// (found by a soak test).
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_log_after_a_snapshot_is_not_purged_until_the_receiver_has_caught_up() {
    tokio::time::timeout(DEADLINE, receive()).await.expect("in time");
}

async fn receive() {
    let folder = tempfile::tempdir().unwrap();
    let own = stub::own_address();
    let mut options = stub::options(&folder, &own);
    options.retain_entries = 0;
    // Rule out timeouts, so that only the test breaks links.
    options.rpc_timeout = DEADLINE;
    let node = Node::start(options, Idle).await.unwrap();
    while purged(&node) == 0 {
        go_on(&node).await;
    }

    let listener = stub::listener().await;
    let address = listener.address();
    let newcomer = Arc::<Newcomer>::default();
    let (offers, mut offered) = mpsc::unbounded_channel();
    let joining = tokio::spawn(join(listener, Arc::clone(&newcomer), offers));
    node.add_member("n2".to_owned(), String::new(), address).await.unwrap();
    let stuck = || crate::monitor::report::local(&node.core).stuck_snapshots;
    for _ in 0..RESTARTS_MAX {
        let (_, mut broken_off, _writer) = offered.recv().await.unwrap();
        broken_off.read_bytes().await.unwrap();
        assert!(stuck().is_empty());
    }
    let (head, mut reader, mut writer) = offered.recv().await.unwrap();
    let index = head.meta.last.map_or(0, LogId::index);
    for _ in 0..5 {
        go_on(&node).await;
    }
    assert!(purged(&node) <= index, "{} of {index}", purged(&node));

    // The snapshot has arrived, but the following entries do not get through at first. Each time a
    // link breaks, openraft carries out any pending purge.
    newcomer.deaf.store(true, Ordering::Relaxed);
    while reader.read_bytes().await.unwrap().is_some_and(|chunk| !chunk.is_empty()) {}
    assert_eq!(stuck(), ["n2"]);
    *newcomer.has.lock() = head.meta.last;
    writer.write_within(&head.vote, DEADLINE).await.unwrap();
    while newcomer.broken.load(Ordering::Relaxed) < 3 {
        go_on(&node).await;
    }
    assert!(purged(&node) <= index, "{} of {index}", purged(&node));
    assert!(stuck().is_empty(), "it has arrived");
    newcomer.deaf.store(false, Ordering::Relaxed);

    let caught_up = async {
        while purged(&node) <= index {
            go_on(&node).await;
        }
    };
    tokio::select! {
        Some(_) = offered.recv() => panic!("it was sent another snapshot"),
        () = caught_up => {}
    }
    assert!(newcomer.has.lock().is_some_and(|has| has.index() > index), "it read on");
    node.shutdown().await;
    joining.abort();
}

#[tokio::test(start_paused = true)]
async fn a_receiver_that_is_not_catching_up_stops_blocking_the_log_purge() {
    let transfers = SnapshotTransfers::default();
    let purgeable =
        |upto: u64, matched: u64| transfers.purgeable(upto, PATIENCE, |_| Some(matched));
    transfers.begin(2, 10).arrived();
    tokio::time::advance(PATIENCE / 2).await;
    assert_eq!(purgeable(50, 0), 10, "openraft has not noted that it arrived");
    tokio::time::advance(PATIENCE / 2).await;
    assert_eq!(purgeable(50, 20), 20, "it comes closer");
    tokio::time::advance(PATIENCE / 2).await;
    assert_eq!(purgeable(90, 50), 50, "it reads on, and no faster than is written");
    tokio::time::advance(PATIENCE / 2).await;
    assert_eq!(purgeable(130, 80), 130, "its time is over");
    assert_eq!(purgeable(130, 80), 130);
}

#[tokio::test]
async fn an_aborted_or_finished_transfer_no_longer_blocks_the_log_purge() {
    let transfers = SnapshotTransfers::default();
    let purgeable = |matched: Option<u64>| transfers.purgeable(50, PATIENCE, |_| matched);
    let two = transfers.begin(2, 10);
    let three = transfers.begin(3, 7);
    assert_eq!(purgeable(None), 7, "both are on their way");
    drop(three);
    assert_eq!(purgeable(None), 10, "one was broken off");
    two.arrived();
    assert_eq!(purgeable(Some(49)), 49, "almost");
    assert_eq!(purgeable(Some(50)), 50, "it has all that is purged");
    transfers.begin(2, 10).arrived();
    assert_eq!(purgeable(None), 50, "it is no member any more, or this no leader");
}

#[test]
fn aborting_an_old_transfer_does_not_release_the_log_that_a_newer_one_needs() {
    let transfers = SnapshotTransfers::default();
    let purgeable = || transfers.purgeable(50, PATIENCE, |_| None);
    let old = transfers.begin(2, 10);
    let new = transfers.begin(2, 20);
    assert_eq!(purgeable(), 10);
    drop(old);
    assert_eq!(purgeable(), 20);
    drop(new);
    assert_eq!(purgeable(), 50);
}
