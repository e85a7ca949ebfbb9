//! Nodes of two releases in one cluster: `PLAIN_BINARY=PATH cargo test -p firstcome
//! --features next --test next`, where PATH is a binary that was built without the feature.
//!
//! This test and its own binary are built with the feature, so that binary simulates a later
//! release (`crates/domain/src/next`).

#[path = "../support/mod.rs"]
mod support;

use std::path::Path;

use serde_json::json;

use crate::support::cluster::{Cluster, one_unit, until};
use crate::support::http::{Request, Response};
use crate::support::process::{OWN, code, program, stderr, stdout};
use firstcome_domain::kernel::version::{Level, RELEASE};

const LONG_AGO: &str = "2026-01-01T00:00:00Z";

/// The indexes of the nodes that run this release. `NEXT` runs the next release.
const PLAIN: [usize; 2] = [1, 2];
const NEXT: usize = 0;

/// Returns the `--version` output of the binary at `path`.
fn version(path: &str) -> String {
    let asked = program(path, Path::new("."), &["--version"]).output();
    let asked = asked.unwrap_or_else(|error| panic!("{path}: {error}"));
    assert_eq!(code(&asked), 0, "{}", stderr(&asked));
    stdout(&asked)
}

/// The binary of this release.
fn plain() -> String {
    let path = std::env::var("PLAIN_BINARY").unwrap_or_else(|_| {
        panic!(
            "PLAIN_BINARY must be the path of a binary without the feature: \
             cargo build -p firstcome, and keep it where this build does not overwrite it"
        )
    });
    let path = std::fs::canonicalize(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
    let path = path.to_str().expect("a path in UTF-8").to_owned();
    let release = env!("CARGO_PKG_VERSION");
    assert!(version(&path).starts_with(&format!("firstcome {release} (")), "{}", version(&path));
    path
}

/// A cluster under test, and a sale in it.
struct Shop {
    cluster: Cluster,
    /// A body that orders one unit.
    order: String,
}

impl Shop {
    fn new(cluster: Cluster) -> Self {
        let order = one_unit(&cluster.sale(1_000, LONG_AGO));
        Self { cluster, order }
    }

    /// Retries a request, which has its own idempotency key, until the status is below 500.
    fn ask(&self, at: usize, request: Request<'_>) -> Response {
        until("a definite response", || {
            request.send(self.cluster.api(at)).ok().filter(|answer| answer.status < 500)
        })
    }

    /// Orders through each of these nodes, then retries and pays the order through another node.
    /// Returns the order ids.
    fn buy_through(&self, nodes: &[usize]) -> Vec<String> {
        let mut bought = Vec::new();
        for (at, customer) in nodes.iter().zip(self.cluster.customers(nodes.len())) {
            let key = "only-once";
            let buy = Request::post("/v1/orders", &self.order).by(&customer).key(key);
            let first = self.ask(*at, buy);
            assert_eq!(first.status, 201, "{first:?}");
            let other = nodes.iter().rev().find(|other| *other != at).expect("more than one");
            let again = self.ask(*other, buy);
            assert_eq!((again.status, &again.body), (201, &first.body), "a replay");
            let pay = format!("/v1/admin/orders/{}/settlements", first.text("id"));
            let pay = Request::post(&pay, r#"{"reference":"bank"}"#).by(&self.cluster.admin);
            let paid = self.ask(*other, pay.key(first.text("id")));
            assert_eq!((paid.status, paid.text("status")), (201, "paid"), "{paid:?}");
            bought.push(first.text("id").to_owned());
        }
        bought
    }

    /// Adds a note to an order, a command that only the next release has.
    fn note(&self, at: usize, order: &str) -> Response {
        let path = format!("/v1/admin/orders/{order}/notes");
        let body = json!({"text": "called"}).to_string();
        self.ask(at, Request::post(&path, &body).by(&self.cluster.admin))
    }

    /// Asserts that a request to add a note to `order` is refused before it reaches the Raft log,
    /// where it would stop the nodes of the older release.
    fn refuses_notes(&self, order: &str) {
        let refused = self.note(NEXT, order);
        assert_eq!((refused.status, refused.text("code")), (409, "feature_unavailable"));
        assert_eq!(
            (&refused.body["level"], &refused.body["early"]),
            (&json!(Level::KNOWN.0), &json!(true))
        );
        assert_eq!(self.note(PLAIN[0], order).text("code"), "not_found");
    }

    /// Makes a node the leader.
    fn lead(&self, at: usize) {
        let to = json!({"to": at + 1}).to_string();
        let ask = Request::post("/v1/cluster/leader-transfers", &to).by(&self.cluster.admin);
        until("the leadership is transferred", || {
            let asked = ask.send(self.cluster.api(at)).ok();
            let done = asked.is_some_and(|answer| answer.status < 300);
            (done && self.cluster.leader_seen_by(at) == Some(at)).then_some(())
        });
    }

    #[track_caller]
    fn agree(&self) {
        let hashes = self.cluster.hashes();
        assert!(hashes.iter().all(|hash| *hash == hashes[0]), "{hashes:?}");
    }

    /// Waits until a node has ended by itself; returns its exit code and the end of its log.
    fn ended(&mut self, at: usize) -> (Option<i32>, String) {
        let node = &mut self.cluster.nodes[at];
        let process = node.process.as_mut().expect("a running node");
        let status = until("the node ends", || process.0.try_wait().expect("a child"));
        node.process = None;
        let log = std::fs::read_to_string(&node.log).expect("a log");
        (status.code(), log)
    }
}

#[test]
fn the_version_flag_prints_the_release_number_of_the_next_build() {
    assert!(version(OWN).starts_with(&format!("firstcome {RELEASE} (")), "{}", version(OWN));
}

#[test]
fn a_new_cluster_of_the_next_release_supports_its_new_features_without_an_upgrade() {
    let shop = Shop::new(Cluster::start(&[]));
    assert_eq!(shop.note(1, &shop.buy_through(&[0, 1])[0]).status, 201);
}

#[test]
fn a_mixed_release_cluster_stays_consistent_and_old_nodes_exit_when_the_feature_level_is_raised() {
    let plain = plain();
    // The node with the next release bootstraps the cluster and is its first leader. It must keep
    // the feature level at the one that the other nodes support.
    let mut shop = Shop::new(Cluster::start_programs([OWN, &plain, &plain], &[]));
    let all = [PLAIN[0], PLAIN[1], NEXT];

    // Whichever release leads, all nodes reach the same decisions and the same state.
    for leader in [NEXT, PLAIN[0]] {
        shop.lead(leader);
        let bought = shop.buy_through(&all);
        shop.refuses_notes(&bought[0]);
        shop.agree();
    }
    // Nodes of both releases catch up after a crash, including a crash of the leader.
    shop.lead(NEXT);
    for killed in [NEXT, PLAIN[1]] {
        shop.cluster.kill(&[killed]);
        let left: Vec<usize> = all.into_iter().filter(|at| *at != killed).collect();
        shop.buy_through(&left);
        shop.cluster.restart(&[killed]);
        shop.agree();
    }
    let bought = shop.buy_through(&all);
    shop.agree();

    // Raising the feature level too early makes the nodes that do not support it exit.
    shop.lead(NEXT);
    let to = json!({"to": Level::KNOWN.0}).to_string();
    let raise = Request::post("/v1/cluster/feature-levels", &to).by(&shop.cluster.admin);
    // The response may be lost, because a majority of the nodes exits.
    drop(raise.send(shop.cluster.api(NEXT)));
    for at in PLAIN {
        let (code, log) = shop.ended(at);
        let last = log.lines().last().unwrap_or_default();
        assert_eq!(code, Some(76), "{last}");
        assert!(last.contains(RELEASE), "{last}");
        assert!(last.contains(concat!("release ", env!("CARGO_PKG_VERSION"))), "{last}");
        shop.cluster.nodes[at].program = OWN.to_owned();
    }
    // Once all nodes run the next release, they resume from the same log position.
    shop.cluster.restart(&PLAIN);
    for at in all {
        let noted = shop.note(at, &bought[0]);
        assert_eq!(
            (noted.status, noted.body["id"].as_str()),
            (201, Some(&*bought[0])),
            "{noted:?}"
        );
    }
    shop.buy_through(&all);
    shop.agree();
}

#[test]
fn an_upgrade_can_be_rolled_back_until_it_is_finalized() {
    let plain = plain();
    let mut shop = Shop::new(Cluster::start_programs([&plain; 3], &[]));
    let roll = |shop: &mut Shop, nodes: &[usize], release: &str| {
        for &at in nodes {
            shop.cluster.signal("TERM", &[at]);
            shop.buy_through(&[(at + 1) % 3, (at + 2) % 3]);
            assert_eq!(shop.ended(at).0, Some(0));
            release.clone_into(&mut shop.cluster.nodes[at].program);
            shop.cluster.restart(&[at]);
            shop.agree();
        }
    };
    let says = |shop: &Shop, command: &str, exit: i32, text: &str| {
        let url = format!("--url=http://{}", shop.cluster.api(0));
        let words: Vec<&str> = command.split(' ').chain([&*url, "--key-file=master.key"]).collect();
        until(text, || {
            let output = support::process::run(shop.cluster.directory(), &words);
            (code(&output) == exit && stdout(&output).contains(text)).then_some(())
        });
    };
    roll(&mut shop, &[0, 1], OWN);
    says(&shop, "upgrade finalize", 1, "blocked: n3 still runs");
    says(&shop, "doctor", 1, "version_skew");
    let finalize = Request::post("/v1/cluster/upgrade/finalizations", "{}").by(&shop.cluster.admin);
    assert_eq!(shop.ask(0, finalize).text("code"), "cluster_change_rejected");
    roll(&mut shop, &[2], OWN);
    says(
        &shop,
        "upgrade finalize --dry-run",
        0,
        &format!("feature level {}\nready", Level::NEWEST.0),
    );

    roll(&mut shop, &[0, 1, 2], &plain);
    roll(&mut shop, &[0, 1, 2], OWN);
    for _twice in 0..2 {
        says(
            &shop,
            "upgrade finalize",
            0,
            &format!("feature level {}\nnothing left", Level::KNOWN.0),
        );
    }
    assert_eq!(shop.note(1, &shop.buy_through(&[0, 1])[0]).status, 201);
    shop.agree();

    shop.cluster.kill(&[2]);
    shop.cluster.nodes[2].program = plain;
    shop.cluster.spawn(2);
    assert_eq!(shop.ended(2).0, Some(76));
}
