//! A membership change takes effect once per idempotency key, even if the retry goes to another
//! node.

use serde_json::json;

use crate::support::cluster::{Cluster, until};
use crate::support::http::Request;

/// Sends a request to the first node until it succeeds, and checks that the node `other` replays the response.
fn send_twice(cluster: &Cluster, other: usize, request: Request<'_>) {
    let request = request.by(&cluster.admin).key("twice");
    let first = until("the change is accepted", || {
        request.send(cluster.api(0)).ok().filter(|it| it.status < 300)
    });
    let second = until("the retry is answered", || {
        request.send(cluster.api(other)).ok().filter(|it| it.status < 500)
    });
    assert_eq!((second.status, &second.body), (first.status, &first.body));
    assert_eq!(second.header("idempotency-replayed"), Some("true"), "{second:?}");
}

#[test]
fn a_membership_change_retried_on_another_node_with_the_same_key_gets_the_first_response() {
    let mut cluster = Cluster::start(&[]);
    let mut third = json!({ "api": cluster.api(2), "peer": cluster.nodes[2].peer });
    for request in [
        Request::post("/v1/cluster/leader-transfers", r#"{"to": 1}"#),
        Request::post("/v1/cluster/members/3/drain", "{}"),
        Request::delete("/v1/cluster/members/3/drain"),
        Request::post("/v1/cluster/members/3/demotions", "{}"),
        Request::post("/v1/cluster/members/3/addresses", &third.to_string()),
    ] {
        send_twice(&cluster, 1, request);
    }
    cluster.kill(&[2]);
    send_twice(&cluster, 1, Request::delete("/v1/cluster/members/3"));

    std::fs::remove_dir_all(cluster.directory().join("data/n3")).expect("its data");
    cluster.nodes[2].forms_cluster = false;
    cluster.spawn(2);
    until("the empty node listens", || Request::get("/readyz").send(cluster.api(2)).ok());
    third["name"] = "n3".into();
    send_twice(&cluster, 1, Request::post("/v1/cluster/members", &third.to_string()));
    send_twice(&cluster, 2, Request::post("/v1/cluster/members/2/replacements", r#"{"with": 4}"#));
}
