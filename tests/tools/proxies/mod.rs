//! nginx, Caddy and HAProxy in front of real nodes, with the files of `deploy/`.

mod bare;
mod client;
mod init;
mod proxy;
mod retries;
mod slow;

use std::thread::scope;
use std::time::{Duration, Instant};

use serde_json::json;

use self::client::{Client, Stream};
use self::proxy::{Kind, Proxy};
use crate::support::cluster::{Cluster, one_unit, until};
use crate::support::process::{code, run, stderr};

const SETTINGS: &[&str] = &[
    "--set=limits.trusted_proxies=127.0.0.1",
    "--set=limits.verification_ip=1/1h",
    "--set=limits.admin_account=off",
];
/// A path that any node serves locally. The response names the node.
const WHO: &str = "/v1/cluster?consistency=local";

/// Runs a check on all proxies at the same time.
fn with_each<T: Send>(proxies: &[Proxy], check: impl Fn(usize, &Proxy) -> T + Sync) -> Vec<T> {
    scope(|threads| {
        let check = &check;
        let spawn = |(at, proxy): (usize, _)| {
            let named = std::thread::Builder::new().name(format!("{:?}", proxies[at].kind));
            named.spawn_scoped(threads, move || check(at, proxy)).expect("a thread")
        };
        let running: Vec<_> = proxies.iter().enumerate().map(spawn).collect();
        running.into_iter().map(|thread| thread.join().expect("the check passes")).collect()
    })
}

/// Sends a read through the proxy, and returns the name of the node that served it, if any.
fn served_by(cluster: &Cluster, proxy: &Proxy) -> Option<String> {
    let reply = Client::of(&proxy.address).by(&cluster.admin).get(WHO);
    reply.header("x-served-by").filter(|_| reply.status == 200).map(str::to_owned)
}

/// Waits until six reads in a row are answered by other nodes than this one.
fn until_avoided(cluster: &Cluster, proxy: &Proxy, node: usize) {
    let is_other = |_| served_by(cluster, proxy).is_some_and(|name| name != cluster.name(node));
    until("other nodes answer", || (0..6).all(is_other).then_some(()));
}

/// Opens staff event streams through the proxy until one reaches `node`, and returns that stream.
fn stream_from(cluster: &Cluster, proxy: &Proxy, node: usize) -> Stream {
    until("a stream reaches that node", || {
        let stream = Stream::open(&proxy.address, "/v1/admin/events", Some(&cluster.admin))?;
        (stream.head.header("x-served-by") == Some(cluster.name(node))).then_some(stream)
    })
}

/// Orders one unit, and repeats the request as a client should.
fn buy(proxy: &Proxy, buyer: &str, key: &str, sale: &str) {
    let client = Client::of(&proxy.address).by(buyer).with(&format!("idempotency-key: {key}"));
    let reply = until("the order is answered", || {
        Some(client.post("/v1/orders", &one_unit(sale)))
            .filter(|it| (200..500).contains(&it.status))
    });
    assert_eq!(reply.status, 201, "{reply:?}");
}

/// Asserts that the rate limit uses the client's real address, not a forged `X-Forwarded-For`. Each
/// of the three nodes allows one mail per address, so one of four requests must be refused.
fn clients_are_told_apart_and_cannot_forge_their_address(at: usize, proxy: &Proxy) {
    let ask = |from: &str, attempt: usize| {
        let body = json!({ "email": format!("{from}-{attempt}@example.com") }).to_string();
        let forged = format!("x-forwarded-for: 203.0.{at}.{attempt}");
        let client = Client::of(&proxy.address).from(from).with(&forged);
        client.post("/v1/auth/email-verifications", &body).status
    };
    let statuses: Vec<_> = (0..4).map(|attempt| ask(&format!("127.0.{at}.2"), attempt)).collect();
    assert!(statuses[0] == 202 && statuses.contains(&429), "{statuses:?}");
    assert_eq!(ask(&format!("127.0.{at}.3"), 0), 202, "another client");
}

fn forms_files_and_metrics_are_handled(cluster: &Cluster, proxy: &Proxy) {
    let client = || Client::of(&proxy.address);
    // Without Sec-Fetch-Site, the node compares Origin with Host, port included.
    let form = client().with("host: shop.example:8443").with("origin: https://shop.example:8443");
    let reply = form.form("/logout", "a=b");
    assert!(reply.status == 303 && reply.has_secure_cookies(), "{reply:?}");
    let upload = client().by(&cluster.admin).file("/v1/admin/imports/products", 2 << 20);
    assert!(upload.header("request-id").is_some() && upload.status != 413, "{upload:?}");
    assert_eq!(client().get("/metrics").status, 404);
}

