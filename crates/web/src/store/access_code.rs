//! Form handling for access codes, which admit a buyer to a presale. A page that contains a code is
//! never cached, and the code is kept out of the `Referer` header.

use firstcome_i18n::text;
use maud::{Html, html};

use crate::form::{self, hidden};
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::visit::{ACCESS_CODE, Visit};

/// Renders the access code input, prefilled from the URL or the submitted form.
pub(super) fn field(v: &Visit) -> Html {
    let code = v.access_code().unwrap_or_default();
    form::field(v, &text!(v, "access-code-label"), ACCESS_CODE, "text", &code, "one-time-code")
}

/// Renders this request's access code as a hidden input, if there is one.
pub(super) fn kept(v: &Visit) -> Html {
    html! { @if let Some(code) = v.access_code() { (hidden(ACCESS_CODE, &code)) } }
}

/// Builds the page that asks for a missing or refused access code, with a form that repeats the
/// refused request. A refusal is stored under its idempotency key, so the form gets a new key.
pub(crate) fn ask_again(v: &Visit, problem: &Problem) -> Page {
    let was_typed = v.access_code().is_some();
    let title =
        if was_typed { text!(v, "access-code-refused") } else { text!(v, "access-code-missing") };
    let others = v.form().iter().filter(|(name, _)| !["key", ACCESS_CODE].contains(&name.as_str()));
    let body = html! {
        section.notice data-code=(problem.code) {
            h1 { (title) }
            @if was_typed { p { (text!(v, "access-code-refused-hint")) } }
            form method="post" action=(v.path()) {
                @for (name, value) in others { (hidden(name, value)) }
                (form::key()) (field(v))
                button.big { (text!(v, "common-try-again")) }
            }
            p { a href=(v.next()) { (text!(v, "error-back")) } }
        }
    };
    Page::Html(HtmlPage { status: problem.status_code(), ..HtmlPage::new(title, body) })
}
