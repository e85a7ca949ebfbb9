//! Tests of nodes that restart after losing data, or with damage in old log entries.

#![expect(clippy::unwrap_used, reason = "a failed step fails the test")]

use std::fs;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use firstcome_domain::{Outcome, Refusal};
use firstcome_raft::status::{DATA_CONFLICT, DATA_DAMAGED, STALE_DATA};
use firstcome_raft::{Mode, Node, Options, StartError};
use firstcome_storage::inspect::Inspection;
use futures_util::FutureExt as _;

use crate::cluster::{Cluster, DEADLINE, balances, eventually, insist, open_sale, order};
use crate::shop::Shop;

/// Starts three nodes with a sale, and returns them with the leader first.
async fn shop(tune: fn(&mut Options)) -> (Cluster, [usize; 3]) {
    firstcome_fault::install_for_prove();
    let cluster = Cluster::start(3, tune).await;
    open_sale(&cluster.node(0), 50).await;
    cluster.assert_equal_hashes().await;
    let leader = cluster.leader().await;
    (cluster, [0, 1, 2].map(|n| (leader + n) % 3))
}

async fn sell(node: &Node, orders: std::ops::Range<u128>) {
    for n in orders {
        insist(node, order(n)).await;
    }
}

fn copy(from: &Path, to: &Path) {
    drop(fs::remove_dir_all(to));
    fs::create_dir(to).unwrap();
    for file in fs::read_dir(from).unwrap().flatten().filter(|it| it.file_name() != "reserve") {
        fs::copy(file.path(), to.join(file.file_name())).unwrap();
    }
}

impl Cluster {
    async fn take_disk_snapshot(&mut self, at: usize) {
        self.stop(at).await;
        copy(&self.data_dir(at), &self.data_dir(at).with_extension("old"));
        self.restart(at).await;
    }

    async fn start_from_disk_snapshot(&mut self, at: usize) {
        copy(&self.data_dir(at).with_extension("old"), &self.data_dir(at));
        self.restart(at).await;
    }

