//! Routes for cluster diagnostics. All of them work without a leader.
//!
//! The routes for alarms and the diagnosis also accept a token signed with the master key, so that the
//! root user of a node's machine can call them without logging in.

use firstcome_api_types::diagnosis::{DiagnosisBody, DiskBody, DumpBody};
use firstcome_api_types::op;
use firstcome_api_types::rfc3339;
use firstcome_services::{advice, alarm, connection, names};

use super::{READ, checklist};
use crate::openapi::spec::MasterKey;
use crate::openapi::spec::Reads;
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::response::cluster::{cluster_body, leader_change_body, link_body, quorum_body};
use crate::response::success::ApiResponse;
use crate::route::meta::health::metrics_text;
use crate::route::table::routes;
use crate::telemetry::recent_log;

routes! {
    with { reads: Reads::None, master_key: MasterKey::Accepted, ..READ }

    /// Lists the alarms of the cluster and its members, the most urgent first, on one page unless
    /// `limit` is sent.
    list_alarms => alarms;

    /// Checks the cluster, probes the shop's domain names, and returns each problem with its remedy.
    get_diagnosis => diagnosis;

    /// Returns this node's diagnostic data for a bug report. It contains no secrets and no stored
    /// records.
    get_dump { permission: ClusterAdmin, master_key: MasterKey::InOutages } => dump;
}

async fn alarms(call: Call) -> Result<ApiResponse, Problem> {
    let cluster = call.app.node.poll_members().await;
    call.short_list(&alarm::raised(&call.app.node, &cluster, call.now()), cluster.revision)
}

async fn diagnosis(call: Call) -> Result<ApiResponse, Problem> {
    let node = &call.app.node;
    let options = &call.app.options;
    let (cluster, disks, differences, findings, on_names, on_bucket) = tokio::join!(
        node.poll_members(),
        node.poll_disks(),
        connection::differences(node),
        Box::pin(names::check_now(&options.site, node)),
        Box::pin(names::advice(&options.site, node)),
        Box::pin(options.backups.advice(node)),
    );
    let mut alarms = alarm::raised(node, &cluster, call.now());
    let mut advice = advice::on_cluster(&cluster);
    advice.extend(advice::on_repair(&cluster, &disks));
    if let Some(findings) = findings {
        alarm::apply_probe(&mut alarms, node, &findings);
        advice.extend(findings.advice);
    }
    advice.extend(on_names.into_iter().chain(differences).chain(on_bucket));
    advice.extend(options.local_proxies.advice(&options.limits.trusted_proxies));
    advice.extend(options.limits.advice_on_relay(&options.mail_in_use()));
    advice.extend(call.read_applied(|rows| options.payments.advice(rows))?.value);
    let is_production = options.production;
    advice.extend(call.read_applied(|rows| advice::on_shop(rows, is_production))?.value);
    let checklist = call.read_applied(|rows| checklist::items(&call, &cluster, rows))?.value;
    let missing = checklist.iter().flat_map(|item| &item.missing);
    advice.extend(missing.map(|finding| finding.advice.clone()));
    let body = DiagnosisBody {
        object: "diagnosis".into(),
        quorum: quorum_body(cluster.quorum()),
        alarms,
        advice,
        checklist,
        disks: disks
            .into_iter()
            .map(|(node, it)| DiskBody {
                node,
                scrubbed_at: it.scrubbed_at.map(rfc3339::format),
                repaired_at: it.repaired_at.map(rfc3339::format),
            })
            .collect(),
        links: cluster.links().map(link_body).collect(),
        leader_changes: cluster.leader_changes.iter().map(leader_change_body).collect(),
    };
    ApiResponse::json(call.route, &body)
}

async fn dump(call: Call) -> Result<ApiResponse, Problem> {
    let metrics = metrics_text(&call).await?;
    let body = DumpBody {
        object: "dump".into(),
        created_at: rfc3339::format(call.now()),
        commit: call.app.options.commit.into(),
        cluster: cluster_body(&call.app.node, &call.app.node.poll_members().await, call.now()),
        settings: call.app.options.settings.clone(),
        metrics: metrics.lines().filter(|line| !line.starts_with('#')).map(str::to_owned).collect(),
        log: recent_log::lines(),
    };
    ApiResponse::json(call.route, &body)
}
