//! Users, their sessions, and API keys.

use firstcome_api_types::op;
use firstcome_api_types::user::StaffUserBody;
use firstcome_i18n::text;
use maud::html;

use super::field::ROLES;
use super::order_filter::OrderFilter;
use super::parts::{Head, Titles, cell, more, or_dash, search, table, titled};
use super::{action, edit, second_factor};
use crate::error::{PageError, or_nothing};
use crate::format::time;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{badge, word};

pub(super) async fn users(v: &Visit) -> Result<Page, PageError> {
    let filter = v.query_string(&["email", "role"]);
    let users = or_nothing(v.send(v.page(op::list_users(), 50, &["email", "role"])).await)?;
    let rows = users.data.iter().map(|user| {
        [
            html! { a href={ "/console/users/" (user.id) } { (name_of(user)) } },
            cell(word(v, &user.role)),
            badge(v, &user.status),
            second_factor::state(v, user),
            or_dash(user.created_at.as_deref().map(|at| time(v, at))),
        ]
    });
    let body = html! {
        (search(v, ("email", &word(v, "email")), ("role", ROLES)))
        (table(v, ["user", "role", "status", "second-factor", "created"], rows))
        (more(v, &users, &filter))
    };
    Ok(titled(&word(v, "users"), &body))
}

pub(super) async fn user(v: &Visit, id: &str) -> Result<Page, PageError> {
    let user = v.send(op::get_user(id)).await?;
    let sessions = v.send(v.page(op::list_user_sessions(id), 50, &[])).await?;
    let reset = second_factor::reset_button(v, &user).await?;
    let rows = sessions.data.iter().map(|session| {
        let end = action::button(v, &format!("users/{id}/sessions/{}/removal", session.id));
        [time(v, &session.created_at), time(v, &session.last_used_at), end]
    });
    let is_blocked = user.status.as_str() == "blocked" && v.may(op::cancel_any_order::OPERATION);
    let unpaid = OrderFilter::parse(&format!("status=payment_pending&q={}", user.id));
    let has_unpaid = is_blocked && !unpaid.list(v, "desc", 1, None).await?.data.is_empty();
    let facts = html! {
        p.facts {
            (badge(v, &user.status)) span { (word(v, &user.role)) }
            a href={ "/console/orders?q=" (id) } { (word(v, "orders")) }
            @if let Some(version) = user.terms_version {
                span { (text!(v, "console-users-terms-accepted", version = version.to_string())) }
            }
        }
    };
    let body = html! {
        @if has_unpaid { p.waiting { a href=(unpaid.path()) { (text!(v, "console-users-unpaid")) } } }
        h2 { (text!(v, "console-users-sessions")) }
        (table(v, ["created", "last_used", "action"], rows))
        (more(v, &sessions, ""))
        p.hint { code { (id) } }
    };
    let menu = html! { (action::button(v, &format!("users/{id}/reveals"))) (reset) };
    Ok(Head { facts, main: edit::button(v), menu, ..Head::new(name_of(&user)) }.page(v, &body))
}

pub(super) async fn api_keys(v: &Visit) -> Result<Page, PageError> {
    let keys = v.send(v.page(op::list_api_keys(), 50, &[])).await?;
    let titles = Titles::of(v, keys.data.iter().map(|key| key.owner_id.as_str()).collect()).await;
    let rows = keys.data.iter().map(|key| {
        [
            cell(&key.name),
            html! { code { (key.scopes.join(" ")) } },
            titles.link(v, &key.owner_id),
            time(v, &key.expires_at),
            action::button(v, &format!("api-keys/{}/removal", key.id)),
        ]
    });
    let body = html! {
        (table(v, ["name", "scopes", "user", "expires", "action"], rows))
        (more(v, &keys, ""))
    };
    Ok(Head { main: action::button(v, "api-keys"), ..Head::new(&word(v, "api-keys")) }
        .page(v, &body))
}

fn name_of(user: &StaffUserBody) -> &str {
    user.email.as_ref().or(user.external_subject.as_ref()).unwrap_or(&user.id)
}
