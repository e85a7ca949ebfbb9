//! Metrics, alerts and the dashboard, checked by promtool.

use std::fmt::Write as _;
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::json;

use crate::install::require;
use crate::support::metrics::{Scrape, queries};
use crate::support::process::{code, stderr, stdout};

/// Runs promtool in `deploy/prometheus`. It must succeed.
fn promtool(arguments: &[&str], input: &str) {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("deploy/prometheus");
    require("promtool --version", "prometheus");
    let mut command = Command::new("promtool");
    command.args(arguments).current_dir(directory).stdin(Stdio::piped());
    let mut child =
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("promtool");
    child.stdin.take().expect("a pipe").write_all(input.as_bytes()).expect("it reads");
    let output = child.wait_with_output().expect("promtool ends");
    let said = format!("{}{}", stdout(&output), stderr(&output));
    assert_eq!(code(&output), 0, "promtool {arguments:?}: {said}");
}

#[test]
fn metrics_follow_the_conventions_of_prometheus() {
    let Scrape { leader, follower, .. } = Scrape::after_a_sale();
    for metrics in [leader, follower] {
        promtool(&["check", "metrics"], &metrics);
    }
}

#[test]
fn the_alert_rules_pass_their_promtool_tests_and_the_dashboard_queries_parse() {
    promtool(&["check", "config", "prometheus.yml"], "");
    promtool(&["test", "rules", "alerts_test.yml"], "");
    // Wraps the dashboard's queries in recording rules, so that promtool parses them.
    let mut rules = "groups:\n- name: dashboard\n  rules:\n".to_owned();
    for query in queries() {
        writeln!(rules, "  - {{record: panel, expr: {}}}", json!(query)).expect("a string");
    }
    let here = tempfile::tempdir().expect("a directory");
    let file = here.path().join("rules.yml");
    std::fs::write(&file, rules).expect("the file");
    promtool(&["check", "rules", "--lint=none", file.to_str().expect("a path")], "");
}
