//! The status of a cluster as text.

use std::io::{self, IsTerminal as _};
use std::time::Duration;

use firstcome_domain::Role;
use indicatif::HumanBytes;
use serde_json::Value;

use crate::client::{Remote, Request, print};
use crate::command::doctor;
use crate::command::member::tolerates;
use crate::exit::Exit;
use crate::output::{self, Form, field, items, labeled, table};

const CLEAR_SCREEN: &str = "\x1b[H\x1b[J";

/// Shows the status every second. An error is shown in its place: outages are why people watch.
pub(super) async fn watch(
    remote: &Remote,
    path: &str,
    is_local: bool,
    form: Form,
) -> anyhow::Result<Exit> {
    loop {
        // A new client each time, because a generated token expires.
        let response = remote.client(Role::Admin)?.send(Request::get(path)).await;
        if !form.is_json() {
            output::write(if io::stdout().is_terminal() { CLEAR_SCREEN } else { "\n" });
        }
        if let Err(error) = response.and_then(|it| print(&it, form, |it| summary(it, is_local))) {
            output::error(form.is_json(), Exit::of(&error), &error);
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

pub(super) fn summary(cluster: &Value, is_local: bool) -> String {
    let [name, id, leader, term, revision] =
        ["name", "id", "leader", "term", "revision"].map(|name| field(cluster, name));
    let tolerates = if is_local {
        "what one node knows: the others were not asked".to_owned()
    } else {
        tolerates(cluster)
    };
    let warnings = labeled("warning", cluster, "warnings");
    let alarms: String = items(cluster, "alarms").iter().map(doctor::headline).collect();
    let row = |member: &Value| {
        let is_asked = !is_local || member.get("id") == cluster.get("node_id");
        let mut row =
            ["id", "name", "api", "role", "applied", "lag"].map(|it| field(member, it)).to_vec();
        row.push(if is_asked { field(member, "reachable") } else { "not asked".to_owned() });
        row
    };
    let rows: Vec<_> = items(cluster, "members").iter().map(row).collect();
    let members = table(&["ID", "NAME", "API", "ROLE", "APPLIED", "LAG", "REACHABLE"], &rows);
    format!(
        "cluster {name} ({id})\nleader {leader}, term {term}, revision {revision}\n{tolerates}\n\
         {warnings}{alarms}\n{members}"
    )
}

pub(super) fn machines(cluster: &Value) -> String {
    let row = |member: &Value| {
        let ms = |name: &str| member[name].as_i64().map(|ms| format!("{ms} ms"));
        let size = |name: &str| member[name].as_u64().map(|bytes| HumanBytes(bytes).to_string());
        let measured = [
            ms("last_contact_ms"),
            ms("clock_offset_ms"),
            size("state_bytes"),
            size("log_bytes"),
            size("disk_free_bytes"),
        ];
        let plain = ["id", "name", "api", "role", "version", "lag"].map(|name| field(member, name));
        plain.into_iter().chain(measured.map(|it| it.unwrap_or_else(|| "-".to_owned()))).collect()
    };
    let rows: Vec<_> = items(cluster, "members").iter().map(row).collect();
    table(
        &[
            "ID", "NAME", "API", "ROLE", "VERSION", "LAG", "CONTACT", "CLOCK", "STATE", "LOG",
            "FREE",
        ],
        &rows,
    )
}
