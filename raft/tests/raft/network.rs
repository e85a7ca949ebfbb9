//! Tests of partial network faults, which still let some heartbeats through. The cluster must keep
//! selling, or report that it cannot.

use std::time::Duration;

use firstcome_raft::{LinkState, MembershipChange, Node};
use futures_util::future::join_all;

use crate::cluster::{Cluster, eventually, insist, is_order, open_sale, order, revision};
use crate::relay::{self, Fault};

/// Returns a cluster with a sale, its leader, and the two others.
async fn selling() -> (Cluster, usize, [usize; 2]) {
    let cluster = Cluster::start(3, |options| {
        relay::tune(options);
        // So that a slow machine does not end a purchase before the cluster has acted.
        options.admission_deadline = Duration::from_secs(20);
        options.forward_timeout = options.admission_deadline;
    })
    .await;
    let leader = cluster.leader().await;
    open_sale(&cluster.node(leader), 100_000).await;
    (cluster, leader, [(leader + 1) % 3, (leader + 2) % 3])
}

async fn until_ready(node: &Node, is_ready: bool) {
    let what = format!("{} is ready: {is_ready}", node.name());
    eventually(&what, || async { (node.not_ready().is_empty() == is_ready).then_some(()) }).await;
}

/// Waits until `asked` reports this state of a link.
async fn until_link(asked: &Node, from: &Node, to: &Node, state: LinkState) {
    eventually(&format!("{} to {} is {state:?}", from.name(), to.name()), || async {
        let status = asked.poll_members().await;
        let mut links = status.links();
        links
            .any(|(a, b, link)| (a.id, b.id, link.state) == (from.id(), to.id(), state))
            .then_some(())
    })
    .await;
}

/// Story: the unreachable node stayed leader, every purchase at the other nodes failed, and all
/// three reported ready.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_leader_that_followers_cannot_connect_to_is_replaced() {
    let (cluster, leader, others) = selling().await;
    let old = cluster.node(leader);
    let other = cluster.node(others[0]);
    relay::set(&cluster, &others, &[leader], Some(Fault::Silent));

    assert!(is_order(&other.propose(order(1)).await));
    assert_ne!(other.leader_name().as_deref(), Some(old.name()));
    until_ready(&old, false).await;
    until_link(&other, &other, &old, LinkState::Blocked).await;
    until_link(&other, &old, &other, LinkState::Up).await;

    relay::set(&cluster, &others, &[leader], None);
    until_ready(&old, true).await;
    cluster.assert_equal_hashes().await;
}

/// The followers' health reports always lag behind a busy leader's last commit. That must not
/// disqualify the followers as its successors.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_busy_leader_that_followers_cannot_connect_to_is_replaced() {
    let (cluster, leader, others) = selling().await;
    let old = cluster.node(leader);
    let other = cluster.node(others[0]);
    let busy = old.clone();
    let buyer = async |first: u128| {
        for n in first..u128::MAX {
            drop(busy.propose(order(n)).await);
            tokio::task::yield_now().await;
        }
    };
    relay::set(&cluster, &others, &[leader], Some(Fault::Silent));

    let has_given_way = eventually("another node leads", || async {
        other.leader_name().filter(|name| name != old.name())
    });
    tokio::select! {
        _ = has_given_way => {}
        _ = join_all([1 << 32, 2 << 32, 3 << 32].map(buyer)) => unreachable!(),
    }
    assert!(is_order(&other.propose(order(1)).await));
}

/// Story: every purchase failed with 504, while all three nodes reported ready.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_leader_whose_large_packets_are_dropped_is_replaced_despite_its_longer_log() {
    let (cluster, leader, others) = selling().await;
    let old = cluster.node(leader);
    let other = cluster.node(others[0]);
    relay::set(&cluster, &[leader], &others, Some(Fault::DropsLargePackets));
    relay::set(&cluster, &others, &[leader], Some(Fault::DropsLargePackets));

    let stranded = old.clone();
    let clicks =
        tokio::spawn(async move { join_all((0..30).map(|n| stranded.propose(order(n)))).await });
    let bought = join_all((100..130).map(|n| other.propose(order(n)))).await;
    assert!(bought.iter().all(is_order), "{bought:?}");
    until_link(&other, &other, &old, LinkState::DropsLargePackets).await;
    until_ready(&old, false).await;
    assert_ne!(other.leader_name().as_deref(), Some(old.name()));
    // The new leader gives this reason once it has heard of both faulty links.
    eventually("a transfer is refused because of the links", || async {
        let refused = other.transfer_leader(Some(old.id())).await.unwrap_err();
        refused.to_string().contains("lacks sound links").then_some(())
    })
    .await;
    clicks.abort();
}

