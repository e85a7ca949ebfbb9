//! The status of a cluster as text.

use std::time::Duration;

use firstcome_api_types::cluster::ClusterBody;
use firstcome_api_types::operation::Request;
use firstcome_domain::Role;
use firstcome_terminal::client::{Remote, print};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output::{self, Cell, Format, cells, labeled, table_of};
use indicatif::HumanBytes;

use crate::command::doctor;
use crate::command::member::tolerates;

/// Fetches and prints the cluster's status every second until interrupted. A failed request prints
/// its error and does not end the loop, because people watch during outages. `is_local` means that
/// `read` asks only for the connected node's own view.
pub(super) async fn watch(
    remote: &Remote,
    read: Request<ClusterBody>,
    is_local: bool,
    format: Format,
) -> anyhow::Result<Exit> {
    loop {
        // Create a new client for each request, because a generated access token expires.
        let response = remote.client(Role::Admin)?.send(read.clone()).await;
        if !format.is_json() {
            output::clear_screen();
        }
        if let Err(error) = response.and_then(|it| print(&it, format, |it| summary(it, is_local))) {
            output::error(format.is_json(), Exit::of(&error), &error);
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

pub(super) fn summary(cluster: &ClusterBody, is_local: bool) -> String {
    let ClusterBody { name, id, term, revision, .. } = cluster;
    let leader = cluster.leader.cell();
    let tolerates = if is_local {
        "what one node knows: the others were not asked".to_owned()
    } else {
        tolerates(cluster.can_lose)
    };
    let warnings = labeled("warning", &cluster.warnings);
    let alarms: String = cluster.alarms.iter().map(doctor::headline).collect();
    let headers = ["ID", "NAME", "API", "ROLE", "APPLIED", "LAG", "REACHABLE"];
    let members = table_of(&cluster.members, &headers, |it| {
        let was_asked = !is_local || it.id == cluster.node_id;
        let reachable = if was_asked { it.reachable.cell() } else { "not asked".to_owned() };
        cells![it.id, it.name, it.api, it.role, it.applied, it.lag, reachable]
    });
    format!(
        "cluster {name} ({id})\nleader {leader}, term {term}, revision {revision}\n{tolerates}\n\
         {warnings}{alarms}\n{members}"
    )
}

pub(super) fn member_ids(cluster: &ClusterBody) -> String {
    cluster.members.iter().map(|member| member.id.to_string() + "\n").collect()
}

pub(super) fn machines(cluster: &ClusterBody) -> String {
    let headers =
        ["ID", "NAME", "API", "ROLE", "VERSION", "LAG", "CONTACT", "CLOCK", "STATE", "LOG", "FREE"];
    let size = |bytes: Option<u64>| bytes.map(|bytes| HumanBytes(bytes).to_string());
    table_of(&cluster.members, &headers, |it| {
        cells![
            it.id,
            it.name,
            it.api,
            it.role,
            it.version,
            it.lag,
            it.last_contact_ms.map(|ms| format!("{ms} ms")),
            it.clock_offset_ms.map(|ms| format!("{ms} ms")),
            size(it.state_bytes),
            size(it.log_bytes),
            size(it.disk_free_bytes)
        ]
    })
}
