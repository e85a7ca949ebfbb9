//! The page that shows the state of each external service, such as a payment provider or the mail
//! server, and the CLI command that changes its settings. Such a change needs the master key.

use firstcome_api_types::connection::ConnectionBody;
use firstcome_api_types::op;
use firstcome_i18n::text;
use maud::{Html, html};

use super::parts::titled;
use crate::error::PageError;
use crate::format::time;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{badge, word};

/// Renders the page that lists the connections to external services.
pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    let all = v.send(op::list_connections().local()).await?;
    let body = html! {
        p { (text!(v, "console-connections-intro")) }
        ul.checklist data-live { @for connection in &all.data { (item(v, connection)) } }
    };
    Ok(titled(&word(v, "connections"), &body))
}

/// Renders one external service's connection as a list item, with its state and how to change it.
fn item(v: &Visit, connection: &ConnectionBody) -> Html {
    let ConnectionBody { name, state, source, summary, problem, stored_at, .. } = connection;
    let title = match &**name {
        "stripe" => "Stripe".to_owned(),
        "toss" => "Toss Payments".to_owned(),
        "smtp" => text!(v, "console-connections-smtp"),
        "backup" => text!(v, "console-connections-backup"),
        "external" => word(v, "external"),
        other => other.to_owned(),
    };
    html! {
        li id=(name) {
            h2 { (title) " " (badge(v, state)) }
            @if let Some(summary) = summary { p { samp { (summary) } } }
            @if connection.methods.as_deref() == Some("automatic") { p { (text!(v, "console-connections-automatic")) } }
            @if let Some(problem) = problem { p.refused { (problem) } }
            @if source.as_deref() == Some("file") {
                p.hint { (text!(v, "console-connections-in-file")) }
            } @else if let Some(at) = stored_at {
                p.hint { (text!(v, "console-connections-changed")) ": " (time(v, at)) }
            }
            p.hint { (text!(v, "console-connections-change")) " " code { "sudo firstcome connection set " (name) } }
        }
    }
}
