//! An unpacked fixture, and the nodes that run on it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::thread::JoinHandle;
use std::time::{SystemTime, UNIX_EPOCH};

use firstcome_domain::kernel::version::Level;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::support::cluster::until;
use crate::support::http::{Request, Response};
use crate::support::process::{Running, code, firstcome, stderr, stdout};
use crate::support::relay::Relay;
use crate::support::serve::{serving, terminate};

/// The feature level to which older data is raised when it opens.
pub(crate) const FLOOR: u64 = Level::FLOOR.0 as u64;
/// The feature level after `upgrade finalize`.
pub(super) const NEWEST: u64 = Level::NEWEST.0 as u64;
/// The price of one unit of the fixtures' products.
pub(super) const PRICE: i64 = 15_000;
/// One unit and the shipping fee.
pub(super) const TOTAL: i64 = 18_000;
/// The `serve` flag for a REST API on a free port.
pub(super) const ANY_PORT: &str = "--listen=127.0.0.1:0";
/// How much of each node's log a failed test shows.
const LOG_LINES_SHOWN: usize = 40;

pub(crate) struct Shop {
    /// What the release recorded: `facts.json`.
    pub(super) facts: Value,
    /// The REST address of the node that was started last.
    pub(super) address: String,
    pub(super) admin: String,
    /// A token of the customer whose responses were recorded.
    pub(super) customer: String,
    /// Sets the clock back to when the files were made, so that nothing in them has expired.
    clock_offset_ms: i128,
    nodes: Vec<Running>,
    logs: Vec<JoinHandle<Vec<String>>>,
    here: TempDir,
}

impl Shop {
    /// Unpacks the shop that the last release at this feature level stored.
    pub(crate) fn unpack(level: u64) -> Self {
        Self::unpack_file(&format!("level-{level}/shop.tar.gz"))
    }

    /// Unpacks an archive in `tests/fixtures`.
    pub(super) fn unpack_file(file: &str) -> Self {
        let here = tempfile::tempdir().expect("a directory");
        let packed = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures").join(file);
        let mut tar = Command::new("tar");
        tar.args(["--no-same-owner", "-xzf"]).arg(packed).current_dir(here.path());
        assert!(tar.status().expect("tar").success(), "cannot unpack {file}");
        let facts = fs::read(here.path().join("facts.json")).expect("the facts");
        let facts: Value = serde_json::from_slice(&facts).expect("JSON");
        let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("a time").as_millis();
        let made_at = i128::from(facts["now_ms"].as_i64().expect("a time"));
        let mut shop = Self {
            facts,
            address: String::new(),
            admin: String::new(),
            customer: String::new(),
            clock_offset_ms: made_at - now.cast_signed(),
            nodes: Vec::new(),
            logs: Vec::new(),
            here,
        };
        shop.admin = shop.token("--role=admin");
        shop.customer = shop.customer_token(text(&shop.facts["customer"]));
        shop
    }

    /// Starts a node on the directory of this feature level, and finalizes the upgrade.
    pub(super) fn upgraded(level: u64) -> Self {
        let mut shop = Self::unpack(level);
        shop.start();
        shop.finalize();
        shop
    }

    /// Returns the path of an unpacked file.
    pub(crate) fn path(&self, file: &str) -> PathBuf {
        self.here.path().join(file)
    }

    /// Returns the objects of the fixture's bucket by their keys.
    pub(super) fn bucket_objects(&self) -> BTreeMap<String, Vec<u8>> {
        let root = self.path("bucket");
        let mut objects = BTreeMap::new();
        for folder in fs::read_dir(&root).expect("the bucket") {
            for file in fs::read_dir(folder.expect("a folder").path()).expect("its files") {
                let path = file.expect("a file").path();
                let key = path.strip_prefix(&root).expect("a key").to_string_lossy().into_owned();
                objects.insert(key, fs::read(path).expect("an object"));
            }
        }
        objects
    }

    /// Starts a development node on the directory `data`, and waits until it is ready.
    pub(super) fn start(&mut self) {
        self.launch(&[ANY_PORT]);
        self.until_ready();
    }

    /// Starts a node with these `serve` flags. Waits until it listens, but not until it is ready.
    pub(super) fn launch(&mut self, flags: &[&str]) {
        let mut serve = self.command("serve --test-clock --set=log.format=json");
        serve.arg(format!("--clock-offset-ms={}", self.clock_offset_ms));
        // The fixtures' payment bridge and webhooks have loopback addresses.
        serve.args(["--set=beacon.relays=", "--set=webhooks.private_networks=127.0.0.0/8"]);
        serve.args(flags);
        let (node, address, log) = serving(serve);
        self.address = address;
        self.nodes.push(node);
        self.logs.push(log);
    }

    pub(super) fn is_ready(&self) -> bool {
        Request::get("/readyz").send(&self.address).is_ok_and(|response| response.status == 200)
    }

    pub(super) fn until_ready(&self) {
        until("the node is ready", || self.is_ready().then_some(()));
    }

