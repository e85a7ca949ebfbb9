//! The admin client: staff's own requests before and after a run, which are not part of the
//! history.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use serde_json::{Value, json};

use crate::drive::http_client::HttpClient;
use crate::record::http::{Request, Response};
use crate::record::payment::UNIT_PRICE;

/// General stock that the sales are taken from.
const STOCK: u64 = 1_000_000;
/// How long a request is retried while the cluster settles.
const PATIENCE: Duration = Duration::from_secs(30);
/// The pause between two attempts.
const PAUSE: Duration = Duration::from_millis(200);

/// An HTTP client with a staff token.
#[derive(Debug)]
pub struct AdminClient {
    client: HttpClient,
    staff: String,
}

impl AdminClient {
    /// A client with this token.
    pub const fn new(staff: String) -> Self {
        Self { client: HttpClient::new(Duration::from_secs(10)), staff }
    }

    /// Its token.
    pub fn token(&self) -> &str {
        &self.staff
    }

    /// Retries a GET until it returns 200 or the time is up, and returns the JSON body.
    pub fn get(&mut self, api: SocketAddr, path: &str) -> anyhow::Result<Value> {
        let began = Instant::now();
        let mut last = String::new();
        while began.elapsed() < PATIENCE {
            match self.client.send(api, &Request::get(path, &self.staff)) {
                Ok(answer) if answer.status == 200 => return answer.body.context("not JSON"),
                Ok(answer) => last = format!("{} {:?}", answer.status, answer.body),
                Err(error) => last = format!("{error:?}"),
            }
            thread::sleep(PAUSE);
        }
        bail!("GET {path} at {api}: {last}")
    }

    /// Like `get`, but returns `None` if the first response is 404.
    pub fn find(&mut self, api: SocketAddr, path: &str) -> anyhow::Result<Option<Value>> {
        match self.client.send(api, &Request::get(path, &self.staff)) {
            Ok(answer) if answer.status == 404 => Ok(None),
            _ => self.get(api, path).map(Some),
        }
    }

    /// Retries a POST until it succeeds or the time is up. All attempts use the idempotency key
    /// `key`.
    pub fn post(
        &mut self,
        api: SocketAddr,
        path: &str,
        key: &str,
        body: &Value,
    ) -> anyhow::Result<Value> {
        self.write(api, &Request::post(path, &self.staff, key, body.clone()))
    }

    /// Retries any idempotent write until it succeeds or the time is up, and returns the JSON body.
    pub fn write(&mut self, api: SocketAddr, request: &Request) -> anyhow::Result<Value> {
        let answer = self.send(api, request)?;
        let Request { method, path, .. } = request;
        ensure!(
            answer.is_success(),
            "{method} {path} at {api}: {} {:?}",
            answer.status,
            answer.body
        );
        Ok(answer.body.unwrap_or_default())
    }

    /// Retries a request on network errors, 5xx and 429, and returns the first other response.
    /// Fails after `PATIENCE`.
    pub fn send(&mut self, api: SocketAddr, request: &Request) -> anyhow::Result<Response> {
        let began = Instant::now();
        let mut last = String::new();
        while began.elapsed() < PATIENCE {
            match self.client.send(api, request) {
                Ok(answer) if answer.status < 500 && answer.status != 429 => return Ok(answer),
                Ok(answer) => last = format!("{} {:?}", answer.status, answer.body),
                Err(error) => last = format!("{error:?}"),
            }
            thread::sleep(PAUSE);
        }
        bail!("{} {} at {api}: {last}", request.method, request.path)
    }

    /// All pages of a list.
    pub fn list(&mut self, api: SocketAddr, path: &str) -> anyhow::Result<Vec<Value>> {
        let mut rows = Vec::new();
        let mut cursor = String::new();
        loop {
            let mark = if path.contains('?') { '&' } else { '?' };
            let page = self.get(api, &format!("{path}{mark}limit=100{cursor}"))?;
            let data = page.get("data").and_then(Value::as_array).context("a list without data")?;
            rows.extend(data.iter().cloned());
            match page.get("next_cursor").and_then(Value::as_str) {
                Some(next) => cursor = format!("&cursor={next}"),
                None => return Ok(rows),
            }
        }
    }

