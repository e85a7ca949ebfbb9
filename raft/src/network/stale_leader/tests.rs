//! Tests how the sender and the receiver handle messages from the replication task of a deposed
//! leader.

use std::future::pending;

use firstcome_storage::DataDir;
use openraft::entry::RaftEntry as _;
use openraft::network::{RPCOption, RaftNetworkV2 as _};
use tempfile::TempDir;

use super::*;
use crate::Node;
use crate::format::entry::Entry;
use crate::format::type_config::AppendRequest;
use crate::format::types::{LeaderId, LogId, Payload, StoredMembership, Vote};
use crate::interface::application::Idle;
use crate::network::protocol::{AppendReply, Channel};
use crate::network::stream::Connection;
use crate::network::tests::{dialer, network_to};
use crate::node::stub::{self, DEADLINE};

const fn log_id(term: u64, node_id: u64, index: u64) -> LogId {
    LogId { leader_id: LeaderId { term, node_id }, index }
}

/// An append of node 2 as the leader of a term, with blank entries of its own at these indexes.
fn append(term: u64, prev: Option<LogId>, indexes: &[u64], commit: LogId) -> AppendRequest {
    let blank = |index: &u64| Entry::new(log_id(term, 2, *index), Payload::Blank);
    AppendRequest {
        vote: Vote::new_committed(term, 2),
        prev_log_id: prev,
        entries: indexes.iter().map(blank).collect(),
        leader_commit: Some(commit),
    }
}

/// A member without a log, and a connection to it from node 2.
async fn follower(channel: Channel) -> (TempDir, Node, Connection) {
    let folder = tempfile::tempdir().unwrap();
    let address = stub::own_address();
    let mut options = stub::options(&folder, &address);
    drop(DataDir::create(&options.data_dir, &stub::identity()).unwrap());
    options.bootstrap = false;
    options.peers =
        vec![crate::Peer { name: "n1".to_owned(), api: String::new(), peer: address.clone() }];
    let node = Node::start(options, Idle).await.unwrap();
    let dialer = dialer(stub::identity().cluster_uuid);
    let connection = dialer.open(1, "n1", &address, channel).await.unwrap();
    (folder, node, connection)
}

/// Story: the follower committed and applied an entry that the later leader had overwritten.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_commits_nothing_when_a_stale_leader_relays_the_commit_index_of_a_newer_leader()
{
    let (_folder, node, (mut reader, mut writer)) = follower(Channel::Append).await;
    let mut committed_after = async |append: AppendRequest| {
        writer.write_within(&append, DEADLINE).await.unwrap();
        let reply: AppendReply = reader.expect(DEADLINE).await.unwrap();
        assert!(matches!(reply, AppendReply::Matches(_)), "{reply:?}");
        node.core.raft.with_raft_state(|state| state.local_committed().copied()).await.unwrap()
    };
    let shared = log_id(1, 2, 0);
    let lost = log_id(1, 2, 1);
    let winner = log_id(3, 2, 1);
    assert_eq!(committed_after(append(1, None, &[0, 1], shared)).await, Some(shared));
    assert_eq!(committed_after(append(1, Some(lost), &[], winner)).await, Some(shared));
    assert_eq!(committed_after(append(3, Some(shared), &[1], winner)).await, Some(winner));
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stale_leader_does_not_send_a_snapshot_from_a_newer_term() {
    let (_folder, node, (_reader, mut writer)) = follower(Channel::Append).await;
    writer.write_within(&append(3, None, &[0, 1], log_id(3, 2, 1)), DEADLINE).await.unwrap();
    node.core.wait_index(1, DEADLINE).await.unwrap();
    node.snapshot().await.unwrap();
    let snapshot = node.core.raft.get_snapshot().await.unwrap().unwrap();
    let mut listener = stub::listener().await;
    let mut network = network_to(listener.address()).await;
    let stale = Vote::new_committed(2, 1);
    let error = tokio::select! {
        _ = listener.accept() => panic!("the follower was dialled"),
        sent = network.full_snapshot(stale, snapshot, pending(), RPCOption::new(DEADLINE)) => {
            sent.unwrap_err()
        }
    };
    assert!(error.to_string().contains("later leader"), "{error}");
    node.shutdown().await;
}

/// Story: openraft asserts that no leader sends a snapshot from a newer term than its own, so the
/// follower panicked.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_survives_a_stale_leader_sending_a_snapshot_from_a_newer_term() {
    let (_folder, node, (mut reader, mut writer)) = follower(Channel::Snapshot).await;
    let head = SnapshotHeader {
        vote: (&Vote::new_committed(1, 2)).into(),
        meta: stored::Meta::new(Some(&log_id(3, 2, 9)), &StoredMembership::default(), 0),
    };
    writer.write_within(&head, DEADLINE).await.unwrap();
    // An empty frame ends the snapshot. The follower may have closed the connection already.
    drop(writer.write_bytes(&[]).await);
    let reply = tokio::time::timeout(DEADLINE, reader.read_bytes()).await.expect("in time");
    assert!(!matches!(reply, Ok(Some(_))), "the connection is closed: {reply:?}");
    let committed = node.core.raft.with_raft_state(|state| state.local_committed().copied()).await;
    assert_eq!(committed.expect("Raft still runs"), None);
    node.shutdown().await;
}
