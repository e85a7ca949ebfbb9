//! Power cuts during a repair, and recovery from a failed assertion in the domain rules.

use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::net::UnixStream;

use serde_json::{Value, json};

use crate::support::cluster::{Cluster, until};
use crate::support::http::Request;
use crate::support::process::ok;

/// Starts three nodes with these seeded bugs, and sells three units.
fn shop(bugs: &str) -> (Cluster, String) {
    let mut cluster = Cluster::repairing();
    for (at, node) in cluster.nodes.iter_mut().enumerate() {
        node.environment = vec![
            ("FIRSTCOME_FAULT_SOCKET", format!("{at}.sock")),
            ("FIRSTCOME_FAULT_BUG", bugs.to_owned()),
        ];
    }
    cluster.restart(&[0, 1, 2]);
    let sale = cluster.sale(20, "2026-01-01T00:00:00Z");
    cluster.sell(0, &sale, 3);
    (cluster, sale)
}

/// Sends a request to the control socket of the third node.
fn control(cluster: &Cluster, request: &Value) -> Option<Value> {
    let mut stream = UnixStream::connect(cluster.directory().join("2.sock")).ok()?;
    writeln!(stream, "{request}").ok()?;
    serde_json::from_str(&BufReader::new(stream).lines().next()?.ok()?).ok()
}

#[test]
fn a_repair_is_finished_after_a_power_cut_at_any_step() {
    /// A repair writes three records and moves three files.
    const STEPS: u64 = 6;
    let (mut cluster, sale) = shop("");
    let mut id = 3;
    for step in 0..=STEPS + 1 {
        // Without a majority, the repair waits until the failpoint is set.
        cluster.kill(&[1, 2]);
        cluster.allow_repair(2);
        std::fs::write(cluster.data(2).join("state.redb"), "damaged").unwrap();
        cluster.spawn(2);
        cluster.doctor_says(2, "once the other nodes have a majority");
        control(
            &cluster,
            &json!({"do": "failpoint", "name": "repair_step", "action": "sleep", "ms": 200}),
        )
        .unwrap();
        cluster.spawn(1);
        until("the step is reached", || {
            let fired =
                control(&cluster, &json!({"do": "status"}))?["fired"]["failpoints"]["repair_step"]
                    .as_u64();
            let has_identity = step <= STEPS || cluster.data(2).join("node.json").exists();
            (fired.unwrap_or(0) >= step.min(STEPS) && has_identity).then_some(())
        });
        cluster.kill(&[2]);
        cluster.spawn(2);
        let role;
        (id, role) = cluster.repaired(2, id);
        assert_eq!(
            (role.as_str(), &cluster.stock(2, &sale).body["held"]),
            ("voter", &json!(3)),
            "step {step}"
        );
        assert_eq!(std::fs::read(cluster.old_files(2)[0].join("state.redb")).unwrap(), b"damaged");
    }
}

/// This follows "Every node stops at the same entry" in docs/runbook/restart-loop.md.
#[test]
fn a_command_that_crashes_every_node_can_be_skipped_by_a_setting_without_losing_orders() {
    let (mut cluster, sale) = shop("rule_assertion_fails");
    let buyer = cluster.customers(1).remove(0);
    let body = json!({"lines": [{"sale_id": sale, "quantity": 7}]}).to_string();
    let fatal = Request::post("/v1/orders", &body).by(&buyer).key("seven");
    assert!(!fatal.send(cluster.api(0)).is_ok_and(|it| it.status < 500));
    let mut exits = [0; 3];
    until("every node has failed, and failed again", || {
        for (at, count) in exits.iter_mut().enumerate() {
            if let Some(code) = cluster.exit_code(at) {
                assert!(
                    code == 70 && cluster.log(at).contains("runbook/restart-loop"),
                    "{}",
                    cluster.log(at)
                );
                *count += 1;
                cluster.spawn(at);
            }
        }
        exits.iter().all(|count| *count >= 2).then_some(())
    });

    cluster.reap(&[0, 1, 2]);
    for node in &mut cluster.nodes {
        node.extra.push("--set=storage.skip_failed_commands=true".to_owned());
    }
    cluster.restart(&[0, 1, 2]);
    let refused =
        until("an answer", || fatal.send(cluster.api(1)).ok().filter(|it| it.status == 500));
    assert!(refused.text("detail").contains("ran into a bug"), "{}", refused.body);
    cluster.sell(1, &sale, 1);
    cluster.doctor_says(0, "alarm command_skipped");
    cluster.insist("backup save after.backup");
    ok(cluster.directory(), "backup verify after.backup --key-file master.key");

    // A node that rejoins without the seeded bug must not apply the entry that the other nodes
    // skipped, or its state would diverge.
    cluster.kill(&[2]);
    cluster.nodes[2].environment.pop();
    std::fs::write(cluster.data(2).join("state.redb"), "").unwrap();
    cluster.spawn(2);
    cluster.repaired(2, 3);
    assert_eq!(cluster.stock(2, &sale).body["held"], 4);
    assert!(cluster.hashes().windows(2).all(|it| it[0] == it[1]));
}
