//! Erasing one's own account: what is deleted, what the shop keeps, and why it may have to wait.

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_domain::Feature;
use firstcome_i18n::text;
use http::StatusCode;
use maud::html;

use crate::error::PageError;
use crate::form;
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::visit::Visit;

/// Shows the page that explains erasing the account and asks for confirmation.
pub(super) async fn ask(v: &Visit) -> Result<Page, PageError> {
    page(v, None).await
}

async fn page(v: &Visit, refusal: Option<&Problem>) -> Result<Page, PageError> {
    let user = v.send(op::get_me()).await?;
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
            p {
                (text!(v, "erasure-waits"))
                @if v.shop.level.has(Feature::LinesApart) { " " (text!(v, "erasure-tickets")) }
            }
            form method="post" action="/account/erasure" {
                (form::hidden("next", "/account/erasure"))
                button.big { (text!(v, "erasure-confirm")) }
            }
            p { a href="/account" { (text!(v, "erasure-keep-account")) } }
        }
    };
    let status = refusal.map_or(StatusCode::OK, Problem::status_code);
    Ok(Page::Html(HtmlPage { status, ..HtmlPage::new(title, body) }))
}

/// Erases the visitor's account, and logs the browser out. If open orders prevent that, shows the
/// confirmation page again with the reason.
pub(super) async fn erase(v: &Visit) -> Result<Page, PageError> {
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
