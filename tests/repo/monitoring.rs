//! Alerts, the dashboard and the operator's pages name metrics and pages that exist.

use std::collections::BTreeSet;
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
fn monitoring_names_only_metrics_that_a_cluster_has() {
    let metrics = Scrape::after_a_sale().leader;
    let known = names(&metrics);
    let mut texts = queries();
    texts.push(read(ALERTS));
    // Elsewhere, such words are also crates, cookies and packages.
    let is_for_operators = |page: &&PathBuf| page.to_string_lossy().starts_with("docs/operate");
    texts.extend(pages().iter().filter(is_for_operators).map(read));
    let wanted: BTreeSet<_> = texts.iter().flat_map(|text| named(text)).collect();
    let unknown: Vec<_> = wanted.difference(&known).collect();
    assert!(wanted.len() > 30, "{wanted:?}");
    assert!(unknown.is_empty(), "no node has {unknown:?}");
}

#[test]
fn every_alert_links_to_a_page() {
    let alerts = read(ALERTS);
    let links = alerts.matches("runbook_url: \"{{ $externalLabels.shop_url }}/manual/");
    assert_eq!(links.count(), alerts.matches("- alert: ").count());
}
