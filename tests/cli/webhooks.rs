//! Tests webhooks from real nodes to a receiver on loopback, including a leader crash and the CLI
//! commands.

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;

use serde_json::{Value, json};

use crate::faults::{LONG_AGO, retry};
use crate::support::cluster::{Cluster, one_unit, until};
use crate::support::process::{code, firstcome, ok, run, stderr, stdout};
use crate::support::serve::{SERVE, serving};

const ALLOW_LOOPBACK: &[&str] = &["--set", "webhooks.private_networks=127.0.0.0/8"];

/// A webhook endpoint that plays the shop's own server.
#[derive(Clone)]
struct Receiver {
    url: String,
    /// The received events, including duplicates.
    got: Arc<Mutex<Vec<Value>>>,
    /// Whether the receiver reads events without responding.
    is_silent: Arc<AtomicBool>,
}

impl Receiver {
    fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let url = format!("http://{}/events", listener.local_addr().expect("an address"));
        let receiver = Self { url, got: Arc::default(), is_silent: Arc::default() };
        let server = receiver.clone();
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let server = server.clone();
                thread::spawn(move || server.serve(stream));
            }
        });
        receiver
    }

    /// Receives events until the node closes the connection.
    fn serve(&self, stream: TcpStream) -> io::Result<()> {
        let mut stream = BufReader::new(stream);
        loop {
            let mut length = 0;
            loop {
                let mut line = String::new();
                if stream.read_line(&mut line)? == 0 {
                    return Ok(());
                }
                let line = line.trim_end().to_ascii_lowercase();
                if line.is_empty() {
                    break;
                }
                if let Some(bytes) = line.strip_prefix("content-length: ") {
                    length = bytes.parse().map_err(io::Error::other)?;
                }
            }
            let mut body = vec![0; length];
            stream.read_exact(&mut body)?;
            // Reads the flag before storing the event: a test that sees the event may change the
            // flag.
            let is_silent = self.is_silent.load(Ordering::SeqCst);
            self.got.lock().expect("no panic").push(serde_json::from_slice(&body)?);
            if !is_silent {
                stream.get_mut().write_all(b"HTTP/1.1 204 No Content\r\n\r\n")?;
            }
        }
    }

    fn got(&self) -> Vec<Value> {
        self.got.lock().expect("no panic").clone()
    }

    /// Waits for an event about this order, and returns all events received so far.
    fn told_of(&self, order: &str) -> Vec<Value> {
        until("the event arrives", || {
            let got = self.got();
            got.iter().any(|event| event["data"]["order_id"] == order).then_some(got)
        })
    }
}

#[test]
fn a_new_leader_resends_the_unacknowledged_webhook_event_and_delivers_the_rest_in_order() {
    let mut cluster =
        Cluster::start(&[(0, ALLOW_LOOPBACK), (1, ALLOW_LOOPBACK), (2, ALLOW_LOOPBACK)]);
    let sale = cluster.sale(10, LONG_AGO);
    let receiver = Receiver::start();
    let webhook = json!({ "url": receiver.url, "events": ["order.created"] });
    cluster.create("/v1/admin/webhooks", "webhook", &webhook);
    let buyers = cluster.customers(5);
    let body = one_unit(&sale);
    let order = |cluster: &Cluster, buyer: usize| {
        let placed = retry(cluster, &buyers[buyer], "order", &body);
        assert_eq!(placed.status, 201, "{placed:?}");
        placed.text("id").to_owned()
    };
    let mut orders = vec![order(&cluster, 0), order(&cluster, 1)];
    receiver.told_of(&orders[1]);

    // The receiver gets the third event, and the leader dies before it gets a response.
    receiver.is_silent.store(true, Ordering::SeqCst);
    orders.push(order(&cluster, 2));
    receiver.told_of(&orders[2]);
    let leader = cluster.leader();
    cluster.kill(&[leader]);
    receiver.is_silent.store(false, Ordering::SeqCst);
    orders.extend([order(&cluster, 3), order(&cluster, 4)]);
    let got = receiver.told_of(&orders[4]);

    let mut told = Vec::new();
    for event in &got {
        let order = event["data"]["order_id"].as_str().expect("an id");
        if !told.contains(&order) {
            told.push(order);
        }
    }
    assert_eq!(told, orders, "each of them, in order");
    let third: Vec<_> = got.iter().filter(|event| event["data"]["order_id"] == orders[2]).collect();
    assert!(third.len() > 1, "the next leader sends it again: {got:#?}");
    assert!(third.iter().all(|event| *event == third[0]), "as the same event: {third:#?}");
}

