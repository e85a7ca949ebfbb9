//! Webhooks against a real receiver on loopback, which answers, fails, hangs and comes back.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use firstcome_api::ApiOptions;
use firstcome_raft::{Node, Options, StartError};
use firstcome_secrets::keys::MasterKey;
use firstcome_services::application::Shop;
use firstcome_services::webhook::WebhookSender;
use firstcome_storage::Error;
use hmac::{Hmac, KeyInit as _, Mac as _};
use parking_lot::Mutex;
use serde_json::{Value, json};
use sha2::Sha256;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

use crate::site::{Reply, Site, poll_pause, written};

const HOOKS: &str = "/v1/admin/webhooks";
const PATIENCE: Duration = Duration::from_secs(30);

/// A request that the receiver got.
#[derive(Clone, Debug)]
pub(crate) struct Got {
    headers: HashMap<String, String>,
    body: String,
}

impl Got {
    fn id(&self) -> &str {
        &self.headers["webhook-id"]
    }

    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap()
    }

    /// Whether one of the signatures is that of this secret.
    fn is_signed_with(&self, secret: &str) -> bool {
        let key = STANDARD.decode(secret.strip_prefix("whsec_").unwrap()).unwrap();
        let mut mac = Hmac::<Sha256>::new_from_slice(&key).unwrap();
        let timestamp = &self.headers["webhook-timestamp"];
        mac.update(format!("{}.{timestamp}.{}", self.id(), self.body).as_bytes());
        let expected = format!("v1,{}", STANDARD.encode(mac.finalize().into_bytes()));
        self.headers["webhook-signature"].split(' ').any(|signature| signature == expected)
    }
}

/// The shop's own server.
pub(crate) struct Receiver {
    address: SocketAddr,
    /// The response's status and any extra header lines. If empty, the receiver never responds.
    answer: Arc<Mutex<&'static str>>,
    got: Arc<Mutex<Vec<Got>>>,
}

impl Receiver {
    pub(crate) async fn start(answer: &'static str) -> Self {
        Self::over(TcpListener::bind("127.0.0.1:0").await.unwrap(), answer)
    }

