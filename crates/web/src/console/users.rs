//! Users, their sessions, and API keys.

use firstcome_api_types::op;
use firstcome_api_types::order::{NewCancellation, OrderBody};
use firstcome_api_types::user::StaffUserBody;
use firstcome_i18n::text;
use maud::html;

use super::field::ROLES;
use super::{
    action, cell, edit, link, more, or_dash, orders, search, second_factor, table, titled,
};
use crate::error::{PageError, or_nothing};
use crate::form;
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
    let is_blocked = user.status.as_str() == "blocked" && v.offers(op::cancel_any_order::OPERATION);
    let unpaid = if is_blocked { unpaid_orders(v, id).await? } else { Vec::new() };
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
        @if !unpaid.is_empty() {
            h2 { (text!(v, "console-users-unpaid")) }
            (orders::rows(v, &unpaid, &[]))
            form method="post" action={ "/console/users/" (id) "/order-cancellations" } {
                (form::key()) (form::hidden("orders", &seen(&unpaid)))
                button { (text!(v, "console-users-cancel-unpaid", count = unpaid.len())) }
            }
        }
        h2 { (text!(v, "console-users-sessions")) }
        (table(v, ["created", "last_used", "action"], rows))
        (more(v, &sessions, ""))
    };
    Ok(titled(name_of(&user), &body))
}

async fn unpaid_orders(v: &Visit, customer: &str) -> Result<Vec<OrderBody>, PageError> {
    let orders =
        op::list_all_orders().query("customer_id", customer).query("status", "payment_pending");
    Ok(v.send(orders.query("limit", 100)).await?.data)
}

/// Encodes orders as space-separated `id:version` pairs, for the form that cancels them.
fn seen(orders: &[OrderBody]) -> String {
    orders.iter().map(|it| format!("{}:{}", it.id, it.version)).collect::<Vec<_>>().join(" ")
}

/// Cancels the unpaid orders of a blocked customer that the page showed, and redirects to that page. It
/// skips an order that has changed since or is being paid, so the page lists that one again if it is unpaid.
pub(super) async fn cancel_unpaid(v: &Visit, id: &str) -> Result<Page, PageError> {
    for (order, version) in v.form_value("orders").split(' ').filter_map(|it| it.split_once(':')) {
        let cancel = op::cancel_any_order(order, &NewCancellation::default());
        let key = format!("{}-{order}", v.form_value("key"));
        match v.send(cancel.key(&key).if_match(format!("\"{version}\""))).await {
            Err(PageError::Refused(problem)) if matches!(problem.status, 409 | 412) => {}
            canceled => drop(canceled?),
        }
    }
    Ok(Page::Redirect(format!("/console/users/{id}")))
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
