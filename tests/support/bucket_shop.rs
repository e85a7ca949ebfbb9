//! A shop with a bucket and card payments, without systemd. Each host has a folder and a
//! loopback address of its own.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use firstcome_stand_ins::stripe::{CLIENT_KEY, SECRET_KEY, intent_of};
use serde_json::{Value, json};

use crate::support::cluster::{one_unit, until};
use crate::support::http::{Request, Response};
use crate::support::new_shop::Started;
use crate::support::process::{code, firstcome, ok, program, run, stderr, stdout};
use crate::support::relay::Relay;
use crate::support::stripe::StripeServer;
use crate::support::transcript::own_host;

/// The price of every unit, in cents.
const PRICE: i64 = 2500;
/// `init` flags for test hosts. They turn off the public listeners, ACME and the beacon relays, and
/// keep a busy machine from raising the slow-disk alarm. Production mode is off, so that tokens
/// signed with the master key work without an account.
const SETTINGS: &str = "--url https://localhost --accept-acme-terms --set node.production=false \
    --set tls.acme.name= --set node.listen.https= \
    --set node.listen.http= --set beacon.relays= --set autopilot.promote_after=0s --set disk.slow=1h";
/// The access key of the bucket.
pub(crate) const BUCKET_KEY: &str = "--key-id id --secret-file s3.secret";

/// Everything that outlives the hosts: the external services and the owner's copy of the master
/// key.
pub(crate) struct World {
    pub(crate) stripe: StripeServer,
    pub(crate) relay: Relay,
    pub(crate) bucket_url: String,
    folder: tempfile::TempDir,
}

pub(crate) struct Host {
    pub(crate) node: Option<Started>,
    /// The host's loopback address, which is also the name of its folder.
    pub(crate) name: String,
    pub(crate) api: String,
    here: PathBuf,
    start_command: String,
}

/// Runs a command in the folder `here`, and returns its exit code and all that it printed.
pub(crate) fn attempt(here: &Path, line: &str) -> (i32, String) {
    let output = run(here, &line.split(' ').collect::<Vec<_>>());
    (code(&output), stdout(&output) + &stderr(&output))
}

impl World {
    pub(crate) fn new(bucket_url: &str) -> Self {
        let folder = tempfile::tempdir().expect("a directory");
        for (file, secret) in [("s3.secret", "secret"), ("stripe.key", SECRET_KEY)] {
            fs::write(folder.path().join(file), secret).expect("a file");
        }
        let stripe = StripeServer::start();
        let relay = Relay::start();
        Self { stripe, relay, bucket_url: bucket_url.to_owned(), folder }
    }

    pub(crate) fn here(&self) -> &Path {
        self.folder.path()
    }

    /// Starts a new shop that has no bucket yet, and saves its master key. `flags` begins with a space.
    pub(crate) fn found(&self, flags: &str) -> Host {
        let name = own_host();
        let port = self.relay.port;
        let init = format!(
            "init --json --dir {name} --address {name} {SETTINGS} \
             --set setup.url=https://{name} --smtp-host 127.0.0.1 --smtp-port {port} --smtp-tls none \
             --mail-from shop@shop.example{flags}"
        );
        let host = self.start(&name, &ok(self.here(), &init));
        fs::copy(self.here().join(name).join("master.key"), self.here().join("saved.key"))
            .expect("a copy");
        self.connect_stripe(&host);
        host
    }

    /// Connects Stripe's stand-in, and returns what the command printed.
    pub(crate) fn connect_stripe(&self, host: &Host) -> String {
        let url = &self.stripe.url;
        host.ok(&format!("connection set stripe --client-key {CLIENT_KEY} --secret-file stripe.key --api-url {url}"))
    }

    /// Connects the bucket, and returns what the command printed.
    pub(crate) fn connect_bucket(&self, host: &Host) -> String {
        host.ok(&format!("connection set backup --bucket-url {} {BUCKET_KEY}", self.bucket_url))
    }

    /// Returns the command that restores the shop from its bucket on the host `name`.
    pub(crate) fn init_from(&self, name: &str) -> String {
        format!(
            "init --json --dir {name} --address {name} --from {} {BUCKET_KEY} --key-file saved.key \
             --connections keep {SETTINGS} --set setup.url=https://{name}",
            self.bucket_url
        )
    }

