//! Tests a node behind nginx on the same machine, configured with only `proxy_pass`.

use serde_json::{Value, json};

use super::client::{Client, Stream};
use super::proxy::{Kind, Proxy};
use crate::support::cluster::{Cluster, one_unit, until};
use crate::support::process::{run, stdout};

/// Rate limits that are too slow to refill while the test runs.
const SETTINGS: &[&str] = &[
    "--set=limits.auth_ip=5/24h",
    "--set=limits.verification_ip=1/24h",
    "--set=limits.purchase_ip=1/24h",
    "--set=limits.purchase_account=2/24h",
    "--set=limits.public_read_ip=1/24h",
];
const PASSWORD: &str = "seven-lamps-in-spring";

/// Returns the output of `doctor` for a node.
pub(super) fn doctor(cluster: &Cluster, node: usize) -> String {
    let url = format!("http://{}", cluster.api(node));
    let printed = run(cluster.directory(), &["doctor", "--url", &url, "--token", &cluster.admin]);
    assert!(stdout(&printed).contains("advice"), "{printed:?}");
    stdout(&printed)
}

fn nginx(node: &str, more: &str) -> Proxy {
    let location = format!("location / {{ proxy_pass http://{node}; {more} }}");
    Proxy::start(Kind::Nginx, &format!("server {{ listen 127.0.0.1:8080; {location} }}"))
}

/// Returns a client that sends the headers of a browser on a page of `site`.
fn browser(address: &str, site: &str) -> Client {
    Client::of(address).with("sec-fetch-site: same-origin").with(&format!("origin: {site}"))
}

fn shows_stock(client: &Client) -> bool {
    let metrics = client.get("/metrics");
    metrics.body.contains("firstcome_sale_units{")
}

fn ask_for_mail(client: &Client, name: &str) -> u16 {
    let body = json!({ "email": format!("{name}@example.com") });
    client.post("/v1/auth/email-verifications", &body.to_string()).status
}

fn guess(client: &Client, name: &str) -> u16 {
    let body = json!({ "email": format!("{name}@example.com"), "password": "not-the-password" });
    client.post("/v1/auth/login", &body.to_string()).status
}

fn browsers_get_secure_cookies_and_keep_their_session(proxy: &Proxy, node: &str) {
    let fields = format!("email=root%40example.com&password={PASSWORD}");
    let login = browser(&proxy.address, "https://shop.example").form("/login", &fields);
    assert!(login.status == 303 && login.has_secure_cookies(), "{login:?}");
    // Session refreshes must work without an Origin header, which a browser omits for a typed URL.
    // They must not count as logins either, so the loop runs more often than the login limit
    // allows.
    let mut cookies = login;
    for _ in 0..6 {
        let refresh = cookies.headers("set-cookie").find(|it| it.starts_with("__Host-fc_rt="));
        let refresh = refresh.and_then(|it| it.split(';').next()).expect("a refresh token");
        cookies = Client::of(&proxy.address).with(&format!("cookie: {refresh}")).get("/account");
        assert!(cookies.status == 200 && cookies.has_secure_cookies(), "{cookies:?}");
    }
    let developer = browser(node, &format!("http://{node}")).form("/login", &fields);
    assert!(developer.header("set-cookie").is_some_and(|it| !it.contains("Secure")));
    let old =
        Client::of(&proxy.address).with("origin: https://shop.example").form("/logout", "a=b");
    assert!(old.status == 403 && old.body.contains("Host header"), "{old:?}");
}

