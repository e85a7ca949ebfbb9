//! Erasing one's own account: what is deleted, what the shop keeps, and why erasure may not be possible
//! yet.

use firstcome_api_types::code::Code;
use firstcome_api_types::{op, rfc3339};
use firstcome_i18n::text;
use http::StatusCode;
use maud::html;

use crate::error::PageError;
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::visit::Visit;
use crate::{form, url};

const PATH: &str = "/account/erasure";
/// An account can be erased only within this time after its owner has signed in. The limit protects
/// against somebody else using a browser that was left signed in.
const RECENT_MS: i64 = 10 * 60 * 1000;

/// Returns whether this browser's session began less than `RECENT_MS` ago.
async fn has_recent_sign_in(v: &Visit) -> Result<bool, PageError> {
    let sessions = v.send(op::list_sessions().page(100, None::<String>)).await?.data;
    let opened_at =
        sessions.iter().find(|it| it.current).and_then(|it| rfc3339::parse(&it.created_at));
    let now = rfc3339::parse(&v.send(op::get_time()).await?.now);
    Ok(opened_at.zip(now).is_some_and(|(opened_at, now)| now < opened_at.plus(RECENT_MS)))
}

/// Shows the page that explains erasing the account and asks for confirmation.
pub(super) async fn ask(v: &Visit) -> Result<Page, PageError> {
    page(v, None).await
}

async fn page(v: &Visit, refusal: Option<&Problem>) -> Result<Page, PageError> {
    let user = v.send(op::get_me()).await?;
    let is_recent = has_recent_sign_in(v).await?;
    let title = text!(v, "erasure-title");
    let body = html! {
        section.notice {
            h1 { (title) }
            @if let Some(email) = &user.email { p.hint { (email) } }
            @if let Some(problem) = refusal {
                p.refused role="alert" {
                    @let is_owed = problem.causes.iter().any(|cause| cause == "money_owed");
                    (text!(v, "erasure-not-yet")) " "
                    @if !is_owed || problem.causes.len() > 1 { (text!(v, "erasure-open-orders")) " " }
                    @if is_owed { (text!(v, "erasure-money-owed")) " " }
                    a href="/orders" { (text!(v, "common-my-orders")) }
                }
            }
            p { (text!(v, "erasure-removes")) }
            p { (text!(v, "erasure-gives-up")) }
            p { (text!(v, "erasure-keeps")) }
            p { (text!(v, "erasure-waits")) " " (text!(v, "erasure-tickets")) }
            @if is_recent {
                form method="post" action=(PATH) {
                    (form::hidden("next", PATH))
                    button.big { (text!(v, "erasure-confirm")) }
                }
            } @else {
                p { (text!(v, "erasure-why-sign-in")) }
                form method="post" action="/logout" {
                    (form::hidden("next", &url::login(PATH)))
                    button.big { (text!(v, "erasure-sign-in-again")) }
                }
            }
            p { a href="/account" { (text!(v, "erasure-keep-account")) } }
        }
    };
    let status = refusal.map_or(StatusCode::OK, Problem::status_code);
    Ok(Page::Html(HtmlPage { status, ..HtmlPage::new(title, body) }))
}

/// Erases the visitor's account, and logs the browser out. If they have open orders, or signed in too
/// long ago, instead shows the confirmation page again with the reason.
pub(super) async fn erase(v: &Visit) -> Result<Page, PageError> {
    if !has_recent_sign_in(v).await? {
        return page(v, None).await;
    }
    match v.send(op::erase_me()).await {
        Err(PageError::Refused(problem)) if problem.code == Code::OrdersOpen => {
            page(v, Some(&problem)).await
        }
        Err(error) => Err(error),
        Ok(()) => {
            v.forget_session();
            let title = text!(v, "erasure-done");
            let body =
                html! { section.notice { h1 { (title) } p { (text!(v, "erasure-keeps")) } } };
            Ok(Page::private(title, body))
        }
    }
}
