//! Changes of one member. The voters are counted, before and after, above the button.

use firstcome_api_types::cluster::{ClusterBody, MemberBody};
use firstcome_api_types::membership::PlanBody;
use http::Method;
use maud::html;
use serde_json::{Value, json};

use super::{cell, cluster, table, titled};
use crate::visit::{PageError, Visit};
use crate::words::word;
use crate::{Page, look};

fn find<'c>(cluster: &'c ClusterBody, id: &str) -> Result<&'c MemberBody, PageError> {
    cluster.members.iter().find(|member| Ok(member.id) == id.parse()).ok_or(PageError::NoPage)
}

/// A member, and the changes that fit its role.
pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    let cluster = cluster::read(v).await?;
    let member = find(&cluster, id)?;
    let drain = if member.drained == Some(true) { "undrain" } else { "drain" };
    let changes: &[&str] = match cluster::role(&cluster, member) {
        "leader" => &[drain, "demote", "remove"],
        "voter" => &["transfer", drain, "demote", "remove"],
        _ => &["promote", drain, "remove"],
    };
    let spares = cluster.members.iter().filter(|it| it.role == "learner" && member.role == "voter");
    let body = html! {
        (cluster::member_table(v, &cluster, std::slice::from_ref(member)))
        div.steps {
            @for change in changes { a.button.quiet href={ (v.path()) "/" (change) } { (word(v, change)) "…" } }
            @for spare in spares {
                a.button.quiet href={ (v.path()) "/replace?with=" (spare.id) } { (word(v, "replace")) " → " (spare.name) "…" }
            }
        }
    };
    Ok(titled(&member.name, &body))
}

/// What a change would do. One that the cluster would refuse gets no button.
pub(super) async fn plan(v: &Visit, id: &str, change: &str) -> Result<Page, PageError> {
    let cluster = cluster::read(v).await?;
    let mut title = format!("{}: {}", word(v, change), find(&cluster, id)?.name);
    if let Some(with) = v.parameter("with") {
        title = format!("{title} → {}", find(&cluster, &with)?.name);
    }
    let arithmetic = if change == "transfer" {
        html! { p { (v.say("The voters stay the same. ", "투표 노드는 그대로입니다. ")) (word(v, "can_lose")) ": " (cluster.can_lose) } }
    } else {
        let with = v.parameters(&["with"]).replace('&', "?");
        let PlanBody { before, after, .. } =
            v.own(&format!("/v1/cluster/members/{id}/plans/{change}{with}")).await?;
        let rows = [("before", &before), ("after", &after)].map(|(when, it)| {
            [
                cell(word(v, when)),
                cell(it.voters),
                cell(it.available),
                cell(it.majority),
                cell(it.can_lose),
            ]
        });
        html! {
            (table(v, ["cluster", "voters", "responding", "majority", "can_lose"], rows))
            @if after.can_lose == 0 {
                p.refused { (v.say("After this, one more failure stops all sales.", "변경 후에는 노드가 하나만 더 멈춰도 판매가 중단됩니다.")) }
            }
        }
    };
    let body = html! {
        (arithmetic)
        form.steps method="post" action=(v.path()) {
            (look::hidden("next", "/console/cluster"))
            (look::hidden("with", &v.parameter("with").unwrap_or_default()))
            button { (word(v, change)) }
            a.button.quiet href="/console/cluster" { (word(v, "cancel")) }
        }
    };
    Ok(titled(&title, &body))
}

pub(super) async fn change(v: &Visit, id: &str, change: &str) -> Result<Page, PageError> {
    let number = |text: &str| text.parse::<u64>().map_err(|_| PageError::NoPage);
    let member = |rest: &str| format!("/v1/cluster/members/{id}{rest}");
    let (method, path, body) = match change {
        "transfer" => {
            (Method::POST, "/v1/cluster/leader-transfers".to_owned(), json!({ "to": number(id)? }))
        }
        "replace" => {
            (Method::POST, member("/replacements"), json!({ "with": number(v.entered("with"))? }))
        }
        "promote" => (Method::POST, member("/promotions"), Value::Null),
        "demote" => (Method::POST, member("/demotions"), Value::Null),
        "drain" => (Method::POST, member("/drain"), Value::Null),
        "undrain" => (Method::DELETE, member("/drain"), Value::Null),
        "remove" => (Method::DELETE, member(""), Value::Null),
        _ => return Err(PageError::NoPage),
    };
    v.act::<Value>(method, &path, None, &body).await?;
    Ok(Page::Moved(v.next()))
}
