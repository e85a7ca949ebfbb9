//! How often a command is encoded and decoded on its way through three nodes.

use futures_util::future::join_all;

use crate::cluster::{Cluster, is_order, metric, open_sale, order, revision};

const ORDERS: u128 = 30;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_is_encoded_once_and_decoded_once_on_each_node() {
    let cluster = Cluster::start(3, |_| ()).await;
    open_sale(&cluster.node(0), 100).await;
    let nodes = cluster.running();
    let read = async || {
        let mut read = Vec::new();
        for node in &nodes {
            node.linearize().await.expect("a leader");
            let encoded = metric(node, "commands_encoded_total");
            read.push((revision(node).get(), encoded, metric(node, "commands_decoded_total")));
        }
        read
    };
    let before = read().await;
    let replies = join_all((0..ORDERS).map(|n| {
        let node = &nodes[usize::try_from(n).expect("few") % 3];
        async move { node.propose(order(n)).await }
    }))
    .await;
    assert!(replies.iter().all(is_order), "{replies:?}");
    let after = read().await;
    let mut encoded = 0;
    let mut entries = 0;
    for (before, after) in before.iter().zip(&after) {
        // All new entries: the orders, and any tick or Raft-internal entry between them.
        entries = entries.max(after.0 - before.0);
        encoded += after.1 - before.1;
        let decoded = after.2 - before.2;
        assert!(decoded >= 30, "{decoded} decoded: not every command was counted");
        assert!(decoded <= after.0 - before.0, "{decoded} decoded of {before:?} to {after:?}");
    }
    assert!((30..=entries).contains(&encoded), "{encoded} encoded for {entries} entries");
}
