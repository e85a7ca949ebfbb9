//! Sign-in by code: an e-mail address, then the code mailed to it. The first sign-in creates the
//! account.

use firstcome_api_types::auth::{CodeLoginRequest, SignInCodeRequest};
use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_i18n::text;
use maud::{Html, html};

use super::{cookie_check, form_page, legal_notes, login_page, redisplay};
use crate::error::PageError;
use crate::form::{field, hidden};
use crate::page::Page;
use crate::problem::Problem;
use crate::visit::Visit;
use crate::{form, intent, url};

/// Renders the form that asks for an e-mail address to send a sign-in code to. `next` is the page
/// to open after the login.
pub(super) fn address_form(v: &Visit, next: &str) -> Html {
    html! {
        form method="post" action="/login/code" {
            (hidden("next", next)) (intent::marker(v))
            (field(v, &text!(v, "auth-e-mail"), "email", "email", v.form_value("email"), "email"))
            button.big { (text!(v, "auth-send-me-code")) }
            p.hint { (text!(v, "auth-code-intro")) }
        }
    }
}

/// Returns the message that a sign-in code was sent, with the expected delay if that is long enough
/// to mention. It does not reveal whether the address has an account.
pub(crate) fn code_sent_message(v: &Visit, email: &str) -> String {
    with_wait(v, text!(v, "auth-code-sent", email = email))
}

/// Appends the expected mail delay to `text`, if sign-in codes wait long enough to mention it.
pub(super) fn with_wait(v: &Visit, text: String) -> String {
    match v.host.code_wait_seconds() {
        Some(seconds) => {
            format!("{text} {}", text!(v, "auth-code-wait", count = seconds.div_ceil(60)))
        }
        None => text,
    }
}

/// Asks the API to mail a sign-in code, and returns the message to show. If a code was sent within
/// the last minute, succeeds without a new mail, because that code still works.
pub(crate) async fn mail(v: &Visit, email: &str) -> Result<String, PageError> {
    let body = SignInCodeRequest { email: email.to_owned(), device_token: v.device_token() };
    match v.send_public(op::request_sign_in_code(&body)).await {
        Ok(_) => Ok(code_sent_message(v, email)),
        Err(error) if error.code() == Some(Code::EmailCodeTooSoon) => {
            Ok(with_wait(v, text!(v, "auth-code-just-sent", email = email)))
        }
        Err(error) => Err(error),
    }
}

/// Mails a sign-in code and shows the form for entering it. The form is shown even if the API reports
/// too many code requests for this address. An earlier code may still work, and an address that has an
/// account is sent a new code despite that error.
pub(crate) async fn request(v: &Visit) -> Result<Page, PageError> {
    let email = v.form_value("email");
    match mail(v, email).await {
        Ok(sent) => Ok(code_page(v, Some(&sent), None)),
        Err(error) => redisplay(v, error, |problem| match problem.code {
            Code::EmailCodeTooMany => {
                let note = with_wait(v, text!(v, "auth-code-if-account", email = email));
                code_page(v, Some(&note), Some(problem))
            }
            _ => login_page(v, Some(problem)),
        }),
    }
}

/// Shows the form for entering a sign-in code to a visitor who already has one. The form also asks for
/// the e-mail address. Shows the login page instead if sign-in by code is turned off.
pub(crate) fn reopened(v: &Visit) -> Page {
    if v.shop.details.code_login { code_page(v, None, None) } else { login_page(v, None) }
}

/// Renders the form for entering a sign-in code. `note` says where the code was sent; without it,
/// the form also asks for the e-mail address. If the address is known, a button requests another
/// code. Also sets the test cookie that detects blocked cookies.
fn code_page(v: &Visit, note: Option<&str>, problem: Option<&Problem>) -> Page {
    cookie_check::probe(v);
    let next = v.next();
    let email = v.form_value("email");
    let kept = html! { (hidden("next", &next)) (intent::marker(v)) };
    let form = html! {
        form method="post" action="/login/code-session" {
            (kept) (form::key())
            @if let Some(note) = note { p { (note) } (hidden("email", email)) }
            @else { (field(v, &text!(v, "auth-e-mail"), "email", "email", email, "email")) }
            (field(v, &text!(v, "auth-code-from-mail"), "code", "numeric", "", "one-time-code"))
            button.big { (text!(v, "checkout-continue")) }
            div.hint { (legal_notes(v)) }
        }
        @if !email.is_empty() {
            form method="post" action="/login/code" {
                (kept) (hidden("email", email)) button.big.quiet { (text!(v, "auth-send-another-code")) }
            }
        }
        p { a href=(url::login(&next)) {
            @if email.is_empty() { (text!(v, "auth-send-me-code")) } @else { (text!(v, "auth-other-address")) }
        } }
    };
    form_page(v, &text!(v, "auth-check-mail"), problem, &intent::around(v, &form))
}

/// Logs the visitor in with the submitted e-mail address and code.
pub(crate) async fn log_in(v: &Visit) -> Result<Page, PageError> {
    let body = CodeLoginRequest {
        email: v.form_value("email").to_owned(),
        code: v.form_value("code").to_owned(),
        terms_version: form::hidden_number(v, "terms_version")?,
        device_token: v.device_token(),
    };
    match v.send_public(v.keyed(op::log_in_with_code(&body))).await {
        Ok(login) => {
            v.log_in(&login);
            Ok(Page::Redirect(v.next()))
        }
        Err(error) => redisplay(v, error, |problem| {
            let is_address = problem.code != Code::ValidationFailed;
            code_page(v, is_address.then_some(&*body.email), Some(problem))
        }),
    }
}
