//! Nodes with slow disks.

use std::ffi::OsString;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use firstcome_raft::{Node, Options};
use firstcome_storage::disk::{DiskFile, DiskLock};
use firstcome_storage::{Disk, system_disk};
use futures_util::future::join_all;

use crate::cluster::{Cluster, eventually, insist, is_order, metric, open_sale, order, revision};

/// This machine's disk, but each sync of a file takes this many milliseconds longer.
#[derive(Clone, Debug)]
struct SlowDisk(Arc<dyn Disk>, &'static AtomicU64, BeforeRename);

/// Is called with a file's new path before the file is renamed.
type BeforeRename = fn(&Path);

#[derive(Debug)]
struct SlowFile(Arc<dyn DiskFile>, &'static AtomicU64);

impl SlowDisk {
    fn file(&self, file: io::Result<Arc<dyn DiskFile>>) -> io::Result<Arc<dyn DiskFile>> {
        Ok(Arc::new(SlowFile(file?, self.1)))
    }
}

impl Disk for SlowDisk {
    fn make_dir(&self, path: &Path) -> io::Result<()> {
        self.0.make_dir(path)
    }
    fn list(&self, path: &Path) -> io::Result<Option<Vec<OsString>>> {
        self.0.list(path)
    }
    fn open(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        self.file(self.0.open(path))
    }
    fn open_read_only(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        self.0.open_read_only(path)
    }
    fn create(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        self.file(self.0.create(path))
    }
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.2(to);
        self.0.rename(from, to)
    }
    fn remove(&self, path: &Path) -> io::Result<()> {
        self.0.remove(path)
    }
    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        self.0.sync_dir(path)
    }
    fn try_lock(&self, path: &Path) -> io::Result<Option<Box<dyn DiskLock>>> {
        self.0.try_lock(path)
    }
}

impl DiskFile for SlowFile {
    fn len(&self) -> io::Result<u64> {
        self.0.len()
    }
    fn read_at(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.0.read_at(offset, out)
    }
    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.0.write_at(offset, bytes)
    }
    fn set_len(&self, len: u64) -> io::Result<()> {
        self.0.set_len(len)
    }
    fn sync(&self) -> io::Result<()> {
        std::thread::sleep(Duration::from_millis(self.1.load(Ordering::Relaxed)));
        self.0.sync()
    }
}

fn slow_down(options: &mut Options, delays: &'static [AtomicU64]) {
    let number: usize = options.name.trim_start_matches('n').parse().expect("a number");
    options.disk = Arc::new(SlowDisk(system_disk(), &delays[number - 1], |_| {}));
}

/// Story: followers answered heartbeats only once their disks had written what came before. A
/// leader with slow followers lost its majority while it was busy, and no read was answered.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_busy_leader_keeps_its_quorum_when_its_followers_have_slow_disks() {
    static DELAYS: [AtomicU64; 3] = [const { AtomicU64::new(0) }; 3];
    let cluster = Cluster::start(3, |options| slow_down(options, &DELAYS)).await;
    let leader = cluster.leader().await;
    let node = cluster.node(leader);
    open_sale(&node, 1000).await;
    for (_, delay) in DELAYS.iter().enumerate().filter(|(number, _)| *number != leader) {
        delay.store(900, Ordering::Relaxed);
    }
    // Orders arrive all the time, so the disks of the followers always have something to write.
    let is_over = AtomicBool::new(false);
    let buying = join_all((0..20).map(|buyer| {
        let node = node.clone();
        let is_over = &is_over;
        async move {
            let mut bought = 0;
            tokio::time::sleep(Duration::from_millis(50 * buyer)).await;
            while !is_over.load(Ordering::Relaxed) {
                let order = order(u128::from(buyer * 1000 + bought));
                assert!(is_order(&node.propose(order).await));
                bought += 1;
            }
            bought
        }
    }));
    let reading = async {
        for read in 0..10 {
            let done = node.linearize().await;
            is_over.store(done.is_err() || read == 9, Ordering::Relaxed);
            done.expect("a read has a majority");
            assert_eq!(node.leader_name().as_deref(), Some(node.name()));
            tokio::time::sleep(Duration::from_millis(300)).await;
        }
    };
    let (bought, ()) = tokio::join!(buying, reading);
    assert!(bought.iter().sum::<u64>() > 20, "{bought:?}");
    for delay in &DELAYS {
        delay.store(0, Ordering::Relaxed);
    }
    cluster.assert_equal_hashes().await;
}

