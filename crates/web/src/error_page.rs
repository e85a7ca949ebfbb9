//! The error page, shown when another page could not be rendered.

use firstcome_api_types::code::Code;
use firstcome_i18n::text;
use http::{Method, StatusCode};
use maud::{Html, html};

use crate::error::PageError;
use crate::page::{HtmlPage, Page};
use crate::visit::Visit;
use crate::{console, form, retry_form, store, url};

impl PageError {
    /// Converts this error to what the visitor sees: an error page, a page that retries, or a
    /// redirect to the login.
    pub(super) fn page(self, v: &Visit) -> Page {
        if let Some(page) = retry_form::page(v, &self, v.path(), &[]) {
            return page;
        }
        if let Some(wait) = self.wait().filter(|_| v.method() != Method::POST) {
            return busy(v, self.code().unwrap_or(Code::Overloaded), wait);
        }
        let problem = match self {
            Self::Unauthenticated => {
                let here = if v.method() == Method::POST { v.next() } else { v.uri().to_string() };
                return Page::Redirect(url::login(&here));
            }
            Self::Intervention(problem) => return console::warning(v, &problem),
            Self::NotFound => {
                return simple(
                    v,
                    StatusCode::NOT_FOUND,
                    &text!(v, "error-not-found"),
                    &html! { (text!(v, "error-not-found-hint")) },
                );
            }
            Self::Timeout | Self::Busy => {
                return simple(
                    v,
                    StatusCode::SERVICE_UNAVAILABLE,
                    &text!(v, "error-timeout"),
                    &html! { (text!(v, "error-retry-later"))
                    (repeat_form(v)) },
                );
            }
            Self::Refused(problem) if problem.code == Code::SecondFactorMissing => {
                return Page::Redirect("/console/second-factor".to_owned());
            }
            Self::Refused(problem) if problem.wants_access_code() && v.home() == "/" => {
                return store::access_code::ask_again(v, &problem);
            }
            Self::Refused(problem) => problem,
        };
        let status = problem.status_code();
        let body = html! {
            section.notice data-code=(problem.code) {
                h1 { (problem.title) }
                @if let Some(detail) = &problem.detail { p { (detail) } }
                (form::errors(v, &problem))
                (form::related_orders(v, &problem))
                @if let Some(target) = problem.waitlist_target() { (store::waitlist_form(v, target, false)) }
                @if problem.retryable { (repeat_form(v)) }
                p { a href=(v.next()) { (text!(v, "error-back")) } }
            }
        };
        Page::Html(HtmlPage { status, ..HtmlPage::new(problem.body.title, body) })
    }
}

/// Builds the page for a transient error such as overload. It reloads itself after `retry_after`
/// seconds plus jitter, so that a crowd does not come back at once.
fn busy(v: &Visit, code: Code, (status, retry_after): (StatusCode, u32)) -> Page {
    let is_crowd = matches!(code, Code::Overloaded | Code::RateLimited);
    let title = if is_crowd { text!(v, "retry-title") } else { text!(v, "refusal-busy-title") };
    let seconds = retry_after + rand::random_range(1..=4);
    let body = html! {
        section.notice data-code=(code) {
            h1 { (title) }
            p role="status" data-again=(seconds) { (text!(v, "retry-page")) }
        }
    };
    let refresh_seconds = Some(seconds);
    let retry_after = Some(retry_after);
    Page::Html(HtmlPage { status, refresh_seconds, retry_after, ..HtmlPage::new(title, body) })
}

/// Renders the submitted form as hidden fields, for the page's script to resubmit. The form keeps its
/// idempotency key, so it takes effect only once. Renders nothing for webhook forms or forms without a
/// key. Forms with a password are left to [`retry_form`], because a page must never contain a password
/// in clear text.
fn repeat_form(v: &Visit) -> Html {
    let counts_once = v.form().contains_key("key") && !v.path().starts_with("/console/webhooks");
    html! {
        @if counts_once && !retry_form::has_password(v) {
            form method="post" action=(v.path()) data-again=(rand::random_range(1..=3)) {
                @for (name, value) in v.form() { input type="hidden" name=(name) value=(value); }
                button { (text!(v, "common-try-again")) }
            }
        }
    }
}

fn simple(v: &Visit, status: StatusCode, title: &str, text: &Html) -> Page {
    let body = html! { section.notice { h1 { (title) } div { (text) } p { a href=(v.home()) { (text!(v, "error-to-start-page")) } } } };
    Page::Html(HtmlPage { status, ..HtmlPage::new(title, body) })
}
