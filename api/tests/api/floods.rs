//! One client floods each public route and page in turn, and leaves the responses unread. Another buyer
//! must not notice. The routes come from the OpenAPI document and the pages from their router, so new
//! ones are covered too.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use firstcome_api::{ApiOptions, RateLimits};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};
use tokio::task::JoinSet;

use crate::images::png;
use crate::site::{Site, poll_pause};

/// The node's connection limit. It is below the per-IP limit, `admission.connections_ip`.
const CONNECTIONS: usize = 32;
/// How many requests each flooding connection pipelines.
const PIPELINED: usize = 8;

struct Shop {
    site: Site,
    sale: Value,
    picture: Value,
}

impl Shop {
    async fn start() -> Self {
        // One IP address makes all the purchases in this test, so turn off the per-IP purchase
        // limit.
        let limits = RateLimits {
            loopback: true,
            purchase_ip: None,
            admin_account: None,
            ..RateLimits::default()
        };
        let options = ApiOptions { max_connections: CONNECTIONS, limits, ..ApiOptions::default() };
        let site = Site::start_with(options).await;
        let upload = site.post("/v1/admin/images").token(&site.operator());
        let picture = upload.raw("image/png", png(1, 200_000)).send().await.is(201);
        let more = json!({ "images": [{ "id": picture["id"] }] });
        let product = site.product_of("Lamp", 1000, &more).await;
        let sale = site.sale_of(&product, json!({ "units": 1000 })).await;
        Self { site, sale, picture }
    }

    /// Returns the method and path of every operation that needs no token, of every top-level page
    /// folder, and of some static files and other paths.
    async fn public_requests(&self) -> BTreeSet<(String, String)> {
        let id_of = |folder: &str| match folder {
            "images" => self.picture["id"].as_str().unwrap(),
            "products" => self.sale["product_id"].as_str().unwrap(),
            _ => self.sale["id"].as_str().unwrap(),
        };
        let mut all = BTreeSet::new();
        let document = self.site.get("/openapi.json").send().await.json();
        for (path, item) in document["paths"].as_object().unwrap() {
            let mut parts: Vec<_> = path.split('/').collect();
            for at in (1..parts.len()).rev() {
                if parts[at].starts_with('{') {
                    parts[at] = id_of(parts[at - 1]);
                }
            }
            for (method, operation) in item.as_object().unwrap() {
                let schemes = operation["security"].as_array();
                if schemes.is_none_or(|all| all.is_empty() || all.contains(&json!({}))) {
                    all.insert((method.to_uppercase(), parts.join("/")));
                }
            }
        }
        assert!(all.len() > 25 && all.iter().any(|it| it.1 == "/v1/products"), "{all:?}");
        let pages = firstcome_web::folders().map(|it| format!("/{it}"));
        let objects = ["sales", "products"].map(|it| format!("/{it}/{}", id_of(it)));
        let others = ["/", "/favicon.ico", "/docs/swagger-ui-bundle.js", "/no/such/page", "/v1/me"];
        let manual = ["/manual/reference/errors", "/manual/pictures/sale.png"];
        let paths = pages.chain(objects).chain(others.into_iter().chain(manual).map(str::to_owned));
        all.extend(paths.map(|path| ("GET".to_owned(), path)));
        all.extend(
            [("HEAD", "/openapi.json"), ("POST", "/orders")].map(|(a, b)| (a.into(), b.into())),
        );
        all
    }

    async fn connect_from(&self, address: Ipv4Addr) -> TcpStream {
        let socket = TcpSocket::new_v4().unwrap();
        socket.set_recv_buffer_size(4096).unwrap();
        socket.bind((address, 0).into()).unwrap();
        socket.connect(self.site.address().parse().unwrap()).await.unwrap()
    }