/// Followers with hung disks still answer heartbeats, so only the stalled commits reveal the fault.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn no_node_reports_ready_while_the_leader_cannot_commit() {
    static DELAYS: [AtomicU64; 3] = [const { AtomicU64::new(0) }; 3];
    let cluster = Cluster::start(3, |options| slow_down(options, &DELAYS)).await;
    let leader = cluster.leader().await;
    let node = cluster.node(leader);
    open_sale(&node, 10).await;
    for follower in [(leader + 1) % 3, (leader + 2) % 3] {
        DELAYS[follower].store(8000, Ordering::Relaxed);
    }
    assert!(node.propose(order(1)).await.is_err());
    eventually("every node says why it is not ready", || async {
        let says_so = |node: &Node| node.not_ready() == ["the leader cannot commit"];
        cluster.running().iter().all(says_so).then_some(())
    })
    .await;
    for delay in &DELAYS {
        delay.store(0, Ordering::Relaxed);
    }
    assert!(is_order(&Ok(insist(&node, order(1)).await)));
    assert!(node.is_leader(), "another leader would have had the same disks");
}

/// Stops the node `behind`, and has the leader take orders and purge its log, so that the stopped
/// node will need a snapshot. Returns the revision of the last order.
async fn leave_behind(cluster: &mut Cluster, behind: usize, leader: &Node) -> u64 {
    cluster.stop(behind).await;
    for customer in 0..20 {
        insist(leader, order(customer)).await;
    }
    let last = leader.applied().revision.get();
    eventually("the leader purged its log", || async {
        leader.snapshot().await.expect("a mark");
        (metric(leader, "raft_purged_index") >= last).then_some(())
    })
    .await;
    last
}

/// Story: openraft answers no heartbeat while it installs a snapshot, so the follower forgot its
/// leader and refused purchases (found by the soak).
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_follower_forwards_purchases_while_it_installs_a_snapshot() {
    static NO_DELAY: AtomicU64 = AtomicU64::new(0);
    static IS_HELD_UP: AtomicBool = AtomicBool::new(false);
    static IS_INSTALLING: AtomicBool = AtomicBool::new(false);
    fn hold_up_install(to: &Path) {
        while to.ends_with("state.redb") && IS_HELD_UP.load(Ordering::Relaxed) {
            IS_INSTALLING.store(true, Ordering::Relaxed);
            std::thread::sleep(Duration::from_millis(10));
        }
    }
    let mut cluster = Cluster::start(3, |options| {
        options.disk = Arc::new(SlowDisk(system_disk(), &NO_DELAY, hold_up_install));
        options.retain_entries = 0;
    })
    .await;
    let leader = cluster.leader().await;
    let node = cluster.node(leader);
    open_sale(&node, 50).await;
    let behind = (leader + 1) % 3;
    leave_behind(&mut cluster, behind, &node).await;

    IS_HELD_UP.store(true, Ordering::Relaxed);
    cluster.restart(behind).await;
    eventually("the install has begun", || async {
        IS_INSTALLING.load(Ordering::Relaxed).then_some(())
    })
    .await;
    // A node forgets a leader that it has not heard from for two election timeouts.
    tokio::time::sleep(cluster.options(behind).election_max * 3).await;
    let reply = cluster.node(behind).propose(order(20)).await;
    IS_HELD_UP.store(false, Ordering::Relaxed);
    assert!(is_order(&reply), "{reply:?}");
    cluster.assert_equal_hashes().await;
}

/// Story: a snapshot that took longer to check than the leader waited was thrown away, and sent
/// again.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_snapshot_that_the_follower_is_slow_to_verify_is_installed_without_being_resent() {
    static DELAYS: [AtomicU64; 3] = [const { AtomicU64::new(0) }; 3];
    let mut cluster = Cluster::start(3, |options| {
        slow_down(options, &DELAYS);
        options.retain_entries = 0;
        options.chunk_timeout = Duration::from_millis(400);
    })
    .await;
    let leader = cluster.leader().await;
    open_sale(&cluster.node(leader), 50).await;
    let behind = (leader + 1) % 3;
    let node = cluster.node(leader);
    let last = leave_behind(&mut cluster, behind, &node).await;
    DELAYS[behind].store(700, Ordering::Relaxed);
    cluster.restart(behind).await;
    eventually("the snapshot is installed", || async {
        (revision(&cluster.node(behind)).get() >= last).then_some(())
    })
    .await;
    assert_eq!(metric(&node, "snapshots_sent_total"), 1);
    DELAYS[behind].store(0, Ordering::Relaxed);
    cluster.assert_equal_hashes().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_leader_with_a_slow_disk_transfers_leadership_to_another_node() {
    static DELAYS: [AtomicU64; 3] = [const { AtomicU64::new(0) }; 3];
    let cluster = Cluster::start(3, |options| slow_down(options, &DELAYS)).await;
    let slow = cluster.leader().await;
    let node = cluster.node(slow);
    open_sale(&node, 1_000_000).await;
    DELAYS[slow].store(100, Ordering::Relaxed);
    let buyers = AtomicU64::new(0);
    eventually("it reports its disk, and another node leads", || async {
        insist(&node, order(buyers.fetch_add(1, Ordering::Relaxed).into())).await;
        let report = node.poll_members().await.members.remove(slow).report?;
        (report.is_disk_slow && cluster.leader().await != slow).then_some(())
    })
    .await;
}
