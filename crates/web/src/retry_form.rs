//! Retries a form that contains a password after a transient error, so that the user does not have to
//! type the password again.
//!
//! The response is a page that holds the [encrypted form](sealed_form). The page's script resubmits it
//! automatically; without JavaScript, the user presses a button.

use firstcome_i18n::text;
use http::StatusCode;
use maud::html;

use crate::error::PageError;
use crate::page::{HtmlPage, Page};
use crate::visit::Visit;
use crate::{form, sealed_form, url};

/// Builds the page that resubmits a form with a password to `action` after a transient error. The
/// form is carried encrypted, with the fields in `changes` overridden. Returns `None` if the form
/// has no password, the error is not transient, or encryption fails.
pub(super) fn page(
    v: &Visit,
    error: &PageError,
    action: &str,
    changes: &[(&str, &str)],
) -> Option<Page> {
    let (status, seconds) = error.wait().filter(|_| has_password(v))?;
    let mut form = v.form().clone();
    form.extend(changes.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
    let sealed = sealed_form::seal(&*v.host, action, &form, sealed_form::now())?;
    let title = text!(v, "retry-title");
    let body = html! {
        div.narrow {
            h1 { (title) }
            p.waiting role="status" hidden { (text!(v, "retry-automatic")) }
            noscript { p { (text!(v, "retry-manual")) } }
            form method="post" action=(action) data-pending=(seconds) {
                (form::hidden(sealed_form::FIELD, &sealed))
                (form::hidden("next", &v.next()))
                button.big { (text!(v, "common-try-again")) }
            }
        }
    };
    Some(Page::Html(HtmlPage { status, retry_after: Some(seconds), ..HtmlPage::new(title, body) }))
}

pub(super) fn has_password(v: &Visit) -> bool {
    v.form().keys().any(|name| name.ends_with("password"))
}

/// Builds the 400 page which says that a resubmitted, encrypted form has expired, with a link to
/// start again. The form's password was not tried.
pub(super) fn expired(v: &Visit) -> Page {
    let title = text!(v, "retry-this-form-has-expired");
    let is_in_console = v.home() != "/";
    let next = v.next();
    let start =
        if is_in_console { next } else { format!("{}?next={}", v.path(), url::encode(&next)) };
    let body = html! {
        section.notice {
            h1 { (title) }
            p { a.button href=(start) { (text!(v, "retry-start-again")) } }
        }
    };
    Page::Html(HtmlPage { status: StatusCode::BAD_REQUEST, ..HtmlPage::new(title, body) })
}
