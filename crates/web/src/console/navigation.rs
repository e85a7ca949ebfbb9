//! The navigation of the console: selling first, then the shop's setup, then the system.

use firstcome_api_types::op;
use firstcome_i18n::text;
use maud::{Markup, html};

use super::help::help_link;
use crate::form;
use crate::visit::Visit;
use crate::words::word;

/// The pages, in groups with their headings.
const SECTIONS: [(Option<&str>, &[&str]); 3] = [
    (None, &["today", "orders", "sales", "products", "payments", "month", "messages", "files"]),
    (Some("setup"), &["shop", "settings", "users", "second-factor", "checklist"]),
    (
        Some("system"),
        &["cluster", "names", "connections", "api-keys", "webhooks", "outbox", "audit"],
    ),
];

pub(crate) fn navigation(v: &Visit) -> Markup {
    let current = match v.path().split('/').nth(2) {
        None => "today",
        Some("drops") => "sales",
        Some("pictures") => "products",
        Some(section) => section,
    };
    let is_offered = |name: &str| {
        let needed = match name {
            "second-factor" => op::get_second_factor::OPERATION,
            "messages" => op::list_messages::OPERATION,
            "payments" => op::list_payments::OPERATION,
            "month" => op::get_month_summary::OPERATION,
            "shop" | "settings" => op::update_settings::OPERATION,
            "users" => op::list_users::OPERATION,
            "checklist" => op::get_checklist::OPERATION,
            "cluster" => op::get_cluster::OPERATION,
            "names" => op::list_names::OPERATION,
            "connections" => op::list_connections::OPERATION,
            "api-keys" => op::list_api_keys::OPERATION,
            "webhooks" => op::list_webhooks::OPERATION,
            "outbox" => op::list_effects::OPERATION,
            "audit" => op::list_audit_log::OPERATION,
            _ => return true,
        };
        v.may(needed)
            && (v.offers(needed)
                || !["second-factor", "messages", "month", "names"].contains(&name))
    };
    html! {
        nav aria-label=(text!(v, "layout-console")) { @for (heading, names) in SECTIONS.into_iter().filter(|it| it.1.iter().any(|name| is_offered(name))) {
            div role="group" aria-labelledby=[heading.map(|it| format!("nav-{it}"))] {
                @if let Some(heading) = heading { small id={ "nav-" (heading) } { (word(v, heading)) } }
                @for name in names.iter().filter(|it| is_offered(it)) {
                    a href={ "/console" @if *name != "today" { "/" (name) } } aria-current=[(*name == current).then_some("page")] { (word(v, name)) }
                }
            }
        } }
        (help_link(v))
        form method="post" action="/logout" {
            (form::hidden("next", "/console"))
            button.quiet { (text!(v, "common-log-out")) }
        }
    }
}