/// Asserts that the proxy passes on a node's own error responses while the cluster has no leader.
///
/// Story: with no node ready, Caddy sent an empty 503, and HAProxy a page of its own.
fn a_node_without_a_leader_answers(proxy: &Proxy) {
    let client = || Client::of(&proxy.address);
    // Wait longer than any health check takes, so that the proxy has noticed the failure.
    let mut since = Instant::now();
    until("a node keeps saying that it is not ready", || {
        let reply = client().get("/readyz");
        assert!(!reply.body.is_empty(), "{reply:?}");
        if !reply.body.contains("not_ready") {
            since = Instant::now();
        }
        (since.elapsed() > Duration::from_secs(4)).then_some(())
    });
    let page = client().with("accept: text/html").get("/sales/sal_00000000000000000000000001");
    assert!(page.status == 503 && page.body.contains("tries again by itself"), "{page:?}");
    let write = client().post("/v1/auth/sign-in-codes", r#"{"email":"ann@example.com"}"#);
    assert!(write.status >= 500 && write.body.contains(r#""executed""#), "{write:?}");
}

/// Story: HAProxy kept its connections to a hung node, and reads on them took 75 s.
#[test]
fn the_shipped_proxy_configurations_keep_the_shop_available_when_a_node_fails() {
    let mut cluster = Cluster::start(&[(0, SETTINGS), (1, SETTINGS), (2, SETTINGS)]);
    let sale = cluster.sale(100, "2020-01-01T00:00:00Z");
    let buyers = cluster.customers(9);
    let nodes = [0, 1, 2].map(|at| cluster.api(at));
    let proxies = Kind::ALL.map(|kind| Proxy::start(kind, &kind.shipped(nodes)));
    let victim = (cluster.leader() + 1) % 3;

    let streams = with_each(&proxies, |at, proxy| {
        let mut stream = stream_from(&cluster, proxy, victim);
        clients_are_told_apart_and_cannot_forge_their_address(at, proxy);
        forms_files_and_metrics_are_handled(&cluster, proxy);
        buy(proxy, &buyers[at], "first", &sale);
        stream.expect("event: order.created");
        stream
    });
    for node in 0..3 {
        let advice = bare::doctor(&cluster, node);
        assert!(!advice.contains("proxy"), "{advice}");
    }

    // A node that is not ready gets no new requests, and ends its streams so that their clients move.
    let maintain = |verb| {
        let url = format!("http://{}", cluster.api(victim));
        let line = ["node", verb, cluster.name(victim), "--url", &url, "--token", &cluster.admin];
        let done = run(cluster.directory(), &line);
        assert_eq!(code(&done), 0, "{}", stderr(&done));
    };
    maintain("drain");
    for proxy in proxies.iter().filter(|proxy| proxy.kind != Kind::Nginx) {
        until_avoided(&cluster, proxy, victim);
    }
    for stream in streams {
        stream.expect_end();
    }
    maintain("undrain");

    // Every request and stream at a hung node ends, and the others take over.
    let streams = with_each(&proxies, |_, proxy| {
        let stream = stream_from(&cluster, proxy, victim);
        // The proxy keeps idle connections to that node too.
        (0..6).for_each(|_| drop(served_by(&cluster, proxy)));
        stream
    });
    cluster.signal("STOP", &[victim]);
    with_each(&proxies, |at, proxy| {
        scope(|threads| {
            threads.spawn(|| streams[at].expect_end());
            for _ in 0..6 {
                threads.spawn(|| {
                    let read = Client::of(&proxy.address).get("/v1/time");
                    assert!(!read.has_timed_out, "{:?}: a read hangs", proxy.kind);
                });
            }
            buy(proxy, &buyers[3 + at], "hung", &sale);
        });
    });
    cluster.signal("CONT", &[victim]);
    with_each(&proxies, |_, proxy| drop(stream_from(&cluster, proxy, victim)));

    // A request that a dead node refuses goes to another node, without a retry by the client.
    cluster.kill(&[victim]);
    with_each(&proxies, |at, proxy| {
        for _ in 0..6 {
            assert!(served_by(&cluster, proxy).is_some(), "a read fails");
        }
        buy(proxy, &buyers[6 + at], "dead", &sale);
    });
    let available = || cluster.stock((victim + 1) % 3, &sale).body["available"].as_u64();
    assert_eq!(until("the stock is read", available), 91, "each order counts once");

    cluster.kill(&[(victim + 1) % 3]);
    with_each(&proxies, |_, proxy| a_node_without_a_leader_answers(proxy));
}
