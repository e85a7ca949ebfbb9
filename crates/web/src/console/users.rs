//! Users, their sessions, and API keys.

use firstcome_api_types::op;
use firstcome_api_types::user::StaffUserBody;
use firstcome_i18n::text;
use maud::html;

use super::field::ROLES;
use super::{action, cell, edit, link, more, or_dash, search, second_factor, table, titled};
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
    let body = html! {
        p.facts {
            (badge(v, &user.status)) span { (word(v, &user.role)) } code { (id) }
            a href={ "/console/orders?q=" (id) } { (word(v, "orders")) }
            @if let Some(version) = user.terms_version {
                span { (text!(v, "console-users-terms-accepted", version = version.to_string())) }
            }
        }
        div.steps {
            (edit::button(v)) (action::button(v, &format!("users/{id}/reveals")))
            (reset)
        }
        h2 { (text!(v, "console-users-sessions")) }
        (table(v, ["created", "last_used", "action"], rows))
        (more(v, &sessions, ""))
    };
    Ok(titled(name_of(&user), &body))
}

pub(super) async fn api_keys(v: &Visit) -> Result<Page, PageError> {
    let keys = v.send(v.page(op::list_api_keys(), 50, &[])).await?;
    let rows = keys.data.iter().map(|key| {
        [
            cell(&key.name),
            html! { code { (key.scopes.join(" ")) } },
            link(v, &key.owner_id),
            time(v, &key.expires_at),
            action::button(v, &format!("api-keys/{}/removal", key.id)),
        ]
    });
    let body = html! {
        div.steps { (action::button(v, "api-keys")) }
        (table(v, ["name", "scopes", "user", "expires", "action"], rows))
        (more(v, &keys, ""))
    };
    Ok(titled(&word(v, "api-keys"), &body))
}

fn name_of(user: &StaffUserBody) -> &str {
    user.email.as_ref().or(user.external_subject.as_ref()).unwrap_or(&user.id)
}
