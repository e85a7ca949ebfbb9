//! Rolling restarts, and the status that a node reports to an operator.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

use serde_json::Value;

use crate::support::cluster::{Cluster, one_unit, until};
use crate::support::http::Request;
use crate::support::process::{code, firstcome, run, stderr, stdout};
use crate::support::serve::{SERVE, serving, terminate};

/// Buyers act like a load balancer that lags by one health check: a node gets an order if it was
/// ready at the previous check. Set `ROUNDS=20` for a long run.
#[test]
fn no_connection_fails_in_a_rolling_restart() {
    let grace: &[&str] = &["--set=node.stop_grace=5s"];
    let mut cluster = Cluster::start(&[(0, grace), (1, grace), (2, grace)]);
    let sale = cluster.sale(1_000_000, "2026-01-01T00:00:00Z");
    let order = one_unit(&sale);
    let directory = cluster.directory().to_owned();
    let [bought, retried, while_draining] = [const { AtomicU64::new(0) }; 3];
    let is_over = AtomicBool::new(false);
    let buy_at = |node: String| {
        let mint = ["token", "--role=customer", "--count=500", "--key-file=master.key"];
        while !is_over.load(Relaxed) {
            let mut is_ready = false;
            for token in
                stdout(&run(&directory, &mint)).lines().take_while(|_| !is_over.load(Relaxed))
            {
                let check = || Request::get("/readyz").send(&node).is_ok_and(|it| it.status == 200);
                until("the node is back", || (is_ready || check()).then_some(()));
                is_ready = check();
                let buy = Request::post("/v1/orders", &order).by(token).key("once");
                let status = until("a definite response", || {
                    let status = buy.send(&node).expect("the node still serves").status;
                    retried.fetch_add((status >= 500).into(), Relaxed);
                    (status < 500).then_some(status)
                });
                assert_eq!(status, 201);
                bought.fetch_add(1, Relaxed);
                while_draining.fetch_add((!is_ready).into(), Relaxed);
            }
        }
    };
    let rounds = std::env::var("ROUNDS").map_or(1, |rounds| rounds.parse().expect("a number"));
    std::thread::scope(|scope| {
        for node in (0..6).map(|at| cluster.api(at % 3).to_owned()) {
            scope.spawn(|| buy_at(node));
        }
        let restarts = scope.spawn(|| {
            for at in (0..3).cycle().take(3 * rounds) {
                let before = bought.load(Relaxed);
                until("the sale goes on", || (bought.load(Relaxed) > before + 20).then_some(()));
                assert_eq!(terminate(cluster.nodes[at].process.take().expect("it runs")), 0);
                cluster.restart(&[at]);
            }
        });
        let restarted = restarts.join();
        is_over.store(true, Relaxed);
        restarted.expect("every node came back");
    });
    assert!(while_draining.load(Relaxed) > 0, "no node failed /readyz before it closed its port");
    assert_eq!(cluster.stock(0, &sale).body["held"], bought.load(Relaxed));
    println!("{} restarts, {bought:?} purchases, {retried:?} retries after a 5xx", 3 * rounds);
}

#[test]
fn a_debug_dump_includes_diagnostic_data_but_no_secrets() {
    let here = tempfile::tempdir().expect("a directory");
    let serve = [SERVE, &["--set=log.slow_request=0s", "--set=log.level=debug"]].concat();
    let (_node, address, _log) = serving(firstcome(here.path(), &serve));
    let token = stdout(&run(here.path(), &["token", "--role=admin"])).trim().to_owned();
    Request::get("/v1/orders/canary").by(&token).send(&address).expect("a response");
    let output = run(here.path(), &["debug", "dump", "--url", &format!("http://{address}")]);
    assert_eq!(code(&output), 0, "{}", stderr(&output));
    let dump: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
    for (part, text) in [
        ("settings", "log.slow_request"),
        ("metrics", "firstcome_alarm"),
        ("log", "slow request"),
        ("log", "/v1/orders/{id}"),
    ] {
        assert!(dump[part].to_string().contains(text), "{text} in {}", dump[part]);
    }
    let keys = std::fs::read_to_string(here.path().join("data/master.key")).expect("the key");
    let key = keys.lines().find_map(|line| line.strip_prefix("1:")).expect("version 1");
    for secret in [key, &token, "canary"] {
        assert!(!stdout(&output).contains(secret), "{secret}");
    }
}

#[test]
fn cluster_leave_and_join_are_refused_if_the_target_node_is_ambiguous_or_missing() {
    let here = tempfile::tempdir().expect("a directory");
    for (command, why) in [
        ("cluster leave --token t --url http://127.0.0.1:1,http://127.0.0.1:2", "several nodes"),
        ("cluster join --peer 127.0.0.1:1", "--config FILE --node NAME"),
    ] {
        let output = run(here.path(), &command.split(' ').collect::<Vec<_>>());
        assert!(code(&output) == 64 && stderr(&output).contains(why), "{}", stderr(&output));
    }
}
