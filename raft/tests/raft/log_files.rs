//! Comparing a node's log with the names of the log files in a bucket.

use firstcome_raft::Node;
use firstcome_storage::log_archive::{FileName, Writer};

use crate::cluster::{Cluster, eventually, insist, open_sale, order, revision};

/// Returns the name under which `node` would upload its log from revision `first` on.
async fn name_from(node: &Node, first: u64) -> FileName {
    let writer = Some(Writer { number: 1, id: 7 });
    let (name, _) =
        node.pack_log_file(first..=u64::MAX, writer).await.expect("a log").expect("some entries");
    FileName::parse(&name.to_string()).expect("a valid name")
}

/// Places an order, and returns the name of a file that has only that order.
async fn name_of_order(node: &Node, customer: u128) -> FileName {
    open_sale(node, 5).await;
    let first = revision(node).get() + 1;
    insist(node, order(customer)).await;
    name_from(node, first).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_member_recognizes_a_log_file_of_its_own_cluster() {
    let cluster = Cluster::start(3, |_| {}).await;
    let name = name_of_order(&cluster.node(cluster.leader().await), 1).await;
    for node in cluster.running() {
        let compare = || async { node.differs_from_log_file(name.clone()).await.unwrap() };
        assert!(!eventually("the node has the entries", compare).await);
    }
}

/// Story: two clones took an order in the same millisecond, and one mistook the other's log for its
/// own. It continued that log in the bucket, which could then not be restored.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_file_with_another_order_of_the_same_revision_and_time_differs() {
    let original = Cluster::start(1, |_| {}).await;
    let clone = Cluster::start(1, |_| {}).await;
    let own = name_of_order(&original.node(0), 1).await;
    let mut other = name_of_order(&clone.node(0), 2).await;
    other.revisions = own.revisions;
    other.time = own.time;
    assert_eq!(original.node(0).differs_from_log_file(other).await.unwrap(), Some(true));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_file_with_an_order_differs_from_a_log_that_has_no_command_at_that_revision() {
    let original = Cluster::start(1, |_| {}).await;
    let clone = Cluster::start(1, |_| {}).await;
    let mut other = name_of_order(&clone.node(0), 1).await;
    // The first entry of every log lists the members.
    other.revisions = 0..=0;
    assert_eq!(original.node(0).differs_from_log_file(other).await.unwrap(), Some(true));
}