    /// Asserts that a node fails with this reason, and that it never starts again.
    async fn assert_stays_out(&mut self, at: usize, says: &str) {
        let node = self.nodes[at].take().unwrap();
        let (code, why) = tokio::time::timeout(DEADLINE, node.failed()).await.expect("it fails");
        assert!(code == 65 && why.contains(says), "{code}: {why}");
        assert!(!node.prepare_repair().await);
        node.shutdown().await;
        drop(node);
        eventually("it refuses to start", || async {
            let error = Node::start(self.options(at), Shop).await.err().expect("it does not start");
            matches!(error, StartError::Failed { code: 65, reason } if reason == why).then_some(())
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_whose_disk_was_rolled_back_does_not_vote() {
    let (mut cluster, [a, b, c]) = shop(|_| ()).await;
    cluster.take_disk_snapshot(b).await;
    sell(&cluster.node(a), 0..1).await;
    cluster.assert_equal_hashes().await;
    // Restart `b` so that it saves a checkpoint, then `c` so that it reconnects and learns of it.
    cluster.stop(b).await;
    cluster.restart(b).await;
    cluster.stop(c).await;
    cluster.restart(c).await;
    eventually("it has heard from the others", || async {
        cluster.node(c).poll_members().await.members.get(b)?.is_reachable().then_some(())
    })
    .await;
    cluster.stop(c).await;
    sell(&cluster.node(a), 1..5).await;
    cluster.stop(b).await;
    cluster.stop(a).await;

    cluster.start_from_disk_snapshot(b).await;
    cluster.restart(c).await;
    cluster.assert_stays_out(b, "older than member").await;
    assert!(cluster.node(c).propose(order(9)).await.is_err());
    assert!(cluster.node(c).poll_members().await.members[b].conditions.contains_key(DATA_DAMAGED));

    cluster.restart(a).await;
    sell(&cluster.node(c), 5..6).await;
    cluster.assert_equal_hashes().await;
    assert_eq!(balances(&cluster.node(c)).held, 6);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_that_lost_acknowledged_entries_stops() {
    let (mut cluster, [a, b, _]) = shop(|options| {
        options.checkpoint_interval = Duration::from_hours(1);
        (options.election_min, options.election_max) =
            (Duration::from_secs(3), Duration::from_secs(4));
    })
    .await;
    cluster.take_disk_snapshot(b).await;
    for n in 0..5 {
        sell(&cluster.node(a), n..n + 1).await;
        cluster.assert_equal_hashes().await;
    }
    cluster.stop(b).await;
    cluster.start_from_disk_snapshot(b).await;
    cluster.assert_stays_out(b, "had acknowledged entry").await;
    sell(&cluster.node(a), 5..6).await;
}

/// The third node is stopped before the disk snapshot is taken, so it cannot notice when the second
/// node is rolled back to that snapshot.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_committed_entries_that_the_others_lost_keeps_its_data_and_does_not_rejoin() {
    let (mut cluster, [a, b, c]) =
        shop(|options| (options.repair, options.retain_entries) = (true, 0)).await;
    cluster.stop(c).await;
    cluster.take_disk_snapshot(b).await;
    sell(&cluster.node(a), 0..5).await;
    cluster.assert_equal_hashes().await;
    let term = cluster.node(a).poll_members().await.term;
    cluster.stop(b).await;
    cluster.stop(a).await;

    cluster.start_from_disk_snapshot(b).await;
    cluster.restart(c).await;
    eventually("they have a later term", || async {
        drop(cluster.node(c).transfer_leader(None).await);
        (cluster.node(c).poll_members().await.term > term).then_some(())
    })
    .await;
    // The other two nodes move ahead and purge their logs, so that they would send a snapshot.
    sell(&cluster.node(c), 10..30).await;
    for at in [b, c, b, c] {
        cluster.node(at).snapshot().await.unwrap();
    }
    let held =
        |dir: &Path| Inspection::open(dir).ok().map(|it| (it.applied(), it.log().unwrap().last));
    let before = eventually("it is closed", || async { held(&cluster.data_dir(a)) }).await;

    cluster.restart(a).await;
    cluster.assert_stays_out(a, "the other nodes have lost").await;
    assert_eq!(held(&cluster.data_dir(a)), Some(before));
    assert!(cluster.node(c).poll_members().await.members[a].conditions.contains_key(DATA_CONFLICT));
}

/// Starts a lone node with a sale, and takes a snapshot of its disk. Then sells five units, and
/// saves a backup, whose path it returns too.
async fn lone_node_with_a_later_backup() -> (Cluster, PathBuf) {
    firstcome_fault::install_for_prove();
    let mut cluster = Cluster::start(1, |options| {
        options.backup_dir = options.data_dir.parent().unwrap().to_string_lossy().into();
    })
    .await;
    open_sale(&cluster.node(0), 50).await;
    cluster.take_disk_snapshot(0).await;
    sell(&cluster.node(0), 0..5).await;
    let file = cluster.data_dir(0).with_extension("backup");
    fs::write(&file, backup_of(&cluster.node(0)).await).unwrap();
    (cluster, file)
}

async fn backup_of(node: &Node) -> Vec<u8> {
    let mut backup = node.backup().await.unwrap();
    std::iter::from_fn(move || backup.next_part().unwrap()).flatten().collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_single_node_restarted_with_data_older_than_its_backup_refuses_orders() {
    let (mut cluster, file) = lone_node_with_a_later_backup().await;
    cluster.stop(0).await;
    cluster.restart(0).await;
    assert!(!cluster.node(0).is_in(Mode::Stale));
    cluster.stop(0).await;

    cluster.start_from_disk_snapshot(0).await;
    assert_eq!(
        insist(&cluster.node(0), order(9)).await.outcome,
        Outcome::Refused(Refusal::ShopClosed)
    );
    cluster.stop(0).await;
    fs::remove_file(file).unwrap();
    cluster.restart(0).await;
    assert!(cluster.node(0).is_in(Mode::Stale));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_running_single_node_stops_selling_when_it_finds_a_backup_of_writes_missing_from_its_data()
 {
    let (mut cluster, file) = lone_node_with_a_later_backup().await;
    cluster.stop(0).await;
    let lost = fs::read(&file).unwrap();
    fs::remove_file(&file).unwrap();
    cluster.start_from_disk_snapshot(0).await;
    let node = cluster.node(0);
    sell(&node, 10..30).await;

    // The node's own new backup is also ahead of the state it started from. The alarm must not name
    // that one.
    fs::write(file.with_file_name("own.backup"), backup_of(&node).await).unwrap();
    fs::write(&file, lost).unwrap();
    let why = eventually("it closes", || async {
        node.poll_members().await.members[0].conditions.remove(STALE_DATA)
    })
    .await;
    assert!(why.contains("n1.backup"), "{why}");
    assert_eq!(insist(&node, order(9)).await.outcome, Outcome::Refused(Refusal::ShopClosed));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_single_node_marks_its_data_stale_at_startup_if_the_data_lacks_writes_found_in_a_backup()
{
    let (mut cluster, file) = lone_node_with_a_later_backup().await;
    cluster.stop(0).await;
    let lost = fs::read(&file).unwrap();
    fs::remove_file(&file).unwrap();
    cluster.start_from_disk_snapshot(0).await;
    sell(&cluster.node(0), 10..30).await;
    fs::write(file.with_file_name("own.backup"), backup_of(&cluster.node(0)).await).unwrap();
    cluster.stop(0).await;
    cluster.restart(0).await;
    sell(&cluster.node(0), 30..31).await;
    cluster.stop(0).await;

    fs::write(&file, lost).unwrap();
    cluster.restart(0).await;
    assert!(cluster.node(0).is_in(Mode::Stale));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_write_fails_if_the_log_file_was_overwritten_with_an_older_copy() {
    let cluster = Cluster::start(1, |_| ()).await;
    let node = cluster.node(0);
    open_sale(&node, 5).await;
    let log = cluster.data_dir(0).join("log.00000001");
    let earlier = fs::read(&log).unwrap();
    sell(&node, 0..1).await;
    fs::File::options().write(true).open(&log).unwrap().write_all_at(&earlier, 0).unwrap();

    let reply = node.propose(order(1)).await;
    assert!(reply.is_err(), "{reply:?}");
    eventually("it says that it may hold the last copy", || async {
        node.poll_members().await.members[0].conditions.remove(DATA_DAMAGED)
    })
    .await;
    assert!(node.failed().now_or_never().is_none(), "it stays up");
    assert_eq!(balances(&node).held, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_sends_a_snapshot_in_place_of_damaged_old_entries() {
    let (mut cluster, [a, b, c]) = shop(|options| options.log_cache_bytes = 0).await;
    eventually("the first scrubs are over", || async {
        let disks = cluster.node(a).poll_disks().await;
        (disks.iter().filter(|(_, it)| it.scrubbed_at.is_some()).count() == 3).then_some(())
    })
    .await;
    cluster.stop(c).await;
    sell(&cluster.node(a), 0..20).await;
    cluster.assert_equal_hashes().await;
    let logs = [a, b].map(|at| cluster.data_dir(at).join("log.00000001"));
    for log in &logs {
        let bytes = fs::read(log).unwrap();
        let key = order(5).receipt.unwrap().fingerprint;
        let at = bytes.windows(key.len()).position(|part| part == key).unwrap();
        fs::File::options().write(true).open(log).unwrap().write_all_at(&[1], at as u64).unwrap();
    }
    cluster.restart(c).await;
    eventually("it has caught up", || async {
        (balances(&cluster.node(c)).held == 20).then_some(())
    })
    .await;

    // Restart `b`, so that it too detects the damage in its log.
    cluster.stop(b).await;
    cluster.restart(b).await;
    eventually("the damaged files are gone", || async {
        logs.iter().all(|it| !it.exists()).then_some(())
    })
    .await;
    sell(&cluster.node(b), 20..21).await;
    cluster.assert_equal_hashes().await;
}
