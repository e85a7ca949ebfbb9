//! Pauses and kills nodes, then checks the responses that buyers got against the resulting state.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::support::cluster::{Cluster, free_ports, one_unit, until};
use crate::support::http::{Request, Response};
use crate::support::process::{OWN, code, run, stderr};

pub(crate) const LONG_AGO: &str = "2026-01-01T00:00:00Z";

/// Retries an order with its key, through every node in turn, until the response is definite.
pub(crate) fn retry(cluster: &Cluster, token: &str, key: &str, body: &str) -> Response {
    let mut turn = 0;
    until("a definite response", || {
        turn += 1;
        let ask = Request::post("/v1/orders", body).by(token).key(key);
        let answer = ask.send(cluster.api(turn % 3));
        // Logs every 50th attempt, which the test harness shows only on failure. 50 is not a
        // multiple of 3, so the logged attempts cover all three nodes.
        if turn % 50 == 0 {
            eprintln!("node {} still answers {answer:?}", turn % 3);
        }
        answer.ok().filter(|answer| answer.status < 500)
    })
}

/// The ids of a customer's orders.
fn orders_of(cluster: &Cluster, token: &str) -> Vec<String> {
    let answer = until("a list of orders", || {
        let asked = Request::get("/v1/orders").by(token).send(cluster.api(1)).ok();
        asked.filter(|answer| answer.status == 200)
    });
    let rows = answer.body["data"].as_array().expect("a list").iter();
    rows.map(|order| order["id"].as_str().expect("an id").to_owned()).collect()
}

#[test]
fn with_a_paused_majority_orders_get_504_and_a_retry_returns_the_real_outcome() {
    let cluster = Cluster::start(&[]);
    let sale = cluster.sale(1000, LONG_AGO);
    let body = one_unit(&sale);
    let mut doubtful = Vec::new();
    let mut refused = Vec::new();
    // The leader accepts orders for two election timeouts after its last contact with a majority,
    // so nearly every round has an order with an unknown outcome. If the machine stalls for longer,
    // the test tries another round.
    for round in 0..5 {
        let leader = cluster.leader();
        let followers: Vec<usize> = (0..3).filter(|at| *at != leader).collect();
        let buyers = cluster.customers(4);
        cluster.signal("STOP", &followers);
        let answers: Vec<(String, String, Response)> = thread::scope(|scope| {
            let asked = buyers.into_iter().enumerate().map(|(n, token)| {
                let cluster = &cluster;
                let body = &body;
                scope.spawn(move || {
                    let key = format!("round-{round}-{n}");
                    let ask = Request::post("/v1/orders", body).by(&token).key(&key);
                    let answer = ask.send(cluster.api(leader)).expect("the leader answers");
                    (token, key, answer)
                })
            });
            let asked: Vec<_> = asked.collect();
            asked.into_iter().map(|thread| thread.join().expect("an answer")).collect()
        });
        cluster.signal("CONT", &followers);
        for (token, key, answer) in answers {
            match (answer.status, answer.text("code"), answer.text("executed")) {
                (504, "outcome_unknown", "maybe") => doubtful.push((token, key)),
                (503, "no_quorum", "no") => refused.push(token),
                _ => panic!("neither \"maybe\" nor \"no\": {answer:?}"),
            }
        }
        if !doubtful.is_empty() {
            break;
        }
    }
    assert!(!doubtful.is_empty(), "no order was answered with \"maybe\"");

    for (token, key) in &doubtful {
        let first = retry(&cluster, token, key, &body);
        assert_eq!(first.status, 201, "units are left, so the order must succeed: {first:?}");
        let again = retry(&cluster, token, key, &body);
        assert_eq!(again.header("idempotency-replayed"), Some("true"), "{again:?}");
        assert_eq!(again.body, first.body);
        assert_eq!(orders_of(&cluster, token), [first.text("id")]);
    }
    for token in &refused {
        assert!(orders_of(&cluster, token).is_empty(), "an order with executed \"no\" was placed");
    }
    let stock = cluster.stock(0, &sale);
    assert_eq!(stock.body["held"], doubtful.len(), "{stock:?}");
    let hashes = cluster.hashes();
    assert!(hashes.iter().all(|hash| *hash == hashes[0]), "{hashes:?}");
}

