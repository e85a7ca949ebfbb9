//! The metrics of a cluster, and the queries of the dashboard that reads them.

use std::net::TcpListener;

use serde_json::{Value, json};

use crate::support::certs::certify_nodes;
use crate::support::cluster::{Cluster, until};
use crate::support::http::Request;
use crate::support::process::OWN;

const DASHBOARD: &str = include_str!("../../deploy/grafana/firstcome.json");

/// The `/metrics` output of the leader and of a follower of one cluster.
pub(crate) struct Scrape {
    pub(crate) leader: String,
    pub(crate) follower: String,
    /// The id of the sale.
    pub(crate) sale: String,
}

impl Scrape {
    /// Has twelve buyers order five units from a cluster with certificates and a webhook.
    pub(crate) fn after_a_sale() -> Self {
        let mut cluster = Cluster::stopped([OWN; 3], &[]);
        certify_nodes(&mut cluster, 365);
        for node in &mut cluster.nodes {
            node.extra.push("--set=webhooks.private_networks=127.0.0.1".to_owned());
        }
        cluster.restart(&[0, 1, 2]);
        let sale = cluster.sale(5, "2026-01-01T00:00:00Z");
        // A webhook endpoint that accepts connections and never responds.
        let receiver = TcpListener::bind("127.0.0.1:0").expect("a port");
        let url = format!("http://{}/events", receiver.local_addr().expect("its address"));
        cluster.create("/v1/admin/webhooks", "hook", &json!({ "url": url }));
        let order = json!({ "lines": [{ "sale_id": sale, "quantity": 1 }] }).to_string();
        let tokens = cluster.customers(12);
        let answers = tokens.iter().enumerate().map(|(n, token)| {
            let ask = Request::post("/v1/orders", &order).by(token).key("order");
            ask.send(cluster.api(n % 3)).expect("an answer").status
        });
        let answers: Vec<_> = answers.collect();
        assert_eq!(answers.iter().filter(|status| **status == 201).count(), 5, "{answers:?}");

        let leader = cluster.leader();
        let read =
            |at: usize| Request::get("/metrics").text_from(cluster.api(at)).expect("metrics");
        // These metrics appear only once a peer has responded.
        let about_peers =
            ["\nfirstcome_raft_peer_lag_entries{", "\nfirstcome_peer_round_trip_seconds{"];
        let metrics = until("the leader has heard from the others", || {
            let metrics = read(leader);
            about_peers.iter().all(|name| metrics.contains(name)).then_some(metrics)
        });
        Self { leader: metrics, follower: read((leader + 1) % 3), sale }
    }
}

/// The queries of the dashboard.
pub(crate) fn queries() -> Vec<String> {
    let dashboard: Value = serde_json::from_str(DASHBOARD).expect("JSON");
    let panels = dashboard["panels"].as_array().expect("panels");
    let targets = panels.iter().filter_map(|panel| panel["targets"].as_array()).flatten();
    let queries = targets.map(|target| target["expr"].as_str().expect("a query").to_owned());
    let queries: Vec<_> = queries.collect();
    assert!(queries.len() > 20, "{queries:?}");
    queries
}