    /// Stops all nodes cleanly.
    #[track_caller]
    pub(super) fn stop(&mut self) {
        for node in self.nodes.drain(..) {
            assert_eq!(terminate(node), 0);
        }
    }

    /// Stops the node, and checks the checksums, indexes and invariants of the directory `data`.
    #[track_caller]
    pub(super) fn stops_with_valid_data(&mut self) {
        self.stop();
        self.run("inspect check");
    }

    /// Replaces the directory `data` by a restore with these arguments, and returns its report.
    #[track_caller]
    pub(super) fn restore(&self, arguments: &str) -> Value {
        fs::remove_dir_all(self.path("data")).expect("the directory");
        self.json(&format!("backup restore {arguments} --connections=keep"))
    }

    /// Reopens the restored shop, including a draw that may have lost entries.
    #[track_caller]
    pub(super) fn reopen(&self) {
        let draw = self.facts["sales"]["collecting"].as_str();
        let draw = draw.map_or_default(|sale| format!(" --draw={sale}"));
        let printed = self.run(&format!("reopen --yes{draw}"));
        assert!(printed.contains("The shop is open"), "{printed}");
    }

    /// Finalizes the upgrade, and keeps all settings.
    #[track_caller]
    pub(super) fn finalize(&self) {
        self.run(
            "upgrade finalize --keep ship_after_seconds,return_after_seconds,limit_by,withdrawal",
        );
        assert_eq!(self.level(), NEWEST);
    }

    /// Returns the feature level of the node's own data.
    pub(super) fn level(&self) -> u64 {
        let status = Request::get("/v1/cluster?consistency=local").by(&self.admin);
        until("the node reports its status", || {
            status.send(&self.address).ok()?.body["feature_level"].as_u64()
        })
    }

    /// Waits until the node reports this alarm.
    pub(super) fn until_alarm(&self, name: &str) {
        let alarms = Request::get("/v1/cluster/alarms").by(&self.admin);
        until(&format!("the alarm {name} is raised"), || {
            let page = alarms.send(&self.address).ok()?.body;
            page["data"].as_array()?.iter().any(|alarm| alarm["name"] == name).then_some(())
        });
    }

    /// Replaces the fixture's mail relay by one that answers.
    #[track_caller]
    pub(super) fn connect_relay(&self) -> Relay {
        let relay = Relay::start();
        self.run(&format!(
            "connection set smtp --host 127.0.0.1 --port {} --tls none --from shop@shop.example",
            relay.port
        ));
        // Skips the backoff of the mails that have already been tried.
        self.advance_minutes(10);
        relay
    }

    #[track_caller]
    pub(super) fn advance_hours(&self, hours: u64) {
        self.advance_minutes(hours * 60);
    }

    #[track_caller]
    fn advance_minutes(&self, minutes: u64) {
        self.post(&self.admin, "/v1/admin/test-clock/advances", &json!({"seconds": minutes * 60}));
    }

    /// Has a new customer order a lamp, and pay for it.
    #[track_caller]
    pub(super) fn sells(&self) {
        let buyer = self.token("--role=customer");
        let order = self.post(&buyer, "/v1/orders", &self.one_lamp());
        self.pay(&buyer, &order);
    }

    /// Asserts that an order for a lamp is refused.
    #[track_caller]
    pub(super) fn does_not_sell(&self) {
        let body = self.one_lamp().to_string();
        let order = Request::post("/v1/orders", &body).by(&self.customer).key("refused");
        let response = order.send(&self.address).expect("a response");
        let is_refused = response.status == 409 || response.status == 503;
        assert!(is_refused && response.text("executed") == "no", "{response:?}");
    }

    /// Returns the body of an order for a lamp, which every fixture has in stock.
    fn one_lamp(&self) -> Value {
        let products = rows(&self.facts["staff_saw"]["/v1/products"]);
        let lamp = products.iter().find(|product| product["name"] == "Lamp").expect("the lamp");
        let address = json!({
            "recipient": "Ann", "phone": "01012345678", "line1": "1 Sejong-daero", "postcode": "04524",
        });
        json!({"lines": [{"product_id": lamp["id"], "quantity": 1}], "address": address})
    }

    /// Pays for an order with the sandbox provider, and waits until it is paid.
    #[track_caller]
    pub(super) fn pay(&self, buyer: &str, order: &Value) {
        let path = format!("/v1/orders/{}", text(&order["id"]));
        let sandbox = json!({"provider": "sandbox", "token": "ok"});
        let payment = self.post(buyer, &format!("{path}/payments"), &sandbox);
        let confirmations = format!("/v1/payments/{}/confirmations", text(&payment["id"]));
        self.post(buyer, &confirmations, &json!({"amount": order["total"]["amount"]}));
        until("the order is paid", || {
            (self.send(Request::get(&path).by(buyer)).body["status"] == "paid").then_some(())
        });
    }

    fn command(&self, line: &str) -> Command {
        let words: Vec<_> = line.split(' ').collect();
        let mut command = firstcome(self.here.path(), &words);
        command.env("FIRSTCOME_MASTER_KEY_FILE", "master.key");
        command
    }

