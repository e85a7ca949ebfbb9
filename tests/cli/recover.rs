//! Recovery when the operator makes a mistake or old nodes return. The runbook tests cover the
//! normal case.

use crate::support::cluster::{Cluster, one_unit, until};
use crate::support::http::Request;
use crate::support::process::{code, run, stderr, stdout};

/// Runs `recover` for n1, and checks its exit code and output.
#[track_caller]
fn recover(cluster: &Cluster, verb: &[&str], exit: i32, says: &str) {
    let arguments = [&["recover"], verb, &["--config=cluster.toml", "--node=n1"]].concat();
    let output = run(cluster.directory(), &arguments);
    let shown = stdout(&output) + &stderr(&output);
    assert_eq!((code(&output), shown.contains(says)), (exit, true), "{shown}");
}

/// Starts a node that must exit with 76, and returns its log.
fn refuses_to_run(cluster: &mut Cluster, at: usize) -> String {
    cluster.spawn(at);
    let mut process = cluster.nodes[at].process.take().expect("a process");
    let ended = until("the node exits", || process.0.try_wait().expect("its status"));
    assert_eq!(ended.code(), Some(76));
    std::fs::read_to_string(&cluster.nodes[at].log).expect("its log")
}

#[test]
fn recovering_a_cluster_from_one_surviving_node_keeps_the_latest_writes_of_that_node() {
    let mut cluster = Cluster::start(&[(0, &["--set=storage.checkpoint_interval=1h"])]);
    let sale = cluster.sale(10, "2026-01-01T00:00:00Z");
    let body = one_unit(&sale);
    for buyer in cluster.customers(3) {
        let ask = Request::post("/v1/orders", &body).by(&buyer).key("once");
        until("it is sold", || ask.send(cluster.api(0)).ok().filter(|it| it.status == 201));
    }
    recover(&cluster, &["plan"], 75, "stop the node first");
    // With n3 down, every acknowledged write must be on n1's disk.
    cluster.kill(&[2]);
    let cup = serde_json::json!({
        "name": "Cup", "no_shipping": true, "stock": 5,
        "price": {"amount": 9000, "currency": "KRW"},
    });
    cluster.create("/v1/admin/products", "cup", &cup);
    cluster.kill(&[0]);
    recover(&cluster, &["apply", "--yes"], 1, "n2 still answers");
    cluster.kill(&[1]);
    run(cluster.directory(), &["recover", "plan", "--data-dir=data/n2", "--save=n2.json"]);
    recover(&cluster, &["apply", "n2.json", "--yes"], 1, "start them, and nothing is lost");
    recover(&cluster, &["apply"], 1, "not confirmed");
    recover(&cluster, &["apply", "--dry-run"], 0, "given up:     n2, n3");

    // Simulates a power failure right after the first step of the recovery.
    let node_json = cluster.directory().join("data/n1/node.json");
    let identity = std::fs::read_to_string(&node_json).expect("its identity");
    std::fs::write(&node_json, identity.replace("active", "recovering")).expect("its identity");
    assert!(refuses_to_run(&mut cluster, 0).contains("run it again"));
    recover(&cluster, &["apply", "--yes"], 0, "n1 is now the only member");
    recover(&cluster, &["apply", "--yes"], 1, "nothing is lost");

    cluster.restart(&[0]);
    assert!(refuses_to_run(&mut cluster, 1).contains("recovered on n1 without this node"));
    assert_eq!(cluster.stock(0, &sale).body["held"], 3);
}
