//! How draws get their randomness on real nodes, from relays that may be late, silent or lying.

use serde_json::{Value, json};
use time::OffsetDateTime;

use crate::support::beacon::{Beacon, Relay};
use crate::support::cluster::{Cluster, free_ports, until};
use crate::support::http::{Request, Response};
use crate::support::process::{OWN, Running, code, firstcome, ok, run, stderr};

/// Sends a request until it is decided.
fn send(request: Request<'_>, address: &str) -> Response {
    let answer = until("a request is answered", || {
        request.send(address).ok().filter(|answer| answer.status < 500 && answer.status != 429)
    });
    assert!(answer.status < 300, "{answer:?}");
    answer
}

/// A sale of one unit with a draw, which one customer has entered.
struct Entered {
    sale: String,
    entry: String,
    customer: String,
}

impl Entered {
    fn new(cluster: &Cluster, randomness: &str, opens_at: OffsetDateTime) -> Self {
        let product = json!({
            "name": "Lamp", "no_shipping": true, "stock": 1,
            "price": {"amount": 15000, "currency": "KRW"},
        });
        let key = format!("product-{randomness}");
        let product = cluster.create("/v1/admin/products", &key, &product);
        let (hour, minute, second) = opens_at.to_hms();
        let sale = json!({
            "product_id": product["id"], "title": "Spring", "units": 1,
            "opens_at": format!("{}T{hour:02}:{minute:02}:{second:02}Z", opens_at.date()),
            "opening": {"mode": "draw", "randomness": randomness},
        });
        let sale = cluster.create("/v1/admin/sales", &format!("sale-{randomness}"), &sale);
        let sale = sale["id"].as_str().expect("an id").to_owned();
        let customer = cluster.customers(1).remove(0);
        let path = format!("/v1/sales/{sale}/waitlist-entries");
        let enter = Request::post(&path, r#"{"quantity": 1}"#).by(&customer).key("enter");
        let entry = send(enter, cluster.api(0)).text("id").to_owned();
        Self { sale, entry, customer }
    }

    fn draw(&self, address: &str) -> Value {
        send(Request::get(&format!("/v1/sales/{}/draw", self.sale)), address).body
    }

    /// Waits until the customer has an order, and returns the draw.
    fn served(&self, address: &str) -> Value {
        let path = format!("/v1/waitlist-entries/{}", self.entry);
        until("the sale is drawn", || Some(()).filter(|()| self.draw(address)["state"] == "drawn"));
        until("the entry is served", || {
            let entry = send(Request::get(&path).by(&self.customer), address);
            (entry.text("status") == "promoted").then_some(())
        });
        self.draw(address)
    }
}

/// Moves the clocks of the beacon and of the nodes.
fn advance(cluster: &Cluster, beacon: &Beacon, seconds: u64, key: &str) {
    beacon.advance(seconds);
    let body = json!({ "seconds": seconds }).to_string();
    let advance = Request::post("/v1/admin/test-clock/advances", &body);
    send(advance.by(&cluster.admin).key(key), cluster.api(0));
}

/// The detail of the alarm `draw_late`, as a node sees it.
fn alarm(cluster: &Cluster, at: usize) -> Option<String> {
    let ask = Request::get("/v1/cluster?consistency=local").by(&cluster.admin);
    let status = send(ask, cluster.api(at)).body;
    let late = status["alarms"]
        .as_array()
        .expect("a field of the draw")
        .iter()
        .find(|it| it["name"] == "draw_late");
    late.map(|alarm| alarm["detail"].as_str().expect("a field of the draw").to_owned())
}

#[test]
fn a_draw_waits_for_its_beacon_round_despite_faulty_relays_and_a_leader_change() {
    let beacon = Beacon::new();
    beacon.set_late(true);
    let relays = [Relay::Silent, Relay::Lying, Relay::Uncompressed, Relay::Bloated, Relay::Honest];
    let relays = relays.map(|relay| beacon.relay(relay));
    let mut cluster = Cluster::stopped([OWN; 3], &[]);
    for node in &mut cluster.nodes {
        node.extra = beacon.arguments(&relays);
        node.extra.push("--test-clock".to_owned());
    }
    cluster.restart(&[0, 1, 2]);
    let opens_at = OffsetDateTime::now_utc().replace_nanosecond(0).unwrap();
    let opens_at = opens_at + time::Duration::minutes(3);
    let public = Entered::new(&cluster, "beacon", opens_at);
    let local = Entered::new(&cluster, "local", opens_at);
    assert!(local.draw(cluster.api(0))["randomness"].is_null());
    let round = opens_at.unix_timestamp().unsigned_abs() + 6 - beacon.genesis_time + 1;

    // Advance to a few seconds before the beacon round, when no relay may be asked for it yet.
    let left = (opens_at - OffsetDateTime::now_utc()).whole_seconds().unsigned_abs();
    advance(&cluster, &beacon, left + 3, "open");
    assert!(local.served(cluster.api(0))["randomness"].is_string());

    let complaints = |cluster: &Cluster, relay: &str| -> Vec<Vec<Value>> {
        let logs = cluster.nodes.iter().map(|node| std::fs::read_to_string(&node.log).unwrap());
        let of_node = |log: String| {
            let lines = log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
            lines.filter(|line| line["relay"] == relay).collect()
        };
        logs.map(of_node).collect()
    };
    let reasons = ["does not verify", "does not verify", "not a drand round", "404"];
    for (relay, reason) in relays[1..].iter().zip(reasons) {
        until(&format!("the log says of {relay}: {reason}"), || {
            let mut lines = complaints(&cluster, relay).into_iter().flatten();
            lines.any(|line| line["error"].as_str().unwrap().contains(reason)).then_some(())
        });
    }
    // The lying relay has been asked many times by now, but is logged at most once per term.
    let term = cluster.terms().into_iter().map(|(_, term)| term).max().unwrap();
    let lines = complaints(&cluster, &relays[1]).concat();
    assert!(lines.len() as u64 <= term + 1, "{lines:?}");

    advance(&cluster, &beacon, 10, "late");
    let leader = cluster.leader();
    let survivor = (leader + 1) % 3;
    let detail = until("a follower raises the alarm", || alarm(&cluster, survivor));
    assert!(detail.starts_with(&public.sale), "{detail}");
    assert!(detail.ends_with(&format!("round {round} of the beacon")), "{detail}");
    assert_eq!(public.draw(cluster.api(survivor))["state"], "frozen");

    cluster.kill(&[leader]);
    beacon.set_late(false);
    let draw = public.served(cluster.api(survivor));
    let published = beacon.round(round);
    assert_eq!(draw["round"], round);
    assert_eq!(draw["beacon"]["public_key"], beacon.public_key());
    assert_eq!(draw["beacon_signature"], published["signature"]);
    assert_eq!(draw["randomness"], published["randomness"]);
    assert_eq!(alarm(&cluster, survivor), None);
    assert_eq!(beacon.early_requests(), 0);
}

#[test]
fn beacon_randomness_is_fetched_over_https_only_from_servers_with_a_trusted_certificate() {
    let here = tempfile::tempdir().unwrap();
    let beacon = Beacon::new();
    let here = here.path();
    let (relay, authority) = beacon.https_relay("127.0.0.1");
    let (misnamed, other_authority) = beacon.https_relay("relay.example");
    let address = format!("127.0.0.1:{}", free_ports(1)[0]);
    let start = |trusted: &str| {
        std::fs::write(here.join("trusted.pem"), trusted).unwrap();
        let line = ["serve", "--listen", &address, "--set=log.format=json", "--test-clock"];
        let mut serve = firstcome(here, &line);
        serve.args(beacon.arguments(&[relay.clone(), misnamed.clone()]));
        serve.env("SSL_CERT_FILE", here.join("trusted.pem")).env_remove("SSL_CERT_DIR");
        let log = std::fs::File::create(here.join("log")).unwrap();
        let node = Running(serve.stderr(log).spawn().unwrap());
        until("it is ready", || {
            Request::get("/readyz").send(&address).ok().filter(|answer| answer.status == 200)
        });
        node
    };
    let ask = |line: &str| -> Value {
        serde_json::from_str(&ok(here, &format!("{line} --json --url http://{address}"))).unwrap()
    };
    let id = |line: &str| ask(line)["id"].as_str().unwrap().to_owned();

    let node = start(&other_authority);
    let lamp = id("product create --name Lamp --price 9EUR --stock 1 --no-shipping");
    let opening = "--opens-at +1h --opening draw --randomness beacon";
    let sale = id(&format!("sale create --product {lamp} --title Drop --units 1 {opening}"));
    ask(&format!("waitlist join --sale {sale} --subject usr_{:026}", 1));
    beacon.advance(3660);
    ask("clock advance 61m");
    for refused in [&relay, &misnamed] {
        until(&format!("the log says why {refused} is refused"), || {
            let log = std::fs::read_to_string(here.join("log")).unwrap();
            log.lines().any(|it| it.contains(refused) && it.contains("certificate")).then_some(())
        });
    }
    let path = format!("/v1/sales/{sale}/draw");
    assert_eq!(send(Request::get(&path), &address).text("state"), "frozen");
    drop(node);

    let _node = start(&authority);
    let draw = until("the sale is drawn", || {
        Some(send(Request::get(&path), &address).body).filter(|draw| draw["state"] == "drawn")
    });
    let published = beacon.round(draw["round"].as_u64().unwrap());
    assert_eq!(draw["beacon_signature"], published["signature"]);
}

#[test]
fn invalid_randomness_beacon_settings_exit_with_78_and_an_explanation() {
    let here = tempfile::tempdir().unwrap();
    for (setting, said) in [
        ("beacon.relays=relay.example", "relay 1 is invalid"),
        ("beacon.public_key=83cf", "192 hex digits"),
        ("beacon.chain_hash=quicknet", "64 hex digits"),
        ("beacon.period=1500ms", "whole seconds"),
        ("beacon.genesis_time=1692803367000", "in seconds"),
        ("beacon.genesis_time=1700000000", "does not fit beacon.public_key"),
    ] {
        let output = run(here.path(), &["serve", "--print-config", "--set", setting]);
        assert_eq!(code(&output), 78, "{setting}: {}", stderr(&output));
        assert!(stderr(&output).contains(said), "{setting}: {}", stderr(&output));
    }
}