    /// Runs a command line whose words have no spaces.
    pub(super) fn output(&self, line: &str) -> Output {
        let mut command = self.command(line);
        if !self.address.is_empty() {
            command.env("FIRSTCOME_URL", format!("http://{}", self.address));
        }
        command.output().expect("the program starts")
    }

    /// Runs a command that must succeed; returns what it printed.
    #[track_caller]
    pub(super) fn run(&self, line: &str) -> String {
        let output = self.output(line);
        assert_eq!(code(&output), 0, "{line}: {}{}", stdout(&output), stderr(&output));
        stdout(&output)
    }

    #[track_caller]
    pub(super) fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.run(&format!("{line} --json"))).expect("JSON")
    }

    pub(super) fn token(&self, flags: &str) -> String {
        self.run(&format!("token {flags}")).trim().to_owned()
    }

    pub(super) fn customer_token(&self, user: &str) -> String {
        self.token(&format!("--role=customer --subject={user}"))
    }

    /// Sends a request that must succeed.
    #[track_caller]
    pub(super) fn send(&self, request: Request<'_>) -> Response {
        let response = request.send(&self.address).expect("a response");
        assert!(response.status < 300, "{response:?}");
        response
    }

    #[track_caller]
    pub(super) fn get(&self, path: &str) -> Value {
        self.send(Request::get(path).by(&self.admin)).body
    }

    /// Sends a `POST` with a new idempotency key.
    #[track_caller]
    pub(super) fn post(&self, token: &str, path: &str, body: &Value) -> Value {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("a time");
        let key = format!("key-{}", now.as_nanos());
        self.send(Request::post(path, &body.to_string()).by(token).key(&key)).body
    }

    /// Returns the id of the fixture's order with this name.
    pub(super) fn id(&self, name: &str) -> &str {
        text(&self.facts["orders"][name])
    }

    /// Returns the id of the fixture's sale with this name.
    pub(super) fn sale(&self, name: &str) -> &str {
        text(&self.facts["sales"][name])
    }

    #[track_caller]
    pub(super) fn order(&self, name: &str) -> Value {
        self.get(&format!("/v1/admin/orders/{}", self.id(name)))
    }

    /// Acts on one of the fixture's orders, as its customer or as staff.
    #[track_caller]
    pub(super) fn act(&self, token: &str, name: &str, verb: &str, body: &Value) -> Value {
        let staff = if token == self.admin { "/admin" } else { "" };
        self.post(token, &format!("/v1{staff}/orders/{}/{verb}", self.id(name)), body)
    }

    /// Waits until the order and its payment have these statuses.
    pub(super) fn reaches(&self, name: &str, status: &str, payment: &str) {
        until(&format!("{name} is {status}, and its payment {payment}"), || {
            let order = self.order(name);
            (order["status"] == status && order["payment"]["status"] == payment).then_some(())
        });
    }

    /// Waits until the refunds of the order total `amount`.
    pub(super) fn refunds(&self, name: &str, amount: i64) {
        until(&format!("{name} got {amount} back"), || {
            (self.order(name)["payment"]["refunded"]["amount"] == amount).then_some(())
        });
    }

    /// Records that staff have paid the order's pending refund by bank transfer.
    #[track_caller]
    pub(super) fn resolve_refund(&self, name: &str) {
        let order = self.order(name);
        let path = format!("/v1/admin/payments/{}/resolutions", text(&order["payment"]["id"]));
        self.post(&self.admin, &path, &json!({"outcome": "refunded", "reason": "transferred"}));
    }

    /// Runs the draw of the sale `collecting`, and verifies it with the old release's entry receipt.
    #[track_caller]
    pub(super) fn draws_with_the_old_receipt(&self) {
        let sale = self.sale("collecting");
        self.advance_hours(49);
        until("it is drawn", || {
            (self.get(&format!("/v1/sales/{sale}/draw"))["state"] == "drawn").then_some(())
        });
        fs::write(self.path("receipt.json"), self.facts["receipt"].to_string()).expect("a file");
        self.run(&format!("verify draw {sale} --strict --receipt receipt.json"));
    }
}

impl Drop for Shop {
    /// Kills the nodes. If the test has failed, prints the end of their logs.
    #[allow(clippy::print_stderr, reason = "the log explains why a test has failed")]
    fn drop(&mut self) {
        self.nodes.clear();
        if !std::thread::panicking() {
            return;
        }
        for log in self.logs.drain(..) {
            let lines = log.join().unwrap_or_default();
            let end = lines[lines.len().saturating_sub(LOG_LINES_SHOWN)..].join("\n");
            eprintln!("--- the log of a node ---\n{end}");
        }
    }
}

#[track_caller]
pub(super) fn text(value: &Value) -> &str {
    value.as_str().expect("a text")
}

/// Returns the rows of a list's page.
#[track_caller]
pub(super) fn rows(page: &Value) -> &[Value] {
    page["data"].as_array().expect("a list")
}
