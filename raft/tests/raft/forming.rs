//! Tests that nodes with empty data directories, which ask the founding nodes whether to form or
//! join a cluster, never form a second cluster.

use std::time::Duration;

use firstcome_raft::{MemberRole, Node, Options, StartError};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use crate::cluster::{Cluster, eventually};
use crate::shop::Shop;

/// Twice as long as empty founders take to form a shop.
const WATCH_TIME: Duration = Duration::from_secs(10);

/// Returns the options that node `i` would have in a container (`--form-or-join`). The first three
/// nodes are the founders.
fn container(cluster: &Cluster, i: usize) -> Options {
    let mut options = cluster.options(i);
    options.peers.truncate(3);
    options.bootstrap = false;
    options.forms_or_joins = true;
    options.promote_after = Duration::ZERO;
    options
}

/// Stops these nodes, deletes their directories, and starts them again without waiting.
async fn lose_volumes(
    cluster: &mut Cluster,
    lost: &[usize],
) -> Vec<JoinHandle<Result<Node, StartError>>> {
    for i in lost {
        cluster.stop(*i).await;
        std::fs::remove_dir_all(cluster.data_dir(*i)).expect("the directory");
    }
    lost.iter().map(|i| tokio::spawn(Node::start(container(cluster, *i), Shop))).collect()
}

/// Asserts that none of these nodes starts or fails for [`WATCH_TIME`].
async fn assert_they_wait(starting: &[JoinHandle<Result<Node, StartError>>]) {
    let end = Instant::now() + WATCH_TIME;
    while Instant::now() < end {
        assert!(starting.iter().all(|node| !node.is_finished()), "an empty node did not wait");
        sleep(Duration::from_millis(100)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn empty_founding_nodes_do_not_form_a_new_cluster_while_another_founder_is_unreachable() {
    firstcome_fault::install_for_prove();
    let mut cluster = Cluster::start(3, |_| ()).await;
    let old_shop = cluster.node(2).cluster_uuid().to_owned();
    cluster.stop(2).await;
    let mut starting = lose_volumes(&mut cluster, &[0, 1]).await;
    assert_they_wait(&starting).await;

    // Once the last node has lost its data too, the nodes may form a new cluster.
    std::fs::remove_dir_all(cluster.data_dir(2)).expect("the directory");
    starting.push(tokio::spawn(Node::start(container(&cluster, 2), Shop)));
    for (i, node) in starting.into_iter().enumerate() {
        cluster.nodes[i] = Some(node.await.expect("no panic").expect("a node"));
    }
    cluster.leader().await;
    assert_ne!(cluster.node(0).cluster_uuid(), old_shop);
}

#[tokio::test(flavor = "multi_thread")]
async fn two_wiped_founders_do_not_form_a_new_cluster_while_the_third_survives() {
    let mut cluster = Cluster::start(3, |options| options.repair = true).await;
    assert_they_wait(&lose_volumes(&mut cluster, &[0, 1]).await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn three_wiped_founders_do_not_form_a_new_cluster_while_two_later_members_survive() {
    firstcome_fault::install_for_prove();
    let mut cluster = Cluster::start(3, |options| options.repair = true).await;
    for i in [3, 4] {
        cluster.newcomer();
        let node = Node::start(container(&cluster, i), Shop).await.expect("it joins");
        cluster.nodes.push(Some(node));
    }
    eventually("both have seen five voters", || async {
        for i in [3, 4] {
            let members = cluster.node(i).cluster(true).await.ok()?.members;
            if members.iter().filter(|it| it.role == MemberRole::Voter).count() < 5 {
                return None;
            }
        }
        Some(())
    })
    .await;
    let starting = lose_volumes(&mut cluster, &[0, 1, 2]).await;
    assert_they_wait(&starting).await;

    // A recovery begins by stopping the survivors.
    cluster.stop(3).await;
    cluster.stop(4).await;
    assert_they_wait(&starting).await;
}
