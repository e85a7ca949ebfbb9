//! Alerts, the dashboard and the operator's pages name metrics and pages that exist.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use crate::files::{pages, read};
use crate::support::metrics::{Scrape, queries};

const ALERTS: &str = "deploy/prometheus/alerts.yml";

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
fn dashboards_alerts_and_operator_docs_mention_only_metrics_that_nodes_export() {
    let metrics = Scrape::after_a_sale().leader;
    let known = names(&metrics);
    let mut texts = queries();
    texts.push(read(ALERTS));
    // Only operator pages are checked. On other pages, such names may be crates, cookies or
    // packages.
    let is_for_operators = |page: &&PathBuf| {
        let folders = ["docs/operate", "docs/runbook"];
        let references = ["traffic.md", "restore-rules.md", "cluster-rules.md"];
        folders.iter().any(|it| page.starts_with(it))
            || references.iter().any(|it| page.ends_with(it))
    };
    texts.extend(pages().iter().filter(is_for_operators).map(read));
    let wanted: BTreeSet<_> = texts.iter().flat_map(|text| named(text)).collect();
    let unknown: Vec<_> = wanted.difference(&known).collect();
    assert!(wanted.len() > 30, "{wanted:?}");
    assert!(unknown.is_empty(), "no node has {unknown:?}");
}

/// Returns the type and the help text of each metric in the output of `/metrics`, by its name.
fn described(metrics: &str) -> BTreeMap<&str, (&str, &str)> {
    let mut described = BTreeMap::<_, (_, _)>::new();
    for line in metrics.lines() {
        match line.splitn(4, ' ').collect::<Vec<_>>()[..] {
            ["#", "TYPE", name, kind] => described.entry(name).or_default().0 = kind,
            ["#", "HELP", name, help] => described.entry(name).or_default().1 = help,
            _ => {}
        }
    }
    described
}

#[test]
fn the_manual_lists_every_metric_with_its_help_text() {
    let metrics = Scrape::after_a_sale().leader;
    let mut table = vec!["| Metric | Type | Meaning |\n|---|---|---|\n".to_owned()];
    for (name, (kind, help)) in described(&metrics) {
        table.push(format!("| `{name}` | {kind} | {help} |\n"));
    }
    firstcome_testing::reference::check("metrics", &table.concat());
}

#[test]
fn every_prometheus_alert_has_a_runbook_url_in_the_manual() {
    let alerts = read(ALERTS);
    let links = alerts.matches("runbook_url: \"{{ $externalLabels.shop_url }}/manual/");
    assert_eq!(links.count(), alerts.matches("- alert: ").count());
}