#[test]
fn webhooks_are_managed_from_the_command_line() {
    let here = tempfile::tempdir().expect("a directory");
    let serve = ["serve", "--listen", "127.0.0.1:0", "--set", "log.format=json"];
    let (_node, address, _log) =
        serving(firstcome(here.path(), &[&serve, ALLOW_LOOPBACK].concat()));
    let url = format!("http://{address}");
    let webhook = |exit: i32, arguments: &[&str]| {
        let output = run(here.path(), &[&["webhook"], arguments, &["--url", &url]].concat());
        let text = stdout(&output) + &stderr(&output);
        assert_eq!(code(&output), exit, "{arguments:?}: {text}");
        text
    };
    let receiver = Receiver::start();
    let created = webhook(0, &["create", "--to", &receiver.url, "--event", "settings.changed"]);
    let id = created.split(' ').next().expect("a word");
    let secret = created.lines().last().expect("a line");
    assert!(id.starts_with("whk_") && secret.starts_with("whsec_"), "{created}");

    let tested = webhook(0, &["test", id]);
    assert!(tested.contains("was accepted with 204"), "{tested}");
    assert_eq!(receiver.got()[0]["type"], "webhook.test");
    let rotated = webhook(0, &["rotate-secret", id, "--overlap", "1h"]);
    assert!(rotated.contains("\nwhsec_") && !rotated.contains(secret), "{rotated}");

    let set = ["settings", "set", "pay_attempts=2", "--url", &url];
    assert_eq!(code(&run(here.path(), &set)), 0);
    let delivered = until("the delivery is on record", || {
        let listed = webhook(0, &["deliveries", id]);
        listed.contains("204").then_some(listed)
    });
    let event = delivered.lines().nth(1).expect("a row").split_whitespace().nth(1);
    let (revision, _) = event.expect("the event").split_once(':').expect("its position");
    let before = revision.parse::<u64>().expect("a number") - 1;
    webhook(0, &["replay", id, "--after", &before.to_string()]);
    let got = until("it is sent again", || Some(receiver.got()).filter(|got| got.len() == 3));
    assert_eq!(got[1], got[2]);

    assert!(webhook(0, &["update", id, "--disable"]).contains("staff"));
    assert!(webhook(0, &["list"]).contains(&receiver.url));
    webhook(0, &["update", id, "--enable", "--all-events"]);
    assert!(webhook(1, &["update", id, "--event", "order.payed"]).contains("/events/0"));
    webhook(64, &["update", id]);
    assert_eq!(webhook(0, &["delete", id]), format!("{id} is removed\n"));
    assert!(webhook(1, &["show", id]).contains("not_found"));
    let gone = json!([]).to_string();
    assert!(webhook(0, &["list", "--json"]).contains(&gone));
}

/// The CLI's normal timeout is shorter than the time that an endpoint is given to respond.
#[test]
fn the_webhook_test_command_waits_for_the_endpoint_even_if_the_cli_timeout_is_shorter() {
    let here = tempfile::tempdir().expect("a directory");
    let (_node, address, _log) = serving(firstcome(here.path(), &[SERVE, ALLOW_LOOPBACK].concat()));
    let receiver = Receiver::start();
    let remote = format!("--url http://{address}");
    let create = format!("webhook create --to {} --event order.paid {remote}", receiver.url);
    let created = ok(here.path(), &create);
    let id = created.split(' ').next().expect("a word");
    let tested = ok(here.path(), &format!("webhook test {id} --timeout 1ms {remote}"));
    assert!(tested.contains("was accepted with 204"), "{tested}");
}
