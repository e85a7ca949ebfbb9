//! Nodes of this release on a shop whose feature level is below the floor.

use firstcome_domain::View as _;
use firstcome_domain::audit::AuditEntry;
use firstcome_domain::cluster::floor;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::settings::Settings;
use firstcome_raft::{Executed, FailureReason, Node, Options};

use crate::cluster::{Cluster, eventually, insist, is_order, open_sale, order};

/// Makes a node behave like the release whose newest level is `NEWEST`, on a shop that began at level 1.
fn release<const NEWEST: u16>(options: &mut Options) {
    options.first_level = Level::FIRST;
    options.levels = Level::FIRST..=Level(NEWEST);
}

const PREVIOUS: u16 = Level::FLOOR.0;
const OLDER: u16 = PREVIOUS - 1;

/// Starts three nodes of an earlier release, with a sale. Nodes that restart run this release.
async fn old_shop(release: fn(&mut Options)) -> Cluster {
    let mut cluster = Cluster::start(3, release).await;
    open_sale(&cluster.node(0), 10).await;
    cluster.assert_equal_hashes().await;
    cluster.tune = |_| ();
    cluster
}

async fn upgrade(cluster: &mut Cluster, i: usize) {
    cluster.stop(i).await;
    cluster.restart(i).await;
}

async fn until_it_waits_for(node: &Node, whom: &str) {
    let says_so = || node.not_ready().iter().any(|reason| reason.ends_with(whom));
    eventually(whom, || async { says_so().then_some(()) }).await;
}

async fn assert_sells_at_the_floor(node: &Node) {
    eventually("it is ready", || async { node.not_ready().is_empty().then_some(()) }).await;
    assert_eq!(node.level(), Level::FLOOR);
    assert!(is_order(&Ok(insist(node, order(9)).await)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_majority_raises_an_old_shop_to_the_floor_without_the_defaults_of_a_new_one() {
    let mut cluster = old_shop(release::<1>).await;
    for i in 0..3 {
        cluster.stop(i).await;
    }
    cluster.restart(0).await;
    let node = cluster.node(0);
    until_it_waits_for(&node, "it waits for n2 and n3 to answer").await;
    assert_eq!(node.level(), Level::FIRST);

    cluster.restart(1).await;
    assert_sells_at_the_floor(&node).await;
    assert_eq!(node.read(|rows| rows.get::<Settings>(())), Ok(None));
    let entries = node.read(|rows| rows.rows::<AuditEntry>(0, 99)).expect("readable");
    let raises = entries.iter().filter(|entry| entry.action == "FeatureLevelRaise");
    let actors: Vec<_> = raises.map(|entry| entry.actor).collect();
    assert_eq!(actors, vec![floor::ACTOR; usize::from(Level::FLOOR.0 - 1)]);
    cluster.assert_equal_hashes().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_proposes_the_raise_to_a_leader_of_the_previous_release() {
    let mut cluster = old_shop(release::<PREVIOUS>).await;
    let leader = cluster.leader().await;
    let follower = (leader + 1) % 3;
    upgrade(&mut cluster, follower).await;
    assert_sells_at_the_floor(&cluster.node(follower)).await;
    cluster.assert_equal_hashes().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_older_member_leads_and_sells_until_it_stops() {
    let mut cluster = old_shop(release::<OLDER>).await;
    upgrade(&mut cluster, 0).await;
    upgrade(&mut cluster, 1).await;
    let node = cluster.node(0);
    let older = cluster.node(2);
    until_it_waits_for(&node, "it waits for n3 to be upgraded or removed").await;

    // Even a lead that is handed to this release goes back.
    eventually("a transfer", || async { older.transfer_leader(Some(node.id())).await.ok() }).await;
    eventually("the older node leads", || async { older.is_leader().then_some(()) }).await;
    assert!(is_order(&Ok(insist(&older, order(1)).await)));

    let failure = node.propose(order(2)).await.expect_err("it does not sell");
    assert_eq!(failure.executed, Executed::No);
    assert!(matches!(&failure.reason, FailureReason::BelowFloor(why) if why.contains("n3")));
    assert_eq!(node.level(), Level::FIRST);

    drop(older);
    cluster.stop(2).await;
    assert_sells_at_the_floor(&node).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stale_data_keeps_its_level_and_admins_can_still_reach_it() {
    let mut cluster = Cluster::start(3, release::<1>).await;
    open_sale(&cluster.node(0), 10).await;
    cluster.tune = |_| ();
    for i in 0..3 {
        cluster.stop(i).await;
    }
    // No majority exists before the second node has been marked too, since an election takes longer.
    for i in 0..2 {
        cluster.restart(i).await;
        cluster.node(i).close_as_stale("its bucket is ahead".to_owned());
    }
    let leader = cluster.node(cluster.leader().await);
    eventually("it takes traffic", || async { leader.not_ready().is_empty().then_some(()) }).await;
    assert!(!is_order(&leader.propose(order(1)).await));
    assert_eq!(leader.level(), Level::FIRST);
}
