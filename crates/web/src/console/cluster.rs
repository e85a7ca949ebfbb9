//! Cluster status: leader, replication lag, alarms and fault tolerance.

use std::time::Duration;

use firstcome_api_types::cluster::{ClusterBody, MemberBody};
use firstcome_api_types::op;
use firstcome_i18n::text;
use maud::{Html, html};

use super::action;
use super::parts::{cell, or_dash, table, titled};
use crate::error::PageError;
use crate::format::time;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{badge, word};

/// How long the page waits for the other nodes.
const TIMEOUT: Duration = Duration::from_secs(3);

fn gibibytes(bytes: u64) -> String {
    let tenths = (bytes >> 20) * 10 / 1024;
    format!("{}.{} GiB", tenths / 10, tenths % 10)
}

pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    let cluster = read(v).await?;
    let at = |at: Option<&str>| or_dash(at.map(|at| time(v, at)));
    let upkeep = cluster.members.iter().map(|it| {
        [cell(&it.name), at(it.backup_at.as_deref()), at(it.certificate_expires_at.as_deref())]
    });
    let invitations = invitations(v).await;
    let body = html! {
        section data-live {
            dl.figures {
                div { dt { (word(v, "name")) } dd { (cluster.name) } }
                div { dt { (word(v, "leader")) } dd { (or_dash(cluster.leader.as_ref())) } }
                div { dt { (word(v, "can_lose")) } dd { (cluster.can_lose) } }
                div { dt { (text!(v, "console-cluster-alarms")) } dd { (cluster.alarms.len()) } }
            }
            @for alarm in &cluster.alarms {
                div.refused lang="en" {
                    strong { @if let Some(node) = &alarm.node { (node) ": " } (alarm.detail) }
                    p.hint { code { (alarm.name) } " · " (super::help::remedy(&alarm.remedy)) }
                }
            }
            @for warning in &cluster.warnings { p.refused lang="en" { (warning) } }
            (member_table(v, &cluster, &cluster.members))
        }
        div.steps { (action::button(v, "cluster/members")) }
        (invitations)
        h2 { (text!(v, "console-cluster-backups-and-certificates")) }
        section data-live { (table(v, ["node", "newest_backup", "certificate_expires"], upkeep)) }
        p.hint { (text!(v, "console-cluster-backup-hint")) }
    };
    Ok(titled(&word(v, "cluster"), &body))
}

/// Fetches the unexpired invitations for hosts to join the cluster, and renders them as a table
/// with the command that revokes one. Renders nothing if there are none, or they cannot be listed.
async fn invitations(v: &Visit) -> Html {
    let listed = if v.may(op::list_invitations::OPERATION) {
        v.send(op::list_invitations().local()).await.ok()
    } else {
        None
    };
    let all = listed.map_or_default(|it| it.data);
    let rows = all.iter().map(|it| {
        [html! { samp { (it.id) } }, time(v, &it.expires_at), or_dash(it.used_by.as_ref())]
    });
    html! { @if !all.is_empty() {
        h2 { (word(v, "invitations")) }
        (table(v, ["invitation", "valid_until", "used_by"], rows))
        p.hint { (text!(v, "console-cluster-revoke")) " " code { "sudo firstcome invitation revoke ID" } }
    } }
}

/// Fetches the cluster's status from all members. Falls back to this node's own view on an error or a
/// timeout. That happens when there is no leader, which is when staff need the status most.
pub(super) async fn read(v: &Visit) -> Result<ClusterBody, PageError> {
    match tokio::time::timeout(TIMEOUT, v.send(op::get_cluster().linearizable())).await {
        Ok(Ok(cluster)) => Ok(cluster),
        _ => v.send(op::get_cluster().local()).await,
    }
}

pub(super) fn role<'m>(cluster: &ClusterBody, member: &'m MemberBody) -> &'m str {
    if cluster.leader.as_ref() == Some(&member.name) { "leader" } else { member.role.as_str() }
}

pub(super) fn member_table(v: &Visit, cluster: &ClusterBody, members: &[MemberBody]) -> Html {
    let rows = members.iter().map(|it| {
        [
            html! { a href={ "/console/cluster/members/" (it.id) } { (it.name) } },
            html! {
                (badge(v, role(cluster, it)))
                @if !it.reachable { " " (badge(v, "unreachable")) }
                @if it.drained == Some(true) { " " (badge(v, "drained")) }
            },
            html! { code { (it.api) } },
            or_dash(it.lag),
            or_dash(it.disk_free_bytes.map(gibibytes)),
            or_dash(it.clock_offset_ms.map(|ms| format!("{ms} ms"))),
            or_dash(it.version.as_ref()),
        ]
    });
    table(v, ["node", "role", "api", "lag", "disk_free", "clock", "version"], rows)
}
