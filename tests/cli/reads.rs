//! Catalogue reads that run concurrently with purchases.

use std::collections::BTreeMap;
use std::sync::Barrier;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use serde_json::{Value, json};

use crate::support::cluster::{Cluster, assert_keeps_its_leader, one_unit, until};
use crate::support::http::{Reader, Request};
use crate::support::process::{code, run, stderr, stdout};

const LONG_AGO: &str = "2026-01-01T00:00:00Z";
const PRODUCTS: usize = 400;
const SALES: usize = 5;
const PURCHASES: usize = 60;
const READERS_PER_NODE: usize = 8;
/// Expensive catalogue reads: a search with no matches, a search that matches everything and
/// returns a large page, a filter on a state that is computed for each row, and a filter that
/// rejects every row.
const READS: [&str; 4] = [
    "/v1/products?q=zzzz",
    "/v1/products?q=a&limit=100",
    "/v1/sales?state=open",
    "/v1/products?status=out_of_stock",
];

/// Creates products with long descriptions, and sales of some of them.
fn fill(cluster: &Cluster) {
    let text: String = "Cast by hand from recycled glass. ".chars().cycle().take(4800).collect();
    thread::scope(|scope| {
        for part in 0..READERS_PER_NODE {
            let text = &text;
            scope.spawn(move || {
                for at in (part..PRODUCTS).step_by(READERS_PER_NODE) {
                    let product = json!({
                        "name": format!("Glass lamp {at}"), "description": text, "stock": 10,
                        "no_shipping": true, "price": {"amount": 15000, "currency": "KRW"},
                    });
                    let key = format!("product-{at}");
                    let product = cluster.create("/v1/admin/products", &key, &product);
                    if at < SALES {
                        let sale = json!({
                            "product_id": product["id"], "title": "Spring", "units": 10,
                            "opens_at": LONG_AGO, "per_customer_limit": 1, "allow_past": true,
                        });
                        cluster.create("/v1/admin/sales", &format!("sale-{at}"), &sale);
                    }
                }
            });
        }
    });
}

/// Reads continuously until `over` is set or a read fails, and returns the count of each status.
/// After the first read, waits until every other reader has also read once.
fn read_until(
    over: &AtomicBool,
    all_read: &Barrier,
    address: &str,
    number: usize,
) -> BTreeMap<String, u64> {
    let mut reader = Reader::new(address);
    let mut seen = BTreeMap::new();
    for turn in 0.. {
        let path = READS[(number + turn) % READS.len()];
        let read = reader.get(path);
        let label = read.map_or_else(|error| format!("{path}: {error}"), |read| read.to_string());
        // A 503 is fine too: the node sheds reads in favor of purchases.
        let failed = label != "200" && label != "503";
        *seen.entry(label).or_default() += 1;
        if turn == 0 {
            all_read.wait();
        }
        if failed || over.load(Ordering::Relaxed) {
            break;
        }
    }
    seen
}

/// Story: a search scanned thousands of rows while holding the lock needed to apply log entries, on
/// the threads that send heartbeats. 32 anonymous connections per node stopped all sales and made
/// the leader lose its leadership.
#[test]
fn catalogue_reads_neither_stop_purchases_nor_change_the_leader() {
    assert_keeps_its_leader(buy_beside_reads);
}

/// Buys from a new cluster while many clients read, and returns whether the leader stayed the same.
fn buy_beside_reads() -> bool {
    let cluster = Cluster::start(&[]);
    fill(&cluster);
    let sale = cluster.sale(PURCHASES as u64, LONG_AGO);
    let body = one_unit(&sale);
    let buyers = cluster.customers(PURCHASES);
    cluster.leader();
    let before = cluster.terms();

    let all_read = Barrier::new(3 * READERS_PER_NODE + 1);
    let over = AtomicBool::new(false);
    let (bought, read) = thread::scope(|scope| {
        let readers = (0..3 * READERS_PER_NODE).map(|number| {
            let cluster = &cluster;
            let all_read = &all_read;
            let over = &over;
            scope.spawn(move || read_until(over, all_read, cluster.api(number % 3), number))
        });
        let readers: Vec<_> = readers.collect();
        all_read.wait();
        let bought = buyers.iter().enumerate().map(|(at, token)| {
            let ask = Request::post("/v1/orders", &body).by(token).key("once");
            let answer = ask.send(cluster.api(at % 3));
            answer.map_or_else(|error| error.to_string(), |answer| answer.status.to_string())
        });
        let bought: Vec<String> = bought.collect();
        over.store(true, Ordering::Relaxed);
        let read = readers.into_iter().map(|reader| reader.join().expect("a reader"));
        (bought, read.collect::<Vec<_>>())
    });

    assert_eq!(bought, vec!["201"; PURCHASES]);
    for seen in &read {
        assert!(seen.keys().all(|label| label == "200" || label == "503"), "{seen:?}");
    }
    cluster.terms() == before
}