fn strangers_are_limited_and_local_programs_are_not(proxy: &Proxy, node: &str, name: &str) {
    let stranger = Client::of(&proxy.address);
    let local = Client::of(node);
    let forger = |n| Client::of(&proxy.address).with(&format!("x-forwarded-for: 203.0.113.{n}"));
    assert_eq!(stranger.get("/metrics").status, 404);
    until("a local program sees the stock", || shows_stock(&local).then_some(()));
    assert_eq!(ask_for_mail(&stranger, &format!("{name}-a")), 202);
    assert_eq!(ask_for_mail(&forger(0), &format!("{name}-b")), 429);
    let guesses: Vec<_> = (0..3).map(|n| guess(&forger(n), &format!("{name}-{n}"))).collect();
    assert_eq!(guesses, [401, 401, 429]);
    assert_eq!(guess(&stranger, name), 429);
    assert_eq!((guess(&local, name), ask_for_mail(&local, &format!("{name}-c"))), (401, 202));
}

/// Story: every remote client looked like a program on the node's machine. Cookies lost `Secure`,
/// no rate limit applied, and `/metrics` showed hidden stock.
#[test]
fn cookies_stay_secure_and_rate_limits_apply_behind_a_proxy_that_sends_no_forwarding_headers() {
    let trusting = [SETTINGS, &["--set=limits.trusted_proxies=127.0.0.1"]].concat();
    let cluster = Cluster::start(&[(0, SETTINGS), (1, &trusting), (2, SETTINGS)]);
    let sale = cluster.sale(100, "2020-01-01T00:00:00Z");
    let buyers = cluster.customers(3);
    let root = json!({
        "email": "root@example.com", "password": PASSWORD, "name": "Root", "phone": "01012345678"
    });
    let own_server = Client::of(cluster.api(0)).by(&cluster.admin);
    assert_eq!(own_server.post("/v1/admin/bootstrap", &root.to_string()).status, 201);

    // Nodes 0 and 1 get HTTP/1.0, the default before nginx 1.29.7, and node 2 gets HTTP/1.1. Node 1
    // is configured to trust the proxy.
    let versions = ["1.0", "1.0", "1.1"].into_iter().enumerate();
    let proxies = versions.map(|(node, version)| {
        let more = format!("proxy_http_version {version}; proxy_set_header Connection close;");
        let proxy = nginx(cluster.api(node), &more);
        let address = cluster.api(node);
        assert!(!doctor(&cluster, node).contains("proxy"));
        browsers_get_secure_cookies_and_keep_their_session(&proxy, address);
        strangers_are_limited_and_local_programs_are_not(&proxy, address, cluster.name(node));
        assert!(doctor(&cluster, node).contains("sends no X-Forwarded-For"));
        proxy
    });
    let proxy = proxies.collect::<Vec<_>>().swap_remove(0);

    // The rate limit applies to each buyer, not to the sale as a whole.
    let order = |address: &str, buyer: usize, key: usize| {
        let client =
            Client::of(address).by(&buyers[buyer]).with(&format!("idempotency-key: {key}"));
        let reply = client.post("/v1/orders", &one_unit(&sale));
        serde_json::from_str::<Value>(&reply.body).expect("JSON")["code"] != "rate_limited"
    };
    assert_eq!([0, 1, 2].map(|key| order(&proxy.address, 0, key)), [true, true, false]);
    assert!(order(&proxy.address, 1, 0));
    assert!((0..3).all(|key| order(cluster.api(0), 2, key)), "the shop's own server");
    let events = format!("/v1/sales/{sale}/events");
    let watchers: Vec<_> = (0..21).map(|_| Stream::open(&proxy.address, &events, None)).collect();
    assert!(watchers.iter().all(Option::is_some), "more than the 20 of one address");
}

#[test]
fn proxy_detection_can_be_disabled_for_a_local_server_that_looks_like_a_proxy() {
    let cluster = Cluster::start(&[(1, &["--set=limits.detect_proxies=false"])]);
    let is_named = [0, 1].map(|node| {
        Client::of(cluster.api(node)).with("via: 1.1 shop").post("/v1/auth/login", "{}");
        doctor(&cluster, node).contains("sends no X-Forwarded-For")
    });
    assert_eq!(is_named, [true, false]);
}