/// Story: the order waited for the old leader until its deadline, and ended with 504.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn an_order_sent_to_a_follower_succeeds_through_a_new_leader_if_the_old_one_is_unreachable() {
    let (cluster, leader, others) = selling().await;
    relay::set(&cluster, &[leader], &others, Some(Fault::Silent));
    relay::set(&cluster, &others, &[leader], Some(Fault::Silent));
    let other = cluster.node(others[0]);
    let bought = other.propose(order(1)).await;
    assert!(is_order(&bought), "{bought:?}");
    let changes = other.poll_members().await.leader_changes;
    assert!(changes.last().is_some_and(|change| !change.is_transfer), "{changes:?}");
}

/// Story: the node reported ready at once, refused every request for a minute, and `drain` counted
/// it as available.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_that_is_still_catching_up_is_not_ready_and_does_not_count_as_an_available_voter() {
    let (mut cluster, leader, [behind, third]) = selling().await;
    cluster.stop(behind).await;
    let node = cluster.node(leader);
    join_all((0..2000).map(|n| insist(&node, order(n)))).await;
    let missed = revision(&node);
    relay::set(&cluster, &[leader, third], &[behind], Some(Fault::Narrow(20_000)));
    cluster.restart(behind).await;
    let back = cluster.node(behind);
    eventually("it knows the leader", || async { back.leader_name() }).await;

    assert_eq!(back.not_ready(), ["it has not caught up with the leader yet"]);
    let refused = node.change(MembershipChange::Drain(cluster.node(third).id())).await;
    assert!(refused.unwrap_err().to_string().contains("1 of 3 voters available"));

    relay::set(&cluster, &[leader, third], &[behind], None);
    until_ready(&back, true).await;
    assert!(revision(&back) >= missed);
}

/// A normal election cannot fix this: the leader still has a majority with the third node, so it
/// does not step down, and the follower that is cut off cannot win a vote.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn if_the_leader_is_cut_off_from_one_follower_leadership_moves_to_the_node_that_reaches_both()
{
    firstcome_fault::install_for_prove();
    let (cluster, leader, [stranded, bridge]) = selling().await;
    relay::set(&cluster, &[leader], &[stranded], Some(Fault::Silent));
    relay::set(&cluster, &[stranded], &[leader], Some(Fault::Silent));

    eventually("the bridge leads", || async { cluster.node(bridge).is_leader().then_some(()) })
        .await;
    for (n, node) in (0..).zip(cluster.running()) {
        insist(&node, order(n)).await;
        until_ready(&node, true).await;
    }
    let changes = cluster.node(stranded).poll_members().await.leader_changes;
    let last = changes.last().expect("a change");
    assert!(last.is_transfer || last.was_missed, "it counts the handover as an election");
}

/// The leader keeps sending heartbeats to its last follower, which must not take them for a
/// majority.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn two_survivors_of_five_nodes_report_no_leader_and_two_available_voters() {
    let mut cluster = Cluster::start(5, |_| ()).await;
    let leader = cluster.leader().await;
    let stopped = [2, 3, 4].map(|step| (leader + step) % 5);
    for at in stopped {
        cluster.stop(at).await;
    }
    for node in cluster.running() {
        eventually("it knows no leader", || async { node.leader_name().is_none().then_some(()) })
            .await;
        assert_eq!(node.not_ready(), ["no leader is known"]);
    }
    for node in cluster.running() {
        eventually("it counts both", || async {
            (node.poll_members().await.quorum().available == 2).then_some(())
        })
        .await;
    }

    cluster.restart(stopped[0]).await;
    for node in cluster.running() {
        until_ready(&node, true).await;
    }
}
