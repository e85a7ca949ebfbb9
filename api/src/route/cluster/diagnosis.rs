//! What is wrong with the cluster. All of it works without a leader.

use firstcome_api_types::cluster::{Alarm, ClusterBody, QuorumBody};
use firstcome_api_types::rfc3339;
use firstcome_domain::Permission;
use firstcome_services::alarm;
use serde::Serialize;
use utoipa::ToSchema;

use super::{READ, whole_list};
use crate::openapi::spec::{Reads, Spec, Success, schema_of};
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::response::answer::Answer;
use crate::response::cluster::{cluster_body, quorum_body};
use crate::route::meta::health::metrics_text;
use crate::route::routes::Routes;
use crate::telemetry::recent_log;

const ALARMS: Spec = Spec {
    path: "/v1/cluster/alarms",
    operation: "list_alarms",
    summary: "Lists the alarms of the cluster and its members, the most urgent first, on one page.",
    reads: Reads::None,
    success: Success::List(schema_of::<Alarm>()),
    ..READ
};
const DIAGNOSIS: Spec = Spec {
    path: "/v1/cluster/diagnosis",
    operation: "get_diagnosis",
    summary: "Checks the cluster, and returns what fails with its remedy.",
    success: Success::One(schema_of::<DiagnosisBody>()),
    ..ALARMS
};
const DUMP: Spec = Spec {
    path: "/v1/cluster/dump",
    operation: "get_dump",
    summary: "Returns what a bug report needs from this node: no secrets and no rows.",
    permission: Permission::ClusterAdmin,
    success: Success::One(schema_of::<DumpBody>()),
    ..ALARMS
};

/// Adds the routes of this file.
pub(super) fn register(routes: Routes) -> Routes {
    routes.with(&ALARMS, alarms).with(&DIAGNOSIS, diagnosis).with(&DUMP, dump)
}

async fn alarms(call: Call) -> Result<Answer, Problem> {
    let cluster = call.app.node.poll_members().await;
    whole_list(&call, alarm::raised(&call.app.node, &cluster, call.now()), cluster.revision)
}

/// The result of all checks.
#[derive(Serialize, ToSchema)]
#[schema(as = Diagnosis)]
struct DiagnosisBody {
    /// Always `diagnosis`.
    #[schema(example = "diagnosis")]
    object: &'static str,
    quorum: QuorumBody,
    /// The checks that fail; empty if the cluster is healthy.
    alarms: Vec<Alarm>,
    /// What works, but is unwise for a real shop.
    advice: Vec<String>,
}

async fn diagnosis(call: Call) -> Result<Answer, Problem> {
    let cluster = call.app.node.poll_members().await;
    let body = DiagnosisBody {
        object: "diagnosis",
        quorum: quorum_body(cluster.quorum()),
        alarms: alarm::raised(&call.app.node, &cluster, call.now()),
        advice: alarm::advice(&cluster),
    };
    Answer::json(call.route, &body)
}

/// One node, for a bug report.
#[derive(Serialize, ToSchema)]
#[schema(as = Dump)]
struct DumpBody {
    /// Always `dump`.
    #[schema(example = "dump")]
    object: &'static str,
    created_at: String,
    /// What the node was built from.
    #[schema(example = "3f2a9c41d0")]
    commit: &'static str,
    cluster: ClusterBody,
    /// The settings that differ from their defaults. Secrets are in files, never in settings.
    settings: Vec<String>,
    /// The samples of `/metrics`.
    metrics: Vec<String>,
    /// The last 1000 lines of the log at level `info` or above.
    log: Vec<String>,
}

async fn dump(call: Call) -> Result<Answer, Problem> {
    let metrics = metrics_text(&call).await?;
    let body = DumpBody {
        object: "dump",
        created_at: rfc3339::format(call.now()),
        commit: call.app.options.commit,
        cluster: cluster_body(&call.app.node, &call.app.node.poll_members().await, call.now()),
        settings: call.app.options.settings.clone(),
        metrics: metrics.lines().filter(|line| !line.starts_with('#')).map(str::to_owned).collect(),
        log: recent_log::lines(),
    };
    Answer::json(call.route, &body)
}
