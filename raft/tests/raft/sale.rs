//! Selling on every node, with nodes going away and coming back.

use std::time::{Duration, Instant};

use firstcome_domain::{Outcome, Refusal};
use firstcome_raft::{Executed, FailureReason, Node};
use firstcome_storage::backup::Backup;
use futures_util::future::join_all;

use crate::cluster::{Cluster, balances, eventually, insist, is_order, open_sale, order, revision};
use crate::shop::Shop;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_nodes_sell_exactly_what_is_stocked() {
    let cluster = Cluster::start(3, |_| ()).await;
    open_sale(&cluster.node(0), 20).await;
    let replies = join_all((0..60).map(|n| {
        let node = cluster.node(n as usize % 3);
        async move { node.propose(order(n)).await }
    }))
    .await;
    let sold = replies.iter().filter(|reply| is_order(reply)).count();
    assert_eq!(sold, 20, "{replies:?}");
    for reply in replies.iter().filter(|reply| !is_order(reply)) {
        let refused = &reply.as_ref().expect("an outcome").outcome;
        assert!(matches!(refused, Outcome::Refused(Refusal::SoldOut { .. })), "{refused:?}");
    }
    cluster.assert_equal_hashes().await;
    for node in cluster.running() {
        node.linearize().await.expect("a leader");
        assert_eq!((balances(&node).held, balances(&node).available), (20, 0));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_retry_with_the_same_key_on_another_node_returns_the_first_outcome() {
    let cluster = Cluster::start(3, |_| ()).await;
    open_sale(&cluster.node(0), 5).await;
    let first = insist(&cluster.node(0), order(1)).await;
    let again = insist(&cluster.node(1), order(1)).await;
    assert_eq!((first.outcome, first.decided), (again.outcome, again.decided));
    assert!(again.replayed && !first.replayed);
    cluster.node(2).linearize().await.expect("a leader");
    assert_eq!(balances(&cluster.node(2)).held, 1);
}

/// Tests rule D5 in docs/internals/rules.md: an order is confirmed only after a majority has it and
/// it is applied.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_confirmed_order_survives_the_loss_of_any_minority() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    open_sale(&cluster.node(0), 30).await;
    for round in 0..3_u128 {
        let leader = cluster.leader().await;
        insist(&cluster.node(leader), order(round * 10)).await;
        cluster.stop(leader).await;
        cluster.leader().await;
        let other = cluster.running()[0].clone();
        insist(&other, order(round * 10 + 1)).await;
        other.linearize().await.expect("a leader");
        assert_eq!(u128::from(balances(&other).held), (round + 1) * 2);
        cluster.restart(leader).await;
        cluster.leader().await;
    }
    cluster.assert_equal_hashes().await;
}

/// Tests rule D15 in docs/internals/rules.md: without a majority, writes are refused quickly and
/// local reads continue.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_without_a_majority_quickly_refuses_writes_and_linearizable_reads() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    open_sale(&cluster.node(0), 5).await;
    insist(&cluster.node(0), order(1)).await;
    let leader = cluster.leader().await;
    let node = cluster.node(leader);
    node.linearize().await.expect("a leader");
    cluster.stop_followers_of(leader).await;
    let began = Instant::now();
    let failure = node.propose(order(2)).await.expect_err("no majority");
    assert_eq!((failure.reason, failure.executed), (FailureReason::NoQuorum, Executed::No));
    assert!(began.elapsed() < Duration::from_secs(2), "fast: {:?}", began.elapsed());
    let read = node.linearize().await.expect_err("no majority");
    assert_eq!(read.reason, FailureReason::NoQuorum);
    assert_eq!(balances(&node).held, 1, "local reads go on");
    assert!(!node.not_ready().is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn units_held_by_an_unpaid_order_are_still_held_after_a_full_cluster_restart() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    open_sale(&cluster.node(0), 5).await;
    insist(&cluster.node(1), order(1)).await;
    for i in 0..3 {
        cluster.stop(i).await;
    }
    let options: Vec<_> = (0..3).map(|i| cluster.options(i)).collect();
    let started = join_all(options.into_iter().map(|options| Node::start(options, Shop))).await;
    cluster.nodes = started.into_iter().map(|node| Some(node.expect("a node"))).collect();
    cluster.leader().await;
    let node = cluster.node(2);
    node.linearize().await.expect("a leader");
    assert_eq!((balances(&node).held, balances(&node).available), (1, 4));
    let again = insist(&node, order(1)).await;
    assert!(again.replayed);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn on_every_node_a_sold_out_refusal_from_local_state_reflects_all_earlier_writes() {
    let cluster = Cluster::start(3, |_| ()).await;
    open_sale(&cluster.node(0), 1).await;
    insist(&cluster.node(0), order(1)).await;
    let before = revision(&cluster.node(0));
    for i in 0..3 {
        // A refusal goes through the log if the rows cannot be confirmed in time, as on a busy
        // machine. That buyer then has a receipt that is replayed, so each try uses a new buyer.
        let node = cluster.node(i);
        let mut buyer = 1000 * (1 + i as u128);
        let reply = eventually("an early refusal", || {
            buyer += 1;
            let asked = node.propose(order(buyer));
            async { asked.await.ok().filter(|reply| reply.early) }
        })
        .await;
        assert!(reply.decided.revision >= before);
        assert!(matches!(reply.outcome, Outcome::Refused(Refusal::SoldOut { .. })));
    }
}

/// Story: a backup taken soon after a restart lacked the orders placed while the node was down.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_taken_right_after_a_restart_includes_the_writes_made_while_the_node_was_down() {
    let mut cluster =
        Cluster::start(3, |options| options.checkpoint_interval = Duration::from_mins(10)).await;
    open_sale(&cluster.node(0), 20).await;
    cluster.stop(2).await;
    for buyer in 0..5 {
        insist(&cluster.node(0), order(buyer)).await;
    }
    cluster.restart(2).await;
    let node = cluster.node(2);
    let seen = eventually("a leader", || async { node.linearize().await.ok() }).await;
    let head = node.backup().await.expect("a backup").next_part().expect("readable rows");
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, head.expect("a part")).expect("room");
    let backup = Backup::open(file.path(), None).expect("a backup");
    assert!(backup.head().revision >= seen.get(), "{:?}, but {seen} was applied", backup.head());
}
