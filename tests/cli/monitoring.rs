//! What Prometheus reads, and what is made of it: alerts and a dashboard.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use crate::cluster::{Cluster, free_ports, until};
use crate::http::Request;
use crate::node::{SERVE, serving};
use crate::process::{code, firstcome, run, stderr, stdout};
use crate::tools::{not_run, succeeds};

const DASHBOARD: &str = include_str!("../../deploy/grafana/firstcome.json");
const ALERTS: &str = include_str!("../../deploy/prometheus/alerts.yml");
const OPERATIONS: &str = concat!(
    include_str!("../../docs/operations/backup.md"),
    include_str!("../../docs/operations/failures.md"),
    include_str!("../../docs/operations/monitoring.md"),
);

/// Runs promtool in `deploy/prometheus`; `None` without promtool.
fn promtool(arguments: &[&str], input: &str) -> Option<String> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("deploy/prometheus");
    if !succeeds(&directory, "promtool", &["--version"]) {
        not_run(&format!("promtool {}", arguments.join(" ")), "install Debian's prometheus");
        return None;
    }
    let mut command = Command::new("promtool");
    command.args(arguments).current_dir(directory).stdin(Stdio::piped());
    let mut child =
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("promtool");
    child.stdin.take().expect("a pipe").write_all(input.as_bytes()).expect("it reads");
    let output = child.wait_with_output().expect("promtool ends");
    let said = format!("{}{}", stdout(&output), stderr(&output));
    assert_eq!(code(&output), 0, "promtool {arguments:?}: {said}");
    Some(said)
}

/// The queries of the dashboard.
fn queries() -> Vec<String> {
    let dashboard: Value = serde_json::from_str(DASHBOARD).expect("JSON");
    let panels = dashboard["panels"].as_array().expect("panels");
    let targets = panels.iter().filter_map(|panel| panel["targets"].as_array()).flatten();
    let queries = targets.map(|target| target["expr"].as_str().expect("a query").to_owned());
    let queries: Vec<_> = queries.collect();
    assert!(queries.len() > 20, "{queries:?}");
    queries
}

/// The metrics of a node that a text names: `firstcome_...` and `process_...`.
fn named(text: &str) -> BTreeSet<&str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    let is_metric = |word: &&str| word.starts_with("firstcome_") || word.starts_with("process_");
    words.filter(is_metric).collect()
}

/// The names of all metrics, and of their samples: a histogram has several.
fn names(metrics: &str) -> BTreeSet<&str> {
    let lines = metrics.lines().filter(|line| !line.starts_with("# HELP"));
    let names = lines.map(|line| line.strip_prefix("# TYPE ").unwrap_or(line));
    names.filter_map(|line| line.split(['{', ' ']).next()).collect()
}

#[test]
fn monitoring_names_only_metrics_that_a_cluster_has() {
    let mut cluster = Cluster::stopped([crate::process::OWN; 3], &[]);
    crate::encryption::certify_nodes(&mut cluster, 365);
    cluster.restart(&[0, 1, 2]);
    let sale = cluster.sale(5, "2026-01-01T00:00:00Z");
    cluster.create("/v1/admin/webhooks", "hook", &json!({ "url": "https://shop.example/events" }));
    let order = json!({ "lines": [{ "sale_id": sale, "quantity": 1 }] }).to_string();
    let tokens = cluster.customers(12);
    let answers = tokens.iter().enumerate().map(|(n, token)| {
        let ask = Request::post("/v1/orders", &order).by(token).key("order");
        ask.send(cluster.api(n % 3)).expect("an answer").status
    });
    let answers: Vec<_> = answers.collect();
    assert_eq!(answers.iter().filter(|status| **status == 201).count(), 5, "{answers:?}");

    let leader = cluster.leader();
    let read = |at: usize| Request::get("/metrics").text_from(cluster.api(at)).expect("metrics");
    let metrics = until("the leader knows how far the others are", || {
        let metrics = read(leader);
        metrics.contains("\nfirstcome_raft_peer_lag_entries{").then_some(metrics)
    });
    for metrics in [&metrics, &read((leader + 1) % 3)] {
        promtool(&["check", "metrics"], metrics);
    }
    for line in [
        "firstcome_events_total{event=\"order.created\"} 5",
        "firstcome_events_total{event=\"order.expired\"} 0",
        "firstcome_http_problems_total{code=\"outcome_unknown\"} 0",
    ] {
        assert!(metrics.lines().any(|written| written == line), "{line} in\n{metrics}");
    }
    let held =
        format!("firstcome_sale_units{{sale=\"{sale}\",title=\"Spring\",account=\"held\"}} 5");
    assert!(metrics.contains(&held), "{held} in\n{metrics}");

    let known = names(&metrics);
    let (queries, mut texts) = (queries(), vec![ALERTS, OPERATIONS]);
    texts.extend(queries.iter().map(String::as_str));
    let wanted: BTreeSet<_> = texts.into_iter().flat_map(named).collect();
    let unknown: Vec<_> = wanted.difference(&known).collect();
    assert!(wanted.len() > 30, "{wanted:?}");
    assert!(unknown.is_empty(), "no node has {unknown:?}");
}

