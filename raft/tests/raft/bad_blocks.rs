//! I/O errors on a node that may repair itself.

#![expect(clippy::unwrap_used, reason = "a failed step fails the test")]

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use firstcome_raft::Activity;
use firstcome_sim_disk::SimDisk;

use crate::cluster::{Cluster, DEADLINE, balances, eventually, insist, open_sale, order};

/// The disk of the third node.
static DISK: LazyLock<SimDisk> = LazyLock::new(|| SimDisk::new().running());

/// Waits until the third node fails with an I/O error, starts it again, and returns whether it has
/// decided to repair itself.
async fn restart_after_io_error(cluster: &mut Cluster) -> bool {
    let node = cluster.nodes[2].take().unwrap();
    let (code, why) = tokio::time::timeout(DEADLINE, node.failed()).await.expect("it fails");
    assert_eq!(code, 74, "{why}");
    let repairs = node.prepare_repair().await;
    node.shutdown().await;
    drop(node);
    cluster.restart(2).await;
    repairs
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_persistent_read_error_triggers_a_repair_but_a_transient_one_does_not() {
    let mut cluster = Cluster::start(3, |options| {
        (options.repair, options.scrub_every) = (true, Duration::from_secs(1));
        if options.name == "n3" {
            options.disk = Arc::new(DISK.clone());
        }
    })
    .await;
    open_sale(&cluster.node(0), 5).await;
    insist(&cluster.node(0), order(1)).await;
    cluster.assert_equal_hashes().await;
    let state = cluster.data_dir(2).join("state.redb");

    DISK.fail_reads(&state, 4096..u64::MAX).unwrap();
    tokio::time::timeout(DEADLINE, cluster.node(2).failed()).await.expect("it fails");
    DISK.fail_reads(&state, 0..0).unwrap();
    assert!(!restart_after_io_error(&mut cluster).await);
    assert_eq!(cluster.node(2).id(), 3);

    DISK.fail_reads(&state, 4096..u64::MAX).unwrap();
    assert!(restart_after_io_error(&mut cluster).await);
    assert_eq!(cluster.node(2).id(), 4);
    eventually("it can sell", || async { cluster.node(2).may(Activity::Serve).then_some(()) })
        .await;
    insist(&cluster.node(2), order(2)).await;
    cluster.assert_equal_hashes().await;
    assert_eq!(balances(&cluster.node(2)).held, 2);
}
