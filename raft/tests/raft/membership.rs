//! Adding members, removing members, and leadership transfer.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use firstcome_domain::View as _;
use firstcome_domain::audit::AuditEntry;
use firstcome_domain::kernel::version::Level;
use firstcome_raft::{FailureReason, JoinOptions, MemberRole, MembershipChange, Node, StartError};
use firstcome_storage::Error;
use futures_util::future::join_all;

use crate::cluster::{Cluster, balances, eventually, insist, metric, open_sale, order};
use crate::shop::Shop;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_node_catches_up_by_snapshot_and_becomes_a_voter() {
    let mut cluster = Cluster::start(3, |options| options.retain_entries = 0).await;
    open_sale(&cluster.node(0), 50).await;
    for n in 0..20 {
        insist(&cluster.node(0), order(n)).await;
    }
    // Snapshot twice, because the log is only purged up to the previous snapshot.
    for _ in 0..2 {
        for node in cluster.running() {
            node.snapshot().await.expect("a mark");
        }
    }
    eventually("the leader purged its log", || async {
        for node in cluster.running() {
            node.snapshot().await.expect("a mark");
        }
        let leader = cluster.node(cluster.leader().await);
        (metric(&leader, "raft_purged_index") > 10).then_some(())
    })
    .await;

    let (options, peer) = cluster.newcomer();
    let joining = tokio::spawn(Node::start(options, Shop));
    let id = eventually("the newcomer is waiting", || async {
        let node = cluster.node(0);
        node.add_member(peer.name.clone(), peer.api.clone(), peer.peer.clone()).await.ok()
    })
    .await;
    assert_eq!(id, 4);
    let newcomer = joining.await.expect("no panic").expect("a node");
    cluster.nodes.push(Some(newcomer.clone()));
    eventually("the newcomer can be promoted", || async {
        cluster.node(1).change(MembershipChange::Promote(id)).await.ok()
    })
    .await;
    newcomer.linearize().await.expect("a leader");
    assert_eq!(balances(&newcomer).held, 20);
    insist(&newcomer, order(99)).await;
    cluster.assert_equal_hashes().await;
    let status = newcomer.cluster(false).await.expect("a status");
    assert_eq!(status.members.len(), 4);
    assert!(status.members.iter().all(|m| m.role == MemberRole::Voter && m.is_reachable()));
    assert_eq!(status.can_lose, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_node_exits_with_77_and_refuses_to_start_again() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    open_sale(&cluster.node(0), 5).await;
    let leader = cluster.leader().await;
    let gone = (leader + 1) % 3;
    let id = gone as u64 + 1;
    cluster.node(leader).change(MembershipChange::Remove(id)).await.expect("removed");
    let (code, reason) = cluster.node(gone).failed().await;
    assert_eq!(code, 77, "{reason}");
    cluster.stop(gone).await;
    // The node's last tasks may still hold the lock on its directory.
    let again = eventually("the directory is free again", || async {
        match Node::start(cluster.options(gone), Shop).await {
            Err(StartError::Storage(Error::InUse { .. }) | StartError::Listen { .. }) => None,
            started => Some(started.err()),
        }
    })
    .await;
    assert!(matches!(again, Some(StartError::Removed)), "{again:?}");
    insist(&cluster.node(leader), order(1)).await;
    let failure =
        cluster.node(leader).change(MembershipChange::Remove(id)).await.expect_err("gone already");
    assert!(matches!(failure.reason, FailureReason::Rejected(_)), "{failure:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leadership_transfer_can_be_requested_through_a_follower() {
    let cluster = Cluster::start(3, |_| ()).await;
    let leader = cluster.leader().await;
    let target = (leader + 1) % 3;
    let asked = cluster.node((leader + 2) % 3);
    let now = eventually("the target's clock is known to be good", || async {
        asked.transfer_leader(Some(target as u64 + 1)).await.ok()
    })
    .await;
    assert_eq!(now, target as u64 + 1);
    assert_eq!(cluster.leader().await, target);
    open_sale(&cluster.node(leader), 5).await;
    let failure = asked.transfer_leader(Some(9)).await.expect_err("no such member");
    assert!(matches!(failure.reason, FailureReason::Rejected(_)), "{failure:?}");
}

/// Places orders at one node until `stop` is set, and counts them in `bought`.
async fn buy_until_told(cluster: &Cluster, from: u128, stop: &AtomicBool, bought: &AtomicUsize) {
    let node = cluster.node(usize::try_from(from % 3).expect("small"));
    let mut buyer = from;
    while !stop.load(Ordering::Relaxed) {
        buyer += 3;
        insist(&node, order(buyer)).await;
        bought.fetch_add(1, Ordering::Relaxed);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_target_of_a_leadership_transfer_stays_leader_under_load() {
    let cluster = Cluster::start(3, |_| ()).await;
    open_sale(&cluster.node(0), 1_000_000).await;
    let stop = AtomicBool::new(false);
    let bought = AtomicUsize::new(0);
    let buyers =
        join_all((0..12).map(|n| buy_until_told(&cluster, n * 10_000_000, &stop, &bought)));
    let transfers = async {
        for _ in 0..4 {
            let leader = cluster.leader().await;
            let target = (leader + 1) % 3;
            let asked = cluster.node((leader + 2) % 3);
            let before = bought.load(Ordering::Relaxed);
            let now = eventually("a transfer", || async {
                asked.transfer_leader(Some(target as u64 + 1)).await.ok()
            })
            .await;
            assert_eq!(now, target as u64 + 1);
            assert_eq!(cluster.leader().await, target, "the asked node leads");
            eventually("the sale goes on", || async {
                (bought.load(Ordering::Relaxed) > before + 50).then_some(())
            })
            .await;
            assert_eq!(cluster.leader().await, target, "and still does after 50 orders");
        }
        stop.store(true, Ordering::Relaxed);
    };
    tokio::join!(buyers, transfers);
    let held = balances(&cluster.node(cluster.leader().await)).held;
    assert_eq!(usize::try_from(held).expect("small"), bought.load(Ordering::Relaxed));
    cluster.assert_equal_hashes().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removal_that_would_lose_the_quorum_is_refused() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    let leader = cluster.leader().await;
    cluster.stop((leader + 1) % 3).await;
    let id = ((leader + 2) % 3) as u64 + 1;
    let failure = eventually("the leader notices the silent voter", || async {
        cluster.node(leader).change(MembershipChange::Remove(id)).await.err()
    })
    .await;
    assert!(matches!(failure.reason, FailureReason::Rejected(_)), "{failure:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_whose_data_directory_was_wiped_refuses_to_start_with_its_old_configuration() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    let leader = cluster.leader().await;
    let wiped = (leader + 1) % 3;
    cluster.stop(wiped).await;
    std::fs::remove_dir_all(cluster.data_dir(wiped)).expect("wiped");
    let again = Node::start(cluster.options(wiped), Shop).await;
    assert!(matches!(again.err(), Some(StartError::Bootstrap(_))));
}

/// Story: a node that had moved was looked for at its old address until an operator told the
/// cluster.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_that_restart_at_new_addresses_announce_them_to_the_cluster() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    let moved = cluster.leader().await;
    cluster.stop(moved).await;
    cluster.relocate(moved);
    cluster.restart(moved).await;
    cluster.settled().await;
    // Move all nodes at once, so that every address that the cluster has stored is stale.
    for node in 0..3 {
        cluster.stop(node).await;
        cluster.relocate(node);
    }
    for node in 0..3 {
        cluster.restart(node).await;
    }
    cluster.settled().await;
    open_sale(&cluster.node(0), 1).await;
    cluster.assert_equal_hashes().await;
}

/// Starts a new node that joins through a dead address and then the first node.
async fn join(cluster: &mut Cluster, as_learner: bool) -> Node {
    let (mut options, _) = cluster.newcomer();
    let peers = vec!["127.0.0.1:1".to_owned(), options.peers[0].peer.clone()];
    options.join = Some(JoinOptions { peers, as_learner });
    options.promote_after = Duration::ZERO;
    let node = Node::start(options, Shop).await.expect("it joins");
    cluster.nodes.push(Some(node.clone()));
    node
}

/// Waits until a node knows these voters and learners, by id.
async fn has_members(node: &Node, voters: &[u64], learners: &[u64]) {
    eventually(&format!("voters {voters:?} and learners {learners:?}"), || async {
        let members = node.cluster(false).await.ok()?.members;
        let ids = |role| members.iter().filter(move |m| m.role == role).map(|m| &m.id);
        (ids(MemberRole::Voter).eq(voters) && ids(MemberRole::Learner).eq(learners)).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_demoted_to_learner_still_accepts_orders() {
    let mut cluster = Cluster::start(1, |_| ()).await;
    let first = cluster.node(0);
    open_sale(&first, 5).await;
    join(&mut cluster, true).await;
    let voter = join(&mut cluster, false).await;
    has_members(&voter, &[1, 3], &[2]).await;
    eventually("a demotion", || async { first.change(MembershipChange::Demote(1)).await.ok() })
        .await;
    has_members(&first, &[3], &[1, 2]).await;
    insist(&first, order(1)).await;
    cluster.assert_equal_hashes().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_only_voter_can_be_replaced() {
    let mut cluster = Cluster::start(1, |_| ()).await;
    open_sale(&cluster.node(0), 5).await;
    let new = join(&mut cluster, true).await;
    let replace = MembershipChange::Replace { old: 1, new: 2 };
    eventually("a replacement", || async {
        drop(new.change(replace).await);
        (new.poll_members().await.members.iter().map(|it| it.id).eq([2])).then_some(())
    })
    .await;
    has_members(&new, &[2], &[]).await;
    insist(&new, order(1)).await;
    assert_eq!(balances(&new).held, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn joining_is_refused_if_the_cluster_name_differs_or_the_node_name_is_taken() {
    let mut cluster = Cluster::start(1, |_| ()).await;
    for (cluster_name, why) in [("staging", "not staging"), ("firstcome", "named n1 exists")] {
        let (mut options, _) = cluster.newcomer();
        options.join =
            Some(JoinOptions { peers: vec![options.peers[0].peer.clone()], as_learner: false });
        (options.name, options.cluster_name) = ("n1".to_owned(), cluster_name.to_owned());
        let refused = Node::start(options, Shop).await.err().expect("a refusal");
        assert!(refused.to_string().contains(why), "{refused}");
    }
    has_members(&cluster.node(0), &[1], &[]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dead_learner_is_removed_but_a_dead_voter_is_not() {
    let mut cluster =
        Cluster::start(3, |options| options.remove_dead_learner_after = Duration::from_secs(4))
            .await;
    cluster.stop(2).await;
    let learner = join(&mut cluster, true).await;
    has_members(&learner, &[1, 2, 3], &[4]).await;
    cluster.stop(3).await;
    has_members(&cluster.node(0), &[1, 2, 3], &[]).await;
    let node = cluster.node(0);
    eventually("the join and the removal are in the audit log", || async {
        let entry =
            |seq| node.read(|rows| Some(rows.get::<AuditEntry>(seq)?.target.clone())).ok()?;
        // The first entries set the feature level.
        let mut log: Vec<_> = (u64::from(Level::KNOWN.0)..).map_while(entry).collect();
        log.dedup();
        (log == ["let n4 join as member 4", "remove dead learner 4"]).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_learner_that_lost_its_data_directory_rejoins_under_a_new_id() {
    let mut cluster = Cluster::start(1, |_| ()).await;
    join(&mut cluster, true).await;
    cluster.stop(1).await;
    let mut options = cluster.options(1);
    options.data_dir.set_extension("empty");
    options.bootstrap = false;
    options.join =
        Some(JoinOptions { peers: vec![options.peers[0].peer.clone()], as_learner: true });
    let again = eventually("it joins", || async { Node::start(options.clone(), Shop).await.ok() });
    has_members(&again.await, &[1], &[3]).await;
}