/// Checks how a node without a majority responds, and how fast.
fn check_alone(cluster: &Cluster, alone: usize, sale: &str) {
    let api = cluster.api(alone);
    until("the last node notices that it has no majority", || {
        let ask = Request::get("/v1/cluster?consistency=local").by(&cluster.admin);
        let status = ask.send(api).expect("an answer");
        assert_eq!(status.status, 200, "{status:?}");
        (status.body["leader"] == Value::Null).then_some(())
    });
    let order = one_unit(sale);
    let product =
        json!({"name": "x", "stock": 0, "price": {"amount": 1, "currency": "KRW"}}).to_string();
    let customers = cluster.customers(5);
    let stock = format!("/v1/sales/{sale}/stock");
    let mut asks: Vec<Request<'_>> = customers
        .iter()
        .map(|token| Request::post("/v1/orders", &order).by(token).key("alone"))
        .collect();
    asks.push(Request::post("/v1/admin/products", &product).by(&cluster.admin).key("alone"));
    asks.push(Request::get(&stock));
    asks.push(Request::get("/v1/orders").by(&customers[0]));
    asks.push(Request::get("/v1/cluster").by(&cluster.admin));
    for ask in asks {
        let since = Instant::now();
        let answer = ask.send(api).expect("an answer");
        let took = since.elapsed();
        assert_eq!((answer.status, answer.text("code")), (503, "no_quorum"), "{answer:?}");
        assert_eq!(answer.text("executed"), "no", "{answer:?}");
        assert!(answer.header("retry-after").is_some(), "{answer:?}");
        assert!(took < Duration::from_secs(2), "the refusal took {took:?}: {answer:?}");
    }
    let local = format!("{stock}?consistency=local");
    for (path, expected) in
        [(local.as_str(), 200), ("/v1/products", 200), ("/readyz", 503), ("/livez", 200)]
    {
        let answer = Request::get(path).send(api).expect("an answer");
        assert_eq!(answer.status, expected, "{path}: {answer:?}");
    }
}

#[test]
fn without_a_quorum_requests_are_refused_quickly_and_reported_as_not_executed() {
    let mut cluster = Cluster::start(&[]);
    let sale = cluster.sale(10, LONG_AGO);
    // The surviving node is the leader in one round, and a follower in the other.
    for leader_stays in [true, false] {
        let leader = cluster.leader();
        let alone = if leader_stays { leader } else { (leader + 1) % 3 };
        let others: Vec<usize> = (0..3).filter(|at| *at != alone).collect();
        // A node is ready before it has applied everything, and its local reads need the sale.
        until("the node has the sale", || {
            (cluster.stock(alone, &sale).status == 200).then_some(())
        });
        cluster.kill(&others);
        check_alone(&cluster, alone, &sale);
        cluster.restart(&others);
    }
    let stock = cluster.stock(0, &sale);
    assert_eq!(stock.body["available"], 10, "a refused order took units: {stock:?}");
}

/// Returns the time `minutes` from now in RFC 3339 format.
fn in_minutes(minutes: i64) -> String {
    let at = OffsetDateTime::now_utc() + time::Duration::minutes(minutes);
    let (year, month, day) = at.to_calendar_date();
    let (hour, minute, second) = at.to_hms();
    let month = u8::from(month);
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}Z")
}

/// Checks that every node reports the right time and keeps the sale closed.
fn check_closed(cluster: &Cluster, nodes: &[usize], sale: &str) {
    for at in nodes {
        let name = cluster.name(*at);
        let answer = until("an order is decided", || {
            let token = cluster.customers(1).remove(0);
            let order = one_unit(sale);
            let ask = Request::post("/v1/orders", &order).by(&token).key("early");
            ask.send(cluster.api(*at)).ok().filter(|answer| answer.status < 500)
        });
        assert_eq!(answer.text("code"), "sale_not_open", "{name}: {answer:?}");
        let time = until("the time", || {
            let asked = Request::get("/v1/time").send(cluster.api(*at)).ok();
            asked.filter(|answer| answer.status == 200)
        });
        let told = OffsetDateTime::parse(time.text("now"), &Rfc3339).expect("a time");
        let off = (told - OffsetDateTime::now_utc()).abs();
        assert!(off < time::Duration::seconds(30), "the clock of {name} is off by {off}: {time:?}");
        let shown =
            Request::get(&format!("/v1/sales/{sale}")).send(cluster.api(*at)).expect("a sale");
        assert_eq!(shown.text("state"), "scheduled", "{name}: {shown:?}");
    }
}

