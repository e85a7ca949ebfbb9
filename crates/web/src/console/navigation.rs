//! The console's navigation menu. It has four groups of pages: for daily use, for occasional use, for
//! the shop's setup and for the system.
//!
//! A phone shows only the first group, and has the others in a popover, which needs no script. On a wide
//! screen, the style sheet shows that popover in place.

use firstcome_api_types::op;
use firstcome_i18n::text;
use maud::{Html, html};

use super::help::help_link;
use crate::form;
use crate::visit::Visit;
use crate::words::word;

const DAILY: &[&str] = &["today", "orders", "sales", "products"];
const OCCASIONAL: &[&str] = &["payments", "month", "messages", "files"];
const SETUP: &[&str] = &["shop", "settings", "users", "second-factor", "checklist"];
const SYSTEM: &[&str] = &[
    "system-settings",
    "cluster",
    "names",
    "connections",
    "api-keys",
    "webhooks",
    "outbox",
    "audit",
];

pub(crate) fn navigation(v: &Visit) -> Html {
    let current = match v.path().split('/').nth(2) {
        None => "today",
        Some("drops") => "sales",
        Some("pictures") => "products",
        Some("batches") => "orders",
        Some(section) => section,
    };
    let is_offered = |name: &str| {
        let needed = match name {
            "second-factor" => op::get_second_factor::OPERATION,
            "messages" => op::list_messages::OPERATION,
            "payments" => op::list_payments::OPERATION,
            "month" => op::get_month_summary::OPERATION,
            "shop" | "settings" | "system-settings" => op::update_settings::OPERATION,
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
    };
    let has_any = |names: &[&str]| names.iter().any(|it| is_offered(it));
    let links = |names: &[&str]| {
        html! { @for name in names.iter().filter(|it| is_offered(it)) {
            a href={ "/console" @if *name != "today" { "/" (name) } } aria-current=[(*name == current).then_some("page")] { (word(v, name)) }
        } }
    };
    html! {
        nav aria-label=(text!(v, "layout-console")) {
            div.daily { (links(DAILY)) button.quiet type="button" popovertarget="menu" { (text!(v, "console-sale-more")) } }
            div #menu popover {
                div { (links(OCCASIONAL)) }
                @if has_any(SETUP) {
                    div role="group" aria-labelledby="nav-setup" { small #nav-setup { (word(v, "setup")) } (links(SETUP)) }
                }
                @if has_any(SYSTEM) {
                    details open[SYSTEM.contains(&current)] { summary { small { (word(v, "system")) } } div { (links(SYSTEM)) } }
                }
                form method="post" action="/logout" {
                    (form::hidden("next", "/console"))
                    button.quiet { (text!(v, "common-log-out")) }
                }
            }
        }
        (help_link(v))
    }
}