    /// Restores the shop from its bucket on a new host, and starts that host.
    pub(crate) fn restore(&self) -> Host {
        self.restore_with(|line| line)
    }

    /// Like `restore`, but first passes the `init` command line through `change`.
    pub(crate) fn restore_with(&self, change: impl Fn(String) -> String) -> Host {
        let name = own_host();
        self.start(&name, &ok(self.here(), &change(self.init_from(&name))))
    }

    /// Adds two hosts to the shop of `first`, and returns all three once they are voters.
    pub(crate) fn grow(&self, first: Host) -> Vec<Host> {
        let mut hosts = vec![first];
        for voters in 2..=3 {
            let printed = hosts[0].ok("cluster invite --json");
            let token = printed.split('"').find(|it| it.starts_with("fcj_")).expect("a token");
            let name = own_host();
            let file = self.here().join("token");
            fs::write(&file, token).expect("a file");
            let mut join =
                firstcome(self.here(), &["join", "--json", "--dir", &name, "--address", &name]);
            let joined = join.stdin(fs::File::open(file).expect("it")).output().expect("it runs");
            assert_eq!(code(&joined), 0, "{}", stderr(&joined));
            hosts.push(self.start(&name, &stdout(&joined)));
            hosts[0].until_prints("doctor", &format!("{voters} of {voters} voters"));
        }
        hosts
    }

    /// Starts the host that `init` or `join` has described in JSON.
    pub(crate) fn start(&self, name: &str, written: &str) -> Host {
        let written: Value = serde_json::from_str(written).expect("JSON");
        let mut host = Host {
            node: None,
            name: name.to_owned(),
            api: format!("{name}:7400"),
            here: self.here().to_owned(),
            start_command: written["start_command"].as_str().expect("a command").to_owned(),
        };
        host.start();
        host
    }

    /// Copies a stopped host to a new address, and starts the copy. `flags` holds extra `serve`
    /// flags, with a leading space.
    pub(crate) fn start_clone(&self, original: &Host, flags: &str) -> Host {
        let name = own_host();
        let copied = program("cp", self.here(), &["-a", &original.name, &name]).status();
        assert!(copied.expect("cp").success());
        let file = self.here().join(&name).join("cluster.toml");
        let settings = fs::read_to_string(&file).expect("the settings");
        fs::write(&file, settings.replace(&original.name, &name)).expect("the settings");
        let start_command = format!("firstcome serve --config {name}/cluster.toml{flags}");
        self.start(&name, &json!({ "start_command": start_command }).to_string())
    }

    /// Returns the tokens of new customers.
    pub(crate) fn buyers(&self, count: usize) -> Vec<Buyer<'_>> {
        let line = format!("token --role customer --count {count} --key-file saved.key");
        let buyer = |token: &str| Buyer { token: token.to_owned(), stripe: &self.stripe };
        ok(self.here(), &line).lines().map(buyer).collect()
    }
}

impl Host {
    /// Starts the host's node, and waits until it is ready.
    pub(crate) fn start(&mut self) {
        self.launch();
        until("it is ready", || (self.status_of("/readyz") == Some(200)).then_some(()));
    }

    /// Starts the host's node, killing any that is already running.
    pub(crate) fn launch(&mut self) {
        self.node = None;
        let log = format!("{}.log", self.name);
        self.node = Some(Started::run(&self.here, &self.start_command, &log));
    }

    pub(crate) fn kill(&mut self) {
        self.node = None;
    }

    pub(crate) fn status_of(&self, path: &str) -> Option<u16> {
        Request::get(path).send(&self.api).ok().map(|it| it.status)
    }

    /// Adds the flags with which a command acts as an admin of this host.
    pub(crate) fn line(&self, command: &str) -> String {
        format!("{command} --url http://{} --key-file {}/master.key", self.api, self.name)
    }

    /// Runs a command as an admin, and returns its exit code and all that it printed.
    pub(crate) fn attempt(&self, command: &str) -> (i32, String) {
        attempt(&self.here, &self.line(command))
    }

    #[track_caller]
    pub(crate) fn ok(&self, command: &str) -> String {
        ok(&self.here, &self.line(command))
    }

    #[track_caller]
    pub(crate) fn json(&self, command: &str) -> Value {
        serde_json::from_str(&self.ok(&format!("{command} --json"))).expect("JSON")
    }