#[test]
fn a_node_whose_clock_is_ten_minutes_off_never_opens_a_sale_early() {
    let wrong = 1;
    let mut cluster = Cluster::start(&[(wrong, &["--clock-offset-ms", "600000"])]);
    let sale = cluster.sale(10, &in_minutes(5));
    // A node may be ready before it has checked its clock, and until then reports its own time.
    until("the node has compared its clock", || {
        let log = std::fs::read_to_string(&cluster.nodes[wrong].log).ok()?;
        log.contains("clock is more than").then_some(())
    });
    check_closed(&cluster, &[0, 1, 2], &sale);

    // The node with the wrong clock does not become leader when leadership is transferred to it.
    let to = json!({"to": wrong + 1}).to_string();
    let asked = Request::post("/v1/cluster/leader-transfers", &to).by(&cluster.admin);
    let asked = asked.send(cluster.api(0)).expect("an answer");
    check_closed(&cluster, &[0, 1, 2], &sale);
    let leader = until("a node with a correct clock leads", || {
        cluster.leader_seen_by(wrong).filter(|leader| *leader != wrong)
    });
    assert_ne!(leader, wrong, "{asked:?}");

    // The sale also stays closed when the leader dies and only two clocks are left to compare.
    cluster.kill(&[leader]);
    let alive: Vec<usize> = (0..3).filter(|at| *at != leader).collect();
    check_closed(&cluster, &alive, &sale);
    let next = until("another node leads", || {
        cluster.leader_seen_by(wrong).filter(|next| *next != leader)
    });
    assert_ne!(next, wrong, "a node with a wrong clock became leader");
}

#[test]
fn a_killed_cluster_keeps_every_acknowledged_order() {
    /// Orders to acknowledge before all nodes are killed.
    const ENOUGH: usize = 150;
    const BUYERS: usize = 6;
    let mut cluster = Cluster::start(&[]);
    let sale = cluster.sale(1_000_000, LONG_AGO);
    let body = one_unit(&sale);
    let tokens = cluster.customers(20_000);
    let next = AtomicUsize::new(0);
    let acknowledged = AtomicUsize::new(0);
    let killed = AtomicBool::new(false);

    // Maps each buyer's token to the acknowledged order, or to `None` if there was no response.
    let mut bought: BTreeMap<&str, Option<Value>> = BTreeMap::new();
    thread::scope(|scope| {
        let cluster_now = &cluster;
        let tokens = &tokens;
        let body = &body;
        let next = &next;
        let acknowledged = &acknowledged;
        let killed = &killed;
        let buyers: Vec<_> = (0..BUYERS)
            .map(|n| {
                scope.spawn(move || {
                    let mut mine = Vec::new();
                    while !killed.load(Ordering::SeqCst) {
                        let at = next.fetch_add(1, Ordering::SeqCst);
                        let token = tokens[at].as_str();
                        let ask = Request::post("/v1/orders", body).by(token).key("once");
                        let order = match ask.send(cluster_now.api(n % 3)) {
                            Ok(answer) if answer.status == 201 => Some(answer.body),
                            Ok(answer) if answer.text("executed") == "no" => continue,
                            Ok(_) | Err(_) => None,
                        };
                        acknowledged.fetch_add(usize::from(order.is_some()), Ordering::SeqCst);
                        mine.push((token, order));
                    }
                    mine
                })
            })
            .collect();
        until("enough orders", || (acknowledged.load(Ordering::SeqCst) >= ENOUGH).then_some(()));
        cluster.signal("KILL", &[0, 1, 2]);
        killed.store(true, Ordering::SeqCst);
        for buyer in buyers {
            bought.extend(buyer.join().expect("a buyer"));
        }
    });
    cluster.reap(&[0, 1, 2]);
    cluster.restart(&[0, 1, 2]);

    let mut orders = 0;
    for (at, (token, order)) in bought.iter().enumerate() {
        if let Some(order) = order {
            let path = format!("/v1/orders/{}", order["id"].as_str().expect("an id"));
            let found = Request::get(&path).by(token).send(cluster.api(at % 3)).expect("an answer");
            assert_eq!(found.status, 200, "an acknowledged order is lost: {order} {found:?}");
            assert_eq!(found.body["ticket"], order["ticket"], "{found:?}");
        }
        // Every buyer retries, with or without an earlier response.
        let answer = retry(&cluster, token, "once", &body);
        assert_eq!(answer.status, 201, "{answer:?}");
        assert_eq!(orders_of(&cluster, token), [answer.text("id")]);
        orders += 1;
    }
    assert!(orders >= ENOUGH);
    for at in 0..3 {
        let stock = cluster.stock(at, &sale);
        assert_eq!(stock.body["held"], orders, "{stock:?}");
    }
    let hashes = cluster.hashes();
    assert!(hashes.iter().all(|hash| *hash == hashes[0]), "{hashes:?}");
}