#[test]
fn alerts_fire_when_they_should_and_lead_to_a_page() {
    promtool(&["check", "config", "prometheus.yml"], "");
    promtool(&["test", "rules", "alerts_test.yml"], "");
    // The queries of the dashboard as rules, to have them parsed.
    let mut rules = "groups:\n- name: dashboard\n  rules:\n".to_owned();
    for query in queries() {
        writeln!(rules, "  - {{record: panel, expr: {}}}", json!(query)).expect("a string");
    }
    let here = tempfile::tempdir().expect("a directory");
    let file = here.path().join("rules.yml");
    std::fs::write(&file, rules).expect("the file");
    promtool(&["check", "rules", "--lint=none", file.to_str().expect("a path")], "");

    let links = ALERTS.lines().filter_map(|line| line.trim().strip_prefix("runbook_url: "));
    let links: Vec<_> = links.collect();
    assert_eq!(links.len(), ALERTS.matches("- alert: ").count(), "each alert has a page");
    for link in links {
        let page = link.split_once("/blob/main/").expect("a page of this repository").1;
        let (file, anchor) = page.split_once('#').unwrap_or((page, ""));
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(file);
        let text = std::fs::read_to_string(path).expect("the page exists");
        let mut headings = text.lines().filter_map(|line| line.strip_prefix("## "));
        let found = headings.any(|heading| heading.to_lowercase().replace(' ', "-") == anchor);
        assert!(anchor.is_empty() || found, "{file} has no heading for #{anchor}");
    }
}

#[test]
fn the_port_that_customers_do_not_reach_shows_the_stock_of_sales() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let inside = format!("127.0.0.1:{}", free_ports(1)[0]);
    let port = format!("node.listen.ops={inside}");
    // With limits, this machine is a client like any other.
    let more = ["--set", &port, "--set", "limits.loopback=true"];
    let (_node, address, _log) = serving(firstcome(here, &[SERVE, &more].concat()));
    let url = format!("http://{address}");
    let create = |arguments: &[&str]| {
        let output = run(here, &[&["--json"], arguments, &["--url", &url]].concat());
        assert_eq!(code(&output), 0, "{arguments:?}: {}", stderr(&output));
        let created: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
        created["id"].as_str().expect("an id").to_owned()
    };
    let lamp = ["product", "create", "--name", "Lamp", "--price", "15000KRW", "--stock", "5"];
    let product = create(&lamp);
    create(&["sale", "create", "--product", &product, "--title", "Spring", "--units", "5"]);
    for (address, is_shown) in [(&address, false), (&inside, true)] {
        let metrics = Request::get("/metrics").text_from(address).expect("metrics");
        assert_eq!(metrics.contains("firstcome_sale_units{"), is_shown, "{metrics}");
    }
}
