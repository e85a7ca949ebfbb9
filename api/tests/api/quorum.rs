//! Without a quorum, writes fail fast with an accurate `executed` field, and local reads still
//! work.

use std::net::TcpListener;
use std::time::{Duration, Instant};

use firstcome_api::ApiOptions;
use firstcome_raft::{Node, Options, Peer};
use firstcome_secrets::keys::MasterKey;
use firstcome_services::application::Shop;
use serde_json::json;

use crate::site::{Site, poll_pause};

fn free_address() -> String {
    TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string()
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_quorum_writes_get_503_but_local_reads_succeed() {
    let dir = tempfile::tempdir().unwrap();
    let peers: Vec<Peer> = ["n1", "n2"]
        .into_iter()
        .map(|name| Peer { name: name.to_owned(), api: free_address(), peer: free_address() })
        .collect();
    let master = MasterKey::generate().unwrap();
    let keys = master.peer_keys();
    let start = |at: usize| {
        let me = peers[at].clone();
        let mut options = Options::new(&me.name, dir.path().join(&me.name));
        options.peer_listen = Some(me.peer.parse().unwrap());
        options.peer_keys = keys.clone();
        options.api = me.api;
        options.peer = me.peer;
        options.peers.clone_from(&peers);
        options.bootstrap = true;
        Node::start(options, Shop)
    };
    let (one, two) = tokio::join!(start(0), start(1));
    let one = one.unwrap();
    let two = two.unwrap();
    let site = Site::serving_with(one.clone(), &master, dir, ApiOptions::default()).await;
    site.led().await;
    let sale = site.sale(5, 5).await;
    let strict = ApiOptions { production: true, ..ApiOptions::default() };
    let strict = Site::serving_with(one, &master, tempfile::tempdir().unwrap(), strict).await;
    let by_master_key = |path| strict.get(path).token(&strict.admin()).send();
    by_master_key("/v1/cluster/diagnosis").await.is(200);
    for path in ["/v1/cluster/members", "/v1/cluster/backup", "/v1/cluster/dump"] {
        by_master_key(path).await.is_problem(401, "token_invalid");
    }
    two.shutdown().await;
    // The first failure may have to wait for the timeout of an in-flight commit.
    let lost = tokio::time::timeout(Duration::from_secs(30), async {
        while site.node.linearize().await.is_ok() {
            poll_pause().await;
        }
    });
    lost.await.expect("the majority is gone");
    let since = Instant::now();
    let reply = site.order(1, "k", &sale, 1).send().await;
    let json = reply.json();
    assert!(since.elapsed() < Duration::from_secs(5), "{:?}", since.elapsed());
    if reply.status == 503 {
        reply.is_problem(503, "no_quorum");
        assert_eq!(json["executed"], "no");
        assert!(reply.header("retry-after").is_some());
    } else {
        reply.is_problem(504, "outcome_unknown");
        assert_eq!(json["executed"], "maybe");
    }
    site.get("/v1/orders").token(&site.customer(1)).send().await.is_problem(503, "no_quorum");
    let local = site.get("/v1/sales").send().await.is(200);
    assert_eq!(local["data"][0]["id"], sale["id"]);
    let cluster = site.get("/v1/cluster?consistency=local").token(&site.operator());
    let cluster = cluster.send().await.is(200);
    assert_eq!(cluster["can_lose"], json!(0));
    site.get("/livez").send().await.is(200);

    // Nobody can log in now, so the master key may look at the cluster even in production.
    let noticed = tokio::time::timeout(Duration::from_secs(30), async {
        while by_master_key("/v1/cluster/diagnosis").await.status != 200 {}
    });
    noticed.await.expect("a diagnosis");
    assert_eq!(by_master_key("/v1/cluster/backup").await.status, 200);
    by_master_key("/v1/admin/keys?consistency=local").await.is(200);
    by_master_key("/v1/admin/users?consistency=local").await.is_problem(401, "token_invalid");
    let by_operator = strict.get("/v1/cluster/dump").token(&strict.operator());
    by_operator.send().await.is_problem(403, "permission_denied");
}