    fn over(listener: TcpListener, answer: &'static str) -> Self {
        let address = listener.local_addr().unwrap();
        let answer = Arc::new(Mutex::new(answer));
        let got = Arc::default();
        let receiver = Self { address, answer, got };
        let answer = Arc::clone(&receiver.answer);
        let got = Arc::clone(&receiver.got);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serve(stream, Arc::clone(&answer), Arc::clone(&got)));
            }
        });
        receiver
    }

    pub(crate) fn url(&self) -> String {
        format!("http://{}/events?shop=1", self.address)
    }

    fn answers(&self, answer: &'static str) {
        *self.answer.lock() = answer;
    }

    /// Waits until `count` requests have arrived.
    pub(crate) async fn got(&self, count: usize) -> Vec<Got> {
        let enough = async {
            while self.got.lock().len() < count {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        let waited = tokio::time::timeout(PATIENCE, enough).await;
        let got = self.got.lock().clone();
        assert!(waited.is_ok(), "got {} of {count}: {got:#?}", got.len());
        got
    }
}

/// Answers requests until the client closes the connection.
async fn serve(stream: TcpStream, answer: Arc<Mutex<&'static str>>, all: Arc<Mutex<Vec<Got>>>) {
    let mut stream = BufReader::new(stream);
    loop {
        let mut headers = HashMap::new();
        loop {
            let mut line = String::new();
            if stream.read_line(&mut line).await.unwrap_or(0) == 0 {
                return;
            }
            if line == "\r\n" {
                break;
            }
            if let Some((name, value)) = line.trim_end().split_once(": ") {
                headers.insert(name.to_lowercase(), value.to_owned());
            }
        }
        let mut body = vec![0; headers["content-length"].parse().unwrap()];
        stream.read_exact(&mut body).await.unwrap();
        all.lock().push(Got { headers, body: String::from_utf8(body).unwrap() });
        let answer = *answer.lock();
        if answer.is_empty() {
            return std::future::pending().await;
        }
        let text = format!("HTTP/1.1 {answer}\r\ncontent-length: 2\r\n\r\nok");
        if stream.write_all(text.as_bytes()).await.is_err() {
            return;
        }
    }
}

/// Returns options that allow webhook deliveries to loopback.
pub(crate) fn options() -> ApiOptions {
    let sender = WebhookSender::new(vec!["127.0.0.0/8".parse().unwrap()]);
    ApiOptions { webhooks: Arc::new(sender), test_clock: true, ..ApiOptions::default() }
}

pub(crate) async fn create(site: &Site, url: &str, events: &[&str]) -> Value {
    let body = json!({ "url": url, "events": events });
    site.post(HOOKS).token(&site.operator()).json(&body).send().await.is(201)
}

fn path(hook: &Value) -> String {
    format!("{HOOKS}/{}", hook["id"].as_str().unwrap())
}

async fn shown(site: &Site, hook: &Value) -> Value {
    site.get(&path(hook)).token(&site.operator()).send().await.is(200)
}

/// Waits until `right` returns true for the webhook, and returns the webhook.
async fn comes_to(site: &Site, hook: &Value, right: impl Fn(&Value) -> bool) -> Value {
    let mut last = Value::Null;
    let wait = async {
        loop {
            last = shown(site, hook).await;
            if right(&last) {
                return;
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    let waited = tokio::time::timeout(PATIENCE, wait).await;
    assert!(waited.is_ok(), "{last:#}");
    last
}

async fn change(site: &Site, hook: &Value, body: &Value) -> Reply {
    let seen = site.get(&path(hook)).token(&site.operator()).send().await;
    let tag = seen.header("etag").unwrap().to_owned();
    let ask = site.ask("PATCH", &path(hook)).token(&site.operator()).header("if-match", &tag);
    ask.json(body).send().await
}

async fn order(site: &Site, user: u128, sale: &Value) -> String {
    let order = site.order(user, "key-1", sale, 1).send().await.is(201);
    order["id"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn a_webhook_receives_only_its_subscribed_events_signed_and_in_order() {
    let site = Site::start_with(options()).await;
    let sale = site.sale(9, 1).await;
    order(&site, 1, &sale).await;
    let receiver = Receiver::start("200 OK").await;
    let hook = create(&site, &receiver.url(), &["order.created", "sale.paused"]).await;
    let secret = hook["secret"].as_str().unwrap();
    let mut orders = Vec::new();
    for user in 2..=5 {
        orders.push(order(&site, user, &sale).await);
    }
    let pause = format!("/v1/admin/sales/{}/pauses", sale["id"].as_str().unwrap());
    site.post(&pause).token(&site.operator()).json(&json!({})).send().await.is(201);
    let got = receiver.got(5).await;
    let told: Vec<_> = got.iter().map(|got| got.json()["data"]["order_id"].clone()).collect();
    assert_eq!(told[..4], orders, "nothing from before, and in order");
    assert_eq!(got[4].json()["type"], "sale.paused");
    for got in &got {
        assert!(got.is_signed_with(secret), "{got:?}");
        assert_eq!(got.json()["id"], got.id());
        assert_eq!(got.headers["content-type"], "application/json");
    }
    // Each delivered event is also in the admin event list.
    let events = site.get("/v1/admin/events?limit=100").token(&site.operator()).send().await;
    let events = events.is(200);
    let listed = |got: &Got| events["data"].as_array().unwrap().contains(&got.json());
    assert!(got.iter().all(listed));
    // The webhook's cursor moves past the delivered events, so they are not sent again.
    let last = got[4].json();
    let done = comes_to(&site, &hook, |hook| {
        let after = hook["after"].as_str().unwrap();
        let revision: u64 = after.split(':').next().unwrap().parse().unwrap();
        revision >= last["revision"].as_u64().unwrap()
    });
    assert_eq!(done.await["failures"], 0);
    let log = site.get(&format!("{}/deliveries", path(&hook))).token(&site.operator());
    let log = log.send().await.is(200);
    let newest = &log["data"][0];
    assert_eq!((&newest["event_id"], &newest["status"]), (&last["id"], &json!(200)));
    assert_eq!((log["data"].as_array().unwrap().len(), &newest["code"]), (5, &Value::Null));
    assert_eq!(receiver.got.lock().len(), 5);
    let metrics = site.get("/metrics").send().await;
    let metrics = String::from_utf8(metrics.body).unwrap();
    assert!(metrics.contains("firstcome_webhook_attempts_total{result=\"delivered\"} 5\n"));
    let enabled = format!("webhook_enabled{{webhook={}}} 1\n", hook["id"]);
    assert!(metrics.contains(&enabled), "{metrics}");
}

#[tokio::test]
async fn a_failing_endpoint_is_retried_without_delaying_other_webhooks() {
    let site = Site::start_with(options()).await;
    let sale = site.sale(9, 1).await;
    let wanted = ["order.created"];
    let broken = Receiver::start("500 Oops").await;
    let hanging = Receiver::start("").await;
    let closed = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = closed.local_addr().unwrap();
    drop(closed);
    let broken_hook = create(&site, &broken.url(), &wanted).await;
    create(&site, &hanging.url(), &wanted).await;
    let closed_hook = create(&site, &format!("http://{address}/"), &wanted).await;
    let fine = Receiver::start("204 No Content").await;
    create(&site, &fine.url(), &wanted).await;
    let first = order(&site, 1, &sale).await;
    hanging.got(1).await;
    let second = order(&site, 2, &sale).await;
    let got = fine.got(2).await;
    let orders = |got: &[Got]| -> Vec<Value> {
        got.iter().map(|got| got.json()["data"]["order_id"].clone()).collect()
    };
    assert_eq!(orders(&got), [&*first, &*second]);
    assert_eq!(hanging.got.lock().len(), 1, "it still has the first");

    // Each attempt has the same id, and later events wait until this one is delivered.
    let got = broken.got(2).await;
    assert_eq!((got[0].id(), &got[0].body), (got[1].id(), &got[1].body));
    let failing = comes_to(&site, &broken_hook, |hook| hook["failures"] != 0).await;
    assert!(failing["retry_at"].is_string() && failing["failing_since"].is_string());
    let log = site.get(&format!("{}/deliveries", path(&broken_hook))).token(&site.operator());
    let log = log.send().await.is(200);
    assert_eq!(
        (&log["data"][0]["code"], &log["data"][0]["status"]),
        (&json!("status"), &json!(500))
    );
    broken.answers("200 OK");
    let tries = broken.got.lock().len();
    // Updating the webhook triggers an immediate retry.
    change(&site, &broken_hook, &json!({ "enabled": true })).await.is(200);
    let got = broken.got(tries + 2).await;
    let accepted = &got[got.len() - 2..];
    assert_eq!(orders(accepted), [&*first, &*second]);
    assert_eq!(accepted[0].id(), got[0].id());

    // Deliveries resume when an unreachable receiver comes back.
    comes_to(&site, &closed_hook, |hook| hook["failures"] != 0).await;
    let back = Receiver::over(TcpListener::bind(address).await.unwrap(), "200 OK");
    assert_eq!(orders(&back.got(2).await), [&*first, &*second]);
    let log = site.get(&format!("{}/deliveries", path(&closed_hook))).token(&site.operator());
    let log = log.send().await.is(200);
    let oldest = log["data"].as_array().unwrap().last().unwrap();
    assert_eq!((&oldest["code"], &oldest["status"]), (&json!("not_reachable"), &Value::Null));
}

#[tokio::test]
async fn an_unacknowledged_event_is_redelivered_with_the_same_id_after_a_restart() {
    let dir = tempfile::tempdir().unwrap();
    let master = MasterKey::generate().unwrap();
    let start = async |dir: tempfile::TempDir| {
        let mut node = Options::new("n1", dir.path().join("n1"));
        node.bootstrap = true;
        // The stopped node's tasks end in the background, and only then release its file locks.
        let started = tokio::time::timeout(Duration::from_secs(20), async {
            loop {
                match Node::start(node.clone(), Shop).await {
                    Err(StartError::Storage(Error::InUse { .. })) => poll_pause().await,
                    started => return started,
                }
            }
        });
        let node = started.await.expect("the files are free").unwrap();
        let site = Site::serving_with(node, &master, dir, options()).await;
        site.led().await;
        site
    };
    let site = start(dir).await;
    let sale = site.sale(9, 1).await;
    // The receiver gets the event but never acknowledges it.
    let receiver = Receiver::start("").await;
    let hook = create(&site, &receiver.url(), &["order.created"]).await;
    order(&site, 1, &sale).await;
    receiver.got(1).await;
    let dir = site.stop().await;
    receiver.answers("200 OK");
    let site = start(dir).await;
    let got = receiver.got(2).await;
    assert_eq!((got[0].id(), &got[0].body), (got[1].id(), &got[1].body));
    assert!(got[1].is_signed_with(hook["secret"].as_str().unwrap()));
    order(&site, 2, &sale).await;
    let got = receiver.got(3).await;
    assert_ne!(got[2].id(), got[1].id());
}

#[tokio::test]
async fn events_are_signed_with_both_secrets_during_rotation_and_no_secret_is_stored_in_plain_text()
{
    let site = Site::start_with(options()).await;
    let receiver = Receiver::start("200 OK").await;
    let hook = create(&site, &receiver.url(), &[]).await;
    let test = async || {
        let ask = site.post(&format!("{}/tests", path(&hook))).token(&site.operator());
        let answer = ask.send().await.is(200);
        assert_eq!((&answer["status"], &answer["code"]), (&json!(200), &Value::Null));
        let got = receiver.got.lock().clone();
        got.into_iter().rfind(|got| got.json()["type"] == "webhook.test").unwrap()
    };
    let rotate = async |body: &Value| {
        let ask = site.post(&format!("{}/secret-rotations", path(&hook)));
        ask.token(&site.operator()).json(body).send().await
    };
    let old = hook["secret"].as_str().unwrap();
    assert!(test().await.is_signed_with(old));
    let new = rotate(&json!({})).await.is(201);
    let new = new["secret"].as_str().unwrap();
    assert_ne!(new, old);
    let got = test().await;
    assert!(got.is_signed_with(new) && got.is_signed_with(old));
    let newest = rotate(&json!({ "overlap_seconds": 0 })).await.is(201);
    let newest = newest["secret"].as_str().unwrap();
    let got = test().await;
    assert!(got.is_signed_with(newest) && !got.is_signed_with(new) && !got.is_signed_with(old));
    // Make sure that the test's signature check rejects a modified body.
    let forged = Got { body: got.body.replace("webhook.test", "order.paid"), ..got.clone() };
    assert!(!forged.is_signed_with(newest));
    for wrong in [-1, 604_801] {
        let refused = rotate(&json!({ "overlap_seconds": wrong })).await;
        let problem = refused.is_problem(422, "validation_failed");
        assert_eq!(problem["errors"][0]["pointer"], "/overlap_seconds");
    }
    // No other response includes the secret.
    assert_eq!(shown(&site, &hook).await.get("secret"), None);
    let secrets = [old, new, newest].map(|text| text.trim_start_matches("whsec_").to_owned());
    let dir = site.stop().await;
    for (name, bytes) in written(&dir.path().join("n1")) {
        for secret in &secrets {
            let plain = STANDARD.decode(secret).unwrap();
            let is_in = |part: &[u8]| bytes.windows(part.len()).any(|window| window == part);
            assert!(!is_in(&plain) && !is_in(secret.as_bytes()), "{name} has a secret");
        }
    }
}

#[tokio::test]
async fn events_can_be_replayed_and_expired_ones_are_reported_as_missed() {
    let site = Site::start_with(options()).await;
    let sale = site.sale(9, 1).await;
    let receiver = Receiver::start("200 OK").await;
    let hook = create(&site, &receiver.url(), &["order.created"]).await;
    let before = hook["revision"].to_string();
    order(&site, 1, &sale).await;
    order(&site, 2, &sale).await;
    let got = receiver.got(2).await;
    let replay = async |after: &str| {
        let ask = site.post(&format!("{}/replays", path(&hook))).token(&site.operator());
        ask.json(&json!({ "after": after })).send().await
    };
    let first = got[0].json();
    replay(&format!("{}:{}", first["revision"], first["offset"])).await.is(201);
    assert_eq!(receiver.got(3).await[2].id(), got[1].id());
    replay(&before).await.is(201);
    let again = receiver.got(5).await;
    assert_eq!((again[3].id(), again[4].id()), (got[0].id(), got[1].id()));

    // The server says that it is gone for good.
    receiver.answers("410 Gone");
    order(&site, 3, &sale).await;
    let disabled = comes_to(&site, &hook, |hook| hook["enabled"] == false).await;
    assert_eq!(disabled["disabled_by"], "gone");
    order(&site, 4, &sale).await;
    receiver.answers("200 OK");

    // After a week the events are purged, and can no longer be replayed.
    let days = json!({ "seconds": 8 * 24 * 60 * 60 });
    let advance = site.post("/v1/admin/test-clock/advances").token(&site.admin()).json(&days);
    assert_eq!(advance.send().await.status, 201);
    let expired = async {
        loop {
            let answer = replay(&before).await;
            if answer.status == 422 {
                return answer;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    let expired = tokio::time::timeout(PATIENCE, expired).await.unwrap();
    assert_eq!(expired.is_problem(422, "validation_failed")["errors"][0]["code"], "expired");
    let tries = receiver.got.lock().len();
    change(&site, &hook, &json!({ "enabled": true })).await.is(200);
    let told = receiver.got(tries + 1).await[tries].json();
    assert_eq!(told["type"], "webhook.events_missed");
    let seen = comes_to(&site, &hook, |hook| hook["missed"].is_object()).await;
    assert_eq!(seen["missed"]["until_revision"], told["data"]["until_revision"]);
    assert_eq!(seen["missed"]["after"], told["data"]["after"]);
}

#[tokio::test]
async fn webhook_delivery_refuses_private_ip_addresses_and_does_not_follow_redirects() {
    // Host names are checked when they are resolved, and this site does not allow loopback.
    let site = Site::start().await;
    let receiver = Receiver::start("200 OK").await;
    let url = format!("https://localhost:{}/", receiver.address.port());
    let hook = create(&site, &url, &[]).await;
    let ask = site.post(&format!("{}/tests", path(&hook))).token(&site.operator());
    assert_eq!(ask.send().await.is(200)["code"], "address_not_allowed");
    assert_eq!(receiver.got.lock().len(), 0);

    let site = Site::start_with(options()).await;
    let redirect = "302 Found\r\nlocation: http://127.0.0.1:1/";
    let receiver = Receiver::start(redirect).await;
    let hook = create(&site, &receiver.url(), &["order.created"]).await;
    let ask = site.post(&format!("{}/tests", path(&hook))).token(&site.operator());
    let answer = ask.send().await.is(200);
    assert_eq!((&answer["code"], &answer["status"]), (&json!("status"), &json!(302)));
}

/// Story: the request itself timed out first, so the caller got `outcome_unknown`.
#[tokio::test]
async fn a_test_delivery_to_an_endpoint_that_never_responds_reports_a_timeout() {
    let site = Site::start_with(options()).await;
    let hanging = Receiver::start("").await;
    let hook = create(&site, &hanging.url(), &["order.created"]).await;
    let ask = site.post(&format!("{}/tests", path(&hook))).token(&site.operator());
    assert_eq!(ask.send().await.is(200)["code"], "timeout");
}

#[tokio::test]
async fn a_webhook_with_an_invalid_url_or_event_name_gets_a_422_that_points_to_the_field() {
    let site = Site::start().await;
    let send =
        async |body: Value| site.post(HOOKS).token(&site.operator()).json(&body).send().await;
    let long = format!("https://shop.example/{}", "a".repeat(980));
    for url in [
        "",
        "shop.example",
        "http://shop.example/",
        "ftp://shop.example/",
        "https://user:password@shop.example/",
        "https://shop.example/#part",
        "https://127.0.0.1/",
        "https://[::1]/",
        "https://[::ffff:10.0.0.1]/",
        "https://169.254.169.254/latest/meta-data",
        "https://192.168.1.1/",
        &long,
    ] {
        let problem = send(json!({ "url": url })).await.is_problem(422, "validation_failed");
        assert_eq!(problem["errors"][0]["pointer"], "/url", "{url}: {problem}");
    }
    let url = "https://shop.example/";
    for events in [json!(["order.payed"]), json!(["order.*"]), json!([""])] {
        let problem = send(json!({ "url": url, "events": events })).await;
        let problem = problem.is_problem(422, "validation_failed");
        assert_eq!(problem["errors"][0]["pointer"], "/events/0");
    }
    for body in [json!({}), json!({ "url": url, "secret": "whsec_x" }), json!({ "url": 7 })] {
        assert_eq!(send(body).await.status, 422);
    }
    let customer = site.post(HOOKS).token(&site.customer(1)).json(&json!({ "url": url }));
    customer.send().await.is_problem(403, "permission_denied");

    // Duplicate event names are removed.
    let hook = send(json!({ "url": url, "events": ["order.paid", "order.paid"] })).await.is(201);
    assert_eq!(hook["events"], json!(["order.paid"]));
    for (body, pointer) in [
        (json!({ "url": "http://shop.example/" }), "/url"),
        (json!({ "events": ["x"] }), "/events/0"),
    ] {
        let problem = change(&site, &hook, &body).await.is_problem(422, "validation_failed");
        assert_eq!(problem["errors"][0]["pointer"], pointer);
    }
    let stale = site.ask("PATCH", &path(&hook)).token(&site.operator()).header("if-match", "\"9\"");
    stale.json(&json!({})).send().await.is_problem(412, "version_mismatch");
    for after in ["", "x", "7:", "99999999"] {
        let ask = site.post(&format!("{}/replays", path(&hook))).token(&site.operator());
        let problem = ask.json(&json!({ "after": after })).send().await;
        let problem = problem.is_problem(422, "validation_failed");
        assert_eq!(problem["errors"][0]["pointer"], "/after", "{after}");
    }
    let listed = site.get(HOOKS).token(&site.operator()).send().await.is(200);
    assert_eq!(listed["data"][0]["id"], hook["id"]);
    assert_eq!(site.ask("DELETE", &path(&hook)).token(&site.operator()).send().await.status, 204);
    for (method, end) in [("GET", ""), ("DELETE", ""), ("GET", "/deliveries"), ("POST", "/tests")] {
        let ask = site.ask(method, &format!("{}{end}", path(&hook))).token(&site.operator());
        ask.send().await.is_problem(404, "not_found");
    }
}

#[tokio::test]
async fn a_failing_webhook_raises_an_alarm_until_it_works_or_staff_disable_it() {
    let site = Site::start_with(options()).await;
    let has_alarm = async || {
        assert_eq!(site.get("/readyz").send().await.status, 200);
        let cluster = site.get("/v1/cluster").token(&site.admin()).send().await.is(200);
        cluster["alarms"].to_string().contains("webhook_failing")
    };
    let wait_an_hour = async || {
        let ask = site.post("/v1/admin/test-clock/advances").token(&site.admin());
        ask.json(&json!({ "seconds": 3600 })).send().await.is(201);
    };
    let receiver = Receiver::start("500 Oops").await;
    let hook = create(&site, &receiver.url(), &["product.created"]).await;
    site.product("Lamp", 1).await;
    comes_to(&site, &hook, |it| it["failures"] != 0).await;
    assert!(!has_alarm().await);
    wait_an_hour().await;
    assert!(has_alarm().await);
    receiver.answers("200 OK");
    comes_to(&site, &hook, |it| it["failures"] == 0).await;
    assert!(!has_alarm().await);

    receiver.answers("410 Gone");
    site.product("Desk", 1).await;
    comes_to(&site, &hook, |it| it["disabled_by"] == "gone").await;
    assert!(has_alarm().await);
    change(&site, &hook, &json!({ "enabled": false })).await.is(200);
    assert!(!has_alarm().await);
}