    /// Asserts that a command exits with 1, and says why with these words.
    #[track_caller]
    pub(crate) fn refuses(&self, command: &str, words: &str) {
        let (exit, printed) = self.attempt(command);
        assert!(exit == 1 && printed.contains(words), "{command}: {exit} {printed}");
    }

    pub(crate) fn until_prints(&self, command: &str, words: &str) {
        until(&format!("{command} prints {words}"), || self.attempt(command).1.find(words));
    }

    /// Creates a sale of a new product, and returns its id. `flags` begins with a space.
    pub(crate) fn sale(&self, units: u32, flags: &str) -> String {
        let product = self.ok(&format!(
            "product create -q --name Lamp --price 25EUR --stock {units} --no-shipping"
        ));
        let line = format!(
            "sale create -q --product {} --title Drop --units {units}{flags}",
            product.trim()
        );
        self.ok(&line).trim().to_owned()
    }
}

impl Drop for Host {
    #[allow(clippy::print_stderr, reason = "the log explains why a test has failed")]
    fn drop(&mut self) {
        if let Some(node) = self.node.as_ref().filter(|_| std::thread::panicking()) {
            eprintln!("the log of {}:\n{}", self.name, node.log());
        }
    }
}

/// A customer. Each method returns `None` if the node at `api` refuses or does not respond.
pub(crate) struct Buyer<'a> {
    token: String,
    stripe: &'a StripeServer,
}

impl Buyer<'_> {
    pub(crate) fn get(&self, api: &str, path: &str) -> Option<Value> {
        succeeded(Request::get(path).by(&self.token).send(api).ok()?)
    }

    pub(crate) fn post(&self, api: &str, path: &str, body: &str) -> Option<Value> {
        static KEYS: AtomicU64 = AtomicU64::new(0);
        let key = format!("key-{}", KEYS.fetch_add(1, Ordering::Relaxed));
        succeeded(Request::post(path, body).by(&self.token).key(&key).send(api).ok()?)
    }

    /// Orders one unit, and returns the id of the order.
    pub(crate) fn order(&self, api: &str, sale: &str) -> Option<String> {
        id_of(&self.post(api, "/v1/orders", &one_unit(sale))?)
    }

    /// Takes a place in a sale's line or draw, and returns its id.
    pub(crate) fn join(&self, api: &str, sale: &str) -> Option<String> {
        id_of(&self.post(
            api,
            &format!("/v1/sales/{sale}/waitlist-entries"),
            r#"{"quantity":1}"#,
        )?)
    }

    /// Enters a card in Stripe's form, and returns the id of the payment. No money is taken yet.
    pub(crate) fn enter_card(&self, api: &str, order: &str) -> Option<String> {
        let payment =
            self.post(api, &format!("/v1/orders/{order}/payments"), r#"{"provider":"stripe"}"#)?;
        let secret = payment["checkout"]["client_secret"].as_str()?;
        self.stripe.account().books().authorize(intent_of(secret));
        id_of(&payment)
    }

    /// Confirms the payment, so that the shop captures the money.
    pub(crate) fn confirm(&self, api: &str, payment: &str) -> Option<Value> {
        let path = format!("/v1/payments/{payment}/confirmations");
        self.post(api, &path, &json!({ "amount": PRICE }).to_string())
    }

    /// Pays an order by card, and waits until it is paid.
    #[track_caller]
    pub(crate) fn pay(&self, host: &Host, order: &str) {
        let payment = until("Stripe's form opens", || self.enter_card(&host.api, order));
        self.confirm(&host.api, &payment).expect("the shop takes the payment");
        self.until_order_is(host, order, "paid");
    }

    /// Orders one unit, pays it, and returns the id of the order.
    #[track_caller]
    pub(crate) fn buy(&self, host: &Host, sale: &str) -> String {
        let order = until("the order is accepted", || self.order(&host.api, sale));
        self.pay(host, &order);
        order
    }

    pub(crate) fn until_order_is(&self, host: &Host, order: &str, status: &str) {
        let path = format!("/v1/orders/{order}");
        until(&format!("{order} is {status}"), || {
            self.get(&host.api, &path).filter(|it| it["status"] == status)
        });
    }
}

fn succeeded(response: Response) -> Option<Value> {
    (response.status < 300).then_some(response.body)
}

fn id_of(body: &Value) -> Option<String> {
    body["id"].as_str().map(str::to_owned)
}
