//! The metrics that Prometheus scrapes from a node.

use serde_json::Value;

use crate::support::cluster::free_ports;
use crate::support::http::Request;
use crate::support::metrics::Scrape;
use crate::support::process::{code, firstcome, run, stderr, stdout};
use crate::support::serve::{SERVE, serving};

#[test]
fn metrics_include_counts_of_events_http_errors_and_held_units() {
    let Scrape { leader: metrics, sale, .. } = Scrape::after_a_sale();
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
}

#[test]
fn the_stock_metrics_of_sales_are_shown_on_the_ops_port_but_not_the_public_one() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let inside = format!("127.0.0.1:{}", free_ports(1)[0]);
    let port = format!("node.listen.ops={inside}");
    // With `limits.loopback`, local requests are treated like those of any other client.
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