#[test]
fn bench_reports_purchases_and_reads_separately_for_each_read_path() {
    let here = tempfile::tempdir().expect("a directory");
    let command = "bench --json --nodes 1 --connections 2 --warmup 0 --seconds 1 --products 20 \
                   --sales 2 --random-buyers \
                   --readers 2 --read-path /livez --read-path /v1/products?q=lamp";
    // On a busy machine, the node may shed every search of a one-second round.
    let report = until("a run in which searches are not all shed", || {
        let output = run(here.path(), &command.split_whitespace().collect::<Vec<_>>());
        assert_eq!(code(&output), 0, "{}{}", stdout(&output), stderr(&output));
        let report: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
        assert_eq!(report["violations"], json!([]));
        let searches = report["beside"][1]["reads"]["answers"].as_object().expect("an object");
        let are_shed = searches.keys().eq(["503 overloaded"]);
        (!are_shed).then_some(report)
    });
    let rounds = report["beside"].as_array().expect("a list");
    let paths: Vec<_> = rounds.iter().map(|round| &round["path"]).collect();
    assert_eq!(paths, ["/livez", "/v1/products?q=lamp"]);
    for round in rounds {
        let count = |of: &Value| of["200"].as_u64().or(of["201"].as_u64());
        assert!(count(&round["reads"]["answers"]) > Some(0), "{round}");
        assert!(count(&round["purchases"]["answers"]) > Some(0), "{round}");
        assert_eq!(round["purchases"]["answers"].as_object().map(serde_json::Map::len), Some(1));
        assert_eq!(round["elections"], 0, "{round}");
    }
}

#[test]
fn bench_checks_the_stock_ledger_across_all_variants_of_a_sale() {
    let here = tempfile::tempdir().expect("a directory");
    let command = "bench --json --nodes 1 --connections 3 --warmup 0 --seconds 1 --rate 30 \
                   --variants 3 --sold-out";
    let output = run(here.path(), &command.split_whitespace().collect::<Vec<_>>());
    assert_eq!(code(&output), 0, "{}{}", stdout(&output), stderr(&output));
    let report: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
    // Each variant has one unit.
    assert_eq!(report["ledger"]["held"], 3, "{report}");
    assert_eq!(report["ledger"]["orders_checked"], 3, "{report}");
}

/// Story: a few anonymous clients could block all purchases. `just long-abuse` measures the
/// purchase throughput that remains with ten thousand abusive connections.
#[test]
fn purchases_succeed_and_the_leader_is_unchanged_under_each_kind_of_abusive_traffic() {
    assert_keeps_its_leader(buy_beside_abuse);
}

/// Runs `bench --abuse`, checks its report, and returns whether there was no election.
fn buy_beside_abuse() -> bool {
    /// A node's baseline memory, plus the allowance for large responses that clients never read.
    const MEMORY_MIB: u64 = 300 + 128;
    let here = tempfile::tempdir().expect("a directory");
    let command = "bench --json --connections 1 --warmup 0 --seconds 1 --products 200 \
                   --readers 20 --abuse";
    let output = run(here.path(), &command.split_whitespace().collect::<Vec<_>>());
    assert_eq!(code(&output), 0, "{}{}", stdout(&output), stderr(&output));
    let report: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
    assert_eq!(report["violations"], json!([]));
    let rounds = report["beside"].as_array().expect("a list");
    assert_eq!(rounds.len(), 7);
    if rounds.iter().any(|round| round["elections"] != 0) {
        return false;
    }
    for round in rounds {
        let answers = round["purchases"]["answers"].as_object().expect("counts");
        assert_eq!(answers.keys().collect::<Vec<_>>(), ["201"], "{round}");
        assert_eq!(round["purchases"]["lost"], 0, "{round}");
        assert!(round["memory_mib"].as_u64() < Some(MEMORY_MIB), "{round}");
    }
    true
}

/// Story: the member list accepted a `limit`, but returned all members.
#[test]
fn the_member_list_is_paginated_by_limit_and_cursor() {
    let cluster = Cluster::start(&[]);
    let page = |query: &str| {
        let path = format!("/v1/cluster/members?consistency=local{query}");
        let page =
            Request::get(&path).by(&cluster.admin).send(cluster.api(0)).expect("a page").body;
        let members = page["data"].as_array().expect("members").iter();
        let ids: Vec<_> = members.filter_map(|member| member["id"].as_u64()).collect();
        (ids, page["next_cursor"].as_str().map(str::to_owned))
    };
    assert_eq!(page(""), (vec![1, 2, 3], None));
    let (first, cursor) = page("&limit=2");
    assert_eq!(first, [1, 2]);
    assert_eq!(page(&format!("&limit=2&cursor={}", cursor.expect("a cursor"))), (vec![3], None));
}
