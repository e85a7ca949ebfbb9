//! The page with the shop's DNS names, and the CLI commands that change them. A change needs the master
//! key.

use firstcome_api_types::name::NameBody;
use firstcome_api_types::op;
use firstcome_i18n::text;
use maud::{Html, html};

use super::parts::titled;
use crate::error::PageError;
use crate::format::time;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{badge, word};

/// Renders the page that lists the shop's DNS names.
pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    let all = v.send(op::list_names().local()).await?.data;
    let body = html! {
        @if all.is_empty() {
            p.empty { (text!(v, "console-names-none")) }
        } @else {
            p { (text!(v, "console-names-intro")) }
            ul.checklist { @for name in &all { (item(v, name)) } }
            p.hint { (text!(v, "console-names-add")) " " code { "sudo firstcome name add NAME" } }
            p.hint { (text!(v, "console-names-use")) " " code { "sudo firstcome name use NAME" } }
            p.hint { (text!(v, "console-names-remove")) " " code { "sudo firstcome name remove NAME" } }
        }
    };
    Ok(titled(&word(v, "names"), &body))
}

/// Renders one DNS name as a list item, with its records, certificate and problems.
fn item(
    v: &Visit,
    NameBody { name, primary, addresses, problem, certificate, .. }: &NameBody,
) -> Html {
    let problems: Vec<&String> = problem.iter().chain(&certificate.problem).collect();
    let ips: Vec<&str> = addresses.iter().map(|it| it.ip.as_str()).collect();
    html! {
        li {
            h2 { (name) @if !problems.is_empty() { " " (badge(v, "failing")) } }
            p { @if *primary { (text!(v, "console-names-primary")) } @else { (text!(v, "console-names-redirects")) } }
            @for problem in problems { p.refused lang="en" { (problem) } }
            @if !ips.is_empty() { p.hint { (text!(v, "console-names-records")) ": " samp { (ips.join(", ")) } } }
            p.hint {
                @if let Some(at) = &certificate.expires_at {
                    (word(v, "certificate_expires")) ": " (time(v, at))
                } @else {
                    (text!(v, "console-names-no-certificate"))
                }
            }
        }
    }
}
