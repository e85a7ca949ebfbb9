//! Tells a visitor whose browser blocks cookies why logging in cannot work.
//!
//! If a browser logs in without sending any of our cookies, one more request checks whether it kept the
//! session cookie. A two-step login needs no such request, because its first step sets a test cookie.
//! With JavaScript, the login page detects the problem before anything is typed.

use firstcome_i18n::text;
use maud::{Html, html};

use crate::page::Page;
use crate::url;
use crate::visit::Visit;

/// Sets a test cookie, so that the next step of a login can tell whether the browser accepts
/// cookies. Does nothing if the browser has already sent one of our cookies.
pub(super) fn probe(v: &Visit) {
    v.cookies.lock().probe();
}

/// Reroutes the redirect after a login through `/login/check`, which detects blocked cookies.
/// Returns `page` unchanged if it is not a redirect, or if the browser has already sent one of our
/// cookies.
pub(crate) fn after_login(v: &Visit, page: Page) -> Page {
    match page {
        Page::Redirect(to) if !v.cookies.lock().were_sent => {
            Page::Redirect(url::with("/login/check", "next", &to))
        }
        page => page,
    }
}

/// Serves `/login/check`: redirects onward if the browser sent one of our cookies, and otherwise
/// explains that cookies are blocked.
pub(crate) fn page(v: &Visit) -> Page {
    if v.cookies.lock().were_sent {
        return Page::Redirect(v.next());
    }
    let title = text!(v, "cookies-blocked");
    let body = html! {
        section.notice data-code="cookies_blocked" {
            h1 { (title) }
            p { (text!(v, "cookies-blocked-hint")) }
            p { a.button href=(url::login(&v.next())) { (text!(v, "common-try-again")) } }
        }
    };
    Page::private(title, body)
}

/// Renders the warning that `header.js` shows if it cannot set a cookie. Renders nothing if the
/// browser has already sent one of our cookies.
pub(super) fn warning(v: &Visit) -> Html {
    html! { @if !v.cookies.lock().were_sent {
        div #no-cookies.refused role="alert" hidden {
            strong { (text!(v, "cookies-blocked")) } p { (text!(v, "cookies-blocked-hint")) }
        }
    } }
}