/// Story: a node that was waiting for its peers refused connections, so it appeared to be down.
#[test]
fn a_starting_node_passes_the_liveness_probe_and_its_readiness_probe_names_the_missing_peers() {
    let health = format!("127.0.0.1:{}", free_ports(1)[0]);
    let port = format!("node.listen.ops={health}");
    let mut cluster = Cluster::stopped([OWN; 3], &[(0, &["--set", &port])]);
    cluster.spawn(0);
    for address in [cluster.api(0), &health] {
        until("the node is live", || {
            let live = Request::get("/livez").send(address).ok()?;
            (live.status == 200).then_some(())
        });
        let waiting = until("the node names its peers", || {
            let answer = Request::get("/readyz").send(address).ok()?;
            let reason = answer.body["failing"][0].as_str()?.to_owned();
            (answer.status == 503 && reason.contains("missing")).then_some(reason)
        });
        assert!(waiting.contains("n2 at ") && waiting.contains("n3 at "), "{waiting}");
    }
    let early = Request::get("/v1/products").send(cluster.api(0)).expect("a response");
    assert_eq!((early.status, early.text("code")), (503, "not_ready"));

    cluster.restart(&[1, 2]);
    let shop = Request::get("/v1/products");
    assert_eq!(shop.send(cluster.api(0)).expect("a response").status, 200);
    let ready = Request::get("/readyz").send(&health).expect("a response");
    assert_eq!(ready.status, 200);
    let refused = Request::get("/v1/products").send(&health).expect("a response");
    assert_eq!((refused.status, refused.text("code")), (404, "not_found"));
}

/// Story: a node that was removed on purpose logged an error, which woke the operator.
#[test]
fn a_removed_node_exits_with_77_without_logging_an_error() {
    let mut cluster = Cluster::start(&[]);
    let leader = cluster.leader();
    let at = (leader + 1) % 3;
    let id = (at + 1).to_string();
    let url = format!("http://{}", cluster.api(leader));
    let remove = ["cluster", "remove", &id, "--token", &cluster.admin, "--url", &url];
    let removed = run(cluster.directory(), &remove);
    assert_eq!(code(&removed), 0, "{}", stderr(&removed));
    let node = cluster.nodes[at].process.as_mut().expect("a process");
    let ended = until("the node ends", || node.0.try_wait().expect("its status"));
    assert_eq!(ended.code(), Some(77));
    let log = std::fs::read_to_string(&cluster.nodes[at].log).expect("a log");
    assert!(log.contains("was removed") && !log.contains("\"level\":\"error\""), "{log}");
}

#[test]
fn followers_do_not_wait_for_the_lease_of_a_leader_that_was_killed() {
    let mut cluster = Cluster::start(&[]);
    let leader = cluster.leader();
    let followers = [(leader + 1) % 3, (leader + 2) % 3];
    for at in followers {
        cluster.kill(&[at]);
        let patient = ["election_min=1h", "election_max=2h", "heartbeat=2s"];
        cluster.nodes[at].extra = patient.map(|setting| format!("--set=raft.{setting}")).to_vec();
        cluster.restart(&[at]);
    }
    assert_eq!(cluster.leader(), leader);
    cluster.kill(&[leader]);
    until("another node leads", || cluster.leader_seen_by(followers[0]).filter(|at| *at != leader));
}

/// Story: the leader logged every attempt to reach a member that was down, nine lines a second.
#[test]
fn the_leader_logs_only_a_few_lines_about_a_member_that_is_down() {
    let mut cluster = Cluster::start(&[]);
    let leader = cluster.leader();
    let sale = cluster.sale(5, LONG_AGO);
    let path = cluster.nodes[leader].log.clone();
    let log = || std::fs::read_to_string(&path).expect("a log");
    let before = log().len();
    cluster.kill(&[(leader + 1) % 3]);
    assert_eq!(retry(&cluster, &cluster.customers(1)[0], "one", &one_unit(&sale)).status, 201);
    // The leader gives up on the link after two seconds of failed pings.
    let lines = until("the link is given up", || {
        Some(log().split_off(before)).filter(|new| new.contains("the link to a member fails"))
    });
    assert!(lines.lines().count() <= 5, "{lines}");
}