    /// All events after a revision.
    pub fn events(&mut self, api: SocketAddr, after: u64) -> anyhow::Result<Vec<Value>> {
        let mut rows: Vec<Value> = Vec::new();
        let filter = if after == 0 { String::new() } else { format!("&after={after}") };
        let mut cursor = String::new();
        loop {
            let path = format!("/v1/admin/events?limit=100{filter}{cursor}");
            let page = self.get(api, &path)?;
            let data = page.get("data").and_then(Value::as_array).context("a list without data")?;
            rows.extend(data.iter().cloned());
            // A page without events may still have a next one.
            match page.get("next_cursor").and_then(Value::as_str) {
                Some(next) => cursor = format!("&cursor={next}"),
                None => return Ok(rows),
            }
        }
    }

    /// The feature level of the cluster.
    pub fn feature_level(&mut self, api: SocketAddr) -> anyhow::Result<u64> {
        self.get(api, "/v1/cluster")?["feature_level"].as_u64().context("no feature level")
    }

    /// Creates the product; returns its id and a time at which its sales are open.
    pub fn set_up(&mut self, api: SocketAddr) -> anyhow::Result<(String, String)> {
        let time = self.get(api, "/v1/time")?;
        let now = time.get("now").and_then(Value::as_str).context("no now in /v1/time")?;
        Ok((self.product(api, "set-up", STOCK)?, now.to_owned()))
    }

    /// Creates a product; returns its id.
    pub fn product(&mut self, api: SocketAddr, key: &str, stock: u64) -> anyhow::Result<String> {
        let body = json!({"name": "jepsen", "price": {"amount": UNIT_PRICE, "currency": "KRW"},
            "stock": stock, "no_shipping": true});
        let product = self.post(api, "/v1/admin/products", key, &body)?;
        let id = product.get("id").and_then(Value::as_str);
        Ok(id.context("a product without id")?.to_owned())
    }

    /// Sets `checkout` to `external`, so that buyers pay in the other shop.
    pub fn use_external_checkout(&mut self, api: SocketAddr) -> anyhow::Result<()> {
        let path = "/v1/admin/settings";
        let version =
            self.get(api, path)?["version"].as_u64().context("settings without version")?;
        let request = Request::patch(path, self.token(), version, json!({"checkout": "external"}));
        self.write(api, &request).map(drop)
    }

    /// Enables the buyer's right of withdrawal (cancelling a purchase) in the shop's settings.
    pub fn offer_withdrawal(&mut self, api: SocketAddr) -> anyhow::Result<()> {
        let version =
            self.get(api, "/v1/shop")?["version"].as_u64().context("a shop without version")?;
        let request =
            Request::patch("/v1/admin/shop", self.token(), version, json!({"withdrawal": true}));
        self.write(api, &request).map(drop)
    }

    /// Polls until `nodes` members report their state hash at the same revision. Returns that
    /// revision and the hashes by node name.
    pub fn hashes(
        &mut self,
        api: SocketAddr,
        nodes: usize,
    ) -> anyhow::Result<(u64, BTreeMap<String, String>)> {
        ensure!(nodes > 0, "no node");
        let began = Instant::now();
        loop {
            let body = self.get(api, "/v1/cluster/hash")?;
            let revision = body.get("revision").and_then(Value::as_u64).context("no revision")?;
            let rows = body.get("nodes").and_then(Value::as_array).context("no nodes")?;
            let hashes: BTreeMap<String, String> = rows
                .iter()
                .filter_map(|node| {
                    let text = |name: &str| node.get(name)?.as_str().map(str::to_owned);
                    Some((text("name")?, text("hash")?))
                })
                .collect();
            if hashes.len() >= nodes || began.elapsed() >= PATIENCE {
                return Ok((revision, hashes));
            }
            thread::sleep(PAUSE);
        }
    }
}
