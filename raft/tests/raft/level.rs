//! Tests of the feature level: the level that a new cluster starts at, and the commands that must
//! be kept out of the log.

use firstcome_domain::audit::AuditEntry;
use firstcome_domain::command::{
    ClockAdvance, FeatureLevelRaise, OrderCancel, RaiseExtra, SettingsUpdate, Tick,
};
use firstcome_domain::kernel::version::{Level, RELEASE};
use firstcome_domain::order::Order;
use firstcome_domain::order_archive::select::Search;
use firstcome_domain::settings::Settings;
use firstcome_domain::{Action, Actor, Done, Outcome, Refusal, Role, UserId, View as _};
use firstcome_raft::{Executed, Node, Options};
use firstcome_storage::order_archive::pack;
use firstcome_storage::{DataDir, Identity};

use crate::cluster::{Cluster, command, eventually, insist, is_order, key, open_sale, order};

async fn level(node: &Node) -> Level {
    eventually("a linearizable read", || async { node.linearize().await.ok() }).await;
    Level(node.cluster(true).await.expect("its own view").level)
}

/// The first entries of the audit log.
fn audited(node: &Node) -> Vec<String> {
    let entries = node.read(|rows| rows.rows::<AuditEntry>(0, 9)).expect("readable");
    entries.iter().map(|entry| entry.action.clone()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_cluster_raises_its_feature_level_to_the_highest_before_accepting_commands() {
    let cluster = Cluster::start(3, |_| ()).await;
    open_sale(&cluster.node(1), 10).await;
    for node in cluster.running() {
        assert_eq!(level(&node).await, Level::KNOWN);
        // One raise for each level above the first.
        let raises = vec!["FeatureLevelRaise"; usize::from(Level::KNOWN.0 - 1)];
        assert_eq!(audited(&node), [raises, vec!["ProductCreate", "SaleCreate"]].concat());
    }
    cluster.assert_equal_hashes().await;
}

fn stay_at_level_1(options: &mut Options) {
    options.first_level = Level::FIRST;
    options.levels = Level::FIRST..=Level::KNOWN;
}

/// Returns a stopped cluster that has formed but is still at level 1, with the newest level
/// in each `node.json`. This simulates a bootstrap that was interrupted before raising the level.
async fn stopped_before_the_raise() -> Cluster {
    let mut cluster = Cluster::start(3, stay_at_level_1).await;
    for i in 0..3 {
        assert_eq!(level(&cluster.node(i)).await, Level::FIRST);
    }
    for i in 0..3 {
        cluster.stop(i).await;
        let path = cluster.data_dir(i);
        let mut dir = eventually("its directory", || async { DataDir::open(&path).ok() }).await;
        let first_level = Some(Level::KNOWN.0);
        dir.set_identity(Identity { first_level, ..dir.identity().clone() }).expect("node.json");
    }
    cluster.tune = |_| ();
    cluster
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_interrupted_bootstrap_completes_only_once_all_founding_nodes_are_reachable() {
    let mut cluster = stopped_before_the_raise().await;
    cluster.restart(1).await;
    cluster.restart(2).await;
    let leader = cluster.node(cluster.leader().await);
    // The third node is down and may run an earlier release, so the level cannot be raised.
    let tick = command(Actor::Node, Action::Tick(Tick));
    let failure = leader.propose(tick).await.expect_err("nothing comes before the raise");
    assert_eq!(failure.executed, Executed::No);
    assert_eq!(level(&leader).await, Level::FIRST);
    assert!(!leader.not_ready().is_empty());

    cluster.restart(0).await;
    open_sale(&leader, 10).await;
    assert_eq!(level(&leader).await, Level::KNOWN);
    assert_eq!(audited(&leader)[0], "FeatureLevelRaise");
}

/// Runs `action` as an admin, with an idempotency key derived from `n`, and asserts success.
async fn by_admin(node: &Node, n: u128, action: Action) {
    let admin = Actor::User { id: UserId::new(1), role: Role::Admin };
    let mut command = command(admin, action);
    command.receipt = Some(key(100 + n));
    let reply = insist(node, command).await;
    assert!(matches!(reply.outcome, Outcome::Done(_)), "{reply:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_archive_file_created_just_before_a_feature_level_upgrade_is_the_same_on_all_nodes()
 {
    const DAY_MS: i64 = 24 * 60 * 60 * 1_000;
    let cluster = Cluster::start(3, stay_at_level_1).await;
    let node = cluster.node(cluster.leader().await);
    open_sale(&node, 10).await;
    let Outcome::Done(Done::Order(placed)) = insist(&node, order(0)).await.outcome else {
        panic!("no order");
    };
    by_admin(&node, 1, Action::OrderCancel(OrderCancel { id: placed.id })).await;
    let settings = Settings { order_retention_ms: Some(DAY_MS), ..Settings::default() };
    by_admin(&node, 2, Action::SettingsUpdate(SettingsUpdate { if_version: 0, settings })).await;
    by_admin(&node, 3, Action::ClockAdvance(ClockAdvance { by_ms: 9 * DAY_MS })).await;
    let contents = eventually("the order is old enough", || async {
        let found = node.read(|rows| Search::default().step(rows, node.log_time())).ok();
        found.filter(|contents| !contents.is_empty())
    })
    .await;
    let file = eventually("a file", || node.store_archive_file(1, contents.clone())).await;

    let raise = FeatureLevelRaise {
        to: Level::SECOND.0,
        release: RELEASE.to_owned(),
        extra: RaiseExtra::default(),
    };
    by_admin(&node, 4, Action::FeatureLevelRaise(raise)).await;
    let commit = command(Actor::Node, Action::ArchiveCommit(contents.commit(file)));
    eventually("the order has left the state", || async {
        drop(node.propose(&commit).await);
        node.read(|rows| rows.get::<Order>(placed.id).is_none()).ok().filter(|is_gone| *is_gone)
    })
    .await;
    let (_, at_level_1) = pack(1, &contents, Level::FIRST).expect("a file");
    for (i, node) in cluster.running().iter().enumerate() {
        assert_eq!(eventually("its copy", || node.read_archive_file(file)).await, contents);
        let path = cluster.data_dir(i).join(format!("order-archive/{file}.zst"));
        assert_eq!(std::fs::read(path).expect("the file"), at_level_1);
    }
    cluster.assert_equal_hashes().await;
}

/// If the upgrade reached the log, it would stop every node, because none knows that level.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_upgrade_to_an_unknown_feature_level_is_refused_without_a_log_entry() {
    let cluster = Cluster::start(3, |_| ()).await;
    open_sale(&cluster.node(0), 10).await;
    let to = Level::KNOWN.0 + 1;
    let admin = Actor::User { id: UserId::new(1), role: Role::Admin };
    let raise = Action::FeatureLevelRaise(FeatureLevelRaise {
        to,
        release: RELEASE.to_owned(),
        extra: RaiseExtra::default(),
    });
    let mut raise = command(admin, raise);
    raise.receipt = Some(key(1));
    for (n, node) in (0..).zip(cluster.running()) {
        let reply = insist(&node, raise.clone()).await;
        let expected = Refusal::InvalidField { pointer: "/to".into(), code: "out_of_range".into() };
        assert_eq!(reply.outcome, Outcome::Refused(expected));
        assert!(reply.early, "it was not decided by a log entry");
        assert!(is_order(&node.propose(order(n)).await), "the cluster goes on");
    }
    cluster.assert_equal_hashes().await;
}