    async fn serves_buyer(&self, number: u128, beside: &str) {
        let site = &self.site;
        let page = site.get(&format!("/sales/{}", self.sale["id"].as_str().unwrap()));
        let picture = site.get(self.picture["url"].as_str().unwrap());
        let order = site.order(number, "key", &self.sale, 1);
        for (ask, status) in
            [(page, 200), (picture, 200), (site.get("/v1/products"), 200), (order, 201)]
        {
            let reply = tokio::time::timeout(Duration::from_secs(30), ask.send()).await;
            assert_eq!(reply.expect(beside).status, status, "beside {beside}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn flooding_any_public_route_from_one_client_does_not_block_another_buyer() {
    let shop = Shop::start().await;
    for (number, (method, path)) in (1_u8..).zip(shop.public_requests().await) {
        let request = format!(
            "{method} {path} HTTP/1.1\r\nhost: x\r\naccept: text/html\r\naccept-encoding: gzip\r\n\
             content-length: 0\r\n\r\n"
        );
        // A new address each time, because the last one has used up its rate limits.
        let address = Ipv4Addr::new(127, 0, 1, number);
        let mut flood = JoinSet::new();
        for connection in 0..CONNECTIONS + 8 {
            let mut stream = shop.connect_from(address).await;
            let request = request.clone();
            let is_read = connection % 8 == 0;
            // The node may close any of these connections.
            stream.write_all(request.repeat(PIPELINED).as_bytes()).await.ok();
            flood.spawn(async move {
                let mut part = vec![0; 1 << 16];
                while is_read && stream.read(&mut part).await.is_ok_and(|count| count > 0) {
                    stream.write_all(request.as_bytes()).await.ok();
                }
                std::future::pending::<()>().await;
            });
        }
        shop.serves_buyer(number.into(), &format!("{method} {path}")).await;
        flood.shutdown().await;
        crate::support::shop::eventually(async || {
            let open = shop.site.metric("connections").await;
            if open <= 2 {
                Ok(())
            } else {
                Err(format!("{open} connections after {method} {path}"))
            }
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_full_node_closes_connections_that_read_nothing() {
    let shop = Shop::start().await;
    let mut unread = Vec::new();
    let request =
        format!("GET {} HTTP/1.1\r\nhost: x\r\n\r\n", shop.picture["url"].as_str().unwrap());
    // One address cannot fill the node, so a second one takes the rest.
    for number in 0..CONNECTIONS {
        let mut stream =
            shop.connect_from(Ipv4Addr::new(127, 0, 1, if number < 24 { 1 } else { 2 })).await;
        stream.write_all(request.repeat(PIPELINED).as_bytes()).await.unwrap();
        unread.push(stream);
    }
    crate::support::shop::eventually(async || {
        let closed = shop.site.metric("connections_stalled_closed_total").await;
        if closed > 0 { Ok(()) } else { Err("no stalled connection was closed".to_owned()) }
    })
    .await;
    shop.serves_buyer(1, "unread pictures").await;
}

#[tokio::test]
async fn a_node_that_is_low_on_connections_disconnects_pollers_with_growing_retry_delays() {
    let site = Site::start_with(ApiOptions { max_connections: 20, ..ApiOptions::default() }).await;
    let sale = site.sale(1, 1).await;
    let path = format!("/v1/sales/{}/line?consistency=local", sale["id"].as_str().unwrap());
    let poll = async |more: &str| {
        let mut stream = TcpStream::connect(site.address()).await.unwrap();
        let request = format!("GET {path} HTTP/1.1\r\nhost: x\r\n{more}\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut response = vec![0; 8192];
        let count = stream.read(&mut response).await.unwrap();
        let reply = crate::site::parse(&response[..count]);
        let seconds: u32 = reply.header("x-poll-interval").unwrap().parse().unwrap();
        (seconds, (reply.header("connection") != Some("close")).then_some(stream))
    };
    let mut kept = Vec::new();
    let mut waits = Vec::new();
    while waits.len() < 50 {
        match poll("").await {
            (_, Some(stream)) => kept.push(stream),
            (seconds, None) => waits.push(seconds),
        }
        // Wait until the node's connection count no longer includes the connections that it closed.
        let open = async || site.metric("connections").await;
        while open().await > kept.len() as u64 + 1 {
            poll_pause().await;
        }
    }
    assert!((17..=18).contains(&kept.len()), "{}", kept.len());
    assert!(waits[0] <= 15 && waits[10] > 45 && waits[49] == 600, "{waits:?}");
    let (seconds, stream) = poll("x-forwarded-for: 192.0.2.1\r\n").await;
    assert!(seconds <= 45 && stream.is_some(), "a proxy keeps its connection");
    site.order(1, "key", &sale, 1).send().await.is(201);
}

/// Story: one connection that flooded `/livez` made the node shed everyone else's image requests.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flood_of_requests_from_one_client_does_not_trigger_load_shedding() {
    for (path, loopback, is_shed) in
        [("/livez", true, false), ("/v1/time", true, false), ("/livez", false, true)]
    {
        let limits = RateLimits { loopback, public_read_ip: None, ..RateLimits::default() };
        let options = ApiOptions { limits, ..ApiOptions::default() };
        let shedder = options.shedder.clone();
        let site = Site::start_with(options).await;
        let request =
            |last| format!("GET {path} HTTP/1.1\r\nhost: x\r\nconnection: {last}\r\n\r\n");
        let began = std::time::Instant::now();
        site.exchange((request("keep-alive").repeat(150) + &request("close")).as_bytes()).await;
        // Report a timer lag of one second. At that lag, shedding starts only if the shedder has
        // counted more than 100 requests. On a slow machine it counts more of the flood, so a slow
        // run is inconclusive.
        shedder.measured(Duration::from_secs(1));
        let is_conclusive = is_shed || began.elapsed() < Duration::from_millis(900);
        assert!((shedder.load() > 0) == is_shed || !is_conclusive, "{path}, limited: {loopback}");
    }
}
