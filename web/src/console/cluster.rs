//! The nodes: who leads, who is behind, what is wrong, and how many may be lost.

use std::time::Duration;

use maud::{Markup, html};
use serde::Deserialize;

use super::{cell, or_dash, table, titled, verb};
use crate::Page;
use crate::look::time;
use crate::visit::{PageError, Visit};
use crate::words::{badge, word};

/// What this node knows by itself.
pub(super) const LOCAL: &str = "/v1/cluster?consistency=local";
/// How long the page waits for the other nodes.
const PATIENCE: Duration = Duration::from_secs(3);

#[derive(Deserialize)]
pub(super) struct Cluster {
    name: String,
    /// The node that responds.
    pub(super) node: String,
    pub(super) leader: Option<String>,
    pub(super) can_lose: u64,
    warnings: Vec<String>,
    alarms: Vec<Alarm>,
    pub(super) members: Vec<Member>,
}

#[derive(Deserialize)]
struct Alarm {
    name: String,
    node: Option<String>,
    detail: String,
    remedy: String,
}

#[derive(Deserialize)]
pub(super) struct Member {
    pub(super) id: u64,
    pub(super) name: String,
    pub(super) api: String,
    pub(super) role: String,
    pub(super) drained: Option<bool>,
    reachable: bool,
    lag: Option<u64>,
    version: Option<String>,
    clock_offset_ms: Option<i64>,
    disk_free_bytes: Option<u64>,
    backup_at: Option<String>,
    pub(super) certificate_expires_at: Option<String>,
}

impl Cluster {
    /// Asks all members. Without a leader, when it matters most, it settles for this node's view.
    pub(super) async fn read(v: &Visit) -> Result<Self, PageError> {
        match tokio::time::timeout(PATIENCE, v.own("/v1/cluster?consistency=linearizable")).await {
            Ok(Ok(cluster)) => Ok(cluster),
            _ => v.own(LOCAL).await,
        }
    }

    pub(super) fn role<'m>(&self, member: &'m Member) -> &'m str {
        if self.leader.as_ref() == Some(&member.name) { "leader" } else { &member.role }
    }

    pub(super) fn table(&self, v: &Visit, members: &[Member]) -> Markup {
        let rows = members.iter().map(|it| {
            [
                html! { a href={ "/console/cluster/members/" (it.id) } { (it.name) } },
                html! {
                    (badge(v, self.role(it)))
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
}

fn gibibytes(bytes: u64) -> String {
    let tenths = (bytes >> 20) * 10 / 1024;
    format!("{}.{} GiB", tenths / 10, tenths % 10)
}

pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    let cluster = Cluster::read(v).await?;
    let at = |at: Option<&str>| or_dash(at.map(time));
    let upkeep = cluster.members.iter().map(|it| {
        [cell(&it.name), at(it.backup_at.as_deref()), at(it.certificate_expires_at.as_deref())]
    });
    let body = html! {
        section data-live {
            dl.figures {
                div { dt { (word(v, "name")) } dd { (cluster.name) } }
                div { dt { (word(v, "leader")) } dd { (or_dash(cluster.leader.as_ref())) } }
                div { dt { (word(v, "can_lose")) } dd { (cluster.can_lose) } }
                div { dt { (v.say("Alarms", "경보")) } dd { (cluster.alarms.len()) } }
            }
            @for alarm in &cluster.alarms {
                div.refused lang="en" {
                    strong { @if let Some(node) = &alarm.node { (node) ": " } (alarm.detail) }
                    p.hint { code { (alarm.name) } " · " (alarm.remedy) }
                }
            }
            @for warning in &cluster.warnings { p.refused lang="en" { (warning) } }
            (cluster.table(v, &cluster.members))
        }
        div.steps { (verb::button(v, "cluster/members")) }
        h2 { (v.say("Backups and certificates", "백업과 인증서")) }
        section data-live { (table(v, ["node", "newest_backup", "certificate_expires"], upkeep)) }
        p.hint { (v.say(
            "Followers make backups if backup.dir is set. The certificate is that of tls.api.cert.",
            "backup.dir을 설정하면 팔로워가 백업을 만듭니다. 인증서는 tls.api.cert의 인증서입니다.",
        )) }
    };
    Ok(titled(&word(v, "cluster"), &body))
}
