//! The setup page, which creates the shop's first admin. It is opened through a link with a setup token.
//!
//! The token is sent first in the URL's query string, which no node logs, and then in the form's body.
//! Browsers are told to leave it out of the `Referer` header.

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::setup::{SetupCheckRequest, SetupRequest};
use firstcome_http::HTML_POLICY;
use firstcome_i18n::text;
use maud::html;

use crate::auth;
use crate::error::PageError;
use crate::form::{field, hidden};
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::visit::Visit;

pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    let body = SetupCheckRequest { token: v.query_param("token").unwrap_or_default() };
    let page = match v.send_public(op::check_setup_token(&body)).await {
        Ok(()) => form(v, &body.token, None),
        Err(error) => dead_link(v, &error).unwrap_or_else(|| error.page(v)),
    };
    Ok(match page {
        // Setting `policy` (the content security policy) also gives the response a stricter referrer
        // policy, which is the goal here. The browser then sends only the origin as `Referer`, not the
        // URL with the setup token.
        Page::Html(page) => Page::Html(HtmlPage { policy: Some(HTML_POLICY), ..page }),
        other => other,
    })
}

pub(super) async fn submit(v: &Visit) -> Result<Page, PageError> {
    let body = SetupRequest {
        token: v.form_value("token").to_owned(),
        email: v.form_value("email").to_owned(),
        password: auth::password(v, "password"),
        name: v.form_value("name").to_owned(),
        phone: v.form_value("phone").to_owned(),
    };
    let Err(error) = v.send_public(op::set_up(&body)).await else {
        return auth::log_in(v).await;
    };
    // If the form was submitted twice, the first submission has created the admin, so try to log in.
    if matches!(&error, PageError::Refused(problem) if problem.code == Code::AdminExists)
        && let Ok(page @ Page::Redirect(_)) = auth::log_in(v).await
    {
        return Ok(page);
    }
    match dead_link(v, &error) {
        Some(page) => Ok(page),
        None => auth::redisplay(v, error, |problem| form(v, &body.token, Some(problem))),
    }
}

fn form(v: &Visit, token: &str, problem: Option<&Problem>) -> Page {
    let form = html! {
        p { (text!(v, "setup-intro")) }
        form method="post" action="/setup" {
            (hidden("token", token))
            (hidden("next", "/console/checklist"))
            (field(v, &text!(v, "setup-name"), "name", "text", v.form_value("name"), "name"))
            (field(v, &text!(v, "setup-phone"), "phone", "tel", v.form_value("phone"), "tel"))
            (field(v, &text!(v, "setup-email"), "email", "email", v.form_value("email"), "username"))
            (field(v, &text!(v, "setup-password"), "password", "password", "", "new-password"))
            button.big { (text!(v, "setup-create")) }
        }
    };
    auth::form_page(v, &text!(v, "setup-title"), problem, &form)
}

/// Builds the page that says a setup link is invalid or already used. Returns `None` for any other
/// error.
fn dead_link(v: &Visit, error: &PageError) -> Option<Page> {
    let PageError::Refused(problem) = error else { return None };
    let (title, why) = match problem.code {
        Code::AdminExists => (text!(v, "setup-used-title"), text!(v, "setup-used")),
        Code::SetupLinkInvalid => (text!(v, "setup-invalid-title"), text!(v, "setup-invalid")),
        _ => return None,
    };
    let body = html! {
        section.notice {
            h1 { (title) }
            p { (why) }
            p { a.button href="/console" { (text!(v, "setup-open-console")) } }
        }
    };
    Some(Page::Html(HtmlPage { status: problem.status_code(), ..HtmlPage::new(title, body) }))
}
